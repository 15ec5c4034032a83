package postgres

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/base/realtime"
	"queues/engine/store/internal/rules"
)

const (
	// The watchdog inspects work that exceeds slowWork, once per watchPause.
	slowWork   = time.Second
	watchPause = 100 * time.Millisecond
	// unresponsiveTimeout is how long the database may leave all queries unanswered before it
	// counts as down.
	unresponsiveTimeout = 3 * time.Second

	// evictSQL terminates sessions of our role that are waiting for their client while holding a lock that
	// a node needs. idle_in_transaction_session_timeout misses a session whose node froze in the middle of
	// a batch or stopped reading. $1 and $2 are the first and last lock keys of the schema.
	evictSQL = `with stalled as materialized (
			select pid from pg_stat_get_activity(null)
			where usesysid = (select oid from pg_roles where rolname = session_user) and xact_start is not null
				and wait_event in ('ClientRead', 'ClientWrite') and state_change < clock_timestamp() - interval '2s'
				and pid = any (array(select unnest(pg_blocking_pids(pid)) from pg_locks
					where locktype = 'advisory' and not granted and (classid::bigint << 32 | objid::bigint) between $1 and $2)))
		select pid from stalled where pg_terminate_backend(pid)`
)

var errUnresponsive = unavailable(errors.New("the database is not responding"))

// watchdog finds out why work is slow, and fixes two causes: a frozen node that
// holds a lock, and a database that has vanished without closing its
// connections. It runs only while some work is slow, and has a reserved
// connection.
type watchdog struct {
	running atomic.Bool
	// successes counts successful database operations.
	successes atomic.Int64
}

// watch periodically runs [driver.examine] in the background to detect stalled lock holders and an
// unresponsive database, and looks for a new primary. It returns when work, the context of a slow
// operation, is done.
func (d *driver) watch(work context.Context) {
	for work.Err() == nil {
		if d.watchdog.running.CompareAndSwap(false, true) {
			d.pool.background(d.examine)
		}
		d.followPromotion()
		realtime.Sleep(work, watchPause)
	}
}

// examine terminates stalled sessions that hold our locks. If the database does not respond at all, it
// records an outage and closes all connections.
func (d *driver) examine(ctx context.Context) {
	defer d.watchdog.running.Store(false)
	ctx, cancel := context.WithTimeout(ctx, unresponsiveTimeout)
	defer cancel()

	answers := d.watchdog.successes.Load()
	c, err := d.pool.take(ctx)
	if err == nil {
		err = d.evict(ctx, c)
		d.pool.release(ctx, c, err)
	}
	if err == nil {
		return
	}

	switch {
	case sqlState(err) != "":
		d.log.Warn("cannot find out why the database is slow", slog.Any("error", err))
		<-ctx.Done()
	case errors.Is(ctx.Err(), context.DeadlineExceeded) && answers == d.watchdog.successes.Load():
		d.recordResult(errUnresponsive)
		d.pool.closeSockets(nil)
	}
}

// evict terminates the database sessions of stalled nodes that block other nodes. See evictSQL.
func (d *driver) evict(ctx context.Context, c *conn) error {
	last := rules.Number(d.store.Registry().Revision()).Partition(engine.MaxPartitions - 1) // no queue has a higher number
	rows, _ := c.Query(ctx, evictSQL, d.lockKey(0), d.lockKey(last))                        // the rows have the error too
	ended, err := pgx.CollectRows(rows, pgx.RowTo[int])
	if err != nil {
		return err
	}

	for _, pid := range ended {
		d.log.Warn("ended the database session of a node that has stalled while it held a lock", slog.Int("pid", pid))
	}
	return nil
}
