package storetest

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
)

func purgeTests() []test {
	return []test{
		{"RemovesEveryState", testPurgeRemovesEveryState},
		{"KeepsWhatIsSentAfterIt", testPurgeKeepsWhatIsSentAfterIt},
		{"CanKeepMessages", testPurgeCanKeepMessages},
		{"OldRefs", testPurgeOldRefs},
		{"Cooldown", testPurgeCooldown},
		{"CooldownIsOfTheQueue", testPurgeCooldownIsOfTheQueue},
		{"Repeatedly", testPurgeRepeatedly},
		{"LargeQueue", testPurgeLargeQueue},
		{"OtherQueuesStay", testPurgeOtherQueuesStay},
	}
}

// fillStates gives a queue three messages in each state: a, b and c in flight, d, e
// and f visible, of which d came back, and g, h and i delayed.
func fillStates(e *env, q *engine.Queue) []engine.Delivery {
	e.t.Helper()
	e.send(q, "a b c d e f")
	e.sendLater(q, time.Minute, "g h i")
	e.receiveFor(q, 4, time.Second)
	e.clock.Advance(time.Second)
	return e.receive(q, 3)
}

func testPurgeRemovesEveryState(t testing.TB, e *env) {
	q := e.create("q")
	fillStates(e, q)
	e.wantCounts(q, counts{Visible: 3, InFlight: 3, Delayed: 3})

	e.purge(q)
	if c := e.countsNow(q); c != (engine.Counts{}) {
		t.Errorf("counts right after the purge: %+v; want zero", c)
	}
	e.wantReceive(q, "")

	r := e.drain()
	if !r.Next.IsZero() {
		t.Errorf("nothing is left and the next sweep is at %v, want the zero time", r.Next)
	}

	e.clock.Advance(time.Hour)
	e.wantReceive(q, "")
	e.wantCounts(q, counts{})
}

func testPurgeKeepsWhatIsSentAfterIt(_ testing.TB, e *env) {
	q := e.create("q")
	fillStates(e, q)

	e.purge(q)
	e.send(q, "x y")
	e.sendLater(q, time.Minute, "z")
	e.wantReceiveOne(q, "x")

	e.drain()
	e.wantCounts(q, counts{Visible: 1, InFlight: 1, Delayed: 1})

	e.clock.Advance(time.Minute)
	e.drain()
	e.wantReceive(q, "x y z")
}

func testPurgeCanKeepMessages(t testing.TB, e *env) {
	q := e.create("q")
	fillStates(e, q)
	e.clock.Advance(time.Millisecond)

	if err := e.store.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: q.ID, KeepMessages: true}); err != nil {
		t.Fatal(err)
	}
	e.wantCounts(q, counts{Visible: 3, InFlight: 3, Delayed: 3})

	stats, err := e.store.Stats(t.Context(), engine.StatsParams{Queue: q.ID})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := stats.Queues[0].LastPurge, e.clock.Now(); !got.Equal(want) {
		t.Errorf("the last purge was at %v, want %v", got, want)
	}
}

func testPurgeOldRefs(_ testing.TB, e *env) {
	q := e.create("q")
	old := fillStates(e, q)
	e.purge(q)
	e.send(q, "a b c d e f g h i")
	fresh := e.receive(q, 9)

	gone := int(engine.MessageGone)
	for _, rule := range []engine.StaleRule{engine.RejectStale, engine.AcceptStale} {
		e.wantAck(q, rule, refsOf(old), gone, gone, gone)
		e.wantChange(q, rule, 0, refsOf(old), gone, gone, gone)
		e.wantAckWith(engine.AcknowledgeParams{Queue: q.ID, Refs: refsOf(old), Stale: rule, RejectExpired: true}, gone, gone, gone)
	}
	e.release(q, refsOf(old)...)
	e.wantCounts(q, counts{InFlight: 9})

	e.drain()
	e.wantAck(q, engine.RejectStale, refsOf(old), gone, gone, gone)
	e.wantAck(q, engine.RejectStale, refsOf(fresh), ok, ok, ok, ok, ok, ok, ok, ok, ok)
	e.wantCounts(q, counts{})
}

