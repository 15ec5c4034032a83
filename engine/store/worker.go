package store

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"queues/engine"
	"queues/engine/store/internal/batch"
	"queues/engine/store/internal/rules"
)

// call is one request on its way through a transaction.
type call struct {
	batch.Ticket
	// name describes the call in errors, and bytes is the size of what it stores.
	name    string
	bytes   int
	purpose Purpose
	// queue is the one that run gets; zero for none. The transaction locks others too.
	queue  rules.Number
	others []rules.Number
	// expect announces what run will read of each of its queues; nil for nothing.
	expect func(*rules.Queue)
	// run may run more than once. An error that it returns is its caller's alone, and leaves
	// the transaction valid. [rules.Abort] rolls the transaction back.
	run func(*Transaction, *rules.Queue) error
	// undo runs as another call if the caller has left. Only a receive has one.
	undo func(*rules.Queue)
	// patient makes the caller stay once the call has begun, even if its context ends.
	patient bool
	// optional makes the call fail at once, rather than wait for a queue that is stuck.
	optional bool

	submitted time.Time
	err       error
}

// submit runs a call and returns its outcome.
//
// Calls on messages go to the worker of their queue. In a cluster each other call has a
// transaction of its own, so that it holds up only the queues that it locks.
func (s *Store) submit(ctx context.Context, c *call) error {
	if s.o.inCluster() && c.purpose != ForMessages {
		c.Begin()
		_ = s.commit(ctx, &group{calls: []*call{c}, callerWaits: true}) // it answers the call
		return c.Err()
	}
	w := s.workers.of(c.queue)
	w.callers.Add(1)
	defer w.callers.Add(-1)
	if !s.o.inCluster() && w.runAlone(c) {
		return c.Err()
	}
	c.submitted = realNow()
	if err := w.inbox.Put(c, c.bytes); err != nil {
		return err
	}
	return c.Await(ctx, c.name, c.patient)
}

// worker runs the transactions of some queues, one at a time. Each takes all calls that are
// waiting. It never waits for more: the next calls gather during the commit.
type worker struct {
	store *Store
	inbox *batch.Inbox[*call]
	// callers counts the calls that wait for the worker, or run in its place.
	callers atomic.Int32
	stopped chan struct{}
	// awaits is the queue of a worker of [stuckQueues], else zero.
	awaits rules.Number

	// mu is held during a transaction, and guards the rest.
	mu    sync.Mutex
	cache cache
	// next have left the inbox and come first in the next transaction.
	next []*call
	// outage is the error that the last transaction gave to all its calls.
	outage error
	// usual is the moving average of how long its transactions take in a cluster.
	usual time.Duration
}

func newWorker(s *Store) *worker {
	return &worker{store: s, inbox: batch.New[*call](), stopped: make(chan struct{})}
}

// stop completes the submitted calls.
func (w *worker) stop() {
	w.inbox.Close(errClosed())
	<-w.stopped
}

// manyAnswered is the number of calls from which the worker yields before it takes the next
// ones. Larger batches cost less for each call: 64 senders gained 2 to 5%. Always yielding
// slowed 8 senders by 7%.
const manyAnswered = 8

func (w *worker) loop() {
	defer close(w.stopped)
	for w.inbox.Wait() {
		w.step()
	}
}

// step runs the calls that are waiting, and those that their transaction leaves for the next.
func (w *worker) step() {
	for more := true; more; {
		w.mu.Lock()
		calls := w.inbox.Take(w.next)
		w.next = nil
		calls = dropOverdue(calls, w.outage)
		if w.isShared() {
			calls = w.store.stuck.divert(calls)
			w.cache.limit = w.store.workers.cacheShare()
		}
		answered := len(calls)
		if answered > 0 {
			w.outage = w.serve(calls)
		}
		more = len(w.next) > 0
		w.mu.Unlock()
		if answered >= manyAnswered {
			runtime.Gosched() // let the callers run, so that their next calls join the next batch
		}
	}
}

