package filterpolicy

import (
	"net/netip"
	"slices"
	"strings"
	"unicode"
)

// conditions holds the conditions of one policy key. A leaf (a scalar JSON value) must satisfy at least
// one condition.
type conditions struct {
	values valueSet
	ranges intervals
	tests  []func(leaf any) bool
	// networks and foldedTests are separate from tests, so that a string is parsed or case-folded only
	// once.
	networks    []netip.Prefix
	foldedTests []func(folded string) bool
	mayBeAbsent bool
	// patterns counts the "wildcard" and "anything-but" conditions, and points is their complexity score
	// on AWS.
	patterns int
	points   int
}

func (c *conditions) addStringTest(test func(text string) bool) {
	c.tests = append(c.tests, func(leaf any) bool {
		text, ok := leaf.(string)
		return ok && test(text)
	})
}

// allow reports whether leaf satisfies at least one condition.
func (c *conditions) allow(leaf any) bool {
	for _, test := range c.tests {
		if test(leaf) {
			return true
		}
	}
	if c.values.contains(leaf) || c.ranges.contain(leaf) {
		return true
	}
	text, isString := leaf.(string)
	return isString && (c.allowFolded(text) || c.allowAddress(text))
}

// allowFolded reports whether text satisfies a case-insensitive condition.
func (c *conditions) allowFolded(text string) bool {
	if len(c.foldedTests) == 0 {
		return false
	}
	folded := fold(text)
	return slices.ContainsFunc(c.foldedTests, func(test func(string) bool) bool { return test(folded) })
}

// allowAddress reports whether text is an IP address that satisfies a "cidr" condition.
func (c *conditions) allowAddress(text string) bool {
	if len(c.networks) == 0 {
		return false
	}
	address, err := netip.ParseAddr(text)
	return err == nil && slices.ContainsFunc(c.networks, func(n netip.Prefix) bool { return n.Contains(address) })
}

// comparison compares a string from a message with an operand from a policy.
type comparison func(text, operand string) bool

func equal(text, operand string) bool { return text == operand }

// fold case-folds text for comparison. It also handles letters with two lowercase forms, such as sigma.
func fold(text string) string {
	return strings.Map(func(r rune) rune { return unicode.ToLower(unicode.ToUpper(r)) }, text)
}

// matchesWildcard returns a matcher for a pattern in which "*" matches any text. It needs no backtracking,
// because the first occurrence of each literal part is always the best choice.
func matchesWildcard(pattern string) func(text string) bool {
	parts := strings.Split(pattern, "*")
	last := len(parts) - 1
	return func(text string) bool {
		if last == 0 {
			return text == pattern
		}
		rest, ok := strings.CutPrefix(text, parts[0])
		for i := 1; ok && i < last; i++ {
			_, rest, ok = strings.Cut(rest, parts[i])
		}
		return ok && strings.HasSuffix(rest, parts[last])
	}
}
