package postgres

import (
	"context"
	"log/slog"
	"sync"

	"queues/engine"
	"queues/engine/store"
	"queues/engine/store/internal/rules"
)

// Concurrency limits for calls that transfer much data. Without them, many such calls could queue for the
// [sharedConnections] ahead of the heartbeat.
const (
	chunkWriters   = 2
	chunkReaders   = 1
	contentReaders = 2
)

// driver implements [store.Driver] and [store.Cluster] for one node.
type driver struct {
	options Options
	log     *slog.Logger
	store   *store.Store
	secret  [32]byte
	// identity is read at startup, and never changes.
	identity identity

	dialer *dialer
	pool   *pool
	// shared is a semaphore for the connections used outside the workers.
	shared chan struct{}
	// These semaphores keep large transfers from using all shared connections.
	chunkWrites  chan struct{}
	chunkReads   chan struct{}
	contentReads chan struct{}
	// lockWaits is a semaphore for the connections that wait for long-held queue locks.
	lockWaits chan struct{}
	// writeTexts caches the result of writeStatement for each set of parts.
	writeTexts sync.Map

	watchdog watchdog
	health   healthState
	reserve  reserve
	timeline timeline

	clock    clock
	node     *node
	changes  *changeScan
	accounts accounts
	sweeps   sweeps
}

var (
	_ store.Driver  = (*driver)(nil)
	_ store.Cluster = (*driver)(nil)
)

// newDriver validates the options and returns a driver. It opens no connections and starts no goroutines.
func newDriver(o Options) (*driver, error) {
	if err := o.complete(); err != nil {
		return nil, err
	}

	d := &driver{
		options:      o,
		log:          o.Log,
		dialer:       &dialer{url: o.URL, schema: o.Schema},
		shared:       make(chan struct{}, sharedConnections),
		lockWaits:    make(chan struct{}, lockWaiters),
		chunkWrites:  make(chan struct{}, chunkWriters),
		chunkReads:   make(chan struct{}, chunkReaders),
		contentReads: make(chan struct{}, contentReaders),
	}

	d.store = store.New(d, d.storeOptions())
	d.health.durability.Store(&engine.Durability{})
	d.pool = newPool(o.Workers+lockWaiters+sharedConnections+1, d.dialer.dial) // one for the watchdog
	d.node = newNode(d)
	d.changes = newChangeScan(d)
	return d, nil
}

func (d *driver) storeOptions() store.Options {
	o := store.Options{
		Cluster:       d,
		Workers:       d.options.Workers,
		MinPartitions: d.options.MinPartitions,
		Limits:        rules.Limits{ReadRows: d.options.ReadRows},
		Report:        d.options.Report,
		Wakeups:       d.options.Wakeups,
		Log:           d.log,
	}
	if !d.options.NoCache {
		o.CacheBytes = int(d.options.CacheBytes)
	}
	return o
}

// Update runs fn in a write transaction, and rolls back unless fn commits. It may call fn again after a
// [retryable] error. If the commit changed a queue's settings or deleted a queue, Update waits briefly for
// the other nodes to see that.
func (d *driver) Update(ctx context.Context, o store.TxOptions, fn func(store.Tx) error) error {
	withConn := d.withConn
	switch {
	case o.Await != 0:
		withConn = d.withLockWaiter
	case o.Purpose == store.ForMessages:
		withConn = d.withReservedConn
	case o.Purpose == store.ForChunk:
		withConn = d.limitedBy(d.chunkWrites)
	}

	var revisionToPropagate int64
	err := retrying(ctx, withConn, func(ctx context.Context, c *conn) error {
		t := newTransaction(ctx, d, c, o)
		err := fn(t)
		if t.timedOut != nil {
			return t.lockedError()
		}
		if !t.committed {
			return err
		}
		revisionToPropagate = t.revisionToPropagate
		return nil
	})

	if revisionToPropagate != 0 {
		d.awaitPropagation(ctx, revisionToPropagate)
	}
	return err
}

// View runs fn with read-only access to the database, and may call fn again after a [retryable] error. p
// determines the concurrency limit and whether the reads can share a snapshot.
func (d *driver) View(ctx context.Context, p store.Purpose, fn func(store.Reader) error) error {
	withConn := d.withConn
	switch p {
	case store.ForChunk:
		withConn = d.limitedBy(d.chunkReads)
	case store.ForMessages:
		withConn = d.limitedBy(d.contentReads)
	}

	return retrying(ctx, withConn, func(ctx context.Context, c *conn) error {
		if p == store.ForStates { // skip the snapshot, because ending it would cost a round trip
			return fn(d.reader(ctx, c))
		}
		return fn(&view{reader: d.reader(ctx, c)})
	})
}

// limitedBy returns a connector that acquires semaphore and then calls [driver.withConn]. The connector
// returns Overloaded if it cannot acquire the semaphore within operationTimeout.
func (d *driver) limitedBy(semaphore chan struct{}) connector {
	return func(ctx context.Context, fn func(context.Context, *conn) error) error {
		select {
		case semaphore <- struct{}{}:
			defer func() { <-semaphore }()
			return d.withConn(ctx, fn)
		case <-ctx.Done():
			return ctx.Err()
		case <-after(operationTimeout):
			return &engine.Error{
				Code:  engine.Overloaded,
				Limit: engine.LimitPendingWrites,
				Text:  "too many large bodies wait for the database; nothing was done, try again",
			}
		}
	}
}

// Now returns the store's current time, whether that time is reliable enough to expire messages, and when
// a restore or failover was last detected.
func (d *driver) Now() store.Moment {
	now := max(d.now(), d.clock.opened) // a test's clock may be set back
	return store.Moment{
		Now:        rules.Time(now),
		MayExpire:  d.mayExpire(),
		Skew:       engine.SkewOf(d.storeClock()),
		RolledBack: rules.Time(d.timeline.renewed.Load()),
	}
}

// Secret returns the 32 random bytes that were generated when the schema was created.
func (d *driver) Secret() [32]byte { return d.secret }

// Close leaves the cluster and closes the connections.
func (d *driver) Close() error {
	d.stopNode()
	d.pool.close()
	return nil
}

// lockKey returns the key of a partition's advisory lock, or of the catalog lock if number is 0. The upper
// 32 bits identify the schema, and the next 6 hold the partition index. A collision is harmless, because
// it only makes two partitions share a lock.
func (d *driver) lockKey(number rules.Number) int64 {
	const indexShift = 26
	// The schema's OID keeps its advisory locks apart from all others.
	return d.identity.tables.schemaOID<<32 + int64(number.Index())<<indexShift + int64(number.Queue())
}
