package storetest

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
)

func expiryTests() []test {
	return []test{
		{"WithoutASweep", testExpiryWithoutASweep},
		{"CountsWithoutASweep", testExpiryCountsWithoutASweep},
		{"EveryState", testExpiryEveryState},
		{"RankedLastAfterADelay", testExpiryRankedLastAfterADelay},
		{"InFlight", testExpiryInFlight},
		{"BeforeItsDelayIsOver", testExpiryBeforeItsDelayIsOver},
		{"FromTheSendNotTheReceive", testExpiryFromTheSendNotTheReceive},
		{"ShorterIsRetroactive", testExpiryShorterIsRetroactive},
		{"LongerIsRetroactive", testExpiryLongerIsRetroactive},
		{"OnlyTheOld", testExpiryOnlyTheOld},
		{"Large", testExpiryLarge},
		{"ReturnedBehindFresh", testExpiryReturnedBehindFresh},
		{"UntrustedClock", testExpiryUntrustedClock},
		{"UntrustedClockReceives", testExpiryUntrustedClockReceives},
		{"UntrustedClockOfGroups", testExpiryUntrustedClockOfGroups},
	}
}

func testExpiryWithoutASweep(t testing.TB, e *env) {
	q := e.create("q", withRetention(time.Minute))
	e.send(q, "a b")

	e.clock.Advance(time.Minute - time.Millisecond)
	e.wantReceiveFor(q, 0, "a b")

	e.clock.Advance(time.Millisecond)
	r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 1})
	wantEqual(t, "len(Messages) of Receive after the retention", len(r.Messages), 0)
	wantEqual(t, "More of Receive after the retention", r.More, false)
	wantEqual(t, "Limited of Receive after the retention", r.Limited, false)
	wantTime(t, "NextDue of Receive after the retention", r.NextDue, time.Time{})
	if c := e.countsNow(q); c != (engine.Counts{}) {
		t.Errorf("counts when the retention is over: %+v; want zero", c)
	}

	e.drain()
	e.wantReceive(q, "")
}

func testExpiryCountsWithoutASweep(t testing.TB, e *env) {
	q := e.create("q", withRetention(time.Minute))
	e.send(q, "a b c")
	e.receiveFor(q, 1, time.Hour)
	e.sendLater(q, time.Hour, "d")
	e.clock.Advance(30 * time.Second)
	e.send(q, "e")
	e.clock.Advance(30 * time.Second)
	want := engine.Counts{Visible: 1, Oldest: e.clock.Now().Add(-30 * time.Second)}
	if c := e.countsNow(q); c != want {
		t.Errorf("counts when the retention of some is over: %+v, want %+v", c, want)
	}
}

func testExpiryEveryState(t testing.TB, e *env) {
	q := e.create("q", withRetention(2*time.Minute))
	held := fillStates(e, q)
	e.wantChange(q, engine.RejectStale, time.Hour, refsOf(held), ok, ok, ok)
	e.sendLater(q, time.Hour, "z")
	e.wantCounts(q, counts{Visible: 3, InFlight: 3, Delayed: 4})

	e.clock.Advance(2*time.Minute - time.Second)
	e.wantCounts(q, counts{Delayed: 1})

	e.clock.Advance(time.Second)
	if c := e.counts(q); c != (engine.Counts{}) {
		t.Errorf("counts when everything is over: %+v; want zero", c)
	}

	e.clock.Advance(time.Hour)
	e.wantReceive(q, "")
}

func testExpiryInFlight(_ testing.TB, e *env) {
	q := e.create("q", withRetention(time.Minute))
	e.send(q, "a b c")
	got := e.receiveFor(q, 3, time.Hour)

	e.clock.Advance(time.Minute - time.Millisecond)
	e.wantAck(q, engine.RejectStale, refsOf(got[:1]), ok)

	e.clock.Advance(time.Millisecond)
	gone := int(engine.MessageGone)
	e.wantAck(q, engine.RejectStale, refsOf(got[1:2]), gone)
	e.wantAckWith(engine.AcknowledgeParams{Queue: q.ID, Refs: refsOf(got[1:2]), RejectExpired: true}, gone)
	e.wantChange(q, engine.RejectStale, 0, refsOf(got), gone, gone, gone)
	e.release(q, refsOf(got)...)
	e.wantReceive(q, "")

	e.drain()
	e.wantAck(q, engine.AcceptStale, refsOf(got), gone, gone, gone)
	e.clock.Advance(time.Hour)
	e.wantReceive(q, "")
}

