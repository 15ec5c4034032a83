package saved

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
)

// maxFields bounds the memory for an object, and exceeds the number of fields and attributes of any message.
const maxFields = 100

// fields are the fields of a JSON object that have not been taken yet. Unlike encoding/json, it matches names
// exactly and rejects a repeated name. Its methods keep the first error, which is shared with nested objects.
type fields struct {
	// path is the object's own name with a final period, or empty for a message.
	path   string
	values map[string]json.RawMessage
	err    *error
}

// newFields splits a valid JSON text.
func newFields(text []byte) *fields {
	f := &fields{err: new(error)}
	f.split(text)
	return f
}

func (f *fields) split(text []byte) {
	f.values = map[string]json.RawMessage{}

	// The text is valid JSON, so the decoder's calls cannot fail.
	d := json.NewDecoder(bytes.NewReader(text))
	if start, _ := d.Token(); start != json.Delim('{') {
		f.fail("It is not a JSON object.")
		return
	}

	for d.More() {
		token, _ := d.Token()
		name, _ := token.(string)
		if f.has(name) {
			f.fail("The field %.80q appears twice.", f.path+name)
			return
		}
		if len(f.values) == maxFields {
			f.fail("An object has more than %d fields.", maxFields)
			return
		}

		var value json.RawMessage
		_ = d.Decode(&value)
		f.values[name] = value
	}
}

func (f *fields) fail(format string, args ...any) {
	if *f.err == nil {
		*f.err = malformed(format, args...)
	}
}

// has reports whether the object has any of the fields.
func (f *fields) has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return f.values[name] != nil })
}

func (f *fields) names() []string { return slices.Sorted(maps.Keys(f.values)) }

// take removes a field and returns its JSON text, or nil if it is absent or null.
func (f *fields) take(name string) json.RawMessage {
	value := f.values[name]
	delete(f.values, name)
	if string(value) == "null" {
		return nil
	}
	return value
}

// decode takes a field, if it is present. expected describes its type for an error.
func (f *fields) decode(name string, into any, expected string) {
	if value := f.take(name); value != nil && json.Unmarshal(value, into) != nil {
		f.fail("The field %.80q must be %s.", f.path+name, expected)
	}
}

func (f *fields) text(name string) (value string) {
	f.decode(name, &value, "a string")
	return value
}

func (f *fields) flag(name string) (value bool) {
	f.decode(name, &value, "true or false")
	return value
}

// object takes a field whose value is an object. An absent field gives an empty object.
func (f *fields) object(name string) *fields {
	nested := &fields{path: f.path + name + ".", err: f.err}
	switch value := f.take(name); {
	case value == nil:
	case value[0] == '{':
		nested.split(value)
	default:
		f.fail("The field %.80q must be an object.", f.path+name)
	}
	return nested
}

// texts takes a field whose value is an object of strings.
func (f *fields) texts(name string) map[string]string {
	object := f.object(name)
	texts := make(map[string]string, len(object.values))
	for _, key := range object.names() {
		texts[key] = object.text(key)
	}
	return texts
}

// finish rejects the remaining fields, except those that a send cannot set. format names the object's format.
func (f *fields) finish(format string, ignored ...string) error {
	for _, name := range f.names() {
		if !slices.Contains(ignored, name) {
			f.fail("The field %.80q is not a field of %s.", f.path+name, format)
		}
	}
	return *f.err
}
