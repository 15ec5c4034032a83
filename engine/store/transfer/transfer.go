// Package transfer defines the rows by which one store is copied into another: by "queues
// move" and by a snapshot. Neither side knows the other.
package transfer

import (
	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

// Source is a store that does not change while it is read. It leaves out purged messages
// and uploads.
type Source struct {
	Header
	// Rows calls yield for one row after the other, in no order, and stops with its first
	// error. Yield may keep the row.
	Rows func(yield func(Row) error) error
}

// Header is what belongs to no single queue.
type Header struct {
	Secret [32]byte
	// LastNumber is the highest queue number, epoch, revision or record version ever given out.
	LastNumber int64
	// Committed is the time of the last commit.
	Committed rules.Time
	// Renewed is when the data was last restored from a backup; zero for never.
	Renewed rules.Time
	// Bytes is about the size of all messages, with their large bodies.
	Bytes int64
}

// Row is one of the types below.
type Row interface{ isRow() }

// Queue is a queue with its state. The state has the revision and the time of the next sweep.
type Queue struct {
	*engine.Queue
	Number rules.Number
	State  rules.State
}

// Message is a message with its content and its delivery row.
type Message struct {
	Epoch rules.Epoch
	// Kind is that of its queue.
	Kind engine.Kind
	*rules.Message
}

// Chunk is a part of a message's large body.
type Chunk struct {
	Body  engine.BodyID
	Index int
	Data  []byte
}

// Group is a message group that is not empty. Its Version means nothing.
type Group struct {
	Epoch rules.Epoch
	rules.Group
}

// Memo is the row of a memo in one of its [rules.Memo.Generations].
type Memo struct {
	Epoch      rules.Epoch
	Generation int64
	rules.Memo
}

// Minute is a closed minute of a queue's statistics.
type Minute struct {
	Queue rules.Number
	codec.Minute
}

// Block is a packed part of a queue's history.
type Block struct {
	Queue rules.Number
	codec.Block
}

// MoveTasks are the tasks of a source that has any.
type MoveTasks struct {
	Source rules.Number
	Tasks  rules.MoveTasks
}

// Record is a record with its version.
type Record struct{ engine.Record }

// DeletedName is the name of a queue that was deleted.
type DeletedName struct {
	Name engine.QueueName
	At   rules.Time
}

func (Queue) isRow()       {}
func (Message) isRow()     {}
func (Chunk) isRow()       {}
func (Group) isRow()       {}
func (Memo) isRow()        {}
func (Minute) isRow()      {}
func (Block) isRow()       {}
func (MoveTasks) isRow()   {}
func (Record) isRow()      {}
func (DeletedName) isRow() {}