func testExpiryBeforeItsDelayIsOver(_ testing.TB, e *env) {
	q := e.create("q", withRetention(time.Minute))
	e.sendLater(q, 10*time.Minute, "a")
	e.wantCounts(q, counts{Delayed: 1})
	e.clock.Advance(time.Minute)
	e.send(q, "b")
	e.wantCounts(q, counts{Visible: 1})
	e.clock.Advance(10 * time.Minute)
	e.wantReceive(q, "")
}

func testExpiryFromTheSendNotTheReceive(_ testing.TB, e *env) {
	q := e.create("q", withRetention(time.Minute))
	e.sendLater(q, 30*time.Second, "a")
	e.clock.Advance(30 * time.Second)
	d := e.wantReceiveFor(q, 20*time.Second, "a")

	e.clock.Advance(20 * time.Second)
	e.wantChange(q, engine.RejectStale, 5*time.Second, refsOf(d), ok)
	e.clock.Advance(5 * time.Second)
	e.wantReceiveFor(q, 0, "a")

	e.clock.Advance(5 * time.Second)
	e.wantReceive(q, "")
	e.wantCounts(q, counts{})
}

func testExpiryShorterIsRetroactive(_ testing.TB, e *env) {
	q := e.create("q", withRetention(time.Hour))
	e.send(q, "a")
	e.clock.Advance(10 * time.Minute)
	e.send(q, "b")
	e.clock.Advance(time.Minute)

	e.update(q, func(q *engine.Queue) { q.Retention = 5 * time.Minute })
	e.wantCounts(q, counts{Visible: 1})
	e.wantReceiveFor(q, 0, "b")

	e.clock.Advance(4 * time.Minute)
	e.wantReceive(q, "")
	e.wantCounts(q, counts{})
}

func testExpiryLongerIsRetroactive(_ testing.TB, e *env) {
	q := e.create("q", withRetention(time.Minute))
	e.send(q, "a")
	e.sendLater(q, 30*time.Minute, "b")
	e.clock.Advance(30 * time.Second)
	e.drain()

	e.update(q, func(q *engine.Queue) { q.Retention = time.Hour })
	e.clock.Advance(29*time.Minute + 30*time.Second)
	e.wantCounts(q, counts{Visible: 2})
	e.wantReceiveFor(q, 0, "a b")

	e.clock.Advance(30 * time.Minute)
	e.wantReceive(q, "")
	e.wantCounts(q, counts{})
}

func testExpiryOnlyTheOld(t testing.TB, e *env) {
	q := e.create("q", withRetention(time.Minute))
	other := e.create("other")
	e.send(other, "x")
	for i := range 10 {
		e.send(q, fmt.Sprint(i))
		e.clock.Advance(10 * time.Second)
	}
	want := e.clock.Now().Add(-50 * time.Second)
	if c := e.counts(q); c.Visible != 5 || !c.Oldest.Equal(want) {
		t.Errorf("%d visible, the oldest of %v; want 5, %v", c.Visible, c.Oldest, want)
	}
	e.wantReceive(q, "5 6 7 8 9")
	e.wantReceive(other, "x")
}

func testExpiryLarge(_ testing.TB, e *env) {
	const n = 2500
	q := e.create("q", withRetention(time.Minute))
	e.sendMany(q, n, func(i int) time.Duration { return time.Duration(i%3/2) * time.Hour })
	e.receiveFor(q, 600, time.Hour)
	e.clock.Advance(30 * time.Second)
	e.send(q, "x y z")

	e.clock.Advance(30 * time.Second)
	e.wantReceiveFor(q, 0, "x y z")
	e.wantCounts(q, counts{Visible: 3})

	e.clock.Advance(2 * time.Hour)
	e.wantCounts(q, counts{})
	e.wantReceive(q, "")
}

