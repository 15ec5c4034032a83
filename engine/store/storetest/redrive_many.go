package storetest

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
)

// mixedQueue makes a queue, standard, with groups or FIFO, that has n messages
// received twice and, behind them in the order of their sends, ten that were
// received once, in groups of their own. They are all visible, and the limit is
// not in force yet.
func mixedQueue(e *env, kind string, n int) (q, dead *engine.Queue) {
	e.t.Helper()
	dead = e.createOfKind(kind, kind+"-dead")
	q = e.createOfKind(kind, kind)

	batch := func(name string, n int) {
		var messages []engine.NewMessage
		for i := range n {
			m := grouped(fmt.Sprint(name, i))
			m.Group = fmt.Sprint(name, i%40)
			if kind == "plain" {
				m.Group = ""
			}
			messages = append(messages, m)
		}
		e.sendAll(q, messages...)
	}

	batch("spent", n)
	for range 2 {
		holdAll(e, q, n, time.Second)
		e.clock.Advance(time.Second)
	}

	// Held while the others are received, so that the order is that of the sends.
	holdAll(e, q, n, time.Minute)
	batch("good", 10)
	holdAll(e, q, 10, time.Minute)
	e.clock.Advance(time.Minute)
	e.drain()
	return q, dead
}

// holdAll receives n available messages with the given timeout.
func holdAll(e *env, q *engine.Queue, n int, timeout time.Duration) {
	e.t.Helper()
	for left := n; left > 0; {
		got := e.receiveFor(q, left, timeout)
		if len(got) == 0 {
			e.t.Fatalf("received nothing, %d messages are left", left)
		}
		left -= len(got)
	}
}

// kinds are the queue disciplines.
var kinds = []string{"plain", "groups", "fifo"}

// testRedriveReceivableBehindManyDeadLetters has more dead letters than one receive moves. The
// messages behind them are still received at once and in order, and the rest
// moves in the background.
func testRedriveReceivableBehindManyDeadLetters(t testing.TB, e *env) {
	const n = 700
	for _, kind := range kinds {
		q, dead := mixedQueue(e, kind, n)
		e.setRedrive(q, dead.Name.Name, 2)

		found := e.receiveRetrying(q, 4, time.Hour)
		e.drain() // and leaves what may be received
		var got []string
		for _, d := range append(found, e.receiveRetrying(q, 10, time.Hour)...) {
			got = append(got, d.Body)
		}
		if kind == "fifo" {
			slices.Sort(got) // each in a group of its own
		}
		if want := []string{"good0", "good1", "good2", "good3", "good4", "good5", "good6", "good7", "good8", "good9"}; !slices.Equal(got, want) {
			t.Fatalf("%s: received %v behind many dead letters, want %v", kind, got, want)
		}

		e.wantReceiveRetrying(q, 10, time.Hour, "")
		e.wantCounts(q, counts{InFlight: 10})
		e.wantCounts(dead, counts{Visible: n})
		e.wantCollectBy(dead, n, n)
	}
}

// testRedriveReceivesGetThrough never sweeps: receives alone move all dead letters and
// return none of them.
func testRedriveReceivesGetThrough(t testing.TB, e *env) {
	const n = 700
	for _, kind := range kinds {
		q, dead := mixedQueue(e, kind, n)
		e.setRedrive(q, dead.Name.Name, 2)
		e.receiveRetrying(q, 10, time.Hour)
		for range n {
			if got := e.receiveRetrying(q, 10, time.Hour); len(got) > 0 {
				t.Fatalf("%s: received %q, which is to move away", kind, bodiesOf(got))
			}
			if e.counts(q).Visible == 0 {
				break
			}
		}
		e.wantCounts(q, counts{InFlight: 10})
		e.wantCounts(dead, counts{Visible: n})
	}
}

// tenExhausted makes a queue with ten messages that were received too often, and five
// good ones, three before them and two behind.
func tenExhausted(e *env, kind string) (q, dead *engine.Queue) {
	e.t.Helper()
	dead = e.createOfKind(kind, kind+"-dead")
	q = e.createOfKind(kind, kind, withRedrive(kind+"-dead", 1))
	send := func(bodies string) {
		if kind == "plain" {
			e.send(q, bodies)
		} else {
			e.sendGrouped(q, bodies)
		}
	}

	send("a1 b1 c1")
	first := e.receiveFor(q, 3, time.Hour)
	send("p1 p2 p3 p4 p5 r1 r2 s1 t1 u1")
	poison := e.receiveFor(q, 10, time.Hour)
	if len(first) != 3 || len(poison) != 10 {
		e.t.Fatalf("received %q and %q, want 3 and 10 messages", bodiesOf(first), bodiesOf(poison))
	}

	send("p6 v1")
	e.release(q, refsOf(first)...)
	e.wantChange(q, engine.RejectStale, 0, refsOf(poison), ok, ok, ok, ok, ok, ok, ok, ok, ok, ok)
	return q, dead
}

