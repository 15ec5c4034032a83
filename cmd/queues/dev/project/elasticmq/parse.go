package elasticmq

import (
	"regexp"
	"slices"
	"strings"

	"queues/cmd/queues/dev/project/draft"
)

// maxPathKeys bounds the nesting that a dotted key creates.
const maxPathKeys = 200

// parser builds the tree of one file. After its first error it sees only the end of the
// file, so every loop ends and no function has to return an error.
type parser struct {
	draft   *draft.Draft
	file    string
	scanner scanner
	token   token // the current token
	failed  bool
}

// parse adds the fields of a file to root, and reports whether the file is valid HOCON.
func parse(d *draft.Draft, file string, data []byte, root *node) bool {
	text := strings.TrimSuffix(string(data), "\n") // the end of the file is in its last line
	p := &parser{draft: d, file: file, scanner: scanner{rest: text, line: 1}}
	p.advance()
	p.expect(d.Spend(p.at(), len(text)), "a smaller file")

	p.skipLines()
	if p.accept("{") {
		p.object(root)
	} else {
		p.fields(root)
	}

	p.skipLines()
	p.expect(p.token.kind == endOfFile, "the end of the file")
	return !p.failed
}

func (p *parser) at() draft.Place { return draft.Place{File: p.file, Line: p.token.line} }

func (p *parser) fail(reason string) {
	if !p.failed {
		p.draft.Fail(p.at(), "not valid HOCON: %s", reason)
	}
	p.failed = true
	p.scanner.rest = ""
	p.token.kind = endOfFile
}

func (p *parser) expect(ok bool, what string) {
	if !ok {
		p.fail("expected " + what)
	}
}

func (p *parser) advance() {
	var err error
	p.token, err = p.scanner.next()
	if err != nil {
		p.fail(err.Error())
	}
}

// is reports whether the current token is that symbol.
func (p *parser) is(text string) bool { return p.token.kind == symbol && p.token.text == text }

// accept consumes the current token if it is the given symbol, and reports whether it did.
func (p *parser) accept(text string) bool {
	found := p.is(text)
	if found {
		p.advance()
	}
	return found
}

// skipLines consumes whitespace and newlines.
func (p *parser) skipLines() {
	for p.token.kind == whitespace || p.token.kind == newline {
		p.advance()
	}
}

// elements calls read for each field of an object or item of a list, up to the closing symbol.
func (p *parser) elements(closing string, read func()) {
	atEnd := func() bool { return p.token.kind == endOfFile || p.is(closing) }
	p.skipLines()
	for !atEnd() {
		read()
		separated := p.token.kind == newline || p.is(",")
		p.expect(separated || atEnd(), "a comma or a new line; text with : or * needs quotes")
		p.skipLines()
		p.accept(",")
		p.skipLines()
	}
}

// object parses an object's fields and its closing brace. The opening brace has already been consumed.
func (p *parser) object(into *node) {
	p.fields(into)
	p.expect(p.accept("}"), "}")
}

func (p *parser) fields(into *node) {
	defer p.draft.Leave()
	p.expect(p.draft.Enter(p.at()), "less nesting")
	p.elements("}", func() {
		if !p.include(into) {
			p.field(into)
		}
	})
}

func (p *parser) field(into *node) {
	at := p.at()
	path := p.path()
	p.skipLines()

	appends := p.accept("+=")
	p.expect(appends || p.accept("=") || p.accept(":") || p.is("{"), "=, : or {")
	p.skipLines()
	value := p.value()
	if p.failed {
		return
	}

	if appends {
		value = &node{at: at, kind: list}
	}
	for _, key := range slices.Backward(path[1:]) {
		value = &node{at: at, kind: object, fields: map[string]*node{key: value}}
	}
	into.set(path[0], value)
}

