package store

import (
	"context"
	"errors"
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

// Driver is a database under a [Store]. It reads rows, writes changes and commits.
//
// Update and View return errors as [engine.Store] describes them: an [engine.Error] that fn
// returns stays as it is, and any other error gets a code. Both may call fn again after it
// has failed.
type Driver interface {
	// Update runs fn in a transaction that may write. It rolls back what fn has not committed.
	// Once [Tx.Commit] has succeeded, it returns nil.
	Update(ctx context.Context, o TxOptions, fn func(Tx) error) error
	// View runs fn beside the writers. It waits for none of them and holds none up.
	View(ctx context.Context, p Purpose, fn func(Reader) error) error
	// Now returns the store's time.
	Now() Moment
	// WithAccountSize calls fn, which adds bytes to an account, with that account's size.
	WithAccountSize(ctx context.Context, p AccountParams, fn func(AccountSize) error) error
	// Lease, Secret and Health are those of [engine.Store].
	Lease(ctx context.Context, p engine.LeaseParams) (bool, error)
	Secret() [32]byte
	Health(ctx context.Context) error
	// NoteDamage reports stored data that cannot be decoded.
	NoteDamage(err error)
	// Failed returns the error of all further calls once the database is lost for good, else nil.
	Failed() error
	// Close releases the database. No other method is running, and none follows.
	Close() error
}

// Cluster is the part of a driver whose database other nodes write too.
type Cluster interface {
	// FindChanges tells the [ChangeLog] about all queues that other nodes have changed so far.
	FindChanges(ctx context.Context) error
	// Watch says that somebody has begun to wait for the next change. It does not block.
	Watch()
	// CatalogChanged says that the registry has a new revision. It must not call the store.
	CatalogChanged()
}

// A driver's errors match these.
var (
	// ErrConflict ends a transaction that has changed nothing and will be tried again.
	ErrConflict error = &engine.Error{Code: engine.Unavailable, Text: "other nodes keep changing these queues; nothing was done, try again"}
	// ErrDamaged is among the causes of an error if the database has found its own data damaged.
	ErrDamaged = errors.New("the data is damaged")
)

// Purpose says what a transaction or a view is for. A driver shares its connections by it.
type Purpose uint8

// The purposes.
const (
	// ForOther is anything short.
	ForOther Purpose = iota
	// ForMessages is a worker's batch of sends, receives and so on. As a view it reads the
	// contents of a receive.
	ForMessages
	// ForCatalog creates, changes, purges or deletes queues.
	ForCatalog
	// ForSweep and ForMove are steps of background work on the locked queues.
	ForSweep
	ForMove
	// ForChunk writes or reads one chunk of a large body.
	ForChunk
	// ForInspection is a view that may read thousands of rows.
	ForInspection
	// ForStates is a view that reads only states. Its reads need not share a snapshot.
	ForStates
)

// TxOptions describe a transaction.
type TxOptions struct {
	Purpose Purpose
	// CallerWaits is true if a caller gets its answer only when Update returns. The driver
	// should then leave its housekeeping to another goroutine.
	CallerWaits bool
	// LockWait is how long to wait for the lock of each queue. The error then has a [LockedError].
	LockWait time.Duration
	// Await is a queue to lock before all others; zero for none. This wait holds up no other
	// queue, so it may take [LockTimeout].
	Await rules.Number
}

// Moment is the time of a store.
type Moment struct {
	Now rules.Time
	// MayExpire is false while the clock is not trusted.
	MayExpire bool
	// Renewed is when the database was last found set back to an earlier state; zero for never.
	Renewed rules.Time
}

// AccountParams describe a call that makes an account grow. The sizes are in bytes.
type AccountParams struct {
	Account string
	// Limit is positive. Far below it, the driver may reuse a size that is a second old.
	Limit, Adds int64
	// Exact asks for a size that includes all earlier commits, wherever the limit is.
	Exact bool
}

// AccountSize is the size of an account's messages.
type AccountSize interface {
	// Without returns the committed bytes of all its queues but one. The store calls it
	// inside a transaction.
	Without(queue rules.Number) int64
}

// Reader reads what was committed. In a transaction it also sees what the methods of [Tx]
// have written.
type Reader interface {
	rules.Reader
	// States returns the states of those of the queues that exist, in their order. In a view
	// it begins a snapshot: later reads see the same commit.
	States(queues []rules.Number) ([]QueueState, error)
	// Minutes returns the closed minutes of queues from a minute on, oldest first. It leaves
	// out one that cannot be read.
	Minutes(queues []rules.Number, from int64) (map[rules.Number][]codec.Minute, error)
	// Blocks returns those of each range, oldest first.
	Blocks(ranges []BlockRange) ([][]codec.Block, error)
	// Catalog returns how the queues have changed after a revision. Zero asks for all.
	Catalog(after int64) (CatalogUpdate, error)
	// Due returns up to limit queues that need a step ForSweep or ForMove, the most urgent
	// first. It leaves out work that another node is doing.
	Due(p Purpose, now rules.Time, limit int) (Due, error)
	// MoveTasks returns the tasks of a source, or QueueNotFound.
	MoveTasks(source rules.Number) (rules.MoveTasks, error)
	// Record, Records and Chunk are those of [engine.Store]. Chunk returns nil for none.
	Record(kind, key string) (engine.Record, error)
	Records(p engine.ListRecordsParams) ([]engine.Record, error)
	Chunk(body engine.BodyID, index int) ([]byte, error)
}

// QueueState is the stored state of one queue.
type QueueState struct {
	Number rules.Number
	State  *rules.State
	// Damaged is true if the state cannot be decoded. State then has only what the driver
	// needs to delete the queue.
	Damaged bool
}

// Due is background work.
type Due struct {
	Queues []DueQueue
	// Next is when to look again if Queues is empty; [rules.Never] for no time.
	Next rules.Time
}

// DueQueue is a queue that has needed a step since At.
type DueQueue struct {
	Number rules.Number
	At     rules.Time
}

// Tx is a transaction. After an error of any method it can only be rolled back, unless that
// method says otherwise.
type Tx interface {
	Reader
	// Lock locks queues, given in ascending order, and fills in their states. A second call
	// adds queues. If it cannot lock them at once, it returns [ErrConflict].
	Lock(queues []Lock) error
	// Optimistic reports that Lock has trusted the cached states, and that nothing was locked
	// or read since. The next read or the commit checks them, and [rules.Changes].Assumed too.
	// It returns [ErrConflict] if they do not hold.
	Optimistic() bool
	// LockCatalog locks the list of queues. Queues are locked before it.
	LockCatalog() error
	// NextNumber returns a number that the store has never used. Under the catalog's lock,
	// later transactions get higher ones.
	NextNumber() (int64, error)
	// MayPartition reports whether queues may get more partitions. They gain nothing from one writer.
	MayPartition() bool
	// DeletedAt returns when a queue of this name was last deleted; zero if not recently.
	DeletedAt(name engine.QueueName) (rules.Time, error)
	// Room says what the disk can still take. Its error refuses new data, and leaves the
	// transaction usable.
	Room() (rules.Room, error)

	// PutMoveTasks stores the tasks of a locked source. now is its time.
	PutMoveTasks(source rules.Number, tasks rules.MoveTasks, now rules.Time) error
	// PutRecord is that of [engine.Store]. RecordChanged leaves the transaction usable.
	PutRecord(r engine.Record) (engine.Record, error)
	// UploadBytes returns the size of the live uploads of a queue, and of all of its account.
	UploadBytes(e *Entry, now rules.Time) (ofQueue, ofAccount int64, err error)
	// PutChunk stores the last chunk of an upload, and the upload's row. A query has locked
	// that row or found none. It returns [ErrConflict] if another transaction has made one since.
	PutChunk(body engine.BodyID, upload rules.Upload, data []byte) error
	// EndUpload ends an upload, if there is one.
	EndUpload(body engine.BodyID, now rules.Time) error
	// RollUp writes blocks of a history, and deletes what they replace.
	RollUp(r RollUp) error
	// Collect removes a bounded number of rows that nothing needs: those of old epochs and
	// memos, and the chunks of ended uploads. idle is true if no other work is waiting.
	Collect(now rules.Time, idle bool) (engine.SweepResult, error)

	// Commit writes the changes and makes the transaction durable.
	Commit(c *Changes) error
}

// Lock is one queue of [Tx.Lock].
type Lock struct {
	// State is at first the cached one, or nil. Lock leaves it if it is current. Else it
	// replaces it, by nil if the queue is gone.
	QueueState
	// Warm is true if other nodes seldom write the queue, so that a cached state is probably current.
	Warm bool
}

// Changes is what a transaction has decided.
type Changes struct {
	// Calls is how many calls share the transaction.
	Calls int
	// Catalog is in the order in which it happened, and comes before Queues.
	Catalog []CatalogChange
	// Queues has each locked queue that still exists, changed or not.
	Queues []rules.Changes
	// StaleSweeps were due, but their queues are gone or have another time.
	StaleSweeps []DueQueue
	// Confirm is true if an answer such as "it exists already" rests on earlier commits. The
	// commit must then wait for the standby, even without changes.
	Confirm bool
	// Reports are for other nodes.
	Reports []engine.Report
}

// CatalogOp is what happens to a queue as a whole.
type CatalogOp uint8

// The operations.
const (
	Created CatalogOp = iota
	Updated
	// Deleted also removes the state, the history and the move tasks, and makes the messages garbage.
	Deleted
)

// CatalogChange is one change to the list of queues.
type CatalogChange struct {
	Op CatalogOp
	// Entry has the revision of this change.
	Entry *Entry
	// State is the first one of a created queue, and the stored one of a deleted queue.
	State QueueState
	// Partitions has the same for the other partitions: those that are new, or deleted.
	Partitions []QueueState
	At         rules.Time
}

// CatalogUpdate is what has happened to the list of queues up to a revision.
type CatalogUpdate struct {
	Revision int64
	// Queues were created or changed. With Complete they are all queues.
	Queues   []*Entry
	Deleted  []rules.Number
	Complete bool
}
