package storetest

import (
	"bytes"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
)

func uploadTests() []test {
	return []test{
		{"InOrder", testUploadsInOrder},
		{"FullChunks", testUploadsFullChunks},
		{"SendNeedsAllChunks", testUploadsSendNeedsAllChunks},
		{"TakenOnce", testUploadsTakenOnce},
		{"BatchIsAllOrNothing", testUploadsBatchIsAllOrNothing},
		{"Dropped", testUploadsDropped},
		{"Timeout", testUploadsTimeout},
		{"Duplicate", testUploadsDuplicate},
		{"DeletedQueue", testUploadsDeletedQueue},
		{"QueueLimit", testUploadsQueueLimit},
		{"AccountLimit", testUploadsAccountLimit},
		{"SendRacesWithDrop", testUploadsSendRacesWithDrop},
	}
}

func testUploadsInOrder(_ testing.TB, e *env) {
	q := e.create("q")
	a := newBody(3)
	b := newBody(1)

	e.large.wantPutChunk(q, a, 1, bodyGone)
	e.large.wantPutChunk(q, a, 0, ok)
	e.large.wantPutChunk(q, b, 0, ok)
	e.large.wantPutChunk(q, a, 0, bodyGone)
	e.large.wantPutChunk(q, a, 2, bodyGone)
	e.large.wantPutChunk(q, a, 1, ok)
	e.large.wantPutChunk(q, a, 1, bodyGone)
	e.drain()
	e.large.wantPutChunk(q, a, 2, ok)

	wantTotals(e, q, engine.Totals{}, 0)
	e.wantReceive(q, "")

	e.large.wantSend(q, "a", a, ok)
	e.large.wantReceive(q, "a", a)
	e.large.wantSend(q, "b", b, ok)
	e.large.wantReceive(q, "b", b)
	e.large.wantSwept(newBody(1))
}

func testUploadsFullChunks(t testing.TB, e *env) {
	q := e.create("q")
	body := newBody(2)
	body.Bytes = engine.ChunkBytes + 1
	chunks := [][]byte{randomBytes(engine.ChunkBytes + 28), {0}}
	for i, data := range chunks {
		wantOutcome(t, "PutChunk", e.store.PutChunk(t.Context(), engine.PutChunkParams{Queue: q.ID, Body: body.ID, Index: i, Data: data}), ok)
	}
	e.large.wantSend(q, "", body, ok)
	e.restart()
	for i, want := range chunks {
		if got, err := e.store.Chunk(t.Context(), body.ID, i); err != nil || !bytes.Equal(got, want) {
			t.Errorf("chunk %d came back with %d of %d bytes, or other ones: %v", i, len(got), len(want), err)
		}
	}
}

func testUploadsSendNeedsAllChunks(_ testing.TB, e *env) {
	q := e.create("q")
	other := e.create("other")
	body := e.large.upload(q, 2)

	e.large.wantSend(q, "unknown", newBody(2), bodyGone)
	e.large.wantSend(other, "foreign", body, bodyGone)
	for _, body.Bytes = range []int64{engine.ChunkBytes, 2*engine.ChunkBytes + 1} {
		e.large.wantSend(q, "wrong", body, bodyGone)
	}
	wantTotals(e, q, engine.Totals{}, 0)
	wantTotals(e, other, engine.Totals{}, 0)

	body.Bytes = 2 * engine.ChunkBytes
	e.large.wantSend(q, "a", body, ok)
	e.large.wantReceive(q, "a", body)
}

func testUploadsTakenOnce(_ testing.TB, e *env) {
	q := e.create("q")
	body := e.large.upload(q, 2)
	wantSendWithin(e, engine.ByteLimits{}, q, bodyGone, withBody(message("x"), body), withBody(message("y"), body))

	e.large.wantSend(q, "a", body, ok)
	e.large.wantSend(q, "b", body, bodyGone)
	e.large.wantPutChunk(q, body, 0, bodyGone)
	e.large.wantPutChunk(q, body, 2, bodyGone)

	e.large.dropUpload(body)
	e.clock.Advance(2 * engine.UploadTimeout)
	e.large.wantReceive(q, "a", body)
}

func testUploadsBatchIsAllOrNothing(_ testing.TB, e *env) {
	for _, q := range []*engine.Queue{e.create("q"), e.fifo("f")} {
		a := withBody(grouped("a1"), e.large.upload(q, 1))
		b := grouped("a2")
		c := withBody(grouped("a3"), newBody(2))
		e.large.wantPutChunk(q, c.Large, 0, ok)
		wantSendWithin(e, engine.ByteLimits{}, q, bodyGone, a, b, c)
		wantTotals(e, q, engine.Totals{}, 0)
		e.drain()
		e.large.wantPutChunk(q, c.Large, 1, ok)
		wantSendWithin(e, engine.ByteLimits{Queue: engine.ChunkBytes}, q, int(engine.QueueFull), a, b, c)
		wantSendWithin(e, engine.ByteLimits{}, q, ok, a, b, c)
		e.wantReceive(q, "a1 a2 a3")
		e.large.wantWhole(a.Large)
		e.large.wantWhole(c.Large)
	}
}

