package postgres

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
)

// The nodes share what they know about durability in two records of the kind "durability".
const (
	// lossKey exists from a loss of commits until its dismissal. Its value is the time of the loss.
	lossKey = "loss"
	// replicationKey is hadStandby after a node has seen a standby, wasSynchronous after a node has seen
	// synchronous replication, and dismissed after an operator has accepted that there is none.
	replicationKey = "replication"
	hadStandby     = "standby"
	wasSynchronous = "synchronous"
	dismissed      = "dismissed"

	putDurabilitySQL = `insert into records values ('durability', $1, nextval('number'), $2)
		on conflict (kind, key) do update set version = excluded.version, value = excluded.value`
	deleteDurabilitySQL = `delete from records where kind = 'durability' and key = $1`
	// A node's role cannot read the state of a standby. Logical replication connects to a database, and
	// backup programs are known by their names. Behind a pooler, a reload can change synchronous_commit.
	readDurabilitySQL = `select current_setting('synchronous_standby_names') <> '' and current_setting('synchronous_commit') not in ('off', 'local'),
		exists (select from pg_stat_get_wal_senders() join pg_stat_get_activity(null) using (pid)
			where datid is null and application_name !~ '^(pg_basebackup|pg_receivewal|barman_)'),
		(select value from records where kind = 'durability' and key = $1), (select value from records where kind = 'durability' and key = $2)`

	transactionIDSQL = `select coalesce(pg_current_xact_id_if_assigned()::text::bigint, 0)`
	// transactionLostSQL tells whether a renewed database lacks the transaction $1, which committed while
	// meta.renewed was $2. If the renewal $2 was recorded ($3) and its record is missing, it happened on a former
	// primary. The database reuses the IDs of lost transactions, so every ID since the next renewal counts as lost.
	// The first case is needed because pg_xact_status fails for an ID that has not been assigned yet.
	transactionLostSQL = `select case when $1 >= pg_snapshot_xmax(pg_current_snapshot())::text::bigint then true
			when $3 and not exists (select from records where kind = 'renewal' and key = int8send($2)) then true
			when int8send($1) >= (select value from records where kind = 'renewal' and key > int8send($2) order by key limit 1) then true
			else coalesce(pg_xact_status($1::bigint::text::xid8) <> 'committed', false) end`
)

// incarnation identifies the database that a connection leads to. It changes with a restart, a failover and
// a restore.
type incarnation struct {
	// started is when the database server started, in microseconds since 1970.
	started int64
	renewed int64
	// recorded is true if the latest renewal has a record. A new or imported store has none.
	recorded bool
}

// acknowledgedCommit is a transaction that the database has confirmed to this node.
type acknowledgedCommit struct {
	incarnation
	transactionID int64
}

// detectLoss records a loss for all nodes if the database of c lacks the last change that this node has
// committed. The database must have been renewed if it needed that.
//
// A count of transactions would not do, because it includes transactions that never waited for the standby,
// which a harmless failover may lose.
func (d *driver) detectLoss(ctx context.Context, c *conn) error {
	last := d.timeline.lastCommit.Load()
	if last == nil || last.renewed == c.incarnation.renewed {
		return nil
	}

	var lost bool
	if last.started != c.incarnation.started {
		if err := c.QueryRow(ctx, transactionLostSQL, last.transactionID, last.renewed, last.recorded).Scan(&lost); err != nil {
			return err
		}
	}

	if lost {
		var b pgx.Batch
		b.Queue(putDurabilitySQL, []byte(lossKey), []byte(time.UnixMilli(d.now()).UTC().Format(time.RFC3339)))
		if err := c.commit(ctx, &b); err != nil {
			return err
		}
		d.log.Error("the database has lost commits that this node had acknowledged")
	}

	d.timeline.lastCommit.CompareAndSwap(last, nil)
	return nil
}

// checkDurability updates the status of replication and of lost commits.
func (d *driver) checkDurability(ctx context.Context, c *conn) error {
	var synchronous, hasStandby bool
	var replication, loss []byte
	err := c.QueryRow(ctx, readDurabilitySQL, []byte(replicationKey), []byte(lossKey)).Scan(&synchronous, &hasStandby, &replication, &loss)
	if err != nil {
		return err
	}

	d.followPromotion() // a former primary keeps committing if it needs no standby, or has kept one

	var status engine.Durability
	status.CommitsLost, _ = time.Parse(time.RFC3339, string(loss)) // zero without the record
	seen := string(replication)
	switch {
	case synchronous:
		seen = wasSynchronous
	case hasStandby && seen == "":
		seen = hadStandby // a standby that is down falls further behind, so the notice must stay
	}
	status.TurnedOff = !synchronous && seen == wasSynchronous
	status.Asynchronous = status.TurnedOff || seen == hadStandby

	if before := d.health.durability.Swap(&status); status.Asynchronous && !before.Asynchronous {
		d.log.Warn("commits do not wait for a standby, so a failover can lose acknowledged messages")
	}

	if seen == string(replication) {
		return nil
	}
	var b pgx.Batch
	b.Queue(putDurabilitySQL, []byte(replicationKey), []byte(seen))
	b.Queue(asyncCommitSQL) // the next check repeats a lost write
	return c.SendBatch(ctx, &b).Close()
}

// DismissLoss clears [engine.Durability].CommitsLost until the next loss. Other nodes follow within seconds.
func (s *Store) DismissLoss(ctx context.Context) error {
	return s.driver.dismiss(ctx, deleteDurabilitySQL, []byte(lossKey))
}

// DismissAsynchronous clears [engine.Durability].Asynchronous until synchronous replication has been turned
// on and off again. Other nodes follow within seconds.
func (s *Store) DismissAsynchronous(ctx context.Context) error {
	return s.driver.dismiss(ctx, putDurabilitySQL, []byte(replicationKey), []byte(dismissed))
}

func (d *driver) dismiss(ctx context.Context, sql string, args ...any) error {
	return retrying(ctx, d.withConn, func(ctx context.Context, c *conn) error {
		var b pgx.Batch
		b.Queue(sql, args...)
		if err := c.commit(ctx, &b); err != nil {
			return err
		}
		return d.checkDurability(ctx, c)
	})
}
