// Package transfer defines the format for copying one store into another.
// Neither store knows the other. Times are Unix milliseconds, and zero means
// never.
package transfer

import (
	"queues/engine"
	"queues/engine/internal/codec"
)

// Source is a store that does not change while it is read. Each method calls yield for
// one item after the other, and stops with its first error. Yield may keep the item and
// may call the source.
type Source interface {
	Store() Store
	Queues(yield func(Queue) error) error
	// Messages come by rising sequence number. Those that the source has already
	// declared expired are left out.
	Messages(q Queue, yield func(Message) error) error
	// Chunks come in order, from index zero. The body is that of a message that Messages
	// yields; see [engine.Message.Large].
	Chunks(body engine.BodyID, yield func(index int, data []byte) error) error
	Groups(q Queue, yield func(Group) error) error
	Minutes(q Queue, yield func(codec.Minute) error) error
	// Tasks come newest first.
	Tasks(q Queue, yield func(Task) error) error
	Sends(yield func(Send) error) error
	Attempts(yield func(Attempt) error) error
	Records(yield func(engine.Record) error) error
	DeletedNames(yield func(DeletedName) error) error
}

// Store is what belongs to no single queue.
type Store struct {
	Secret [32]byte
	// LastCommitMS is the time of the last commit.
	LastCommitMS int64
	// LastNumber is the highest queue number, epoch or record version ever given out.
	LastNumber   int64
	LastSequence int64
	// Renewed is the first sequence number given out after the last restore.
	Renewed int64
	// Bytes is about the size of all messages, with their large bodies.
	Bytes int64
}

// Queue is a queue without its messages.
type Queue struct {
	*engine.Queue
	// Number and Epoch are those in its references; see [codec.Ref].
	Number, Epoch int64
	PurgedMS      int64
	// Messages is how many the source will yield. Expired is how many it leaves out; the
	// ledger has not counted them yet.
	Messages, Expired int64
	Ledger            codec.Ledger
}

// Message is a message with all that has happened to it.
type Message struct {
	Sequence int64
	// Meta is what [codec.EncodeMessage] made. Body is never nil, and may hold any bytes.
	Meta, Body        []byte
	SentMS, ArrivedMS int64
	// State is as of the queue's last commit. UntilMS is when a delayed or
	// in-flight message becomes visible.
	State   engine.State
	UntilMS int64
	// Stamp is that of the latest reference.
	Stamp int64
	// Receives counts the receives in this queue.
	Receives                      int64
	FirstReceiveMS, LastReceiveMS int64
	// Repeatable is true while the last receive can be repeated by its attempt id.
	Repeatable bool
	// Origin is nil unless the message is a dead letter.
	Origin *Origin
}

// Origin is a dead letter's history in earlier queues.
type Origin struct {
	Source engine.QueueName
	// Receives counts the receives in earlier queues.
	Receives       int64
	FirstReceiveMS int64
}

// Group is a message group.
type Group struct {
	Name string
	// Members counts all its messages on a FIFO queue. On a standard queue it counts the
	// visible ones that have kept their place. Head is the sequence number of the first.
	Members, Head int64
	// Hidden counts its messages in flight and, on a FIFO queue, the delayed ones.
	Hidden int64
	// Position orders the groups that a receive can take from; zero for the others. On a
	// standard queue it is Head.
	Position int64
}

// Send is a deduplication id that a FIFO queue remembers.
type Send struct {
	// AtMS is the time of the send if the window is the default. Else it is only some time
	// up to [Store].LastCommitMS.
	AtMS  int64
	Epoch int64
	// UntilMS is the end of its window: from then on the id is free again.
	UntilMS int64
	// Group is empty unless the queue deduplicates within groups.
	Group, Dedup string
	ID           engine.MessageID
	Sequence     int64
}

// Attempt is a receive that can be repeated.
type Attempt struct {
	Epoch, AtMS int64
	ID          string
	Deliveries  []Delivery
}

// Delivery is one receive of one message.
type Delivery struct{ Sequence, Stamp int64 }

// Task is a move task.
type Task struct {
	engine.MoveTask
	// LastSequence bounds what it moves.
	LastSequence int64
	Pace         codec.Pace
}

// DeletedName is the name of a queue that was deleted.
type DeletedName struct {
	engine.QueueName
	AtMS int64
}
