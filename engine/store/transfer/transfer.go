// Package transfer defines a database-independent form of a store's rows. It is used to copy data between
// databases.
package transfer

import (
	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

// Source is a consistent view of all data in a store, except for purged messages and unfinished uploads.
type Source struct {
	Header
	// Rows calls yield for each row in unspecified order, and stops at the first error. yield may retain
	// the row.
	Rows func(yield func(Row) error) error
}

// Header holds the values that apply to the whole store.
type Header struct {
	Secret [32]byte
	// LastNumber is the highest queue number, epoch, revision or record version ever given out.
	LastNumber int64
	// Committed is the time of the last commit.
	Committed rules.Time
	// Renewed is when the data was last restored from a backup; zero for never.
	Renewed rules.Time
	// Doubted is the time before which no message expires, because the clock may be wrong or the data is old.
	Doubted rules.Time
	// Identity differs between the store and a copy of it. It is empty if that cannot be told.
	Identity string
	// Bytes is the approximate size of all messages, including large bodies.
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
	// Kind is the kind of the message's queue.
	Kind engine.Kind
	*rules.Message
}

// Chunk is a part of a message's large body.
type Chunk struct {
	Body  engine.BodyID
	Index int
	Data  []byte
}

// Group is a message group that is not empty. Its Version is ignored.
type Group struct {
	Epoch rules.Epoch
	rules.Group
}

// DedupEntry is the row of a deduplication entry in one of its [rules.DedupEntry.Generations].
type DedupEntry struct {
	Epoch      rules.Epoch
	Generation int64
	rules.DedupEntry
}

// Minute holds a queue's statistics for one completed minute.
type Minute struct {
	Queue rules.Number
	codec.Minute
}

// Block is a packed part of a queue's history.
type Block struct {
	Queue rules.Number
	codec.Block
}

// MoveTasks holds the move tasks of one source queue. Queues without tasks have no such row.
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
func (DedupEntry) isRow()  {}
func (Minute) isRow()      {}
func (Block) isRow()       {}
func (MoveTasks) isRow()   {}
func (Record) isRow()      {}
func (DeletedName) isRow() {}
