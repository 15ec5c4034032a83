package storetest

import (
	"testing"
	"time"

	"queues/engine"
)

func countsTests() []test {
	return []test{
		{"Partition", testCountsPartition},
		{"FollowEveryStep", testCountsFollowEveryStep},
		{"WithoutASweep", testCountsWithoutASweep},
		{"Oldest", testCountsOldest},
		{"SurviveAnUpdate", testCountsSurviveAnUpdate},
	}
}

func testCountsPartition(_ testing.TB, e *env) {
	q := e.create("q")
	empty := e.create("empty")
	fillStates(e, q)
	e.wantCounts(q, counts{Visible: 3, InFlight: 3, Delayed: 3})
	e.wantCounts(empty, counts{})
	e.clock.Advance(30 * time.Second)
	e.wantCounts(q, counts{Visible: 6, Delayed: 3})
	e.clock.Advance(30 * time.Second)
	e.wantCounts(q, counts{Visible: 9})
}

func testCountsFollowEveryStep(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b c d")
	e.wantCounts(q, counts{Visible: 4})

	got := e.receive(q, 3)
	e.wantCounts(q, counts{Visible: 1, InFlight: 3})
	e.wantAck(q, engine.RejectStale, []engine.Ref{got[0].Ref, got[0].Ref}, ok, int(engine.MessageGone))
	e.wantCounts(q, counts{Visible: 1, InFlight: 2})

	e.release(q, got[1].Ref)
	e.release(q, got[1].Ref)
	e.wantCounts(q, counts{Visible: 2, InFlight: 1})

	e.wantChange(q, engine.RejectStale, 0, []engine.Ref{got[2].Ref, got[2].Ref}, ok, ok)
	e.wantCounts(q, counts{Visible: 3})
	e.wantChange(q, engine.RejectStale, time.Minute, []engine.Ref{got[2].Ref, got[2].Ref}, ok, ok)
	e.wantCounts(q, counts{Visible: 2, InFlight: 1})

	e.wantAck(q, engine.RejectStale, []engine.Ref{got[2].Ref}, ok)
	e.wantCounts(q, counts{Visible: 2})

	got = e.wantReceiveFor(q, 0, "b d")
	e.wantCounts(q, counts{Visible: 2})
	e.wantAck(q, engine.RejectStale, refsOf(got[:1]), ok)
	e.wantCounts(q, counts{Visible: 1})

	e.sendLater(q, time.Minute, "e")
	e.wantCounts(q, counts{Visible: 1, Delayed: 1})

	e.purge(q)
	e.wantCounts(q, counts{})
}

func testCountsWithoutASweep(t testing.TB, e *env) {
	q := e.create("q")
	fillStates(e, q)
	e.clock.Advance(30 * time.Second)
	want := engine.Counts{Visible: 6, Delayed: 3, Oldest: Epoch}
	if got := e.countsNow(q); got != want {
		t.Errorf("counts right after a deadline: %+v, want %+v", got, want)
	}
	e.clock.Advance(30 * time.Second)
	want = engine.Counts{Visible: 9, Oldest: Epoch}
	if got := e.countsNow(q); got != want {
		t.Errorf("counts right after a delay: %+v, want %+v", got, want)
	}
}

func testCountsOldest(t testing.TB, e *env) {
	q := e.create("q", withRetention(time.Hour))
	start := e.clock.Now()
	at := func(want time.Duration) {
		t.Helper()
		if got := e.counts(q).Oldest; !got.Equal(start.Add(want)) {
			t.Fatalf("the oldest was sent at +%v, want +%v", got.Sub(start), want)
		}
	}

	e.send(q, "0")
	for _, body := range []string{"1", "2", "3", "4"} {
		e.clock.Advance(time.Minute)
		e.send(q, body)
	}
	e.sendLater(q, 30*time.Minute, "5")
	at(0)

	got := e.wantReceive(q, "0 1 2 3 4")
	at(0)
	e.wantAck(q, engine.RejectStale, []engine.Ref{got[1].Ref}, ok)
	at(0)
	e.wantAck(q, engine.RejectStale, []engine.Ref{got[0].Ref}, ok)
	at(2 * time.Minute)

	e.release(q, got[2].Ref)
	at(2 * time.Minute)
	e.wantAck(q, engine.RejectStale, []engine.Ref{got[3].Ref, got[4].Ref}, ok, ok)
	at(2 * time.Minute)
	d := e.wantReceiveOnly(q, "2")
	e.wantAck(q, engine.RejectStale, []engine.Ref{d.Ref}, ok)
	at(4 * time.Minute)

	e.clock.Advance(time.Hour)
	if c := e.counts(q); c != (engine.Counts{}) {
		t.Errorf("counts of an empty queue: %+v; want zero", c)
	}
}

func testCountsSurviveAnUpdate(_ testing.TB, e *env) {
	q := e.create("q")
	fillStates(e, q)
	e.update(q, func(q *engine.Queue) {
		q.Delay = time.Hour
		q.VisibilityTimeout = time.Hour
	})
	e.wantCounts(q, counts{Visible: 3, InFlight: 3, Delayed: 3})
}
