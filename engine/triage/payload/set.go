package payload

import (
	"encoding/json"
	"errors"
	"strings"
)

// The errors of [Set] and [Replace].
var (
	ErrNotJSON   = errors.New("the body is not a JSON object or array")
	ErrNoField   = errors.New("the body has no such field")
	ErrAmbiguous = errors.New("the body has the field more than once")
	ErrTooLarge  = errors.New("the body is too large or nested too deeply to decode")
	ErrEncoding  = errors.New("the sender's encoding cannot be reproduced, such as base64 with line breaks")
)

// Change is a body with one field changed.
type Change struct {
	Body string
	// Before and After are the field's key and decoded value in the old and the new body.
	Before, After string
}

// Set replaces the value of the field at path, applies the encodings around it again, and preserves every other
// decoded byte. A string field remains a string. For other fields, value is inserted literally if it is a number,
// true, false or null, and is quoted otherwise.
func Set(body, path, value string) (Change, error) {
	e := editor{value: &value}
	return e.run(body, path, false)
}

// Extract returns the payload of a body as its consumer reads it: the content of the innermost envelope, or of
// the whole body, with the encodings around it removed. It returns "" if there is no envelope or encoding
// around the payload, or if the payload cannot be replaced.
func Extract(body string) string {
	var e editor
	if _, err := e.runOnPayload(body); err != nil || e.old == body {
		return ""
	}
	return e.old
}

// Replace returns body with content in place of the payload that [Extract] returns.
func Replace(body, content string) (string, error) {
	e := editor{value: &content}
	change, err := e.runOnPayload(body)
	return change.Body, err
}

// editor finds one field of a body, and changes it.
type editor struct {
	decoder
	// value is the field's new value, or nil to only read the field.
	value *string
	// found counts the fields at the path. old is the last one's decoded text.
	found  int
	old    string
	change Change
	err    error
}

// position is a place in a body on the way to the field.
type position struct {
	// member is the value at this place. It is zero for the whole body.
	member
	// rest is the path from this place to the field, and isField is true if the field has been reached.
	rest    string
	isField bool
	// depth counts the encodings around this place, and level the keys.
	depth, level int
}

// runOnPayload edits the payload of the innermost envelope, or the whole body if it has no envelope.
func (e *editor) runOnPayload(body string) (Change, error) {
	decoded := Decode(body)
	if decoded.Incomplete {
		return Change{}, ErrTooLarge
	}
	path := decoded.payloadPath()
	return e.run(body, path, path == "")
}

// run edits the field at path, or the whole body if isWhole is set.
func (e *editor) run(body, path string, isWhole bool) (Change, error) {
	e.remaining = MaxBytes
	e.change.Body = e.editText(body, position{rest: path, isField: isWhole})
	switch {
	case e.incomplete:
		return Change{}, ErrTooLarge
	case e.found > 1: // parsers disagree about which one counts
		return Change{}, ErrAmbiguous
	case e.err != nil:
		return Change{}, e.err
	case e.found == 0:
		return Change{}, ErrNoField
	}
	return e.change, nil
}

// editText returns text, which is the body or the content of a string, with the edit applied.
func (e *editor) editText(text string, at position) string {
	isBody := at.level == 0
	unwrap := e.open
	if isBody {
		unwrap = e.unwrap
	}
	content, layers := unwrap(text, isBody || isPayloadKey(at.key), at.depth)
	edited := content
	switch {
	case at.isField:
		edited = e.replace(content)
		e.change.Before, e.change.After = at.label+quote(content), at.label+quote(edited)
	case isDocument(content):
		at.depth += len(layers)
		edited = e.editContainer(content, at)
	case isBody:
		e.err = ErrNotJSON
	}
	if edited == content {
		return text
	}
	for i := len(layers) - 1; i >= 0; i-- {
		var ok bool
		if edited, ok = layers[i].encode(edited); !ok {
			e.err = ErrEncoding
		}
	}
	return edited
}

// editContainer returns a JSON object or array with the edit applied.
func (e *editor) editContainer(container string, at position) string {
	edited := container
	for m := range members(container) {
		if e.found > 1 || e.incomplete || at.level == maxLevels {
			break
		}
		rest, isField, ok := m.follow(at.rest)
		if !ok {
			continue
		}
		raw := e.editValue(position{member: m, rest: rest, isField: isField, depth: at.depth, level: at.level + 1})
		if raw != m.raw {
			edited = container[:m.offset] + raw + container[m.offset+len(m.raw):]
		}
	}
	return edited
}

// editValue returns the JSON value at.raw with the edit applied.
func (e *editor) editValue(at position) string {
	switch {
	case at.raw[0] == '"':
		text := unquote(at.raw)
		if edited := e.editText(text, at); edited != text {
			return requote(at.raw, edited)
		}
	case isContainer(at.raw) && !at.isField:
		return e.editContainer(at.raw, at)
	case !isContainer(at.raw) && at.isField:
		value := e.replace(at.raw)
		if strings.ContainsAny(value, "\"{[ \t\r\n") || !json.Valid([]byte(value)) {
			value = quote(value)
		}
		e.change.Before, e.change.After = at.label+at.raw, at.label+value
		return value
	}
	return at.raw
}

// replace records that the field was found with the text old, and returns its new text.
func (e *editor) replace(old string) string {
	e.found++
	e.old = old
	if e.value == nil {
		return old
	}
	return *e.value
}
