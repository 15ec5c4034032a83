package sqlite

import (
	"fmt"

	"queues/engine"
	"queues/engine/sqlite/sqlitedb"
)

const (
	rememberSQL = `INSERT INTO dedup (generation, queue, grp, id, at, sequence, message)
		SELECT column1, column2, column3, column4, column5, column6, column7 FROM (VALUES `
	rememberParams = `(?, ?, ?, ?, ?, ?, ?)`
	recallSQL      = `SELECT sequence, message FROM dedup
		WHERE generation IN (?1 - 1, ?1) AND queue = ?2 AND grp = ?3 AND id = ?4 ORDER BY generation DESC LIMIT 1`
	forgetDedupSQL = `DELETE FROM dedup WHERE (generation, queue, grp, id) IN (
		SELECT generation, queue, grp, id FROM dedup WHERE generation < ? ORDER BY generation, queue, grp, id LIMIT ?)
		RETURNING 1`
	oldestDedupSQL = `SELECT generation FROM dedup WHERE generation > 0 ORDER BY generation LIMIT 1`
)

// rememberTail leaves out the rows of duplicates and returns those written.
var rememberTail = fmt.Sprintf(`) WHERE NOT EXISTS (
		SELECT 1 FROM dedup WHERE generation = column1 - 1 AND queue = column2 AND grp = column3 AND id = column4
			AND at > column5 - %d)
	ON CONFLICT DO NOTHING RETURNING sequence`, forgetWindow)

// forgetWindow is how long deduplication and attempt ids count, and the length
// of a generation, in milliseconds.
var forgetWindow = spanMS(max(engine.DedupWindow, engine.AttemptWindow))

// generation returns the number of the generation that a time is in.
func generation(at int64) int64 { return at / forgetWindow }

// dedupScope returns the scope of m's deduplication id: its group, or "" for
// the whole queue.
func (m *packedMessage) dedupScope(q *engine.Queue) string {
	if q.DedupPerGroup {
		return m.group
	}
	return ""
}

// remember stores the deduplication ids of messages that are about to be sent under
// the ids from first on, and returns which of them are duplicates.
func (q *fifo) remember(t *tx, messages []packedMessage, first int64) (duplicate []bool, err error) {
	duplicate = make([]bool, len(messages))
	for i := range messages {
		if m := &messages[i]; m.dedup != "" {
			duplicate[i] = true
			t.forgetLater()
			t.add(t.w.remember, generation(t.now), q.epoch, m.dedupScope(q.snapshot), m.dedup, t.nowArg, first+int64(i), m.id[:])
		}
	}
	return duplicate, t.runRows(t.w.remember, func(r sqlitedb.Row) error { duplicate[r.Int(0)-first] = false; return nil })
}

// recall returns the first message that was sent with the deduplication id of m.
func (q *fifo) recall(t *tx, m *packedMessage) (engine.Sent, error) {
	first := engine.Sent{Duplicate: true}
	err := t.runNow(t.w.recall, func(r sqlitedb.Row) error {
		first.Sequence = uint64(r.Int(0))
		copy(first.ID[:], r.Blob(1))
		return nil
	}, generation(t.now), q.epoch, m.dedupScope(q.snapshot), m.dedup)
	return first, err
}

// forgetLater notes that ids of the present generation are to be removed later.
func (t *tx) forgetLater() {
	t.w.nextForget = min(t.w.nextForget, (generation(t.now)+2)*forgetWindow)
}