// path reads keys with dots between them. A dot in quotes belongs to its key.
func (p *parser) path() []string {
	var keys []string
	var key strings.Builder
	var started bool // the key may be "", in quotes
	var gap string   // whitespace counts only if more of the path follows
	endKey := func() {
		p.expect(started, "a key; text with : or * needs quotes")
		p.expect(len(keys) < maxPathKeys && p.draft.Spend(p.at(), 0), "a shorter key")
		keys = append(keys, key.String())
		key.Reset()
		started = false
	}

	for ; p.token.kind == unquoted || p.token.kind == quoted || p.token.kind == whitespace; p.advance() {
		if p.token.kind == whitespace {
			gap = p.token.text
			continue
		}

		if started {
			key.WriteString(gap)
		}
		gap = ""

		text := p.token.text
		for p.token.kind == unquoted && strings.Contains(text, ".") {
			before, after, _ := strings.Cut(text, ".")
			key.WriteString(before)
			started = started || before != ""
			endKey()
			text = after
		}
		key.WriteString(text)
		started = started || text != "" || p.token.kind == quoted
	}

	endKey()
	return keys
}

// includeTarget matches what follows the word include.
var includeTarget = regexp.MustCompile(`^\s+(required\(\s*)?(classpath\(|url\(|file\()?\s*"([^"\n]*)"[ \t\r)]*`)

// include reads an include statement, and reports whether there was one.
func (p *parser) include(into *node) bool {
	if p.token.kind != unquoted || p.token.text != "include" {
		return false
	}

	match := includeTarget.FindStringSubmatch(p.scanner.rest)
	if match == nil {
		return false
	}

	at := p.at()
	required := match[1] != ""
	source := match[2]
	name := match[3]
	p.scanner.take(len(match[0]))
	p.advance()

	switch {
	case source == "classpath(" && strings.TrimSuffix(name, ".conf") == "application":
		return true // ElasticMQ's defaults are built in
	case source == "classpath(" || source == "url(":
		p.draft.Note(at, "skipped: only files can be included")
	default:
		data, err := p.draft.ReadFile(at.Beside(name))
		switch {
		case err == nil:
			parse(p.draft, at.Beside(name), data, into)
		case required:
			p.draft.Fail(at, "include: %v", err)
		default:
			p.draft.Note(at, "skipped include: %v", err)
		}
	}
	return true
}

// value reads the parts of one value, up to the end of the line.
func (p *parser) value() *node {
	defer p.draft.Leave()
	n := &node{at: p.at(), kind: concatenation}
	p.expect(p.draft.Enter(n.at), "less nesting")

	for part := p.part(); part != nil; part = p.part() {
		n.parts = append(n.parts, part)
	}
	if last := len(n.parts) - 1; last >= 0 && n.parts[last].kind == space {
		n.parts = n.parts[:last]
	}

	p.expect(len(n.parts) > 0, "a value")
	if len(n.parts) == 1 {
		return n.parts[0]
	}
	return n
}

// part parses the next object, list, substitution or string of a concatenated value. It returns nil at the
// end of the value.
func (p *parser) part() *node {
	n := &node{at: p.at()}
	p.expect(p.draft.Spend(n.at, 0), "a smaller file")

	switch {
	case p.accept("{"):
		n.kind = object
		n.fields = map[string]*node{}
		p.object(n)
	case p.accept("["):
		n.kind = list
		p.elements("]", func() { p.value() }) // no setting that we read is a list, so the items are dropped
		p.expect(p.accept("]"), "]")
	case p.is("${") || p.is("${?"):
		n.kind = substitution
		n.optional = p.is("${?")
		p.advance()
		n.path = p.path()
		p.expect(p.accept("}"), "}")
	case p.token.kind == whitespace || p.token.kind == unquoted || p.token.kind == quoted:
		n.kind = kindOf(p.token)
		n.text = p.token.text
		p.advance()
	default:
		return nil
	}
	return n
}

func kindOf(t token) kind {
	switch {
	case t.kind == whitespace:
		return space
	case t.kind == unquoted && t.text == "null":
		return null
	}
	return scalar
}
