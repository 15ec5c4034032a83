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
	"queues/engine/store/postgres/internal/schema"
)

const (
	// fullDiskMemory is how long the disk counts as full after the database has
	// said so. The database does not report free space, and a small write can
	// succeed where a message fails.
	fullDiskMemory = 10 * time.Second
	// sizeAge is how long the data size is cached.
	sizeAge = 10 * time.Second

	sizeSQL = `select coalesce(sum(pg_total_relation_size(objid)), 0)::bigint from pg_depend
		where refclassid = 'pg_namespace'::regclass and refobjid = (select oid from pg_namespace where nspname = $1) and classid = 'pg_class'::regclass`
)

// condition is the database's health as this node has observed it.
type condition struct {
	// failed is permanent. trouble lasts until a health check succeeds.
	failed, trouble atomic.Pointer[error]
	full, measured  atomic.Pointer[time.Time]
	checking        atomic.Bool
	bytes           atomic.Int64
	// denied is true from a "permission denied" until the role has all its rights.
	denied atomic.Bool
}

func within(span time.Duration, since *time.Time) bool {
	return since != nil && time.Since(*since) < span
}

// note records the result of an operation.
func (s *Store) note(err error) {
	c := &s.condition
	switch {
	case err == nil:
		s.watchdog.answers.Add(1)
		// Reads succeed even while no commit reaches the standby.
		if c.trouble.Load() != nil && c.checking.CompareAndSwap(false, true) {
			s.pool.background(func(ctx context.Context) {
				defer c.checking.Store(false)
				_ = s.Health(ctx) // it notes what it finds
			})
		}
	case errors.Is(err, errAgain): // another writer was first; the database is well
	case sqlState(err) == stateDiskFull:
		if !within(fullDiskMemory, c.full.Swap(new(time.Now()))) {
			s.log.Error("the database's disk is full", slog.Any("error", err))
		}
	case engine.ErrorCode(err) == engine.OutcomeUnknown, engine.ErrorCode(err) == engine.Unavailable && !retryable(err):
		if sqlState(err) == stateNoRight {
			c.denied.Store(true)
		}
		if c.trouble.Swap(new(err)) == nil {
			s.log.Error("the database is not available", slog.Any("error", err))
		}
	}
}

// fail makes the store refuse everything from now on, and returns the error that calls get.
func (s *Store) fail(cause error) error {
	err := unavailable(cause)
	if s.condition.failed.CompareAndSwap(nil, &err) && s.o.OnFatal != nil {
		go s.o.OnFatal(cause)
	}
	return err
}

// Health performs a write and returns nil if it succeeds and reaches the
// synchronous standby.
func (s *Store) Health(ctx context.Context) error {
	_, err := ask(ctx, s, func(ctx context.Context, c *conn) (any, error) {
		ctx, cancel := context.WithTimeout(ctx, silence)
		defer cancel()
		if err := s.recheckRights(ctx, c); err != nil {
			return nil, err
		}
		var b pgx.Batch
		confirm(&b)
		return nil, c.commit(ctx, &b)
	})
	if err == nil && s.condition.trouble.Swap(nil) != nil {
		s.log.Info("the database is available again")
	}
	if err == nil && within(fullDiskMemory, s.condition.full.Load()) {
		return engine.ErrDiskFull
	}
	return err
}

// recheckRights fails while a right is still missing. The write of a health check needs only one table.
func (s *Store) recheckRights(ctx context.Context, c *conn) error {
	if !s.condition.denied.Load() {
		return nil
	}
	err := schema.CheckRights(ctx, c.Conn, s.o.Schema)
	if err == nil {
		s.condition.denied.Store(false)
	} else if engine.ErrorCode(err) == engine.DataUnusable {
		return &engine.Error{Code: engine.Unavailable, Text: lacksRight, Err: err}
	}
	return err
}

// Status returns the size of the schema and known trouble. It never waits for the database:
// if the size is old, the next call gets a new one.
func (s *Store) Status() engine.StoreStatus {
	c := &s.condition
	status := engine.StoreStatus{DataBytes: c.bytes.Load(), WALBytes: -1, FreeBytes: -1}
	status.Nodes = s.node.living.Load().versions
	status.VacuumBlocker = s.node.holdups.current.Load()
	if err := cmp.Or(c.failed.Load(), c.trouble.Load()); err != nil {
		status.Err = *err
	} else if within(fullDiskMemory, c.full.Load()) {
		status.Err = engine.ErrDiskFull
	}
	if last := c.measured.Load(); !within(sizeAge, last) && c.measured.CompareAndSwap(last, new(time.Now())) {
		s.pool.background(func(ctx context.Context) {
			if err := s.with(ctx, s.measure); err != nil && !errors.Is(err, context.Canceled) {
				c.bytes.Store(-1)
			}
		})
	}
	return status
}

func (s *Store) measure(ctx context.Context, c *conn) error {
	var bytes int64
	if err := c.QueryRow(ctx, sizeSQL, s.o.Schema).Scan(&bytes); err != nil {
		return err
	}
	s.condition.bytes.Store(bytes)
	s.condition.measured.Store(new(time.Now()))
	return nil
}
