package storetest

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
)

func attemptTests() []test {
	return []test{
		{"RetryReturnsSameMessages", testAttemptsRetryReturnsSameMessages},
		{"RetryRestartsTimeouts", testAttemptsRetryRestartsTimeouts},
		{"RefsWork", testAttemptsRefsWork},
		{"OtherIDs", testAttemptsOtherIDs},
		{"SeveralGroups", testAttemptsSeveralGroups},
		{"EndedByAcknowledge", testAttemptsEndedByAcknowledge},
		{"EndedByChange", testAttemptsEndedByChange},
		{"RejectChanged", testAttemptsRejectChanged},
		{"RejectChangedAllowsTimeouts", testAttemptsRejectChangedAllowsTimeouts},
		{"SurvivesFailedCalls", testAttemptsSurvivesFailedCalls},
		{"EndedByDeadline", testAttemptsEndedByDeadline},
		{"EndedByAnotherReceive", testAttemptsEndedByAnotherReceive},
		{"EndedByRelease", testAttemptsEndedByRelease},
		{"EndedByPurge", testAttemptsEndedByPurge},
		{"EndedByExpiry", testAttemptsEndedByExpiry},
		{"Window", testAttemptsWindow},
		{"WindowExpired", testAttemptsWindowExpired},
		{"EmptyStoresNothing", testAttemptsEmptyStoresNothing},
		{"NewReceiveWithSameID", testAttemptsNewReceiveWithSameID},
		{"QueuesAreIndependent", testAttemptsQueuesAreIndependent},
		{"IDsAreExact", testAttemptsIDsAreExact},
		{"StandardIgnoresIt", testAttemptsStandardIgnoresIt},
		{"Reports", testAttemptsReports},
	}
}

// wantAttempt receives up to 10 messages for a minute under an attempt ID, whose
// bodies must be these.
func wantAttempt(e *env, q *engine.Queue, id, bodies string) []engine.Delivery {
	e.t.Helper()
	timeout := time.Minute
	r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 10, Visibility: &timeout, AttemptID: id})
	if got := bodiesOf(r.Messages); got != bodies {
		e.t.Fatalf("received %q under the attempt id %q, want %q", got, id, bodies)
	}
	return r.Messages
}

// wantRepeat retries a receive, and checks that it returns the same messages and references with
// restarted timeouts.
func wantRepeat(e *env, q *engine.Queue, id string, want []engine.Delivery) {
	e.t.Helper()
	got := wantAttempt(e, q, id, bodiesOf(want))
	for i, d := range want {
		d.Deadline = e.clock.Now().Add(time.Minute)
		if diff := cmp.Diff(d, got[i]); diff != "" {
			e.t.Fatalf("the repeated receive differs (-first +again):\n%s", diff)
		}
	}
}

func testAttemptsRetryReturnsSameMessages(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2")
	first := wantAttempt(e, q, "x", "a1 a2")
	wantRepeat(e, q, "x", first)

	e.sendGrouped(q, "a3 b1")
	e.clock.Advance(10 * time.Second)
	wantRepeat(e, q, "x", first)
	e.drain()
	wantRepeat(e, q, "x", first)
	e.wantCounts(q, counts{Visible: 2, InFlight: 2})
	e.wantReceive(q, "b1")

	e.clock.Advance(time.Minute)
	for _, d := range e.wantReceive(q, "b1 a1 a2 a3")[1:3] {
		if d.Receives != 2 || !d.FirstReceived.Equal(first[0].FirstReceived) {
			e.t.Errorf("%s: %d receives, first at %v; want 2, %v", d.Body, d.Receives, d.FirstReceived, first[0].FirstReceived)
		}
	}
}

