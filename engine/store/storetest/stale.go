package storetest

import (
	"testing"
	"time"

	"queues/engine"
)

func staleTests() []test {
	return []test{
		{"Rejected", testStaleRejected},
		{"ActsOnAcknowledge", testStaleActsOnAcknowledge},
		{"ActsOnChange", testStaleActsOnChange},
		{"EveryOlderReceive", testStaleEveryOlderReceive},
		{"WhenVisible", testStaleWhenVisible},
		{"MessageIsGone", testStaleMessageIsGone},
		{"ActsAndRejectExpired", testStaleActsAndRejectExpired},
		{"LatestIsNeverStale", testStaleLatestIsNeverStale},
	}
}

// heldTwice returns a queue with one message whose second receive is in flight,
// and the references of both receives.
func heldTwice(e *env, name string) (q *engine.Queue, old, latest engine.Ref) {
	e.t.Helper()
	q = e.create(name)
	e.send(q, "a")
	old = e.wantReceiveFor(q, 0, "a")[0].Ref
	latest = e.wantReceiveOnly(q, "a").Ref
	return q, old, latest
}

func testStaleRejected(_ testing.TB, e *env) {
	q, old, latest := heldTwice(e, "q")
	stale := int(engine.StaleReceipt)
	e.wantAck(q, engine.RejectStale, []engine.Ref{old}, stale)
	e.wantChange(q, engine.RejectStale, 0, []engine.Ref{old}, stale)
	e.wantChange(q, engine.RejectStale, time.Hour, []engine.Ref{old}, stale)
	e.wantCounts(q, counts{InFlight: 1})

	e.clock.Advance(30 * time.Second)
	e.wantCounts(q, counts{Visible: 1})
	e.wantAck(q, engine.RejectStale, []engine.Ref{old}, stale)

	e.wantAck(q, engine.RejectStale, []engine.Ref{latest}, ok)
	e.wantAck(q, engine.RejectStale, []engine.Ref{old}, int(engine.MessageGone))
}

func testStaleActsOnAcknowledge(_ testing.TB, e *env) {
	q, old, latest := heldTwice(e, "q")
	e.wantAck(q, engine.AcceptStale, []engine.Ref{old, latest}, ok, int(engine.MessageGone))
	e.wantCounts(q, counts{})
	e.clock.Advance(time.Hour)
	e.wantReceive(q, "")
}

func testStaleActsOnChange(_ testing.TB, e *env) {
	q, old, latest := heldTwice(e, "q")
	e.wantChange(q, engine.AcceptStale, 0, []engine.Ref{old}, ok)
	e.wantCounts(q, counts{Visible: 1})
	e.wantChange(q, engine.AcceptStale, time.Hour, []engine.Ref{old}, ok)
	e.clock.Advance(time.Hour - time.Millisecond)
	e.wantReceive(q, "")
	e.wantChange(q, engine.RejectStale, time.Minute, []engine.Ref{latest, old}, ok, int(engine.StaleReceipt))
	e.clock.Advance(time.Minute)
	if d := e.wantReceiveOnly(q, "a"); d.Receives != 3 {
		e.t.Errorf("the message was received %d times, want 3", d.Receives)
	}
}

func testStaleEveryOlderReceive(_ testing.TB, e *env) {
	q := e.create("q", withTimeout(0))
	e.send(q, "a")
	var refs []engine.Ref
	for range 6 {
		refs = append(refs, e.wantReceiveOnly(q, "a").Ref)
	}
	for _, ref := range refs[:5] {
		e.wantAck(q, engine.RejectStale, []engine.Ref{ref}, int(engine.StaleReceipt))
		e.wantChange(q, engine.AcceptStale, time.Minute, []engine.Ref{ref}, ok)
		e.wantAck(q, engine.RejectStale, []engine.Ref{ref}, int(engine.StaleReceipt))
		e.wantCounts(q, counts{InFlight: 1})
		e.wantChange(q, engine.AcceptStale, 0, []engine.Ref{ref}, ok)
	}
	e.wantAck(q, engine.RejectStale, refs[5:], ok)
}

func testStaleWhenVisible(_ testing.TB, e *env) {
	q := e.create("q", withTimeout(0))
	e.send(q, "a")
	old := e.wantReceiveOnly(q, "a").Ref
	latest := e.wantReceiveOnly(q, "a").Ref

	e.wantAck(q, engine.RejectStale, []engine.Ref{old}, int(engine.StaleReceipt))
	e.wantCounts(q, counts{Visible: 1})

	e.wantChange(q, engine.AcceptStale, time.Minute, []engine.Ref{old}, ok)
	e.wantReceive(q, "")

	e.wantChange(q, engine.RejectStale, 0, []engine.Ref{latest}, ok)
	e.wantAck(q, engine.AcceptStale, []engine.Ref{old}, ok)
	e.wantCounts(q, counts{})
}

func testStaleMessageIsGone(_ testing.TB, e *env) {
	gone := int(engine.MessageGone)
	for name, remove := range map[string]func(q *engine.Queue, latest engine.Ref){
		"Acknowledged": func(q *engine.Queue, latest engine.Ref) {
			e.wantAck(q, engine.RejectStale, []engine.Ref{latest}, ok)
		},
		"Purged":  func(q *engine.Queue, _ engine.Ref) { e.purge(q) },
		"Expired": func(*engine.Queue, engine.Ref) { e.clock.Advance(defaults().Retention) },
	} {
		q, old, latest := heldTwice(e, name)
		remove(q, latest)
		e.send(q, "b")

		for _, rule := range []engine.StaleRule{engine.RejectStale, engine.AcceptStale} {
			e.wantAck(q, rule, []engine.Ref{old, latest}, gone, gone)
			e.wantChange(q, rule, time.Minute, []engine.Ref{old, latest}, gone, gone)
			e.wantChange(q, rule, 0, []engine.Ref{old, latest}, gone, gone)
		}
		e.wantReceiveOnly(q, "b")
	}
}

func testStaleActsAndRejectExpired(_ testing.TB, e *env) {
	q, old, latest := heldTwice(e, "q")
	act := func(want int) {
		e.t.Helper()
		e.wantChangeWith(engine.ChangeVisibilityParams{
			Queue:         q.ID,
			Changes:       []engine.Change{{Ref: old, Timeout: time.Minute}},
			Stale:         engine.AcceptStale,
			RejectExpired: true,
		}, want)
	}
	act(ok)
	e.clock.Advance(time.Minute)
	act(int(engine.ExpiredReceipt))
	e.wantAckWith(engine.AcknowledgeParams{
		Queue:         q.ID,
		Refs:          []engine.Ref{old, latest},
		Stale:         engine.AcceptStale,
		RejectExpired: true,
	}, int(engine.ExpiredReceipt), int(engine.ExpiredReceipt))
	e.wantCounts(q, counts{Visible: 1})
}

func testStaleLatestIsNeverStale(_ testing.TB, e *env) {
	q, old, latest := heldTwice(e, "q")
	e.wantChange(q, engine.RejectStale, time.Hour, []engine.Ref{latest}, ok)
	e.wantChange(q, engine.AcceptStale, time.Minute, []engine.Ref{old}, ok)
	e.release(q, old)
	e.clock.Advance(time.Minute)
	e.drain()
	e.wantChange(q, engine.RejectStale, 0, []engine.Ref{latest}, ok)
	e.wantChange(q, engine.RejectStale, time.Minute, []engine.Ref{latest}, ok)
	e.wantAck(q, engine.RejectStale, []engine.Ref{latest}, ok)
}
