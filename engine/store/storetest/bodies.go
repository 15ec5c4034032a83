package storetest

import (
	"strconv"
	"testing"
	"time"

	"queues/engine"
)

func bodyTests() []test {
	return append(forKinds([]kindTest{
		{"Cycle", testBodiesCycle},
		{"CycleOfCompressibleBodies", testBodiesCycleOfCompressibleBodies},
		{"DeletedWithItsMessage", testBodiesDeletedWithItsMessage},
		{"MovesWithItsMessage", testBodiesMovesWithItsMessage},
		{"Edits", testBodiesEdits},
		{"Received", testBodiesReceived},
	}), test{"Budgets", testBodiesBudgets}, test{"ManyAreSwept", testBodiesManyAreSwept}, test{"AnyBytes", testBodiesAnyBytes})
}

func testBodiesCycle(t testing.TB, e kindEnv) {
	q := e.create("q", e.kind, withDelay(time.Hour))
	n, _ := e.sendLarge(q, "")
	size := storedSize(n.Message)
	e.restart()

	wantTotals(e.env, q, engine.Totals{Sent: 1, SentBytes: n.Large.Bytes}, size)
	wantSendWithin(e.env, engine.ByteLimits{Queue: size}, q, int(engine.QueueFull), e.message("b"))
	peeked := wantPeek(e.env, q, engine.PeekParams{}, "")[0]
	wantMessage(t, peeked.Message, n.Message)
	if peeked.BodyBytes != n.BodySize() || peeked.Bytes != n.Size() {
		t.Errorf("a peek says %d and %d bytes, want %d and %d", peeked.BodyBytes, peeked.Bytes, n.BodySize(), n.Size())
	}

	var got []engine.Delivery
	for range 4 {
		e.clock.Advance(time.Hour)
		e.large.wantWhole(n.Large)
		if got = e.receive(q, 10); len(got) != 1 {
			t.Fatalf("received %d messages, want 1", len(got))
		}
		wantMessage(t, got[0].Message, n.Message)
	}

	e.ackAll(q, got)
	e.restart()
	e.large.wantSwept(n.Large)
	wantTotals(e.env, q, engine.Totals{Sent: 1, SentBytes: n.Large.Bytes, Received: 4, Returned: 3, Deleted: 1, Processed: 1}, 0)
}

// testBodiesDeletedWithItsMessage ends a message in flight, a visible one and a delayed one in each way.
func testBodiesDeletedWithItsMessage(_ testing.TB, e kindEnv) {
	bystander, _ := e.sendLarge(e.create("other", e.kind), "x")
	for i, end := range []func(*engine.Queue, []engine.Sent){
		func(q *engine.Queue, sent []engine.Sent) {
			wantEdits(e.env, q, true, edits(engine.EditRemove, nil, sent...), ok, ok, ok)
		},
		func(*engine.Queue, []engine.Sent) { e.clock.Advance(time.Hour) },
		func(q *engine.Queue, _ []engine.Sent) { e.purge(q) },
		func(q *engine.Queue, _ []engine.Sent) { e.delete(q) },
	} {
		q := e.create(string(rune('a'+i)), e.kind, withRetention(time.Hour), withTimeout(2*time.Hour))
		a, held := e.sendLarge(q, "a")
		e.wantReceiveOnly(q, "a")
		b, seen := e.sendLarge(q, "b")
		setDelay(e.env, q, 2*time.Hour)
		c, late := e.sendLarge(q, "c")
		end(q, []engine.Sent{held, seen, late})
		e.large.wantSwept(a.Large, b.Large, c.Large)
	}
	e.large.wantWhole(bystander.Large)

	// The sweep of a purge spares what came after it.
	q := e.create("q", e.kind)
	before, _ := e.sendLarge(q, "a")
	e.purge(q)
	after, _ := e.sendLarge(q, "b")
	e.large.wantSwept(before.Large)
	e.large.wantReceive(q, "b", after.Large)
}

