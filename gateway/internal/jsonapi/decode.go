package jsonapi

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"queues/gateway"
)

// These limits keep a short JSON text from decoding into millions of structs.
const (
	MaxValues = 20_000
	maxDepth  = 8
)

// ReadBody decodes the request's body into a struct. It ignores Content-Type, so that
// "curl -d" works.
func ReadBody(x *gateway.Exchange, into any) error {
	body, rejection := x.Body()
	if rejection != nil {
		return FromRejection(rejection)
	}
	return DecodeBody(x, body, into)
}

// DecodeBody decodes a JSON request body strictly with [Decode]. It fails if the server's memory budget
// cannot cover the decoding. An empty body is treated as {}.
func DecodeBody(x *gateway.Exchange, body []byte, into any) error {
	if len(body) == 0 {
		return nil
	}
	reserved := 2 * int64(len(body)) // the decoder's buffer and the result
	if rejection := x.ReserveMemory(reserved); rejection != nil {
		return FromRejection(rejection)
	}
	defer x.ReleaseMemory(reserved) // the body's reservation then covers the result
	return Decode(body, into)
}

// Decode decodes one JSON object. It rejects input that encoding/json would silently drop or change:
// unknown fields, duplicate fields and invalid Unicode. The error is an [*Error].
func Decode(text []byte, into any) error {
	if !utf8.Valid(text) || !bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) {
		return Invalid("The body must be a JSON object in UTF-8.")
	}

	s := scanner{Decoder: json.NewDecoder(bytes.NewReader(text))}
	s.UseNumber()
	if err := s.value(0, reflect.TypeOf(into)); err != nil {
		return unreadableBody(err)
	}
	if _, err := s.Token(); !errors.Is(err, io.EOF) {
		return unreadableBody(errors.New("there is extra data after the JSON object"))
	}

	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return unreadableBody(err)
	}

	if hasLoneSurrogate(text) {
		return Invalid("The body contains an unpaired UTF-16 surrogate escape, which is not valid Unicode.")
	}
	return nil
}

// unreadableBody converts an error from scanning or decoding a body to an [*Error].
func unreadableBody(err error) error {
	if typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return wrongType(typeErr)
	}

	reason := strings.TrimPrefix(err.Error(), "json: ")
	e := Invalid("The body cannot be read: %.200s.", reason)
	if strings.HasPrefix(reason, "unknown field") { // encoding/json has no type for it
		e.Code = "unknown_field"
	}
	return e
}

// wrongType returns the error for a JSON value that does not fit the type of its field.
func wrongType(err *json.UnmarshalTypeError) *Error {
	field := err.Field[strings.LastIndexByte(err.Field, '.')+1:] // the path has Go's names of embedded structs
	expected := describeType(err.Type)
	var got string
	switch err.Value {
	case "string", "number":
		got = "a " + err.Value
	case "array", "object":
		got = "an " + err.Value
	case "bool":
		got = "a boolean"
	default: // a fraction or an overflow, such as "number 1.5"
		got = strings.TrimPrefix(err.Value, "number ")
		if reflect.Zero(err.Type).CanInt() {
			expected = fmt.Sprintf("an integer of at most %d bits", err.Type.Bits())
		}
	}

	return Invalid("Invalid value in the field %.80s: expected %s, but got %.80s.", field, expected, got)
}

// describeType names the JSON values that decode into t, for example "a string".
func describeType(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Pointer:
		return describeType(t.Elem())
	case reflect.String:
		return "a string"
	case reflect.Bool:
		return "true or false"
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return "an integer"
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return "a non-negative integer"
	case reflect.Float32, reflect.Float64:
		return "a number"
	case reflect.Slice, reflect.Array:
		return "an array"
	default:
		return "an object"
	}
}

// hasLoneSurrogate reports whether valid JSON has an escape that would become U+FFFD.
func hasLoneSurrogate(text []byte) bool {
	const size = len(`\u0000`)
	for {
		i := bytes.IndexByte(text, '\\')
		if i < 0 {
			return false
		}

		first := leadingEscape(text[i:])
		switch {
		case !utf16.IsSurrogate(first):
			text = text[i+2:]
		case utf16.DecodeRune(first, leadingEscape(text[i+size:])) == utf8.RuneError:
			return true
		default:
			text = text[i+2*size:]
		}
	}
}

// leadingEscape returns the code of the \u escape at the start of text, or zero if there is no such escape.
func leadingEscape(text []byte) rune {
	if !bytes.HasPrefix(text, []byte(`\u`)) {
		return 0
	}
	code, _ := strconv.ParseUint(string(text[2:6]), 16, 16) // the JSON is valid
	return rune(code)
}

// scanner checks JSON for excessive size, excessive nesting and duplicate keys before it is decoded.
type scanner struct {
	*json.Decoder
	values int
}

// value consumes the next JSON value, including its nested values. It rejects duplicate keys, too many
// values and nesting beyond maxDepth. into is the type that the value decodes into, or nil if that is unknown.
func (s *scanner) value(depth int, into reflect.Type) error {
	s.values++
	if s.values > MaxValues || depth > maxDepth {
		return errors.New("it has too many values or is nested too deeply")
	}

	first, err := s.Token()
	if err != nil {
		return err
	}
	if _, opens := first.(json.Delim); !opens {
		return nil
	}

	fields, element := partsOf(into)
	for seen := map[string]bool{}; s.More(); {
		if first == json.Delim('{') {
			token, err := s.Token()
			if err != nil {
				return err
			}

			// encoding/json matches the fields of a struct in any case. The keys of a map, such as tags, are
			// case-sensitive.
			key, _ := token.(string)
			if fields != nil {
				key = foldCase(key)
				element = fields[key]
			}
			if seen[key] {
				return errors.New("a field is given twice")
			}
			seen[key] = true
		}
		if err := s.value(depth+1, element); err != nil {
			return err
		}
	}

	_, err = s.Token()
	return err
}
