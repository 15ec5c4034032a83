package store

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// Options configure a [Store]. All are optional.
type Options struct {
	// Cluster is nil if nobody else writes the database. One worker then runs all
	// transactions, and trusts its cache.
	Cluster Cluster
	// Workers is the most transactions on messages that run at a time in a cluster, a power of
	// two; zero for one. The load decides how many do.
	Workers int
	// MinPartitions is for tests: every standard queue has at least that many partitions.
	MinPartitions int
	// CacheBytes bounds the rows that stay in memory between transactions; zero for none.
	CacheBytes int
	Limits     rules.Limits
	// Report gets the reports of each commit.
	Report engine.ReportFunc
	Log    *slog.Logger
}

// Store implements [engine.Store] over a [Driver].
type Store struct {
	driver   Driver
	o        Options
	registry *Registry
	changes  *ChangeLog
	workers  workers
	stuck    stuckQueues

	mu      sync.RWMutex
	closing bool
	calls   sync.WaitGroup
	close   func() error
}

var _ engine.Store = (*Store)(nil)

// New returns a store that knows no queues yet and runs nothing. Fill its [Store.Registry],
// then call [Store.Start].
func New(d Driver, o Options) *Store {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.Report == nil {
		o.Report = func([]engine.Report) {}
	}
	s := &Store{driver: d, o: o, changes: newChangeLog()}
	s.registry = newRegistry(s.changes, o.Cluster)
	s.stuck = stuckQueues{store: s, workers: make(map[rules.Number]*worker)}
	s.close = sync.OnceValue(s.closeOnce)
	return s
}

// Start starts the workers. [Store.Close] stops them.
func (s *Store) Start() { s.workers.start(s) }

// Registry returns the queues in memory.
func (s *Store) Registry() *Registry { return s.registry }

// ChangeLog returns the record of which queues have changed.
func (s *Store) ChangeLog() *ChangeLog { return s.changes }

func (o *Options) inCluster() bool { return o.Cluster != nil }

// Enter begins a call, or returns why there can be none. [Store.Leave] must follow.
func (s *Store) Enter(ctx context.Context) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.closing {
		return errClosed()
	}
	if err := cmp.Or(s.driver.Failed(), ctx.Err()); err != nil {
		return err
	}
	s.calls.Add(1)
	return nil
}

// Leave ends a call. Close waits for all of them.
func (s *Store) Leave() { s.calls.Done() }

// entered runs fn as a call. It returns the result only if fn succeeds: after an error a
// worker may still be writing it.
func entered[T any](ctx context.Context, s *Store, fn func(result *T) error) (none T, err error) {
	if err := s.Enter(ctx); err != nil {
		return none, err
	}
	defer s.Leave()
	var result T
	if err := fn(&result); err != nil {
		return none, err
	}
	return result, nil
}

// onQueue is entered for a call on one queue.
func onQueue[T any](ctx context.Context, s *Store, id engine.QueueID, fn func(e *Entry, result *T) error) (T, error) {
	return entered(ctx, s, func(result *T) error {
		e, err := s.Entry(ctx, id)
		if err != nil {
			return err
		}
		return fn(e, result)
	})
}

// viewed is entered for a call that only reads.
func viewed[T any](ctx context.Context, s *Store, p Purpose, read func(Reader) (T, error)) (T, error) {
	return entered(ctx, s, func(result *T) error {
		return s.driver.View(ctx, p, func(r Reader) (err error) {
			*result, err = read(r)
			return err
		})
	})
}

// nothing is the result of a call that has none.
type nothing struct{}

// Busy reports whether a call with the given body size may be refused because too much work
// is waiting for the database. It does not block.
func (s *Store) Busy(bytes int64) bool {
	return slices.ContainsFunc(s.workers.all, func(w *worker) bool { return w.inbox.Busy(bytes) })
}

// Waiting returns how many calls wait for a transaction, and how many of them were abandoned.
func (s *Store) Waiting() (all, abandoned int) {
	for _, w := range s.workers.all {
		n, left := w.inbox.Len()
		all += n
		abandoned += left
	}
	return all, abandoned
}

// Secret returns the 32 random bytes made with the store.
func (s *Store) Secret() [32]byte { return s.driver.Secret() }

// Health is nil while the store can be written.
func (s *Store) Health(ctx context.Context) error {
	_, err := entered(ctx, s, func(*nothing) error { return s.driver.Health(ctx) })
	return err
}

// Close finishes the accepted calls, refuses new ones with Closed, and closes the driver.
func (s *Store) Close() error { return s.close() }

func (s *Store) closeOnce() error {
	s.mu.Lock()
	s.closing = true
	s.mu.Unlock()
	s.calls.Wait()
	for _, w := range s.workers.all {
		w.stop()
	}
	s.stuck.running.Wait()
	return s.driver.Close()
}

// noteDamage reports a message that cannot be decoded.
func (s *Store) noteDamage(e *Entry) func(rules.ID, error) {
	return func(id rules.ID, err error) {
		s.o.Log.Error("a stored message is damaged",
			slog.String("queue", e.Name.Name), slog.Int64("sequence", int64(id)), slog.Any("error", err))
		s.driver.NoteDamage(err)
	}
}

func errClosed() error { return &engine.Error{Code: engine.Closed, Text: "the store is closed"} }

// ErrQueueNotFound is the error of a call on a queue that does not exist.
var ErrQueueNotFound error = &engine.Error{Code: engine.QueueNotFound, Text: "the queue does not exist"}

// errDamagedState is the error of a call on a queue whose state cannot be decoded.
var errDamagedState error = &engine.Error{Code: engine.Internal, Text: "the store has failed", Err: rules.ErrState}
