package storetest

import (
	"reflect"
	"testing"
	"time"

	"queues/engine"
)

func pauseTests() []test {
	return []test{
		{"ReceivesFindNothing", testPauseReceivesFindNothing},
		{"NoAttemptAndNoRedrive", testPauseNoAttemptAndNoRedrive},
		{"ResumeReportsNextDueTime", testPauseResumeReportsNextDueTime},
	}
}

// setPaused pauses or resumes a queue. It discards earlier reports.
func setPaused(e *env, q *engine.Queue, on bool) {
	e.t.Helper()
	e.log.take()
	e.update(q, func(q *engine.Queue) { q.Paused = on })
}

// wantPaused checks that a receive is empty and gives no reason to retry.
func wantPaused(e *env, p engine.ReceiveParams) {
	e.t.Helper()
	e.log.take()
	got := e.receiveAll(p)
	r := e.log.take()[p.Queue]
	if !reflect.DeepEqual(got, engine.ReceiveResult{}) || r.Ready > 0 {
		e.t.Fatalf("a receive from a paused queue gave %+v and reported %+v, want nothing", got, r)
	}
}

func testPauseReceivesFindNothing(t testing.TB, e *env) {
	eachKind(e, func(q, _ *engine.Queue, _ []engine.Sent, held []engine.Ref) {
		setPaused(e, q, true)
		wantPaused(e, engine.ReceiveParams{Queue: q.ID, Max: 10, InFlightLimit: 1})
		e.wantAck(q, engine.RejectStale, held, ok)
		e.sendGrouped(q, "b3")
		wantPaused(e, engine.ReceiveParams{Queue: q.ID, Max: 10})
		e.wantCounts(q, counts{Visible: 3})
		setPaused(e, q, false)
		wantWoken(e, q)
		if got := e.wantReceive(q, "b1 b2 b3")[0].Receives; got != 1 {
			t.Errorf("Receive returned %d receives, want 1", got)
		}
	})
}

func testPauseNoAttemptAndNoRedrive(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead", asFIFO)
	e.sendGrouped(q, "a1 b1")
	attempt := engine.ReceiveParams{Queue: q.ID, Max: 1, AttemptID: "x"}
	e.receiveAll(attempt)
	e.wantReceiveFor(q, 0, "b1")
	setPaused(e, q, true)
	wantPaused(e, attempt)
	wantPaused(e, engine.ReceiveParams{Queue: q.ID, Max: 10})
	e.wantCounts(dead, counts{})
}

func testPauseResumeReportsNextDueTime(t testing.TB, e *env) {
	q := e.create("q")
	setPaused(e, q, true)
	e.sendLater(q, time.Minute, "a")
	setPaused(e, q, false)
	if got, want := e.log.take()[q.ID].Due, e.clock.Now().Add(time.Minute); got.IsZero() || got.After(want) {
		t.Errorf("reported as due at %v, want %v", got, want)
	}
}
