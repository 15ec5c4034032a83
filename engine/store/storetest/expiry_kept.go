package storetest

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"queues/engine"
)

// keptRetentionTests cover a retention period that was reduced with KeepStored.
func keptRetentionTests() []test {
	return []test{
		{"StoredMessagesKeepTheirPeriod", testKeptStoredMessagesKeepTheirPeriod},
		{"LongDelay", testKeptLongDelay},
		{"SeveralReductions", testKeptSeveralReductions},
		{"NewPeriodAfterTheLastDeletion", testKeptNewPeriodAfterTheLastDeletion},
		{"NewPeriodAfterTheLastExpiry", testKeptNewPeriodAfterTheLastExpiry},
		{"EmptyQueueRemembersNothing", testKeptEmptyQueueRemembersNothing},
		{"OnlyALowerValueIsRetroactive", testKeptOnlyALowerValueIsRetroactive},
		{"DeadLetterFollowsItsNewQueue", testKeptDeadLetterFollowsItsNewQueue},
		{"StatsNameTheNextMessageToExpire", testKeptStatsNameTheNextMessageToExpire},
		{"NoSweepWhileWaiting", testKeptNoSweepWhileWaiting},
	}
}

// reduceRetention sets a queue's retention period, and lets its stored messages keep theirs.
func (e *env) reduceRetention(q *engine.Queue, period time.Duration) {
	e.t.Helper()
	_, err := e.store.UpdateQueue(e.t.Context(), engine.UpdateQueueParams{
		Queue:      q.ID,
		KeepStored: true,
		Change: func(q *engine.Queue) error {
			q.Retention = period
			return nil
		},
	})
	if err != nil {
		e.t.Fatalf("UpdateQueue: %v", err)
	}
}

// wantMessagesAfter advances the clock, and checks how many messages the queue then has in all states.
func (e *env) wantMessagesAfter(q *engine.Queue, d time.Duration, want int64) {
	e.t.Helper()
	e.clock.Advance(d)
	c := e.countsNow(q)
	wantEqual(e.t, fmt.Sprintf("the messages of %s at %v", q.Name.Name, e.clock.Now().Sub(Epoch)), c.Visible+c.InFlight+c.Delayed, want)
}

func testKeptStoredMessagesKeepTheirPeriod(t testing.TB, e *env) {
	for _, kind := range []string{"standard", "fifo"} {
		q := e.createOfKind(kind, kind, withRetention(time.Hour))
		sent := e.clock.Now()
		for _, body := range []string{"a1", "b1", "c1", "d1"} { // one call each, to reach every partition
			e.sendGrouped(q, body)
		}
		e.receiveFor(q, 1, 12*time.Hour)

		e.clock.Advance(10 * time.Minute)
		e.reduceRetention(q, time.Minute)
		e.restart()
		for _, m := range peekAll(e, q, engine.PeekParams{}) {
			wantTime(t, "Expires", m.Expires, sent.Add(time.Hour))
		}

		e.wantMessagesAfter(q, 50*time.Minute-time.Millisecond, 4)
		e.wantMessagesAfter(q, time.Millisecond, 0)
	}
}

func testKeptLongDelay(_ testing.TB, e *env) {
	q := e.create("q", withRetention(48*time.Hour))
	e.sendLater(q, 24*time.Hour, "a")
	e.reduceRetention(q, time.Minute)

	e.clock.Advance(24 * time.Hour)
	e.wantReceive(q, "a")
}

func testKeptSeveralReductions(_ testing.TB, e *env) {
	q := e.fifo("q", withRetention(10*time.Hour))
	e.sendGrouped(q, "a1")
	e.clock.Advance(time.Hour)
	e.reduceRetention(q, 2*time.Hour)

	e.clock.Advance(time.Hour)
	e.sendGrouped(q, "b1")
	e.reduceRetention(q, time.Minute)

	e.wantMessagesAfter(q, 8*time.Hour-time.Millisecond, 2)
	e.wantMessagesAfter(q, 2*time.Hour+time.Millisecond, 0)
}