func testExpiryReturnedBehindFresh(_ testing.TB, e *env) {
	q := e.create("q", withRetention(time.Minute), withTimeout(0))
	e.send(q, "a")
	for range 3 {
		e.wantReceiveOnly(q, "a")
	}

	e.clock.Advance(30 * time.Second)
	e.send(q, "b")
	e.clock.Advance(30 * time.Second)
	e.wantReceive(q, "b")

	e.clock.Advance(29 * time.Second)
	e.wantReceiveOnly(q, "b")
	e.wantCounts(q, counts{Visible: 1})
}

func testExpiryUntrustedClock(_ testing.TB, e *env) {
	q := e.create("q", withRetention(time.Hour))
	e.send(q, "a b c d")
	held := e.receiveFor(q, 1, time.Minute)
	e.sendLater(q, time.Minute, "e")

	e.clock.SetTrusted(false)
	e.clock.Advance(1000 * time.Hour)
	e.countsNow(q)
	e.drain()
	e.update(q, func(q *engine.Queue) { q.Retention = 2000 * time.Hour })
	e.wantCounts(q, counts{Visible: 5})
	e.wantAck(q, engine.RejectStale, refsOf(held), ok)
	e.wantReceiveFor(q, 0, "b c d e")

	e.clock.SetTrusted(true)
	e.wantReceiveFor(q, 0, "b c d e")

	e.update(q, func(q *engine.Queue) { q.Retention = time.Hour })
	e.wantCounts(q, counts{})
}

// testExpiryUntrustedClockReceives receives, moves and acknowledges messages that
// would have expired if the clock could be trusted.
func testExpiryUntrustedClockReceives(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead", withRetention(time.Hour))
	e.send(q, "a b")
	e.wantReceiveFor(q, time.Minute, "a b")
	e.send(q, "c")

	e.clock.SetTrusted(false)
	e.clock.Advance(1000 * time.Hour)
	e.drain()
	held := e.receiveRetrying(q, 10, time.Minute)
	if bodiesOf(held) != "c" {
		e.t.Fatalf("received %q under a clock that is not to be trusted, want %q", bodiesOf(held), "c")
	}
	e.wantCounts(dead, counts{Visible: 2})
	e.wantReceiveFor(dead, 0, "a b")
	e.wantAck(q, engine.RejectStale, refsOf(held), ok)

	e.clock.SetTrusted(true)
	e.wantReceiveFor(dead, 0, "")
	e.wantCounts(dead, counts{})
}

// testExpiryUntrustedClockOfGroups has heads that would have expired: they are
// received, and hold back their group while they are in flight.
func testExpiryUntrustedClockOfGroups(_ testing.TB, e *env) {
	q := e.fifo("q", withRetention(time.Hour))
	e.sendGrouped(q, "a1 b1")
	e.wantReceiveUpTo(q, 1, 2000*time.Hour, "a1")
	e.clock.Advance(30 * time.Minute)
	e.sendGrouped(q, "a2 b2")

	e.clock.SetTrusted(false)
	e.clock.Advance(1000 * time.Hour)
	e.drain()
	e.wantReceiveUpTo(q, 10, time.Minute, "b1 b2")
	e.sendGrouped(q, "a3")
	e.wantReceiveUpTo(q, 10, time.Minute, "")
	e.wantCounts(q, counts{Visible: 2, InFlight: 3})

	e.clock.SetTrusted(true)
	e.wantReceiveUpTo(q, 10, time.Minute, "a3")
	e.wantCounts(q, counts{InFlight: 1})
}

// testExpiryRankedLastAfterADelay counts out a message that was delayed at first and ranks behind
// all others when it expires.
func testExpiryRankedLastAfterADelay(_ testing.TB, e *env) {
	q := e.create("q", withRetention(time.Hour))
	e.sendLater(q, time.Second, "a")
	e.clock.Advance(time.Second)
	for range maxReceivesBeforeLate + 1 {
		e.wantReceiveFor(q, 0, "a")
	}
	e.clock.Advance(time.Hour)
	e.wantCounts(q, counts{})
}
