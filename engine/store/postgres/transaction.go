package postgres

import (
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/store"
	"queues/engine/store/internal/rules"
)

// maxLockWait is how long an optimistic transaction may wait for its locks, in milliseconds. It computes
// message deadlines before it waits, so a longer wait would make them too early. [ifState] has the same
// limit.
const maxLockWait = 250

// transaction implements [store.Tx]. It buffers all statements, including "begin", until a result is
// needed.
type transaction struct {
	*reader
	options store.TxOptions
	// timedOut lists the queues of a lock statement that timed out.
	timedOut []rules.Number
	// trusted holds the cached states that Lock accepted without checking. trustedAt is when it did so.
	trusted   []store.Lock
	trustedAt int64
	// number is the prefetched result of NextNumber, or zero.
	number int64

	// wrote is true if the transaction has something to make durable.
	wrote     bool
	committed bool
	// about holds the kinds of change to announce to other nodes after the commit.
	about subjects
	// revisionToPropagate is a catalog revision that the other nodes should load before the call returns,
	// or zero.
	revisionToPropagate int64
}

func newTransaction(ctx context.Context, d *driver, c *conn, o store.TxOptions) *transaction {
	t := &transaction{reader: d.reader(ctx, c), options: o}
	t.begin = func() {
		t.unsent.Queue("begin")
		t.checkTrusted()
	}
	return t
}

func (t *transaction) begun() bool { return t.begin == nil }

// write adds a statement that changes something to the next round trip.
func (t *transaction) write(sql string, args ...any) *pgx.QueuedQuery {
	t.wrote = true
	return t.batch().Queue(sql, args...)
}

// require scans a boolean result, and marks the transaction as conflicting if the result is false.
func (t *transaction) require(row pgx.Row) error {
	var holds bool
	err := row.Scan(&holds)
	t.conflict = t.conflict || !holds
	return err
}

// Optimistic reports whether the transaction relies on cached queue states that it has not yet locked or
// verified in the database.
func (t *transaction) Optimistic() bool { return t.trusted != nil && !t.begun() }

// Lock locks the queues and fills in their current states. If the first call's cached states are all
// likely to be current, it defers locking and verification to the next read or the commit. Once the
// transaction has begun, Lock returns [store.ErrConflict] instead of waiting for a lock.
func (t *transaction) Lock(queues []store.Lock) error {
	doubtful := func(l store.Lock) bool { return l.State == nil || !l.Warm }
	switch {
	case t.begun() || t.trusted != nil:
		// A wait for a lock out of order could deadlock.
		t.markIfArchive(t.batch(), queues)
		for _, l := range queues {
			t.batch().Queue(tryLockQueueSQL, t.driver.lockKey(l.Number)).QueryRow(t.require)
		}
	case slices.ContainsFunc(queues, doubtful):
		t.waitForLocks(t.batch(), queues)
		t.markWork(queues)
	default:
		t.trusted = queues
		t.trustedAt = t.driver.now()
		return nil
	}

	states, err := t.States(numbersOf(queues))
	if err != nil {
		return err
	}

	for i := range queues {
		l := &queues[i]
		stored := store.QueueState{Number: l.Number}
		if len(states) > 0 && states[0].Number == l.Number {
			stored = states[0]
			states = states[1:]
		}

		if !isCurrent(l.State, stored) {
			l.QueueState = stored
		}
		if stored.State == nil && t.options.Purpose == store.ForMove {
			t.write(deleteTasksSQL, l.Number) // a stray row would stay due for ever
		}
	}
	return nil
}

func numbersOf(queues []store.Lock) []rules.Number {
	numbers := make([]rules.Number, len(queues))
	for i, l := range queues {
		numbers[i] = l.Number
	}
	return numbers
}

func isCurrent(cached *rules.State, stored store.QueueState) bool {
	return cached != nil && stored.State != nil && !stored.Corrupt && cached.SameCommit(stored.State)
}

// markWork takes an advisory lock during a sweep or move task, so that other nodes skip the same work. See
// [busyPause].
func (t *transaction) markWork(queues []store.Lock) {
	switch t.options.Purpose {
	case store.ForSweep:
		t.batch().Queue(markSweepSQL)
	case store.ForMove:
		t.batch().Queue(markTaskSQL, queues[0].Number)
	}
}

