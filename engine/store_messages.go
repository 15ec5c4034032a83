package engine

import "time"

// SendParams are messages for one queue.
type SendParams struct {
	Queue    QueueID
	Messages []NewMessage
	Limits   ByteLimits
	// Record, unless nil, is stored in the same commit, as by PutRecord.
	Record *Record
	// Probe stores nothing. The result for a message that is no duplicate is then zero.
	Probe bool
}

// ReceiveParams describe one receive.
type ReceiveParams struct {
	Queue QueueID
	// Max is the most messages to return, at least 1. A receive that is repeated by
	// its AttemptID returns what the first one did, even if that is more.
	Max int
	// Visibility hides the messages for this long; nil means the queue's
	// timeout. Zero leaves them visible, though received.
	Visibility *time.Duration
	// InFlightLimit bounds the messages of the queue in flight; at most as many
	// are returned as there is room for. Zero for no limit.
	InFlightLimit int64
	// AttemptID makes the receive repeatable, on FIFO queues only; empty for
	// none.
	AttemptID string
	// NoRedrive returns messages that are over their receive limit instead of moving
	// them, on FIFO queues only. Other receives and Sweep may still move them.
	NoRedrive bool
	// Unreadable lists data keys in ascending order. The receive passes their messages
	// by, and on a FIFO queue those behind them in their groups. They count no receive,
	// stay visible in Counts and Peek, and expire and move as usual. A receive that does
	// not list their key gets them: on a standard queue in their old place, unless very
	// many come back at once. Passing by is bounded work whose progress is kept, so a
	// backlog of such messages does not slow every receive. An attempt with such a
	// message is not repeated.
	Unreadable []KeyID
	// Receiver limits the memory for the messages; nil for no limit.
	Receiver Receiver
	// Carrier says how the engine hands over large bodies; stores ignore it.
	Carrier Carrier
	// Wait is how long the engine waits for a first message; stores ignore it.
	Wait time.Duration
}

// Receiver is the recipient of a receive's messages.
type Receiver interface {
	// Take reserves bytes from a shared memory budget and reports whether it could.
	// A store calls it with the messages' size before reading them. On false it
	// undoes the claim and fails with Overloaded. If the context ended, Take may be
	// called after Receive has returned.
	//
	// A fixed budget in ReceiveParams would have to be reserved before the sizes
	// are known, so receives of small messages would block each other.
	Take(bytes int64) bool
	// Waiting is called with true when the receive starts to wait, and with false
	// when it resumes. Stores do not call it.
	Waiting(waits bool)
}

// ReceiveResult is what a receive claimed.
type ReceiveResult struct {
	Messages []Delivery
	// More is true when further messages could be received right now, and when
	// the receive gave up before it had looked at everything.
	More bool
	// Limited is true when messages were there but the in-flight limit left no
	// room for any.
	Limited bool
	// PassedBy is set in a result without messages, More or Limited: it is a key of
	// Unreadable without which the receive would have returned a message. Zero for none.
	PassedBy KeyID
	// KeyError says what is wrong with that key. The layer that encrypts sets it.
	KeyError error
	// Short is true when the receive could not wait, because too many do. The engine
	// sets it.
	Short bool
	// Sweep is true when the receive has left work that a Sweep could do at once.
	Sweep bool
	// NextDue is a lower bound of when the next delayed or in-flight message of
	// the queue falls due, later than the receive itself; zero when there is
	// none. It is set when fewer than Max messages were returned.
	NextDue time.Time
}

// StaleRule says how to treat a reference whose message has been received
// again.
type StaleRule uint8

// The stale rules.
const (
	// StaleFails refuses with StaleReceipt.
	StaleFails StaleRule = iota
	// StaleActs treats the message as if the reference were the latest.
	StaleActs
)

// AcknowledgeParams name deliveries to remove.
type AcknowledgeParams struct {
	Queue QueueID
	Refs  []Ref
	Stale StaleRule
	// RefuseExpired refuses with ExpiredReceipt once the deadline has passed,
	// the current one if it was changed.
	RefuseExpired bool
	// By and Filtered are those of [SettleParams]; stores ignore them.
	By       string
	Filtered bool
}

// Change is a new deadline for one delivery.
type Change struct {
	Ref Ref
	// Timeout counts from the commit; zero frees the message.
	Timeout time.Duration
}

// ChangeVisibilityParams are new deadlines for deliveries of one queue.
type ChangeVisibilityParams struct {
	Queue   QueueID
	Changes []Change
	Stale   StaleRule
	// RefuseExpired as for AcknowledgeParams.
	RefuseExpired bool
	// MaxTotal refuses with VisibilityLimit a deadline later than this after
	// the message's last receive. Zero for no limit.
	MaxTotal time.Duration
}
