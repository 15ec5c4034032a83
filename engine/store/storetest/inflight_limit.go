package storetest

import (
	"testing"
	"time"

	"queues/engine"
)

// wantReceiveLimited receives up to max messages under an in-flight limit.
func wantReceiveLimited(e *env, q *engine.Queue, limit int64, most int, want string, limited bool) []engine.Delivery {
	e.t.Helper()
	r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: most, InFlightLimit: limit})
	if got := bodiesOf(r.Messages); got != want || r.Limited != limited {
		e.t.Fatalf("limit %d, max %d: received %q, limited %v; want %q, limited %v",
			limit, most, got, r.Limited, want, limited)
	}
	return r.Messages
}

func testReceiveInFlightLimit(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b c d e f")
	wantReceiveLimited(e, q, 3, 2, "a b", false)
	got := wantReceiveLimited(e, q, 3, 10, "c", false)
	wantReceiveLimited(e, q, 3, 10, "", true)
	wantReceiveLimited(e, q, 2, 10, "", true)
	wantReceiveLimited(e, q, 4, 10, "d", false)

	e.wantAck(q, engine.RejectStale, refsOf(got), ok)
	wantReceiveLimited(e, q, 3, 10, "", true)
	wantReceiveLimited(e, q, 0, 10, "e f", false)
	wantReceiveLimited(e, q, 3, 10, "", false)

	e.clock.Advance(30 * time.Second)
	wantReceiveLimited(e, q, 3, 10, "a b d", false)
	wantReceiveLimited(e, q, 3, 10, "", true)
}

func testReceiveInFlightLimitCapacity(t testing.TB, e *env) {
	full := func(name string) (*engine.Queue, []engine.Ref) {
		q := e.create(name, withRetention(time.Hour))
		e.send(q, "a b c")
		refs := refsOf(wantReceiveLimited(e, q, 2, 2, "a b", false))
		wantReceiveLimited(e, q, 2, 2, "", true)
		return q, refs
	}
	q, refs := full("Acknowledge")
	e.wantAck(q, engine.RejectStale, refs[:1], ok)
	wantReceiveLimited(e, q, 2, 10, "c", false)

	q, refs = full("ChangeVisibility")
	e.wantChange(q, engine.RejectStale, 0, refs[1:], ok)
	wantReceiveLimited(e, q, 2, 10, "b", false)

	q, refs = full("Release")
	e.release(q, refs[0])
	wantReceiveLimited(e, q, 2, 10, "a", false)

	q, _ = full("Purge")
	e.purge(q)
	e.send(q, "x y z")
	wantReceiveLimited(e, q, 2, 10, "x y", false)

	q, _ = full("Deadline")
	e.clock.Advance(30 * time.Second)
	wantReceiveLimited(e, q, 2, 10, "a b", false)

	q, refs = full("Expiry")
	e.wantChange(q, engine.RejectStale, 10*time.Hour, refs, ok, ok)
	e.clock.Advance(59 * time.Minute)
	e.send(q, "x y z")
	e.clock.Advance(time.Minute)
	wantReceiveLimited(e, q, 2, 10, "x y", false)
	if t.Failed() {
		return
	}
	wantReceiveLimited(e, q, 2, 10, "", true)
}

func testReceiveInFlightLimitTimeoutZero(_ testing.TB, e *env) {
	q := e.create("q", withTimeout(0))
	e.send(q, "a b c")
	wantReceiveLimited(e, q, 2, 10, "a b", false)
	wantReceiveLimited(e, q, 2, 10, "a b", false)
	e.wantCounts(q, counts{Visible: 3})
}

func testReceiveInFlightLimitCountsHiddenAgain(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b c")
	refs := refsOf(e.receiveFor(q, 2, time.Second))
	e.clock.Advance(time.Second)
	e.wantChange(q, engine.RejectStale, time.Hour, refs, ok, ok)
	wantReceiveLimited(e, q, 2, 10, "", true)
	wantReceiveLimited(e, q, 3, 10, "c", false)
}
