package postgres

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

const (
	// The locks are a statement of their own, so that the next one sees what their last holder
	// has committed. They are taken in ascending order.
	lockQueuesSQL   = `select count(pg_advisory_xact_lock(key)) from unnest($1::bigint[]) key`
	lockQueueSQL    = `select pg_advisory_xact_lock($1)`
	tryLockQueueSQL = `select pg_try_advisory_xact_lock($1)`
	readStatesSQL   = `select a.queue, s.data, ` + databaseNow + ` from unnest($1::bigint[]) a(queue)
		cross join lateral (select data from state where queue = a.queue order by version desc limit 1) s`
	dropStateSQL  = `delete from state where queue = $1 and version = $2`
	dropAlarmSQL  = `delete from alarm where at = $1 and queue = $2`
	putGarbageSQL = `insert into garbage (epoch) values ($1)`
)

// errAgain aborts an attempt that has changed nothing. The retry uses what it
// has learned.
var errAgain = &engine.Error{Code: engine.Unavailable, Text: "other nodes keep changing these queues; nothing was done, try again"}

// exchange is one transaction over the windows of some queues.
type exchange struct {
	s    *Store
	ctx  context.Context
	conn *conn
	// numbers are the queues to lock, in ascending order.
	numbers []int64
	// locked is false while the exchange works on cached windows and has made no
	// round trip.
	locked  bool
	windows []*rules.Window
	// byNumber and byName have nil for a queue that does not exist.
	byNumber map[int64]*rules.Window
	byName   map[engine.QueueName]*rules.Window
	now      int64
	work     rules.Work
	// last holds statements to send with the commit. reports has one entry for each
	// queue that the commit changes.
	last    pgx.Batch
	reports []engine.Report
}

// connector is [Store.with] or [Store.withLane].
type connector func(context.Context, func(context.Context, *conn) error) error

// exchange calls try until it has committed or cannot, and reports the commit.
func (s *Store) exchange(ctx context.Context, with connector, numbers []int64, try func(*exchange) error) error {
	const maxTries = 10
	numbers = slices.Compact(slices.Sorted(slices.Values(numbers)))
	named := len(numbers)
	for tries, broken := 1, 0; ; tries++ {
		x := &exchange{s: s, numbers: numbers, byNumber: make(map[int64]*rules.Window, len(numbers))}
		err := with(ctx, func(ctx context.Context, c *conn) error {
			x.ctx = ctx
			x.conn = c
			return rules.Decide(func() error { return try(x) })
		})
		switch {
		case err == nil && len(x.reports) > 0:
			s.committed(x.reports)
			return nil
		case errors.Is(err, errAgain) && tries < maxTries+len(x.numbers)-named: // each queue that joins may cost a try
			numbers = x.numbers
		case err != nil && retryable(err) && broken < 2:
			broken++
		default:
			return err
		}
	}
}

// transact runs fn in a transaction of its own, over the locked and settled windows of the
// queues. Fn may run more than once. An error of fn rolls everything back; one that is
// not the database's is returned as it is.
func (s *Store) transact(ctx context.Context, numbers []int64, fn func(x *exchange) error) error {
	var refusal error
	err := s.exchange(ctx, s.with, numbers, func(x *exchange) error {
		refusal = nil
		if err := x.open(nil); err != nil {
			return err
		}
		rules.Prefetch(x.windows, false)
		for _, w := range x.windows {
			w.Settle()
		}
		if refusal = fn(x); refusal != nil {
			return refusal
		}
		return x.commit(1, true)
	})
	if refusal != nil && engine.ErrorCode(err) == engine.Internal {
		return refusal
	}
	return err
}

func (x *exchange) queueLocks(b *pgx.Batch) {
	if len(x.numbers) == 1 {
		b.Queue(lockQueueSQL, x.s.lockKey(x.numbers[0]))
		return
	}
	keys := make([]int64, len(x.numbers))
	for i, number := range x.numbers {
		keys[i] = x.s.lockKey(number)
	}
	b.Queue(lockQueuesSQL, keys)
}

// queueStates adds the statement that fills the returned map.
func (x *exchange) queueStates(b *pgx.Batch, numbers []int64) map[int64]*rules.State {
	states := make(map[int64]*rules.State, len(numbers))
	b.Queue(readStatesSQL, numbers).Query(func(rows pgx.Rows) error {
		var number, now int64
		var data []byte
		_, err := pgx.ForEachRow(rows, []any{&number, &data, &now}, func() error {
			st, err := rules.DecodeState(data)
			states[number] = &st
			return err
		})
		if now != 0 {
			x.s.sawTime(now)
		}
		return err
	})
	return states
}

// begin adds the statements that begin the transaction, lock its queues and read their states.
func (x *exchange) begin(b *pgx.Batch) map[int64]*rules.State {
	x.locked = true
	b.Queue("begin")
	x.queueLocks(b)
	return x.queueStates(b, x.numbers)
}

func (x *exchange) send(b *pgx.Batch) error { return x.conn.SendBatch(x.ctx, b).Close() }

// open locks the queues and makes their windows. It uses the cached ones that
// are still current.
func (x *exchange) open(kept map[int64]*rules.Window) error {
	var b pgx.Batch
	states := x.begin(&b)
	if err := x.send(&b); err != nil {
		return err
	}
	x.now = x.s.now()
	for _, number := range x.numbers {
		if w := kept[number]; isNewest(w, states[number]) {
			x.use(w)
		} else if err := x.add(number, states[number]); err != nil {
			return err
		}
	}
	return nil
}

