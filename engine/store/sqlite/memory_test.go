package sqlite

import (
	"testing"
	"time"

	"github.com/mattn/go-sqlite3"

	"queues/engine"
)

// receiver is asked for memory for messages.
type receiver func(bytes int64) bool

func (r receiver) Take(bytes int64) bool { return r(bytes) }

func (receiver) Waiting(bool) {}

// TestNoWayBack fails the undo of a receive that had no memory. The error must
// not claim that nothing happened.
func TestNoWayBack(t *testing.T) {
	t.Parallel()
	f := &faults{}
	s := open(t, withFaults(f))
	q := s.create("q")
	s.send(q, 3)
	const held = time.Minute
	receive := func(r engine.Receiver) (engine.ReceiveResult, error) {
		return s.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 10, Visibility: new(held), Receiver: r})
	}
	_, err := receive(receiver(func(int64) bool {
		f.arm("commit", sqlite3.Error{Code: sqlite3.ErrIoErr}) // the claim has committed
		return false
	}))
	if engine.ErrorCode(err) != engine.OutcomeUnknown {
		t.Errorf("a receive whose messages stay hidden gave %v, want OutcomeUnknown", err)
	}
	f.arm("", nil)
	if r, err := receive(nil); err != nil || len(r.Messages) > 0 {
		t.Fatalf("before the deadline: %d messages, %v; want none", len(r.Messages), err)
	}
	s.clock.advance(held)
	r, err := receive(nil)
	if err != nil || len(r.Messages) != 3 || r.Messages[0].Receives != 2 {
		t.Errorf("after the deadline: %+v, %v; want 3 messages, received twice", r.Messages, err)
	}
}
