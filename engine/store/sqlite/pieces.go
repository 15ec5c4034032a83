package sqlite

import (
	"context"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	readUploadSQL = `SELECT pieces, queue = ?2 AND due > ?3 FROM bodies WHERE id = ?1`
	putUploadSQL  = `INSERT INTO bodies (id, queue, due, pieces, bytes) VALUES (?, ?, ?, 1, ?)
		ON CONFLICT DO UPDATE SET due = excluded.due, pieces = pieces + 1, bytes = bytes + excluded.bytes`
	putPieceSQL = `INSERT INTO pieces (body, number, data) VALUES (?, ?, ?)`
	// Each live upload has a connection, so there are few.
	uploadedSQL = `SELECT sum(iif(b.queue = ?1, b.bytes, 0)), sum(b.bytes)
		FROM bodies AS b INDEXED BY bodies_due CROSS JOIN queues AS q ON q.number = b.queue WHERE b.due > ?2 AND q.account = ?3`
	dropUploadSQL = `UPDATE bodies SET queue = NULL, due = 0 WHERE id = ? AND due > 0 RETURNING 1`

	readPieceSQL = `SELECT p.data FROM bodies AS b CROSS JOIN pieces AS p ON p.body = b.id
		WHERE b.id = ? AND b.message IS NOT NULL AND p.number = ?`
	receivedSQL = `SELECT m.id, m.arrived, iif(d.stamp = ?4, m.meta, NULL), iif(d.stamp = ?4, m.body, NULL)` + originColumns + `
		FROM messages AS m CROSS JOIN deliveries AS d ON d.id = m.id LEFT JOIN moved AS b ON b.id = m.id
		WHERE m.id = ?1 AND m.queue = ?2 AND coalesce(b.sent, m.arrived) > ?3 AND m.id > ?5`
)

// cachedPieces is after how many pieces of an upload the writer empties its page cache.
// Otherwise they would fill it, and the writer never reads them.
const cachedPieces = 4

func errBodyGone() error {
	return &engine.Error{Code: engine.BodyGone, Text: "the large body is not there, or its upload has ended"}
}

// PutChunk adds the next piece to an upload.
func (s *Store) PutChunk(ctx context.Context, p engine.PutChunkParams) error {
	if err := s.enter(ctx); err != nil {
		return err
	}
	defer s.calls.Done()
	if p.Data == nil {
		p.Data = []byte{} // nil would be NULL
	}
	return s.do(ctx, &request{name: "a piece of a body", bytes: len(p.Data), brief: true, run: func(t *tx) error {
		q, err := t.queue(p.Queue)
		if err != nil {
			return err
		}
		return q.putPiece(t, p)
	}})
}

func (q *queue) putPiece(t *tx, p engine.PutChunkParams) error {
	if err := t.room(); err != nil {
		return err
	}
	next, err := q.nextPiece(t, p.Body)
	if err != nil {
		return err
	}
	if next < 0 || p.Index != next {
		return errBodyGone()
	}
	size := int64(len(p.Data))
	account := q.snapshot.Name.Account
	if p.Limits != (engine.ByteLimits{}) {
		ofQueue := q.bytes + size
		ofAccount := t.w.accountBytes[account] + size
		err := t.runNow(t.w.uploaded, func(r sqlitedb.Row) error {
			ofQueue += r.Int(0)
			ofAccount += r.Int(1)
			return nil
		}, q.number, t.now, account)
		if err != nil {
			return err
		}
		if err := p.Limits.Check(ofQueue, ofAccount); err != nil {
			return err
		}
	}
	if p.Index%cachedPieces == cachedPieces-1 {
		if err := t.w.conn.Exec("PRAGMA shrink_memory"); err != nil {
			return t.fail("shrink_memory", err)
		}
	}
	due := t.now + spanMS(engine.UploadTimeout)
	t.sweepBodies(due)
	if err := t.runNow(t.w.putUpload, nil, p.Body[:], q.number, due, size); err != nil {
		return err
	}
	return t.runNow(t.w.putPiece, nil, p.Body[:], int64(p.Index), p.Data)
}

// nextPiece returns how many pieces an upload has: zero if the body is unknown, and -1 if
// it is anything but a live upload for the queue.
func (q *queue) nextPiece(t *tx, body engine.BodyID) (next int, err error) {
	err = t.runNow(t.w.readUpload, func(r sqlitedb.Row) error {
		next = int(r.Int(0))
		if r.Int(1) == 0 {
			next = -1
		}
		return nil
	}, body[:], q.number, t.now)
	return next, err
}

// DropUpload ends an upload.
func (s *Store) DropUpload(ctx context.Context, body engine.BodyID) error {
	if err := s.enter(ctx); err != nil {
		return err
	}
	defer s.calls.Done()
	return s.do(ctx, &request{name: "the end of an upload", run: func(t *tx) error {
		return t.freeBodies(t.w.dropUpload, body[:])
	}})
}

// Chunk returns one chunk of a message's body. Each is a read of its own, so a slow
// download does not hold the WAL.
func (s *Store) Chunk(ctx context.Context, body engine.BodyID, index int) (data []byte, err error) {
	found := false
	err = s.look(ctx, func(r *reader) error {
		return r.piece.Run(func(row sqlitedb.Row) error {
			// An idle reader must not keep it.
			found = true
			data = row.Blob(0)
			row[0] = nil
			return nil
		}, body[:], int64(index))
	})
	if err == nil && !found {
		err = errBodyGone()
	}
	return data, err
}

// Received returns the message of a delivery.
func (s *Store) Received(ctx context.Context, queue engine.QueueID, ref engine.Ref) (engine.Message, error) {
	var stored storedMessage
	var outcome error
	err := s.view(ctx, queue, func(v *view) error {
		var r codec.Ref
		if r, outcome = decodeRef(ref, v.number, v.epoch); outcome != nil {
			return nil //nolint:nilerr // the caller's outcome, not a failure of the read
		}
		outcome = errMessageGone()
		return v.received.Run(func(row sqlitedb.Row) (err error) {
			if row[2] == nil {
				outcome = errStale()
				return nil
			}
			outcome = nil
			stored.message, err = codec.DecodeMessage(row.Blob(2))
			stored.message.Body = row.Text(3)
			stored.takeOrigin(row)
			return err
		}, r.Message, v.epoch, v.expiredUntil, r.Stamp, v.watermark)
	})
	if err != nil {
		return engine.Message{}, err
	}
	return stored.message, outcome
}