func isNewest(w *rules.Window, st *rules.State) bool {
	return w != nil && st != nil && w.Version == st.Version && w.Token == st.Token
}

// add makes a window with the state of a queue, which is nil if the queue is gone.
func (x *exchange) add(number int64, st *rules.State) (err error) {
	x.byNumber[number] = nil
	if st == nil {
		return x.s.registry.refresh(x.ctx, x.conn) // its name may have a new owner
	}
	e := x.s.registry.known(number)
	if e == nil || e.revision != st.Settings {
		if e, err = x.s.registry.load(x.ctx, x.conn, number); e == nil {
			return err
		}
	}
	w := rules.New(e.Queue, number, *st)
	w.MaxRead = x.s.o.WindowRows
	x.use(w)
	return nil
}

func (x *exchange) use(w *rules.Window) {
	w.Begin(x, &x.work, x.now, x.s.mayExpire())
	if mark := x.s.history.renewed.Load(); mark != 0 {
		w.Renew(mark)
	}
	x.byNumber[w.Number] = w
	x.windows = append(x.windows, w)
}

// Read implements [rules.Database]. The first read of an exchange over cached
// windows also takes the locks and checks whether the windows are still
// current.
func (x *exchange) Read(asks []*rules.Ask) error {
	const maxLockWait = 250 // milliseconds; the deadlines count from before
	var b pgx.Batch
	var states map[int64]*rules.State
	if !x.locked {
		states = x.begin(&b)
	}
	queueReads(&b, asks)
	if b.Len() == 0 {
		return nil
	}
	if err := x.send(&b); err != nil || states == nil {
		return err
	}
	stale := func(w *rules.Window) bool { return !isNewest(w, states[w.Number]) }
	if slices.ContainsFunc(x.windows, stale) || x.s.now() > x.now+maxLockWait {
		return errAgain
	}
	return nil
}

// join returns the window of a queue that the exchange may not have yet; nil if it is gone.
func (x *exchange) join(number int64) (*rules.Window, error) {
	if w, known := x.byNumber[number]; known {
		return w, nil
	}
	// Waiting for a lock out of order could deadlock. The retry takes it in
	// order.
	i, _ := slices.BinarySearch(x.numbers, number)
	x.numbers = slices.Insert(slices.Clone(x.numbers), i, number)
	var b pgx.Batch
	var got bool
	b.Queue(tryLockQueueSQL, x.s.lockKey(number)).QueryRow(func(row pgx.Row) error { return row.Scan(&got) })
	states := x.queueStates(&b, []int64{number})
	if err := x.send(&b); err != nil {
		return nil, err
	}
	if !got {
		return nil, errAgain
	}
	err := x.add(number, states[number])
	if w := x.byNumber[number]; w != nil {
		w.Settle()
	}
	return x.byNumber[number], err
}

// window is join for the callback of [Store.transact]. An error aborts the
// callback.
func (x *exchange) window(number int64) *rules.Window {
	w, err := x.join(number)
	rules.Check(err)
	return w
}

// Named implements [rules.Database].
func (x *exchange) Named(name engine.QueueName) (*rules.Window, error) {
	if w, known := x.byName[name]; known {
		return w, nil
	}
	if err := x.Read(nil); err != nil {
		return nil, err
	}
	var w *rules.Window
	e, err := x.s.registry.loadName(x.ctx, x.conn, name)
	if e != nil {
		w, err = x.join(e.number)
	}
	if x.byName == nil {
		x.byName = make(map[engine.QueueName]*rules.Window)
	}
	x.byName[name] = w
	return w, err
}

// drop deletes the state of a queue and leaves its rows to the sweeps.
func (x *exchange) drop(number int64) {
	w := x.window(number)
	x.last.Queue(dropStateSQL, number, w.Version)
	x.last.Queue(dropAlarmSQL, w.Alarm, number)
	x.last.Queue(putGarbageSQL, w.Epoch)
	x.last.Queue(dropTasksSQL, number)
	x.last.Queue(clearArrivalsSQL, number, w.Now)
	x.byNumber[number] = nil
	x.windows = slices.DeleteFunc(x.windows, func(other *rules.Window) bool { return other == w })
	x.reports = append(x.reports, engine.Report{Queue: w.Queue.ID, Deleted: true})
}

// commit writes the windows on behalf of the given number of calls. more means
// that the transaction may have other writes.
func (x *exchange) commit(calls int, more bool) error {
	var rows write
	for _, w := range x.windows {
		c := w.Changes()
		rows.add(w, &c, !x.locked)
		if c.Write {
			x.reports = append(x.reports, c.Report)
		}
	}
	b := &x.last
	if !x.locked && len(x.reports) > 0 {
		x.queueLocks(b)
	}
	holds := true
	rows.queue(b, &x.s.writeTexts, &holds)
	if x.locked {
		b.Queue("commit")
	}
	var err error
	if len(x.reports) == 0 && !more {
		err = x.send(b) // nothing to make durable
	} else {
		start := time.Now() //nolint:forbidigo // the database takes real time
		err = x.conn.commit(x.ctx, b)
		if holds && len(x.reports) > 0 {
			x.s.observeCommit(calls, start, err)
		}
	}
	if err == nil && !holds {
		return errAgain
	}
	return err
}

// observeCommit reports a commit to Options.OnCommit.
func (s *Store) observeCommit(calls int, start time.Time, err error) {
	if s.o.OnCommit != nil {
		s.o.OnCommit(engine.Commit{Requests: calls, Sync: time.Since(start), Failed: err != nil}) //nolint:forbidigo // the database takes real time
	}
}
