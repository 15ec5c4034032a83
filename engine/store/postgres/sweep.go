package postgres

import (
	"sync"

	"queues/engine/store"
	"queues/engine/store/internal/rules"
)

// Durations of background work, in milliseconds.
const (
	// busyPause is how long a node skips work that another node is doing. A node
	// marks its work with an advisory lock, which ends with its transaction. The
	// mark only spares the others a wait: the locks of the queues keep the data
	// consistent.
	busyPause = 250
	// lateCommit is the longest expected delay between a row's timestamp and its
	// commit.
	lateCommit = 2000
	// fullScanInterval is how often a scan starts over, to find rows that committed even
	// later.
	fullScanInterval = 600_000
)

const (
	nextSweepsSQL = `select at, queue, (select pg_try_advisory_xact_lock_shared('sweeps'::regclass::int, 0)) from (
		(select at, queue from sweeps where at >= $1 and at <= $2 order by at, queue limit $3)
		union all (select at, queue from sweeps where at > $2 order by at, queue limit 1)) a`
	markSweepSQL = `select pg_try_advisory_xact_lock('sweeps'::regclass::int, 0)`

	deleteSweepSQL = `delete from sweeps where at = $1 and queue = $2`
	// deleteAnySweepSQL is for a queue whose state is corrupt.
	deleteAnySweepSQL = `delete from sweeps where at > 0 and queue = $1`
)

// sweeps holds a node's state between sweeps. It is only an optimization.
type sweeps struct {
	queues  scanStart
	garbage scanStart
	uploads scanStart
	oldRows oldRows
}

// scanStart remembers where the live rows of a time-ordered index begin. Scans start there to skip deleted
// rows, which stay in the index while an older transaction is open.
type scanStart struct {
	mu      sync.Mutex
	at      int64
	started int64
	renewed int64
}

// from returns the time at which the next scan should start. It resets that time to zero periodically, and
// after a restore or failover, which can bring old rows back.
func (s *scanStart) from(d *driver) int64 {
	now := d.now()
	renewed := d.timeline.renewed.Load()
	s.mu.Lock()
	defer s.mu.Unlock()
	if elapsed(s.started, now, fullScanInterval) || renewed != s.renewed {
		s.at = 0
		s.started = now
		s.renewed = renewed
	}
	return s.at
}

// found updates the start position after a scan that began at from. first is the time of the earliest row
// found, and now is the time before the scan. The position stays at least lateCommit behind now.
func (s *scanStart) found(from, first, now int64) {
	s.mu.Lock()
	defer s.mu.Unlock()

	// If another scan has moved the position back meanwhile, keep it, or that scan's rows would be skipped.
	if from <= s.at {
		s.at = min(first, now-lateCommit)
	}
}

// Due returns up to limit queues that need background work now: a move task step if p is [store.ForMove],
// and otherwise a maintenance sweep. It omits work that another node is doing.
func (r *reader) Due(p store.Purpose, now rules.Time, limit int) (store.Due, error) {
	if p == store.ForMove {
		return r.dueTasks(now, limit)
	}
	return r.dueSweeps(now, limit)
}

// dueSweeps returns up to limit queues whose sweep is due. If another node is sweeping, it returns only a
// time to check again.
func (r *reader) dueSweeps(now rules.Time, limit int) (store.Due, error) {
	scan := &r.driver.sweeps.queues
	from := min(scan.from(r.driver), int64(now)-lateCommit)

	due := store.Due{Next: rules.Never}
	var queue store.DueQueue
	var free bool
	r.each(nextSweepsSQL, []any{from, now, limit}, []any{&queue.At, &queue.Number, &free}, func() error {
		due.Next = min(due.Next, queue.At)
		if queue.At <= now {
			due.Queues = append(due.Queues, queue)
		}
		return nil
	})
	if err := r.send(); err != nil {
		return store.Due{}, err
	}

	scan.found(from, int64(due.Next), int64(now))
	if len(due.Queues) > 0 && !free {
		return store.Due{Next: now + busyPause}, nil
	}
	return due, nil
}
