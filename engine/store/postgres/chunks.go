package postgres

import (
	"github.com/jackc/pgx/v5/pgtype"

	"queues/engine"
	"queues/engine/store"
	"queues/engine/store/internal/rules"
)

// stepChunks is the maximum number of chunks that one garbage collection step deletes.
const stepChunks = 8

const (
	// These statements take the body's ID, the columns of its upload row and the data. They return whether
	// the chunk was stored.
	insertChunk   = `, p as (insert into chunks (body, n, data) select $1, $3 - 1, $6 from u) select exists (select from u)`
	firstChunkSQL = `with u as (insert into uploads (body, queue, chunks, bytes, until)
		select $1::uuid, $2::bigint, $3::bigint, $4::bigint, $5::bigint where not exists (select from chunks where body = $1 and n = 0)
		on conflict do nothing returning body)` + insertChunk
	nextChunkSQL = `with u as (update uploads set queue = $2, chunks = $3, bytes = $4, until = $5 where body = $1 returning body)` + insertChunk

	uploadBytesSQL = `select coalesce(sum(u.bytes) filter (where u.queue = $1), 0)::bigint, coalesce(sum(u.bytes) filter (where q.account = $2), 0)::bigint
		from uploads u cross join lateral (select account from queues where number = u.queue limit 1) q where u.until > 0 and u.until > $3`
	endUploadSQL = `update uploads set queue = 0, until = least(until, $2) where body = $1`

	// A chunk is read in slices, because for a single large row pgx would retain buffers of twice its
	// size.
	readChunkSQL = `select octet_length(data), at, substr(data, at + 1, 120000) from chunks, generate_series(0, octet_length(data), 120000) at
		where body = $1 and n = $2 and not exists (select from uploads where body = $1)`

	// Locking is a separate statement, so that the following statement sees every committed chunk.
	lockEndedUploadSQL = `select body from uploads where until > 0 and until >= $1 and until <= $2 order by until limit 1 for update skip locked`
	// If chunks remain, the upload is rescheduled behind the other expired uploads. Its queue is cleared,
	// so that not even a node with a slow clock can send the partial body.
	collectChunksSQL = `with
		p as (delete from chunks where ctid = any(array(select ctid from chunks where body = $1 order by n limit $2)) returning n),
		again as (update uploads set queue = 0, until = $3 where body = $1 and (select count(*) from p) = $2)
		delete from uploads where body = $1 and (select count(*) from p) < $2`
)

// PutChunk stores the next chunk of a large message body and the progress of its upload. The chunk is sent
// with the commit, so Commit reports any conflict. That commit waits for the standby like any other.
// Otherwise the standby would fall behind and delay all sends.
func (t *transaction) PutChunk(body engine.BodyID, u rules.Upload, data []byte) error {
	sql := nextChunkSQL
	if u.Chunks == 1 {
		sql = firstChunkSQL
	}
	t.write(sql, [16]byte(body), u.Queue, u.Chunks, u.Bytes, u.Until, data).QueryRow(t.require)
	return nil
}

// UploadBytes returns the total size of the unfinished, unexpired uploads of large bodies to a queue, and
// to its whole account.
func (t *transaction) UploadBytes(e *store.Entry, now rules.Time) (ofQueue, ofAccount int64, err error) {
	_, err = t.row(uploadBytesSQL, []any{e.Number, e.Name.Account, now}, &ofQueue, &ofAccount)
	return ofQueue, ofAccount, err
}

// EndUpload marks the upload of a large body as expired, so that garbage collection deletes its chunks. It
// ignores an unknown upload.
func (t *transaction) EndUpload(body engine.BodyID, now rules.Time) error {
	t.write(endUploadSQL, [16]byte(body), now)
	return nil
}

// Chunk returns one chunk of a large message body. It returns nil if the chunk does not exist, or if the
// body is still being uploaded or awaits deletion.
func (r *reader) Chunk(body engine.BodyID, index int) (data []byte, err error) {
	var size, at int
	var slice pgtype.DriverBytes
	r.each(readChunkSQL, []any{[16]byte(body), index}, []any{&size, &at, &slice}, func() error {
		if data == nil {
			data = make([]byte, size)
		}
		copy(data[at:], slice)
		return nil
	})
	err = r.send()
	return data, err
}

// collectChunks deletes up to stepChunks chunks of one expired upload or orphaned body. first is the
// earliest expiry time of any upload.
func (t *transaction) collectChunks(first, now rules.Time) (engine.SweepResult, error) {
	if first > now {
		return engine.SweepResult{Next: first.UTC()}, nil
	}

	var body [16]byte
	found, err := t.row(lockEndedUploadSQL, []any{first, now}, &body)
	if err != nil {
		return engine.SweepResult{}, err
	}
	if !found { // other nodes have locked all expired uploads
		return engine.SweepResult{Next: (now + busyPause).UTC()}, nil
	}

	t.write(collectChunksSQL, body, stepChunks, now)
	return engine.SweepResult{More: true}, nil
}
