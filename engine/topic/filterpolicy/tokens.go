package filterpolicy

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

const (
	objectStart json.Delim = '{'
	objectEnd   json.Delim = '}'
	arrayStart  json.Delim = '['
	arrayEnd    json.Delim = ']'
)

// tokens reads valid JSON without white space. It knows its position, which AWS's errors name.
type tokens struct {
	text    string
	decoder *json.Decoder
	// token is the last one read. It is text[start:end].
	token      json.Token
	start, end int
}

func newTokens(text string) tokens {
	return tokens{text: text, decoder: newDecoder(text)}
}

func newDecoder(text string) *json.Decoder {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	return decoder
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

// spelling returns the last token as the policy spells it.
func (t *tokens) spelling() string { return t.text[t.start:t.end] }

// refuse blames the last token. Of a string, AWS has read only the opening quote by then.
func (t *tokens) refuse(reason string) error {
	if _, isString := t.token.(string); isString {
		return t.refuseAt(t.start+1, reason)
	}
	return t.refuseAt(t.end, reason)
}

// refuseAt blames the position after so many bytes.
func (t *tokens) refuseAt(offset int, reason string) error {
	return &Error{Reason: reason + location(`(String)"`+t.text+`"`, t.text[:offset])}
}

// location returns the second line of an error, for the position after the text that was read.
// Columns count UTF-16 units, as Java does.
func location(source, read string) string {
	line := 1 + strings.Count(read, "\n")
	column := 1
	for _, r := range read[strings.LastIndexByte(read, '\n')+1:] {
		column += utf16.RuneLen(r)
	}
	return fmt.Sprintf("\n at [Source: %s; line: %d, column: %d]", source, line, column)
}

// describeSyntaxError says why a text is not JSON. It uses AWS's words for the two faults
// where we know them, and Go's for the others.
func describeSyntaxError(text string) string {
	const source = "REDACTED (`StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION` disabled)"
	err := json.Unmarshal([]byte(text), new(json.RawMessage))
	fault := err.Error()
	at := 0
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		at = max(0, int(syntax.Offset)-1)
	}
	wordStart := len(strings.TrimRightFunc(text[:at], unicode.IsLetter))
	wordEnd := len(text) - len(strings.TrimLeftFunc(text[at:], unicode.IsLetter))
	wantsValue := strings.HasSuffix(fault, "beginning of value") || strings.Contains(fault, "in literal")
	switch {
	case strings.HasSuffix(fault, "beginning of object key string"):
		r, _ := utf8.DecodeRuneInString(text[at:])
		fault = fmt.Sprintf("Unexpected character ('%c' (code %d)): was expecting double-quote to start field name", r, r)
	case wantsValue && wordStart < wordEnd:
		const values = "(JSON String, Number, Array, Object or token 'null', 'true' or 'false')"
		fault = fmt.Sprintf("Unrecognized token '%s': was expecting %s", text[wordStart:wordEnd], values)
		at = wordEnd
	}
	return fault + location(source, text[:at])
}
