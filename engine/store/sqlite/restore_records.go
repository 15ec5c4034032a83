package sqlite

import (
	"context"
	"errors"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// takeNumberSQL increments and returns the counter from which record versions are assigned.
const takeNumberSQL = `UPDATE counters SET last_number = last_number + 1 RETURNING last_number`

// onRestore lets the [Options].OnRestore callback, if set, edit the records of a restored backup in one
// transaction. It does not open a store, because a store's commit would save the current time, and the
// next start would then expire messages without waiting for ExpiryGrace.
func (o *Options) onRestore(ctx context.Context, c *sqlitedb.Conn) error {
	if o.OnRestore == nil {
		return nil
	}
	if err := c.Exec("BEGIN"); err != nil {
		return err
	}
	if err := o.OnRestore(ctx, backupRecords{newSession(c)}); err != nil {
		return errors.Join(err, c.Exec("ROLLBACK"))
	}
	return c.Exec("COMMIT")
}

// backupRecords implements [engine.RecordStore] on a backup that is being restored. It does not check
// versions, because there is no concurrent writer.
type backupRecords struct{ session *session }

func (b backupRecords) Record(_ context.Context, kind, key string) (engine.Record, error) {
	return reader{session: b.session}.Record(kind, key)
}

func (b backupRecords) Records(_ context.Context, p engine.ListRecordsParams) ([]engine.Record, error) {
	p.Limit = max(1, p.Limit)
	return reader{session: b.session}.Records(p)
}

func (b backupRecords) PutRecord(_ context.Context, r engine.Record) (_ engine.Record, err error) {
	r.Version = 0
	if r.Value != nil {
		if r.Version, err = b.session.conn.Int(takeNumberSQL); err != nil {
			return engine.Record{}, err
		}
	}
	return r, rowWriter{b.session}.putRecord(r)
}
