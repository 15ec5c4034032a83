package sqlite

import (
	"fmt"
	"runtime/debug"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	readStateSQL = `SELECT epoch, cursor, cut, fresh, delayed, in_flight, again, late, moved, fair_groups, bytes, ledger FROM queue_state WHERE number = ?`
)

// tx is one transaction over the requests of a batch. It begins with the first
// statement: a batch that is answered from memory costs no disk access.
type tx struct {
	w *writer
	// nowArg is now, boxed once for all statements.
	now    int64
	nowArg any
	// expiry is false while nothing may expire.
	expiry bool

	// alone is true when the batch is one request.
	alone bool

	begun bool
	// writes counts the writes, including buffered rows.
	writes int
	// flushed counts the writes that only flushed buffered rows, which may belong
	// to another request.
	flushed int
	// broken is the first failure of the database; nothing runs after it.
	broken error

	// moves and movedBytes count the moves between queues, and dropped is how many
	// expired messages receives and moves have removed one by one.
	moves, dropped int
	movedBytes     int64

	// bodiesDue is when the sweeper should look at large bodies, zero for no news.
	bodiesDue int64

	// groups are groups of FIFO queues as they were before the current request, and
	// disturbed those whose head it has changed: see fifo_groups.go.
	groups    map[int64]group
	disturbed []disturbance

	// notes are changes to groups of standard queues, and noted is where each group is
	// among them: see fair_groups.go.
	notes []groupNote
	noted map[int64]int

	touched []*queue
	undo    []func()
	publish []func()
}

// run flushes the buffered rows and runs a statement.
func (t *tx) run(s *sqlitedb.Stmt, each func(sqlitedb.Row) error, args ...any) error {
	if err := t.flush(); err != nil {
		return err
	}
	return t.runNow(s, each, args...)
}

// runNow runs a statement that does not depend on buffered rows.
func (t *tx) runNow(s *sqlitedb.Stmt, each func(sqlitedb.Row) error, args ...any) error {
	if err := t.begin(); err != nil {
		return err
	}
	if err := t.fault(s.Point); err != nil {
		return err
	}
	if err := s.Run(each, args...); err != nil {
		return t.fail(s.Point, err)
	}
	if s.Writes {
		t.writes++
	}
	return nil
}

// runBound is runNow for a statement that has its arguments.
func (t *tx) runBound(s *sqlitedb.Stmt, each func(sqlitedb.Row) error) error {
	if err := t.begin(); err != nil {
		return err
	}
	if err := t.fault(s.Point); err != nil {
		return err
	}
	t.writes++
	if err := s.Step(each); err != nil {
		return t.fail(s.Point, err)
	}
	return nil
}

// begin starts the transaction if necessary.
func (t *tx) begin() error {
	if t.broken != nil {
		return t.broken
	}
	if t.begun {
		return nil
	}
	if err := t.fault("begin"); err != nil {
		return err
	}
	if err := t.w.begin.Run(nil); err != nil {
		return t.fail("begin", err)
	}
	t.begun = true
	return nil
}

// fault lets a test make this step fail.
func (t *tx) fault(point string) error {
	if t.w.fault == nil {
		return nil
	}
	if err := t.w.fault(point); err != nil {
		return t.fail(point, err)
	}
	return nil
}

// fail marks the transaction as lost.
func (t *tx) fail(point string, err error) error {
	if t.broken == nil {
		t.broken = &storageError{point: point, err: err}
	}
	return t.broken
}

// add buffers a row in m.
func (t *tx) add(m *sqlitedb.Multi, row ...any) {
	t.writes++
	m.Add(row)
}

// runRows flushes m and passes the result rows to each, which may be nil.
func (t *tx) runRows(m *sqlitedb.Multi, each func(sqlitedb.Row) error) error {
	return m.Flush(func(s *sqlitedb.Stmt) error { return t.runBound(s, each) })
}

// flush writes the buffered inserts and removals.
func (t *tx) flush() error {
	before := t.writes
	err := t.runRows(t.w.insertMessages, nil)
	if err == nil {
		err = t.runRows(t.w.removeMessages, nil)
	}
	t.flushed += t.writes - before
	return err
}

// remove removes a message before the next statement that could see it.
func (t *tx) remove(id int64) { t.add(t.w.removeMessages, id) }

// queue returns a queue for work on its messages, or QueueNotFound.
func (t *tx) queue(id engine.QueueID) (*queue, error) {
	q := t.w.byID[id]
	if q == nil {
		return nil, errQueueNotFound()
	}
	if q.unknown {
		if err := t.load(q); err != nil {
			return nil, err
		}
	}
	return q, nil
}

// touch must be called when anything of a queue's stored state changes.
func (t *tx) touch(q *queue) {
	t.writes++
	t.attach(q)
}

// attach gives a queue an effect, so that the commit writes its state.
func (t *tx) attach(q *queue) {
	if q.effect != nil {
		return
	}
	if len(t.w.effects) == len(t.touched) {
		t.w.effects = append(t.w.effects, new(effect))
	}
	q.effect = t.w.effects[len(t.touched)]
	*q.effect = effect{report: engine.Report{Queue: q.snapshot.ID}}
	t.touched = append(t.touched, q)
}

// ready reports that n messages became receivable.
func (t *tx) ready(q *queue, n int64) {
	t.touch(q)
	q.effect.report.Ready += int(n)
}

