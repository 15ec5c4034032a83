package postgres

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine/store/postgres/internal/schema"
)

const (
	readMetaSQL = `select secret, renewed, ahead, doubted,
		exists (select from recovery_marker where one and xmin = writer), pg_snapshot_xmax(pg_current_snapshot())::text::bigint,
		(select max(number) from migrations), (extract(epoch from pg_postmaster_start_time()) * 1e6)::bigint,
		exists (select from records where kind = 'renewal' and key = int8send(renewed)), ` + databaseNow + ` from meta where one`
	shareClockSQL = `update meta set ahead = case when ahead = $1 then $2 else ahead end, 
		doubted = case when doubted = $3 then $4 else greatest(doubted, $4) end where one`

	// Queue numbers, revisions and versions of records skip all values that the
	// lost history may have used: 16,000 for each second since 1970.
	renewSQL = `with marked as (
			update meta set renewed = greatest(renewed + 1, $2), horizon = setval('number', greatest(nextval('number') + 1000, $2 * 16))
			where one and renewed = $1 returning one)
		insert into recovery_marker (one) select one from marked on conflict (one) do update set writer = default`
	// recordRenewalSQL stores the renewal's transaction ID under the new value of meta.renewed.
	recordRenewalSQL = `insert into records select 'renewal', int8send(renewed), nextval('number'), int8send(pg_current_xact_id()::text::bigint)
		from meta where one on conflict do nothing`
)

// meta is the result of readMetaSQL: the store's identity, its shared clock state, and the values that
// reveal a restore or failover.
type meta struct {
	secret       []byte
	renewed      int64
	ahead        int64
	doubted      int64
	hasMarker    bool
	recorded     bool
	transactions int64
	version      int
	started      int64
	now          int64
}

func (d *driver) readMeta(ctx context.Context, c *conn) (m meta, err error) {
	err = c.QueryRow(ctx, readMetaSQL).
		Scan(&m.secret, &m.renewed, &m.ahead, &m.doubted, &m.hasMarker, &m.transactions, &m.version, &m.started, &m.recorded, &m.now)
	return m, err
}

// timeline is the latest database state that a node has seen. It detects a database that has gone back in
// time.
//
// Such a database would reuse IDs, so an old receipt handle could refer to a different message. It is
// therefore marked as renewed, and each queue skips its IDs ahead when it is next used. Every recovery
// counts, because a failover that lost commits can look the same as one that did not. That is harmless,
// because the handle of a message's last receive stays valid.
type timeline struct {
	renewed      atomic.Int64
	transactions atomic.Int64
	// lastCommit is this node's latest change to queues, messages or records, or nil.
	lastCommit atomic.Pointer[acknowledgedCommit]
}

// loadState checks the schema version and loads the identity, the secret, the clock state and the queues into
// memory. It does not write to the database.
func (d *driver) loadState(ctx context.Context, c *conn) error {
	m, err := d.readMeta(ctx, c)
	if err != nil {
		return err
	}
	if err := schema.CheckVersion(d.options.Schema, m.version); err != nil {
		return err
	}

	if d.identity, err = d.readIdentity(ctx, c); err != nil {
		return err
	}

	copy(d.secret[:], m.secret)
	d.timeline.renewed.Store(m.renewed)
	d.clock.mergeShared(m, 0)
	return d.refreshRegistry(ctx, c)
}

// dialAndVerify opens a connection for the pool and verifies the database with [driver.verifyDatabase],
// because the connection may lead to a different server after a failover.
func (d *driver) dialAndVerify(ctx context.Context) (*conn, error) {
	c, err := d.dialer.dial(ctx)
	if err != nil {
		return nil, err
	}
	if err := d.verifyDatabase(ctx, c); err != nil {
		c.close()
		d.followPromotion() // a former primary cannot commit a renewal
		return nil, err
	}
	return c, nil
}

