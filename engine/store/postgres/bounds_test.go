//go:build postgres

package postgres

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store"
)

// The bounds of package rules: on the messages settled in one transaction, and
// on the rows between two fresh messages.
const (
	settleStep = 2000
	freshGap   = 10_000
)

func (mn *manualNode) configure(q *store.Entry, change func(*engine.Queue)) {
	mn.t.Helper()
	_, err := mn.UpdateQueue(mn.t.Context(), engine.UpdateQueueParams{
		Queue: q.ID,
		Change: func(q *engine.Queue) error {
			change(q)
			return nil
		},
	})
	mn.wantOK(err)
}

// wantDrained receives and deletes until the store says that there is no more.
func (mn *manualNode) wantDrained(q *store.Entry, want int) {
	mn.t.Helper()
	got := 0
	last := map[string]uint64{}
	for range 100 {
		r := mn.receive(q, 1000, time.Hour)
		got += len(r.Messages)
		if len(r.Messages) == 0 && !r.More {
			mn.wantOK(Check(mn.t.Context(), mn.o))
			if got != want {
				mn.t.Fatalf("received %d messages, want %d", got, want)
			}
			return
		}

		p := engine.AcknowledgeParams{Queue: q.ID}
		for _, d := range r.Messages {
			if d.Sequence <= last[d.Group] {
				mn.t.Fatalf("message %d comes after %d, want ascending sequence numbers in a group", d.Sequence, last[d.Group])
			}
			last[d.Group] = d.Sequence
			p.Refs = append(p.Refs, d.Ref)
		}
		if len(p.Refs) > 0 {
			_, err := mn.Acknowledge(mn.t.Context(), p)
			mn.wantOK(err)
		}
	}
	mn.t.Fatalf("100 receives returned %d messages and did not drain the queue, want %d messages", got, want)
}

func TestBoundsLeaveWorkForLater(t *testing.T) {
	// A change of settings and a receive do one step each.
	const many = 2*settleStep + 100
	delay := func(d time.Duration) func(*engine.Queue) { return func(q *engine.Queue) { q.Delay = d } }
	fill := func(b *manualNode, q *store.Entry) {
		b.fill(q, 100, nil)
		b.repeat(q, many-100, engine.Message{Body: "m", Group: "g"}, nil)
	}

	expired := func(b *manualNode, q *store.Entry) {
		fill(b, q)
		b.time.Advance(time.Minute)
		b.repeat(q, 3, engine.Message{Body: "young", Group: "g"}, nil)
		b.time.Advance(q.Retention - time.Minute)
		b.configure(q, func(q *engine.Queue) { q.Retention *= 2 }) // brings nothing back
		b.wantDrained(q, 3)
	}

	due := func(b *manualNode, q *store.Entry) {
		b.configure(q, delay(time.Minute))
		fill(b, q)
		b.time.Advance(time.Minute)
		b.wantDrained(q, many)
	}

	delayed := func(b *manualNode, q *store.Entry) {
		fill(b, q)
		b.configure(q, delay(time.Minute))
		b.wantDrained(q, 0)
		b.configure(q, delay(0))
		b.wantDrained(q, many)
	}

	for name, test := range map[string]func(*manualNode, *store.Entry){
		"expired":      expired,
		"expired.fifo": expired,
		"due":          due,
		"due.fifo":     due,
		"delayed.fifo": delayed,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newManualNode(t)
			test(b, b.create(name))
		})
	}
}

func TestBoundsOfAGapHoldForAllReceivesTogether(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	q := b.create("q")
	m := engine.Message{Body: "m"}
	b.repeat(q, 1, m, nil)
	b.repeat(q, freshGap+2500, m, new(time.Minute))
	b.repeat(q, 1, m, nil)
	for i, r := range b.receiveTogether(q, q, q, q) {
		if (len(r.Messages) == 1) != (i == 0) || !r.More {
			t.Fatalf("receive %d: %d messages, more: %t; want one message from the first receive only, and More from all", i, len(r.Messages), r.More)
		}
	}
	b.wantDrained(q, 1)
}

func TestBoundsBehindExpiredMessagesHoldForAllReceivesTogether(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	q := b.create("q", keepFor(time.Minute))
	m := engine.Message{Body: "m"}
	b.repeat(q, settleStep+1, m, nil)
	b.time.Advance(time.Second)
	b.repeat(q, 500, m, new(time.Hour))
	b.repeat(q, 30, m, nil)

	b.time.Advance(time.Minute - time.Second)
	if _, rows := b.traffic(func() { b.receiveTogether(slices.Repeat([]*store.Entry{q}, 30)...) }); rows > 3*settleStep {
		t.Errorf("the transaction has read %d rows, want at most %d", rows, 3*settleStep)
	}
	b.wantRows(30, "deliveries where receives = 1")
}

// A transaction that is too large for its timeout would fail again and again.
func TestBoundsHoldForAllQueuesTogether(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	var queues []*store.Entry
	for i := range 4 {
		queues = append(queues, b.create(fmt.Sprint(i), keepFor(time.Minute)))
		b.repeat(queues[i], settleStep, engine.Message{Body: "m"}, nil)
	}

	b.time.Advance(time.Minute)
	for _, r := range b.receiveTogether(queues...) {
		if len(r.Messages) > 0 {
			t.Errorf("Receive returned %d expired messages, want none", len(r.Messages))
		}
	}
	if left := b.sql.count("messages"); left < settleStep {
		t.Errorf("one transaction has left only %d messages, want at least %d", left, settleStep)
	}

	b.sweepAll()
	b.wantRows(0, "messages")
}

func TestBoundsCountBytes(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	dead := b.create("dead")
	queues := []*store.Entry{b.create("a", redriveTo(dead, 1)), b.create("b", redriveTo(dead, 1))}
	large := engine.Message{Body: strings.Repeat("m", 1<<20)}
	for _, q := range queues {
		b.repeat(q, 5, large, nil)
		b.receive(q, 5, 0)
	}
	b.receiveTogether(queues...)
	if moved := b.sql.count("messages where origin is not null"); moved != 8 {
		t.Errorf("one transaction has moved %d MiB, want 8", moved)
	}
	b.sweepAll()
	b.wantRows(10, "messages where origin is not null")

	b.repeat(dead, 8, large, nil)
	b.time.Advance(dead.Retention)
	if r := b.receive(dead, 1, 0); len(r.Messages) > 0 {
		t.Errorf("Receive returned %d expired messages, want none", len(r.Messages))
	}
	b.wantRows(2, "messages")
	b.sweepAll()
	b.wantRows(0, "messages")
}

func TestBoundsOfDeadLettersHoldForAllReceivesTogether(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	q := b.create("q", redriveTo(b.create("dead"), 1))
	p := engine.SendParams{Queue: q.ID}
	for i := range 1000 {
		p.Messages = append(p.Messages, engine.NewMessage{Message: engine.Message{Body: "m", Group: fmt.Sprint(i % 500)}})
	}
	_, err := b.Send(t.Context(), p)
	b.wantOK(err)
	b.receive(q, 1000, 0)

	if r := b.receiveTogether(slices.Repeat([]*store.Entry{q}, 250)...); r[0].More || !r[249].More {
		t.Errorf("the first and last Receive = %+v and %+v, want More only from the last", r[0], r[249])
	}

	b.sweepAll()
	b.wantRows(1000, "messages where origin is not null")
}
