package jsonapi

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"queues/compat"
	"queues/engine"
	"queues/gateway/internal/wire"
	"queues/protocol"
	"queues/protocol/sqs"
)

// NewMessage is a message to send through the Queues API or the admin API.
type NewMessage struct {
	wire.Content
	// DelaySeconds is in seconds. Nil means the queue's delay.
	DelaySeconds *int    `json:"delaySeconds,omitempty"`
	GroupID      *string `json:"groupId,omitempty"`
	DedupID      *string `json:"dedupId,omitempty"`
	TraceHeader  string  `json:"traceHeader,omitempty"`
}

// Check validates the message for q and converts it for the engine. It leaves the sender empty.
func (m NewMessage) Check(q *engine.Queue) (engine.NewMessage, error) {
	body, err := DecodedBody(m.Content)
	if err != nil {
		return engine.NewMessage{}, err
	}

	m.Body = body

	if m.ContentType != engine.ContentBytes && !protocol.ValidText(m.Body) {
		return engine.NewMessage{}, invalidContents("The body has a control character other than a tab or line end, U+FFFE or U+FFFF. " +
			"Send binary content as base64, with the contentType bytes.")
	}
	if m.Body == "" {
		return engine.NewMessage{}, Invalid("A message needs a body of at least one character.")
	}
	return m.checkMetadata(q)
}

// DecodedBody checks a body against its content type, and returns the bytes to store.
func DecodedBody(c wire.Content) (string, error) {
	switch c.ContentType {
	case "", engine.ContentText:
		return c.Body, nil
	case engine.ContentJSON:
		if !json.Valid([]byte(c.Body)) {
			return "", invalidContents(`With the contentType json, the body must be a string of JSON text, such as "{\"id\":7}".`)
		}
		return c.Body, nil
	case engine.ContentBytes:
		decoded, err := base64.StdEncoding.DecodeString(c.Body)
		if err != nil {
			return "", invalidContents("With the contentType bytes, the body must be standard base64 with padding.")
		}
		return string(decoded), nil
	case "v8":
		return "", Invalid("The contentType v8 is not supported, since only V8 can read it. Use json, or serialize the value yourself and use bytes.")
	}
	return "", Invalid(`contentType must be "text", "json" or "bytes".`)
}

// CheckTraceHeader rejects a traceHeader that SQS would not accept.
func CheckTraceHeader(trace string) error {
	if len(trace) > compat.MaxTraceHeader || !protocol.ValidText(trace) {
		return Invalid("traceHeader must be text of at most %d bytes.", compat.MaxTraceHeader)
	}
	return nil
}

func invalidContents(text string) error {
	return Errorf(http.StatusBadRequest, "invalid_message_contents", "%s", text)
}

// checkDelay returns an error if a message's delay is outside the queue's range. Nil is valid.
func checkDelay(q *engine.Queue, seconds *int) error {
	allowed := compat.DelayRange(q)
	if int64(valueOf(seconds)) > allowed.Max {
		const text = "delaySeconds must be from %d to %d. The queue's tag %s raises that limit, up to just below the retention period."
		return Invalid(text, allowed.Min, allowed.Max, engine.TagMaxDelay)
	}
	return CheckRange("delaySeconds", seconds, allowed)
}

// checkMetadata validates a message's delay, IDs, trace header, attributes and size, and converts it for the
// engine. It does not validate the contents of the body.
func (m NewMessage) checkMetadata(q *engine.Queue) (engine.NewMessage, error) {
	if err := CheckTraceHeader(m.TraceHeader); err != nil {
		return engine.NewMessage{}, err
	}

	var out engine.NewMessage
	switch {
	case q.Kind != engine.FIFO && m.DelaySeconds != nil:
		out.Delay = new(time.Duration(*m.DelaySeconds) * time.Second)
	case valueOf(m.DelaySeconds) > 0:
		return engine.NewMessage{}, Errorf(http.StatusBadRequest, "unsupported_for_queue_type", "Messages of a FIFO queue have the queue's delaySeconds, not their own.")
	}

	if err := q.CheckIDs(m.GroupID, m.DedupID); err != nil {
		return engine.NewMessage{}, err
	}
	if err := checkDelay(q, m.DelaySeconds); err != nil {
		return engine.NewMessage{}, err
	}

	attributes, err := m.checkAttributes()
	if err != nil {
		return engine.NewMessage{}, err
	}

	out.Message = engine.Message{
		Body:  m.Body,
		Trace: m.TraceHeader,
		Group: valueOf(m.GroupID),
		Dedup: valueOf(m.DedupID),
	}
	out.Attributes = attributes
	if q.CheckSize(&out.Message) != nil {
		return engine.NewMessage{}, tooLarge(q, fmt.Sprintf("The message has %d bytes with its attributes.", out.Size()))
	}
	return out, nil
}

