package postgres

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"queues/engine"
)

const (
	getRecordSQL   = `select version, value from record where kind = $1 and key = $2`
	listRecordsSQL = `select key, version, value from record where kind = $1 and key > $2 order by key limit $3`

	// Each of these returns the new version, or no row on a version mismatch.
	insertRecordSQL = `insert into record values ($1, $2, nextval('number'), $3) on conflict do nothing returning version`
	updateRecordSQL = `update record set version = nextval('number'), value = $4 where kind = $1 and key = $2 and version = $3 returning version`
	deleteRecordSQL = `delete from record where kind = $1 and key = $2 and version = $3 returning 0`
	noRecordSQL     = `select 0 where not exists (select from record where kind = $1 and key = $2)`

	// $3 is the time of a test's clock, else null.
	leaseNow     = `coalesce($3, ` + databaseNow + ` + (select ahead from meta where one))`
	takeLeaseSQL = `insert into lease values ($1, $2, ` + leaseNow + ` + $4) on conflict (name) do update
		set holder = $2, until = excluded.until where lease.holder = $2 or lease.until <= excluded.until - $4`
	returnLeaseSQL = `delete from lease where name = $1 and holder = $2`
)

// Record returns one record, with version zero if it is absent.
func (s *Store) Record(ctx context.Context, kind, key string) (engine.Record, error) {
	return ask(ctx, s, func(ctx context.Context, c *conn) (engine.Record, error) {
		r := engine.Record{Kind: kind, Key: key}
		err := c.QueryRow(ctx, getRecordSQL, []byte(kind), []byte(key)).Scan(&r.Version, &r.Value)
		if errors.Is(err, pgx.ErrNoRows) {
			return r, nil
		}
		return r, err
	})
}

// Records returns one page of the records of a kind.
func (s *Store) Records(ctx context.Context, p engine.ListRecordsParams) ([]engine.Record, error) {
	return ask(ctx, s, func(ctx context.Context, c *conn) ([]engine.Record, error) {
		rows, _ := c.Query(ctx, listRecordsSQL, []byte(p.Kind), []byte(p.After), max(1, p.Limit)) // the rows have the error too
		return pgx.AppendRows([]engine.Record(nil), rows, func(row pgx.CollectableRow) (r engine.Record, err error) {
			var key []byte
			err = row.Scan(&key, &r.Version, &r.Value)
			r.Kind = p.Kind
			r.Key = string(key)
			return r, err
		})
	})
}

// PutRecord stores or removes a record that still has the version given.
func (s *Store) PutRecord(ctx context.Context, r engine.Record) (engine.Record, error) {
	if r.Kind == dataKeyKind {
		if err := s.needUpgrade(ctx, "encryption"); err != nil {
			return engine.Record{}, err
		}
	}
	return ask(ctx, s, func(ctx context.Context, c *conn) (stored engine.Record, err error) {
		if _, err := c.Exec(ctx, "begin"); err != nil {
			return stored, err
		}
		if stored, err = putRecord(ctx, c, r); err != nil {
			return stored, err
		}
		var b pgx.Batch
		b.Queue(stampKindSQL, []byte(r.Kind))
		b.Queue("commit")
		defer s.node.news.add(aboutRecords, nil)
		return stored, c.commit(ctx, &b)
	})
}

// putRecord is [Store.PutRecord] within the open transaction of c.
func putRecord(ctx context.Context, c *conn, r engine.Record) (engine.Record, error) {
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
	err := c.QueryRow(ctx, sql, args...).Scan(&r.Version)
	if errors.Is(err, pgx.ErrNoRows) {
		err = &engine.Error{Code: engine.RecordChanged, Text: "the record " + r.Kind + "/" + r.Key + " was changed by somebody else; read it again"}
	}
	return r, err
}

// Lease acquires, renews or releases a lease.
func (s *Store) Lease(ctx context.Context, p engine.LeaseParams) (bool, error) {
	return ask(ctx, s, func(ctx context.Context, c *conn) (held bool, err error) {
		var b pgx.Batch
		if p.For <= 0 {
			b.Queue(returnLeaseSQL, []byte(p.Name), []byte(p.Holder))
			defer s.node.news.add(aboutLeases, nil)
			return false, c.commit(ctx, &b)
		}
		var now *int64
		if s.o.Clock != nil {
			now = new(s.now())
		}
		b.Queue(takeLeaseSQL, []byte(p.Name), []byte(p.Holder), now, max(1, p.For.Milliseconds())).Exec(func(tag pgconn.CommandTag) error {
			held = tag.RowsAffected() == 1
			return nil
		})
		err = c.commit(ctx, &b)
		return held, err
	})
}
