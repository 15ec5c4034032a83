//go:build postgres

package postgres

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/store"
	"queues/engine/store/postgres/pgtest"
	"queues/engine/store/storetest"
)

// upload stores a body whose chunks have one byte each: their index.
func (mn *manualNode) upload(q *store.Entry, chunks int) *engine.LargeBody {
	mn.t.Helper()
	l := &engine.LargeBody{ID: engine.BodyID(uuid.New()), Bytes: int64(chunks) * engine.ChunkBytes}
	for i := range chunks {
		mn.wantOK(mn.PutChunk(mn.t.Context(), engine.PutChunkParams{Queue: q.ID, Body: l.ID, Index: i, Data: []byte{byte(i)}}))
	}
	return l
}

func (mn *manualNode) sendLarge(q *store.Entry, l *engine.LargeBody) error {
	id := uuid.New()
	m := engine.Message{ID: engine.MessageID(id), Large: l, Group: "large", Dedup: id.String()}
	_, err := mn.Send(mn.t.Context(), engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{{Message: m}}})
	return err
}

func TestChunksAreSweptInSteps(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	ctx := t.Context()
	kept := b.create("kept")
	b.wantOK(b.sendLarge(kept, b.upload(kept, 1)))

	for name, end := range map[string]func(*store.Entry, *engine.LargeBody) error{
		"dropped": func(_ *store.Entry, l *engine.LargeBody) error { return b.DropUpload(ctx, l.ID) },
		"late": func(*store.Entry, *engine.LargeBody) error {
			b.time.Advance(engine.UploadTimeout)
			return nil
		},
		"done": func(q *store.Entry, l *engine.LargeBody) error {
			defer b.consume(q)
			return b.sendLarge(q, l)
		},
		"purged": func(q *store.Entry, l *engine.LargeBody) error {
			return errors.Join(b.sendLarge(q, l), b.PurgeQueue(ctx, engine.PurgeQueueParams{Queue: q.ID}))
		},
		"deleted": func(q *store.Entry, l *engine.LargeBody) error {
			return errors.Join(b.sendLarge(q, l), b.DeleteQueue(ctx, engine.DeleteQueueParams{Queue: q.ID}))
		},
	} {
		q := b.create(name)
		b.wantOK(end(q, b.upload(q, stepChunks+2)))

		for range 5 {
			if b.sql.count("chunks") == 1+stepChunks+2 {
				_, err := b.Sweep(ctx)
				b.wantOK(err)
			}
		}
		b.wantRows(1+2, "chunks")
		b.wantOK(Check(ctx, b.o))

		b.sweepAll()
		b.wantRows(1, "chunks")
		b.wantRows(0, "uploads")
	}
}

func TestSendLosesToASweepWhoseClockIsAhead(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	q := b.create("q")
	l := b.upload(q, stepChunks+1)
	o := b.o
	o.Clock = storetest.NewManualClock(b.time.Now().Add(engine.UploadTimeout))
	ahead := openManualNode(t, o)

	sender := b.session().do("begin; select from uploads for update")
	if r, err := ahead.finish(ahead.Sweep); err != nil || r.Next.IsZero() {
		t.Errorf("a sweep beside a send gave %+v, %v; want a time to try again", r, err)
	}
	b.wantRows(stepChunks+1, "chunks")
	sender.do("rollback")

	_, err := ahead.Sweep(t.Context())
	b.wantOK(err)
	b.wantRows(1, "chunks")
	wantError(t, b.sendLarge(q, l), engine.BodyGone, "")
	wantError(t, b.PutChunk(t.Context(), engine.PutChunkParams{Queue: q.ID, Body: l.ID, Index: l.Chunks(), Data: []byte{1}}), engine.BodyGone, "")
}

func TestSendWaitsForConcurrentUploadAbort(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	q := b.create("q")
	l := b.upload(q, 1)

	sent := make(chan error)
	dropper := b.session().do("begin; update uploads set queue = 0")
	go func() { sent <- b.sendLarge(q, l) }()
	b.awaitRows(1, "pg_locks where locktype = 'tuple' and relation = 'uploads'::regclass")

	dropper.do("commit")
	wantError(t, <-sent, engine.BodyGone, "")
	b.wantRows(0, "messages")
}

