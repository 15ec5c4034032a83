package payload

import (
	"cmp"
	"errors"
	"strconv"
	"strings"
)

// The errors of [Set] and [Replace].
var (
	ErrNotJSON   = errors.New("the body is not a JSON object or array")
	ErrNoField   = errors.New("the body has no such field")
	ErrAmbiguous = errors.New("the body has the field more than once")
	ErrInBoth    = errors.New("both the SNS envelope and its payload have the field; to change the payload, begin the path with Message, as in Message.Type")
	ErrNotNumber = errors.New("the value cannot be converted to a number")
	ErrOtherType = errors.New("the new value does not have the field's JSON type")
	ErrEnvelope  = errors.New("the field would be added to an envelope; use a path inside the payload, such as body.1.id for Celery")
	ErrTooLarge  = errors.New("the body is too large or nested too deeply to decode")
	ErrEncoding  = errors.New("the sender's encoding cannot be reproduced, such as base64 with line breaks")
)

// Change is an edited body.
type Change struct {
	Body string
	// Before and After are the keys and decoded values of the changed fields in the old and the new body. Before
	// is empty if fields were only added, and After is empty if fields were only removed.
	Before string
	After  string
	// Ineffective has the indexes of the assignments that changed nothing.
	Ineffective []int
}

// Set applies the assignments in order, applies the encodings around their fields again, and preserves every other
// decoded byte. It adds a missing field, with any missing objects on its path. A path that an SNS envelope lacks
// starts in its payload. Set fails if any assignment fails.
func Set(body string, assignments ...Assignment) (Change, error) {
	return applyAll(body, assignments, decoder{remaining: MaxBytes})
}

// Estimate is a faster [Set] for a body that will not be stored. It writes gzip and zlib without compression, so the
// body can be much larger than the body from Set, and ErrTooLarge is more likely.
func Estimate(body string, assignments ...Assignment) (Change, error) {
	return applyAll(body, assignments, decoder{remaining: MaxBytes, estimates: true})
}

// applyAll applies each assignment with a copy of d.
func applyAll(body string, assignments []Assignment, d decoder) (Change, error) {
	r := rootOf(body, d)
	payload := expandBody(r.unwrapped, r.decoder, MaxBytes).payloadPath()
	var before, after []string
	var ineffective []int
	for i, a := range assignments {
		if body != r.body { // the previous assignment has changed the body
			r = rootOf(body, d)
		}

		change, err := a.apply(r, payload)
		if err != nil {
			return Change{}, err
		}
		if change.Body == body {
			ineffective = append(ineffective, i)
			continue
		}

		if change.Before != "" {
			before = append(before, change.Before)
		}
		if change.After != "" {
			after = append(after, change.After)
		}
		body = change.Body
	}
	return Change{
		Body:        body,
		Before:      strings.Join(before, ", "),
		After:       strings.Join(after, ", "),
		Ineffective: ineffective,
	}, nil
}

// apply edits a body that has its payload at the path payload.
func (a Assignment) apply(body root, payload string) (Change, error) {
	a, err := a.resolved(body, payload)
	if err != nil {
		return Change{}, err
	}

	if a.KeepsType {
		if a, err = a.withTypeIn(body); err != nil {
			return Change{}, err
		}
	}

	value, err := a.valueIn(body)
	if err != nil {
		return Change{}, err
	}

	e := editor{value: value, removes: value == ""}
	// An envelope needs its payload encoded, whatever the type of the new payload is.
	setsPayload := !e.removes && strings.HasPrefix(payload+".", a.Path+".")
	if setsPayload || strings.HasPrefix(a.Value, `"`) {
		e.text = new(unquote(value))
	}

	change, err := e.run(body, a.Path)
	switch {
	case !errors.Is(err, ErrNoField):
		return change, err
	case e.removes:
		return Change{Body: body.body}, nil
	}

	e = editor{value: value, adds: true}
	if payload != "" {
		e.envelopes = strings.Count(payload, ".") + 1
	}
	return e.run(body, a.Path)
}

// Extract returns the payload of a body as its consumer reads it: the content of the innermost envelope, or of
// the whole body, with the encodings around it removed. It returns "" if there is no envelope or encoding
// around the payload, or if the payload cannot be replaced.
func Extract(body string) string {
	var e editor
	if _, err := e.runOnPayload(body); err != nil || e.oldText == body {
		return ""
	}
	return e.oldText
}

// Replace returns body with content in place of the payload that [Extract] returns.
func Replace(body, content string) (string, error) {
	e := editor{text: &content}
	change, err := e.runOnPayload(body)
	if err != nil {
		return "", err
	}
	return change.Body, nil
}

// editor finds one field of a body, and changes it. The zero value only reads the field.
type editor struct {
	decoder
	// text is the new content if the field is a string, whose encodings are kept. Otherwise, or if text is nil,
	// value is the new value in JSON.
	text  *string
	value string
	// removes is true to remove the field, and adds is true if the field is known to be missing.
	removes bool
	adds    bool
	// envelopes is the number of outer levels that accept no new field, because no consumer would read it.
	envelopes int

	// found counts the fields at the path. oldValue is the last one in JSON, and oldText is its decoded content
	// if it is a string.
	found    int
	oldValue string
	oldText  string
	change   Change
	err      error
}