func testUploadsDropped(t testing.TB, e *env) {
	q := e.create("q")
	body := e.large.upload(q, 2)
	kept := e.large.upload(q, 1)

	e.large.dropUpload(newBody(1))
	e.large.dropUpload(body)
	e.large.dropUpload(body)
	e.large.wantSend(q, "a", body, bodyGone)
	e.large.wantPutChunk(q, body, 2, bodyGone)

	e.restart()
	e.large.wantSwept(body)

	e.large.dropUpload(kept)
	if r := e.drain(); !r.Next.IsZero() {
		t.Errorf("nothing is left and the next sweep is at %v, want the zero time", r.Next)
	}
}

func testUploadsTimeout(t testing.TB, e *env) {
	q := e.create("q")
	body := newBody(3)
	for i := range body.Chunks() {
		e.large.wantPutChunk(q, body, i, ok)
		wantNextSweep(e, engine.UploadTimeout)
		e.clock.Advance(engine.UploadTimeout - time.Millisecond)
		e.drain()
	}
	e.large.wantSend(q, "a", body, ok)

	late := e.large.upload(q, 2)
	e.clock.Advance(engine.UploadTimeout)
	e.large.wantSend(q, "b", late, bodyGone)
	e.large.wantPutChunk(q, late, 2, bodyGone)
	e.large.wantSwept(late)
	e.ackAll(q, []engine.Delivery{e.large.wantReceive(q, "a", body)})

	abandoned := e.large.upload(q, 2)
	e.restart()
	e.clock.Advance(engine.UploadTimeout)
	e.large.wantSwept(abandoned)
	e.delete(q)
	if r := e.drain(); !r.Next.IsZero() {
		t.Errorf("nothing is left and the next sweep is at %v, want the zero time", r.Next)
	}
}

func testUploadsDuplicate(t testing.TB, e *env) {
	q := e.fifo("q")
	first := e.large.upload(q, 2)
	second := e.large.upload(q, 1)
	third := e.large.upload(q, 2)

	sent := e.sendAll(q, withBody(withDedup("a1", "x"), first), withBody(withDedup("a2", "x"), second))
	sent = append(sent, e.sendAll(q, withBody(withDedup("a3", "x"), third))...)
	if sent[0].Duplicate || !sent[1].Duplicate || !sent[2].Duplicate {
		t.Fatalf("Send returned %+v, want one message and two duplicates", sent)
	}

	e.large.wantSend(q, "b", second, bodyGone)
	e.large.wantSend(q, "c", third, bodyGone)
	e.large.wantSwept(second, third)

	// A sender that repeats its call may get either result, but harms nothing.
	_, _ = e.store.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{withBody(withDedup("a1", "x"), first)}})
	e.large.wantReceive(q, "a1", first)
}

func testUploadsDeletedQueue(_ testing.TB, e *env) {
	q := e.create("q")
	body := e.large.upload(q, 1)
	e.delete(q)
	e.large.wantPutChunk(q, body, 1, int(engine.QueueNotFound))
	e.large.wantPutChunk(q, newBody(1), 0, int(engine.QueueNotFound))
	e.large.wantSend(e.create("q"), "a", body, bodyGone)
	e.large.dropUpload(body)
	e.large.wantSwept(body)
}

// testUploadsSendRacesWithDrop has a send meet a drop: there is a message with its body, or neither.
func testUploadsSendRacesWithDrop(t testing.TB, e *env) {
	q := e.create("q")
	for range 10 {
		body := e.large.upload(q, 2)
		var sends atomic.Int64
		parallel(t, 3, func(worker int) error {
			if worker == 0 {
				if err := e.store.DropUpload(t.Context(), body.ID); err != nil {
					return err
				}
				_, err := e.store.Sweep(t.Context())
				return err
			}

			_, err := e.store.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{withBody(message("a"), body)}})
			if engine.HasCode(err, engine.BodyGone) {
				return nil
			}
			if err != nil {
				return err
			}

			sends.Add(1)
			return nil
		})

		if sends.Load() > 0 {
			e.large.wantReceive(q, "a", body)
		} else {
			e.wantReceive(q, "")
			e.large.wantSwept(body)
		}
	}
}
