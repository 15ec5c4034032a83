package sqlite

import (
	"fmt"
	"strings"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// An id counts for forgetWindow from its column at, which also decides its generation.
// So a longer window stores a later time than that of the send, and a shorter one an
// earlier time.
const (
	rememberSQL = `INSERT INTO dedup (generation, queue, grp, id, at, sequence, message)
		SELECT column1, column2, column3, column4, column5, column6, column7 FROM (VALUES `
	rememberParams = `(?, ?, ?, ?, ?, ?, ?)`
	// These add the time, the last generation, the other id and the call's first sequence.
	rememberAnyParams = `(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`
	replaceDedup      = `ON CONFLICT DO UPDATE SET at = excluded.at, sequence = excluded.sequence, message = excluded.message`

	forgetDedupSQL = `DELETE FROM dedup WHERE (generation, queue, grp, id) IN (
		SELECT generation, queue, grp, id FROM dedup WHERE generation < ? ORDER BY generation, queue, grp, id LIMIT ?)
		RETURNING 1`
	oldestDedupSQL = `SELECT generation FROM dedup WHERE generation > 0 ORDER BY generation LIMIT 1`
)

// The tails leave out the rows of duplicates and return those written. rememberTail is
// for the default window, while no id of the queue is in a later generation.
var (
	rememberTail = fmt.Sprintf(`) WHERE NOT EXISTS (
			SELECT 1 FROM dedup WHERE generation = column1 - 1 AND queue = column2 AND grp = column3 AND id = column4
				AND at > column5 - %[1]d)
		%[2]s WHERE at <= excluded.at - %[1]d RETURNING sequence`, forgetWindow, replaceDedup)
	rememberAnyTail = `) WHERE NOT EXISTS (
			SELECT 1 FROM dedup WHERE ` + counting("column8", "column9") + ` AND queue = column2 AND grp = column3
				AND id IN (column4, column10) AND (id = column4 OR sequence < column11))
		` + replaceDedup + ` WHERE at < excluded.at RETURNING sequence`

	recallSQL = `SELECT sequence, message FROM dedup
		WHERE ` + counting("?1", "?2") + ` AND queue = ?3 AND grp = ?4 AND id = ?5 AND sequence < ?6`
	lastGenerationSQL = `WITH RECURSIVE ahead (n) AS (SELECT ?1 UNION ALL SELECT n + 1 FROM ahead WHERE n < ?2)
		SELECT max(n) FROM ahead WHERE EXISTS (SELECT 1 FROM dedup WHERE generation = n AND queue = ?3)`
)

// forgetWindow is how long attempt ids count, and by default deduplication ids, and the
// length of a generation, in milliseconds.
var forgetWindow = spanMS(max(engine.DedupWindow, engine.AttemptWindow))

// furthestAhead is how far dedup.at can be from the time of its send.
var furthestAhead = spanMS(engine.MaxDedupWindow) - forgetWindow

// generation returns the number of the generation that a time is in.
func generation(at int64) int64 { return at / forgetWindow }

// counting returns the condition for ids that count at a time, up to a last generation.
// It names each generation, because a range would scan them whole.
func counting(now, last string) string {
	var generations []string
	for ahead := int64(-1); ahead <= generation(furthestAhead); ahead++ {
		generations = append(generations, fmt.Sprintf("min(%s / %d + %d, %s)", now, forgetWindow, ahead, last))
	}
	return fmt.Sprintf("generation IN (%s) AND at > %s - %d", strings.Join(generations, ", "), now, forgetWindow)
}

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
	if err := q.findLastGeneration(t); err != nil {
		return nil, err
	}
	at := t.now + spanMS(q.snapshot.DedupWindow()) - forgetWindow
	q.lastGeneration = max(q.lastGeneration, generation(t.now), generation(at))
	insert := t.w.remember
	for i := range messages {
		if at != t.now || q.lastGeneration > generation(t.now) || messages[i].otherDedup != "" {
			insert = t.w.rememberAny
		}
	}
	duplicate = make([]bool, len(messages))
	for i := range messages {
		m := &messages[i]
		if duplicate[i] = m.dedup != ""; !duplicate[i] {
			continue
		}
		t.forgetLater()
		scope := m.dedupScope(q.snapshot)
		id := first + int64(i)
		if insert == t.w.remember {
			t.add(insert, generation(at), q.epoch, scope, m.dedup, t.nowArg, id, m.id[:])
		} else {
			t.add(insert, generation(at), q.epoch, scope, m.dedup, at, id, m.id[:], t.nowArg, q.lastGeneration, m.otherDedup, first)
		}
	}
	return duplicate, t.runRows(insert, func(r sqlitedb.Row) error {
		duplicate[r.Int(0)-first] = false
		return nil
	})
}

// findLastGeneration looks the last generation up unless it is known.
func (q *fifo) findLastGeneration(t *tx) error {
	if q.lastGeneration > 0 {
		return nil
	}
	return t.runNow(t.w.lastGeneration, func(r sqlitedb.Row) error {
		q.lastGeneration = r.Int(0)
		return nil
	},
		generation(t.now), generation(t.now+furthestAhead), q.epoch)
}

// recall returns the message that m repeats. m would have had the sequence number own,
// and its call began at first.
func (q *fifo) recall(t *tx, m *packedMessage, own, first int64) (engine.Sent, error) {
	earlier := engine.Sent{Duplicate: true}
	find := func(id string, below int64) error {
		return t.runNow(t.w.recall, func(r sqlitedb.Row) error {
			earlier.Sequence = uint64(r.Int(0))
			copy(earlier.ID[:], r.Blob(1))
			return nil
		}, t.nowArg, q.lastGeneration, q.epoch, m.dedupScope(q.snapshot), id, below)
	}
	err := find(m.dedup, own)
	if err == nil && earlier.Sequence == 0 {
		err = find(m.otherDedup, first)
	}
	return earlier, err
}

// forgetLater notes that ids of the present generation are to be removed later.
func (t *tx) forgetLater() {
	t.w.nextForget = min(t.w.nextForget, (generation(t.now)+2)*forgetWindow)
}
