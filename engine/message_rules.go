package engine

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"
)

// maxIDLength is the maximum length of a group, deduplication or attempt ID.
const maxIDLength = 128

// ValidID reports whether s can be a group, deduplication or attempt ID: 1 to
// 128 printable ASCII characters without blanks.
func ValidID(s string) bool {
	return s != "" && len(s) <= maxIDLength && !strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' })
}

// ErrDelayNotAllowed is returned for a per-message delay on a FIFO queue.
var ErrDelayNotAllowed = &Error{Code: DelayNotAllowed, Text: "a FIFO queue does not support per-message delays; set the delay on the queue"}

// CheckIDs validates a message's group ID and deduplication ID for this queue. Nil means that the ID was
// omitted. It returns NoGroup, InvalidGroup, NoDedup, InvalidDedup or DedupNotAllowed.
func (q *Queue) CheckIDs(group, dedup *string) error {
	fifo := q.Kind == FIFO
	switch {
	case fifo && group == nil:
		return &Error{Code: NoGroup, Text: "a message for a FIFO queue needs a message group ID"}
	case group != nil && !ValidID(*group):
		return &Error{Code: InvalidGroup, Text: "the message group ID must be 1 to 128 printable characters"}
	case fifo && dedup == nil && !q.ContentDedup:
		return &Error{Code: NoDedup, Text: "the message needs a deduplication ID, because content-based deduplication is off"}
	case fifo && dedup != nil && !ValidID(*dedup):
		return &Error{Code: InvalidDedup, Text: "the deduplication ID must be 1 to 128 printable characters"}
	case !fifo && dedup != nil:
		return &Error{Code: DedupNotAllowed, Text: "a standard queue does not accept a deduplication ID"}
	}
	return nil
}

// CheckSize returns MessageTooLong if the message exceeds the queue's size limit, or if its attributes
// exceed 1 MiB.
func (q *Queue) CheckSize(m *Message) error {
	size := m.Size()
	limit := q.MaxSize()
	switch {
	case limit > 0 && int64(size) > limit, m.BodySize() > MaxBodyBytes:
		return &Error{Code: MessageTooLong, Text: "the message exceeds the queue's maximum message size"}
	case size-m.BodySize() > ChunkBytes: // attributes are never stored in chunks
		return &Error{Code: MessageTooLong, Text: "the attributes of a message must not exceed 1 MiB in total"}
	}
	return nil
}

// Size returns the bytes that count against limits: the body and the
// attributes' names, types and values.
func (m *Message) Size() int {
	n := m.BodySize()
	for _, a := range m.Attributes {
		n += len(a.Name) + len(a.Type) + len(a.Value)
	}
	return n
}

// SentSize returns the [Message.Size] that the message had when it was sent, even if it is encrypted now.
func (m *Message) SentSize() int {
	if m.PlainSize > 0 {
		return m.PlainSize
	}
	return m.Size()
}

// MemorySize returns the bytes that the message occupies in memory: [Message.Size] without a chunked body.
func (m *Message) MemorySize() int { return m.Size() - m.BodySize() + len(m.Body) }

// BodySize returns the length of the body in bytes, whether or not it is stored in chunks.
func (m *Message) BodySize() int {
	if m.Large != nil {
		return len(m.Body) + int(m.Large.Bytes)
	}
	return len(m.Body)
}

// prepareMessage validates a new message and sets its content-based deduplication ID, if
// it needs one.
func (q *Queue) prepareMessage(m *NewMessage) error {
	if err := q.CheckIDs(nilIfEmpty(&m.Group), nilIfEmpty(&m.Dedup)); err != nil {
		return err
	}
	if m.Delay != nil && q.Kind == FIFO {
		return ErrDelayNotAllowed
	}
	if m.Delay != nil && *m.Delay > q.MaxDelay() {
		return invalidLimit("The queue delays a message for %d seconds at most.", int64(q.MaxDelay()/time.Second))
	}
	if err := q.CheckSize(&m.Message); err != nil {
		return err
	}

	if q.Kind == FIFO && m.Dedup == "" {
		sum := m.digest()
		m.Dedup = hex.EncodeToString(sum[:])
	}
	return nil
}

// digest returns the SHA-256 of the body.
func (m *Message) digest() (sum [sha256.Size]byte) {
	if m.Large == nil {
		return sha256.Sum256([]byte(m.Body))
	}
	copy(sum[:], m.Large.Digest)
	return sum
}

// nilIfEmpty returns id, or nil if it points to an empty string.
func nilIfEmpty(id *string) *string {
	if *id == "" {
		return nil
	}
	return id
}
