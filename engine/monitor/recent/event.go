package recent

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
)

// Kind says what happened to a message.
type Kind string

// The kinds of events.
const (
	Sent         Kind = "sent"
	Deduplicated Kind = "deduplicated"
	Received     Kind = "received"
	Released     Kind = "released"
	Deleted      Kind = "deleted"
)

// These kinds are used only to determine a message's outcome, and never appear in a [Page].
const (
	// edited is a removal or a move of the message with the event's sequence number.
	edited Kind = "edited"
	// seenAsDeadLetter says that the message with the event's ID was found in another queue.
	seenAsDeadLetter Kind = "seen as a dead letter"
)

// Event records one operation on one message. It is immutable once added to the ring.
type Event struct {
	Kind Kind
	At   time.Time
	// Receives is the receive count of a delivery.
	Receives int

	// order is a logical timestamp that sorts causes before their effects. begun is the logical time at
	// which the store call began.
	order    uint64
	begun    uint64
	ref      engine.Ref
	id       engine.MessageID
	sequence uint64
	// sent is when the message was sent.
	sent time.Time
	meta []byte
	body string
	// isClaim marks a receive that is counted only once its message has reached the handler; see [claimant].
	isClaim bool
	// outcome is nil unless the message has left its queue.
	outcome *Outcome
}

func (e *Event) bytes() int { return len(e.meta) + len(e.body) }

// withMessage returns the event with a deep copy of m, so that the event does not retain the request's buffer.
// For a large body it keeps only the size and digest.
func (e Event) withMessage(m *engine.Message) Event {
	if m.Large != nil {
		large := *m.Large
		copied := *m
		large.Secret = ""
		copied.Large = &large
		m = &copied
	}

	e.id = m.ID
	e.meta = codec.EncodeMessage(m)
	e.body = strings.Clone(m.Body)
	return e
}

// withoutMessage returns the event without message content. The test bench still counts it, but
// [Store.List] ignores it.
func (e Event) withoutMessage() Event {
	return Event{Kind: e.Kind, At: e.At, Receives: e.Receives, order: e.order, ref: e.ref, isClaim: e.isClaim}
}

// Message returns the event's message, or false if the content is not known. See [Page.InOrder].
func (e Event) Message() (engine.Message, bool) {
	m, err := codec.DecodeMessage(e.meta)
	if err != nil {
		return engine.Message{}, false
	}

	m.Body = e.body
	return m, true
}

// Counts are the totals of a queue's events, including the Dropped events that were evicted from the ring.
type Counts struct {
	Sent     int64
	Received int64
	Deleted  int64
	Dropped  int64
}

// Cursor is a position in a queue's events. The zero value is the beginning.
type Cursor struct {
	log  *log
	next int64
}

// Page is a part of a queue's events.
type Page struct {
	Counts
	Events []Event
	Next   Cursor
	// Restarted is true if the page starts from the beginning, because the cursor was zero or the queue
	// was reset.
	Restarted bool
}

// InOrder sorts the page's events in place into causal order, such as send, receive, delete, and returns
// them. It copies the message content into each delete event from the matching receive event, if the page
// has that event.
func (p Page) InOrder() []Event {
	slices.SortStableFunc(p.Events, func(a, b Event) int { return cmp.Compare(a.order, b.order) })

	receives := map[engine.Ref]*Event{}
	for i := range p.Events {
		e := &p.Events[i]
		if e.Kind == Received {
			receives[e.ref] = e
			continue
		}
		if r := receives[e.ref]; r != nil {
			e.meta = r.meta
			e.body = r.body
			e.Receives = r.Receives
		}
	}
	return p.Events
}
