package queuefile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/engine/base/configfile"
)

const (
	// MaxBytes is the maximum size of a configuration file.
	MaxBytes = 2 << 20
	// maxExpanded and maxDepth limit the expansion of aliases.
	maxExpanded = 8 * MaxBytes
	maxDepth    = 40
)

// Parse parses and validates a configuration file. name is used only in errors. The error is a
// [configfile.Problems] with up to 100 problems in line order. Parse does not read secrets: see
// [File.Resolve].
func Parse(name string, data []byte) (*File, error) { return Load(name, data).Parse() }

// Document is a file that has been read as YAML or JSON, but not yet as a configuration file. It lets a caller
// check the file's format without reading the syntax twice.
type Document struct {
	// Root is the top-level value. It is nil if the file is too large or is not one valid document.
	Root *yaml.Node

	name string
	// err says why Root is nil.
	err error
}

// Load reads the syntax of a file. [Document.Parse] reports any error.
func Load(name string, data []byte) Document {
	if len(data) > MaxBytes {
		return Document{err: fileError(name, "the file is larger than 2 MiB")}
	}

	r := configfile.Reader{
		File:                 name,
		EmptyAdvice:          `write "queues: {}" to declare nothing`,
		SecondDocumentAdvice: "use namespaces for more accounts and regions",
		AllowAliases:         true,
	}
	loaded := r.Load(data)
	if loaded == nil {
		return Document{err: r.Err()}
	}
	return Document{Root: loaded.Content[0], name: name}
}

// Parse validates the document as described for the function [Parse]. Each call returns a new File.
func (d Document) Parse() (*File, error) { return d.parse(0) }

// parse is [Document.Parse], with the limit on the file's size after expanding YAML aliases reduced by spent bytes.
func (d Document) parse(spent int) (*File, error) {
	if d.err != nil {
		return nil, d.err
	}

	r := &reader{Reader: configfile.Reader{File: d.name}, places: map[string]*yaml.Node{}, expanded: spent}
	f := &File{}
	if err := json.Unmarshal(encode(r.value(d.Root, grammar(), nil)), f); err != nil {
		r.Fail(d.Root, "%v", err)
	}
	r.expandArchives(f)
	r.check(f)

	if r.expanded > maxExpanded {
		return nil, fileError(d.name, "the file is nested too deeply, or its aliases make it too large")
	}
	if err := r.Err(); err != nil {
		return nil, err
	}
	return f, nil
}

// fileError returns an error that applies to the whole file instead of a particular line.
func fileError(name, text string) error {
	return configfile.Problems{{File: name, Line: 1, Column: 1, Text: text}}
}

// reader converts YAML to JSON values. It omits invalid values, so that the rest can still
// be checked.
type reader struct {
	configfile.Reader
	// places has the node of each key, by its path.
	places   map[string]*yaml.Node
	expanded int
}

// path is the keys that lead to a value.
type path []string

func (p path) to(keys ...string) path { return slices.Concat(p, keys) }
func (p path) id() string             { return strings.Join(p, "\x00") }

func (p path) last() string {
	if len(p) == 0 {
		return "the file"
	}
	return fmt.Sprintf("%.80q", p[len(p)-1])
}

// visit resolves an alias and counts the node toward the size limit. It returns an empty node once the
// size or depth limit is exceeded.
func (r *reader) visit(n *yaml.Node, depth int) *yaml.Node {
	n = cmp.Or(n.Alias, n)
	r.expanded += 32 + len(n.Value)
	if depth > maxDepth || r.expanded > maxExpanded {
		r.expanded = maxExpanded + 1
		return &yaml.Node{}
	}
	return n
}

// The shapes of the parts of a file that the grammar does not describe, such as the inside of a policy.
var (
	anyValue  = &shape{kind: anything}
	anyObject = &shape{each: anyValue}
)

