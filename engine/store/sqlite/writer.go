package sqlite

import (
	"errors"
	"log/slog"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"queues/engine"
	"queues/engine/store/internal/batch"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// writer changes the database: on its own goroutine, or on that of a caller
// that is alone. Only the holder of turn may use its state.
type writer struct {
	store *Store
	conn  *sqlitedb.Conn
	inbox *batch.Inbox[*request]
	// callers counts the calls that wait for the writer or are the writer.
	callers atomic.Int32
	// turn is held during a transaction and the maintenance after it. Only the
	// writer's goroutine and Store.solo ever block on it.
	turn  sync.Mutex
	fault func(string) error
	log   *slog.Logger
	// stopped is closed when the goroutine has ended.
	stopped chan struct{}

	statements
	// inserts restore snapshots; nil before the first.
	inserts []*sqlitedb.Multi

	byID   map[engine.QueueID]*queue
	byName map[engine.QueueName]*queue
	agenda agenda
	// accountBytes is the size of each account's queues together, unless that is zero.
	accountBytes map[string]int64
	// effects are those of the last transactions, for reuse.
	effects []*effect
	// revision counts the transactions that have written.
	revision int64
	// garbage is true while dead epochs may have rows.
	garbage bool
	// nextNumber and nextID are the next queue or epoch number and message id.
	nextNumber, nextID int64
	// nextForget is when deduplication and attempt ids are looked at next.
	nextForget int64
	// nextBody is a lower bound on when a large body is to be removed.
	nextBody int64
	// latest is the time of the latest transaction.
	latest int64
	// graceUntil is when expiry begins after an opening that found the stored
	// clock far behind.
	graceUntil int64
	// renewed is the first id after the last restore from a copy, or zero.
	renewed int64
	// unmaintained counts the transactions since the last maintenance. grown estimates
	// the pages that they added to the WAL.
	unmaintained, grown int
	// batches counts transactions. At lookAt the WAL's size is checked next.
	// Checkpoints are postponed until copyAt, or until copyGrown, the pages added
	// meanwhile, reaches walPages.
	batches, lookAt, copyAt, copyGrown int
	// looked is the time of the last check that the files exist. unlooked counts
	// the transactions since.
	looked   int64
	unlooked int

	// shrunk is true while the file may still hold vacuumed pages. mustTruncate requests
	// the checkpoint that truncates it.
	shrunk, mustTruncate bool

	// hurries is true once transactions wait only briefly for the lock.
	hurries bool
	// syncBegan is when the last commit began, if somebody times commits.
	syncBegan time.Time

	reserve reserve
	copier  *copier

	// undoing holds the requests that undo the work of callers that left.
	undoing []*request
	fatal   error
}

// newWriter prepares the statements and loads the queues. It starts nothing.
func newWriter(c *sqlitedb.Conn, s *Store) (*writer, error) {
	w := &writer{
		store: s, conn: c, inbox: batch.New[*request](), fault: s.o.Fault, log: s.log,
		stopped: make(chan struct{}),
		byID:    make(map[engine.QueueID]*queue),
		byName:  make(map[engine.QueueName]*queue),

		accountBytes: make(map[string]int64),
	}
	w.prepare(c)
	if err := w.loadAll(); err != nil {
		return nil, err
	}
	w.renewed = s.file.Renewed
	w.startClock()
	w.openReserve()
	return w, w.endUploads()
}

// manyAnswered is the batch size from which the writer yields before taking the
// next batch. Larger batches cost less per request: 64 senders gained 2 to 5%
// ("queues bench --action=send", medians of alternating runs). Always yielding
// slowed 8 senders by 7%. Sleeping until four fifths of the callers were back
// gained nothing, and cost 8% with 10,000 queues.
const manyAnswered = 8

// loop runs batches until the inbox is closed and empty.
func (w *writer) loop() {
	defer close(w.stopped)
	var batch []*request
	for w.inbox.Wait() {
		w.turn.Lock()
		batch = w.inbox.Take(batch[:0])
		w.work(batch)
		if w.maintenanceDue() {
			w.maintain()
		}
		w.turn.Unlock()
		many := len(batch) >= manyAnswered
		clear(batch) // release the bodies: the next batch may be far off
		if many {
			// Let the callers run, so that their next requests join the next batch.
			runtime.Gosched()
		}
	}
}

// alone runs a request on its caller's goroutine if the writer is idle. The
// handoff costs a lone caller as much as SQLite does: without it a send takes
// 300 µs instead of 330 ("queues bench --connections=1", medians of alternating
// runs). It reports false if there are other callers to share a sync with.
//
// The request runs to completion even if its context ends.
func (w *writer) alone(r *request) bool {
	if w.callers.Load() > 1 || !w.turn.TryLock() {
		return false
	}
	// A panic that gets here has left the transaction in the middle.
	whole := false
	defer func() {
		if !whole {
			w.fail(errors.New("the writer was left within a transaction"))
		}
		w.turn.Unlock()
	}()
	if !w.inbox.Idle() {
		whole = true
		return false
	}
	r.Begin()
	w.work([]*request{r})
	whole = true
	if w.maintenanceDue() {
		w.inbox.Nudge() // it may take long, and the caller has its answer
	}
	return true
}

// work runs a batch, then undoes the requests of callers that left.
func (w *writer) work(batch []*request) {
	w.runAll(batch)
	for len(w.undoing) > 0 {
		undoing := w.undoing
		w.undoing = nil
		w.runAll(undoing)
	}
}

// runAll runs a batch in one transaction. When one request is at fault rather
// than the database, or the disk was full and now has some room, each runs
// again in a transaction of its own.
func (w *writer) runAll(batch []*request) {
	if w.fatal != nil {
		for _, r := range batch {
			w.answer(r, unavailable(w.fatal))
		}
		return
	}
	if w.store.hurried.Load() && !w.hurries {
		if err := w.waitForLock(); err != nil {
			w.log.Warn("the wait for the lock could not be set", slog.Any("error", err))
		}
	}
	again, err := w.runBatch(batch)
	if again {
		for _, r := range batch {
			w.runAll([]*request{r})
		}
		return
	}
	if err != nil {
		for _, r := range batch {
			w.answer(r, err)
		}
	}
}

// runBatch runs requests in one transaction and answers them on success. An
// error is the outcome of them all. again means that nothing happened and each
// request should be retried alone.
func (w *writer) runBatch(batch []*request) (again bool, err error) {
	t := w.newTx()
	t.alone = len(batch) == 1
	for _, r := range batch {
		t.runRequest(r)
		if t.broken != nil {
			break
		}
	}
	failure := t.commit()
	w.reportCommit(t, len(batch), failure)
	if failure == nil {
		w.unmaintained++
		grown := pagesOf(t, batch)
		w.grown += grown
		w.reserve.grown += grown
		w.reserve.spent = false
		if w.mustTruncate {
			w.truncateFreed()
		}
		reports := t.done()
		if w.store.o.Report != nil && len(reports) > 0 {
			w.store.o.Report(reports)
		}
		for _, r := range batch {
			w.answer(r, r.err)
		}
		return false, nil
	}
	return w.undo(t, batch, failure)
}

// undo rolls back a failed transaction and classifies the failure.
func (w *writer) undo(t *tx, batch []*request, failure error) (again bool, err error) {
	severity := sqlitedb.SeverityOf(failure)
	w.store.noteDamage(failure)
	if err := t.rollback(); err != nil {
		w.fail(err)
	}
	switch {
	case severity == sqlitedb.Fatal:
		w.fail(failure)
		return false, outcomeUnknown("the disk failed to make a write durable", failure)
	case severity == sqlitedb.Doubtful:
		w.makeRoom(failure) // the index of a long WAL needs more space
		w.log.Error("a transaction failed and may still be on disk", slog.Any("error", failure))
		return false, outcomeUnknown("the store failed while it was writing", failure)
	case w.fatal != nil:
		return false, unavailable(failure)
	case severity == sqlitedb.Culpable && len(batch) > 1, w.makeRoom(failure):
		return true, nil
	case severity == sqlitedb.Culpable:
		w.log.Error("a request cannot be done", slog.String("request", batch[0].name), slog.Any("error", failure))
		return false, &engine.Error{Code: engine.Internal, Text: batch[0].name + " failed; nothing was done", Err: failure}
	}
	err = unavailable(failure)
	w.log.Warn("a transaction failed and was undone", slog.Any("error", err))
	return false, err
}

// answer hands a request its outcome. If the caller has left, it schedules the
// undo.
func (w *writer) answer(r *request, err error) {
	if !r.Answer(err) && err == nil && r.vanished != nil {
		w.undoing = append(w.undoing, &request{name: r.name + " undone", run: r.vanished})
	}
}

// pagesOf is roughly how many pages a transaction has added to the WAL. Rows that
// are written next to each other share them, and one statement may touch many;
// maintainAfter bounds how often the latter counts too little.
func pagesOf(t *tx, batch []*request) int {
	if !t.begun || t.writes == 0 {
		return 0
	}
	bytes := int(t.movedBytes)
	for _, r := range batch {
		bytes += r.bytes
	}
	return t.writes + bytes/4096
}

// maintenanceDue reports whether file maintenance is due.
func (w *writer) maintenanceDue() bool {
	long := w.grown >= maintainGrown && !w.store.viewing.Load() // a backup keeps the WAL
	return w.unmaintained >= maintainAfter || long || len(w.copier.results) > 0 || w.latest >= w.looked+lookEvery ||
		!w.reserve.held || w.reserve.grown >= maintainGrown
}
