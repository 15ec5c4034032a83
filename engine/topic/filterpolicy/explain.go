package filterpolicy

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"queues/engine"
)

// Explain says in one sentence why the message does not match. It returns "" if it does.
// The sentence may quote a value of the message, so it must not reach a log.
func (p *Policy) Explain(m *Message) string {
	if p.Match(m) {
		return ""
	}

	d := m.document(p.scope)
	if d.problem != "" {
		return d.problem
	}

	failed := p.fewestFailures(matching(p.keys, d.root)).first()
	start := "The "
	if p.hasAlternativeTo(failed) {
		start = `No branch of "$or" matches: in the closest, the `
	}

	subject := "attribute "
	if p.scope == MessageBody {
		subject = "body's key "
	}

	k := p.keys[failed]
	return start + subject + quote(k.name()) + " " + p.mismatchReason(k, m) + "."
}

func (k key) name() string { return strings.TrimSuffix(k.path, ".") }

// hasAlternativeTo reports whether some "$or" branch can satisfy the policy without key i.
func (p *Policy) hasAlternativeTo(i int) bool {
	for needed := range p.sufficient.all() {
		if !needed.has(i) {
			return true
		}
	}
	return false
}

// mismatchReason explains why a key did not match. The result continues a sentence whose subject is the key, such
// as "is Binary, which filters ignore".
func (p *Policy) mismatchReason(k key, m *Message) string {
	root := m.document(p.scope).root
	leaves := leavesAt(k.path, root)
	matchesAlone := matching([]key{k}, root)&only(setOf(0)) != 0
	isBinary := func(a engine.Attribute) bool { return a.Name == k.name() && strings.HasPrefix(a.Type, "Binary") }

	switch {
	case matchesAlone:
		return "matches, but not in the same element of an array as the other keys"
	case p.scope != MessageBody && slices.ContainsFunc(m.Attributes, isBinary):
		return "is Binary, which filters ignore"
	case len(leaves) == 0:
		return "is missing or holds no plain value, but the policy wants " + shorten(k.text)
	case len(leaves) == 1:
		return fmt.Sprintf("is %s, but the policy wants %s", describe(leaves[0]), shorten(k.text))
	}
	return fmt.Sprintf("has %d values, but the policy wants %s", len(leaves), shorten(k.text))
}

// leavesAt returns all scalar values at a key's path in a parsed message.
func leavesAt(path string, root any) []any {
	var leaves []any
	collector := key{path: path}
	collector.tests = append(collector.tests, func(leaf any) bool {
		leaves = append(leaves, leaf)
		return false
	})
	matching([]key{collector}, root)
	return leaves
}

// describe formats a value with its type, because confusing "100" and 100 is a common mistake.
func describe(leaf any) string {
	switch leaf := leaf.(type) {
	case string:
		return "the string " + quote(leaf)
	case float64:
		return "the number " + shorten(strconv.FormatFloat(leaf, 'f', -1, 64))
	case bool:
		return strconv.FormatBool(leaf)
	}
	return "null"
}

func quote(text string) string { return strconv.Quote(shorten(text)) }

func shorten(text string) string {
	const maxQuotedBytes = 100
	if len(text) <= maxQuotedBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxQuotedBytes], "") + "…"
}
