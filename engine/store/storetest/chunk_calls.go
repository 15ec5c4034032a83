package storetest

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/google/uuid"

	"queues/engine"
)

const bodyGone = int(engine.BodyGone)

// newBody describes a large body of that many chunks.
func newBody(chunks int) *engine.LargeBody {
	return &engine.LargeBody{
		ID:     engine.BodyID(uuid.New()),
		Bytes:  int64(chunks)*engine.ChunkBytes - 7,
		Text:   true,
		Digest: strings.Repeat("\x00\xff", 16),
		Secret: strings.Repeat("\xfe\x00", 16),
	}
}

// chunkOf returns the data of a chunk. It is short, since stores do not check lengths.
func chunkOf(body *engine.LargeBody, index int) []byte {
	return fmt.Appendf(nil, "\x00\xff%s/%d", body.ID[:], index)
}

// withBody gives a message a large body. Its Body stays, as an envelope would.
func withBody(n engine.NewMessage, body *engine.LargeBody) engine.NewMessage {
	n.Large = body
	return n
}

// wantOutcome checks that err has the code want, or is nil if want is ok.
func wantOutcome(t testing.TB, call string, err error, want int) {
	t.Helper()
	if want != ok {
		wantCode(t, call, err, engine.Code(want))
	} else if err != nil {
		t.Fatalf("%s: %v", call, err)
	}
}

// largeBodyCalls are the calls about large bodies, their uploads and their chunks.
type largeBodyCalls struct{ e *env }

// wantPutChunk stores a chunk and checks the outcome. It then overwrites the buffer, as a caller may.
func (l largeBodyCalls) wantPutChunk(q *engine.Queue, body *engine.LargeBody, index, want int) {
	l.e.t.Helper()
	data := chunkOf(body, index)
	err := l.e.store.PutChunk(l.e.t.Context(), engine.PutChunkParams{Queue: q.ID, Body: body.ID, Index: index, Data: data})
	wantOutcome(l.e.t, fmt.Sprintf("PutChunk(%d)", index), err, want)
	if err == nil {
		clear(data)
	}
}

// upload puts all chunks of a new body.
func (l largeBodyCalls) upload(q *engine.Queue, chunks int) *engine.LargeBody {
	l.e.t.Helper()
	body := newBody(chunks)
	for i := range chunks {
		l.wantPutChunk(q, body, i, ok)
	}
	return body
}

// wantSend sends a message with a large body and expects an outcome.
func (l largeBodyCalls) wantSend(q *engine.Queue, name string, body *engine.LargeBody, want int) {
	l.e.t.Helper()
	wantSendWithin(l.e, engine.ByteLimits{}, q, want, withBody(grouped(name), body))
}

// sendLarge uploads a body of two chunks and sends it.
func (e kindEnv) sendLarge(q *engine.Queue, name string) (engine.NewMessage, engine.Sent) {
	e.t.Helper()
	n := withBody(e.message(name), e.large.upload(q, 2))
	return n, e.sendAll(q, n)[0]
}

func (l largeBodyCalls) dropUpload(body *engine.LargeBody) {
	l.e.t.Helper()
	wantOutcome(l.e.t, "DropUpload", l.e.store.DropUpload(l.e.t.Context(), body.ID), ok)
}

// wantWhole checks that a body has exactly its expected chunks, even after sweeping.
func (l largeBodyCalls) wantWhole(body *engine.LargeBody) {
	l.e.t.Helper()
	l.e.drain()
	for i := range body.Chunks() {
		got, err := l.e.store.Chunk(l.e.t.Context(), body.ID, i)
		want := chunkOf(body, i)
		if err != nil || !bytes.Equal(got, want) {
			l.e.t.Fatalf("chunk %d is %q (%v), want %q", i, got, err, want)
		}
		clear(got)
	}
	_, err := l.e.store.Chunk(l.e.t.Context(), body.ID, body.Chunks())
	wantCode(l.e.t, "Chunk after the last", err, engine.BodyGone)
}

// wantSwept checks that sweeping deletes all chunks of the bodies.
func (l largeBodyCalls) wantSwept(bodies ...*engine.LargeBody) {
	l.e.t.Helper()
	l.e.drain()
	for _, body := range bodies {
		for i := range body.Chunks() {
			_, err := l.e.store.Chunk(l.e.t.Context(), body.ID, i)
			wantCode(l.e.t, "Chunk after the sweep", err, engine.BodyGone)
		}
	}
}

func wantMessage(t testing.TB, got, want engine.Message) {
	t.Helper()
	if d := cmp.Diff(want, got, cmpopts.EquateEmpty()); d != "" {
		t.Fatalf("the message differs (-want +got):\n%s", d)
	}
}

// wantReceive receives one message, which must have the whole body.
func (l largeBodyCalls) wantReceive(q *engine.Queue, name string, body *engine.LargeBody) engine.Delivery {
	l.e.t.Helper()
	d := l.e.wantReceiveOnly(q, name)
	if d.Large == nil || *d.Large != *body {
		l.e.t.Fatalf("%s has the body %+v, want %+v", name, d.Large, body)
	}
	l.wantWhole(body)
	return d
}
