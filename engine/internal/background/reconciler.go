package background

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"queues/engine"
)

const (
	// retryDelay is the wait after a pass that has failed.
	retryDelay = time.Second
	// pausePerHundred is the wait after a pass, per hundred records. Without it, creating n
	// records would read all of them n times.
	pausePerHundred = 20 * time.Millisecond
)

// ReconcilerOptions configure a [Reconciler]. BeforePass and AfterPass may be nil. Calls of Apply,
// BeforePass and AfterPass never overlap, so state that only they use needs no lock.
type ReconcilerOptions struct {
	Kind string
	// IgnoreQueues is for records that do not belong to queues. A change of a queue then causes no pass.
	IgnoreQueues bool
	// Apply makes the node match one record, which may be unchanged. A record that does not exist
	// has only a kind and a key. After an error in a pass, the other records are still applied and
	// the pass is repeated.
	Apply func(context.Context, engine.Record) error
	// BeforePass is called between reading the records and applying them, unless there are none.
	BeforePass func(context.Context) error
	// AfterPass is called after Apply has seen all records. It returns when the next pass is due
	// even if nothing changes, or zero.
	AfterPass func(context.Context) (due time.Time, err error)
	// OnFailure gets the first error of each series of failed background passes.
	OnFailure func(error)
}

// ByQueue adapts apply for use as [ReconcilerOptions].Apply by parsing each record's key as a queue ID.
// Records with other keys are skipped.
func ByQueue(apply func(context.Context, engine.QueueID, engine.Record) error) func(context.Context, engine.Record) error {
	return func(ctx context.Context, record engine.Record) error {
		id, err := uuid.Parse(record.Key)
		if err != nil {
			return nil //nolint:nilerr // the record belongs to no queue
		}
		return apply(ctx, engine.QueueID(id), record)
	}
}

// Reconciler keeps a node in line with the records of one kind.
// It makes a pass over all records after each change of a record or a queue, on any node. Without
// records it ignores the queues, so a feature that is not used costs nothing.
type Reconciler struct {
	engine  *engine.Engine
	options ReconcilerOptions
	// lock is held from reading a record until it is applied, so that a stale read never replaces
	// a newer one. It also guards known.
	lock Semaphore
	// known has the key of each record that was seen, until its removal has been applied.
	known map[string]bool
}

// NewReconciler returns a reconciler that keeps in-memory state in sync with the stored records of o.Kind
// by calling o.Apply. It does no background work before [Reconciler.Start].
func NewReconciler(e *engine.Engine, o ReconcilerOptions) *Reconciler {
	return &Reconciler{engine: e, options: o, lock: make(Semaphore, 1), known: map[string]bool{}}
}

// Start calls Apply for all stored records in the background, and again after changes, until g is closed.
// It returns a channel that is closed after the first scan of the records, even if the scan fails, or
// immediately if g is closed.
func (r *Reconciler) Start(g *Group) (firstPass <-chan struct{}) {
	done := make(chan struct{})
	passed := sync.OnceFunc(func() { close(done) })
	if !g.GoActor(func(ctx context.Context) { r.run(ctx, passed) }) {
		passed()
	}
	return done
}

// Refresh reads the record with the given key from the store and passes it to the Apply callback before
// returning.
func (r *Reconciler) Refresh(ctx context.Context, key string) error {
	return r.lock.With(ctx, func() error {
		record, err := r.engine.Record(ctx, r.options.Kind, key)
		if err != nil {
			return err
		}
		return r.apply(ctx, record)
	})
}

func (r *Reconciler) apply(ctx context.Context, record engine.Record) error {
	err := r.options.Apply(ctx, record)
	if record.Version != 0 {
		r.known[record.Key] = true
	} else if err == nil {
		delete(r.known, record.Key)
	}
	return err
}

// pass calls Apply for every stored record, and with an empty record for every deleted key. It returns the
// number of stored records, the time at which AfterPass asks to run again, and the first error.
func (r *Reconciler) pass(ctx context.Context) (count int, due time.Time, err error) {
	if err := r.lock.Acquire(ctx); err != nil {
		return 0, time.Time{}, err
	}
	defer r.lock.Release()

	stored, err := engine.AllRecords(ctx, r.engine, r.options.Kind)
	if err != nil {
		return 0, time.Time{}, err
	}

	if len(stored) > 0 && r.options.BeforePass != nil {
		if err := r.options.BeforePass(ctx); err != nil {
			return 0, time.Time{}, err
		}
	}

	// A record that fails must not hold up the other records or AfterPass.
	for _, record := range slices.Concat(stored, r.removedRecords(stored)) {
		applyErr := r.apply(ctx, record)
		err = cmp.Or(err, applyErr)
	}

	var afterErr error
	if r.options.AfterPass != nil {
		due, afterErr = r.options.AfterPass(ctx)
	}
	return len(stored), due, cmp.Or(err, afterErr)
}

// removedRecords returns an empty record for each known key that is no longer stored.
func (r *Reconciler) removedRecords(stored []engine.Record) (removed []engine.Record) {
	keys := maps.Clone(r.known)
	for _, record := range stored {
		delete(keys, record.Key)
	}
	for key := range keys {
		removed = append(removed, engine.Record{Kind: r.options.Kind, Key: key})
	}
	return removed
}

func (r *Reconciler) run(ctx context.Context, passed func()) {
	clock := r.engine.Clock()
	wasFailing := false
	for {
		records := r.engine.Notified(engine.RecordsOf(r.options.Kind))
		queues := r.engine.Notified(engine.QueueChanges)
		count, due, err := r.pass(ctx)
		passed() // a failed pass counts too
		if ctx.Err() != nil {
			return
		}

		if err != nil && !wasFailing {
			r.options.OnFailure(err)
		}

		wasFailing = err != nil

		if count == 0 || r.options.IgnoreQueues {
			queues = nil
		}
		if count >= 100 {
			Sleep(ctx, clock, time.Duration(count/100)*pausePerHundred)
		}
		if err != nil {
			Sleep(ctx, clock, retryDelay)
		} else {
			Await(ctx, clock, due, records, queues)
		}
		if ctx.Err() != nil {
			return
		}
	}
}
