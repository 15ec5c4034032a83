package storetest

import (
	"testing"
	"time"

	"queues/engine"
)

func receiveTests() []test {
	return []test{
		{"Empty", testReceiveEmpty},
		{"Fields", testReceiveFields},
		{"Refs", testReceiveRefs},
		{"TimeoutZero", testReceiveTimeoutZero},
		{"MaxAndMore", testReceiveMaxAndMore},
		{"MoreWithTimeoutZero", testReceiveMoreWithTimeoutZero},
		{"NextDue", testReceiveNextDue},
		{"NextDueOfAQuietQueue", testReceiveNextDueOfAQuietQueue},
		{"Memory", testReceiveMemory},
		{"InFlightLimit", testReceiveInFlightLimit},
		{"InFlightLimitCapacity", testReceiveInFlightLimitCapacity},
		{"InFlightLimitTimeoutZero", testReceiveInFlightLimitTimeoutZero},
		{"InFlightLimitCountsHiddenAgain", testReceiveInFlightLimitCountsHiddenAgain},
	}
}

func testReceiveEmpty(t testing.TB, e *env) {
	q := e.create("q")
	r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 10, InFlightLimit: 5, Wait: 20 * time.Second})
	wantEqual(t, "len(Messages) of Receive from an empty queue", len(r.Messages), 0)
	wantEqual(t, "More of Receive from an empty queue", r.More, false)
	wantEqual(t, "Limited of Receive from an empty queue", r.Limited, false)
	wantTime(t, "NextDue of Receive from an empty queue", r.NextDue, time.Time{})
	e.send(e.create("other"), "x")
	if got := e.receive(q, 10); len(got) != 0 {
		t.Errorf("received %q of another queue", bodiesOf(got))
	}
}

func testReceiveFields(t testing.TB, e *env) {
	q := e.create("q", withTimeout(10*time.Second))
	e.send(q, "a")
	sent := e.clock.Now()
	e.clock.Advance(5 * time.Second)
	first := e.clock.Now()

	for n, timeout := range []time.Duration{10 * time.Second, time.Second, 0, 12 * time.Hour, time.Millisecond} {
		var d engine.Delivery
		if timeout == 10*time.Second {
			d = e.wantReceiveOnly(q, "a")
		} else {
			d = e.wantReceiveFor(q, timeout, "a")[0]
		}

		if !d.Sent.Equal(sent) || !d.FirstReceived.Equal(first) || d.Receives != n+1 {
			t.Errorf("receive %d: sent %v, first received %v, %d receives; want %v, %v, %d",
				n+1, d.Sent, d.FirstReceived, d.Receives, sent, first, n+1)
		}
		if want := e.clock.Now().Add(timeout); !d.Deadline.Equal(want) {
			t.Errorf("receive %d: the deadline is %v, want %v", n+1, d.Deadline, want)
		}
		if d.Source != (engine.QueueName{}) || d.Handle != "" {
			t.Errorf("receive %d: source %v, handle %q; want neither", n+1, d.Source, d.Handle)
		}
		e.clock.Advance(timeout)
	}
}

func testReceiveRefs(t testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b c")

	seen := make(map[engine.Ref]bool)
	for range 5 {
		for _, d := range e.receiveFor(q, 10, 0) {
			if len(d.Ref) == 0 || len(d.Ref) > engine.MaxRefBytes {
				t.Errorf("a reference has %d bytes, want 1 to %d", len(d.Ref), engine.MaxRefBytes)
			}
			if seen[d.Ref] {
				t.Errorf("the reference %q was given twice", d.Ref)
			}
			seen[d.Ref] = true
		}
	}

	if len(seen) != 15 {
		t.Errorf("5 receives of 3 messages gave %d references, want 15", len(seen))
	}
}

