package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// Pieces pass no lane and lock no queue. Together they take less than [sharedConnections],
// so that the heartbeat and other calls always get one.
const (
	pieceWriters = 2
	pieceReaders = 1
)

const (
	// These take the body, the queue, the time, the timeout, the index and the data. They
	// return whether the queue exists, and whether the piece was stored.
	withQueue   = `with q as (select from queue where number = $2 limit 1), `
	insertPiece = `, p as (insert into piece (body, n, data) select $1, $5, $6 from u)
		select exists (select from q), exists (select from u)`
	firstPieceSQL = withQueue + `u as (insert into upload (body, queue, pieces, bytes, until)
		select $1, $2, 1, octet_length($6::bytea), $3::bigint + $4 from q where not exists (select from piece where body = $1 and n = 0)
		on conflict do nothing returning body)` + insertPiece
	nextPieceSQL = withQueue + `u as (update upload set pieces = pieces + 1, bytes = bytes + octet_length($6::bytea), until = $3::bigint + $4
		where body = $1 and queue = $2 and pieces = $5 and until > $3 and exists (select from q) returning body)` + insertPiece

	// usedBytesSQL returns the size of a queue's messages, of its live uploads, and of those of its
	// account. First comes the index that the body $4 takes next; -1 for none.
	usedBytesSQL = `select coalesce((select case when queue = $1 and until > $3 then pieces else -1 end from upload where body = $4),
				(select -1 from piece where body = $4 and n = 0), 0),
			(select bytes from state where queue = $1 order by version desc limit 1),
			coalesce(sum(u.bytes) filter (where u.queue = $1), 0)::bigint, coalesce(sum(u.bytes) filter (where q.account = $2), 0)::bigint
		from upload u cross join lateral (select account from queue where number = u.queue limit 1) q where u.until > 0 and u.until > $3`

	dropUploadSQL = `update upload set queue = 0, until = least(until, $2) where body = $1`
	// A piece comes in slices: for one long row the driver would keep buffers of twice its size.
	readPieceSQL = `select octet_length(data), at, substr(data, at + 1, 120000) from piece, generate_series(0, octet_length(data), 120000) at
		where body = $1 and n = $2 and not exists (select from upload where body = $1)`
)

// inTurn is [ask] for a call that must first get one of a few turns.
func inTurn[T any](ctx context.Context, s *Store, turns chan struct{}, fn func(context.Context, *conn) (T, error)) (none T, err error) {
	select {
	case turns <- struct{}{}:
		defer func() { <-turns }()
		return ask(ctx, s, fn)
	case <-ctx.Done():
		return none, ctx.Err()
	case <-after(workTime):
		return none, &engine.Error{Code: engine.Overloaded, Text: "too many large bodies wait for the database; nothing was done, try again"}
	}
}

// PutChunk adds the next piece to an upload. Its commit waits for the standby like any other,
// or the standby would fall behind, and all sends would wait for it.
func (s *Store) PutChunk(ctx context.Context, p engine.PutChunkParams) error {
	_, err := onQueue(ctx, s, p.Queue, func(e *entry, _ *struct{}) error {
		if err := s.needUpgrade(ctx, "a large message"); err != nil {
			return err
		}
		if err := s.checkRoom(ctx, e, &p); err != nil {
			return err
		}
		sql := nextPieceSQL
		if p.Index == 0 {
			sql = firstPieceSQL
		}
		var exists bool
		stored, err := inTurn(ctx, s, s.pieceWrites, func(ctx context.Context, c *conn) (stored bool, err error) {
			var b pgx.Batch
			b.Queue(sql, [16]byte(p.Body), e.number, s.now(), rules.Millis(engine.UploadTimeout), p.Index, p.Data).
				QueryRow(func(row pgx.Row) error { return row.Scan(&exists, &stored) })
			err = c.commit(ctx, &b)
			return stored, err
		})
		switch {
		case err != nil || stored:
			return err
		case !exists:
			return errQueueNotFound()
		}
		return errNotNext()
	})
	return err
}

func errNotNext() error {
	return &engine.Error{Code: engine.BodyGone, Text: "the upload has ended, or this is not its next piece"}
}

// checkRoom takes no lock, so pieces that are written at the same time may pass a limit
// together. The send checks again.
func (s *Store) checkRoom(ctx context.Context, e *entry, p *engine.PutChunkParams) error {
	if p.Limits == (engine.ByteLimits{}) {
		return nil
	}
	type used struct {
		Next               int
		Messages           *int64
		Uploads, InAccount int64
	}
	rows, err := queryAll[used](ctx, s, usedBytesSQL, e.number, e.Name.Account, s.now(), [16]byte(p.Body))
	if err != nil {
		return err
	}
	u := rows[0]
	if u.Messages == nil {
		return errQueueNotFound()
	}
	if u.Next != p.Index {
		return errNotNext()
	}
	var left int64 // of the account's limit beside its uploads; zero for no limit
	if p.Limits.Account > 0 {
		left = max(1, p.Limits.Account-u.InAccount)
	}
	size := *u.Messages + int64(len(p.Data))
	return s.withAccountBytes(ctx, e, left, int64(len(p.Data)), func(others int64) error {
		return p.Limits.Check(size+u.Uploads, size+u.InAccount+others)
	})
}

// DropUpload ends an upload.
func (s *Store) DropUpload(ctx context.Context, body engine.BodyID) error {
	_, err := ask(ctx, s, func(ctx context.Context, c *conn) (struct{}, error) {
		var b pgx.Batch
		b.Queue(dropUploadSQL, [16]byte(body), s.now())
		return struct{}{}, c.commit(ctx, &b)
	})
	return err
}

// Chunk returns one chunk of a message's body.
func (s *Store) Chunk(ctx context.Context, body engine.BodyID, index int) ([]byte, error) {
	return inTurn(ctx, s, s.pieceReads, func(ctx context.Context, c *conn) (data []byte, err error) {
		var size, at int
		var slice pgtype.DriverBytes
		rows, _ := c.Query(ctx, readPieceSQL, [16]byte(body), index) // the rows have the error
		_, err = pgx.ForEachRow(rows, []any{&size, &at, &slice}, func() error {
			if data == nil {
				data = make([]byte, size)
			}
			copy(data[at:], slice)
			return nil
		})
		if err == nil && data == nil {
			err = &engine.Error{Code: engine.BodyGone, Text: "no message has this piece of a body"}
		}
		return data, err
	})
}

// Received returns the message of a delivery. It reads a snapshot and takes no lock.
func (s *Store) Received(ctx context.Context, queue engine.QueueID, ref engine.Ref) (engine.Message, error) {
	return inView(ctx, s, queue, func(v *view) (m engine.Message) {
		w := rules.New(v.queue, v.number, v.State)
		w.Begin(v, &rules.Work{}, v.now, s.mayExpire())
		v.err = rules.Decide(func() (err error) {
			m, err = w.Received(ref)
			return err
		})
		return m
	})
}

// Read implements [rules.Database].
func (v *view) Read(asks []*rules.Ask) error {
	var b pgx.Batch
	queueReads(&b, asks)
	return v.conn.SendBatch(v.ctx, &b).Close()
}

// Named implements [rules.Database]. A view has only one queue.
func (v *view) Named(engine.QueueName) (*rules.Window, error) { return nil, nil }
