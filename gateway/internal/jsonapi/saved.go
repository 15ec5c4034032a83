package jsonapi

import (
	"fmt"
	"unicode/utf8"

	"queues/engine"
)

// ValidUnicode reports whether a valid JSON text can be decoded without replacing any character.
func ValidUnicode(text []byte) bool { return utf8.Valid(text) && !hasLoneSurrogate(text) }

// CheckStreamed is like [NewMessage.Check] for a message whose body is streamed. bodyBytes is the length of that
// body, or zero if it is not known yet.
func (m NewMessage) CheckStreamed(q *engine.Queue, bodyBytes int64) (engine.NewMessage, error) {
	out, err := m.checkMetadata(q)
	if err != nil {
		return engine.NewMessage{}, err
	}

	whole := engine.Message{Attributes: out.Attributes, Large: &engine.LargeBody{Bytes: bodyBytes}}
	if q.CheckSize(&whole) != nil {
		return engine.NewMessage{}, tooLarge(q, fmt.Sprintf("The message has %d bytes with its attributes.", whole.Size()))
	}
	return out, nil
}