func testKeptNewPeriodAfterTheLastDeletion(_ testing.TB, e *env) {
	q := e.fifo("q", withRetention(time.Hour))
	e.sendGrouped(q, "a1")
	old := e.wantReceiveFor(q, time.Hour, "a1")
	e.reduceRetention(q, time.Minute)

	e.clock.Advance(time.Second)
	e.sendGrouped(q, "a2")
	e.wantMessagesAfter(q, 10*time.Minute, 2)

	// A sweep alone removes it.
	e.ackAll(q, old)
	e.drain()
	e.wantCounts(q, counts{})
}

func testKeptNewPeriodAfterTheLastExpiry(_ testing.TB, e *env) {
	q := e.create("q", withRetention(time.Hour))
	e.send(q, "old")
	e.reduceRetention(q, time.Minute)

	e.clock.Advance(30 * time.Minute)
	e.send(q, "overdue")
	e.clock.Advance(30*time.Minute - time.Second)
	e.send(q, "new")

	e.clock.Advance(time.Second)
	e.wantReceive(q, "new")
}

func testKeptEmptyQueueRemembersNothing(_ testing.TB, e *env) {
	q := e.create("q", withRetention(time.Hour))
	e.reduceRetention(q, time.Minute)
	e.send(q, "a")
	e.wantMessagesAfter(q, time.Minute, 0)
}

func testKeptOnlyALowerValueIsRetroactive(_ testing.TB, e *env) {
	q := e.create("q", withRetention(time.Hour))
	e.send(q, "a")
	e.clock.Advance(30 * time.Minute)
	e.reduceRetention(q, 2*time.Minute)

	for _, period := range []time.Duration{2 * time.Minute, 5 * time.Minute} {
		e.update(q, func(q *engine.Queue) { q.Settings = engine.Settings{Retention: period} })
		e.wantMessagesAfter(q, 0, 1)
	}

	e.update(q, func(q *engine.Queue) { q.Retention = 4 * time.Minute })
	e.wantMessagesAfter(q, 0, 0)
}

func testKeptDeadLetterFollowsItsNewQueue(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead", withRetention(time.Hour))
	e.update(dead, func(q *engine.Queue) { q.Retention = 30 * time.Minute })
	e.send(q, "a")
	e.receiveRetrying(q, 1, 0)
	e.reduceRetention(q, time.Minute)

	e.clock.Advance(10 * time.Minute)
	e.wantReceiveRetrying(q, 1, 0, "")
	e.reduceRetention(dead, time.Minute)

	e.wantMessagesAfter(dead, 20*time.Minute-time.Millisecond, 1)
	e.wantMessagesAfter(dead, time.Millisecond, 0)
}

// A later message expires first if it is in another partition than the message with the earlier period.
func testKeptStatsNameTheNextMessageToExpire(t testing.TB, e *env) {
	q := e.create("q", withRetention(time.Hour))
	e.send(q, "old")
	e.reduceRetention(q, time.Minute)

	e.clock.Advance(time.Second)
	for range 8 { // one call each, to reach other partitions
		e.send(q, "new")
	}

	var want time.Time
	for _, m := range peekAll(e, q, engine.PeekParams{}) {
		want = engine.Earliest(want, m.Expires)
	}

	stats := statsOf(e, q)
	sent := cmp.Or(stats.NextToExpire, stats.Counts.Oldest)
	wantTime(t, "the first expiry", sent.Add(stats.Queue.RetentionWith(sent)), want)
}

func testKeptNoSweepWhileWaiting(t testing.TB, e *env) {
	q := e.create("q", withRetention(time.Hour))
	e.send(q, "a")
	expires := e.clock.Now().Add(time.Hour)
	e.reduceRetention(q, time.Minute)

	// A store may also sweep to keep its statistics, but not as often as the new period would need.
	sweeps := 0
	for next := e.drain().Next; next.Before(expires); next = e.drain().Next {
		e.clock.Set(next)
		if sweeps++; sweeps > 10 {
			t.Fatalf("%d sweeps were due by %v, although nothing expires before %v", sweeps, next, expires)
		}
	}
}
