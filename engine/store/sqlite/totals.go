package sqlite

import (
	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	putMinutesSQL    = `REPLACE INTO minutes (slot, minute, figures) VALUES `
	removeMinutesSQL = `DELETE FROM minutes WHERE slot BETWEEN ?1 * 64 AND ?1 * 64 + 63`

	// SQLite reads sizes from the heads of rows and touches no page of a body.
	// sizeColumn leaves out a large body, whose size is in the next column.
	sizeColumn   = `octet_length(meta) + octet_length(body)`
	sizeSQL      = `SELECT ` + sizeColumn + `, large FROM messages WHERE id = ?`
	sizeFreshSQL = `SELECT sum(` + sizeColumn + `), sum(large)` + freshUpTo
	sizeHeldSQL  = `SELECT sum(` + sizeColumn + `), sum(large)` + heldUpTo

	freshUpTo = ` FROM messages INDEXED BY messages_fresh WHERE queue = ? AND fresh = 1 AND id <= ?`
	heldUpTo  = ` FROM messages INDEXED BY messages_held WHERE queue = ? AND fresh = 0 AND id <= ?`
)

// minuteSlots is how many rows a queue can have in minutes.
const minuteSlots = 64

// effect holds the current transaction's changes to a queue. The writer reuses
// effects; an idle queue has none.
type effect struct {
	report engine.Report
	totals engine.Totals
	// bytes is how much the queue has grown.
	bytes int64
}

// count returns the totals that the commit adds to those of the queue.
func (t *tx) count(q *queue) *engine.Totals {
	t.attach(q)
	return &q.effect.totals
}

// grow counts bytes that a queue stores, or frees if they are negative.
func (t *tx) grow(q *queue, bytes int64) {
	t.attach(q)
	q.effect.bytes += bytes
	t.w.setBytes(q, q.bytes+bytes)
}

// shrink frees the bytes and the large bodies of messages that are about to be removed.
// Both statements take the same arguments. q is nil for a dead epoch.
func (t *tx) shrink(q *queue, size, free *sqlitedb.Stmt, args ...any) error {
	large := false
	err := t.runNow(size, func(r sqlitedb.Row) error {
		large = r[1] != nil
		if q != nil {
			t.grow(q, -r.Int(0)-r.Int(1))
		}
		return nil
	}, args...)
	if err != nil || !large {
		return err
	}
	return t.freeBodies(free, args...)
}

// stored counts a new message.
func (t *tx) stored(q *queue, bytes int64) {
	totals := t.count(q)
	totals.Sent++
	totals.SentBytes += bytes
	t.grow(q, bytes)
}

// setBytes sets the size of a queue and keeps that of its account in step.
func (w *writer) setBytes(q *queue, bytes int64) {
	account := q.snapshot.Name.Account
	if sum := w.accountBytes[account] + bytes - q.bytes; sum == 0 {
		delete(w.accountBytes, account)
	} else {
		w.accountBytes[account] = sum
	}
	q.bytes = bytes
}

func (q *queue) level() engine.Level {
	return engine.Level{Visible: q.visible(), InFlight: q.count[inFlight]}
}

// setTotals takes size and ledger from the last two columns of a row, after setState.
func (w *writer) setTotals(q *queue, r sqlitedb.Row) error {
	w.setBytes(q, r.Int(len(r)-2))
	q.ledger = r.Blob(len(r) - 1)
	l, err := codec.DecodeLedger(q.ledger)
	q.lastMinute = l.Closed
	if len(q.ledger) == 0 && q.rows() > 0 {
		// The messages are from before the store had totals.
		l.Open.Level = q.level()
		q.ledger = l.Append(nil)
	}
	return err
}

// record adds the effect of the transaction to the queue's ledger. The first
// commit of a minute also stores the previous minute, unless the disk is full:
// the remaining space is for deletions.
func (q *queue) record(t *tx) error {
	l, err := codec.DecodeLedger(q.ledger)
	if err != nil {
		return err
	}
	if ended, keep := l.Record(t.now, q.effect.totals, q.level()); keep && t.w.reserve.held {
		t.add(t.w.putMinutes, q.number*minuteSlots+ended.Number%minuteSlots, ended.Number, ended.Append(nil))
		q.lastMinute = ended.Number
	}
	l.Closed = q.lastMinute
	if l.Open.Number > 0 {
		var packed [128]byte
		q.ledger = append(q.ledger[:0], l.Append(packed[:0])...)
	}
	return nil
}

// minutesEnd returns when none of the queue's rows in minutes is needed any more.
func (q *queue) minutesEnd() int64 {
	if q.lastMinute == 0 {
		return never
	}
	return (q.lastMinute + engine.KeptMinutes + 1) * codec.MinuteMS
}

// removeMinutes removes the queue's rows in minutes.
func (q *queue) removeMinutes(t *tx) error {
	if q.lastMinute == 0 {
		return nil
	}
	t.touch(q)
	q.lastMinute = 0
	return t.runNow(t.w.removeMinutes, nil, q.number)
}
