package rules

import (
	"cmp"
	"fmt"
	"runtime/debug"

	"queues/engine"
)

// Tx holds the reader, the time and the work budgets that all queues in a transaction share.
type Tx struct {
	Reader Reader
	// QueueByName locks, settles and returns the queue with the given name, or returns nil if it does not exist.
	// A [View] does not need it.
	QueueByName func(engine.QueueName) (*Queue, error)
	// QueueByNumber locks, settles and returns a partition. It fails if the partition does not exist.
	QueueByNumber func(Number) (*Queue, error)
	Now           Time
	// MayExpire is false while the clock is not trusted.
	MayExpire bool
	// Skew says how Now differs from the wall clock.
	Skew      engine.Skew
	Limits    Limits
	FreeSpace FreeSpace

	// These fields count the work done so far, to enforce the limits.
	settled      int
	searched     int
	skipped      int
	expiredBytes int64
	movedBytes   int64
}

// FreeSpace says which operations the disk has enough free space for.
type FreeSpace uint8

// The levels of free space, from most to least.
const (
	SpaceForAll FreeSpace = iota
	// SpaceToDrain is enough to receive, delete and dead-letter, but not for new messages.
	SpaceToDrain
	// SpaceToReceive is enough to receive and delete, but not to copy messages to a dead-letter queue.
	SpaceToReceive
	// SpaceToDelete is enough to delete, but not to add the delivery row for a message's first receive.
	SpaceToDelete
)

// Limits bound the work of a transaction. A database with one writer needs short
// transactions, and one behind a network needs few of them. Zero means the default.
type Limits struct {
	// Step bounds the messages of one queue that expire, fall due or are delayed again. The
	// default is 2,000.
	Step int
	// MoveStep bounds the messages that a move task or a sweep moves out of one queue. The
	// default is 100.
	MoveStep int
	// ReadRows bounds the rows of one query; the default is 1,000. Tests make it small.
	ReadRows int
	// ExactExpiry schedules a sweep for the moment that each message expires. By default, expirations are
	// batched for a second.
	ExactExpiry bool
	// VerifyRows aborts a transaction if the rows contradict their queue's state, for a database without page checksums.
	// The error is [ErrMissing] if a list has fewer rows than its queue or group has counted, because later messages
	// would overtake the rows that a damaged index hides. It is [ErrTooOld] if a changed time could expire a message.
	// It also makes the rules read a group from its first row to its last, instead of trusting the group's [Extent].
	VerifyRows bool
}

// rows caps the number of rows that one query requests.
func (l Limits) rows(wanted int) int64 { return int64(min(wanted, cmp.Or(l.ReadRows, maxRead))) }

func (l Limits) moveStep() int { return cmp.Or(l.MoveStep, maxMoved) }

// These limits apply to a transaction across all its queues and calls. Without them, a transaction could
// exceed the database's timeouts on every retry.
const (
	// minStep is the number of messages that each further queue or receive may process once a budget is
	// used up.
	minStep = 20
	// maxScan bounds the messages that one search looks at.
	maxScan = 2000
	// After maxExpiredBytes each further queue expires one message.
	maxExpiredBytes = 16 << 20
	// maxMoved bounds the dead letters that leave one queue.
	maxMoved = 100
	// Once maxMovedBytes have moved, no more messages move. Each message counts as at least minMovedBytes.
	// A full disk uses maxMovedBytesFull, because a copy is stored before its original is deleted.
	minMovedBytes     = 2 << 10
	maxMovedBytes     = 8 << 20
	maxMovedBytesFull = 1 << 20
	// maxSkipped bounds the dead letters that a receive skips one at a time.
	maxSkipped      = 1000
	maxSkippedTotal = 20_000
	// maxSearched bounds the rows that receives read on their way to visible messages.
	maxSearched = 10_000
)

// Wall converts t to wall time.
func (tx *Tx) Wall(t Time) Time { return max(1, t.Back(tx.Skew.Ahead)) }

// retainFrom returns the earliest time from which retention periods count; see [engine.Skew.RetainFrom].
func (tx *Tx) retainFrom() Time { return max(0, TimeOf(tx.Skew.RetainFrom())) }

// stepBudget returns how many messages one step of [Queue.Settle] may expire, make visible or delay. The
// limit shrinks as the transaction processes more messages, which keeps the transaction short.
func (tx *Tx) stepBudget() int {
	step := cmp.Or(tx.Limits.Step, maxScan)
	return min(step, max(minStep, 2*step-tx.settled))
}

// skipBudget returns how many messages the next receive may pass over one at a time, because they are due
// for the dead-letter queue but this transaction cannot move any more. The limit shrinks as the receives of
// the transaction skip more messages, which keeps the transaction short.
func (tx *Tx) skipBudget() int { return min(maxSkipped, max(minStep, maxSkippedTotal-tx.skipped)) }

// mayMove reports whether the transaction's byte budget allows another move, and if so charges m to that
// budget.
func (tx *Tx) mayMove(m *Message) bool {
	limit := int64(maxMovedBytes)
	if tx.FreeSpace != SpaceForAll {
		limit = maxMovedBytesFull
	}
	if tx.movedBytes >= limit {
		return false
	}
	tx.movedBytes += max(m.Size, minMovedBytes)
	return true
}

// aborted is the panic value that carries an error from [Abort] to [Run].
type aborted struct{ err error }

// Abort panics so that the enclosing [Run] returns err. It does nothing if err is nil.
func Abort(err error) {
	if err != nil {
		panic(aborted{err})
	}
}

// Run calls fn and returns its error, or the error that was passed to [Abort], for example after a failed
// read. Other panics become errors too, because they affect only the transaction's queues, which the
// caller discards.
func Run(fn func() error) (err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case aborted:
			err = p.err
		default:
			err = fmt.Errorf("the rules have panicked: %v\n%s", p, debug.Stack())
		}
	}()
	return fn()
}

func reject(code engine.Code, text string) error { return &engine.Error{Code: code, Text: text} }

// AgesFrom returns the earliest time from which the reported age of a message counts. It follows retention,
// so that a corrected clock does not make messages look old or about to expire.
func AgesFrom(now Time, skew engine.Skew) Time { return min(now, max(0, TimeOf(skew.RetainFrom()))) }