func testAttemptsRejectChanged(t testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2")
	e.wantAck(q, engine.RejectStale, refsOf(wantAttempt(e, q, "deleted", "a1 a2")[1:]), ok)
	e.sendGrouped(q, "b1")
	e.wantChange(q, engine.RejectStale, 0, refsOf(wantAttempt(e, q, "changed", "b1")), ok)

	for _, id := range []string{"deleted", "changed"} {
		_, err := e.store.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 10, AttemptID: id, RejectChangedAttempt: true})
		if !engine.HasCode(err, engine.AttemptChanged) {
			t.Errorf("repeating the attempt %q returned %v, want AttemptChanged", id, err)
		}
	}
	e.wantCounts(q, counts{Visible: 1, InFlight: 1})

	e.clock.Advance(engine.AttemptWindow)
	e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 10, AttemptID: "deleted", RejectChangedAttempt: true})
	e.wantCounts(q, counts{InFlight: 2})
}

func testAttemptsRejectChangedAllowsTimeouts(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1")
	wantAttempt(e, q, "x", "a1")
	e.clock.Advance(time.Minute)

	e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 10, AttemptID: "x", RejectChangedAttempt: true})
	e.wantCounts(q, counts{InFlight: 1})
}

func testAttemptsRetryRestartsTimeouts(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2")
	first := wantAttempt(e, q, "x", "a1 a2")

	for range 4 {
		e.clock.Advance(59 * time.Second)
		wantRepeat(e, q, "x", first)
	}

	e.clock.Advance(time.Minute - time.Millisecond)
	e.wantReceive(q, "")
	e.wantCounts(q, counts{InFlight: 2})

	e.clock.Advance(time.Millisecond)
	e.wantCounts(q, counts{Visible: 2})
	e.wantReceive(q, "a1 a2")
}

func testAttemptsRefsWork(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3")
	first := wantAttempt(e, q, "x", "a1 a2 a3")

	e.clock.Advance(59 * time.Second)
	wantRepeat(e, q, "x", first)

	e.clock.Advance(59 * time.Second)
	e.wantAckWith(engine.AcknowledgeParams{Queue: q.ID, Refs: refsOf(first[:1]), RejectExpired: true}, ok)
	e.wantChange(q, engine.RejectStale, 0, refsOf(first[1:2]), ok)
	e.wantReceiveUpTo(q, 10, time.Minute, "a2")
	e.wantChange(q, engine.RejectStale, 0, refsOf(first[1:2]), int(engine.StaleReceipt))
	e.wantAck(q, engine.RejectStale, refsOf(first[2:]), ok)
}

func testAttemptsOtherIDs(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 b1 c1")
	timeout := time.Minute
	receive := func(id, want string) engine.Ref {
		e.t.Helper()
		r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 1, Visibility: &timeout, AttemptID: id})
		if bodiesOf(r.Messages) != want {
			e.t.Fatalf("attempt %q: received %q, want %q", id, bodiesOf(r.Messages), want)
		}
		return r.Messages[0].Ref
	}

	x := receive("x", "a1")
	y := receive("y", "b1")
	if receive("x", "a1") != x || receive("y", "b1") != y {
		e.t.Error("a repeated receive gave other references")
	}
	receive("", "c1")
	wantAttempt(e, q, "z", "")
}

func testAttemptsSeveralGroups(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 b1 a2 c1")
	first := wantAttempt(e, q, "x", "a1 a2 b1 c1")
	e.sendGrouped(q, "b2 d1")
	e.clock.Advance(time.Second)
	wantRepeat(e, q, "x", first)
	e.wantReceive(q, "d1")
}

func testAttemptsEndedByAcknowledge(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2")
	first := wantAttempt(e, q, "x", "a1 a2")
	e.sendGrouped(q, "a3 b1")

	e.wantAck(q, engine.RejectStale, refsOf(first[1:]), ok)
	second := wantAttempt(e, q, "x", "b1")
	wantRepeat(e, q, "x", second)

	e.wantAck(q, engine.RejectStale, refsOf(first[:1]), ok)
	wantRepeat(e, q, "x", second)
	e.wantReceive(q, "a3")
}