// testRedriveTenReleasedAtOnce releases ten messages at once that may not be received any
// more: the next receive returns the good ones, and the ten have moved.
func testRedriveTenReleasedAtOnce(t testing.TB, e *env) {
	for _, kind := range kinds {
		q, dead := tenExhausted(e, kind)

		var got []string
		for _, d := range e.receiveRetrying(q, 10, time.Hour) {
			got = append(got, d.Body)
		}
		slices.Sort(got)
		if want := []string{"a1", "b1", "c1", "p6", "v1"}; !slices.Equal(got, want) {
			t.Fatalf("%s: received %v, want %v", kind, got, want)
		}

		e.wantCounts(q, counts{InFlight: 5})
		e.wantCounts(dead, counts{Visible: 10})
		for body, receives := range e.wantCollectBy(dead, 10, 10) {
			if receives != 2 {
				t.Errorf("%s: dead letter %s has %d receives, want 2", kind, body, receives)
			}
		}
	}
}

// testRedriveTenUnderLoad is the same with many consumers at once.
func testRedriveTenUnderLoad(t testing.TB, e *env) {
	for _, kind := range kinds {
		q, dead := tenExhausted(e, kind)

		var good, bad atomic.Int64
		parallel(t, 8, func(int) error {
			for range 10 {
				r, err := e.store.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 10, Visibility: new(time.Hour)})
				if err != nil {
					return err
				}
				for _, d := range r.Messages {
					good.Add(1)
					if d.Receives > 1 {
						bad.Add(1)
					}
				}
			}
			return nil
		})

		if good.Load() != 5 || bad.Load() != 0 {
			t.Fatalf("%s: %d received, %d of them too often; want the 5 good ones", kind, good.Load(), bad.Load())
		}
		e.wantCounts(q, counts{InFlight: 5})
		e.wantCounts(dead, counts{Visible: 10})
		e.wantCollectBy(dead, 10, 10)
	}
}

// testRedriveRanksByArrival checks that a dead letter ranks behind the target's messages
// even if it is older.
func testRedriveRanksByArrival(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead")
	e.send(q, "old")
	e.clock.Advance(time.Minute)
	e.send(dead, "new")
	e.wantReceiveFor(q, 0, "old")
	e.clock.Advance(time.Minute)
	e.wantReceiveRetrying(q, 10, 0, "")
	e.send(dead, "newest")
	e.wantReceiveFor(dead, 0, "new old newest")
}

// testRedriveChainOfMany dead-letters more messages a second time than one receive moves. Receivable
// messages from the same source follow them.
func testRedriveChainOfMany(t testing.TB, e *env) {
	const (
		n    = 250
		good = 10
	)
	for _, kind := range kinds {
		last := e.createOfKind(kind, kind+"-last")
		middle := e.createOfKind(kind, kind+"-middle")
		q := e.createOfKind(kind, kind, withRedrive(middle.Name.Name, 1))
		var messages []engine.NewMessage
		for i := range n + good {
			m := grouped(fmt.Sprint(i))
			m.Group = fmt.Sprint("g", i)
			if kind == "plain" {
				m.Group = ""
			}
			messages = append(messages, m)
		}

		first := e.clock.Now()
		e.sendAll(q, messages...)
		holdAll(e, q, n+good, 0)
		e.receiveRetrying(q, 1, 0)
		e.wantCounts(middle, counts{Visible: n + good})

		e.clock.Advance(time.Hour)
		holdAll(e, middle, n+good, 0)
		holdAll(e, middle, n, 0)
		e.setRedrive(middle, last.Name.Name, 2)
		got := e.receiveRetrying(middle, 2*good, time.Minute)
		for _, d := range got {
			if d.Source != q.Name || kind != "fifo" && !d.Sent.Equal(first) {
				t.Errorf("%s: %s comes from %v and was sent %v, want %v", kind, d.Body, d.Source, d.Sent, first)
			}
		}
		if len(got) != good {
			t.Errorf("%s: received %d behind many dead letters, want %d", kind, len(got), good)
		}

		e.wantCounts(middle, counts{InFlight: good})
		e.wantCounts(last, counts{Visible: n})
		e.clock.Set(first.Add(defaults().Retention))
		if kind != "fifo" {
			e.wantCounts(last, counts{})
		}
	}
}

// testRedriveBehindManyExpired has many dead letters expire at once by the time of their
// first send: the messages behind them are received at once.
func testRedriveBehindManyExpired(_ testing.TB, e *env) {
	const n = 1500
	q, dead := e.createWithDLQ("q", "dead", withRetention(time.Hour))
	e.sendMany(q, n, func(int) time.Duration { return 0 })
	e.clock.Advance(30 * time.Minute)

	holdAll(e, q, n, 0)
	e.receiveRetrying(q, 1, 0)
	e.wantCounts(dead, counts{Visible: n})

	e.clock.Advance(time.Minute)
	e.send(dead, "good")
	e.clock.Advance(29 * time.Minute)
	e.wantReceiveRetrying(dead, 10, time.Minute, "good")
}