func testBodiesMovesWithItsMessage(t testing.TB, e kindEnv) {
	q, dead := e.createWithDLQ("q", "dead", e.kind)
	last := e.create("last", e.kind)
	n, _ := e.sendLarge(q, "a")

	e.wantReceiveFor(q, 0, "a")
	e.wantReceiveRetrying(q, 10, 0, "")
	if sourceBytes, targetBytes := statsOf(e.env, q).Bytes, statsOf(e.env, dead).Bytes; sourceBytes != 0 || targetBytes < n.Large.Bytes {
		t.Errorf("the queue has %d bytes and its dead letters %d, with a body of %d; want 0 bytes, and at least the body's size",
			sourceBytes, targetBytes, n.Large.Bytes)
	}

	e.delete(q)
	e.release(dead, e.large.wantReceive(dead, "a", n.Large).Ref)

	refused := e.moves.start(dead, last, 0)
	e.moves.drain()
	e.moves.want(dead, refused, engine.MoveFailed, engine.TooLarge, 0)

	extend := engine.UpdateQueueParams{
		Queue: last.ID,
		Change: func(q *engine.Queue) error {
			q.Tags = map[string]string{engine.TagMaxSize: strconv.FormatInt(n.Large.Bytes, 10)}
			return nil
		},
	}
	if _, err := e.store.UpdateQueue(t.Context(), extend); err != nil {
		t.Fatal(err)
	}

	e.moves.start(dead, last, 0)
	e.moves.drain()
	if sourceBytes, targetBytes := statsOf(e.env, dead).Bytes, statsOf(e.env, last).Bytes; sourceBytes != 0 || targetBytes < n.Large.Bytes {
		t.Errorf("the source has %d bytes and the target %d, with a body of %d; want 0 bytes, and at least the body's size", sourceBytes, targetBytes, n.Large.Bytes)
	}

	e.purge(dead)
	e.restart()
	e.large.wantReceive(last, "a", n.Large)

	e.delete(last)
	e.large.wantSwept(n.Large)
}

func testBodiesEdits(t testing.TB, e kindEnv) {
	q := e.create("q", e.kind)
	other := e.create("other", e.kind)
	n, sent := e.sendLarge(q, "a")
	replace := func(from, to *engine.Queue, body *engine.LargeBody, want int) {
		t.Helper()
		edit := engine.Edit{Sequence: sent.Sequence, Op: engine.EditMove, Target: to.ID, Content: new(withBody(e.message("b"), body))}
		done := wantEdits(e.env, from, true, []engine.Edit{edit}, want)
		if want == ok {
			sent = done[0].Sent
		}
	}

	sent = wantEdits(e.env, q, true, edits(engine.EditDeadLetter, other, sent), ok)[0].Sent
	e.large.wantReceive(other, "a", n.Large)
	sent = wantEdits(e.env, other, true, edits(engine.EditMove, q, sent), ok)[0].Sent
	e.large.wantReceive(q, "a", n.Large)

	replace(q, q, n.Large, ok)
	replace(q, other, n.Large, ok)
	e.purge(q)
	e.large.wantReceive(other, "b", n.Large)

	foreign, _ := e.sendLarge(q, "x")
	for _, body := range []*engine.LargeBody{newBody(2), e.large.upload(other, 2), foreign.Large} {
		replace(other, other, body, bodyGone)
	}
	e.large.wantWhole(n.Large)
	replace(other, other, nil, ok)
	replace(other, other, n.Large, bodyGone)
	e.large.wantSwept(n.Large)
	if got := e.wantReceiveOnly(other, "b"); got.Large != nil || statsOf(e.env, other).Bytes >= engine.ChunkBytes {
		t.Errorf("after the replacement, Large = %+v and the queue has %d bytes; want nil, and less than a chunk", got.Large, statsOf(e.env, other).Bytes)
	}
	e.large.wantReceive(q, "x", foreign.Large)
}

