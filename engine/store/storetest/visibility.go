package storetest

import (
	"testing"
	"time"

	"queues/engine"
)

func visibilityTests() []test {
	return []test{
		{"Deadline", testVisibilityDeadline},
		{"ChangeCountsFromTheCommit", testVisibilityChangeCountsFromTheCommit},
		{"ChangeIsForThisReceiveOnly", testVisibilityChangeIsForThisReceiveOnly},
		{"ZeroFrees", testVisibilityZeroFrees},
		{"HidesAgain", testVisibilityHidesAgain},
		{"NeverCountsAsReceive", testVisibilityNeverCountsAsReceive},
		{"Batch", testVisibilityBatch},
		{"SameRefTwice", testVisibilitySameRefTwice},
		{"AfterRemoval", testVisibilityAfterRemoval},
		{"MaxTotal", testVisibilityMaxTotal},
		{"MaxTotalIsOfTheLastReceive", testVisibilityMaxTotalIsOfTheLastReceive},
		{"RejectExpired", testVisibilityRejectExpired},
		{"ManyDeadlinesAtOnce", testVisibilityManyDeadlinesAtOnce},
	}
}

func testVisibilityDeadline(_ testing.TB, e *env) {
	q := e.create("q", withTimeout(10*time.Second))
	e.send(q, "a")
	e.wantReceiveOnly(q, "a")
	e.clock.Advance(10*time.Second - time.Millisecond)
	e.wantReceive(q, "")
	e.wantCounts(q, counts{InFlight: 1})
	e.clock.Advance(time.Millisecond)
	e.wantCounts(q, counts{Visible: 1})
	e.wantReceiveOnly(q, "a")
}

func testVisibilityChangeCountsFromTheCommit(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	got := e.wantReceive(q, "a b")

	e.clock.Advance(20 * time.Second)
	e.wantChange(q, engine.RejectStale, 20*time.Second, refsOf(got[:1]), ok)
	e.wantChange(q, engine.RejectStale, 5*time.Second, refsOf(got[1:]), ok)

	e.clock.Advance(5 * time.Second)
	e.wantReceive(q, "b")

	e.clock.Advance(15*time.Second - time.Millisecond)
	e.wantReceive(q, "")

	e.clock.Advance(time.Millisecond)
	e.wantReceive(q, "a")
}

func testVisibilityChangeIsForThisReceiveOnly(_ testing.TB, e *env) {
	q := e.create("q", withTimeout(10*time.Second))
	e.send(q, "a")
	d := e.wantReceiveOnly(q, "a")
	e.wantChange(q, engine.RejectStale, time.Hour, []engine.Ref{d.Ref}, ok)
	e.clock.Advance(time.Hour)
	if d = e.wantReceiveOnly(q, "a"); !d.Deadline.Equal(e.clock.Now().Add(10 * time.Second)) {
		e.t.Errorf("the next receive's deadline is %v, want %v", d.Deadline, e.clock.Now().Add(10*time.Second))
	}
	e.clock.Advance(10 * time.Second)
	e.wantReceiveOnly(q, "a")
}

func testVisibilityZeroFrees(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	got := e.wantReceive(q, "a b")
	e.wantChange(q, engine.RejectStale, 0, refsOf(got[1:]), ok)
	e.wantCounts(q, counts{Visible: 1, InFlight: 1})
	e.wantChange(q, engine.RejectStale, 0, refsOf(got[1:]), ok)
	e.wantReceive(q, "b")
	e.wantChange(q, engine.RejectStale, 0, refsOf(got), ok, int(engine.StaleReceipt))
	e.wantReceive(q, "a")
}

func testVisibilityHidesAgain(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	got := e.wantReceive(q, "a b")
	e.clock.Advance(time.Minute)
	e.wantCounts(q, counts{Visible: 2})

	e.wantChange(q, engine.RejectStale, 10*time.Second, refsOf(got[:1]), ok)
	e.wantCounts(q, counts{Visible: 1, InFlight: 1})
	e.wantReceive(q, "b")

	e.clock.Advance(10*time.Second - time.Millisecond)
	e.wantReceive(q, "")

	e.clock.Advance(time.Millisecond)
	e.wantReceive(q, "a")
}

func testVisibilityNeverCountsAsReceive(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	first := e.wantReceiveOne(q, "a")
	for _, timeout := range []time.Duration{time.Hour, 0, time.Second, 0, time.Minute, 0} {
		e.wantChange(q, engine.RejectStale, timeout, []engine.Ref{first.Ref}, ok)
	}
	e.clock.Advance(time.Second)
	again := e.wantReceiveOne(q, "a")
	if again.Receives != 2 || !again.FirstReceived.Equal(first.FirstReceived) {
		e.t.Errorf("%d receives, first at %v; want 2, %v", again.Receives, again.FirstReceived, first.FirstReceived)
	}
}

func testVisibilityBatch(_ testing.TB, e *env) {
	q := e.create("q")
	other := e.create("other")
	e.send(q, "a b c d")
	e.send(other, "x")
	got := e.wantReceive(q, "a b c d")
	foreign := e.wantReceiveOnly(other, "x")
	e.wantAck(q, engine.RejectStale, refsOf(got[1:2]), ok)

	e.wantChangeWith(engine.ChangeVisibilityParams{
		Queue: q.ID,
		Changes: []engine.Change{
			{Ref: foreign.Ref, Timeout: 0},
			{Ref: got[0].Ref, Timeout: 5 * time.Second},
			{Ref: "no reference", Timeout: 0},
			{Ref: got[1].Ref, Timeout: 0},
			{Ref: got[2].Ref, Timeout: 13 * time.Hour},
			{Ref: got[3].Ref, Timeout: 0},
			{Ref: "", Timeout: 0},
		},
		MaxTotal: 12 * time.Hour,
	}, int(engine.InvalidReceipt), ok, int(engine.InvalidReceipt), int(engine.MessageGone),
		int(engine.VisibilityLimit), ok, int(engine.InvalidReceipt))

	e.wantReceive(q, "d")
	e.wantReceive(other, "")
	e.clock.Advance(5 * time.Second)
	e.wantReceive(q, "a")
	e.clock.Advance(25 * time.Second)
	e.wantReceive(q, "c d")
}

