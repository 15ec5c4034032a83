package postgres

import (
	"context"
	"errors"
	"log/slog"
	"math/bits"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
)

const (
	// The reserve grows with the tables of messages, from minReserve to maxReserve bytes.
	minReserve = 1 << 20
	maxReserve = 64 << 20

	// releaseDelay lets every node stop its sends before they could take the reserve's space.
	releaseDelay = 2 * heartbeatInterval
	// A refill that fails fills the disk for a moment, so the next one waits.
	drainingRefillPause = 5 * time.Second
	refillPause         = time.Minute
)

const (
	backlogSQL = `(select coalesce(sum(s.bytes), 0) from ` + partitionsSQL + ` q cross join lateral (
		select bytes from states where queue = q.number order by version desc limit 1) s where q.number > 0)`
	tablesSize = `pg_total_relation_size('messages') + pg_total_relation_size('chunks')`
	// Dead rows or an upload may have filled the tables, so they can take more than the backlog:
	// their size, less a generous 2 KiB for each message's header and index entries.
	tablesCapacity = `(select ` + tablesSize + ` - 2048 * greatest(reltuples::bigint, pg_stat_get_live_tuples(oid))
		from pg_class where oid = 'messages'::regclass)`
	startDrainingSQL = `update full_disk set draining = now(), since = coalesce(since, now()),
		bytes = greatest(bytes, ` + backlogSQL + `, ` + tablesCapacity + `), refill = now() + $1 where one and draining is null`
	readDrainingSQL   = `select exists (select from full_disk where one and draining is not null)`
	insertFullDiskSQL = `insert into full_disk default values on conflict do nothing`
	readReserveSQL    = `select draining is not null, coalesce(draining + $1 < now(), false), refill < now(),
		coalesce(pg_relation_size(to_regclass('reserve')), 0), ` + tablesSize + ` from full_disk where one`
	claimRefillSQL = `update full_disk set refill = now() + $1 where one and refill < now()`

	resizeSQL      = `select resize_reserve($1)`
	recoveredSQL   = `update full_disk set draining = null, since = null, bytes = 0, refill = now() where one`
	endDrainingSQL = `update full_disk set draining = null where one`
	// A vacuum counts only if it follows the deletes.
	awaitVacuumSQL = `update full_disk set since = now() where one and ` + backlogSQL + ` > bytes / 2`
	vacuumedSQL    = `select exists (select from full_disk where one and since < (
		select max(greatest(pg_stat_get_last_vacuum_time(t), pg_stat_get_last_autovacuum_time(t)))
		from pg_class, unnest(array[oid, reltoastrelid]) t where oid in ('messages'::regclass, 'chunks'::regclass)))`
)

// reserve is a node's view of the disk reserve, a table that is dropped when the disk is full so that
// consumers can still receive and delete. The shared state is in the table full_disk.
type reserve struct {
	// needed is true if this node has seen a full disk and has not yet recorded that in full_disk.
	needed atomic.Bool
	// draining is true while all nodes reject new data.
	draining atomic.Bool
	// settled is true if the reserve needs no maintenance until something is written.
	settled atomic.Bool
	busy    atomic.Bool
}

// reserveState is the state of the cluster's disk reserve. A full disk leads from the first two states to
// reserveStopping. Both a refill that fits and a vacuum that has freed space lead back.
type reserveState int

const (
	// reserveHeld means that new data is accepted, and that the reserve has the size that the tables call for.
	reserveHeld reserveState = iota
	// reserveShort means that new data is accepted, and that the reserve must grow.
	reserveShort
	// reserveStopping means that new data is rejected, but that a node may not have noticed yet.
	reserveStopping
	// reserveReleasing means that all nodes reject new data, so that the reserve can be dropped.
	reserveReleasing
	// reserveReleased means that consumers use the reserve's space, and that the nodes wait for room to refill it.
	reserveReleased
)

// reserveStatus is what the database says about the reserve.
type reserveStatus struct {
	state reserveState
	// held and wanted are the reserve's actual and proper size, in bytes.
	held   int64
	wanted int64
	// mayRefill is true if no node has tried a refill recently.
	mayRefill bool
}

func (s reserveStatus) isDraining() bool { return s.state != reserveHeld && s.state != reserveShort }

// readReserve returns [pgx.ErrNoRows] if the row of full_disk is missing.
func readReserve(ctx context.Context, c *conn) (s reserveStatus, _ error) {
	var draining, mayRelease bool
	var tables int64
	if err := c.QueryRow(ctx, readReserveSQL, releaseDelay).Scan(&draining, &mayRelease, &s.mayRefill, &s.held, &tables); err != nil {
		return reserveStatus{}, err
	}

	s.wanted = reserveFor(tables)
	switch {
	case !draining && s.held >= s.wanted:
		s.state = reserveHeld
	case !draining:
		s.state = reserveShort
	case !mayRelease:
		s.state = reserveStopping
	case s.held > 0:
		s.state = reserveReleasing
	default:
		s.state = reserveReleased
	}
	return s, nil
}

// loadDraining loads, at startup, whether the cluster is rejecting new data because of a full disk.
// Otherwise a new node could fill the space released from the reserve.
func (d *driver) loadDraining(ctx context.Context, c *conn) error {
	var draining bool
	err := c.QueryRow(ctx, readDrainingSQL).Scan(&draining)
	d.setDraining(draining)
	return err
}

// maintainReserve starts a background step that releases or refills the disk space reserved for draining
// queues on a full disk. It does nothing if a step is running or none is needed. written is true if any
// write transaction has ended since the last heartbeat.
func (d *driver) maintainReserve(written bool) {
	r := &d.reserve
	idle := !written && r.settled.Load() && !r.needed.Load()
	if idle || r.busy.Swap(true) {
		return
	}
	d.pool.background(func(ctx context.Context) {
		defer r.busy.Store(false)
		_ = d.withConn(ctx, d.stepReserve) // an outage is recorded, and the next heartbeat retries
	})
}