// value converts a YAML node to a JSON value. If the node does not match s, it reports an error and
// returns nil. Errors never quote a value, which may be secret.
func (r *reader) value(n *yaml.Node, s *shape, at path) any {
	n = r.visit(n, len(at))
	tag := n.ShortTag()
	isSecretReference := s.kind == secret && len(n.Content) == 2

	switch {
	case !strings.HasPrefix(tag, "!!"):
		r.Fail(n, "YAML tags are not supported: quote a string that begins with !")
		return nil
	case tag == "!!null" && s.nullable && s.kind == mapping:
		return map[string]any{}
	case tag == "!!null" && (s.nullable || s.kind == anything):
		return json.RawMessage("null")
	case n.Kind == yaml.MappingNode && (s.kind == mapping || isSecretReference):
		return r.mapping(n, s, at)
	case n.Kind == yaml.MappingNode && (s.kind == document || s.kind == anything):
		return r.mapping(n, anyObject, at)
	case n.Kind == yaml.SequenceNode && (s.kind == list || s.kind == anything):
		items := make([]any, len(n.Content))
		for i, item := range n.Content {
			itemAt := at.to(itemKey(i))
			if s.kind == list {
				r.places[itemAt.id()] = item
			}
			items[i] = r.value(item, cmp.Or(s.each, anyValue), itemAt)
		}
		return items
	case n.Kind == yaml.ScalarNode && tag != "!!null":
		if v, ok := s.scalar(n); ok {
			return v
		}
	}

	r.Fail(n, "%s must be %s", at.last(), s.expectation(n))
	return nil
}

func itemKey(i int) string { return "item " + strconv.Itoa(i+1) }

// scalar converts a YAML scalar to a JSON value, and reports whether it matches the shape.
func (s *shape) scalar(n *yaml.Node) (any, bool) {
	numeric := n.ShortTag() == "!!int" || n.ShortTag() == "!!float"
	isBool := n.ShortTag() == "!!bool"
	f, err := strconv.ParseFloat(n.Value, 64)
	numeric = numeric && err == nil
	seconds, isDuration := s.asSeconds(n.Value)
	if isDuration {
		f = seconds
		numeric = true
	}

	switch {
	case isDuration && s.keepsDuration:
		return n.Value, f == float64(int64(f))
	case s.kind == integer || s.kind == number:
		inRange := numeric && f >= float64(s.span.Min) && f <= float64(s.span.Max)
		isWhole := f == float64(int64(f))
		return max(f, 0), inRange && (s.kind == number || isWhole)
	case s.kind == boolean, s.kind == anything && isBool:
		return strings.EqualFold(n.Value, "true"), isBool
	case s.kind == document:
		canonical := Canonical(n.Value)
		return json.RawMessage(canonical), strings.HasPrefix(canonical, "{")
	case s.kind == anything && n.Style == 0 && json.Valid([]byte(n.Value)): // a number, of any size
		return json.RawMessage(n.Value), true
	case s.choices != nil:
		return n.Value, slices.Contains(s.choices, n.Value)
	}
	return n.Value, s.kind != mapping && s.kind != list && (s.pattern == nil || s.pattern.MatchString(n.Value))
}

// expectation describes the value expected in place of n.
func (s *shape) expectation(n *yaml.Node) string {
	if s.keepsDuration {
		return "a non-negative whole number, or for ApproximateAgeOfOldestMessage a duration such as 10m"
	}

	words := cmp.Or(s.hint, strings.Join(s.choices, " or "), string(s.kind))
	if s.span.Max > 0 {
		words += fmt.Sprintf(" from %d to %d", s.span.Min, s.span.Max)
	}
	if _, err := strconv.ParseFloat(n.Value, 64); err != nil && s.seconds {
		return words + " seconds, or a duration such as 30s, 10m or 3d"
	}
	if n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0 && (s.span.Max > 0 || s.kind == boolean) {
		words += ", without quotes"
	}
	return words
}

