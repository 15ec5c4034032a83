package filter

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
)

const ignoreCase = "equals-ignore-case"

// predicate tests the current leaf of a matcher.
type predicate func(*matcher) bool

// operator returns the key and value of a single-key object. Otherwise name is empty.
func operator(entry any) (name string, operand any) {
	if object, _ := entry.(map[string]any); len(object) == 1 {
		for name, operand := range object {
			return name, operand
		}
	}
	return "", nil
}

// newPredicate compiles one entry in a field's list, which is a literal value or an operator object.
func newPredicate(entry any) (predicate, error) {
	if isLeaf(entry) {
		return looselyEqualTo(entry), nil
	}
	switch name, operand := operator(entry); name {
	case "":
		return nil, errors.New("an entry must be a value or an object with one operator")
	case "exists":
		if operand != true {
			return nil, errors.New("exists takes true or false")
		}
		return func(*matcher) bool { return true }, nil
	case "anything-but":
		return anythingBut(operand)
	case "numeric":
		return numeric(operand)
	case "cidr":
		return cidr(operand)
	default:
		return stringPredicate(name, operand)
	}
}

// maxExact is the magnitude above which a float64 cannot represent every integer.
const maxExact = 1 << 53

// equalTo returns a predicate that tests for equality with entry. Numbers are compared by value, as in
// EventBridge, so 300 equals 300.0. Numbers too large for an exact float64, such as 64-bit IDs, are
// compared as text.
func equalTo(entry any) predicate {
	want, isNumber := number(entry)
	if !isNumber || math.Abs(want) >= maxExact {
		return func(m *matcher) bool { return m.leaf.value == entry }
	}
	return func(m *matcher) bool { return m.leaf.isNumber && m.leaf.number == want }
}

// looselyEqualTo is equalTo, except that a string also equals a number or boolean with the same
// text. AWS Lambda was recorded matching ["10"] with 10. anything-but stays strict, because a loose
// comparison would make it delete more messages.
func looselyEqualTo(entry any) predicate {
	equal := equalTo(entry)
	if entry == nil {
		return equal
	}
	text := newLeaf(entry).text
	return func(m *matcher) bool { return equal(m) || (m.leaf.value != nil && m.leaf.text == text) }
}

// onString makes a predicate that only strings can satisfy.
func onString(matches func(string) bool) predicate {
	return func(m *matcher) bool {
		text, ok := m.leaf.value.(string)
		return ok && matches(text)
	}
}

// scanning is like onString, for a test that may read the whole string.
func scanning(matches func(string) bool) predicate {
	return func(m *matcher) bool {
		text, ok := m.leaf.value.(string)
		return ok && m.spend(parseSteps+len(text)) && matches(text)
	}
}

// stringPredicate compiles a prefix, suffix, equals-ignore-case or wildcard operator.
func stringPredicate(name string, operand any) (predicate, error) {
	isAffix := name == "prefix" || name == "suffix"
	inner, innerOperand := operator(operand)
	ignoresCase := inner == ignoreCase && isAffix
	if ignoresCase {
		operand = innerOperand
	}

	var compare func(text, want string) bool
	switch name {
	case "prefix":
		compare = strings.HasPrefix
	case "suffix":
		compare = strings.HasSuffix
	case ignoreCase:
		compare = strings.EqualFold
	case "wildcard":
	// Compiled below, once the operand is known to be a string.
	default:
		return nil, fmt.Errorf("%q is not an operator that is allowed here", name)
	}

	want, ok := operand.(string)
	if !ok {
		return nil, fmt.Errorf("%s takes a string", name)
	}

	if name == "wildcard" {
		return wildcard(want)
	}
	if ignoresCase {
		want = strings.ToLower(want)
		return scanning(func(text string) bool { return compare(strings.ToLower(text), want) }), nil
	}
	return onString(func(text string) bool { return compare(text, want) }), nil
}

