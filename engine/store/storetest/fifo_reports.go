package storetest

import (
	"testing"
	"time"

	"queues/engine"
)

func fifoReportTests() []test {
	return []test{
		{"Send", testFIFOReportsSend},
		{"Acknowledge", testFIFOReportsAcknowledge},
		{"MessageReturned", testFIFOReportsMessageReturned},
		{"Deadline", testFIFOReportsDeadline},
		{"ExpiredHead", testFIFOReportsExpiredHead},
		{"DelayChanged", testFIFOReportsDelayChanged},
		{"ExpiryFreesInFlightCapacity", testFIFOReportsExpiryFreesInFlightCapacity},
	}
}

func testFIFOReportsSend(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.log.take()
	e.sendGrouped(q, "a1 a2 b1")
	wantReport(e, q, 2, 0)
	setDelay(e, q, 10*time.Second)
	e.log.take()
	e.sendGrouped(q, "c1")
	wantReport(e, q, 0, 10*time.Second)
}

func testFIFOReportsAcknowledge(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3")
	got := e.wantReceiveUpTo(q, 1, time.Minute, "a1")
	e.wantReceive(q, "")
	e.log.take()
	e.wantAck(q, engine.RejectStale, refsOf(got), ok)
	wantReport(e, q, 1, 0)
}

func testFIFOReportsMessageReturned(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3")
	got := e.wantReceiveUpTo(q, 1, time.Minute, "a1")
	e.wantReceive(q, "")

	e.log.take()
	e.wantChange(q, engine.RejectStale, 0, refsOf(got), ok)
	wantReport(e, q, 1, 0)

	got = e.wantReceiveUpTo(q, 1, time.Minute, "a1")
	e.log.take()
	e.release(q, got[0].Ref)
	wantReport(e, q, 1, 0)
}

func testFIFOReportsDeadline(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2")
	e.log.take()
	got := e.wantReceiveUpTo(q, 1, time.Minute, "a1")
	wantReport(e, q, 0, time.Minute)

	e.wantChange(q, engine.RejectStale, time.Second, refsOf(got), ok)
	wantReport(e, q, 0, time.Second)

	e.drain()
	e.log.take()
	e.clock.Advance(time.Second)
	e.drain()
	wantReport(e, q, 1, 0)
}

func testFIFOReportsExpiredHead(_ testing.TB, e *env) {
	q := e.fifo("q", withRetention(time.Minute))
	e.sendGrouped(q, "a1")
	e.clock.Advance(30 * time.Second)
	e.sendGrouped(q, "a2 a3")
	e.wantReceiveUpTo(q, 1, time.Hour, "a1")

	r := e.drain()
	at := Epoch.Add(time.Minute)
	if r.Next.IsZero() || r.Next.After(at) {
		e.t.Errorf("the next sweep is announced for %v, want at most %v", r.Next, at)
	}

	e.log.take()
	e.clock.Advance(30 * time.Second)
	e.drain()
	wantReport(e, q, 1, 0)
	e.wantReceive(q, "a2 a3")
}

func testFIFOReportsDelayChanged(_ testing.TB, e *env) {
	q := e.fifo("q", withDelay(time.Minute))
	e.sendGrouped(q, "a1")
	e.clock.Advance(10 * time.Second)
	e.sendGrouped(q, "b1")
	e.wantReceive(q, "")
	e.drain()
	e.log.take()

	setDelay(e, q, 15*time.Second)
	wantReport(e, q, 0, 5*time.Second)

	setDelay(e, q, 10*time.Second)
	wantReport(e, q, 1, 10*time.Second)
	e.wantReceiveUpTo(q, 10, time.Hour, "a1")

	setDelay(e, q, 0)
	wantReport(e, q, 1, 0)
}

// testFIFOReportsExpiryFreesInFlightCapacity has messages expire while they are held: that makes room
// under the in-flight limit for other groups.
func testFIFOReportsExpiryFreesInFlightCapacity(_ testing.TB, e *env) {
	q := e.fifo("q", withRetention(time.Minute), withTimeout(time.Hour))
	e.sendGrouped(q, "a1 b1")
	e.clock.Advance(time.Second)
	e.sendGrouped(q, "c1")
	wantReceiveLimited(e, q, 2, 2, "a1 b1", false)
	wantReceiveLimited(e, q, 2, 1, "", true)

	e.log.take()
	e.clock.Advance(59 * time.Second)
	e.drain()
	wantReport(e, q, 1, 0)
	wantReceiveLimited(e, q, 2, 1, "c1", false)
}