// checkTrusted queues the statements that validate an optimistic transaction before its first read. They
// lock the queues, and record a conflict if a cached state is stale or locking took too long.
func (t *transaction) checkTrusted() {
	if t.trusted == nil {
		return
	}

	t.waitForLocks(t.unsent, t.trusted)

	// Assume a conflict until the database has confirmed that every cached state is current.
	t.conflict = true
	unconfirmed := t.trusted
	t.eachState(numbersOf(t.trusted), func(stored store.QueueState) {
		if next := unconfirmed[0]; next.Number == stored.Number && isCurrent(next.State, stored) {
			unconfirmed = unconfirmed[1:]
		}
		t.conflict = len(unconfirmed) > 0 || t.driver.now() > t.trustedAt+maxLockWait
	})
}

// Commit writes the changes, commits the transaction and schedules a notification to the other nodes. It
// returns [store.ErrConflict], with nothing written, if another node changed data that the transaction
// relied on.
func (t *transaction) Commit(c *store.Changes) error {
	if err := t.writeCatalog(c.Catalog); err != nil {
		return err
	}
	for _, stale := range c.StaleSweeps {
		t.write(deleteSweepSQL, stale.At, stale.Number)
	}
	wroteBefore := t.wrote
	t.writeQueues(c.Queues)

	// If an assumption turns out wrong, only the queues' rows are skipped. Check the assumptions before
	// committing, so that earlier writes are not committed alone.
	assumes := func(q rules.Changes) bool { return len(q.Assumed) > 0 }
	if wroteBefore && slices.ContainsFunc(c.Queues, assumes) {
		if err := t.send(); err != nil {
			return err
		}
	}

	var id int64
	if t.about != 0 {
		t.unsent.Queue(transactionIDSQL).QueryRow(func(row pgx.Row) error { return row.Scan(&id) })
	}
	// Without "begin", the batch is an implicit transaction and needs no closing statement.
	if t.begun() {
		if t.wrote {
			t.unsent.Queue("commit")
		} else {
			// After a row lock or nextval, a commit would needlessly wait for the disk and the standby.
			t.unsent.Queue("rollback")
		}
	}
	if c.Confirm && !t.wrote {
		forceReplicatedCommit(t.unsent)
	}

	if err := t.finish(c); err != nil {
		return err
	}

	t.committed = true

	if id != 0 {
		t.driver.timeline.lastCommit.Store(&acknowledgedCommit{t.conn.incarnation, id})
	}
	t.driver.health.holder.forget(c.Queues)
	if t.about != 0 || len(c.Reports) > 0 {
		t.driver.node.notifier.add(t.about, c.Reports)
	}
	return nil
}

// writeQueues adds the one statement that writes the rows of all queues.
func (t *transaction) writeQueues(queues []rules.Changes) {
	var rows writeSet
	changed := false
	for i := range queues {
		c := &queues[i]
		rows.add(c, t.Optimistic())
		changed = changed || c.After != nil
		if c.After != nil && c.After.Epoch != c.Before.Epoch {
			t.write(insertGarbageSQL, c.Before.Epoch)
		}
	}

	if changed {
		t.wrote = true
		t.about |= aboutCommits
	}
	if changed && t.Optimistic() {
		t.waitForLocks(t.unsent, t.trusted)
	}

	if sql, args := rows.statement(&t.driver.writeTexts); sql != "" {
		t.unsent.Queue(sql, args...).QueryRow(t.require)
	}
}

// finish sends the transaction's last round trip, which commits any writes, and reports the commit to
// OnCommit. If a precondition fails, nothing is written and finish returns [store.ErrConflict].
func (t *transaction) finish(c *store.Changes) error {
	if !t.wrote && !c.Confirm {
		return t.send()
	}
	start := time.Now() //nolint:forbidigo // the database takes real time
	err := t.conn.commit(t.ctx, t.unsent)
	lost := err == nil && t.conflict
	if observe := t.driver.options.OnCommit; observe != nil && !lost && t.wrote && len(c.Reports) > 0 {
		observe(engine.Commit{Requests: c.Calls, Sync: time.Since(start), Failed: err != nil}) //nolint:forbidigo // the database takes real time
	}
	return t.outcome(err)
}