func testBodiesReceived(t testing.TB, e kindEnv) {
	q := e.create("q", e.kind, withRetention(time.Hour))
	other := e.create("other", e.kind)

	want := func(q *engine.Queue, d engine.Delivery, outcome int) {
		t.Helper()
		got, err := e.store.Received(t.Context(), q.ID, d.Ref)
		wantOutcome(t, "Received", err, outcome)
		if err == nil {
			wantMessage(t, got, d.Message)
		}
	}

	e.sendLarge(q, "a")
	e.put(q, "bc")
	first := e.wantReceive(q, "a b c")
	want(q, first[0], ok)
	want(q, first[1], ok)
	want(other, first[0], int(engine.InvalidReceipt))
	want(q, engine.Delivery{Ref: "\x07z"}, int(engine.InvalidReceipt))
	e.wantCounts(q, counts{InFlight: 3})

	e.clock.Advance(time.Minute)
	e.restart()
	want(q, first[0], ok)
	e.wantCounts(q, counts{Visible: 3})

	second := e.wantReceive(q, "a b c")
	want(q, first[0], int(engine.StaleReceipt))
	want(q, second[0], ok)
	e.ackAll(q, second[:1])
	want(q, second[0], int(engine.MessageGone))
	e.clock.Advance(time.Hour - time.Minute)
	want(q, second[1], int(engine.MessageGone))

	e.put(q, "d")
	purged := e.wantReceiveRetrying(q, 10, time.Minute, "d")[0]
	e.purge(q)
	want(q, purged, int(engine.MessageGone))
	e.delete(q)
	want(q, purged, int(engine.QueueNotFound))
}

// testBodiesBudgets: chunks are read later, so they take no memory from a receive or a peek.
func testBodiesBudgets(t testing.TB, e *env) {
	q := e.create("q")
	for _, name := range []string{"a", "b", "c"} {
		e.large.wantSend(q, name, e.large.upload(q, 5), ok)
	}
	page, err := e.store.Peek(t.Context(), engine.PeekParams{Queue: q.ID, Limit: 10, BodyBytes: engine.WholeBody})
	if err != nil || len(page.Messages) != 3 {
		t.Errorf("a peek gave %d messages, %v; want 3", len(page.Messages), err)
	}
	if got := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 10, Receiver: &receiver{has: 10_000}}); len(got.Messages) != 3 {
		t.Errorf("received %d messages, want 3", len(got.Messages))
	}
}

func testBodiesManyAreSwept(_ testing.TB, e *env) {
	q := e.create("q")
	bodies := []*engine.LargeBody{e.large.upload(q, 70)}
	for range 70 {
		bodies = append(bodies, e.large.upload(q, 1))
	}
	var batch []engine.NewMessage
	for _, body := range bodies {
		batch = append(batch, withBody(message("a"), body))
	}
	e.sendAll(q, batch...)
	e.large.wantWhole(bodies[0])
	e.purge(q)
	e.large.wantSwept(bodies...)
}

// testBodiesAnyBytes sends ciphertext, which every store must take.
func testBodiesAnyBytes(t testing.TB, e *env) {
	const text = "\x00\xff\xc3\x28é\x00\\x00'\xf0\x9f\x00"
	for _, kind := range []func(*engine.CreateQueueParams){func(*engine.CreateQueueParams) {}, asFIFO} {
		q, dead := e.createWithDLQ("q", "dead", kind)
		n := grouped("a")
		n.Body = text
		n.Key = 1<<63 - 1
		e.sendAll(q, n)
		e.restart()

		for cut := range len(text) + 1 {
			page, err := e.store.Peek(t.Context(), engine.PeekParams{Queue: q.ID, Limit: 1, BodyBytes: cut})
			if err != nil || len(page.Messages) != 1 {
				t.Fatalf("Peek gave %+v, %v; want one message", page, err)
			}
			if got := page.Messages[0]; got.Body != text[:cut] || got.BodyBytes != len(text) || got.Key != n.Key {
				t.Fatalf("a peek at %d bytes gave %q of %d, with the key %d; want %q of %d, with the key %d",
					cut, got.Body, got.BodyBytes, got.Key, text[:cut], len(text), n.Key)
			}
		}

		wantMessage(t, e.wantReceiveFor(q, 0, text)[0].Message, n.Message)
		e.wantReceiveRetrying(q, 10, 0, "")
		e.moves.start(dead, q, 0)
		e.moves.drain()
		if got := e.wantReceiveOnly(q, text); got.Key != n.Key {
			t.Errorf("after two moves the key is %d, want %d", got.Key, n.Key)
		}

		e.delete(q)
		e.delete(dead)
	}
}