// purgeWith purges under a cooldown of a minute.
func purgeWith(e *env, q *engine.Queue) error {
	return e.store.PurgeQueue(e.t.Context(), engine.PurgeQueueParams{Queue: q.ID, Cooldown: time.Minute})
}

func testPurgeCooldown(t testing.TB, e *env) {
	q := e.create("q")
	if err := purgeWith(e, q); err != nil {
		t.Fatalf("the first PurgeQueue: %v", err)
	}

	e.send(q, "a b")
	wantCode(t, "PurgeQueue at once", purgeWith(e, q), engine.PurgeInProgress)
	e.clock.Advance(time.Minute - time.Millisecond)
	e.drain()
	wantCode(t, "PurgeQueue just before the end", purgeWith(e, q), engine.PurgeInProgress)
	e.wantCounts(q, counts{Visible: 2})

	e.clock.Advance(time.Millisecond)
	if err := purgeWith(e, q); err != nil {
		t.Fatalf("PurgeQueue when the cooldown is over: %v", err)
	}
	e.wantCounts(q, counts{})

	e.send(q, "c")
	e.purge(q)
	e.wantCounts(q, counts{})
	e.clock.Advance(30 * time.Second)
	wantCode(t, "PurgeQueue after one without a rule", purgeWith(e, q), engine.PurgeInProgress)
}

func testPurgeCooldownIsOfTheQueue(t testing.TB, e *env) {
	q := e.create("q")
	other := e.create("other")
	e.purge(q)
	if err := purgeWith(e, other); err != nil {
		t.Errorf("PurgeQueue of another queue: %v", err)
	}
	e.delete(q)
	if err := purgeWith(e, e.create("q")); err != nil {
		t.Errorf("PurgeQueue of the recreated queue: %v", err)
	}
}

func testPurgeRepeatedly(_ testing.TB, e *env) {
	q := e.create("q")
	var old []engine.Ref
	for round := range 10 {
		e.send(q, fmt.Sprintf("%d.a %d.b %d.c", round, round, round))
		got := e.receive(q, 2)
		if want := fmt.Sprintf("%d.a %d.b", round, round); bodiesOf(got) != want {
			e.t.Fatalf("received %q, want %q", bodiesOf(got), want)
		}

		for _, ref := range old {
			e.wantAck(q, engine.AcceptStale, []engine.Ref{ref}, int(engine.MessageGone))
		}
		old = append(old, refsOf(got)...)

		if round%3 == 1 {
			e.drain()
		}
		if round%4 == 2 {
			e.purge(q)
		}
		e.purge(q)
	}

	e.send(q, "z")
	e.wantCounts(q, counts{Visible: 1})
	e.clock.Advance(time.Hour)
	e.wantReceive(q, "z")
}

func testPurgeLargeQueue(_ testing.TB, e *env) {
	const n = 2500
	q := e.create("q")
	later := func(i int) time.Duration { return time.Duration(i%2) * time.Minute }
	e.sendMany(q, n, later)
	e.receiveFor(q, 500, time.Minute)

	e.purge(q)
	e.sendMany(q, 100, later)
	if _, err := e.store.Sweep(e.t.Context()); err != nil {
		e.t.Fatalf("Sweep: %v", err)
	}

	e.purge(q)
	e.sendMany(q, n, later)
	e.clock.Advance(time.Minute)
	e.wantCollect(q, n)
	e.wantCounts(q, counts{InFlight: n})
}

func testPurgeOtherQueuesStay(_ testing.TB, e *env) {
	queues := []*engine.Queue{e.create("a"), e.create("b"), e.create("c")}
	for _, q := range queues {
		fillStates(e, q)
	}
	e.purge(queues[1])
	e.drain()
	e.wantCounts(queues[0], counts{Visible: 3, InFlight: 3, Delayed: 3})
	e.wantCounts(queues[1], counts{})
	e.wantCounts(queues[2], counts{Visible: 3, InFlight: 3, Delayed: 3})
}