// tooLarge returns a message_too_large error that consists of sentence and an explanation of the queue's
// size limit.
func tooLarge(q *engine.Queue, sentence string) error {
	const (
		status = http.StatusRequestEntityTooLarge
		code   = "message_too_large"
	)
	if q.MaxSize() == int64(q.MaxMessageBytes) {
		return Errorf(status, code, "%s The queue's maxMessageBytes is %d. For more than 1 MiB, set its tag %s.", sentence, q.MaxMessageBytes, engine.TagMaxSize)
	}
	return Errorf(status, code, "%s The queue's tag %s allows %d, of which 1 MiB may be attributes.", sentence, engine.TagMaxSize, q.MaxSize())
}

func tooManyAttributes(more string) error {
	return Errorf(http.StatusRequestEntityTooLarge, "too_many_attributes", "A message can have at most %d attributes.%s", compat.MaxMessageAttributes, more)
}

// checkAttributes returns the attributes to store, including the attribute for the content type.
func (m NewMessage) checkAttributes() ([]engine.Attribute, error) {
	if len(m.Attributes) > compat.MaxMessageAttributes {
		return nil, tooManyAttributes("")
	}

	values, err := AttributeValues(m.Content)
	if err != nil {
		return nil, err
	}
	if len(values) > compat.MaxMessageAttributes {
		return nil, tooManyAttributes(" The content types json and bytes take one of them.")
	}

	attributes, wrong := compat.CheckAttributes(values)
	if wrong != nil {
		return nil, Invalid("%s", wrong.Message)
	}
	return attributes, nil
}

// AttributeValues converts attributes to the form of SQS and SNS, and adds the attribute that
// stores the content type. The caller applies the rules of its service to the result.
func AttributeValues(c wire.Content) (_ map[string]sqs.MessageAttributeValue, err error) {
	for name := range c.AttributeTypes {
		if _, ok := c.Attributes[name]; !ok {
			return nil, Invalid("attributeTypes names %.80q, which is not an attribute.", name)
		}
	}

	values := make(map[string]sqs.MessageAttributeValue, len(c.Attributes))
	for name, text := range c.Attributes {
		if len(name) > compat.MaxAttributeName {
			return nil, Errorf(http.StatusRequestEntityTooLarge, "attribute_name_too_long", "An attribute name can have at most %d bytes.", compat.MaxAttributeName)
		}
		value := sqs.MessageAttributeValue{DataType: new(c.AttributeType(name))}
		if !wire.IsBinary(*value.DataType) {
			value.StringValue = &text
		} else if value.BinaryValue, err = base64.StdEncoding.DecodeString(text); err != nil {
			return nil, Invalid("The value of the attribute %.80q must be base64.", name)
		}
		values[name] = value
	}

	if c.ContentType == engine.ContentJSON || c.ContentType == engine.ContentBytes {
		if err := checkNoContentTypeAttribute(c); err != nil {
			return nil, err
		}
		values[engine.ContentTypeAttribute] = sqs.MessageAttributeValue{DataType: new(wire.DefaultAttributeType), StringValue: new(string(c.ContentType))}
	}
	return values, nil
}

// CheckNoReservedAttribute rejects the options of SNS's Publish, and the attribute that stores the content type.
// The admin API omits this check, because it must restore any message of a topic or an SQS sender.
func CheckNoReservedAttribute(c wire.Content) error {
	for name := range c.Attributes {
		if compat.IsPublishOption(name) {
			return Invalid("The attribute %.80q is reserved for messages that are published to a topic. Omit it, or use another name.", name)
		}
	}
	return checkNoContentTypeAttribute(c)
}

func checkNoContentTypeAttribute(c wire.Content) error {
	if _, ok := c.Attributes[engine.ContentTypeAttribute]; ok {
		return Invalid("The attribute %s is reserved. Set contentType instead.", engine.ContentTypeAttribute)
	}
	return nil
}

func valueOf[T any](p *T) (value T) {
	if p != nil {
		value = *p
	}
	return value
}