// anythingBut compiles the anything-but operator, which matches every value that its operand does not
// match.
func anythingBut(operand any) (predicate, error) {
	name, inner := operator(operand)
	if name != "" {
		operand = inner
	}

	list, isList := operand.([]any)
	if !isList {
		list = []any{operand}
	}
	if len(list) == 0 || slices.ContainsFunc(list, func(entry any) bool { return !isLeaf(entry) }) {
		return nil, errors.New("anything-but takes a value, a list of values, or one operator for strings")
	}

	predicates := make([]predicate, len(list))
	for i, entry := range list {
		if name == "" {
			predicates[i] = equalTo(entry)
			continue
		}
		var err error
		if predicates[i], err = stringPredicate(name, entry); err != nil {
			return nil, err
		}
	}

	return func(m *matcher) bool { return !m.matchesAny(predicates) }, nil
}

// bound is one comparison of "numeric".
type bound struct {
	sign  string
	limit float64
}

func (b bound) allows(n float64) bool {
	below := n < b.limit && b.sign[0] == '<'
	above := n > b.limit && b.sign[0] == '>'
	equal := n == b.limit && strings.HasSuffix(b.sign, "=")
	return below || above || equal
}

// numeric compiles the numeric operator, whose operand is one comparison or a range.
func numeric(operand any) (predicate, error) {
	invalid := errors.New(`numeric takes one comparison, or a lower and then a higher bound, such as [">",0,"<=",5]`)
	list, _ := operand.([]any)
	if len(list) != 2 && len(list) != 4 {
		return nil, invalid
	}

	var bounds []bound
	for pair := range slices.Chunk(list, 2) {
		sign, _ := pair[0].(string)
		limit, ok := number(pair[1])
		if !ok || !slices.Contains([]string{"<", "<=", "=", ">=", ">"}, sign) {
			return nil, invalid
		}
		bounds = append(bounds, bound{sign, limit})
	}

	low := bounds[0]
	high := bounds[len(bounds)-1]
	isRange := low.sign[0] == '>' && high.sign[0] == '<' && low.limit < high.limit
	if len(bounds) == 2 && !isRange {
		return nil, invalid
	}

	return func(m *matcher) bool {
		return m.leaf.isNumber && low.allows(m.leaf.number) && high.allows(m.leaf.number)
	}, nil
}

// number converts a [json.Number] to a float64. It returns false for any other value.
func number(value any) (float64, bool) {
	text, _ := value.(json.Number)
	n, err := text.Float64()
	return n, err == nil
}

// cidr compiles the cidr operator, which matches IP addresses within a network.
func cidr(operand any) (predicate, error) {
	text, _ := operand.(string)
	prefix, err := netip.ParsePrefix(text)
	if err != nil {
		return nil, errors.New(`cidr takes a network, such as "10.0.0.0/24"`)
	}
	return scanning(func(text string) bool {
		addr, err := netip.ParseAddr(text)
		return err == nil && prefix.Contains(addr)
	}), nil
}

// wildcard compiles a pattern in which "*" matches any text. The predicate needs no backtracking, because
// it uses the first occurrence of each literal part.
func wildcard(pattern string) (predicate, error) {
	literals, err := splitAtStars(pattern)
	if err != nil {
		return nil, err
	}

	last := len(literals) - 1
	return scanning(func(text string) bool {
		text, ok := strings.CutPrefix(text, literals[0])
		if last == 0 {
			return ok && text == ""
		}
		for i := 1; ok && i < last; i++ {
			_, text, ok = strings.Cut(text, literals[i])
		}
		return ok && strings.HasSuffix(text, literals[last])
	}), nil
}

// splitAtStars returns the unescaped literal parts between the stars of a wildcard pattern.
func splitAtStars(pattern string) ([]string, error) {
	var literals []string
	var literal []byte
	for i := 0; i < len(pattern); i++ {
		rest := pattern[i:]
		switch {
		case strings.HasPrefix(rest, `\*`), strings.HasPrefix(rest, `\\`):
			i++
			literal = append(literal, rest[1])
		case rest[0] == '\\':
			return nil, errors.New("in a wildcard only a star or a backslash may follow a backslash")
		case strings.HasPrefix(rest, "**"):
			return nil, errors.New("a wildcard may not have two stars in a row")
		case rest[0] == '*':
			literals = append(literals, string(literal))
			literal = nil
		default:
			literal = append(literal, rest[0])
		}
	}

	return append(literals, string(literal)), nil
}
