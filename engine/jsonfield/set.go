package jsonfield

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// The errors of [Set].
var (
	ErrNotJSON   = errors.New("the body is no JSON object")
	ErrNoField   = errors.New("the body has no such field")
	ErrAmbiguous = errors.New("the body has the field more than once")
)

// Change is a body with one field changed.
type Change struct {
	Body string
	// Before and After are the field with its key, as the two bodies have it.
	Before, After string
}

// Set replaces a field's value and leaves every other byte alone. A string
// stays a string. Any other field takes a number, true, false or null as it is
// written, and becomes a string otherwise.
func Set(body, path, value string) (Change, error) {
	var field Field
	found := 0
	isObject := Walk(body, func(f Field) {
		if f.Path == path {
			field = f
			found++
		}
	})
	switch {
	case !isObject:
		return Change{}, ErrNotJSON
	case found == 0:
		return Change{}, ErrNoField
	case found > 1: // parsers disagree about which one counts
		return Change{}, ErrAmbiguous
	}
	if field.Raw[0] == '"' || strings.ContainsAny(value, "\"{[ \t\r\n") || !json.Valid([]byte(value)) {
		value = quote(value)
	}
	key := body[field.key:field.value]
	return Change{
		Body:   body[:field.value] + value + body[field.value+len(field.Raw):],
		Before: key + field.Raw, After: key + value,
	}, nil
}

// quote writes a JSON string. Unlike encoding/json it escapes U+FFFE and U+FFFF,
// which no message may contain.
func quote(text string) string {
	b := []byte{'"'}
	for _, r := range text {
		switch {
		case r == '"' || r == '\\':
			b = append(b, '\\', byte(r))
		case r < ' ' || r == 0xFFFE || r == 0xFFFF:
			b = fmt.Appendf(b, `\u%04x`, r)
		default:
			b = append(b, string(r)...)
		}
	}
	return string(append(b, '"'))
}
