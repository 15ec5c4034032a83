package storetest

import (
	"fmt"
	"strings"
	"testing"

	"queues/engine"
)

// compressibleText returns about size bytes that compress to roughly a third, and that have no spaces.
func compressibleText(size int) string {
	var b strings.Builder
	for n := 0; b.Len() < size; n++ {
		fmt.Fprintf(&b, `{"item":%d,"currency":"€"},`, n*n)
	}
	return b.String()
}

// testBodiesCycleOfCompressibleBodies follows bodies through every operation that reads, counts or copies
// them. A store may compress them, but no caller may see a difference. The shorter body is small once it is
// compressed.
func testBodiesCycleOfCompressibleBodies(t testing.TB, e kindEnv) {
	for _, size := range []int{10_000, 100_000} {
		q, dead := e.createWithDLQ(fmt.Sprint("q", size), fmt.Sprint("dead", size), e.kind)
		n := e.message("a")
		n.Body = compressibleText(size)
		bytes := storedSize(n.Message)
		wantSendWithin(e.env, engine.ByteLimits{Queue: bytes - 1}, q, int(engine.QueueFull), n)
		wantSendWithin(e.env, engine.ByteLimits{Queue: bytes}, q, ok, n)
		e.restart()
		wantTotals(e.env, q, engine.Totals{Sent: 1, SentBytes: int64(len(n.Body))}, bytes)
		wantBodyAndSizes(e.env, q, n.Message)
		wantMessage(t, e.wantReceiveFor(q, 0, n.Body)[0].Message, n.Message)

		e.wantReceiveRetrying(q, 10, 0, "")
		wantBodyAndSizes(e.env, dead, n.Message)
		wantTotals(e.env, dead, engine.Totals{DeadArrived: 1}, bytes)
		e.moves.start(dead, q, 0)
		e.moves.drain()
		wantBodyAndSizes(e.env, q, n.Message)
		e.ackAll(q, e.wantReceive(q, n.Body))
		if sourceBytes, targetBytes := statsOf(e.env, q).Bytes, statsOf(e.env, dead).Bytes; sourceBytes != 0 || targetBytes != 0 {
			t.Errorf("the empty queues have %d and %d bytes, want 0", sourceBytes, targetBytes)
		}
	}
}

// wantBodyAndSizes checks previews of several lengths of the only message in a queue.
func wantBodyAndSizes(e *env, q *engine.Queue, want engine.Message) {
	e.t.Helper()
	for _, length := range []int{0, 100, engine.WholeBody} {
		page, err := e.store.Peek(e.t.Context(), engine.PeekParams{Queue: q.ID, Limit: 10, BodyBytes: length})
		if err != nil || len(page.Messages) != 1 {
			e.t.Fatalf("Peek found %d messages, %v; want 1", len(page.Messages), err)
		}
		got := page.Messages[0]
		if got.Body != want.Body[:min(length, len(want.Body))] || got.BodyBytes != want.BodySize() || got.Bytes != want.Size() {
			e.t.Errorf("a preview of %d bytes is %.40q with the sizes %d and %d, want %.40q, %d and %d",
				length, got.Body, got.BodyBytes, got.Bytes, want.Body, want.BodySize(), want.Size())
		}
	}
}