func testVisibilitySameRefTwice(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	got := e.wantReceive(q, "a b")
	e.wantChangeWith(engine.ChangeVisibilityParams{
		Queue: q.ID,
		Changes: []engine.Change{
			{Ref: got[0].Ref, Timeout: 0},
			{Ref: got[0].Ref, Timeout: time.Hour},
			{Ref: got[1].Ref, Timeout: time.Hour},
			{Ref: got[1].Ref, Timeout: 0},
		},
	}, ok, ok, ok, ok)
	e.wantCounts(q, counts{Visible: 1, InFlight: 1})
	e.wantReceive(q, "b")
	e.clock.Advance(time.Hour)
	e.wantReceive(q, "a b")
}

func testVisibilityAfterRemoval(_ testing.TB, e *env) {
	q := e.create("q", withRetention(time.Hour))
	e.send(q, "acked purged")
	got := e.wantReceive(q, "acked purged")

	e.wantAck(q, engine.RejectStale, refsOf(got[:1]), ok)
	e.purge(q)
	e.send(q, "expired")
	refs := append(refsOf(got), e.wantReceiveOnly(q, "expired").Ref)
	e.clock.Advance(time.Hour)

	gone := int(engine.MessageGone)
	for _, rule := range []engine.StaleRule{engine.RejectStale, engine.AcceptStale} {
		e.wantChange(q, rule, 0, refs, gone, gone, gone)
		e.wantChange(q, rule, time.Hour, refs, gone, gone, gone)
	}
	e.wantReceive(q, "")
	e.wantCounts(q, counts{})
}

// wantChangeLimited changes one timeout under a limit of 12 hours in all.
func wantChangeLimited(e *env, q *engine.Queue, d engine.Delivery, timeout time.Duration, want int) {
	e.t.Helper()
	e.wantChangeWith(engine.ChangeVisibilityParams{
		Queue:    q.ID,
		Changes:  []engine.Change{{Ref: d.Ref, Timeout: timeout}},
		MaxTotal: 12 * time.Hour,
	}, want)
}

func testVisibilityMaxTotal(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a")
	d := e.wantReceiveOnly(q, "a")

	wantChangeLimited(e, q, d, 12*time.Hour+time.Millisecond, int(engine.VisibilityLimit))
	wantChangeLimited(e, q, d, 12*time.Hour, ok)

	e.clock.Advance(time.Millisecond)
	wantChangeLimited(e, q, d, 12*time.Hour, int(engine.VisibilityLimit))

	e.clock.Advance(12*time.Hour - 2*time.Millisecond)
	e.wantReceive(q, "")
	wantChangeLimited(e, q, d, time.Millisecond, ok)
	wantChangeLimited(e, q, d, 2*time.Millisecond, int(engine.VisibilityLimit))

	e.clock.Advance(time.Millisecond)
	e.wantChange(q, engine.RejectStale, 24*time.Hour, []engine.Ref{d.Ref}, ok)
	e.wantReceive(q, "")
}

func testVisibilityMaxTotalIsOfTheLastReceive(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a")
	first := e.wantReceiveOnly(q, "a")
	e.clock.Advance(10 * time.Hour)
	second := e.wantReceiveOnly(q, "a")
	wantChangeLimited(e, q, second, 12*time.Hour, ok)
	e.clock.Advance(time.Hour)
	for ref, want := range map[engine.Ref]int{first.Ref: ok, second.Ref: ok} {
		e.wantChangeWith(engine.ChangeVisibilityParams{
			Queue:    q.ID,
			Changes:  []engine.Change{{Ref: ref, Timeout: 11 * time.Hour}},
			Stale:    engine.AcceptStale,
			MaxTotal: 12 * time.Hour,
		}, want)
	}
	wantChangeLimited(e, q, second, 11*time.Hour+time.Millisecond, int(engine.VisibilityLimit))
}

func testVisibilityRejectExpired(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a")
	d := e.wantReceiveOnly(q, "a")
	change := func(timeout time.Duration, want int) {
		e.t.Helper()
		e.wantChangeWith(engine.ChangeVisibilityParams{
			Queue:         q.ID,
			Changes:       []engine.Change{{Ref: d.Ref, Timeout: timeout}},
			RejectExpired: true,
		}, want)
	}

	change(time.Minute, ok)
	e.clock.Advance(time.Minute - time.Millisecond)
	change(time.Second, ok)

	e.clock.Advance(time.Second)
	change(time.Hour, int(engine.ExpiredReceipt))
	e.wantCounts(q, counts{Visible: 1})
	change(0, int(engine.ExpiredReceipt))

	e.wantChange(q, engine.RejectStale, time.Minute, []engine.Ref{d.Ref}, ok)
	change(0, ok)
	change(time.Hour, int(engine.ExpiredReceipt))
	e.wantReceiveOnly(q, "a")
}

func testVisibilityManyDeadlinesAtOnce(_ testing.TB, e *env) {
	const n = 2500
	q := e.create("q")
	e.sendMany(q, n, func(int) time.Duration { return 0 })
	e.wantCollect(q, n)
	e.clock.Advance(time.Hour)
	e.wantCollect(q, n)
	e.clock.Advance(time.Hour)
	e.wantCounts(q, counts{Visible: n})
}