func testReceiveTimeoutZero(t testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	first := e.wantReceiveFor(q, 0, "a b")
	e.wantCounts(q, counts{Visible: 2})

	second := e.wantReceiveFor(q, 0, "a b")
	if second[0].Receives != 2 || first[0].Ref == second[0].Ref {
		t.Errorf("the second receive: %d receives, reference equal: %v; want 2 and a new reference", second[0].Receives, first[0].Ref == second[0].Ref)
	}

	stale := int(engine.StaleReceipt)
	e.wantAck(q, engine.RejectStale, refsOf(first), stale, stale)
	e.wantAck(q, engine.RejectStale, refsOf(second), ok, ok)
	e.wantCounts(q, counts{})
}

func testReceiveMaxAndMore(t testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b c d e")
	e.sendLater(q, time.Minute, "later")

	for _, tc := range []struct {
		max  int
		want string
		more bool
	}{{1, "a", true}, {2, "b c", true}, {2, "d e", false}, {1, "", false}} {
		r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: tc.max})
		if got := bodiesOf(r.Messages); got != tc.want || r.More != tc.more || r.Limited {
			t.Fatalf("max %d gave %q, more %v, limited %v; want %q, more %v", tc.max, got, r.More, r.Limited, tc.want, tc.more)
		}
	}

	e.clock.Advance(30 * time.Second)
	r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 4})
	if bodiesOf(r.Messages) != "a b c d" || !r.More {
		t.Fatalf("Receive after the timeout = %q, more %v; want a b c d and more", bodiesOf(r.Messages), r.More)
	}
	e.wantReceive(q, "e")
}

func testReceiveMoreWithTimeoutZero(t testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b c")
	zero := time.Duration(0)
	r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 2, Visibility: &zero})
	if bodiesOf(r.Messages) != "a b" || !r.More {
		t.Fatalf("received %q, more %v; want a b and more", bodiesOf(r.Messages), r.More)
	}
}

// wantNextDue checks that a receive is empty, and that its NextDue is in the future but no more than the
// given duration away.
func wantNextDue(e *env, q *engine.Queue, in time.Duration) {
	e.t.Helper()
	r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 10})
	if len(r.Messages) != 0 {
		e.t.Fatalf("received %q, want nothing", bodiesOf(r.Messages))
	}
	now := e.clock.Now()
	want := now.Add(in)
	if r.NextDue.IsZero() || r.NextDue.After(want) || !r.NextDue.After(now) {
		e.t.Fatalf("NextDue = %v, want after %v and no later than %v", r.NextDue, now, want)
	}
}

func testReceiveNextDue(t testing.TB, e *env) {
	q := e.create("q")
	e.sendLater(q, 50*time.Second, "later")
	wantNextDue(e, q, 50*time.Second)

	e.send(q, "a b")
	if r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 10}); r.NextDue.IsZero() || r.NextDue.After(e.clock.Now().Add(30*time.Second)) {
		t.Errorf("a receive of fewer than asked gave NextDue %v, want a time within 30s", r.NextDue)
	}
	wantNextDue(e, q, 30*time.Second)
	e.clock.Advance(29 * time.Second)
	wantNextDue(e, q, time.Second)

	e.clock.Advance(time.Second)
	got := e.wantReceive(q, "a b")
	wantNextDue(e, q, 20*time.Second)

	e.wantChange(q, engine.RejectStale, 5*time.Second, refsOf(got[1:]), ok)
	wantNextDue(e, q, 5*time.Second)
	e.wantChange(q, engine.RejectStale, time.Hour, refsOf(got), ok, ok)
	wantNextDue(e, q, 20*time.Second)

	e.clock.Advance(20 * time.Second)
	later := e.wantReceive(q, "later")
	wantNextDue(e, q, 30*time.Second)
	e.wantAck(q, engine.RejectStale, refsOf(later), ok)
	wantNextDue(e, q, time.Hour-20*time.Second)
}

func testReceiveNextDueOfAQuietQueue(t testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a")
	e.sendLater(q, time.Second, "b")
	refs := refsOf(e.wantReceive(q, "a"))
	e.clock.Advance(time.Second)
	refs = append(refs, refsOf(e.wantReceive(q, "b"))...)
	e.wantAck(q, engine.RejectStale, refs, ok, ok)
	r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 1})
	if !r.NextDue.IsZero() {
		t.Errorf("nothing is hidden, NextDue is %v; want the zero time", r.NextDue)
	}
}
