package storetest

import (
	"testing"
	"time"

	"queues/engine"
)

// twoChunks is a limit that takes two full chunks and a little more.
const twoChunks = 5 * engine.ChunkBytes / 2

// putWithin puts a full chunk under limits, and wants an outcome.
func (e *env) putWithin(limits engine.ByteLimits, q *engine.Queue, body *engine.LargeBody, index, want int) {
	e.t.Helper()
	p := engine.PutChunkParams{Queue: q.ID, Body: body.ID, Index: index, Data: make([]byte, engine.ChunkBytes), Limits: limits}
	e.wantOutcome("PutChunk", e.store.PutChunk(e.t.Context(), p), want)
}

func testUploadQueueLimit(_ testing.TB, e *env) {
	const full = int(engine.QueueFull)
	q := e.create("q")
	limits := engine.ByteLimits{Queue: twoChunks}
	a := newBody(1)
	b := newBody(2)
	c := newBody(2)
	d := newBody(2)
	e.putWithin(limits, q, a, 0, ok)
	e.putWithin(limits, q, b, 0, ok)
	e.putWithin(limits, q, b, 1, full)
	e.putWithin(limits, e.create("other"), newBody(1), 0, ok)

	// The body counts once, as an upload or as a message.
	e.sendWithin(limits, q, ok, withBody(message("a"), a))
	e.putWithin(limits, q, c, 0, full)
	e.dropUpload(b)
	e.putWithin(limits, q, c, 0, ok)
	e.clock.Advance(engine.UploadTimeout)
	e.drain()
	e.putWithin(limits, q, d, 0, ok)
	e.putWithin(limits, q, d, 1, full)
	e.ackAll(q, e.expect(q, "a"))
	e.putWithin(limits, q, d, 1, ok)
	e.sendWithin(limits, q, ok, withBody(message("d"), d))
}

func testUploadAccountLimit(_ testing.TB, e *env) {
	q := e.create("q")
	far := e.create("far", inRegion)
	other := e.create("other", inAccount)
	limits := engine.ByteLimits{Account: twoChunks}
	a := newBody(1)
	b := newBody(1)
	e.sendBody(far, "x", e.upload(far, 1), ok)
	e.putWithin(limits, far, a, 0, ok)
	e.clock.Advance(time.Second) // for other nodes
	e.putWithin(limits, q, b, 0, int(engine.AccountFull))
	e.putWithin(limits, other, newBody(1), 0, ok)
	e.dropUpload(a)
	e.clock.Advance(time.Second)
	e.putWithin(limits, q, b, 0, ok)
}
