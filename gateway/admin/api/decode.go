package api

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"unicode/utf8"
)

// The bounds of a request's JSON. Without them a short text could decode into
// millions of structs.
const (
	maxValues = 20_000
	maxDepth  = 8
)

// decode reads the body into a struct. It ignores Content-Type, so that "curl -d" works.
func (r *request) decode(into any) error {
	body, refusal := r.x.Body()
	if refusal == nil {
		refusal = r.x.Borrow(2 * int64(len(body))) // the decoder's buffer and the result
	}
	if refusal != nil {
		return Refused(refusal)
	}
	return decodeJSON(body, into)
}

// decodeJSON decodes one object. It refuses unknown and repeated fields.
func decodeJSON(text []byte, into any) error {
	if !utf8.Valid(text) || !bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) {
		return invalid("The body must be a JSON object in UTF-8.")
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
		return invalid("The field %.80s does not take this %.80s.", wrong.Field, wrong.Value)
	}
	if err != nil {
		return invalid("The body cannot be read: %.200s.", strings.TrimPrefix(err.Error(), "json: "))
	}
	return nil
}

// scanner checks the shape of JSON before it is decoded.
type scanner struct {
	*json.Decoder
	values int
}

func (s *scanner) value(depth int) error {
	if s.values++; s.values > maxValues || depth > maxDepth {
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
			// The decoder takes "EXCEPT" for "except". Deeper keys may be tags, whose case counts.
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
