package elasticmq

import (
	"encoding/json"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/go-akka/configuration/hocon"

	"queues/compat/queuefile/importer/draft"
)

// parser builds a tree with lines from the library's tokens.
type parser struct {
	*hocon.HoconTokenizer
	d       *draft.Draft
	text    string
	place   draft.Place
	counted int // the offset up to which place counts lines
}

// parse adds the fields of a file to root. The tokenizer reports syntax errors by
// panicking, so the parser does too.
func parse(d *draft.Draft, path string, data []byte, root *node) (ok bool) {
	text := string(data) + "\n" // the tokenizer misses some tokens at the very end
	p := &parser{HoconTokenizer: hocon.NewHoconTokenizer(text), d: d, text: text, place: draft.Place{File: path, Line: 1}}
	defer func() {
		if reason := recover(); reason != nil {
			d.Fail(p.place, "not valid HOCON: %v", reason)
		}
	}()
	expect(d.Spend(p.at(), len(text)), "a smaller file")
	if p.PullWhitespaceAndComments(); p.IsObjectStart() {
		p.object(root)
	} else {
		p.fields(root)
	}
	p.PullWhitespaceAndComments()
	p.at()
	expect(p.EOF(), "the end of the file")
	return true
}

func expect(ok bool, what string) {
	if !ok {
		panic("expected " + what)
	}
}

// offset returns the tokenizer's position, which it does not export.
func (p *parser) offset() int {
	return int(reflect.ValueOf(p.Tokenizer).Elem().FieldByName("index").Int())
}

// at moves place, where errors are reported, to the current token and returns it.
func (p *parser) at() draft.Place {
	end := min(p.offset(), len(p.text)-1)
	p.place.Line += strings.Count(p.text[p.counted:end], "\n")
	p.counted = end
	return p.place
}

// pull returns the text of a token, without quotes.
func (p *parser) pull(token func() *hocon.Token) string {
	start := p.offset()
	token()
	text := p.text[start:p.offset()]
	if inner, ok := strings.CutPrefix(text, `"""`); ok {
		expect(!p.EOF(), `a closing """`)
		return strings.TrimSuffix(inner, `"""`)
	}
	if strings.HasPrefix(text, `"`) {
		expect(json.Unmarshal([]byte(text), &text) == nil, "a closing quote")
	}
	return text
}

func (p *parser) object(into *node) {
	p.PullStartOfObject()
	p.fields(into)
	p.at()
	expect(p.IsEndOfObject(), "}")
	p.PullEndOfObject()
}

func (p *parser) skipSeparator() {
	if p.PullWhitespaceAndComments(); p.IsComma() {
		p.PullComma()
		p.PullWhitespaceAndComments()
	}
}

func (p *parser) fields(into *node) {
	defer p.d.Leave()
	expect(p.d.Enter(p.at()), "less nesting")
	for p.PullWhitespaceAndComments(); !p.EOF() && !p.IsEndOfObject(); p.skipSeparator() {
		if p.include(into) {
			continue
		}
		at, path := p.at(), p.path()
		switch p.PullWhitespaceAndComments(); {
		case p.IsAssignment() || p.IsPlusAssignment():
			p.PullNext()
			p.PullWhitespaceAndComments()
		default:
			expect(p.IsObjectStart(), "=, : or {")
		}
		value := p.value()
		for _, key := range slices.Backward(path[1:]) {
			value = &node{at: at, kind: object, fields: map[string]*node{key: value}}
		}
		into.set(path[0], value)
	}
}

func (p *parser) path() (keys []string) {
	for {
		expect(p.d.Spend(p.at(), 0), "a shorter key")
		if p.IsStartOfQuotedText() {
			keys = append(keys, p.pull(p.PullQuotedKey))
		} else {
			key := strings.TrimSpace(p.pull(p.PullUnquotedKey))
			expect(key != "" && !strings.Contains(key, "\n"), "a key and its value; text with : or * needs quotes")
			keys = append(keys, key)
		}
		if !p.IsDot() {
			return keys
		}
		p.PullDot()
	}
}

var includeLine = regexp.MustCompile(`^include\s+(required\(\s*)?(classpath\(|url\(|file\()?\s*"([^"\n]*)"[ )]*`)

func (p *parser) include(into *node) bool {
	at, m := p.at(), includeLine.FindStringSubmatch(p.text[p.offset():])
	if m == nil {
		return false
	}
	p.Take(len(m[0]))
	switch required, source, name := m[1] != "", m[2], m[3]; {
	case source == "classpath(" && strings.TrimSuffix(name, ".conf") == "application": // ElasticMQ's defaults
	case source == "classpath(" || source == "url(":
		p.d.Note(at, "skipped: only files can be included")
	default:
		switch data, err := p.d.ReadFile(at.Beside(name)); {
		case err == nil:
			parse(p.d, at.Beside(name), data, into)
		case required:
			p.d.Fail(at, "include: %v", err)
		default:
			p.d.Note(at, "skipped include: %v", err)
		}
	}
	return true
}

// value reads the parts of one value, up to the end of the line.
func (p *parser) value() *node {
	defer p.d.Leave()
	n := &node{at: p.at(), kind: concatenation}
	expect(p.d.Enter(n.at), "less nesting")
	for part := p.part(); part != nil; part = p.part() {
		n.parts = append(n.parts, part)
	}
	if last := len(n.parts) - 1; last >= 0 && n.parts[last].kind == space {
		n.parts = n.parts[:last]
	}
	expect(len(n.parts) > 0, "a value")
	if len(n.parts) == 1 {
		return n.parts[0]
	}
	return n
}

func (p *parser) part() *node {
	n := &node{at: p.at()}
	expect(p.d.Spend(n.at, 0), "a smaller file")
	switch {
	case p.IsObjectStart():
		n.kind, n.fields = object, map[string]*node{}
		p.object(n)
	case p.IsArrayStart():
		n.kind = list // no setting that we read is a list, so the items are dropped
		p.PullArrayStart()
		for p.PullWhitespaceAndComments(); !p.IsArrayEnd(); p.skipSeparator() {
			p.value()
		}
		p.PullArrayEnd()
	case p.IsSubstitutionStart():
		p.Take(len("${"))
		if n.optional = p.Matches("?"); n.optional {
			p.TakeOne()
		}
		n.kind, n.path = substitution, p.path()
		expect(p.TakeOne() == '}', "}")
	case p.IsSpaceOrTab():
		n.kind, n.text = space, p.pull(p.PullSpaceOrTab)
	case p.IsStartOfQuotedText():
		n.text = p.pull(p.PullValue)
	case p.IsStartSimpleValue():
		if n.text = p.pull(p.PullValue); n.text == "null" {
			n.kind = null
		}
	default:
		return nil
	}
	return n
}
