package rest

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"queues/compat"
	"queues/engine"
	"queues/gateway/internal/jsonapi"
	"queues/gateway/internal/wire"
	"queues/protocol"
	"queues/protocol/sqs"
)

type newMessage struct {
	Body           string             `json:"body"`
	ContentType    engine.ContentType `json:"contentType"`
	Attributes     map[string]string  `json:"attributes"`
	AttributeTypes map[string]string  `json:"attributeTypes"`
	Delay          *int               `json:"delaySeconds"`
	Group          *string            `json:"groupId"`
	Dedup          *string            `json:"dedupId"`
	Trace          string             `json:"traceHeader"`
}

type sentMessage struct {
	ID           string `json:"messageId"`
	Sequence     uint64 `json:"sequence,string"`
	State        string `json:"state"`
	Deduplicated bool   `json:"deduplicated"`
}

func sentAs(s engine.Sent, delay time.Duration) sentMessage {
	out := sentMessage{ID: s.ID.String(), Sequence: s.Sequence, State: "visible", Deduplicated: s.Duplicate}
	if delay > 0 {
		out.State = "delayed"
	}
	return out
}

type messageList[T any] struct {
	Messages []T `json:"messages"`
}

// sendMessages stores all messages or none.
func (api *API) sendMessages(r *request) (any, error) {
	var in messageList[newMessage]
	g, err := r.openAndDecode(engine.ActionSend, &in)
	if err != nil {
		return nil, err
	}
	if err := inRange("The number of messages", new(len(in.Messages)), rangeSend); err != nil {
		return nil, err
	}
	messages := make([]engine.NewMessage, len(in.Messages))
	size := 0
	for i := range messages {
		if messages[i], err = in.Messages[i].check(g.Queue); err != nil {
			return nil, atIndex(i, err)
		}
		messages[i].Sender = r.who.ID
		size += messages[i].Size()
	}
	if limit := max(defaultMessageBytes, g.MaxSize()); int64(size) > limit {
		return nil, jsonapi.Errorf(http.StatusRequestEntityTooLarge, "batch_too_large", "The messages have %d bytes together. One call takes %d.", size, limit)
	}
	sent, err := api.o.Limits.on(g).Send(r.ctx, messages)
	out := make([]sentMessage, len(sent))
	for i, s := range sent {
		r.auditMessage(s.ID)
		out[i] = sentAs(s, or(messages[i].Delay, g.Delay))
	}
	return messageList[sentMessage]{out}, err
}

// check validates the message for q and converts it for the engine.
func (m *newMessage) check(q *engine.Queue) (out engine.NewMessage, err error) {
	if err := m.decodeBody(); err != nil {
		return out, err
	}
	if m.Body == "" {
		return out, jsonapi.Invalid("A message needs a body of at least one character.")
	}
	return m.checkHead(q)
}

// decodeBody checks the body against its content type, and replaces base64 by its bytes.
func (m *newMessage) decodeBody() error {
	switch m.ContentType {
	case "", engine.ContentText:
	case engine.ContentJSON:
		if !json.Valid([]byte(m.Body)) {
			return invalidContents(`With the contentType json, the body must be a string of JSON text, such as "{\"id\":7}".`)
		}
	case engine.ContentBytes:
		decoded, err := base64.StdEncoding.DecodeString(m.Body)
		if err != nil {
			return invalidContents("With the contentType bytes, the body must be standard base64 with padding.")
		}
		m.Body = string(decoded)
		return nil
	case "v8":
		return jsonapi.Invalid("The contentType v8 is not supported, since only V8 can read it. Use json, or serialize the value yourself and use bytes.")
	default:
		return jsonapi.Invalid(`contentType must be "text", "json" or "bytes".`)
	}
	if !protocol.ValidText(m.Body) {
		return invalidContents("The body has a control character other than a tab or line end, U+FFFE or U+FFFF. Send binary content as base64, with the contentType bytes.")
	}
	return nil
}

func invalidContents(text string) error {
	return jsonapi.Errorf(http.StatusBadRequest, "invalid_message_contents", "%s", text)
}