// isShared reports whether the worker is one of a cluster's [workers], which many queues share.
// It is false for nil.
func (w *worker) isShared() bool { return w != nil && w.awaits == 0 && w.store.o.inCluster() }

// lockWait returns how long a transaction may wait for a lock before its queue counts as stuck.
// Where transactions are slow, so are those of the other nodes that it takes turns with.
func (w *worker) lockWait() time.Duration { return min(max(shortLockWait, 4*w.usual), LockTimeout) }

// noteCommit counts a transaction that has begun at start.
func (w *worker) noteCommit(start time.Time, calls []*call) {
	now := realNow()
	took := now.Sub(start)
	w.usual += (took - w.usual) / 4
	w.store.workers.noteCommit(now, len(calls), took)
	w.store.notePartitionLoad(now, calls, took)
}

func (w *worker) clearCache() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cache.clear()
}

// outageWait is how long a call may have waited when the transaction before it finds the
// database unavailable. It then gets that error too, rather than wait as long again.
const outageWait = 2 * time.Second

func dropOverdue(calls []*call, outage error) []*call {
	if !engine.HasCode(outage, engine.Unavailable) {
		return calls
	}
	return slices.DeleteFunc(calls, func(c *call) bool {
		overdue := !c.submitted.IsZero() && realNow().Sub(c.submitted) > outageWait
		if overdue {
			c.Answer(outage)
		}
		return overdue
	})
}

// serve answers calls, and returns the error that its last transaction gave to all of them.
// Changes to the catalog have a transaction of their own: they replace the settings and
// epochs that the other calls work with.
func (w *worker) serve(calls []*call) (err error) {
	var catalog []*call
	calls = slices.DeleteFunc(calls, func(c *call) bool {
		if c.purpose == ForCatalog {
			catalog = append(catalog, c)
		}
		return c.purpose == ForCatalog
	})
	for _, part := range [...][]*call{catalog, calls} {
		if len(part) > 0 {
			err = w.store.commit(context.Background(), &group{calls: part, worker: w})
		}
	}
	return err
}

// runAlone runs a call on its caller's goroutine if the worker is idle, and reports whether
// it did. The handoff would cost a lone caller a tenth of its time. The call runs to its end
// even if its context ends. So a receive never runs here: it must notice that during the sync.
func (w *worker) runAlone(c *call) bool {
	if c.undo != nil || w.callers.Load() > 1 || !w.mu.TryLock() {
		return false
	}
	defer w.mu.Unlock()
	if len(w.next) > 0 || !w.inbox.Idle() {
		return false
	}
	c.Begin()
	_ = w.store.commit(context.Background(), &group{calls: []*call{c}, worker: w, callerWaits: true}) // it answers the call
	return true
}

// Rewrite runs fn between two transactions, so that a driver can change states by itself.
// Nobody else may write the database.
func (s *Store) Rewrite(ctx context.Context, fn func() error) error {
	_, err := entered(ctx, s, func(*nothing) error {
		w := s.workers.all[0]
		w.mu.Lock()
		defer w.mu.Unlock()
		w.cache.clear()
		return fn()
	})
	return err
}

// Replace is [Store.Rewrite] for a change to all queues. Fn returns the new catalog.
func (s *Store) Replace(ctx context.Context, fn func() (CatalogUpdate, error)) error {
	return s.Rewrite(ctx, func() error {
		catalog, err := fn()
		if err != nil {
			return err
		}
		before := s.registry.All()
		s.registry.Apply(catalog)
		s.changes.restart()
		var reports []engine.Report
		for _, old := range before {
			e := s.registry.ByID(old.ID)
			// One receive is enough: it wakes the next, and learns what falls due.
			reports = append(reports, engine.Report{Queue: old.ID, Ready: 1, Deleted: e == nil || e.Name != old.Name})
		}
		s.o.Report(reports)
		return nil
	})
}
