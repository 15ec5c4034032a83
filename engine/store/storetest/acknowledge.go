package storetest

import (
	"strings"
	"testing"
	"time"

	"queues/engine"
)

func acknowledgeTests() []test {
	return []test{
		{"Removes", testAcknowledgeRemoves},
		{"Twice", testAcknowledgeTwice},
		{"SameRefTwiceInOneCall", testAcknowledgeSameRefTwiceInOneCall},
		{"AfterTheDeadline", testAcknowledgeAfterTheDeadline},
		{"RejectExpired", testAcknowledgeRejectExpired},
		{"RejectExpiredFollowsTheChange", testAcknowledgeRejectExpiredFollowsTheChange},
		{"Batch", testAcknowledgeBatch},
		{"OtherQueue", testAcknowledgeOtherQueue},
		{"Malformed", testAcknowledgeMalformed},
		{"CorruptRefs", testAcknowledgeCorruptRefs},
		{"LargeBatch", testAcknowledgeLargeBatch},
	}
}

func testAcknowledgeRemoves(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b c")
	got := e.wantReceive(q, "a b c")

	e.wantAck(q, engine.RejectStale, refsOf(got[1:2]), ok)
	e.wantCounts(q, counts{InFlight: 2})

	e.clock.Advance(time.Hour)
	e.wantCounts(q, counts{Visible: 2})
	got = e.wantReceive(q, "a c")

	e.wantAck(q, engine.RejectStale, refsOf(got), ok, ok)
	e.clock.Advance(time.Hour)
	e.wantReceive(q, "")
	if c := e.counts(q); c != (engine.Counts{}) {
		e.t.Errorf("the counts of an empty queue are %+v, want zero", c)
	}
}

func testAcknowledgeTwice(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	refs := refsOf(e.wantReceiveFor(q, 0, "a b"))
	for _, rule := range []engine.StaleRule{engine.RejectStale, engine.AcceptStale} {
		e.send(q, "c")
		ref := refsOf(e.receiveFor(q, 10, time.Hour))
		want := make([]int, len(ref))
		for i := range want {
			want[i] = ok
		}
		e.wantAck(q, rule, ref, want...)
		e.wantAck(q, rule, ref[:1], int(engine.MessageGone))
		e.wantAck(q, rule, refs, int(engine.MessageGone), int(engine.MessageGone))
		e.wantCounts(q, counts{})
	}
}

func testAcknowledgeSameRefTwiceInOneCall(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	got := refsOf(e.wantReceive(q, "a b"))
	e.wantAck(q, engine.RejectStale, []engine.Ref{got[0], got[0], got[1], got[0], got[1]},
		ok, int(engine.MessageGone), ok, int(engine.MessageGone), int(engine.MessageGone))
	e.wantCounts(q, counts{})
}

func testAcknowledgeAfterTheDeadline(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	got := e.wantReceive(q, "a b")
	e.clock.Advance(time.Hour)
	e.wantAck(q, engine.RejectStale, refsOf(got[:1]), ok)
	e.drain()
	e.wantAck(q, engine.RejectStale, refsOf(got[1:]), ok)
	e.wantCounts(q, counts{})
	e.wantReceive(q, "")
}

func testAcknowledgeRejectExpired(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	got := e.wantReceive(q, "a b")
	ack := func(d engine.Delivery, want int) {
		e.t.Helper()
		e.wantAckWith(engine.AcknowledgeParams{Queue: q.ID, Refs: []engine.Ref{d.Ref}, RejectExpired: true}, want)
	}

	e.clock.Advance(30*time.Second - time.Millisecond)
	ack(got[0], ok)

	e.clock.Advance(time.Millisecond)
	ack(got[1], int(engine.ExpiredReceipt))

	e.drain()
	ack(got[1], int(engine.ExpiredReceipt))
	ack(got[0], int(engine.MessageGone))
	ack(e.wantReceiveOnly(q, "b"), ok)
	e.wantCounts(q, counts{})
}

func testAcknowledgeRejectExpiredFollowsTheChange(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b c")
	got := e.wantReceive(q, "a b c")
	e.wantChange(q, engine.RejectStale, time.Hour, refsOf(got[:1]), ok)
	e.wantChange(q, engine.RejectStale, time.Second, refsOf(got[1:2]), ok)
	e.wantChange(q, engine.RejectStale, 0, refsOf(got[2:]), ok)
	e.clock.Advance(time.Second)
	e.wantAckWith(engine.AcknowledgeParams{Queue: q.ID, Refs: refsOf(got), RejectExpired: true},
		ok, int(engine.ExpiredReceipt), int(engine.ExpiredReceipt))
	e.wantReceive(q, "b c")
}

