package storetest

import (
	"testing"
	"time"

	"queues/engine"
)

func releaseTests() []test {
	return []test{
		{"Undoes", testReleaseUndoes},
		{"RestoresTheFirstReceive", testReleaseRestoresTheFirstReceive},
		{"KeepsPosition", testReleaseKeepsPosition},
		{"ManyReleasesDoNotCount", testReleaseManyReleasesDoNotCount},
		{"OldRefDoesNothing", testReleaseOldRefDoesNothing},
		{"NotInFlightDoesNothing", testReleaseNotInFlightDoesNothing},
		{"InvalidRefs", testReleaseInvalidRefs},
		{"ReleasedRefIsOldAfterwards", testReleaseReleasedRefIsOldAfterwards},
		{"SomeOfABatch", testReleaseSomeOfABatch},
		{"AfterAChange", testReleaseAfterAChange},
		{"WithADelay", testReleaseWithADelay},
		{"DelayBlocksTheGroup", testReleaseDelayBlocksTheGroup},
	}
}

func testReleaseUndoes(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a")
	d := e.wantReceiveOnly(q, "a")
	e.clock.Advance(10 * time.Second)
	e.release(q, d.Ref)
	e.wantCounts(q, counts{Visible: 1})
	again := e.wantReceiveOnly(q, "a")
	if again.Receives != 1 || !again.FirstReceived.Equal(e.clock.Now()) {
		e.t.Errorf("after a release: %d receives, first at %v; want 1, now", again.Receives, again.FirstReceived)
	}
	if again.Ref == d.Ref {
		e.t.Error("the new receive has the reference of the released one")
	}
}

func testReleaseRestoresTheFirstReceive(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a")
	first := e.wantReceiveFor(q, time.Second, "a")[0]
	e.clock.Advance(time.Second)
	second := e.wantReceiveOnly(q, "a")
	e.clock.Advance(time.Second)
	e.release(q, second.Ref)
	third := e.wantReceiveOnly(q, "a")
	if third.Receives != 2 || !third.FirstReceived.Equal(first.FirstReceived) {
		e.t.Errorf("after a release: %d receives, first at %v; want 2, %v", third.Receives, third.FirstReceived, first.FirstReceived)
	}
}

func testReleaseKeepsPosition(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b c d")
	got := e.receive(q, 3)
	e.send(q, "e")
	e.release(q, got[2].Ref, got[0].Ref)
	e.wantReceive(q, "a c d e")
}

func testReleaseManyReleasesDoNotCount(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	for range 100 {
		d := e.wantReceiveOne(q, "a")
		if d.Receives != 1 {
			e.t.Fatalf("Receives = %d after releases, want 1", d.Receives)
		}
		e.release(q, d.Ref)
	}
	e.wantReceive(q, "a b")
}

func testReleaseOldRefDoesNothing(_ testing.TB, e *env) {
	q, old, latest := heldTwice(e, "q")
	e.release(q, old)
	e.wantReceive(q, "")
	e.wantCounts(q, counts{InFlight: 1})
	e.release(q, latest, latest, old)
	if d := e.wantReceiveOnly(q, "a"); d.Receives != 2 {
		e.t.Errorf("the message was received %d times, want 2", d.Receives)
	}
	e.release(q, latest, old)
	e.wantCounts(q, counts{InFlight: 1})
}

func testReleaseNotInFlightDoesNothing(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	got := e.wantReceive(q, "a b")

	e.wantChange(q, engine.RejectStale, 0, refsOf(got[:1]), ok)
	e.release(q, got[0].Ref)
	e.clock.Advance(30 * time.Second)
	e.release(q, got[1].Ref)
	e.drain()
	e.release(q, refsOf(got)...)

	for _, d := range e.wantReceiveFor(q, 0, "a b") {
		if d.Receives != 2 || !d.FirstReceived.Equal(got[0].FirstReceived) {
			e.t.Errorf("%s: a receive that was over was undone: %d receives; want 2, first at %v", d.Body, d.Receives, got[0].FirstReceived)
		}
		e.release(q, d.Ref)
	}

	for _, d := range e.wantReceive(q, "a b") {
		if d.Receives != 3 {
			e.t.Errorf("%s: a receive with timeout 0 was undone: %d receives; want 3", d.Body, d.Receives)
		}
	}
}

