package saved

import (
	"encoding/base64"
	"io"
	"reflect"
	"slices"
	"strings"
	"sync"

	"queues/compat"
	"queues/engine"
	"queues/gateway/admin/apitypes"
)

// assignedFields are the documented fields of a saved message whose values a load does not keep.
var assignedFields = []string{"messageId", "sequence", "dedupId", "sentAt", "receiveCount", "sender"}

// printedFields are all fields with which the commands and the JSON APIs print a message.
var printedFields = sync.OnceValue(func() []string {
	names := []string{"deadLetterSource"} // only the Queues API has it
	for _, printed := range []any{apitypes.ReceivedMessage{}, apitypes.MessageDetail{}, apitypes.RecentRow{}} {
		for _, field := range reflect.VisibleFields(reflect.TypeOf(printed)) {
			if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" {
				names = append(names, name)
			}
		}
	}
	return slices.Concat(names, assignedFields)
})

// line is a message in our own format.
type line struct {
	Message
	// isLarge is true if the body was stored in chunks.
	isLarge bool
	// isUntyped is true if the body is binary but was stored without a content type. Adding a content type would
	// give the message an attribute that it did not have.
	isUntyped bool
}

// decodeMessage converts a complete object in any of the formats to a message.
func decodeMessage(f *fields) (*Message, error) {
	if format := awsFormatOf(f); format != nil {
		return format.decode(f)
	}

	l, err := decodeLine(f)
	switch {
	case err != nil:
		return nil, err
	case l.Unreadable:
		return &l.Message, nil
	case l.Body == "":
		return nil, malformed(`The field "body" is missing or empty.`)
	case l.isUntyped:
		return l.streamed(strings.NewReader(l.Body)), nil
	case l.isLarge && l.ContentType == engine.ContentJSON: // an export does not check that a large body is JSON
		l.moveTypeToAttributes()
	}
	return &l.Message, nil
}

// decodeLine decodes an object in our own format, whose body may be missing.
func decodeLine(f *fields) (*line, error) {
	l := &line{isLarge: f.has("largeBody")}
	l.Queue = f.text("queue")
	l.Source = f.text("deadLetterSourceName")
	l.Unreadable = f.text("unreadable") != ""
	l.Body = f.text("body")
	l.ContentType = engine.ContentType(f.text("contentType"))
	l.Attributes = f.texts("attributes")
	l.AttributeTypes = f.texts("attributeTypes")
	l.TraceHeader = f.text("traceHeader")
	l.setGroup(f.text("groupId"))
	f.decode("delaySeconds", &l.DelaySeconds, "a whole number")

	// A line may have lost the undocumented field "untyped". It shows in attributes that leave no room for the type.
	large := f.object("largeBody")
	_, hasTypeAttribute := l.Attributes[engine.ContentTypeAttribute]
	lacksRoom := hasTypeAttribute || len(l.Attributes) == compat.MaxMessageAttributes
	l.isUntyped = l.ContentType == engine.ContentBytes && (large.flag("untyped") || lacksRoom)

	// "queues tail" truncates a body, and the Queues API replaces it with a URL.
	if f.flag("cut") || large.text("url") != "" {
		f.fail(`It does not contain the whole body. Save the message with "queues show --save" instead.`)
	}

	// Undocumented fields have common names, such as "state", so they count only beside a message's ID.
	ignored := assignedFields
	if f.has("messageId", "sequence") {
		ignored = printedFields()
	}
	if err := f.finish("a saved message", ignored...); err != nil {
		return nil, err
	}
	return l, nil
}

func (m *Message) setGroup(id string) {
	if id != "" {
		m.GroupID = &id
	}
}

// streamed returns the line's message with body as its stream, decoding base64 if the content is binary.
func (l *line) streamed(body io.Reader) *Message {
	l.Body = ""
	l.Stream = body
	if l.ContentType == engine.ContentBytes {
		l.Stream = base64.NewDecoder(base64.StdEncoding, body)
	}
	l.moveTypeToAttributes()
	return &l.Message
}

// moveTypeToAttributes replaces the content type with the attribute that stores it.
func (l *line) moveTypeToAttributes() {
	isText := l.ContentType == "" || l.ContentType == engine.ContentText
	if !isText && !l.isUntyped {
		l.SetAttribute(engine.ContentTypeAttribute, "String", string(l.ContentType))
	}
	l.ContentType = ""
}
