package consumer

import (
	"context"
	"time"

	"queues/engine"
)

// Target is the other side of a consumer: an endpoint, or the workers of a function.
type Target interface {
	// Reserve blocks until the other side can take a batch, or the context ends. The
	// slot outlives the context.
	Reserve(ctx context.Context) (Slot, error)
}

// Slot is room for one batch. Its holder calls exactly one method, once.
type Slot interface {
	// Deliver hands the batch over and waits for the answer. Keeping to the batch's
	// deadline is up to the target. The context ends shortly before the claim does, or
	// when the server stops waiting; Deliver must return then.
	Deliver(ctx context.Context, b Batch) Result
	// Cancel gives the slot back unused.
	Cancel()
}

// Staffed is a [Target] whose workers connect to one node. Its consumer has a lease of
// its own, and holds it only while there are workers.
type Staffed interface {
	// Staff returns how many workers there are, waiting or busy, and a channel that is
	// closed once that has changed from or to zero.
	Staff() (workers int, changed <-chan struct{})
}

// Batch is what one delivery hands over. It is never empty.
type Batch struct {
	// ID is a UUID, new for every delivery.
	ID       string
	Queue    *engine.Queue
	Messages []engine.Delivery
	// Sent is now, and Deadline is when the answer is due, both by the engine's clock.
	Sent, Deadline time.Time
	// Backlog has the queue's counts, up to a second old. See [Settings].Backlog.
	Backlog engine.Counts
	// Test marks a batch whose one message is made up and in no queue.
	Test bool
}

// ResultKind says how a delivery ended.
type ResultKind string

// The kinds of result. Failed, TimedOut and Crashed count a receive. Unreached,
// Throttled and Gone undo the claim.
const (
	// Answered: the other side has dealt with the batch; see [Result].Outcomes.
	Answered ResultKind = "answered"
	// Failed: it reported an error, or its answer makes no sense.
	Failed   ResultKind = "failed"
	TimedOut ResultKind = "timed_out"
	// Crashed: it went away with the batch.
	Crashed ResultKind = "crashed"
	// Unreached: nobody saw the batch.
	Unreached ResultKind = "unreached"
	// Throttled: it asks for less.
	Throttled ResultKind = "throttled"
	// Gone: it wants no more. The consumer pauses.
	Gone ResultKind = "gone"
)

// Result is what came of a delivery.
type Result struct {
	Kind ResultKind
	// Outcomes say what to do with single messages, whatever the kind. One that is not
	// listed follows the kind: if that is Answered it is acknowledged, unless an earlier
	// message of its FIFO group is retried.
	Outcomes map[engine.MessageID]Outcome
	// RetryAfter is how long the other side wants to be left alone; zero if it did not say.
	RetryAfter time.Duration
	// Status is the HTTP status; zero for none.
	Status int
	// Text names the mistake in words. It has no message body, handle or secret, unless
	// Quoted is set.
	Text string
	// Quoted marks a Text in the other side's own words, which is never logged.
	Quoted bool
	// Settled, unless nil, is told what became of the batch. It must not block.
	Settled func(Record)
}

// Action is what to do with one message.
type Action uint8

// The actions.
const (
	Ack Action = iota
	Retry
	// DeadLetter moves the message to the dead-letter queue. Without one it is Retry.
	DeadLetter
	// Defer leaves the message in flight, for the other side to settle by its handle.
	Defer
	// Undo gives back a message that nobody has seen. It costs no receive.
	Undo
)

// Outcome is the answer for one message.
type Outcome struct {
	Action Action
	// Delay is how long Retry and Defer hide the message, at most [MaxDelay]. Nil leaves
	// a retry to the settings, and defers for the queue's visibility timeout.
	Delay *time.Duration
}