func testAttemptsEndedByChange(_ testing.TB, e *env) {
	for name, timeout := range map[string]time.Duration{"Longer": time.Hour, "Shorter": time.Second, "Zero": 0} {
		q := e.fifo(name)
		e.sendGrouped(q, "a1 a2")
		first := wantAttempt(e, q, "x", "a1 a2")
		e.wantChange(q, engine.RejectStale, timeout, refsOf(first[:1]), ok)
		if timeout > 0 {
			wantAttempt(e, q, "x", "")
			continue
		}
		d := wantAttempt(e, q, "x", "a1")[0]
		if d.Ref == first[0].Ref || d.Receives != 2 {
			e.t.Errorf("after a change: %d receives under the reference %q, want 2 under a new one", d.Receives, d.Ref)
		}
	}
}

func testAttemptsSurvivesFailedCalls(_ testing.TB, e *env) {
	q := e.fifo("q")
	other := e.fifo("other")
	e.sendGrouped(q, "a1")
	old := refsOf(e.wantReceiveUpTo(q, 1, 0, "a1"))
	first := wantAttempt(e, q, "x", "a1")

	e.wantChangeWith(engine.ChangeVisibilityParams{
		Queue:    q.ID,
		Changes:  []engine.Change{{Ref: first[0].Ref, Timeout: time.Hour}},
		MaxTotal: time.Minute,
	}, int(engine.VisibilityLimit))
	e.wantChange(q, engine.RejectStale, 0, old, int(engine.StaleReceipt))
	e.wantAck(q, engine.RejectStale, old, int(engine.StaleReceipt))
	e.wantAck(other, engine.RejectStale, refsOf(first), int(engine.InvalidReceipt))
	e.release(q, old...)

	wantRepeat(e, q, "x", first)
}

func testAttemptsEndedByDeadline(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2")
	first := wantAttempt(e, q, "x", "a1 a2")
	e.clock.Advance(time.Minute - time.Millisecond)
	wantRepeat(e, q, "x", first)
	e.clock.Advance(time.Minute)
	for i, d := range wantAttempt(e, q, "x", "a1 a2") {
		if d.Receives != 2 || d.Ref == first[i].Ref {
			e.t.Errorf("%s: %d receives under the reference %q, want 2 under a new one", d.Body, d.Receives, d.Ref)
		}
	}
}

func testAttemptsEndedByAnotherReceive(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2")
	wantAttempt(e, q, "x", "a1 a2")
	e.clock.Advance(time.Minute)
	e.wantReceiveUpTo(q, 10, time.Hour, "a1 a2")
	wantAttempt(e, q, "x", "")
}

func testAttemptsEndedByRelease(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2")
	first := wantAttempt(e, q, "x", "a1 a2")
	e.release(q, first[0].Ref, first[1].Ref)
	for i, d := range wantAttempt(e, q, "x", "a1 a2") {
		if d.Receives != 1 || d.Ref == first[i].Ref {
			e.t.Errorf("%s: %d receives under the reference %q, want 1 under a new one", d.Body, d.Receives, d.Ref)
		}
	}
}

func testAttemptsEndedByPurge(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2")
	wantAttempt(e, q, "x", "a1 a2")
	e.purge(q)
	wantAttempt(e, q, "x", "")
	e.sendGrouped(q, "a3")
	wantRepeat(e, q, "x", wantAttempt(e, q, "x", "a3"))
}

func testAttemptsEndedByExpiry(_ testing.TB, e *env) {
	q := e.fifo("q", withRetention(time.Minute))
	e.sendGrouped(q, "a1")
	e.clock.Advance(30 * time.Second)
	e.sendGrouped(q, "a2")
	first := wantAttempt(e, q, "x", "a1 a2")

	e.clock.Advance(30*time.Second - time.Millisecond)
	wantRepeat(e, q, "x", first)

	e.clock.Advance(time.Millisecond)
	wantAttempt(e, q, "x", "")
	e.wantCounts(q, counts{InFlight: 1})
}

func testAttemptsWindow(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1")
	hour := time.Hour
	p := engine.ReceiveParams{Queue: q.ID, Max: 10, Visibility: &hour, AttemptID: "x"}
	first := e.receiveAll(p).Messages
	e.clock.Advance(engine.AttemptWindow - time.Millisecond)
	second := e.receiveAll(p).Messages
	if len(first) != 1 || len(second) != 1 || first[0].Ref != second[0].Ref || second[0].Receives != 1 {
		e.t.Errorf("received %q and, just before the end of the window, %q; want the same single delivery twice", bodiesOf(first), bodiesOf(second))
	}
}