// due notes a deadline in a queue, and reports it.
func (t *tx) due(q *queue, at int64) {
	t.touch(q)
	q.nextDue = min(q.nextDue, at)
	if q.fifo != nil && q.nextExpiry > t.now {
		// A locked group unlocks when its head expires.
		at = min(at, q.nextExpiry)
	}
	due := fromMS(at)
	if q.effect.report.Due.IsZero() || due.Before(q.effect.report.Due) {
		q.effect.report.Due = due
	}
}

// commit ends the transaction: it writes the state of the queues that were
// touched and makes everything durable. A transaction that wrote nothing ends
// without a sync.
func (t *tx) commit() error {
	if t.broken != nil {
		return t.broken
	}
	if err := t.flush(); err != nil {
		return err
	}
	if len(t.notes) > 0 {
		if err := t.putGroups(); err != nil {
			return err
		}
	}
	if t.writes > 0 {
		if err := t.writeStates(); err != nil {
			return err
		}
	}
	if !t.begun {
		return nil
	}
	t.w.beginSync()
	if err := t.fault("commit"); err != nil {
		return err
	}
	if err := t.w.commit.Run(nil); err != nil {
		return t.fail("commit", err)
	}
	return nil
}

// writeStates writes one row for each queue touched, and the store's own.
func (t *tx) writeStates() error {
	t.w.revision++
	revision := any(t.w.revision)
	t.add(t.w.putStates, int64(0), t.w.nextNumber, t.w.nextID, t.nowArg,
		int64(0), int64(0), int64(0), int64(0), int64(0), int64(0), int64(0), revision, int64(0), nil)
	for _, q := range t.touched {
		if q.deleted {
			continue
		}
		if err := q.record(t); err != nil {
			return t.fail("totals", err)
		}
		t.add(t.w.putStates, q.number, q.epoch, q.cursor, q.watermark,
			q.count[fresh], q.count[delayed], q.count[inFlight], q.count[again], q.count[late], q.moved, q.groups,
			revision, q.bytes, q.ledger)
	}
	if err := t.runRows(t.w.putMinutes, nil); err != nil {
		return err
	}
	return t.runRows(t.w.putStates, nil)
}

// rollback undoes the transaction in the database and in memory.
func (t *tx) rollback() error {
	for i := len(t.undo) - 1; i >= 0; i-- {
		t.undo[i]()
	}
	t.w.conn.DropRows()
	// swept rows are back.
	t.w.garbage = true
	t.w.nextForget = 0
	t.w.nextBody = 0
	for _, q := range t.touched {
		// Correct the account's size now; the queue may be reloaded much later.
		t.w.setBytes(q, q.bytes-q.effect.bytes)
		q.effect = nil
		q.unknown = true
		q.nextDue = 0
		q.nextExpiry = 0
		t.w.agenda.update(q)
	}
	if t.begun && t.w.conn.InTransaction() {
		if err := t.w.rollback.Run(nil); err != nil {
			return fmt.Errorf("rollback: %w", err)
		}
	}
	return nil
}

// done brings memory up to date after the commit and returns the reports.
func (t *tx) done() []engine.Report {
	for _, publish := range t.publish {
		publish()
	}
	var reports []engine.Report
	for _, q := range t.touched {
		t.w.agenda.update(q)
		if r := q.effect.report; r.Ready > 0 || !r.Due.IsZero() || r.Deleted {
			reports = append(reports, r)
		}
		q.effect = nil
	}
	if t.bodiesDue > 0 {
		reports = append(reports, engine.Report{Due: fromMS(t.bodiesDue)})
	}
	if len(t.touched) > 0 {
		t.w.store.revisions.publish(t.w.revision, t.now, t.touched)
	}
	return reports
}

// newTx begins a transaction in memory and reads the clock for it.
func (w *writer) newTx() *tx {
	w.latest = max(w.latest, toMS(w.store.o.Clock.Now()))
	return &tx{
		w: w, now: w.latest, nowArg: w.latest,
		expiry: w.latest >= w.graceUntil && w.store.o.Clock.Trusted(),
	}
}

// runRequest runs one request inside the transaction and keeps its outcome. A panic in
// it, or a refusal after it has written, is its own fault and breaks the transaction.
func (t *tx) runRequest(r *request) {
	writes := t.writes - t.flushed
	defer func() {
		if p := recover(); p != nil {
			_ = t.fail(r.name, &sqlitedb.RequestError{Err: fmt.Errorf("panic: %v\n%s", p, debug.Stack())})
		}
	}()
	if r.err = r.run(t); r.err == nil && len(t.groups) > 0 {
		r.err = t.regroupDisturbed()
	}
	if r.err != nil && t.writes-t.flushed != writes {
		_ = t.fail(r.name, &sqlitedb.RequestError{Err: fmt.Errorf("refused after a write: %w", r.err)})
	}
}

// load reads the stored state of a queue.
func (t *tx) load(q *queue) error {
	found := false
	err := t.run(t.w.readState, func(r sqlitedb.Row) error {
		found = true
		q.setState(r, 0)
		return t.w.setTotals(q, r)
	}, q.number)
	if err != nil {
		return err
	}
	if !found {
		return internal("queue %s has no stored state", q.snapshot.ID)
	}
	q.unknown = false
	q.forget()
	return nil
}

func (t *tx) ids(s *sqlitedb.Stmt, args ...any) ([]int64, error) {
	var ids []int64
	err := t.run(s, func(r sqlitedb.Row) error {
		ids = append(ids, r.Int(0))
		return nil
	}, args...)
	return ids, err
}
