package storetest

import (
	"bytes"

	"queues/engine"
)

// uploadPair is one large body in both stores.
type uploadPair struct {
	*engine.LargeBody
	number int
	queue  *queuePair
	// next is how many chunks both stores have taken.
	next int
}

// recentUpload chooses one of the last uploads, whatever has become of it.
func (rt *randomTest) recentUpload(among int) *uploadPair {
	return rt.uploads[len(rt.uploads)-1-rt.gen.rng.IntN(min(among, len(rt.uploads)))]
}

// upload begins or continues an upload, and then usually sends it.
func (rt *randomTest) upload() {
	q := rt.queue()
	if q == nil || q.deleted || rt.view.size(q) > maxRandomMessages {
		return
	}

	u := &uploadPair{LargeBody: newBody(pick(rt.gen, 1, 2, 3)), number: len(rt.uploads), queue: q}
	if len(rt.uploads) > 0 && rt.gen.chance(3) {
		u = rt.recentUpload(3)
	} else {
		u.ID = engine.BodyID(rt.gen.id())
		rt.uploads = append(rt.uploads, u)
		rt.putChunk(u, 0)
	}

	for u.next < u.Chunks() && !rt.gen.chance(8) && rt.putChunk(u, u.next+pick(rt.gen, 0, 0, 0, 0, 0, 1)) {
		continue
	}

	n := rt.gen.newMessage(u.queue)
	switch {
	case rt.gen.chance(8):
		rt.dropUpload(u)
	case rt.gen.chance(4):
		return // leave the upload unsent
	default:
		if b := rt.model.data.bodies[u.ID]; !b.alive(u.queue.model, rt.e.clock.Now()) || u.next < u.Chunks() {
			// Whether a duplicate without its upload is rejected is unspecified.
			n.Dedup = n.Body
			n.OtherDedup = ""
		}
		n.Large = u.LargeBody
		rt.log.note("%s has body%d", n.Body, u.number)
		rt.sendAll(u.queue, []engine.NewMessage{n})
	}
}

// putChunk reports whether both stores took the chunk.
func (rt *randomTest) putChunk(u *uploadPair, index int) bool {
	rt.t.Helper()
	rt.log.note("PutChunk %v, body%d, %d of %d", u.queue, u.number, index, u.Chunks())
	p := engine.PutChunkParams{Queue: u.queue.real, Body: u.ID, Index: index, Data: chunkOf(u.LargeBody, index)}
	err := rt.e.store.PutChunk(rt.t.Context(), p)
	p.Queue = u.queue.model
	if !rt.compare.sameError(err, rt.model.PutChunk(rt.t.Context(), p)) {
		return false
	}
	u.next++
	return true
}

func (rt *randomTest) dropUpload(u *uploadPair) {
	rt.log.note("DropUpload body%d", u.number)
	rt.compare.sameError(rt.e.store.DropUpload(rt.t.Context(), u.ID), rt.model.DropUpload(rt.t.Context(), u.ID))
}

func (rt *randomTest) readBody() {
	if len(rt.uploads) > 0 {
		rt.checkBodies(rt.recentUpload(10), rt.recentUpload(len(rt.uploads)))
	}
}

// checkBodies sweeps both stores and compares the chunks that are left.
func (rt *randomTest) checkBodies(uploads ...*uploadPair) {
	rt.t.Helper()
	rt.e.drain()
	rt.sweep()
	for _, u := range uploads {
		if b := rt.model.data.bodies[u.ID]; b != nil && !b.taken {
			continue // whether an upload can be read is unspecified
		}
		index := rt.gen.rng.IntN(u.Chunks())
		rt.log.note("Chunk body%d, %d", u.number, index)
		got, err := rt.e.store.Chunk(rt.t.Context(), u.ID, index)
		want, wantErr := rt.model.Chunk(rt.t.Context(), u.ID, index)
		if rt.compare.sameError(err, wantErr) && !bytes.Equal(got, want) {
			rt.log.failf("the chunk is %q, want %q", got, want)
		}
	}
}

// received asks for the message of a delivery.
func (rt *randomTest) received() {
	q := rt.queue()
	if q == nil {
		return
	}
	for _, h := range rt.deliveries(q) {
		rt.log.note("Received %v: %v", q, h)
		got, err := rt.e.store.Received(rt.t.Context(), q.real, h.real)
		want, wantErr := rt.model.Received(rt.t.Context(), q.model, h.model)
		if rt.compare.sameError(err, wantErr) {
			// After a move, each store has assigned its own IDs.
			want.ID = got.ID
			want.Dedup = got.Dedup
			wantMessage(rt.t, got, want)
		}
	}
}