// mapping converts a YAML mapping to a JSON object and reports invalid keys. It returns nil if a required
// key is missing or invalid.
func (r *reader) mapping(n *yaml.Node, s *shape, at path) any {
	out := map[string]any{}
	given := map[string]bool{}
	for _, e := range r.entries(n, len(at)) {
		key := e.key.Value
		if given[key] { // an earlier key overrides a merged key
			continue
		}
		given[key] = true

		field := cmp.Or(s.fields[key], s.each)
		switch {
		case field == nil:
			r.Fail(e.key, "unknown key %.80q in %s: %s", key, at.last(), s.suggestion(key))
		case s.keys != nil && !s.keys.pattern.MatchString(key):
			r.Fail(e.key, "%.90q must be %s", key, s.keys.hint)
		default:
			fieldAt := at.to(key)
			if field.kind != anything {
				r.places[fieldAt.id()] = e.key
			}
			v := r.value(e.value, field, fieldAt)
			if v != nil && s.asText && field.kind != text {
				v = string(encode(v))
			}
			if v != nil {
				out[key] = v
			}
		}
	}

	complete := s.kind != secret || len(out) == 1
	for _, key := range s.required {
		complete = complete && out[key] != nil
		if !given[key] {
			r.Fail(n, "%s needs %s", at.last(), key)
		}
	}
	if !complete {
		if len(given) == len(out) && s.kind == secret { // a merge supplied neither env nor file, or both
			r.Fail(n, "%s must be %s", at.last(), s.kind)
		}
		return nil
	}
	return out
}

type entry struct {
	key   *yaml.Node
	value *yaml.Node
}

// entries returns the entries of a mapping, followed by those merged in with "<<".
func (r *reader) entries(n *yaml.Node, depth int) []entry {
	var own, merged []entry
	lines := map[string]int{}
	for key, value := range configfile.Fields(n) {
		key = r.visit(key, depth)
		switch {
		case key.Kind != yaml.ScalarNode:
			r.Fail(key, "a key must be a string")
		case lines[key.Value] != 0:
			r.Fail(key, "duplicate key %.80q, first used in line %d", key.Value, lines[key.Value])
		case key.ShortTag() == "!!merge":
			sources := []*yaml.Node{value}
			if value.Kind == yaml.SequenceNode {
				sources = value.Content
			}
			for _, source := range sources {
				source = r.visit(source, depth)
				if source.Kind == yaml.MappingNode {
					merged = append(merged, r.entries(source, depth+1)...)
				} else {
					r.Fail(key, "<< takes a mapping, or a list of them")
				}
			}
		default:
			own = append(own, entry{key: key, value: value})
			lines[key.Value] = key.Line
		}
	}

	return append(own, merged...)
}

// synonyms maps names that are valid in an API to the key that the user probably meant.
var synonyms = map[string]string{
	"subscription":   "consumer",
	"requestTimeout": "timeout",
	"endpoint":       "url",
}

// suggestion returns a hint for an unknown key, such as "did you mean timeout?".
func (s *shape) suggestion(key string) string {
	if fileKey := map[string]string{attrPolicy: "policy", attrRedrive: "redrive"}[key]; fileKey != "" && s.asText {
		return "write it as " + fileKey + ", beside attributes"
	}

	for _, name := range []string{withoutUnit(key), synonyms[withoutUnit(key)]} {
		if s.fields[name] != nil {
			return "did you mean " + name + "?"
		}
	}

	isOfPush := s.fields["consumer"] != nil || s.fields["maxRetries"] != nil
	if isOfPush && slices.Contains([]string{"subscribers", "subscriptions", "topic"}, key) {
		return `a queue's "consumer" pushes its messages to a URL; to feed it from a topic, list it in that topic's "subscriptions"`
	}

	validKeys := slices.Sorted(maps.Keys(s.fields))
	similar := slices.DeleteFunc(slices.Clone(validKeys), func(name string) bool {
		return !strings.EqualFold(name[:min(len(name), 4)], key[:min(len(key), 4)])
	})
	if len(similar) > 0 {
		return "did you mean " + strings.Join(similar, " or ") + "?"
	}
	return "the keys are " + strings.Join(validKeys, ", ")
}

// encode returns compact JSON. It does not escape < and &, because the size of a policy is limited.
func encode(v any) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // the callers pass checked values of JSON
	return bytes.TrimSpace(b.Bytes())
}

// Canonical returns JSON with sorted keys and no spaces, or "" if text is not JSON.
func Canonical(text string) string {
	var v any
	if !json.Valid([]byte(text)) || decoder(text).Decode(&v) != nil {
		return ""
	}
	return string(encode(v))
}

func decoder(text string) *json.Decoder {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	return d
}
