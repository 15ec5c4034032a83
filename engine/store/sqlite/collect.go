package sqlite

import (
	"context"
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store"
	"queues/engine/store/internal/rules"
	"queues/engine/store/sqlite/internal/datafile"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

var (
	firstUpload  = newStatement("collect.first_upload", `SELECT until, body FROM uploads INDEXED BY uploads_end ORDER BY until LIMIT 1`)
	deleteChunks = newStatement("collect.chunks", `DELETE FROM chunks WHERE rowid IN (SELECT rowid FROM chunks WHERE body = ?1 LIMIT ?2) RETURNING body = ?1`)

	firstGarbage = newStatement("collect.first_epoch", `SELECT min(epoch) FROM garbage`)
	// octet_length does not read the value.
	readGarbageSizes = newStatement("collect.sizes", `SELECT octet_length(meta) + octet_length(body)
		FROM messages INDEXED BY messages_all WHERE epoch = ? ORDER BY id LIMIT ?`)
	deleteGarbageMessages = newStatement("collect.messages", `DELETE FROM messages WHERE rowid IN (
		SELECT rowid FROM messages INDEXED BY messages_all WHERE epoch = ? ORDER BY id LIMIT ?) RETURNING id, substr(meta, 1, 49), epoch`)
	deleteGarbageGroups = newStatement("collect.groups", `DELETE FROM groups WHERE number IN (
		SELECT number FROM groups INDEXED BY groups_key WHERE epoch = ?1 LIMIT ?2) RETURNING epoch = ?1`)
	deleteGarbage = newStatement("collect.epoch", `DELETE FROM garbage WHERE epoch = ?`)

	firstGeneration = newStatement("collect.first_generation", `SELECT min(generation) FROM dedup_entries`)
	// Without the second SELECT, SQLite 3.55 scans the whole table for the rows to delete.
	deleteDedupEntries = newStatement("collect.dedup_entries", `DELETE FROM dedup_entries WHERE (generation, epoch, key) IN (
		SELECT * FROM (SELECT generation, epoch, key FROM dedup_entries WHERE generation = ? LIMIT ?)) RETURNING 1`)

	freePages = newStatement("collect.free_pages", `PRAGMA freelist_count`)
	vacuum    = newStatement("collect.vacuum", `PRAGMA incremental_vacuum(16)`)
)

const (
	// idleRows is the maximum number of rows that one garbage collection step deletes. busyRows is the
	// maximum while other calls are waiting for the writer.
	idleRows = 250
	busyRows = 100
	// chunkRows is what removing a chunk costs, in rows. SQLite reads every page of a value to free it, so a
	// message costs one more row for each rowBytes. That limits a step to about 10 MiB.
	chunkRows = 25
	rowBytes  = engine.ChunkBytes / chunkRows
	// keptPages is the number of free pages that the data file keeps, because shrinking and regrowing the
	// file is expensive.
	keptPages = 4096
	// idleVacuums is the maximum number of vacuum statements in one step. The step ends early after
	// maxVacuumTime, because SQLite may search the whole list of free pages for each page that it frees.
	idleVacuums   = 16
	maxVacuumTime = 10 * time.Millisecond
	// vacuumPause is the shortest time between two steps. After an idle step, that time is at least
	// vacuumPauseFactor times the step's duration, so that shrinking uses about a tenth of a core.
	vacuumPause       = 100 * time.Millisecond
	vacuumPauseFactor = 10
)

// collector holds the state of one garbage collection step. See [tx.Collect].
type collector struct {
	*session
	now rules.Time
	// left is how many rows the step may still remove.
	left int64
	// next is when there will be more to remove.
	next rules.Time
}

// CollectGarbage deletes a limited number of obsolete rows. If there are none, it shrinks the data file
// instead.
func (t *tx) CollectGarbage(now rules.Time, idle bool) (engine.SweepResult, error) {
	c := collector{session: t.session, now: now, left: busyRows, next: rules.Never}
	if idle {
		c.left = idleRows
	}

	writes := c.writes
	for _, step := range [...]func() error{c.deleteExpiredChunks, c.deleteDiscardedEpochs, c.deleteExpiredDedupEntries} {
		if err := step(); err != nil {
			return engine.SweepResult{}, err
		}
		if c.left <= 0 {
			break
		}
	}

	if c.writes > writes {
		return engine.SweepResult{More: true}, nil // the last step returns the space to the file system
	}

	next, err := t.shrink(now, idle)
	if err != nil {
		return engine.SweepResult{}, err
	}

	return engine.SweepResult{More: next == now, Next: min(c.next, next).UTC()}, nil
}

// collectDeleted finishes the garbage collection of purged queues, deleted queues and the large bodies of
// deleted messages, in steps between which other calls can write.
func (s *Store) collectDeleted(ctx context.Context) error {
	now := s.writer.now() // fixed, so that later deletions of large bodies do not prolong the loop
	for more := true; more; {
		err := s.writer.update(maintainInline, func(t *tx) error {
			c := collector{session: t.session, now: now, left: busyRows}
			for _, step := range [...]func() error{c.deleteExpiredChunks, c.deleteDiscardedEpochs} {
				if err := step(); err != nil {
					return err
				}
			}
			more = c.writes > 0
			return t.Commit(&store.Changes{Calls: 1})
		})
		if err != nil {
			return err
		}

		if err := s.Enter(ctx); err != nil {
			return err // the context is done or the store is closing
		}
		s.Leave()
	}
	return nil
}

// remove runs a statement that deletes up to limit rows with the given key, and returns the number of
// deleted rows. For each row, the statement returns whether the row really had the key.
func (c *collector) remove(sql *statement, key any, limit int64) (removed int64, err error) {
	err = c.query(sql, func(row sqlitedb.Row) error {
		if row.Int(0) == 0 {
			return errWrongRow
		}
		removed++
		return nil
	}, key, limit)
	return removed, err
}

// deleteExpiredChunks deletes the chunks of aborted or expired uploads and of deleted messages. It uses at
// most half of the step's row budget.
func (c *collector) deleteExpiredChunks() error {
	for limit := c.left / 2 / chunkRows; limit > 0; {
		var body []byte
		until := rules.Time(rules.Never)
		err := c.query(firstUpload, func(row sqlitedb.Row) error {
			until = rules.Time(row.Int(0))
			body = row.Blob(1)
			return nil
		})
		if err != nil {
			return err
		}
		if until > c.now {
			c.next = min(c.next, until)
			return nil
		}

		removed, err := c.remove(deleteChunks, body, limit)
		if err != nil {
			return err
		}

		c.left -= removed * chunkRows
		if removed == limit {
			return c.exec(endUpload, body, int64(c.now)) // a partly deleted upload must not look complete
		}

		limit -= max(removed, 1)
		if err := c.exec(deleteUpload, body); err != nil {
			return err
		}
	}
	return nil
}

// deleteDiscardedEpochs deletes the messages and groups of purged and deleted queues, within the step's
// row budget. Their deduplication entries expire separately.
func (c *collector) deleteDiscardedEpochs() error {
	for c.left > 0 {
		epoch, err := c.queryInt(firstGarbage, 0)
		if err != nil {
			return err
		}
		if epoch == 0 {
			return nil
		}

		if err := c.deleteMessages(epoch); err != nil {
			return err
		}
		if c.left <= 0 {
			return nil
		}

		removed, err := c.remove(deleteGarbageGroups, epoch, c.left)
		if err != nil {
			return err
		}

		c.left -= removed
		if c.left == 0 {
			return nil
		}

		c.left--
		if err := c.exec(deleteGarbage, epoch); err != nil {
			return err
		}
	}
	return nil
}

// deleteMessages deletes the oldest messages of a discarded epoch, within the step's row budget. It marks
// their large bodies for deletion by later steps.
func (c *collector) deleteMessages(epoch int64) error {
	var count, last int64
	err := c.query(readGarbageSizes, func(row sqlitedb.Row) error {
		if c.left > 0 {
			c.left -= 1 + row.Int(0)/rowBytes
			count++
		}
		return nil
	}, epoch, c.left)
	if err != nil {
		return err
	}

	var bodies []engine.BodyID
	err = c.query(deleteGarbageMessages, func(row sqlitedb.Row) error {
		if row.Int(2) != epoch {
			return errWrongRow
		}

		last = max(last, row.Int(0))
		if _, large := codec.DecodeHead(row.Blob(1)); large != nil {
			bodies = append(bodies, large.ID)
		}
		return nil
	}, epoch, count)
	if err != nil {
		return err
	}

	for _, body := range bodies {
		if err := (rowWriter{c.session}).changeOwner(body, rules.BodyChange{Orphaned: true}, c.now); err != nil {
			return err
		}
	}
	return c.exec(deleteDeliveries, epoch, int64(0), last)
}

// deleteExpiredDedupEntries deletes deduplication entries of the oldest generation, if that whole
// generation has expired.
func (c *collector) deleteExpiredDedupEntries() error {
	generation, err := c.queryInt(firstGeneration, -1)
	if err != nil {
		return err
	}
	if generation < 0 {
		return nil
	}

	if end := rules.Time((generation + 2) * rules.GenerationSpan.Milliseconds()); end > c.now {
		c.next = min(c.next, end)
		return nil
	}

	removed, err := c.remove(deleteDedupEntries, generation, c.left)
	if err != nil {
		return err
	}

	c.left -= removed
	return nil
}

// shrink returns some free pages to the file system when there are many. It returns the time for the next step,
// or [rules.Never] if the file is small enough. Unless the store is idle, it returns only a few pages.
func (t *tx) shrink(now rules.Time, idle bool) (rules.Time, error) {
	free, err := t.session.queryInt(freePages, 0)
	if err != nil {
		return rules.Never, err
	}

	w := t.w
	if free <= keptPages {
		w.mustTruncate = w.shrunk
		w.shrunk = false
		return rules.Never, nil
	}

	// Other work also causes sweeps, which must not shorten the pause.
	isDiskShort := !w.reserve.held || !w.store.file.HasFreeSpace(free*datafile.PageSize)
	if now < w.nextShrink && !isDiskShort {
		return w.nextShrink, nil
	}

	w.shrunk = true
	if !idle {
		w.nextShrink = now.Add(vacuumPause)
		return w.nextShrink, t.session.exec(vacuum)
	}

	// The pause also follows a vacuum that failed.
	took, err := t.vacuumWhileIdle()
	if isDiskShort {
		return now, err
	}
	w.nextShrink = now.Add(max(vacuumPause, vacuumPauseFactor*took))
	return w.nextShrink, err
}

// vacuumWhileIdle runs the vacuum statements of one idle step, and returns how long they took, even if one fails.
func (t *tx) vacuumWhileIdle() (time.Duration, error) {
	var took time.Duration
	start := time.Now() //nolint:forbidigo // times the disk, not a message
	for range idleVacuums {
		err := t.session.exec(vacuum)
		took = time.Since(start) //nolint:forbidigo // as above
		if err != nil {
			return took, err
		}
		if took > maxVacuumTime {
			break
		}
	}
	return took, nil
}
