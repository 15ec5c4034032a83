package filterpolicy

import (
	"slices"
	"sort"
	"strings"
)

// valueSet holds the literal values of a key or of an "anything-but" list. Only the size of the
// policy limits such a list, so the set uses sorted slices, which are much smaller than a map.
type valueSet struct {
	numbers []float64
	texts   stringSet
	// constants may contain true, false and nil.
	constants []any
	// pending holds the strings until finish moves them to texts.
	pending []string
}

func (s *valueSet) add(leaf any) {
	switch leaf := leaf.(type) {
	case float64:
		s.numbers = append(s.numbers, leaf)
	case string:
		s.pending = append(s.pending, leaf)
	default:
		if !slices.Contains(s.constants, leaf) {
			s.constants = append(s.constants, leaf)
		}
	}
}

// finish prepares the set for searching after the last add, and returns its size in bytes.
func (s *valueSet) finish() int {
	slices.Sort(s.numbers)
	s.numbers = slices.Clone(slices.Compact(s.numbers)) // frees the spare capacity
	slices.Sort(s.pending)
	s.texts = newStringSet(slices.Compact(s.pending))
	s.pending = nil
	return 8*len(s.numbers) + s.texts.size()
}

func (s *valueSet) contains(leaf any) bool {
	switch leaf := leaf.(type) {
	case float64:
		_, found := slices.BinarySearch(s.numbers, leaf)
		return found
	case string:
		nearest, ok := s.texts.floor(leaf)
		return ok && nearest == leaf
	}
	return slices.Contains(s.constants, leaf)
}

// stringSet stores sorted strings back to back, with 4 bytes of overhead for each.
type stringSet struct {
	joined string
	// ends has the offset in joined at which each string ends.
	ends []int32
}

func newStringSet(sorted []string) stringSet {
	s := stringSet{joined: strings.Join(sorted, ""), ends: make([]int32, len(sorted))}
	end := 0
	for i, text := range sorted {
		end += len(text)
		s.ends[i] = int32(end)
	}
	return s
}

func (s stringSet) size() int { return len(s.joined) + 4*len(s.ends) }

func (s stringSet) at(i int) string {
	if i == 0 {
		return s.joined[:s.ends[0]]
	}
	return s.joined[s.ends[i-1]:s.ends[i]]
}

// floor returns the greatest string that is less than or equal to text, or false if there is none.
func (s stringSet) floor(text string) (string, bool) {
	after := sort.Search(len(s.ends), func(i int) bool { return s.at(i) > text })
	if after == 0 {
		return "", false
	}
	return s.at(after - 1), true
}

// prefixSet is a set of prefixes in which no prefix starts with another. Therefore only the
// floor of a text can be a prefix of that text.
type prefixSet struct{ stringSet }

func newPrefixSet(prefixes []string) prefixSet {
	var shortest []string
	for _, prefix := range slices.Sorted(slices.Values(prefixes)) {
		if len(shortest) == 0 || !strings.HasPrefix(prefix, shortest[len(shortest)-1]) {
			shortest = append(shortest, prefix)
		}
	}
	return prefixSet{newStringSet(shortest)}
}

func (s prefixSet) matches(text string) bool {
	nearest, ok := s.floor(text)
	return ok && strings.HasPrefix(text, nearest)
}
