package store

import (
	"context"
	"errors"
	"slices"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// PutChunk adds the next chunk to an upload. It does not lock the queue, so in a cluster concurrent
// uploads may together exceed a byte limit. Send checks the limits again.
func (s *Store) PutChunk(ctx context.Context, p engine.PutChunkParams) error {
	_, err := onQueue(ctx, s, p.Queue, func(e *Entry, _ *noResult) error {
		account := AccountParams{
			Account: e.Name.Account,
			Limit:   p.Limits.Account,
			Adds:    int64(len(p.Data)),
			Exact:   true,
		}
		return s.withAccountSize(ctx, account, func(size AccountSize) error {
			return s.submit(ctx, &call{
				name:    "a chunk of a body",
				purpose: ForChunk,
				bytes:   len(p.Data),
				run:     func(t *Transaction, _ *rules.Queue) error { return t.putChunk(e, &p, size) },
			})
		})
	})
	return err
}

// putChunk stores a chunk if its upload is still open, it is the next chunk, and it fits the byte limits.
func (t *Transaction) putChunk(entry *Entry, params *engine.PutChunkParams, size AccountSize) error {
	states, err := t.store.registry.readStatesOf(t.driver, entry)
	if err != nil && !errors.Is(err, ErrQueueNotFound) && !errors.Is(err, errCorruptState) {
		rules.Abort(err)
	}
	if err != nil {
		return err
	}
	if t.diskFullErr != nil {
		return t.diskFullErr
	}

	query := &rules.Query{Kind: rules.OneUpload, Key: rules.Key(params.Body)}
	rules.Abort(t.driver.Read([]*rules.Query{query}))
	upload := query.Upload

	now := t.rules.Now
	taken := query.Taken || slices.ContainsFunc(t.queues, func(q *rules.Queue) bool { return q.HasTakenUpload(params.Body) })
	begins := upload == rules.Upload{}
	open := !taken && (begins || upload.IsLive(entry.Number, now))
	if !open || int64(params.Index) != upload.Chunks {
		return &engine.Error{Code: engine.BodyGone, Text: "the upload has ended, or this is not its next chunk"}
	}

	bytes := int64(len(params.Data))
	if params.Limits != (engine.ByteLimits{}) {
		ofQueue, ofAccount, err := t.driver.UploadBytes(entry, now)
		rules.Abort(err)

		firstPartitionBytes := states.partitions[0].State.Bytes + bytes
		accountTotal := firstPartitionBytes + t.otherBytes(size, entry.Name.Account, entry.Number) + ofAccount
		queueTotal := firstPartitionBytes + states.sumExcept(entry.Number, bytesOf) + ofQueue - t.store.registry.exemptionOf(entry)
		if err := params.Limits.Check(queueTotal, accountTotal); err != nil {
			return err
		}
	}

	upload = rules.Upload{
		Queue:  entry.Number,
		Chunks: upload.Chunks + 1,
		Bytes:  upload.Bytes + bytes,
		Until:  now.Add(engine.UploadTimeout),
	}
	rules.Abort(t.driver.PutChunk(params.Body, upload, params.Data))
	t.scheduleCollection(upload.Until)
	return nil
}

// DropUpload abandons an upload. Later sweeps delete its chunks.
func (s *Store) DropUpload(ctx context.Context, body engine.BodyID) error {
	_, err := withOpenStore(ctx, s, func(*noResult) error {
		return s.submit(ctx, &call{
			name: "the end of an upload",
			run: func(t *Transaction, _ *rules.Queue) error {
				rules.Abort(t.driver.EndUpload(body, t.rules.Now))
				t.scheduleCollection(t.rules.Now)
				return nil
			},
		})
	})
	return err
}

// Chunk returns one chunk of a large body, or a BodyGone error. Each chunk is read separately, so that a
// slow download holds no connection or snapshot.
func (s *Store) Chunk(ctx context.Context, body engine.BodyID, index int) ([]byte, error) {
	data, err := withReader(ctx, s, ForChunk, func(r Reader) ([]byte, error) { return r.Chunk(body, index) })
	if err != nil {
		return nil, err
	}

	if data == nil {
		return nil, &engine.Error{Code: engine.BodyGone, Text: "this chunk of the message body does not exist; the message may have been deleted"}
	}
	return data, nil
}