func testAttemptsWindowExpired(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1")
	hour := time.Hour
	p := engine.ReceiveParams{Queue: q.ID, Max: 10, Visibility: &hour, AttemptID: "x"}
	e.receiveAll(p)

	e.clock.Advance(engine.AttemptWindow)
	if got := e.receiveAll(p).Messages; len(got) != 0 {
		e.t.Fatalf("received %q when the window was over, want nothing", bodiesOf(got))
	}

	e.drain()
	e.sendGrouped(q, "b1")
	if got := e.receiveAll(p).Messages; bodiesOf(got) != "b1" {
		e.t.Errorf("received %q under an attempt id whose window was over, want %q", bodiesOf(got), "b1")
	}
	if got := e.receiveAll(p).Messages; bodiesOf(got) != "b1" {
		e.t.Errorf("received %q again, want %q", bodiesOf(got), "b1")
	}
}

func testAttemptsEmptyStoresNothing(_ testing.TB, e *env) {
	q := e.fifo("q")
	wantAttempt(e, q, "x", "")
	e.sendGrouped(q, "a1")
	first := wantAttempt(e, q, "x", "a1")
	wantRepeat(e, q, "x", first)
	wantAttempt(e, q, "y", "")
	e.wantAck(q, engine.RejectStale, refsOf(first), ok)
	e.sendGrouped(q, "a2")
	wantRepeat(e, q, "y", wantAttempt(e, q, "y", "a2"))
}

func testAttemptsNewReceiveWithSameID(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1")
	first := wantAttempt(e, q, "x", "a1")
	e.wantAck(q, engine.RejectStale, refsOf(first), ok)
	e.sendGrouped(q, "a2 b1")
	second := wantAttempt(e, q, "x", "a2 b1")
	wantRepeat(e, q, "x", second)
	e.wantChange(q, engine.RejectStale, 0, refsOf(second[:1]), ok)
	wantAttempt(e, q, "x", "a2")
}

func testAttemptsQueuesAreIndependent(_ testing.TB, e *env) {
	q := e.fifo("q")
	other := e.fifo("other")
	e.sendGrouped(q, "a1")
	e.sendGrouped(other, "b1")

	first := wantAttempt(e, q, "x", "a1")
	second := wantAttempt(e, other, "x", "b1")
	wantRepeat(e, q, "x", first)
	e.wantAck(q, engine.RejectStale, refsOf(first), ok)
	wantRepeat(e, other, "x", second)

	e.delete(other)
	other = e.fifo("other")
	e.sendGrouped(other, "c1")
	wantAttempt(e, other, "x", "c1")
}

func testAttemptsIDsAreExact(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1")
	first := wantAttempt(e, q, "x", "a1")
	wantAttempt(e, q, "X", "")
	wantAttempt(e, q, "x ", "")
	for _, id := range e.texts("x\x00") {
		wantAttempt(e, q, id, "")
	}
	wantRepeat(e, q, "x", first)
}

func testAttemptsStandardIgnoresIt(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b c")
	p := engine.ReceiveParams{Queue: q.ID, Max: 1, AttemptID: "x"}
	for _, want := range []string{"a", "b", "c", ""} {
		if got := e.receiveAll(p).Messages; bodiesOf(got) != want {
			e.t.Fatalf("received %q, want %q", bodiesOf(got), want)
		}
	}
}

func testAttemptsReports(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1")
	first := wantAttempt(e, q, "x", "a1")

	e.clock.Advance(30 * time.Second)
	e.log.take()
	wantRepeat(e, q, "x", first)
	wantReport(e, q, 0, time.Minute)

	e.clock.Advance(30 * time.Second)
	e.drain()
	e.wantReceive(q, "")

	e.clock.Advance(30 * time.Second)
	e.drain()
	wantReport(e, q, 1, 0)
}
