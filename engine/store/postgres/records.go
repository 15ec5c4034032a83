package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"queues/engine"
	"queues/engine/store"
)

const (
	getRecordSQL   = `select version, value from records where kind = $1 and key = $2`
	listRecordsSQL = `select key, version, value from records where kind = $1 and key > $2 order by key limit $3`

	// Each of these returns the new version, or no row on a version mismatch.
	insertRecordSQL = `insert into records values ($1, $2, nextval('number'), $3) on conflict do nothing returning version`
	updateRecordSQL = `update records set version = nextval('number'), value = $4 where kind = $1 and key = $2 and version = $3 returning version`
	deleteRecordSQL = `delete from records where kind = $1 and key = $2 and version = $3 returning 0`
	noRecordSQL     = `select 0 where not exists (select from records where kind = $1 and key = $2)`

	// $3 is the time of a test's clock, else null.
	leaseNow     = `coalesce($3, ` + databaseNow + ` + (select ahead from meta where one))`
	takeLeaseSQL = `insert into leases values ($1, $2, ` + leaseNow + ` + $4) on conflict (name) do update
		set holder = $2, until = excluded.until where leases.holder = $2 or leases.until <= excluded.until - $4`
	returnLeaseSQL = `delete from leases where name = $1 and holder = $2`
)

// Record returns the record with the given kind and key. A missing record has version zero.
func (r *reader) Record(kind, key string) (engine.Record, error) {
	record := engine.Record{Kind: kind, Key: key}
	r.each(getRecordSQL, []any{[]byte(kind), []byte(key)}, []any{&record.Version, &record.Value}, func() error { return nil })
	if err := r.sendVerified(); err != nil {
		return engine.Record{}, err
	}
	return record, nil
}

// Records returns up to p.Limit records of p.Kind whose keys follow p.After, ordered by key.
func (r *reader) Records(p engine.ListRecordsParams) (page []engine.Record, err error) {
	var key, value []byte
	var version int64
	r.each(listRecordsSQL, []any{[]byte(p.Kind), []byte(p.After), p.Limit}, []any{&key, &version, &value}, func() error {
		page = append(page, engine.Record{Kind: p.Kind, Key: string(key), Version: version, Value: value})
		return nil
	})
	if err := r.sendVerified(); err != nil {
		return nil, err
	}
	return page, nil
}

// PutRecord writes a record and returns it with its new version, or deletes the record if its value is
// nil. It returns RecordChanged unless r.Version matches the stored version. Other nodes are notified
// after the commit.
func (t *transaction) PutRecord(r engine.Record) (engine.Record, error) {
	sql := noRecordSQL
	args := []any{[]byte(r.Kind), []byte(r.Key)}
	switch {
	case r.Version != 0 && r.Value != nil:
		sql = updateRecordSQL
		args = append(args, r.Version, r.Value)
	case r.Version != 0:
		sql = deleteRecordSQL
		args = append(args, r.Version)
	case r.Value != nil:
		sql = insertRecordSQL
		args = append(args, r.Value)
	}

	found, err := t.row(sql, args, &r.Version)
	if err != nil {
		return r, err
	}
	if !found {
		return r, store.ErrRecordChanged(r)
	}

	t.write(stampKindSQL, []byte(r.Kind))
	t.about |= aboutRecords
	return r, nil
}

// Lease acquires or renews a named lock that expires after p.For, and reports whether p.Holder now holds
// it. If p.For is not positive, it releases the lock and notifies the other nodes.
func (d *driver) Lease(ctx context.Context, p engine.LeaseParams) (held bool, err error) {
	err = retrying(ctx, d.withConn, func(ctx context.Context, c *conn) error {
		var b pgx.Batch
		if p.For <= 0 {
			b.Queue(returnLeaseSQL, []byte(p.Name), []byte(p.Holder))
			defer d.node.notifier.add(aboutLeases, nil)
			return c.commit(ctx, &b)
		}

		var now *int64
		if d.options.Clock != nil {
			now = new(d.now())
		}
		b.Queue(takeLeaseSQL, []byte(p.Name), []byte(p.Holder), now, max(1, p.For.Milliseconds())).Exec(func(tag pgconn.CommandTag) error {
			held = tag.RowsAffected() == 1
			return nil
		})
		return c.commit(ctx, &b)
	})
	return held, err
}
