package compat

import (
	"fmt"
	"time"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// outgoing is the message in a SendMessage request or a SendMessageBatch entry.
type outgoing struct {
	Body             *string
	DelaySeconds     *int32
	Attributes       map[string]sqs.MessageAttributeValue
	SystemAttributes map[string]sqs.MessageAttributeValue
	DedupID          *string
	GroupID          *string
}

// sendTexts holds the error texts that differ between SendMessage and SendMessageBatch.
type sendTexts struct {
	Operation protocol.Operation
	// Body names the member of the message body.
	Body string
	// BadID returns the error for a malformed ID. NotThisKind returns the error for an ID
	// that this kind of queue does not accept.
	BadID       func(value, member string) *protocol.Error
	NotThisKind func(value, member string) *protocol.Error
	// TooLong is the prefix of the error text for an oversized message.
	TooLong string
}

// Names of the request members for the group and deduplication IDs.
const (
	memberGroup = "MessageGroupId"
	memberDedup = "MessageDeduplicationId"
)

// Error texts for invalid messages.
const (
	textValidCharacters = "Valid unicode characters are #x9 | #xA | #xD | #x20 to #xD7FF | #xE000 to #xFFFD | #x10000 to #x10FFFF"
	textBadBody         = "Invalid binary character '#x%X' was found in the message body, the set of allowed characters is #x9 | #xA | #xD | [#x20-#xD7FF] | [#xE000-#xFFFD] | [#x10000-#x10FFFF]."
	textBadID           = " can only include alphanumeric and punctuation characters. 1 to 128 in length"
	textNotThisKind     = "The request include parameter that is not valid for this queue type"
	textNoDedup         = "The queue should either have ContentBasedDeduplication enabled or MessageDeduplicationId provided explicitly"
)

// newMessage validates an outgoing message and converts it for the engine. The engine repeats some checks
// when the message is sent, but checking first reports errors in the same order as AWS.
func newMessage(c Caller, q *engine.Queue, given outgoing, texts sendTexts) (engine.NewMessage, *protocol.Error) {
	if deref(given.Body) == "" {
		return engine.NewMessage{}, missing(texts.Body)
	}
	if character, found := protocol.InvalidCharacter(*given.Body); found {
		return engine.NewMessage{}, sqs.InvalidMessageContents.New(fmt.Sprintf(textBadBody, character))
	}

	if err := checkIDs(q, given, texts); err != nil {
		return engine.NewMessage{}, err
	}
	if err := checkDelay(q, given.DelaySeconds); err != nil {
		return engine.NewMessage{}, err
	}

	attributes, err := checkMessageAttributes(given.Attributes, attributeRules{operation: texts.Operation, lenient: c.Lenient})
	if err != nil {
		return engine.NewMessage{}, err
	}

	msg := engine.NewMessage{Message: engine.Message{
		Body:       *given.Body,
		Attributes: attributes,
		Sender:     c.Principal,
		Group:      deref(given.GroupID),
		Dedup:      deref(given.DedupID),
	}}
	if err := q.CheckSize(&msg.Message); err != nil {
		text := fmt.Sprintf("%s. Reason: Message must be shorter than %d bytes.", texts.TooLong, q.MaxSize())
		return engine.NewMessage{}, causedBy(err, protocol.InvalidParameterValue.New(text))
	}
	if msg.Trace, err = traceHeader(c, given.SystemAttributes); err != nil {
		return engine.NewMessage{}, err
	}

	// FIFO messages always use the queue's delay.
	if given.DelaySeconds != nil && q.Kind != engine.FIFO {
		delay := time.Duration(*given.DelaySeconds) * time.Second
		msg.Delay = &delay
	}
	msg.Digest = engine.NewBodyDigest(msg.Body)
	return msg, nil
}

// checkIDs rejects a group or deduplication ID that is invalid, missing or not allowed on this kind of
// queue. An empty ID counts as present.
func checkIDs(q *engine.Queue, given outgoing, texts sendTexts) *protocol.Error {
	err := q.CheckIDs(given.GroupID, given.DedupID)
	if err == nil {
		return nil
	}

	switch engine.ErrorCode(err) {
	case engine.NoGroup:
		return causedBy(err, missing(memberGroup))
	case engine.InvalidGroup:
		return texts.BadID(*given.GroupID, memberGroup)
	case engine.NoDedup:
		return causedBy(err, protocol.InvalidParameterValue.New(textNoDedup))
	case engine.InvalidDedup:
		return texts.BadID(*given.DedupID, memberDedup)
	case engine.DedupNotAllowed:
		return causedBy(err, texts.NotThisKind(*given.DedupID, memberDedup))
	}
	return translate(err, errorContext{Queue: q.Name.Name})
}

// checkDelay rejects a per-message delay that is out of range, or that is nonzero on a FIFO queue.
func checkDelay(q *engine.Queue, seconds *int32) *protocol.Error {
	const member = "DelaySeconds"
	switch {
	case seconds == nil:
		return nil
	case q.Kind == engine.FIFO && *seconds > 0:
		return causedBy(engine.ErrDelayNotAllowed, invalid(*seconds, member, textNotThisKind+"."))
	case !DelayRange(q).Contains(int64(*seconds)):
		return invalid(*seconds, member, fmt.Sprintf("DelaySeconds must be >= 0 and <= %d.", DelayRange(q).Max))
	}
	return nil
}

// digests returns the MD5 digests of the message's parts, nil for absent parts. msg is the result of
// newMessage for o.
func (o outgoing) digests(msg *engine.NewMessage) (body, attributes, system *string) {
	sum := msg.BodyMD5()
	return &sum, optional(sqs.MD5OfAttributes(o.Attributes)), optional(sqs.MD5OfAttributes(o.SystemAttributes))
}

// optional returns a pointer to s, or nil if s is empty.
func optional(s string) *string {
	if s == "" {
		return nil
	}
	given := s // returning &s would also allocate when s is empty
	return &given
}

// sequenceNumber formats n as a 20-digit SequenceNumber, or returns the upstream's sequence number if
// there is one. It returns nil for a standard queue.
func sequenceNumber(q *engine.Queue, n uint64, upstream string) *string {
	switch {
	case q.Kind != engine.FIFO:
		return nil
	case upstream != "":
		return new(upstream)
	}
	return new(fmt.Sprintf("%020d", n))
}
