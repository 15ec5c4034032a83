package rules

import (
	"cmp"
	"fmt"
	"runtime/debug"

	"queues/engine"
)

// Tx is what the queues of one transaction share.
type Tx struct {
	Reader Reader
	// Named adds another queue to the transaction and returns it, settled; nil if there is
	// no such queue. A [View] does not need it.
	Named func(engine.QueueName) (*Queue, error)
	// Numbered is Named for a partition that must exist.
	Numbered func(Number) (*Queue, error)
	Now      Time
	// MayExpire is false while the clock is not trusted.
	MayExpire bool
	Limits    Limits
	Room      Room

	// These count the work done, against the bounds.
	settled, searched, skipped int
	expiredBytes, movedBytes   int64
}

// Room says what the disk can still take.
type Room uint8

// The kinds of room.
const (
	RoomForAll Room = iota
	// RoomToDrain is enough to receive, delete and dead-letter, but not for new messages.
	RoomToDrain
	// RoomToReceive is too little for dead letters, whose originals free no space as they leave.
	RoomToReceive
	// RoomToDelete is too little for the delivery row of a message's first receive.
	RoomToDelete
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
	// ExactExpiry asks for a sweep whenever a message expires. By default one sweep takes
	// those of a second.
	ExactExpiry bool
}

func (l Limits) rows(wanted int) int64 { return int64(min(wanted, cmp.Or(l.ReadRows, maxRead))) }

func (l Limits) moveStep() int { return cmp.Or(l.MoveStep, maxMoved) }

// The other bounds of a transaction, over all its queues and calls. One that is too large
// for the database's timeouts would fail again and again.
const (
	// minStep is what each further queue or receive gets once a bound is used up.
	minStep = 20
	// maxLook bounds the messages that one search looks at.
	maxLook = 2000
	// After maxExpiredBytes each further queue expires one message.
	maxExpiredBytes = 16 << 20
	// maxMoved bounds the dead letters that leave one queue.
	maxMoved = 100
	// After maxMovedBytes no message moves. A small one counts as minMovedBytes. A full disk
	// has the lower bound, since a copy is stored before its original leaves.
	minMovedBytes     = 2 << 10
	maxMovedBytes     = 8 << 20
	maxMovedBytesFull = 1 << 20
	// maxSkipped bounds the dead letters that a receive skips one at a time.
	maxSkipped      = 1000
	maxSkippedInAll = 20_000
	// maxSearched bounds the rows that receives read on their way to visible messages.
	maxSearched = 10_000
)

// step returns how many messages may expire, fall due or be delayed in the next queue.
func (tx *Tx) step() int {
	step := cmp.Or(tx.Limits.Step, maxLook)
	return min(step, max(minStep, 2*step-tx.settled))
}

// skips returns how many dead letters the next receive may skip.
func (tx *Tx) skips() int { return min(maxSkipped, max(minStep, maxSkippedInAll-tx.skipped)) }

// mayMove counts a message against the bytes that may move.
func (tx *Tx) mayMove(m *Message) bool {
	most := int64(maxMovedBytes)
	if tx.Room != RoomForAll {
		most = maxMovedBytesFull
	}
	if tx.movedBytes >= most {
		return false
	}
	tx.movedBytes += max(m.Size, minMovedBytes)
	return true
}

// aborted carries an error through the rules, which can do nothing about it.
type aborted struct{ err error }

// Abort ends the function of [Run] with an error, unless that is nil.
func Abort(err error) {
	if err != nil {
		panic(aborted{err})
	}
}

// Run runs a function that uses queues. It returns the function's error, or that of the
// first read that failed. A panic becomes an error too, since it harms only those queues.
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

func refuse(code engine.Code, text string) error { return &engine.Error{Code: code, Text: text} }