func testReleaseInvalidRefs(_ testing.TB, e *env) {
	q := e.create("q")
	other := e.create("other")
	e.send(q, "acked purged")
	e.send(other, "x")
	got := e.wantReceive(q, "acked purged")
	foreign := e.wantReceiveOnly(other, "x")

	e.wantAck(q, engine.RejectStale, refsOf(got[:1]), ok)
	e.purge(q)
	e.send(q, "a b")
	held := e.wantReceive(q, "a b")

	e.release(q, got[0].Ref, foreign.Ref, "", got[1].Ref, "malformed", held[1].Ref)
	e.release(q)
	e.wantCounts(q, counts{Visible: 1, InFlight: 1})
	e.wantCounts(other, counts{InFlight: 1})
	e.wantReceive(q, "b")
}

func testReleaseReleasedRefIsOldAfterwards(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a")
	released := e.wantReceiveOnly(q, "a").Ref
	e.release(q, released)
	latest := e.wantReceiveOnly(q, "a").Ref
	e.wantAck(q, engine.RejectStale, []engine.Ref{released}, int(engine.StaleReceipt))
	e.release(q, released)
	e.wantCounts(q, counts{InFlight: 1})
	e.wantAck(q, engine.RejectStale, []engine.Ref{latest}, ok)
}

func testReleaseSomeOfABatch(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b c d e")
	got := e.wantReceive(q, "a b c d e")
	e.release(q, got[3].Ref, got[1].Ref)
	e.wantCounts(q, counts{Visible: 2, InFlight: 3})
	e.wantAck(q, engine.RejectStale, []engine.Ref{got[0].Ref, got[2].Ref, got[4].Ref}, ok, ok, ok)
	e.wantCounts(q, counts{Visible: 2})
	e.wantReceive(q, "b d")
}

func testReleaseAfterAChange(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a")
	d := e.wantReceiveOnly(q, "a")
	e.wantChange(q, engine.RejectStale, time.Hour, []engine.Ref{d.Ref}, ok)
	e.clock.Advance(time.Minute)
	e.release(q, d.Ref)
	if d = e.wantReceiveOnly(q, "a"); d.Receives != 1 {
		e.t.Errorf("the message was received %d times, want 1", d.Receives)
	}
	e.clock.Advance(30 * time.Second)
	e.wantReceiveOnly(q, "a")
}

func (e *env) releaseAfter(q *engine.Queue, delay time.Duration, refs ...engine.Ref) {
	e.t.Helper()
	if err := e.store.Release(e.t.Context(), q.ID, refs, delay); err != nil {
		e.t.Fatalf("Release: %v", err)
	}
}

func testReleaseWithADelay(t testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead")
	e.send(q, "a")
	ref := e.wantReceiveOnly(q, "a").Ref

	e.releaseAfter(q, time.Hour, ref)
	e.release(q, ref) // a receive is undone only once
	e.clock.Advance(time.Hour - time.Millisecond)
	e.wantCounts(q, counts{InFlight: 1})

	e.clock.Advance(time.Millisecond)
	if again := e.wantReceiveOnly(q, "a"); again.Receives != 1 {
		t.Errorf("after a release: %d receives, want 1", again.Receives)
	}
	e.wantCounts(dead, counts{})
}

func testReleaseDelayBlocksTheGroup(_ testing.TB, e *env) {
	q := e.create("q", asFIFO)
	e.sendGrouped(q, "a1 a2")
	e.releaseAfter(q, time.Hour, e.wantReceiveOne(q, "a1").Ref)
	e.clock.Advance(time.Hour - time.Millisecond)
	e.wantReceive(q, "")
	e.clock.Advance(time.Millisecond)
	e.wantReceive(q, "a1 a2")
}
