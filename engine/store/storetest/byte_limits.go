package storetest

import (
	"sync"
	"testing"
	"time"

	"queues/engine"
)

func byteLimitTests() []test {
	return append(forKinds([]kindTest{{"Queue", testByteLimitsQueue}}),
		test{"Account", testByteLimitsAccount}, test{"ConcurrentSends", testByteLimitsConcurrentSends}, test{"Edits", testByteLimitsEdits},
		test{"Exemptions", testByteLimitsExemptions})
}

// wantSendWithin sends under limits, and expects an outcome.
func wantSendWithin(e *env, limits engine.ByteLimits, q *engine.Queue, want int, messages ...engine.NewMessage) {
	e.t.Helper()
	sent, err := e.store.Send(e.t.Context(), engine.SendParams{Queue: q.ID, Messages: messages, Limits: limits})
	if want != ok {
		wantCode(e.t, "Send", err, engine.Code(want))
	} else if err != nil || sent[0].Duplicate {
		e.t.Fatalf("Send gave %+v, %v; want no error and no duplicate", sent, err)
	}
}

func testByteLimitsQueue(_ testing.TB, e kindEnv) {
	const full = int(engine.QueueFull)
	q, dead := e.createWithDLQ("q", "dead", e.kind)
	size := e.put(q, "a")
	limits := engine.ByteLimits{Queue: 2 * size}
	b := e.message("b")
	c := e.message("c")

	wantSendWithin(e.env, limits, q, full, b, c)
	wantSendWithin(e.env, engine.ByteLimits{Queue: 2*size - 1}, q, full, b)
	wantTotals(e.env, q, engine.Totals{Sent: 1, SentBytes: 1}, size)
	wantSendWithin(e.env, limits, q, ok, b) // a rejected message is no duplicate
	wantSendWithin(e.env, limits, dead, ok, e.message("x"), e.message("y"))

	got := e.wantReceive(q, "a b")
	wantSendWithin(e.env, limits, q, full, c)
	e.ackAll(q, got[:1])
	wantSendWithin(e.env, limits, q, ok, c)

	// A full queue takes dead letters.
	e.clock.Advance(time.Minute)
	e.wantReceiveRetrying(q, 10, time.Hour, "c")
	e.wantCounts(dead, counts{Visible: 3})
	wantSendWithin(e.env, limits, q, ok, e.message("d"))
}

func testByteLimitsAccount(_ testing.TB, e *env) {
	const full = int(engine.AccountFull)
	q := e.create("q")
	far := e.create("far", inRegion, withRetention(time.Hour))
	other := e.create("other", inAccount)
	limits := engine.ByteLimits{Account: 2 * storedSize(message("a").Message)}

	for _, free := range []func(){
		func() { e.ackAll(far, e.receive(far, 2)) },
		func() { e.purge(far) },
		func() {
			e.clock.Advance(time.Hour)
			e.drain()
		},
		func() {
			e.restart()
			wantSendWithin(e, limits, q, full, message("c"))
			e.delete(far)
		},
	} {
		wantSendWithin(e, limits, far, ok, message("a"), message("b"))
		e.clock.Advance(time.Second) // for other nodes
		wantSendWithin(e, limits, q, full, message("c"))
		wantSendWithin(e, limits, other, ok, message("c"))

		free()
		e.clock.Advance(time.Second)
		wantSendWithin(e, limits, q, ok, message("c"), message("d"))
		e.purge(q)
		e.purge(other)
		e.clock.Advance(time.Second)
	}
}

func testByteLimitsExemptions(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead")
	other := e.create("other")
	size := storedSize(message("a").Message)
	ofQueue := engine.ByteLimits{Queue: size}
	ofAccount := engine.ByteLimits{Account: 2 * size}
	exempt := func(bytes int64) {
		e.update(q, func(q *engine.Queue) { q.ExemptBytes = bytes })
		e.clock.Advance(time.Second) // for other nodes
	}

	// The exemption raises the limit of the queue and of its dead-letter queue.
	exempt(2 * size)
	for _, to := range []*engine.Queue{q, dead} {
		wantSendWithin(e, ofQueue, to, ok, message("a"), message("b"), message("c"))
		wantSendWithin(e, ofQueue, to, int(engine.QueueFull), message("d"))
	}
	wantSendWithin(e, ofAccount, other, int(engine.AccountFull), message("a"))

	// Other queues do not get the part of an exemption that is unused.
	exempt(engine.AllBytes)
	e.restart()
	wantSendWithin(e, ofAccount, other, ok, message("a"), message("b"))
	wantSendWithin(e, ofAccount, other, int(engine.AccountFull), message("c"))

	e.purge(other)
	exempt(0)
	wantSendWithin(e, ofAccount, other, int(engine.AccountFull), message("c"))
}

func testByteLimitsConcurrentSends(t testing.TB, e *env) {
	q := e.create("q")
	limits := engine.ByteLimits{Queue: 5 * storedSize(message("a").Message)}
	var wg sync.WaitGroup
	for range 20 {
		wg.Go(func() {
			_, err := e.store.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{message("a")}, Limits: limits})
			if err != nil && engine.ErrorCode(err) != engine.QueueFull {
				t.Errorf("Send: %v", err)
			}
		})
	}
	wg.Wait()
	e.wantCounts(q, counts{Visible: 5})
}

func testByteLimitsEdits(t testing.TB, e *env) {
	q := e.create("q")
	size := storedSize(message("a").Message)
	wantSendWithin(e, engine.ByteLimits{}, q, ok, message("a"), message("b"))

	replaceAll := func(body string, limit int64) error {
		all, err := e.store.Peek(t.Context(), engine.PeekParams{Queue: q.ID, Limit: 2})
		if err != nil {
			return err
		}
		p := engine.EditParams{Queue: q.ID, AccountLimit: limit}
		for _, m := range all.Messages {
			p.Edits = append(p.Edits, engine.Edit{Sequence: m.Sequence, Op: engine.EditMove, Target: q.ID, Content: new(message(body))})
		}
		_, err = e.store.Edit(t.Context(), p)
		return err
	}

	wantCode(t, "Edit", replaceAll("cc", 2*size+1), engine.AccountFull)
	wantTotals(e, q, engine.Totals{Sent: 2, SentBytes: 2}, 2*size)

	if err := replaceAll("cc", 2*size+2); err != nil {
		t.Errorf("an edit that fits: %v", err)
	}
	if err := replaceAll("dd", 1); err != nil {
		t.Errorf("an edit that adds nothing to a full account: %v", err)
	}
	e.wantReceive(q, "dd dd")
}
