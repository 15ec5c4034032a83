package filterpolicy

import (
	"net/netip"
	"slices"
	"strings"
	"unicode"
)

// conditions holds those of one key. A leaf must meet one of them.
type conditions struct {
	values valueSet
	ranges intervals
	tests  []func(leaf any) bool
	// networks and foldedTests are apart, so that a string is converted once for all of them.
	networks    []netip.Prefix
	foldedTests []func(folded string) bool
	mayBeAbsent bool
	// patterns counts each "wildcard" and "anything-but", and points is their price on AWS.
	patterns, points int
}

func (c *conditions) addStringTest(test func(text string) bool) {
	c.tests = append(c.tests, func(leaf any) bool {
		text, ok := leaf.(string)
		return ok && test(text)
	})
}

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

func (c *conditions) allowFolded(text string) bool {
	if len(c.foldedTests) == 0 {
		return false
	}
	folded := fold(text)
	return slices.ContainsFunc(c.foldedTests, func(test func(string) bool) bool { return test(folded) })
}

func (c *conditions) allowAddress(text string) bool {
	if len(c.networks) == 0 {
		return false
	}
	address, err := netip.ParseAddr(text)
	return err == nil && slices.ContainsFunc(c.networks, func(n netip.Prefix) bool { return n.Contains(address) })
}

// comparison compares a string of a message with one of a policy.
type comparison func(text, operand string) bool

func equal(text, operand string) bool { return text == operand }

// fold gives all cases of a letter one form, also where it has two lower cases, as sigma does.
func fold(text string) string {
	return strings.Map(func(r rune) rune { return unicode.ToLower(unicode.ToUpper(r)) }, text)
}

// matchesWildcard needs no backtracking: the first occurrence of each part is the best.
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
