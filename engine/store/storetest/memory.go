package storetest

import (
	"strings"
	"testing"

	"queues/engine"
)

// receiver has a memory budget, and counts what it was asked for.
type receiver struct {
	has   int64
	asked int64
}

func (r *receiver) Take(bytes int64) bool {
	r.asked += bytes
	if bytes > r.has {
		return false
	}
	r.has -= bytes
	return true
}

func (*receiver) Waiting(bool) {}

// Messages that do not fit the consumer's memory stay unreceived.
func testReceiveMemory(t testing.TB, e *env) {
	const (
		n    = 13
		size = 10_000
		head = 1000
	)
	q := e.create("q")
	if _, err := e.store.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: n, Receiver: &receiver{}}); err != nil {
		t.Errorf("Receive from an empty queue without memory: %v", err)
	}

	for range n {
		e.send(q, strings.Repeat("x", size))
	}

	for range 4 { // after three receives a message would be behind the others
		r := &receiver{has: n*size - 1}
		if _, err := e.store.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: n, Receiver: r}); engine.ErrorCode(err) != engine.Overloaded {
			t.Errorf("Receive without memory = %v, want Overloaded", err)
		}
		if r.asked < n*size || r.asked > n*(size+head) {
			t.Errorf("Receive reserved %d bytes for %d bodies of %d, want %d to %d", r.asked, n, size, n*size, n*(size+head))
		}
	}
	e.wantCounts(q, counts{Visible: n})

	r, err := e.store.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: n, Receiver: &receiver{has: n * (size + head)}})
	if err != nil || len(r.Messages) != n {
		t.Fatalf("Receive with memory returned %d messages, %v; want %d", len(r.Messages), err, n)
	}
	for _, m := range r.Messages {
		if m.Receives != 1 {
			t.Errorf("received %d times, want once", m.Receives)
		}
	}
}
