package filterpolicy

import (
	"encoding/json"
	"strings"

	"queues/engine/topic/jsonsyntax"
)

const (
	objectStart json.Delim = '{'
	objectEnd   json.Delim = '}'
	arrayStart  json.Delim = '['
	arrayEnd    json.Delim = ']'
)

// tokens is a tokenizer for valid, compact JSON. It tracks its position because AWS's error texts include
// it.
type tokens struct {
	text    string
	decoder *json.Decoder
	// token is the last one read. It is text[start:end].
	token json.Token
	start int
	end   int
}

func newTokens(text string) tokens {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	return tokens{text: text, decoder: decoder}
}

func (t *tokens) next() json.Token {
	var err error
	if t.token, err = t.decoder.Token(); err != nil {
		panic("filterpolicy: no token in valid JSON: " + err.Error())
	}
	t.start = t.end
	if t.text[t.start] == ',' || t.text[t.start] == ':' {
		t.start++
	}
	t.end = int(t.decoder.InputOffset())
	return t.token
}

// spelling returns the source text of the current token.
func (t *tokens) spelling() string { return t.text[t.start:t.end] }

// reject returns an error located at the end of the current token. For a string, AWS reports the position
// after the opening quote instead.
func (t *tokens) reject(reason string) error {
	if _, isString := t.token.(string); isString {
		return t.rejectAt(t.start+1, reason)
	}
	return t.rejectAt(t.end, reason)
}

// rejectAt returns an error located at a byte offset in the policy.
func (t *tokens) rejectAt(offset int, reason string) error {
	return &Error{Reason: reason + jsonsyntax.Location(`(String)"`+t.text+`"`, t.text[:offset])}
}
