package filterpolicy

import (
	"iter"
	"math/bits"
)

// keySet has bit i set if it holds a policy's key i.
type keySet uint8

const allKeys keySet = 1<<maxKeys - 1

// setOf returns the bit set that contains only the filter policy's key with index i. The set is empty if i
// is beyond the maximum number of keys in a policy.
func setOf(i int) keySet { return 1 << i & allKeys }

func (s keySet) has(i int) bool { return s&setOf(i) != 0 }

func (s keySet) len() int { return bits.OnesCount8(uint8(s)) }

func (s keySet) first() int { return bits.TrailingZeros8(uint8(s)) }

// keySets is a set of alternative key sets. Bit s is set if the keySet s is one of the alternatives, so a
// | b contains the alternatives of both.
type keySets uint32

// only returns a collection of key sets that contains just the set s.
func only(s keySet) keySets { return 1 << s }

func (s keySets) all() iter.Seq[keySet] {
	return func(yield func(keySet) bool) {
		for rest := uint32(s); rest != 0; rest &= rest - 1 {
			if !yield(keySet(bits.TrailingZeros32(rest))) {
				return
			}
		}
	}
}

// and returns every union of a set of a with a set of b.
func (s keySets) and(b keySets) keySets {
	var unions keySets
	for x := range s.all() {
		for y := range b.all() {
			unions |= only(x | y)
		}
	}
	return unions
}
