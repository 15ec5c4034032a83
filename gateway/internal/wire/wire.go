// Package wire encodes messages, names and times for the JSON APIs. Receives, pushes and
// exports share it, so a consumer can switch between them.
package wire

import (
	"encoding/base64"
	"strconv"
	"strings"
	"time"

	"queues/engine"
	"queues/protocol"
)

// FIFOSuffix ends the stored name of a FIFO queue. The API leaves it out.
const FIFOSuffix = ".fifo"

// DefaultAttributeType is the default data type of a message attribute.
const DefaultAttributeType = "String"

const timeLayout = "2006-01-02T15:04:05.000Z"

// Name returns the name of a queue without [FIFOSuffix].
func Name(q *engine.Queue) string { return strings.TrimSuffix(q.Name.Name, FIFOSuffix) }

// Type returns "standard" or "fifo".
func Type(q *engine.Queue) string {
	if q.Kind == engine.FIFO {
		return "fifo"
	}
	return "standard"
}

// Time returns a time in RFC 3339, in UTC, with milliseconds.
func Time(t time.Time) string { return t.UTC().Format(timeLayout) }

// IsBinary reports whether attributes of the type are written in base64.
func IsBinary(attributeType string) bool { return strings.HasPrefix(attributeType, "Binary") }

// AppendMessage appends a delivery as a JSON object. source is the queue that the message was
// dead-lettered from, or nil.
func AppendMessage(b []byte, d *engine.Delivery, source *engine.Queue) []byte {
	b = appendField(b, `{"messageId":`, d.ID.String())
	b = appendField(b, `,"receiptHandle":`, d.Handle)

	contentType, attributes := splitContentType(&d.Message, BodyState{Binary: d.Binary, Partial: d.Pointer != nil})
	b = append(b, `,"body":`...)
	if contentType == engine.ContentBytes && d.Pointer == nil {
		b = append(base64.StdEncoding.AppendEncode(append(b, '"'), []byte(d.Body)), '"')
	} else {
		b = protocol.AppendJSONString(b, d.Body)
	}

	b = appendField(b, `,"contentType":`, string(contentType))
	if p := d.Pointer; p != nil { // a sender can forge a pointer in the body, but not this field
		b = strconv.AppendInt(append(b, `,"largeBody":{"size":`...), p.Size, 10)
		b = append(appendField(appendField(b, `,"sha256":`, p.SHA256), `,"url":`, p.URL), '}')
	}

	b = appendAttributes(append(b, `,"attributes":`...), attributes, AttributeValue)
	if hasTypes(attributes) {
		b = appendAttributes(append(b, `,"attributeTypes":`...), attributes, func(a engine.Attribute) string { return a.Type })
	}

	b = appendField(b, `,"groupId":`, d.Group)
	b = appendField(b, `,"dedupId":`, d.Dedup)
	b = appendField(b, `,"traceHeader":`, d.Trace)
	b = appendField(b, `,"sender":`, d.Sender)
	b = strconv.AppendUint(append(b, `,"sequence":"`...), d.Sequence, 10)
	b = d.Sent.UTC().AppendFormat(append(b, `","sentAt":"`...), timeLayout)
	b = d.FirstReceived.UTC().AppendFormat(append(b, `","firstReceivedAt":"`...), timeLayout)
	b = d.VisibleAt().UTC().AppendFormat(append(b, `","visibleAt":"`...), timeLayout)
	b = strconv.AppendInt(append(b, `","receiveCount":`...), int64(d.Receives), 10)

	b = appendField(b, `,"deadLetterSourceName":`, strings.TrimSuffix(d.Source.Name, FIFOSuffix))
	if source == nil {
		return append(b, `,"deadLetterSource":null}`...)
	}
	return append(appendField(b, `,"deadLetterSource":`, source.ID.String()), '}')
}

// appendField appends head followed by value as a JSON string. It appends nothing if value is empty.
func appendField(b []byte, head, value string) []byte {
	if value == "" {
		return b
	}
	return protocol.AppendJSONString(append(b, head...), value)
}

// appendAttributes appends a JSON object that maps each attribute's name to text(attribute).
func appendAttributes(b []byte, attributes []engine.Attribute, text func(engine.Attribute) string) []byte {
	b = append(b, '{')
	for i, a := range attributes {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(protocol.AppendJSONString(b, a.Name), ':')
		b = protocol.AppendJSONString(b, text(a))
	}
	return append(b, '}')
}

// AttributeValue returns an attribute's value as text. Binary values are encoded in base64.
func AttributeValue(a engine.Attribute) string {
	if IsBinary(a.Type) {
		return base64.StdEncoding.EncodeToString(a.Value)
	}
	return string(a.Value)
}
