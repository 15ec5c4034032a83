package sqlite

import (
	"queues/engine"
	"queues/engine/store"
	"queues/engine/store/internal/rules"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

var (
	readUpload = newStatement("upload.read", `SELECT queue, chunks, bytes, until FROM uploads WHERE body = ?`)
	hasChunks  = newStatement("chunks.exist", `SELECT 1 FROM chunks WHERE body = ? AND number = 0`)
	readChunk  = newStatement("chunk.read", `SELECT data FROM chunks WHERE body = ?1 AND number = ?2
		AND NOT EXISTS (SELECT 1 FROM uploads WHERE body = ?1)`)
	// This scan is short, because each active upload needs an open client connection.
	readUploadBytes = newStatement("uploads.bytes", `SELECT sum(iif(u.queue = ?1, u.bytes, 0)), sum(u.bytes)
		FROM uploads AS u INDEXED BY uploads_end CROSS JOIN queues AS q ON q.number = u.queue WHERE u.until > ?2 AND q.account = ?3`)

	putUpload    = newStatement("upload.put", `REPLACE INTO uploads (body, queue, chunks, bytes, until) VALUES (?, ?, ?, ?, ?)`)
	endUpload    = newStatement("upload.end", `UPDATE uploads SET queue = 0, until = min(until, ?2) WHERE body = ?1`)
	deleteUpload = newStatement("upload.delete", `DELETE FROM uploads WHERE body = ?`)
	insertChunk  = newStatement("chunk.insert", `INSERT INTO chunks (body, number, data) VALUES (?, ?, ?)`)
	dropPages    = newStatement("cache.drop", `PRAGMA shrink_memory`)
)

// cachedChunks is the number of uploaded chunks after which the writer empties its page cache. Otherwise
// the cache would fill with chunks that the writer never reads.
const cachedChunks = 4

// readUpload stores the upload of the body q.Key in q. If there is no upload, it sets q.Taken to whether
// a message already owns the body.
func (r reader) readUpload(q *rules.Query) error {
	found := false
	err := r.query(readUpload, func(row sqlitedb.Row) error {
		found = true
		q.Upload = scanUpload(row)
		return nil
	}, q.Key[:])
	if err != nil {
		return err
	}
	if found {
		return nil
	}

	taken, err := r.queryInt(hasChunks, 0, q.Key[:])
	if err != nil {
		return err
	}

	q.Taken = taken != 0
	return nil
}

// scanUpload decodes the progress and expiry of a large body's upload from a result row of readUpload.
func scanUpload(row sqlitedb.Row) rules.Upload {
	return rules.Upload{
		Queue:  rules.Number(row.Int(0)),
		Chunks: row.Int(1),
		Bytes:  row.Int(2),
		Until:  rules.Time(row.Int(3)),
	}
}

func (r reader) Chunk(body engine.BodyID, index int) (data []byte, err error) {
	err = r.query(readChunk, func(row sqlitedb.Row) error {
		data = blobColumn(row.Blob(0))
		return nil
	}, body[:], int64(index))
	return data, err
}

func (t *tx) UploadBytes(e *store.Entry, now rules.Time) (ofQueue, ofAccount int64, err error) {
	err = t.session.query(readUploadBytes, func(row sqlitedb.Row) error {
		ofQueue = row.Int(0)
		ofAccount = row.Int(1)
		return nil
	}, int64(e.Number), int64(now), e.Name.Account)
	return ofQueue, ofAccount, err
}

func (t *tx) PutChunk(body engine.BodyID, upload rules.Upload, data []byte) error {
	if upload.Chunks%cachedChunks == 0 {
		if err := t.session.exec(dropPages); err != nil {
			return err
		}
	}
	if err := t.putUpload(body, upload); err != nil {
		return err
	}
	return t.insertChunk(body, upload.Chunks-1, data)
}

func (t *tx) EndUpload(body engine.BodyID, now rules.Time) error {
	return t.session.exec(endUpload, body[:], int64(now))
}

func (w rowWriter) putUpload(body engine.BodyID, u rules.Upload) error {
	return w.exec(putUpload, body[:], int64(u.Queue), u.Chunks, u.Bytes, int64(u.Until))
}

func (w rowWriter) insertChunk(body engine.BodyID, index int64, data []byte) error {
	w.bytes += len(data)
	return w.exec(insertChunk, body[:], index, blobColumn(data))
}

// changeOwner records that a message has taken or released a large body. Taking a body deletes its upload
// row. A released body becomes an expired upload, which garbage collection deletes.
func (w rowWriter) changeOwner(body engine.BodyID, change rules.BodyChange, now rules.Time) error {
	switch {
	case change.Orphaned:
		return w.putUpload(body, rules.Upload{Until: now})
	case change.Taken:
		return w.exec(deleteUpload, body[:])
	}
	return nil
}

// endUploads expires the unfinished uploads of the previous process, because no client can resume them.
func (w *writer) endUploads() error {
	live, err := w.conn.Int(`SELECT count(*) FROM uploads WHERE queue <> 0`)
	if err != nil {
		return err
	}
	if live == 0 {
		return nil
	}

	err = w.conn.Exec(`UPDATE uploads SET queue = 0, until = 1`)
	if sqlitedb.IsDiskFull(err) {
		// A full disk must not prevent startup. The uploads expire by their timeout instead.
		return nil
	}
	return err
}
