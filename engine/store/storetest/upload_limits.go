package storetest

import (
	"testing"
	"time"

	"queues/engine"
)

// twoChunks is a limit that takes two full chunks and a little more.
const twoChunks = 5 * engine.ChunkBytes / 2

// wantPutWithin puts a full chunk under limits, and expects an outcome.
func wantPutWithin(e *env, limits engine.ByteLimits, q *engine.Queue, body *engine.LargeBody, index, want int) {
	e.t.Helper()
	p := engine.PutChunkParams{Queue: q.ID, Body: body.ID, Index: index, Data: make([]byte, engine.ChunkBytes), Limits: limits}
	wantOutcome(e.t, "PutChunk", e.store.PutChunk(e.t.Context(), p), want)
}

func testUploadsQueueLimit(_ testing.TB, e *env) {
	const full = int(engine.QueueFull)
	q := e.create("q")
	limits := engine.ByteLimits{Queue: twoChunks}
	a := newBody(1)
	b := newBody(2)
	c := newBody(2)
	d := newBody(2)

	wantPutWithin(e, limits, q, a, 0, ok)
	wantPutWithin(e, limits, q, b, 0, ok)
	wantPutWithin(e, limits, q, b, 1, full)
	wantPutWithin(e, limits, e.create("other"), newBody(1), 0, ok)

	// The body counts once, as an upload or as a message.
	wantSendWithin(e, limits, q, ok, withBody(message("a"), a))
	wantPutWithin(e, limits, q, c, 0, full)

	e.large.dropUpload(b)
	wantPutWithin(e, limits, q, c, 0, ok)

	e.clock.Advance(engine.UploadTimeout)
	e.drain()
	wantPutWithin(e, limits, q, d, 0, ok)
	wantPutWithin(e, limits, q, d, 1, full)

	e.ackAll(q, e.wantReceive(q, "a"))
	wantPutWithin(e, limits, q, d, 1, ok)
	wantSendWithin(e, limits, q, ok, withBody(message("d"), d))
}

func testUploadsAccountLimit(_ testing.TB, e *env) {
	q := e.create("q")
	far := e.create("far", inRegion)
	other := e.create("other", inAccount)
	limits := engine.ByteLimits{Account: twoChunks}
	a := newBody(1)
	b := newBody(1)

	e.large.wantSend(far, "x", e.large.upload(far, 1), ok)
	wantPutWithin(e, limits, far, a, 0, ok)
	e.clock.Advance(time.Second) // for other nodes
	wantPutWithin(e, limits, q, b, 0, int(engine.AccountFull))
	wantPutWithin(e, limits, other, newBody(1), 0, ok)

	e.large.dropUpload(a)
	e.clock.Advance(time.Second)
	wantPutWithin(e, limits, q, b, 0, ok)
}
