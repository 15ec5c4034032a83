package configfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

const maxProblems = 100

// version12 matches the directive "%YAML 1.2" at the start of a file. The library reads that version's values, but
// accepts only the directive of version 1.1.
var version12 = regexp.MustCompile(`^((?:[ \t]*(?:#.*)?\n)*%YAML[ \t]+)1\.2\b`)

// Reader reads one YAML or JSON file strictly, and collects its problems. No problem quotes the
// file, because a typing mistake can put a secret anywhere.
//
// The methods that take a node accept nil for an absent field. They return the zero value
// for nil, and for a node that they report.
type Reader struct {
	// File is the name under which problems are reported.
	File string
	// EmptyAdvice and SecondDocumentAdvice say what to do about those problems. They are optional.
	EmptyAdvice          string
	SecondDocumentAdvice string
	// AllowAliases is for a caller that follows aliases, and bounds their expansion.
	AllowAliases bool

	problems Problems
	failures int
}

// Form is the required format of a scalar value.
type Form struct {
	// Matches reports whether a value has the format. Nil accepts every value.
	Matches func(string) bool
	// Hint describes the format, such as "12 digits".
	Hint string
}

// Problem returns a formatted problem at the position of n, without recording it.
func (r *Reader) Problem(n *yaml.Node, format string, args ...any) Problem {
	return Problem{
		File:   r.File,
		Line:   max(n.Line, 1),
		Column: max(n.Column, 1),
		Text:   fmt.Sprintf(format, args...),
	}
}

// Fail records a formatted problem at the position of n.
func (r *Reader) Fail(n *yaml.Node, format string, args ...any) {
	r.failures++
	if len(r.problems) < maxProblems {
		r.problems = append(r.problems, r.Problem(n, format, args...))
	}
}

// Failures returns how many problems were reported so far.
func (r *Reader) Failures() int { return r.failures }

// Err returns the first 100 recorded [Problems] sorted by position, or nil if there are none.
func (r *Reader) Err() error {
	if r.failures == 0 {
		return nil
	}
	return r.problems.Sorted()
}

// Load parses data as a single YAML or JSON document. It returns the document node, whose only child is
// the top-level value, or nil if it recorded a problem.
func (r *Reader) Load(data []byte) *yaml.Node {
	if json.Valid(data) {
		return r.loadJSON(data)
	}

	// With CRLF the library would write a blank line after each line of a comment.
	data = bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n"))
	data = version12.ReplaceAll(data, []byte("${1}1.1"))
	loader, err := yaml.NewLoader(bytes.NewReader(data))
	if err != nil {
		r.failSyntax(data, err)
		return nil
	}

	var document *yaml.Node
	for {
		next := &yaml.Node{}
		err := loader.Load(next)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			r.failSyntax(data, err)
			return nil
		}

		switch {
		case document == nil:
			document = next
		case !isEmpty(next):
			r.Fail(next, "%s", withAdvice("a second document begins here", r.SecondDocumentAdvice))
			return nil
		}
	}

	if document == nil || isEmpty(document) {
		r.Fail(&yaml.Node{}, "%s", withAdvice("the file is empty", r.EmptyAdvice))
		return nil
	}
	for n := range Nodes(document) {
		if n.Kind == yaml.AliasNode && !r.AllowAliases {
			r.Fail(n, "aliases are not allowed in this file: write the value itself, in quotes if it begins with *")
			return nil
		}
	}
	return document
}

func isEmpty(document *yaml.Node) bool {
	if len(document.Content) == 0 {
		return true
	}
	return isNull(document.Content[0]) && document.Content[0].Value == ""
}

func withAdvice(text, advice string) string { return strings.TrimSuffix(text+": "+advice, ": ") }

// failSyntax records a syntax error. It includes the YAML library's message only if that message quotes at
// most one character, because the file may contain secrets.
func (r *Reader) failSyntax(data []byte, err error) {
	var at yaml.Node
	var reason string
	if e, ok := errors.AsType[*yaml.LoadError](err); ok {
		at.Line = e.Mark.Line
		at.Column = e.Mark.Column
		switch e.Stage {
		case yaml.ReaderStage, yaml.ScannerStage, yaml.ParserStage:
			reason = e.Message
		case yaml.ComposerStage:
			reason = "an alias has no anchor: put a text that begins with * in quotes"
		}
	}

	// If a JSON parser gets further, the YAML library has stopped at valid JSON before the mistake.
	if inJSON := jsonErrorPosition(data); inJSON.Line > at.Line && at.Line > 0 {
		r.Fail(inJSON, "this is not valid JSON")
		return
	}
	r.Fail(&at, "%s", withAdvice("this is not YAML", reason))
}

// Mapping returns the fields of a mapping by name, and records a problem for each unknown or duplicate
// field. what describes the mapping in problems, as in "a key".
func (r *Reader) Mapping(n *yaml.Node, what string, known ...string) map[string]*yaml.Node {
	if n != nil && n.Kind != yaml.MappingNode {
		r.Fail(n, `expected %s, as lines of "field: value"`, what)
	}

	fields := map[string]*yaml.Node{}
	for key, value := range Fields(n) {
		switch {
		case !slices.Contains(known, key.Value):
			r.Fail(key, "unknown field: %s has %s", what, strings.Join(known, ", "))
		case fields[key.Value] != nil:
			r.Fail(key, "%s appears twice", key.Value)
		default:
			fields[key.Value] = value
		}
	}
	return fields
}

// List returns the items of a list. A field without a value is an empty list.
func (r *Reader) List(n *yaml.Node) []*yaml.Node {
	if n != nil && n.Kind != yaml.SequenceNode && !isNull(n) {
		r.Fail(n, `expected a list, with "- " before each item`)
	}
	return Items(n)
}

// Scalar returns the literal text of a scalar regardless of its YAML type, and records a problem if it
// does not match form. The zero Form accepts any scalar.
func (r *Reader) Scalar(n *yaml.Node, form Form) string {
	if n == nil {
		return ""
	}
	matches := form.Matches == nil || form.Matches(n.Value)
	if n.Kind != yaml.ScalarNode || !matches {
		r.Fail(n, "expected %s", cmp.Or(form.Hint, "a single value"))
		return ""
	}
	return n.Value
}

var boolForm = Form{Matches: func(value string) bool { return value == "true" || value == "false" }, Hint: "true or false"}

// Bool reads true or false.
func (r *Reader) Bool(n *yaml.Node) bool { return r.Scalar(n, boolForm) == "true" }
