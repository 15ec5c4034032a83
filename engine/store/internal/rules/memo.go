package rules

import (
	"encoding/binary"
	"time"

	"queues/engine"
)

// MemoSpan is how long a memo is valid by default, and the length of a generation.
const MemoSpan = engine.DedupWindow

// Memo is what a FIFO queue remembers for a while: a deduplication id, or a receive that
// can be repeated.
type Memo struct {
	Key Key
	// It is valid from At to just before Until.
	At, Until Time
	// Value is nil for no memo.
	Value []byte
}

// Generation returns the generation that has a time. Memos are stored by generation, so
// that old ones leave from one end of their table.
func Generation(t Time) int64 { return int64(t) / MemoSpan.Milliseconds() }

// Generations yields those in which the memo needs a row. A look-up reads the current
// generation and the one before it.
func (m Memo) Generations(yield func(int64) bool) {
	for g := Generation(m.At); g <= Generation(m.Until-1); g += 2 {
		if !yield(g) {
			return
		}
	}
}

// DedupKey returns the key of a send's memo. The group is empty unless the queue
// deduplicates within groups.
func DedupKey(group, id string) Key { return hash("d" + group + "\x00" + id) }

// SentMemo is the value of a send's memo.
type SentMemo struct {
	MessageID engine.MessageID
	ID        ID
	// Waited is how long before the memo the message was sent: see [Queue.Admit].
	Waited time.Duration
	// GroupHash identifies the message's group. After a change to deduplication per group, it
	// distinguishes a retry from another group's message. It is zero in entries written by v1.0.0-rc.1.
	GroupHash int64
}

func groupHash(group string) int64 {
	key := hash(group)
	return int64(binary.BigEndian.Uint64(key[:]) >> 1)
}

// Encode returns the stored form.
func (s SentMemo) Encode() []byte {
	value := appendNumbers(s.MessageID[:], int64(s.ID), s.Waited.Milliseconds())
	if s.GroupHash != 0 {
		value = appendNumbers(value, s.GroupHash)
	}
	return value
}

func decodeSentMemo(b []byte) (s SentMemo, ok bool) {
	if len(b) <= len(s.MessageID) {
		return s, false
	}
	d := decoder{rest: b[copy(s.MessageID[:], b):]}
	s.ID = ID(d.number())
	s.Waited = time.Duration(d.number()) * time.Millisecond // it may be left out
	s.GroupHash = d.number()
	return s, true
}

// AttemptKey returns the key of a receive's memo.
func AttemptKey(id string) Key { return hash("a" + id) }

// AppendAttempt adds one delivery to the value of a receive's memo.
func AppendAttempt(value []byte, id ID, stamp int64) []byte {
	return appendNumbers(value, int64(id), stamp)
}

// memos are those that a transaction has read or made in one queue.
type memos struct {
	known map[Key]Memo
	added map[Key]bool
	// assumed are taken for absent without a read.
	assumed []Key
}

// recall returns a valid memo; zero for none.
func (w *workingSet) recall(key Key) Memo {
	var qs queries
	qs.memo(w, key)
	qs.read()
	return w.memos.known[key]
}

func (ms *memos) add(m Memo) {
	put(&ms.known, m.Key, m)
	put(&ms.added, m.Key, true)
}

func (ms *memos) assumeAbsent(key Key) {
	put(&ms.known, key, Memo{})
	ms.assumed = append(ms.assumed, key)
}

// put sets a value in a map that may be nil.
func put[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = make(map[K]V)
	}
	(*m)[key] = value
}
