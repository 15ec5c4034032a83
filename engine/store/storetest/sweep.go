package storetest

import (
	"testing"
	"time"

	"queues/engine"
)

func sweepTests() []test {
	return []test{
		{"NothingToDo", testSweepNothingToDo},
		{"Next", testSweepNext},
		{"FollowingNext", testSweepFollowingNext},
		{"GarbageOfDeletedQueues", testSweepGarbageOfDeletedQueues},
		{"HasNoVisibleEffect", testSweepHasNoVisibleEffect},
	}
}

func testSweepNothingToDo(t testing.TB, e *env) {
	if r := e.drain(); !r.Next.IsZero() {
		t.Errorf("an empty store wants to sweep at %v", r.Next)
	}
	e.create("q")
	if r := e.drain(); !r.Next.IsZero() {
		t.Errorf("an empty queue wants to be swept at %v", r.Next)
	}
}

// wantNextSweep checks that the next sweep is in the future, but no more than the given duration away.
func wantNextSweep(e *env, in time.Duration) {
	e.t.Helper()
	r := e.drain()
	now := e.clock.Now()
	want := now.Add(in)
	if r.Next.IsZero() || r.Next.After(want) || !r.Next.After(now) {
		e.t.Fatalf("Sweep returned Next %v, want after %v and no later than %v", r.Next, now, want)
	}
}

func testSweepNext(_ testing.TB, e *env) {
	q := e.create("q")
	other := e.create("other")
	e.sendLater(q, time.Hour, "a")
	wantNextSweep(e, time.Hour)

	e.sendLater(other, time.Minute, "b")
	wantNextSweep(e, time.Minute)

	e.send(q, "c")
	d := e.wantReceiveOnly(q, "c")
	wantNextSweep(e, 30*time.Second)

	e.wantChange(q, engine.RejectStale, time.Second, []engine.Ref{d.Ref}, ok)
	wantNextSweep(e, time.Second)

	e.clock.Advance(time.Second)
	wantNextSweep(e, 59*time.Second)

	e.delete(other)
	wantNextSweep(e, time.Hour-time.Second)
}

// testSweepFollowingNext goes from one announced time to the next: everything must
// happen on time without any other call.
func testSweepFollowingNext(t testing.TB, e *env) {
	q := e.create("q", withRetention(time.Hour))
	start := e.clock.Now()
	e.send(q, "a b")
	for i := range 20 {
		e.sendLater(q, time.Duration(i)*time.Minute, "x")
	}
	e.receiveFor(q, 1, 30*time.Minute)
	e.log.take()

	ready := 0
	for range maxSweeps {
		r, err := e.store.Sweep(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		ready += e.log.take()[q.ID].Ready
		if r.More {
			continue
		}
		if r.Next.IsZero() {
			break
		}
		if !r.Next.After(e.clock.Now()) {
			t.Fatalf("Sweep at %v returned no More and Next %v, want a later time", e.clock.Now(), r.Next)
		}
		e.clock.Set(r.Next)
	}

	if ready < 20 {
		t.Errorf("the sweeps reported %d messages, want 20", ready)
	}
	if now := e.clock.Now(); now.Before(start.Add(time.Hour)) {
		t.Errorf("the sweeps ended %v after the start with messages left to expire", now.Sub(start))
	}
	if c := e.countsNow(q); c != (engine.Counts{}) {
		t.Errorf("the sweeps left %+v, want no messages", c)
	}
}

func testSweepGarbageOfDeletedQueues(t testing.TB, e *env) {
	for range 5 {
		q := e.create("q")
		e.sendMany(q, 700, func(i int) time.Duration { return time.Duration(i%2) * time.Hour })
		e.receiveFor(q, 200, time.Hour)
		e.purge(q)
		e.sendMany(q, 700, func(int) time.Duration { return 0 })
		e.delete(q)
		if _, err := e.store.Sweep(t.Context()); err != nil {
			t.Fatal(err)
		}
	}

	q := e.create("q")
	e.send(q, "a")
	e.drain()
	e.wantReceiveOnly(q, "a")

	e.delete(q)
	if r := e.drain(); !r.Next.IsZero() {
		t.Errorf("nothing is left and the next sweep is at %v, want the zero time", r.Next)
	}
}

func testSweepHasNoVisibleEffect(_ testing.TB, e *env) {
	q := e.create("q")
	held := fillStates(e, q)
	for range 3 {
		e.drain()
	}
	e.wantCounts(q, counts{Visible: 3, InFlight: 3, Delayed: 3})
	e.wantAck(q, engine.RejectStale, refsOf(held), ok, ok, ok)
	e.clock.Advance(time.Hour)
	e.drain()
	e.wantCounts(q, counts{Visible: 6})
	e.wantReceive(q, "d e f g h i")
}
