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

// test is a predicate on one leaf: a string, a [json.Number], a bool or nil.
type test func(leaf any) bool

func passesOne(tests []test, leaf any) bool {
	return slices.ContainsFunc(tests, func(t test) bool { return t(leaf) })
}

// operator returns the key and value of a single-key object. Otherwise name is empty.
func operator(entry any) (name string, operand any) {
	if object, _ := entry.(map[string]any); len(object) == 1 {
		for name, operand := range object {
			return name, operand
		}
	}
	return "", nil
}

// newTest reads one entry of a field's list.
func newTest(entry any) (test, error) {
	if isLeaf(entry) {
		return equalTo(entry), nil
	}
	switch name, operand := operator(entry); name {
	case "":
		return nil, errors.New("an entry is a value, or an object with one operator")
	case "exists":
		if operand != true {
			return nil, errors.New("exists takes true or false")
		}
		return func(any) bool { return true }, nil
	case "anything-but":
		return anythingBut(operand)
	case "numeric":
		return numeric(operand)
	case "cidr":
		return network(operand)
	default:
		return textTest(name, operand)
	}
}

// maxExact is where a float64 stops telling whole numbers apart.
const maxExact = 1 << 53

// equalTo compares numbers by value, as EventBridge does: 300 is 300.0. Longer ones, such
// as 64-bit ids, are compared by their text.
func equalTo(entry any) test {
	want, isNumber := number(entry)
	if !isNumber || math.Abs(want) >= maxExact {
		return func(leaf any) bool { return leaf == entry }
	}
	return func(leaf any) bool {
		n, ok := number(leaf)
		return ok && n == want
	}
}

// onText makes a test that only strings can pass.
func onText(passes func(string) bool) test {
	return func(leaf any) bool {
		text, ok := leaf.(string)
		return ok && passes(text)
	}
}

func textTest(name string, operand any) (test, error) {
	fold := func(text string) string { return text }
	if inner, text := operator(operand); inner == ignoreCase && (name == "prefix" || name == "suffix") {
		operand, fold = text, strings.ToLower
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
	default:
		return nil, fmt.Errorf("%q is no operator here", name)
	}
	want, ok := operand.(string)
	if !ok {
		return nil, fmt.Errorf("%s takes a string", name)
	}
	if name == "wildcard" {
		return wildcard(want)
	}
	want = fold(want)
	return onText(func(text string) bool { return compare(fold(text), want) }), nil
}

func anythingBut(operand any) (test, error) {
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
	tests := make([]test, len(list))
	for i, entry := range list {
		if name == "" {
			tests[i] = equalTo(entry)
			continue
		}
		var err error
		if tests[i], err = textTest(name, entry); err != nil {
			return nil, err
		}
	}
	return func(leaf any) bool { return !passesOne(tests, leaf) }, nil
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

func numeric(operand any) (test, error) {
	wrong := errors.New(`numeric takes one comparison, or a lower and then a higher bound, such as [">",0,"<=",5]`)
	list, _ := operand.([]any)
	if len(list) != 2 && len(list) != 4 {
		return nil, wrong
	}
	var bounds []bound
	for pair := range slices.Chunk(list, 2) {
		sign, _ := pair[0].(string)
		limit, ok := number(pair[1])
		if !ok || !slices.Contains([]string{"<", "<=", "=", ">=", ">"}, sign) {
			return nil, wrong
		}
		bounds = append(bounds, bound{sign, limit})
	}
	low, high := bounds[0], bounds[len(bounds)-1]
	if len(bounds) == 2 && (low.sign[0] != '>' || high.sign[0] != '<' || low.limit >= high.limit) {
		return nil, wrong
	}
	return func(leaf any) bool {
		n, ok := number(leaf)
		return ok && low.allows(n) && high.allows(n)
	}, nil
}

func number(value any) (float64, bool) {
	text, _ := value.(json.Number)
	n, err := text.Float64()
	return n, err == nil
}

func network(operand any) (test, error) {
	text, _ := operand.(string)
	prefix, err := netip.ParsePrefix(text)
	if err != nil {
		return nil, errors.New(`cidr takes a network, such as "10.0.0.0/24"`)
	}
	return onText(func(text string) bool {
		addr, err := netip.ParseAddr(text)
		return err == nil && prefix.Contains(addr)
	}), nil
}

// wildcard matches without backtracking, using the first occurrence of each literal part.
func wildcard(pattern string) (test, error) {
	pieces, err := cutAtStars(pattern)
	if err != nil {
		return nil, err
	}
	last := len(pieces) - 1
	return onText(func(text string) bool {
		text, ok := strings.CutPrefix(text, pieces[0])
		if last == 0 {
			return ok && text == ""
		}
		for i := 1; ok && i < last; i++ {
			_, text, ok = strings.Cut(text, pieces[i])
		}
		return ok && strings.HasSuffix(text, pieces[last])
	}), nil
}

func cutAtStars(pattern string) ([]string, error) {
	var pieces []string
	var piece []byte
	for i := 0; i < len(pattern); i++ {
		switch rest := pattern[i:]; {
		case strings.HasPrefix(rest, `\*`), strings.HasPrefix(rest, `\\`):
			i++
			piece = append(piece, rest[1])
		case rest[0] == '\\':
			return nil, errors.New("in a wildcard only a star or a backslash may follow a backslash")
		case strings.HasPrefix(rest, "**"):
			return nil, errors.New("a wildcard may not have two stars in a row")
		case rest[0] == '*':
			pieces, piece = append(pieces, string(piece)), nil
		default:
			piece = append(piece, rest[0])
		}
	}
	return append(pieces, string(piece)), nil
}