// No commit tells the other node of the upload.
func TestUploadOfADeadNodeIsSwept(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	q := b.create("q")
	other := b.serving()
	b.upload(q, 2)
	b.sql.do("update uploads set until = $1", b.driver.now()-overdueAfter-1)
	other.driver.node.heartbeatNow.raise()
	b.awaitRows(0, "chunks")
}

func TestChunksLeaveConnectionsToOthers(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	q := b.create("q")
	stored := b.upload(q, 1)
	b.wantOK(b.sendLarge(q, stored))

	holder := b.session().do("begin; lock table chunks in share mode")
	var uploads sync.WaitGroup
	for range 2 * sharedConnections {
		uploads.Go(func() {
			if err := b.PutChunk(t.Context(), engine.PutChunkParams{Queue: q.ID, Body: engine.BodyID(uuid.New()), Data: []byte{1}}); err != nil {
				t.Errorf("PutChunk: %v", err)
			}
		})
	}
	b.awaitRows(chunkWriters, "pg_locks where relation = 'chunks'::regclass and not granted")

	b.fill(q, 1, nil)
	_, err := b.Chunk(t.Context(), stored.ID, 0)
	_, peekErr := b.Peek(t.Context(), engine.PeekParams{Queue: q.ID, Limit: 1})

	holder.do("rollback")
	uploads.Wait()
	b.wantOK(errors.Join(err, peekErr))
}

func TestBodySurvivesALostResponse(t *testing.T) {
	t.Parallel()
	server := peerServer(t)
	direct := openManualNode(t, Options{URL: server.URL(), NoListen: true})
	network := networkTo(t, server)
	far := openManualNode(t, Options{URL: pgtest.URLOf(network.Addr()), NoListen: true})
	q := direct.create("q")
	l := far.upload(q, 2)

	// The send stops in its commit, and gets no answer from there on.
	direct.sql.do(`create function halt() returns trigger language plpgsql as 'begin perform pg_advisory_xact_lock(7); return null; end';
		create constraint trigger halt after insert on messages initially deferred for each row execute function halt();
		select pg_advisory_lock(7)`)
	sent := make(chan error)
	go func() { sent <- far.sendLarge(q, l) }()
	direct.awaitRows(1, "pg_locks where locktype = 'advisory' and not granted")

	network.BlockResponses()
	direct.sql.do("select pg_advisory_unlock(7)")
	direct.awaitRows(1, "messages")
	network.Cut()
	wantError(t, <-sent, engine.OutcomeUnknown, "")

	direct.wantOK(direct.DropUpload(t.Context(), l.ID))
	wantError(t, direct.sendLarge(q, l), engine.BodyGone, "")
	direct.sweepAll()
	if data, err := direct.Chunk(t.Context(), l.ID, 1); err != nil || string(data) != "\x01" {
		t.Errorf("Chunk(1) = %q, %v; want the single byte 1", data, err)
	}
	direct.wantOK(Check(t.Context(), direct.o))
	network.Heal()
}

// A failover to an asynchronous standby loses the last chunks. No send may take the rest.
func TestUploadEndsWithItsLostChunks(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	q := b.create("q")
	l := b.upload(q, 3)
	b.sql.do("delete from chunks where n = 2; update uploads set chunks = 2")
	wantError(t, b.sendLarge(q, l), engine.BodyGone, "")
	wantError(t, b.PutChunk(t.Context(), engine.PutChunkParams{Queue: q.ID, Body: l.ID, Index: 3, Data: []byte{3}}), engine.BodyGone, "")
}

func TestLongDedupWindowIsSweptAfterItsEnd(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	q := b.create("q.fifo", func(p *engine.CreateQueueParams) { p.Tags = map[string]string{engine.TagDedupWindow: "1h"} })
	b.time.Advance(4 * time.Minute)

	for minute := 0; minute <= 60; minute += 3 {
		b.sweepAll()
		sent, err := b.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{{Message: engine.Message{Body: "b", Group: "g", Dedup: "d"}}}})
		b.wantOK(err)
		if sent[0].Duplicate != (minute%60 != 0) {
			t.Errorf("after %d minutes the send gave %+v, want Duplicate %t", minute, sent[0], minute%60 != 0)
		}
		b.time.Advance(3 * time.Minute)
	}

	b.wantOK(Check(t.Context(), b.o))
	b.time.Advance(time.Hour + 10*time.Minute)
	b.sweepAll()
	b.wantRows(0, "dedup_entries")
}
