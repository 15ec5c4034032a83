package postgres

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/store/internal/rules"
	"queues/engine/store/postgres/internal/schema"
)

const (
	// fullDiskMemory is how long the disk counts as full after the database has
	// said so. The database does not report free space, and a small write can
	// succeed where a message fails.
	fullDiskMemory = 10 * time.Second
	// drainTime is how long a node rejects new data after it sees a full disk. After that, the shared
	// state of the [reserve] decides.
	drainTime = time.Second
	// sizeAge is how long the data size is cached.
	sizeAge = 10 * time.Second

	sizeSQL = `select coalesce(sum(pg_total_relation_size(objid)), 0)::bigint from pg_depend
		where refclassid = 'pg_namespace'::regclass and refobjid = (select oid from pg_namespace where nspname = $1) and classid = 'pg_class'::regclass`
)

// healthState is the database's health as this node has observed it.
type healthState struct {
	// failed is permanent. outage lasts until a health check succeeds.
	failed     atomic.Pointer[error]
	outage     atomic.Pointer[error]
	full       atomic.Pointer[time.Time]
	measured   atomic.Pointer[time.Time]
	checking   atomic.Bool
	bytes      atomic.Int64
	durability atomic.Pointer[engine.Durability]
	// denied is true from a "permission denied" until the role has all its permissions.
	denied atomic.Bool
	holder lastHolder
}

func within(span time.Duration, since *time.Time) bool {
	return since != nil && time.Since(*since) < span
}

// recordResult updates the node's view of the database's health from the result of an operation. It
// records and logs a full disk or an outage. A success during an outage triggers a health check.
func (d *driver) recordResult(err error) {
	c := &d.health
	switch {
	case err == nil:
		d.watchdog.successes.Add(1)
		// Reads succeed even while no commit reaches the standby.
		if c.outage.Load() != nil && c.checking.CompareAndSwap(false, true) {
			d.pool.background(func(ctx context.Context) {
				defer c.checking.Store(false)
				_ = d.store.Health(ctx) // Health records its own result
			})
		}
	case sqlState(err) == stateDiskFull:
		d.reserve.needed.Store(true)
		lastFull := c.full.Swap(new(time.Now()))
		if !within(fullDiskMemory, lastFull) {
			d.log.Error("the database's disk is full", slog.Any("error", err))
		}
	case isOutage(err):
		if sqlState(err) == stateInsufficientPrivilege {
			c.denied.Store(true)
		}
		if c.outage.Swap(new(err)) == nil {
			d.log.Error("the database is not available", slog.Any("error", err))
		}
	}
}

// fail stops the store permanently and calls OnFatal. It returns the Unavailable error with which later
// calls are rejected.
func (d *driver) fail(cause error) error {
	err := unavailable(cause)
	if d.health.failed.CompareAndSwap(nil, &err) && d.options.OnFatal != nil {
		go d.options.OnFatal(cause)
	}
	return err
}

// Failed returns the error that stopped the store permanently, or nil if there is none.
func (d *driver) Failed() error {
	if err := d.health.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// diskFull reports whether the cluster is rejecting new data because of a full disk, or this node has seen
// a disk-full error within the last span.
func (d *driver) diskFull(span time.Duration) bool {
	return d.reserve.draining.Load() || within(span, d.health.full.Load())
}

// FreeSpace returns which operations the database has disk space for. On a full disk it allows only
// receives and deletes, and also returns the error with which to reject new data. New data would use up
// the reserved space or fail the receives and deletes in the same transaction.
func (t *transaction) FreeSpace() (rules.FreeSpace, error) {
	if t.driver.diskFull(drainTime) {
		return rules.SpaceToReceive, errDiskFull
	}
	return rules.SpaceForAll, nil
}

// Health performs a write and returns nil if it succeeds and reaches the
// synchronous standby.
func (d *driver) Health(ctx context.Context) error {
	err := retrying(ctx, d.withConn, func(ctx context.Context, c *conn) error {
		ctx, cancel := context.WithTimeout(ctx, unresponsiveTimeout)
		defer cancel()

		if err := d.recheckPermissions(ctx, c); err != nil {
			return err
		}

		var b pgx.Batch
		forceReplicatedCommit(&b)
		return c.commit(ctx, &b)
	})
	if err != nil {
		return err
	}

	if d.health.outage.Swap(nil) != nil {
		d.log.Info("the database is available again")
	}
	if d.diskFull(fullDiskMemory) {
		return engine.ErrDiskFull
	}
	return nil
}

// recheckPermissions verifies the role's permissions if a statement was denied earlier, and returns an
// error if one is still missing. The health check's own write cannot show this, because it uses only one
// table.
func (d *driver) recheckPermissions(ctx context.Context, c *conn) error {
	if !d.health.denied.Load() {
		return nil
	}

	if err := schema.CheckPermissions(ctx, c.Conn, d.options.Schema); err != nil {
		if engine.ErrorCode(err) == engine.DataUnusable {
			return &engine.Error{Code: engine.Unavailable, Text: textMissingPermission, Err: err}
		}
		return err
	}

	d.health.denied.Store(false)
	return nil
}

func (d *driver) status() engine.StoreStatus {
	c := &d.health
	status := engine.StoreStatus{
		DataBytes:         c.bytes.Load(),
		WALBytes:          -1,
		FreeBytes:         -1,
		DeletedWithQueues: d.store.DeletedWithQueues(),
	}
	status.Nodes = d.node.living.Load().versions
	status.VacuumBlocker = d.node.vacuumBlockers.current.Load()
	status.LockHolder = c.holder.current()
	status.Durability = *c.durability.Load()
	status.Clock = d.clockState()
	status.Workers = d.store.ActiveWorkers()

	if err := cmp.Or(c.failed.Load(), c.outage.Load()); err != nil {
		status.Err = *err
	} else if d.diskFull(fullDiskMemory) {
		status.Err = engine.ErrDiskFull
	}

	if last := c.measured.Load(); !within(sizeAge, last) && c.measured.CompareAndSwap(last, new(time.Now())) {
		d.pool.background(func(ctx context.Context) {
			if err := d.withConn(ctx, d.measure); err != nil && !errors.Is(err, context.Canceled) {
				c.bytes.Store(-1)
			}
		})
	}
	return status
}

// measure reads and caches the total size of the schema's tables.
func (d *driver) measure(ctx context.Context, c *conn) error {
	var bytes int64
	if err := c.QueryRow(ctx, sizeSQL, d.options.Schema).Scan(&bytes); err != nil {
		return err
	}
	d.health.bytes.Store(bytes)
	d.health.measured.Store(new(time.Now()))
	return nil
}
