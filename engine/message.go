package engine

import (
	"time"

	"github.com/google/uuid"
)

// MessageID is the identity of one message, assigned when it is sent.
type MessageID uuid.UUID

// String returns the canonical form, 36 characters.
func (id MessageID) String() string { return uuid.UUID(id).String() }

// Attribute is one named, typed value beside a message's body.
type Attribute struct {
	Name string
	// Type is kept as given, label and all, for example "Number.int".
	Type string
	// Value is text or bytes, as given.
	Value []byte
}

// Message is the content that passes unchanged from sender to receiver.
type Message struct {
	ID   MessageID
	Body string
	// Attributes are in the order they were given.
	Attributes []Attribute
	// Sender names the principal that sent the message.
	Sender string
	// Trace is an opaque trace header; empty for none.
	Trace string
	// Group is the message group; empty for none. A FIFO queue keeps the order
	// within it, so every message there has one. On a standard queue it names the
	// tenant, for fair receives (see Receive).
	Group string
	// Dedup is the deduplication id; empty for none. On a FIFO queue every
	// message has one.
	Dedup string
	// Key is the data key that encrypts the message; zero for none. Below the layer that
	// encrypts, Body then holds arbitrary bytes.
	Key KeyID
	// Large is the body if it is kept in chunks; else nil. See [ChunkStore].
	Large *LargeBody
}

// KeyID identifies a data key. It is positive.
type KeyID int64

// NewMessage is a message to be sent.
type NewMessage struct {
	Message
	// Delay hides the message for this long; nil means the queue's delay. A
	// zero delay is not nil: it overrides the queue's.
	Delay *time.Duration
	// OtherDedup is another form of Dedup; empty for none. The message is also a duplicate
	// if an earlier call stored that one. A store never writes it down.
	OtherDedup string
	// DedupFor replaces the queue's [Queue.DedupWindow] for this message, unless it is nil. With
	// zero or less, the message is never a duplicate, and has none.
	DedupFor *time.Duration
	// History is nil unless the message was pulled from an upstream.
	History *History
}

// Sent is the result of sending one message.
type Sent struct {
	ID MessageID
	// Sequence grows within a queue, and on a FIFO queue within a group in the
	// order of delivery. It is never zero.
	Sequence uint64
	// Duplicate is true when a FIFO queue did not store the message, because one
	// with its deduplication id is still in its [Queue.DedupWindow]. ID and
	// Sequence are then those of the earlier message.
	Duplicate bool
	// UpstreamSequence replaces Sequence, which is zero, for a message that went to a FIFO upstream.
	// Those of AWS exceed 64 bits.
	UpstreamSequence string
}

// DedupWindow is the default of [Queue.DedupWindow]. The window counts from the
// send that was stored. Neither receiving nor deleting its message, nor a
// further send of the id, changes it.
const DedupWindow = 5 * time.Minute

// AttemptWindow is how long a receive can be repeated by its attempt id.
const AttemptWindow = 5 * time.Minute

// Ref is a store's own reference to one delivery of one message: opaque to the
// engine, at most [MaxRefBytes] long, valid after a restart and on any node of
// the store. It identifies the queue, the purge epoch, the message and the
// receive.
type Ref string

// MaxRefBytes bounds a [Ref].
const MaxRefBytes = 64

// Delivery is one received message.
type Delivery struct {
	Message
	// Ref is the store's reference to this delivery. It is empty for one of an upstream.
	Ref Ref
	// Handle is the sealed form of Ref that callers hold. The engine sets it;
	// a store leaves it empty.
	Handle string
	// Pointer is set if Body only says where to fetch the body. The engine sets it or
	// reads the body, so no receiver gets Large.
	Pointer *Pointer
	// Binary is true if the body is not text. The engine sets it. Unless the [Carrier] takes
	// bytes, such a delivery has a Pointer.
	Binary bool
	// Sequence is the number that its send returned.
	Sequence uint64
	// UpstreamSequence is that of [Sent].
	UpstreamSequence string
	// Sent is when the message was sent.
	Sent time.Time
	// FirstReceived is when it was first received; this receive's time if that
	// was now.
	FirstReceived time.Time
	// Receives counts the receives of the message in all queues that it was in,
	// this one included. At least 1.
	Receives int
	// Source is the queue whose redrive brought the message here, as it was
	// named then; zero for none.
	Source QueueName
	// Deadline is when the message becomes visible again.
	Deadline time.Time
}
