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

// sendTexts are the texts in which the single and the batch form differ.
type sendTexts struct {
	Operation protocol.Operation
	// Body names the member of the message body.
	Body string
	// BadID returns the error for a malformed id. NotThisKind returns the error for an id
	// that this kind of queue does not accept.
	BadID, NotThisKind func(value, member string) *protocol.Error
	// TooLong is the prefix of the error text for an oversized message.
	TooLong string
}

// The members of a message's ids.
const (
	memberGroup = "MessageGroupId"
	memberDedup = "MessageDeduplicationId"
)

// Error texts for invalid messages.
const (
	textValidCharacters = "Valid unicode characters are #x9 | #xA | #xD | #x20 to #xD7FF | #xE000 to #xFFFD | #x10000 to #x10FFFF"
	textBadBody         = "Invalid characters found. " + textValidCharacters
	textBadID           = " can only include alphanumeric and punctuation characters. 1 to 128 in length"
	textNotThisKind     = "The request include parameter that is not valid for this queue type"
	textNoDedup         = "The queue should either have ContentBasedDeduplication enabled or MessageDeduplicationId provided explicitly"
)

// newMessage checks a message for a queue and builds it. The engine checks its own
// rules again when the message is sent; checking here reports errors in AWS's order.
func newMessage(c Caller, q *engine.Queue, m outgoing, w sendTexts) (engine.NewMessage, *protocol.Error) {
	var none engine.NewMessage
	switch {
	case deref(m.Body) == "":
		return none, missing(w.Body)
	case !protocol.ValidText(*m.Body):
		return none, sqs.InvalidMessageContents.New(textBadBody)
	}
	if err := checkIDs(q, m, w); err != nil {
		return none, err
	}
	if err := checkDelay(q, m.DelaySeconds); err != nil {
		return none, err
	}
	attributes, err := checkMessageAttributes(m.Attributes, w.Operation)
	if err != nil {
		return none, err
	}
	msg := engine.NewMessage{Message: engine.Message{
		Body:       *m.Body,
		Attributes: attributes,
		Sender:     c.Principal,
		Group:      deref(m.GroupID),
		Dedup:      deref(m.DedupID),
	}}
	if err := q.CheckSize(&msg.Message); err != nil {
		text := fmt.Sprintf("%s. Reason: Message must be shorter than %d bytes.", w.TooLong, q.MaxSize())
		return none, causedBy(err, protocol.InvalidParameterValue.New(text))
	}
	if msg.Trace, err = traceHeader(c, m.SystemAttributes); err != nil {
		return none, err
	}
	// FIFO messages always use the queue's delay.
	if m.DelaySeconds != nil && q.Kind != engine.FIFO {
		delay := time.Duration(*m.DelaySeconds) * time.Second
		msg.Delay = &delay
	}
	return msg, nil
}

// checkIDs rejects invalid, inapplicable or missing ids. An empty id counts as present.
func checkIDs(q *engine.Queue, m outgoing, w sendTexts) *protocol.Error {
	err := q.CheckIDs(m.GroupID, m.DedupID)
	if err == nil {
		return nil
	}
	switch engine.ErrorCode(err) {
	case engine.NoGroup:
		return causedBy(err, missing(memberGroup))
	case engine.InvalidGroup:
		return w.BadID(*m.GroupID, memberGroup)
	case engine.NoDedup:
		return causedBy(err, protocol.InvalidParameterValue.New(textNoDedup))
	case engine.InvalidDedup:
		return w.BadID(*m.DedupID, memberDedup)
	case engine.DedupNotTaken:
		return causedBy(err, w.NotThisKind(*m.DedupID, memberDedup))
	}
	return translate(err, about{Queue: q.Name.Name})
}

// checkDelay rejects a delay out of range, and on a FIFO queue every delay.
func checkDelay(q *engine.Queue, seconds *int32) *protocol.Error {
	const member = "DelaySeconds"
	switch {
	case seconds == nil:
		return nil
	case q.Kind == engine.FIFO && *seconds > 0:
		return causedBy(engine.ErrDelayNotTaken, invalid(*seconds, member, textNotThisKind+"."))
	case !DelayRange(q).Holds(int64(*seconds)):
		return invalid(*seconds, member, fmt.Sprintf("DelaySeconds must be >= 0 and <= %d.", DelayRange(q).Max))
	}
	return nil
}

// digests returns the MD5 digests of the message's parts, nil for absent parts.
func (m outgoing) digests() (body, attributes, system *string) {
	sum := sqs.MD5OfBody(*m.Body)
	return &sum, optional(sqs.MD5OfAttributes(m.Attributes)), optional(sqs.MD5OfAttributes(m.SystemAttributes))
}

// optional returns a pointer to s, or nil if s is empty.
func optional(s string) *string {
	if s == "" {
		return nil
	}
	given := s // &s would be allocated for the empty one too
	return &given
}

// sequenceNumber returns the wire form of a message's number, which only FIFO queues
// show: 20 digits.
func sequenceNumber(q *engine.Queue, n uint64, upstream string) *string {
	switch {
	case q.Kind != engine.FIFO:
		return nil
	case upstream != "":
		return new(upstream)
	}
	return new(fmt.Sprintf("%020d", n))
}
