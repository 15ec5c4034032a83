package search

import (
	"hash/maphash"
	"slices"

	"queues/engine"
	"queues/engine/triage/payload"
)

// maxExaminedBytes limits the size of a body that is hashed, both as it was sent and decoded.
const maxExaminedBytes = 256 << 10

// hashSeed is random and stays in this process, so that a sender cannot choose values whose hashes collide.
var hashSeed = maphash.MakeSeed()

// fingerprint describes one processed message by sorted 16-bit hashes. The hashes can support a guess, but are too
// short to identify a value such as an address.
type fingerprint struct {
	// values has a hash of each field together with its value.
	values []uint16
	// partial is true if a limit left fields of the body unexamined. Only then does paths have a hash of the path
	// of each examined field of the body.
	partial bool
	paths   []uint16
}

func shortHash[T comparable](v T) uint16 { return uint16(maphash.Comparable(hashSeed, v)) }

// fingerprintOf hashes a message. cost is the number of bytes that were read and decoded.
func fingerprintOf(m engine.Message) (f fingerprint, cost int) {
	body := payload.Body{Incomplete: true}
	if m.Large == nil && len(m.Body) <= maxExaminedBytes {
		body = payload.DecodeUpTo(m.Body, maxExaminedBytes)
	}

	var fields []payload.Field
	f.partial = true
	if !body.Incomplete {
		fields, f.partial = body.Fields()
	}

	eachValue(&engine.Peeked{Message: m}, fields, func(v fieldValue, _ payload.Role) {
		f.values = append(f.values, shortHash(v))
		if f.partial && v.kind == KindBody {
			f.paths = append(f.paths, shortHash(v.path))
		}
	})
	slices.Sort(f.values)
	slices.Sort(f.paths)
	return f, m.MemorySize() + body.Cost
}

// examined reports whether the fingerprint can tell which value the message had in a field, if any.
func (f fingerprint) examined(kind Kind, path string) bool {
	if !f.partial || kind != KindBody {
		return true
	}
	_, found := slices.BinarySearch(f.paths, shortHash(path))
	return found
}

func (f fingerprint) has(v fieldValue) bool {
	_, found := slices.BinarySearch(f.values, shortHash(v))
	return found
}

func (f fingerprint) memorySize() int {
	const structBytes = 64
	return structBytes + 2*(cap(f.values)+cap(f.paths))
}
