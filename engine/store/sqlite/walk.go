package sqlite

import "queues/engine/store/sqlite/internal/sqlitedb"

const (
	walkReturnedSQL = `SELECT d.id, 0, d.receives, m.id IS NOT NULL, m.sent FROM deliveries AS d INDEXED BY deliveries_ready
			LEFT JOIN moved AS m ON m.id = d.id
		WHERE d.queue = ? AND d.state = ? AND d.due IS NULL AND d.grp IS NULL AND d.id > ? ORDER BY d.id LIMIT ?`
	walkFreshSQL = `SELECT f.id, 0, 0, m.id IS NOT NULL, m.sent FROM messages AS f INDEXED BY messages_fresh
			LEFT JOIN moved AS m ON m.id = f.id
		WHERE f.queue = ? AND f.fresh = 1 AND f.id > ? ORDER BY f.id LIMIT ?`
)

// lookRows is how many rows are read at once where it is not known how many are needed.
const lookRows = 100

// candidate is a message that a receive or a move may take.
type candidate struct {
	id       int64
	group    int64 // number of its group on a standard queue, zero for none
	class    class
	receives int64
	// moved is true when it came from another queue; sent is the original send
	// time, negative for none.
	moved bool
	sent  int64
}

// walk goes through visible messages of one class, oldest first.
type walk struct {
	t     *tx
	q     *queue
	class class
	// read adds messages to waiting, or ends the walk.
	read func(*walk) error
	// after is the last id read, and chunk how many messages are read next. The
	// walk ends at ids >= below.
	after, below, chunk int64
	// group is the number of the only group to go through, zero for no such bound, and
	// groups has the state of a walk through several.
	group   int64
	groups  *groupWalk
	waiting []candidate
	ended   bool
}

// walk starts a walk through the messages without a group and expects to take n
// of them.
func (q *queue) walk(t *tx, of class, n int64) *walk {
	w := &walk{t: t, q: q, class: of, read: readReturned, after: q.watermark, below: t.w.nextID, chunk: n, ended: q.count[of] == 0}
	if of == fresh {
		w.read = readFresh
		w.after = q.cursor
		w.ended = w.ended || t.w.reserve.short()
	}
	return w
}

func readReturned(w *walk) error {
	return w.fetch(w.t.w.walkReturned, w.q.epoch, int64(w.class), w.after, w.size())
}

func readFresh(w *walk) error {
	return w.fetch(w.t.w.walkFresh, w.q.epoch, w.after, w.size())
}

// size returns how many messages to read at once.
func (w *walk) size() int64 { return min(max(w.chunk, 1), lookRows) }

// fetch reads as many messages as size says. The statement returns their id,
// group, receives, whether they came from another queue, and their original
// send time.
func (w *walk) fetch(s *sqlitedb.Stmt, args ...any) error {
	left := w.size()
	err := w.t.run(s, func(r sqlitedb.Row) error {
		left--
		c := candidate{id: r.Int(0), group: r.Int(1), class: w.class, receives: r.Int(2), moved: r.Int(3) != 0, sent: -1}
		if r[4] != nil {
			c.sent = r.Int(4)
		}
		w.after = c.id
		if c.id < w.below {
			w.waiting = append(w.waiting, c)
		} else {
			w.ended = true
		}
		return nil
	}, args...)
	w.ended = w.ended || left > 0
	w.chunk = lookRows
	return err
}

// peek returns the next message; false when there is none.
func (w *walk) peek() (candidate, bool, error) {
	for len(w.waiting) == 0 {
		if w.ended {
			return candidate{}, false, nil
		}
		if err := w.read(w); err != nil {
			return candidate{}, false, err
		}
	}
	return w.waiting[0], true, nil
}

// take goes on to the next message.
func (w *walk) take() { w.waiting = w.waiting[1:] }

// stop ends the walk before its next message.
func (w *walk) stop() {
	w.waiting = nil
	w.ended = true
}

// oldest returns the walk whose next message is the oldest, nil for none.
func oldest(walks ...*walk) (*walk, candidate, error) {
	var first *walk
	var of candidate
	for _, w := range walks {
		c, ok, err := w.peek()
		if err != nil {
			return nil, c, err
		}
		if ok && (first == nil || c.id < of.id) {
			first = w
			of = c
		}
	}
	return first, of, nil
}
