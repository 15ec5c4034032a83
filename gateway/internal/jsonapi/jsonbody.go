// Package jsonapi decodes JSON requests strictly. It rejects input that encoding/json
// would silently drop or change: unknown fields, duplicate fields and invalid Unicode.
package jsonapi

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// The bounds of a request's JSON. Without them a short text could decode into
// millions of structs.
const (
	MaxValues = 20_000
	maxDepth  = 8
)

// Fault describes an invalid body.
type Fault struct {
	// Text is a sentence for the caller.
	Text         string
	UnknownField bool
}

// Decode decodes one object. It returns nil if nothing is wrong.
func Decode(text []byte, into any) *Fault {
	if !utf8.Valid(text) || !bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) {
		return &Fault{Text: "The body must be a JSON object in UTF-8."}
	}
	s := scanner{Decoder: json.NewDecoder(bytes.NewReader(text))}
	s.UseNumber()
	err := s.value(0)
	if _, end := s.Token(); err == nil && !errors.Is(end, io.EOF) {
		err = errors.New("something follows the object")
	}
	if err == nil {
		d := json.NewDecoder(bytes.NewReader(text))
		d.DisallowUnknownFields()
		err = d.Decode(into)
	}
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		field := wrong.Field[strings.LastIndexByte(wrong.Field, '.')+1:] // the path has Go's names of embedded structs
		return &Fault{Text: fmt.Sprintf("The field %.80s does not take this %.80s.", field, wrong.Value)}
	}
	if err != nil {
		why := strings.TrimPrefix(err.Error(), "json: ")
		return &Fault{fmt.Sprintf("The body cannot be read: %.200s.", why), strings.HasPrefix(why, "unknown field")}
	}
	if hasLoneSurrogate(text) {
		return &Fault{Text: "The body has half of a surrogate pair, which is no character."}
	}
	return nil
}

// hasLoneSurrogate reports whether valid JSON has an escape that would become U+FFFD.
func hasLoneSurrogate(text []byte) bool {
	const size = len(`\u0000`)
	for {
		i := bytes.IndexByte(text, '\\')
		if i < 0 {
			return false
		}
		switch first := escaped(text[i:]); {
		case !utf16.IsSurrogate(first):
			text = text[i+2:]
		case utf16.DecodeRune(first, escaped(text[i+size:])) == utf8.RuneError:
			return true
		default:
			text = text[i+2*size:]
		}
	}
}

// escaped returns the code of a \u escape at the start of text; zero for none.
func escaped(text []byte) rune {
	if !bytes.HasPrefix(text, []byte(`\u`)) {
		return 0
	}
	code, _ := strconv.ParseUint(string(text[2:6]), 16, 16) // the JSON is valid
	return rune(code)
}

// scanner checks the shape of JSON before it is decoded.
type scanner struct {
	*json.Decoder
	values int
}

func (s *scanner) value(depth int) error {
	if s.values++; s.values > MaxValues || depth > maxDepth {
		return errors.New("it has too many values or levels")
	}
	first, err := s.Token()
	if _, opens := first.(json.Delim); err != nil || !opens {
		return err
	}
	for seen := map[json.Token]bool{}; s.More(); {
		if first == json.Delim('{') {
			key, err := s.Token()
			if err != nil {
				return err
			}
			// encoding/json matches fields in any case. Nested keys may be tags, which are
			// case-sensitive.
			if name, ok := key.(string); ok && depth == 0 {
				key = strings.ToLower(strings.ToUpper(name))
			}
			if seen[key] {
				return errors.New("a field is given twice")
			}
			seen[key] = true
		}
		if err := s.value(depth + 1); err != nil {
			return err
		}
	}
	_, err = s.Token()
	return err
}
