package filter

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"

	"queues/engine/base/jsontree"
)

// ErrTooExpensive means that matching a document needed more steps than it was allowed.
var ErrTooExpensive = errors.New("the filters need too many comparisons for the message")

const (
	// parseSteps is the fixed cost of parsing a number or scanning a string.
	parseSteps = 16
	// checkSteps is the number of steps between two checks of the context.
	checkSteps = 1 << 14
)

// MatchAny reports whether a document fits at least one of the patterns. The document's values come from
// [Decode] or [DecodeBody].
//
// The work is the number of values in the document times the number of values in the patterns, so it
// is limited to maxSteps. A step visits or compares one value, or scans one byte, and takes a few
// nanoseconds. MatchAny returns [ErrTooExpensive] or the context's error if it stops without a result.
func MatchAny(ctx context.Context, patterns []*Pattern, document any, maxSteps int) (bool, error) {
	m := &matcher{ctx: ctx, document: document, maxSteps: maxSteps}
	matched := slices.ContainsFunc(patterns, m.matches)
	if m.err != nil {
		return false, m.err
	}

	return matched, nil
}

// matcher holds the state of one call to [MatchAny]. Once err is set, its methods return quickly and
// their results are meaningless.
type matcher struct {
	ctx       context.Context
	document  any
	steps     int
	nextCheck int
	maxSteps  int
	err       error
	// leaf is reused for each leaf, to avoid allocations.
	leaf leaf
}

// spend counts steps, and reports whether the match may continue.
func (m *matcher) spend(steps int) bool {
	m.steps += steps
	if m.steps >= m.nextCheck && m.err == nil {
		m.nextCheck = m.steps + checkSteps
		m.err = m.ctx.Err()
		if m.steps > m.maxSteps {
			m.err = ErrTooExpensive
		}
	}
	return m.err == nil
}

func (m *matcher) matches(p *Pattern) bool {
	for _, f := range p.fields {
		found := false
		matched := m.anyAt(m.document, "."+f.path, func(value any) bool {
			found = true
			m.leaf = newLeaf(value)
			if _, isNumber := value.(json.Number); isNumber {
				m.spend(parseSteps + len(m.leaf.text))
			}
			return m.matchesAny(f.predicates)
		})
		validlyAbsent := !found && f.mayBeAbsent
		if !matched && !validlyAbsent {
			return false
		}
	}

	for _, choice := range p.alternatives {
		if !slices.ContainsFunc(choice, m.matches) {
			return false
		}
	}
	return true
}

// matchesAny reports whether the current leaf satisfies one of the predicates.
func (m *matcher) matchesAny(predicates []predicate) bool {
	for _, t := range predicates {
		if !m.spend(1) {
			return false
		}
		if t(m) {
			return true
		}
	}
	return false
}

// anyAt reports whether a leaf at the path passes the test. The path has a dot before each name.
func (m *matcher) anyAt(value any, path string, test func(any) bool) bool {
	switch v := value.(type) {
	case []any:
		return m.spend(len(v)) && slices.ContainsFunc(v, func(element any) bool { return m.anyAt(element, path, test) })
	case jsontree.Object:
		return m.spend(len(v)) && slices.ContainsFunc(v, func(member jsontree.Member) bool {
			return m.anyInMember(member.Name, member.Value, path, test)
		})
	case map[string]any:
		m.spend(len(v))
		for key, child := range v {
			if m.anyInMember(key, child, path, test) {
				return true
			}
		}
		return false
	}
	return path == "" && m.err == nil && test(value)
}

// anyInMember reports whether path starts with the JSON object key name, and a leaf of value at the rest
// of the path passes the test. The path has a dot before each key.
func (m *matcher) anyInMember(name string, value any, path string, test func(any) bool) bool {
	if path == "" {
		return false
	}
	rest, ok := strings.CutPrefix(path[1:], name)
	isWholeName := rest == "" || rest[0] == '.'
	return ok && isWholeName && m.anyAt(value, rest, test)
}

// leaf is a JSON value that is neither an object nor an array, converted once for all comparisons.
type leaf struct {
	// value is a string, a [json.Number], a bool or nil.
	value any
	// text is the text of a string, number or boolean.
	text string
	// isNumber is true for a number within the range of a float64.
	isNumber bool
	number   float64
}

func newLeaf(value any) leaf {
	l := leaf{value: value}
	switch v := value.(type) {
	case string:
		l.text = v
	case bool:
		l.text = strconv.FormatBool(v)
	case json.Number:
		l.text = string(v)
		l.number, l.isNumber = number(value)
	}
	return l
}
