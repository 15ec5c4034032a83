package engine

import (
	"time"

	"github.com/google/uuid"
)

// MoveID is the identity of one move task.
type MoveID uuid.UUID

// String returns the canonical form, 36 characters.
func (id MoveID) String() string { return uuid.UUID(id).String() }

// MoveStatus is the state of a move task.
type MoveStatus uint8

// The statuses. A task is active in the first two.
const (
	MoveRunning MoveStatus = iota
	MoveCancelling
	MoveCompleted
	MoveFailed
	MoveCancelled
)

// MoveFailure says why a task failed.
type MoveFailure uint8

// The failures.
const (
	// NoFailure: the task has not failed.
	NoFailure MoveFailure = iota
	// TargetGone: the target does not exist any more, or not as a queue of the
	// source's kind.
	TargetGone
	// SourceUnknown: a message should return to its source queue but has none.
	SourceUnknown
	// TooLarge: a message's body does not fit its target; see [Queue.TakesMoved].
	TooLarge
)

// TakesMoved reports whether a move task may bring the queue a message with that large
// body, nil for none. Other messages move whatever their size: SQS could have sent them,
// and a store cannot measure them once they are encrypted.
func (q *Queue) TakesMoved(body *LargeBody) bool {
	return body == nil || q.MaxSize() == 0 || body.Bytes <= q.MaxSize()
}

// MoveTask is a snapshot of a task that moves messages between queues.
type MoveTask struct {
	ID     MoveID
	Source QueueName
	// Target is where all messages go; nil to send each where it came from.
	Target *QueueName
	// Rate bounds the messages moved in a second; zero for no limit.
	Rate    int
	Status  MoveStatus
	Failure MoveFailure
	// Moved counts the messages moved so far, ToMove those that were visible at
	// the start.
	Moved, ToMove int64
	Started       time.Time
}

// ListSourcesParams choose a page of the queues that redrive to a target.
type ListSourcesParams struct {
	Target QueueName
	// After is the last name of the previous page; empty for the first page.
	After string
	// Limit is the size of the page, at least 1.
	Limit int
}

// StartMoveParams describe a new move task.
type StartMoveParams struct {
	Source QueueID
	// Target as in [MoveTask].
	Target *QueueName
	// Rate as in [MoveTask].
	Rate int
}

// CancelMoveParams name a move task.
type CancelMoveParams struct {
	Source QueueID
	Task   MoveID
}

// ListMovesParams choose move tasks.
type ListMovesParams struct {
	Source QueueID
	// Limit is at least 1.
	Limit int
}
