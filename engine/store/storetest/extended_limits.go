package storetest

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
)

func extendedLimitTests() []test {
	return append(forKinds([]kindTest{{"DelayOfDays", testExtendedLimitsDelayOfDays}}), []test{
		{"OwnDelayOfDays", testExtendedLimitsOwnDelayOfDays},
		{"Windows", testExtendedLimitsWindows},
		{"IDsKeepTheirWindow", testExtendedLimitsIDsKeepTheirWindow},
		{"AttemptsKeepFiveMinutes", testExtendedLimitsAttemptsKeepFiveMinutes},
		{"OtherDedup", testExtendedLimitsOtherDedup},
		{"OtherDedupScope", testExtendedLimitsOtherDedupScope},
	}...)
}

const day = 24 * time.Hour

func testExtendedLimitsDelayOfDays(_ testing.TB, e kindEnv) {
	const delay = 14*day - time.Second
	q := e.create("q", e.kind, withRetention(14*day), withDelay(delay))
	e.put(q, "a")
	wantReport(e.env, q, 0, delay)

	e.clock.Advance(7 * day)
	e.restart()
	wantNextDue(e.env, q, delay-7*day)

	e.clock.Advance(delay - 7*day - time.Millisecond)
	e.wantCounts(q, counts{Delayed: 1})
	e.wantReceive(q, "")

	e.clock.Advance(time.Millisecond)
	e.wantReceive(q, "a")
}

func testExtendedLimitsOwnDelayOfDays(_ testing.TB, e *env) {
	q := e.create("q", withRetention(14*day))
	e.sendLater(q, 13*day, "a")
	e.sendLater(q, 2*day, "b")
	e.restart()

	e.clock.Advance(2 * day)
	e.ackAll(q, e.wantReceive(q, "b"))
	wantNextSweep(e, 11*day)

	e.clock.Advance(11*day - time.Millisecond)
	e.wantReceive(q, "")

	e.clock.Advance(time.Millisecond)
	e.wantReceive(q, "a")
}

func windowTags(window time.Duration) map[string]string {
	return map[string]string{engine.TagDedupWindow: fmt.Sprint(int64(window / time.Second))}
}

// setWindow changes the deduplication window of a queue, and lets other nodes learn of it.
func setWindow(e *env, q *engine.Queue, window time.Duration) {
	e.t.Helper()
	e.update(q, func(q *engine.Queue) { q.Tags = windowTags(window) })
	e.clock.Advance(time.Second)
}

func testExtendedLimitsWindows(_ testing.TB, e *env) {
	for _, window := range []time.Duration{time.Second, 7 * time.Minute, time.Hour} {
		q := e.fifo(window.String(), func(p *engine.CreateQueueParams) { p.Tags = windowTags(window) })
		for _, between := range []func(){func() {}, func() { e.drain() }, e.restart} {
			first := sendDup(e, q, "a1", "x", asNew)
			e.ackAll(q, e.wantReceive(q, "a1"))
			e.clock.Advance(window - time.Millisecond)
			e.ackAll(q, e.receive(q, 10))
			between()
			sendDup(e, q, "a2", "x", first)
			e.clock.Advance(time.Millisecond)
		}
	}
}

// testExtendedLimitsIDsKeepTheirWindow has IDs end in another order than they were sent in.
func testExtendedLimitsIDsKeepTheirWindow(_ testing.TB, e *env) {
	q := e.fifo("q")
	sent := make(map[string]engine.Sent)
	ends := make(map[string]time.Time)
	for _, window := range []time.Duration{time.Hour, 10 * time.Second, engine.DedupWindow, 20 * time.Minute} {
		setWindow(e, q, window)
		id := window.String()
		sent[id] = sendDup(e, q, "a1", id, asNew)
		ends[id] = e.clock.Now().Add(window)
	}

	setWindow(e, q, 2*time.Minute)
	for _, id := range []string{"10s", "5m0s", "20m0s", "1h0m0s"} {
		e.clock.Set(ends[id].Add(-time.Millisecond))
		e.drain()
		e.restart()
		sendDup(e, q, "a2", id, sent[id])
		e.clock.Advance(time.Millisecond)
		again := sendDup(e, q, "a3", id, asNew)
		e.drain()
		sendDup(e, q, "a4", id, again)
	}
}

func testExtendedLimitsAttemptsKeepFiveMinutes(_ testing.TB, e *env) {
	q := e.fifo("q", withTimeout(2*time.Hour))
	repeat := func(id, want string) {
		e.t.Helper()
		e.drain()
		if got := bodiesOf(e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 10, AttemptID: id}).Messages); got != want {
			e.t.Fatalf("the attempt %s gave %q, want %q", id, got, want)
		}
	}

	setWindow(e, q, time.Second)
	e.sendGrouped(q, "a1")
	repeat("x", "a1")
	e.clock.Advance(engine.AttemptWindow - time.Millisecond)
	repeat("x", "a1")

	setWindow(e, q, time.Hour)
	e.sendGrouped(q, "b1")
	repeat("y", "b1")
	e.clock.Advance(engine.AttemptWindow)
	repeat("y", "")
}

// sendAlso is like sendDup, but also sets OtherDedup.
func sendAlso(e *env, q *engine.Queue, body, id, other string, of engine.Sent) engine.Sent {
	e.t.Helper()
	n := withDedup(body, id)
	n.OtherDedup = other
	got := e.sendAll(q, n)[0]
	if of.Duplicate = of != asNew; got.Duplicate != of.Duplicate || got.Duplicate && got != of {
		e.t.Fatalf("sent %s with the ids %q and %q: %+v, want %+v", body, id, other, got, of)
	}
	return got
}

func testExtendedLimitsOtherDedup(t testing.TB, e *env) {
	q := e.fifo("q")
	first := sendDup(e, q, "a1", "old", asNew)
	e.restart()
	sendAlso(e, q, "a2", "new", "old", first)
	sendAlso(e, q, "a3", "old", "unknown", first)

	// Neither a duplicate's ID nor another form was written down.
	sendAlso(e, q, "a4", "new", "other", asNew)
	sendAlso(e, q, "a5", "third", "other", asNew)
	sendDup(e, q, "a6", "other", asNew)

	e.clock.Advance(engine.DedupWindow - time.Millisecond)
	sendAlso(e, q, "a7", "late", "old", first)
	e.clock.Advance(time.Millisecond)
	sendAlso(e, q, "a8", "late", "old", asNew)
	if got := e.wantReceive(q, "a1 a4 a5 a6 a8"); got[1].Dedup != "new" {
		t.Errorf("the message has the id %q, want new", got[1].Dedup)
	}

	e.purge(q)
	sendAlso(e, q, "a9", "last", "late", asNew)
}

func testExtendedLimitsOtherDedupScope(_ testing.TB, e *env) {
	whole := e.fifo("whole")
	standard := e.create("standard")
	apart := e.fifo("apart", func(p *engine.CreateQueueParams) { p.DedupPerGroup = true })

	sendAlso(e, whole, "b1", "y", "x", sendDup(e, whole, "a1", "x", asNew))
	sendAlso(e, apart, "a1", "z", "x", asNew)
	first := sendDup(e, apart, "a2", "x", asNew)
	sendAlso(e, apart, "b1", "y", "x", asNew)
	sendAlso(e, apart, "a3", "y", "x", first)

	sendDup(e, standard, "a1", "x", asNew)
	sendAlso(e, standard, "a2", "y", "x", asNew)
}
