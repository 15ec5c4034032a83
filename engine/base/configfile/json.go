package configfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
)

// jsonParser builds a YAML tree from valid JSON. The YAML library cannot do that for all JSON: it
// rejects surrogate pairs such as "\ud83d\ude00", keys longer than 1,024 characters and some
// unescaped characters.
type jsonParser struct {
	reader  *Reader
	decoder *json.Decoder
	cursor
}

// cursor converts increasing byte offsets to lines and columns, which start at 1.
type cursor struct {
	data   []byte
	offset int
	line   int
	column int
}

func newCursor(data []byte) cursor { return cursor{data: data, line: 1, column: 1} }

// nodeAt advances the cursor to a byte offset, and returns an empty YAML node with that offset's line and
// column.
func (c *cursor) nodeAt(offset int) *yaml.Node {
	for _, r := range string(c.data[c.offset:offset]) {
		c.column++
		if r == '\n' {
			c.line++
			c.column = 1
		}
	}
	c.offset = offset
	return &yaml.Node{Line: c.line, Column: c.column}
}

// loadJSON converts syntactically valid JSON to a YAML document node with line and column positions. It
// returns nil if it recorded a problem.
func (r *Reader) loadJSON(data []byte) *yaml.Node {
	p := &jsonParser{reader: r, decoder: json.NewDecoder(bytes.NewReader(data)), cursor: newCursor(data)}
	p.decoder.UseNumber()
	failures := r.failures
	top := p.value()
	if r.failures > failures {
		return nil
	}
	return &yaml.Node{
		Kind:    yaml.DocumentNode,
		Line:    top.Line,
		Column:  top.Column,
		Content: []*yaml.Node{top},
	}
}

// value reads the next value or object key.
func (p *jsonParser) value() *yaml.Node {
	start := len(p.data) - len(bytes.TrimLeft(p.data[p.decoder.InputOffset():], " \t\r\n,:"))
	n := p.nodeAt(start)
	token, _ := p.decoder.Token() // the JSON is valid
	literal := string(p.data[start:p.decoder.InputOffset()])

	switch token := token.(type) {
	case json.Delim:
		n.Kind = yaml.SequenceNode
		if token == '{' {
			n.Kind = yaml.MappingNode
		}
		n.Style = yaml.FlowStyle
		for p.decoder.More() {
			n.Content = append(n.Content, p.value())
		}
		_, _ = p.decoder.Token() // the closing bracket
	case string:
		n.Kind = yaml.ScalarNode
		n.Style = yaml.DoubleQuotedStyle
		n.Value = token
		if hasReplacedCharacters(literal, token) {
			p.reader.Fail(n, "this string has invalid UTF-8 or half of a surrogate pair")
		}
	default:
		n.Kind = yaml.ScalarNode
		n.Value = literal
	}

	n.Tag = tagOfJSON(literal)
	return n
}

// tagOfJSON returns the YAML tag for the text of a JSON token.
func tagOfJSON(literal string) string {
	switch literal[0] {
	case '{':
		return "!!map"
	case '[':
		return "!!seq"
	case '"':
		return "!!str"
	case 't', 'f':
		return "!!bool"
	case 'n':
		return "!!null"
	}

	if strings.ContainsAny(literal, ".eE") {
		return "!!float"
	}
	return "!!int"
}

// hasReplacedCharacters reports whether the decoder has replaced invalid Unicode with U+FFFD, which
// it does without an error.
func hasReplacedCharacters(literal, decoded string) bool {
	const replacement = string(utf8.RuneError)
	written := strings.Count(literal, replacement) + strings.Count(strings.ToLower(literal), `\ufffd`)
	return strings.Count(decoded, replacement) > written
}

// jsonErrorPosition returns the position of the first JSON syntax error, or line 0 if there is none.
func jsonErrorPosition(data []byte) *yaml.Node {
	e, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(data, new(json.RawMessage)))
	if !ok {
		return &yaml.Node{}
	}
	c := newCursor(data)
	return c.nodeAt(max(int(e.Offset)-1, 0))
}