// checkHead is check without the rules for the body's text.
func (m *newMessage) checkHead(q *engine.Queue) (out engine.NewMessage, err error) {
	switch {
	case len(m.Trace) > compat.MaxTraceHeader || !protocol.ValidText(m.Trace):
		return out, jsonapi.Invalid("traceHeader must be text of at most %d bytes.", compat.MaxTraceHeader)
	case q.Kind != engine.FIFO:
		out.Delay = duration(m.Delay)
	case or(m.Delay, 0) > 0:
		return out, jsonapi.Errorf(http.StatusBadRequest, "unsupported_for_queue_type", "Messages of a FIFO queue have the queue's delaySeconds, not their own.")
	}
	out.Message = engine.Message{Body: m.Body, Trace: m.Trace, Group: or(m.Group, ""), Dedup: or(m.Dedup, "")}
	out.Attributes, err = m.checkAttributes()
	if err = cmp.Or(q.CheckIDs(m.Group, m.Dedup), inRange("delaySeconds", m.Delay, compat.DelayRange(q)), err); err != nil {
		return out, err
	}
	if q.CheckSize(&out.Message) != nil {
		return out, tooLarge(q, fmt.Sprintf("The message has %d bytes with its attributes.", out.Size()))
	}
	return out, nil
}

// tooLarge adds the queue's limit to a sentence about a message.
func tooLarge(q *engine.Queue, sentence string) error {
	const (
		status = http.StatusRequestEntityTooLarge
		code   = "message_too_large"
	)
	if q.MaxSize() == int64(q.MaxMessageBytes) {
		return jsonapi.Errorf(status, code, "%s The queue's maxMessageBytes is %d.", sentence, q.MaxMessageBytes)
	}
	return jsonapi.Errorf(status, code, "%s The queue's tag %s allows %d, of which 1 MiB may be attributes.", sentence, engine.TagMaxSize, q.MaxSize())
}

func tooManyAttributes(more string) error {
	return jsonapi.Errorf(http.StatusRequestEntityTooLarge, "too_many_attributes", "A message has %d attributes at most.%s", compat.MaxMessageAttributes, more)
}

// checkAttributes returns the attributes to store, with the one for the content type.
func (m *newMessage) checkAttributes() (_ []engine.Attribute, err error) {
	if len(m.Attributes) > compat.MaxMessageAttributes {
		return nil, tooManyAttributes("")
	}
	if _, ok := m.Attributes[engine.ContentTypeAttribute]; ok {
		return nil, jsonapi.Invalid("The attribute %s is reserved. Set contentType instead.", engine.ContentTypeAttribute)
	}
	for name := range m.AttributeTypes {
		if _, ok := m.Attributes[name]; !ok {
			return nil, jsonapi.Invalid("attributeTypes names %.80q, which is not an attribute.", name)
		}
	}
	typed := make(map[string]sqs.MessageAttributeValue, len(m.Attributes))
	for name, text := range m.Attributes {
		if len(name) > compat.MaxAttributeName {
			return nil, jsonapi.Errorf(http.StatusRequestEntityTooLarge, "attribute_name_too_long", "The name of an attribute has %d bytes at most.", compat.MaxAttributeName)
		}
		value := sqs.MessageAttributeValue{DataType: new(cmp.Or(m.AttributeTypes[name], wire.PlainType))}
		if !wire.IsBinary(*value.DataType) {
			value.StringValue = &text
		} else if value.BinaryValue, err = base64.StdEncoding.DecodeString(text); err != nil {
			return nil, jsonapi.Invalid("The value of the attribute %.80q must be base64.", name)
		}
		typed[name] = value
	}
	if m.ContentType == engine.ContentJSON || m.ContentType == engine.ContentBytes {
		typed[engine.ContentTypeAttribute] = sqs.MessageAttributeValue{DataType: new(wire.PlainType), StringValue: new(string(m.ContentType))}
	}
	if len(typed) > compat.MaxMessageAttributes {
		return nil, tooManyAttributes(" The content types json and bytes take one of them.")
	}
	attributes, wrong := compat.CheckAttributes(typed)
	if wrong != nil {
		return nil, jsonapi.Invalid("%s", wrong.Message)
	}
	return attributes, nil
}