// stepReserve synchronizes this node's full-disk state with the table full_disk, and then releases or
// refills the reserve if that is due.
func (d *driver) stepReserve(ctx context.Context, c *conn) error {
	r := &d.reserve
	r.settled.Store(false)
	if r.needed.Load() {
		if _, err := c.Exec(ctx, startDrainingSQL, drainingRefillPause); err != nil {
			return err
		}
		r.needed.Store(false)
	}

	status, err := readReserve(ctx, c)
	if errors.Is(err, pgx.ErrNoRows) {
		// Somebody has deleted the row of full_disk, perhaps to end the draining. Create it again.
		_, err = c.Exec(ctx, insertFullDiskSQL)
		return err
	}
	if err != nil {
		return err
	}

	d.setDraining(status.isDraining())
	switch status.state {
	case reserveHeld:
		r.settled.Store(true)
	case reserveReleasing:
		_, err = d.resizeReserve(ctx, c, 0, "")
	case reserveShort, reserveStopping, reserveReleased:
		err = d.refillReserve(ctx, c, status)
	}
	return err
}

// reserveFor returns the reserve size for message tables of the given size, both in bytes. It rounds down
// to a power of two, up to maxReserve. Tables smaller than minReserve get no reserve.
func reserveFor(tables int64) int64 {
	if tables < minReserve {
		return 0
	}
	return min(int64(1)<<(bits.Len64(uint64(tables))-1), maxReserve)
}

// setDraining sets whether this node rejects new data because of a full disk, and logs changes.
func (d *driver) setDraining(draining bool) {
	wasDraining := d.reserve.draining.Swap(draining)
	switch {
	case draining && !wasDraining:
		d.log.Info("all nodes reject new data until the database's disk has free space")
	case wasDraining && !draining:
		d.log.Info("the database's disk has free space again")
	}
}

// refillReserve tries to grow the reserve to its proper size, unless a node has tried recently. If
// enough space is available, the cluster accepts new data again.
func (d *driver) refillReserve(ctx context.Context, c *conn, status reserveStatus) error {
	if !status.mayRefill {
		return nil
	}

	pause := refillPause
	if status.isDraining() {
		pause = drainingRefillPause
	}

	claim, err := c.Exec(ctx, claimRefillSQL, pause)
	if err != nil {
		return err
	}
	if claim.RowsAffected() == 0 {
		return nil
	}

	done, err := d.resizeReserve(ctx, c, status.wanted, recoveredSQL)
	if err != nil {
		return err
	}

	switch {
	case done:
		return nil
	case status.isDraining():
		return d.reuseTables(ctx, c, status.wanted)
	}

	// After a move, a restore or a failover, the tables are large and there is no reserve yet.
	_, err = d.refillInPart(ctx, c, status.wanted, status.held, "")
	return err
}

// refillInPart tries to grow the reserved disk space to half of wanted bytes, then a quarter and so on,
// and reports whether a size fit. It only tries sizes above held and of at least minReserve. The SQL
// statement onSuccess, if not empty, runs with the successful resize.
func (d *driver) refillInPart(ctx context.Context, c *conn, wanted, held int64, onSuccess string) (done bool, err error) {
	for bytes := wanted / 2; bytes > held && bytes >= minReserve; bytes /= 2 {
		done, err := d.resizeReserve(ctx, c, bytes, onSuccess)
		if err != nil {
			return false, err
		}
		if done {
			return true, nil
		}
	}
	return false, nil
}

// reuseTables lets the cluster accept new data again once vacuum has freed half of the space inside the
// message tables. This is needed because tables do not return freed space to the disk, so a full refill
// may never fit.
func (d *driver) reuseTables(ctx context.Context, c *conn, wanted int64) error {
	if d.node.vacuumBlockers.current.Load() != nil {
		// While something holds vacuum back, a finished vacuum does not prove that space was freed.
		return nil
	}

	if _, err := c.Exec(ctx, awaitVacuumSQL); err != nil {
		return err
	}
	var vacuumed bool
	if err := c.QueryRow(ctx, vacuumedSQL).Scan(&vacuumed); err != nil {
		return err
	}
	if !vacuumed {
		return nil
	}

	// Reserve the remaining space first. Otherwise sends would use it, and the next backlog could not be
	// drained.
	done, err := d.refillInPart(ctx, c, wanted, 0, endDrainingSQL)
	if err != nil {
		return err
	}
	if done {
		return nil
	}

	_, err = c.Exec(ctx, endDrainingSQL)
	return err
}

// resizeReserve tries to set the reserve's size and reports whether it succeeded. On success it runs the
// SQL statement onSuccess, if not empty, in the same transaction. A full disk or a locked table returns
// false without an error.
func (d *driver) resizeReserve(ctx context.Context, c *conn, bytes int64, onSuccess string) (done bool, err error) {
	err = pgx.BeginFunc(ctx, c, func(tx pgx.Tx) error {
		if err := tx.QueryRow(ctx, resizeSQL, bytes).Scan(&done); err != nil {
			return err
		}
		if !done || onSuccess == "" {
			return nil
		}

		_, err := tx.Exec(ctx, onSuccess)
		return err
	})
	if state := sqlState(err); state == stateDiskFull || state == stateLockTimeout {
		d.log.Debug("the disk reserve could not be resized", slog.Any("error", err))
		return false, nil
	}
	if err != nil {
		return false, err
	}

	return done, nil
}
