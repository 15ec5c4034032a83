package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"queues/engine"
)

// Each kind of records has a stamp: a record under a kind that no feature can have, whose
// version changes with every PutRecord. The records themselves would not show one that has
// come and gone between two looks, though this node may have read it.
const (
	stampKindSQL  = `insert into record values ('\x00', $1, nextval('number'), '') on conflict (kind, key) do update set version = excluded.version`
	listStampsSQL = `select key, version from record where kind = '\x00'`
)

// tellEngine passes on news of other nodes.
func (s *Store) tellEngine(t engine.Topic) {
	if w := s.o.Wakeups; w != nil {
		w.Tell(t)
	}
}

// followRecords tells of the kinds of records that have changed since the last look. A
// bulletin only hurries it, so one that is lost costs a second.
func (h *heart) followRecords(ctx context.Context, c *conn) error {
	var kind []byte
	var version int64
	stamps := map[string]int64{}
	rows, _ := c.Query(ctx, listStampsSQL) // the rows have the error too
	if _, err := pgx.ForEachRow(rows, []any{&kind, &version}, func() error { stamps[string(kind)] = version; return nil }); err != nil {
		return err
	}
	// Both, since a database that was set back may have lost a stamp.
	for _, kinds := range []map[string]int64{stamps, h.stamps} {
		for kind := range kinds {
			if stamps[kind] != h.stamps[kind] {
				h.store.tellEngine(engine.RecordsOf(kind))
			}
		}
	}
	h.stamps = stamps
	return nil
}