// verifyDatabase verifies that the database still holds this node's store in a supported version, and
// stops the store if not. It also synchronizes the clock with the other nodes, and makes IDs skip ahead if
// it detects a restore or failover. If commits were lost, it records the loss.
func (d *driver) verifyDatabase(ctx context.Context, c *conn) error {
	asked := d.now()
	renewed := d.timeline.renewed.Load()
	transactions := d.timeline.transactions.Load()
	m, err := d.readMeta(ctx, c)
	if err != nil {
		return err
	}
	if string(m.secret) != string(d.secret[:]) {
		return d.fail(unusable("the schema was replaced by another store since this node started; restart the node", nil))
	}
	if err := schema.CheckVersion(d.options.Schema, m.version); err != nil {
		return d.fail(err)
	}
	if err := d.verifyIdentity(ctx, c); err != nil {
		return err
	}

	if err := d.shareClock(ctx, c, m, asked); err != nil {
		return err
	}

	lostTransactions := m.renewed == renewed && m.transactions < transactions
	wentBack := m.renewed < renewed || lostTransactions
	if wentBack || !m.hasMarker {
		if err := d.renew(ctx, c, m.renewed); err != nil {
			return err
		}
		if m, err = d.readMeta(ctx, c); err != nil {
			return err
		}
	}

	d.timeline.transactions.Store(m.transactions)
	c.incarnation = incarnation{m.started, m.renewed, m.recorded}
	if err := d.detectLoss(ctx, c); err != nil {
		return err
	}

	if m.renewed == renewed {
		return nil
	}

	if err := d.refreshRegistry(ctx, c); err != nil {
		return err
	}
	if d.timeline.renewed.CompareAndSwap(renewed, m.renewed) {
		// Close all other connections, because they may still lead to the former primary.
		d.pool.closeSockets(c)
		d.log.Warn("the database has recovered, failed over or been restored; sequence numbers skip ahead to avoid reuse")
	}
	return nil
}

// renew records that the database may have lost commits, so that new IDs skip ahead. It does nothing if
// meta.renewed no longer equals mark, which means that another node has already done so.
func (d *driver) renew(ctx context.Context, c *conn, mark int64) error {
	var b pgx.Batch
	b.Queue(lockCatalogSQL, d.lockKey(0))
	b.Queue(renewSQL, mark, max(d.now(), d.timeline.renewed.Load()+1))
	b.Queue(recordRenewalSQL)
	return c.commit(ctx, &b)
}

// shareClock merges the shared clock state in m into this node's clock, and stores any correction for the
// other nodes. asked is the node's time before it read m.
func (d *driver) shareClock(ctx context.Context, c *conn, m meta, asked int64) error {
	if d.options.Clock != nil {
		asked = 0
	}

	ahead, doubted := d.clock.mergeShared(m, asked)

	if d.options.Clock == nil && d.clock.becameUntrusted() {
		d.log.Warn("the clock may be wrong, so no message expires for now",
			slog.Time("store", d.clock.Now()), slog.Time("database", time.UnixMilli(m.now)), slog.Time("node", time.Now()))
	}

	if ahead == m.ahead && doubted == m.doubted {
		return nil
	}
	if ahead > m.ahead {
		d.log.Warn("the database's clock was set back; the store's clock keeps running ahead of it", slog.Duration("ahead", time.Duration(ahead)*time.Millisecond))
	}

	var b pgx.Batch
	b.Queue(shareClockSQL, m.ahead, ahead, m.doubted, doubted)
	return c.commit(ctx, &b)
}

// Renew records that the database was restored to an earlier state, so that IDs are not reused. Nodes
// detect this automatically, unless the files of a stopped server are restored while no node is running.
func Renew(ctx context.Context, o Options) error {
	return withStandaloneConn(ctx, o, (*dialer).dial, func(d *driver, c *conn) error {
		if err := schema.Verify(ctx, c.Conn, d.options.Schema); err != nil {
			return err
		}
		if err := d.loadState(ctx, c); err != nil {
			return err
		}
		return d.renew(ctx, c, d.timeline.renewed.Load())
	})
}

// Renew is [Renew] for an open store.
func (s *Store) Renew(ctx context.Context) error {
	d := s.driver
	return retrying(ctx, d.withConn, func(ctx context.Context, c *conn) error {
		if err := d.renew(ctx, c, d.timeline.renewed.Load()); err != nil {
			return err
		}
		return d.verifyDatabase(ctx, c)
	})
}