func testAcknowledgeBatch(_ testing.TB, e *env) {
	q := e.create("q")
	other := e.create("other")
	e.send(q, "a b c d")
	e.send(other, "x")
	first := e.receiveFor(q, 1, 0)
	got := e.wantReceive(q, "a b c d")
	foreign := e.wantReceiveOnly(other, "x")

	e.wantAck(q, engine.RejectStale, refsOf(got[1:2]), ok)
	e.wantAck(q, engine.RejectStale,
		[]engine.Ref{foreign.Ref, got[0].Ref, "", got[1].Ref, first[0].Ref, got[2].Ref},
		int(engine.InvalidReceipt), ok, int(engine.InvalidReceipt), int(engine.MessageGone),
		int(engine.MessageGone), ok)

	e.wantCounts(q, counts{InFlight: 1})
	e.wantCounts(other, counts{InFlight: 1})
	e.clock.Advance(30 * time.Second)
	e.wantReceive(q, "d")
	e.wantReceive(other, "x")
}

func testAcknowledgeOtherQueue(_ testing.TB, e *env) {
	queues := []*engine.Queue{e.create("q"), e.create("p"), e.create("r")}
	held := make([]engine.Delivery, len(queues))
	for i, q := range queues {
		e.send(q, "a")
		held[i] = e.wantReceiveOnly(q, "a")
	}

	invalid := int(engine.InvalidReceipt)
	for i, q := range queues {
		foreign := []engine.Ref{held[(i+1)%3].Ref, held[(i+2)%3].Ref}
		for _, rule := range []engine.StaleRule{engine.RejectStale, engine.AcceptStale} {
			e.wantAck(q, rule, foreign, invalid, invalid)
			e.wantChange(q, rule, 0, foreign, invalid, invalid)
		}
		e.release(q, foreign...)
	}

	for _, q := range queues {
		e.wantCounts(q, counts{InFlight: 1})
	}
}

func testAcknowledgeMalformed(t testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a")
	good := string(e.wantReceiveOnly(q, "a").Ref)

	var refs []engine.Ref
	for n := range 200 {
		refs = append(refs, engine.Ref(randomBytes(n)), engine.Ref(strings.Repeat("A", n)), engine.Ref(strings.Repeat("é", n)))
	}
	for n := range good {
		refs = append(refs, engine.Ref(good[:n]), engine.Ref(good[n+1:]))
	}
	for _, extra := range []string{"\x00", " ", "=", "A", good} {
		refs = append(refs, engine.Ref(good+extra), engine.Ref(extra+good))
	}
	refs = append(refs, engine.Ref(strings.Repeat("x", 1<<20)))

	want := make([]int, len(refs))
	for i := range want {
		want[i] = int(engine.InvalidReceipt)
	}

	for _, rule := range []engine.StaleRule{engine.RejectStale, engine.AcceptStale} {
		e.wantAck(q, rule, refs, want...)
		e.wantChange(q, rule, 0, refs, want...)
	}
	e.release(q, refs...)
	e.wantCounts(q, counts{InFlight: 1})

	e.wantAck(q, engine.RejectStale, []engine.Ref{engine.Ref(good)}, ok)
	if t.Failed() {
		return
	}
	e.wantCounts(q, counts{})
}

func testAcknowledgeCorruptRefs(t testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b c d e")
	got := e.wantReceive(q, "a b c d e")

	var refs []engine.Ref
	for i := range len(got[2].Ref) {
		for bit := range 8 {
			bent := []byte(got[2].Ref)
			bent[i] ^= 1 << bit
			refs = append(refs, engine.Ref(bent))
		}
	}
	for n := range engine.MaxRefBytes + 1 {
		refs = append(refs, engine.Ref(make([]byte, n)))
	}

	results, err := e.store.Acknowledge(t.Context(), engine.AcknowledgeParams{Queue: q.ID, Refs: refs})
	for i, code := range outcomes(t, "Acknowledge", len(refs), results, err) {
		switch engine.Code(max(code, 0)) {
		case engine.InvalidReceipt, engine.MessageGone, engine.StaleReceipt:
		default:
			t.Errorf("Acknowledge of the altered reference %q = %v, want InvalidReceipt, MessageGone or StaleReceipt", refs[i], results[i])
		}
	}
	e.wantCounts(q, counts{InFlight: 5})
}

func testAcknowledgeLargeBatch(_ testing.TB, e *env) {
	const n = 1200
	q := e.create("q")
	e.sendMany(q, n, func(int) time.Duration { return 0 })

	var refs []engine.Ref
	for len(refs) < n {
		got := e.receiveFor(q, 100, time.Hour)
		if len(got) == 0 {
			e.t.Fatalf("received %d of %d messages", len(refs), n)
		}
		refs = append(refs, refsOf(got)...)
	}

	want := make([]int, n)
	for i := range want {
		want[i] = ok
	}
	e.wantAck(q, engine.RejectStale, refs, want...)
	e.wantCounts(q, counts{})
}