// position is a place in a body on the way to the field.
type position struct {
	// member is the value at this place. It is zero for the whole body.
	member
	// rest is the path from this place to the field, and isField is true if the field has been reached.
	rest    string
	isField bool
	// depth counts the encodings around this place, and level the keys.
	depth int
	level int
}

// runOnPayload edits the payload of the innermost envelope, or the whole body if it has no envelope.
func (e *editor) runOnPayload(body string) (Change, error) {
	r := rootOf(body, decoder{remaining: MaxBytes})
	decoded := expandBody(r.unwrapped, r.decoder, MaxBytes)
	if decoded.Incomplete {
		return Change{}, ErrTooLarge
	}

	// A payload that is not a string is reported instead of any error from editing it.
	change, err := e.run(r, decoded.payloadPath())
	if e.oldValue != "" && e.oldValue[0] != '"' {
		return Change{}, ErrNoField
	}
	return change, err
}

// run edits the field at path, or the whole body if path is empty.
func (e *editor) run(r root, path string) (Change, error) {
	e.decoder = r.decoder
	e.change.Body = e.editText(r.body, r.unwrapped, position{rest: path, isField: path == ""})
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

// editText returns text, which is the body or the content of a string, with the edit applied. u is text without its
// encodings.
func (e *editor) editText(text string, u unwrapped, at position) string {
	isBody := at.level == 0
	content, layers := u.content, u.layers

	edited := content
	switch {
	case at.isField:
		if e.text != nil {
			edited = *e.text
		}
		e.oldText = content
		e.record(at.label+quote(content), at.label+quote(edited))
	case u.isDocument:
		at.depth += len(layers)
		edited = e.editContainer(content, at)
	case isBody:
		e.err = ErrNotJSON
	}
	if edited == content {
		return text
	}

	for i := len(layers) - 1; i >= 0 && len(edited) <= MaxBytes; i-- {
		var ok bool
		if edited, ok = layers[i].encode(edited); !ok {
			e.err = ErrEncoding
		}
	}
	if len(edited) > MaxBytes { // each copy of a field, and each level of escapes, can double the size
		e.incomplete = true
		return text
	}
	return edited
}

// editContainer returns a JSON object or array with the edit applied.
func (e *editor) editContainer(container string, at position) string {
	edited := container
	size, isOnPath := 0, false
	for m := range members(container) {
		if e.found > 1 || e.incomplete || at.level == maxLevels {
			return edited
		}
		size++
		rest, isField, ok := m.follow(at.rest)
		if !ok {
			continue
		}

		isOnPath = true
		if isField && e.removes {
			e.record(m.label+m.raw, "")
			edited = m.removeFrom(container)
			continue
		}

		raw := e.editValue(position{
			member:  m,
			rest:    rest,
			isField: isField,
			depth:   at.depth,
			level:   at.level + 1,
		})
		if raw != m.raw {
			edited = container[:m.offset] + raw + container[m.offset+len(m.raw):]
		}
	}

	if e.adds && !isOnPath {
		return e.add(container, size, at)
	}
	return edited
}

// add appends the field to a JSON object or array that has size members.
func (e *editor) add(container string, size int, at position) string {
	key, rest, _ := strings.Cut(at.rest, ".")
	added := nest(rest, e.value)
	end := strings.LastIndexAny(container, "}]")
	switch {
	case at.level < e.envelopes:
		e.err = ErrEnvelope
	case container[end] == '}':
		added = quote(key) + ":" + added
	case key != strconv.Itoa(size): // an array cannot have gaps
		return container
	}

	e.record("", added)
	if size > 0 {
		added = "," + added
	}
	end = len(strings.TrimRight(container[:end], whitespace))
	return container[:end] + added + container[end:]
}

// nest returns the JSON that has value at path. The key 0 makes an array.
func nest(path, value string) string {
	key, rest, _ := strings.Cut(path, ".")
	switch key {
	case "":
		return value
	case "0":
		return "[" + nest(rest, value) + "]"
	}
	return "{" + quote(key) + ":" + nest(rest, value) + "}"
}

// editValue returns the JSON value at.raw with the edit applied.
func (e *editor) editValue(at position) string {
	if at.isField {
		e.oldValue = at.raw
	}
	replacesValue := at.isField && e.value != "" && e.text == nil
	replacesNull := e.adds && at.raw == "null"
	switch {
	case at.raw[0] == '"' && !replacesValue:
		text := unquote(at.raw)
		u := e.open(text, isPayloadKey(at.key), at.depth)
		if edited := e.editText(text, u, at); edited != text {
			return requote(at.raw, text, edited)
		}
	case at.isField, replacesNull:
		value := cmp.Or(nest(at.rest, e.value), at.raw)
		e.record(at.label+at.raw, at.label+value)
		return value
	case isContainer(at.raw):
		return e.editContainer(at.raw, at)
	}
	return at.raw
}

// record notes that the field was found, and how it reads before and after the edit.
func (e *editor) record(before, after string) {
	e.found++
	e.change.Before, e.change.After = before, after
}
