package compat

import (
	"context"
	"slices"
	"strings"
	"time"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// receiveMessage receives messages, optionally with long polling. Absent members default to the queue's
// settings, but an explicit zero does not.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_ReceiveMessage.html
func (s *Service) receiveMessage(ctx context.Context, c Caller, in *sqs.ReceiveMessageInput) (Result, *protocol.Error) {
	q, err := s.open(ctx, &c, engine.ActionReceive, in.QueueURL)
	if err != nil {
		return Result{}, err
	}

	params, err := readReceive(&c, q.Queue, in)
	if err != nil {
		return Result{}, err
	}

	res, failure := q.Receive(ctx, *params)
	if params.Wait > 0 {
		res.Messages = releaseIfRevoked(ctx, &c, &q, res.Messages)
	}
	return receiveResult(&c, q, in, res.Messages, failure)
}

// releaseIfRevoked is a separate function to keep the stack of a long poll small.
//
//go:noinline
func releaseIfRevoked(ctx context.Context, c *Caller, q *engine.Grant, messages []engine.Delivery) []engine.Delivery {
	return q.ReleaseIfRevoked(ctx, c.Who(), messages)
}

// receiveResult converts the engine's outcome to the ReceiveMessage result, with an Undo that releases the
// messages. It is a separate function to keep the stack of a long poll small.
func receiveResult(c *Caller, q engine.Grant, in *sqs.ReceiveMessageInput, messages []engine.Delivery, failure error) (Result, *protocol.Error) {
	if q.Kind == engine.FIFO && engine.HasCode(failure, engine.InFlightLimit) {
		failure = nil // a FIFO queue at its limit returns no messages
	}
	if failure != nil {
		return Result{}, translate(failure, errorContext{Queue: q.Name.Name, AttemptID: deref(in.ReceiveRequestAttemptID)})
	}
	if len(messages) == 0 {
		return Result{Output: &sqs.ReceiveMessageOutput{}}, nil
	}

	system := selectNames(slices.Concat(in.AttributeNames, in.MessageSystemAttributeNames))
	user := selectNames(in.MessageAttributeNames)
	out := &sqs.ReceiveMessageOutput{Messages: make([]sqs.Message, len(messages))}
	for i := range messages {
		out.Messages[i] = wireMessage(q.Queue, &messages[i], system, user)
	}

	result := Result{
		Output: out,
		Undo: func(ctx context.Context) {
			// If the release fails, the messages return when their timeout expires.
			_ = q.Release(ctx, messages)
		},
	}
	if c.Lenient {
		result.DelayMargin = remainingDelayMargin(messages)
	}
	return result, nil
}

// readReceive validates a ReceiveMessage request and converts it to the engine's parameters. The result is
// allocated on the heap to keep the stack of a long poll small.
func readReceive(c *Caller, q *engine.Queue, in *sqs.ReceiveMessageInput) (*engine.ReceiveParams, *protocol.Error) {
	params := &engine.ReceiveParams{
		Max:         1,
		Wait:        q.ReceiveWait,
		Receiver:    c.Receiver,
		BodyOptions: engine.BodyOptions{BaseURL: c.BaseURL},
	}
	if n := in.MaxNumberOfMessages; n != nil {
		if !RangeBatch.Contains(int64(*n)) {
			return nil, invalid(*n, "MaxNumberOfMessages", "Must be between 1 and 10, if provided.")
		}
		params.Max = int(*n)
	}

	if n := in.WaitTimeSeconds; n != nil {
		if !RangeWait.Contains(int64(*n)) {
			return nil, invalid(*n, "WaitTimeSeconds", "Must be >= 0 and <= 20, if provided.")
		}
		params.Wait = time.Duration(*n) * time.Second
	}

	if n := in.VisibilityTimeout; n != nil {
		if !RangeVisibility.Contains(int64(*n)) {
			return nil, invalid(*n, "VisibilityTimeout", "Must be >= 0 and <= 43200, if provided.")
		}
		hide := time.Duration(*n) * time.Second
		params.Visibility = &hide
	}

	// Standard queues ignore the attempt ID, because some clients always send one.
	if id := in.ReceiveRequestAttemptID; id != nil && q.Kind == engine.FIFO {
		if !engine.ValidID(*id) {
			const member = "ReceiveRequestAttemptId"
			return nil, invalid(*id, member, member+textBadID+".")
		}
		params.AttemptID = *id
		params.RejectChangedAttempt = !c.Lenient
	}
	return params, nil
}

// wireMessage returns the wire form of a delivery, with the selected system and message attributes.
func wireMessage(q *engine.Queue, d *engine.Delivery, system, user selection) sqs.Message {
	id := d.ID.String()
	sum := d.BodyMD5()
	m := sqs.Message{
		MessageID:     &id,
		ReceiptHandle: &d.Handle,
		MD5OfBody:     &sum,
		Body:          &d.Body,
		Attributes:    systemAttributes(q, d, system),
	}

	for _, a := range d.Attributes {
		if !user.has(a.Name) {
			continue
		}
		if m.MessageAttributes == nil {
			m.MessageAttributes = make(map[string]sqs.MessageAttributeValue, len(d.Attributes))
		}
		m.MessageAttributes[a.Name] = attributeValue(a)
	}
	m.MD5OfMessageAttributes = optional(sqs.MD5OfAttributes(m.MessageAttributes))
	return m
}

// selection is the set of attributes that a receiver requested.
type selection struct {
	all      bool
	exact    map[string]bool
	prefixes map[string]bool
}

// selectNames parses the attribute names in a ReceiveMessage request. "All", ".*" and "*" select every
// attribute, "prefix.*" selects by prefix, and anything else is an exact name. A name that matches nothing
// is not an error.
//
// "ALL" also selects every attribute, because Kombu sends that spelling. AWS does not document it.
func selectNames(names []string) selection {
	if len(names) == 0 {
		return selection{}
	}

	s := selection{exact: make(map[string]bool), prefixes: make(map[string]bool)}
	for _, name := range names {
		prefix, pattern := strings.CutSuffix(name, ".*")
		switch {
		case name == attrAll || name == "ALL" || name == "*" || name == ".*":
			s.all = true
		case pattern:
			s.prefixes[prefix] = true
		default:
			s.exact[name] = true
		}
	}
	return s
}

// has reports whether an attribute was requested. Its cost is independent of the number
// of requested names.
func (s selection) has(name string) bool {
	if s.all || s.exact[name] {
		return true
	}
	for end := 1; len(s.prefixes) > 0 && end <= len(name); end++ {
		if s.prefixes[name[:end]] {
			return true
		}
	}
	return false
}

// delayMargin is how long after the end of its delay a message reaches a lenient caller.
//
// A delay starts before the send returns, so a test that times it from the send's response can
// measure 1.999 s instead of 2 s. LocalStack is slow enough to hide that. The margin holds back the
// response and not the message, so that advancing the test clock by exactly the delay still works.
const delayMargin = 50 * time.Millisecond

// remainingDelayMargin returns how long a ReceiveMessage response must wait so that no delayed message is
// returned less than delayMargin after its delay expired. A delivery does not record its delay, so a
// message counts as delayed if it is first received just after a whole number of seconds.
func remainingDelayMargin(messages []engine.Delivery) (remaining time.Duration) {
	for i := range messages {
		m := &messages[i]
		if age := m.FirstReceived.Sub(m.Sent); age >= time.Second && m.Receives == 1 {
			remaining = max(remaining, delayMargin-age%time.Second)
		}
	}
	return remaining
}
