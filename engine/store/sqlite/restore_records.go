package sqlite

import (
	"context"
	"errors"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// takeNumberSQL takes the writer's nextNumber.
const takeNumberSQL = `UPDATE queue_state SET epoch = epoch + 1 WHERE number = 0 RETURNING epoch - 1`

// onRestore runs [Options].OnRestore in one transaction. It does not open a store: a commit
// would store the current time, and the next start would skip its ExpiryGrace.
func (o *Options) onRestore(ctx context.Context, c *sqlitedb.Conn) error {
	if o.OnRestore == nil {
		return nil
	}
	if err := c.Exec("BEGIN"); err != nil {
		return err
	}
	if err := o.OnRestore(ctx, copyRecords{c}); err != nil {
		return errors.Join(err, c.Exec("ROLLBACK"))
	}
	return c.Exec("COMMIT")
}

// copyRecords are the records of a copy. Nobody else writes them, so it checks no versions.
type copyRecords struct{ conn *sqlitedb.Conn }

func (s copyRecords) Record(_ context.Context, kind, key string) (engine.Record, error) {
	found := engine.Record{Kind: kind, Key: key}
	err := s.conn.Query(getRecordSQL, func(r sqlitedb.Row) error {
		found = scanRecord(kind, r)
		return nil
	}, kind, key)
	return found, err
}

func (s copyRecords) Records(_ context.Context, p engine.ListRecordsParams) (page []engine.Record, err error) {
	err = s.conn.Query(listRecordsSQL, func(r sqlitedb.Row) error {
		page = append(page, scanRecord(p.Kind, r))
		return nil
	}, p.Kind, p.After, int64(max(1, p.Limit)))
	return page, err
}

func (s copyRecords) PutRecord(_ context.Context, r engine.Record) (_ engine.Record, err error) {
	if r.Value == nil {
		r.Version = 0
		return r, s.conn.Query(removeRecordSQL, nil, r.Kind, r.Key)
	}
	r.Version, err = s.conn.Int(takeNumberSQL)
	if err != nil {
		return engine.Record{}, err
	}
	return r, s.conn.Query(putRecordSQL, nil, r.Kind, r.Key, r.Version, r.Value)
}
