package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"queues/engine"
)

// Each record kind has a stamp: a record of a reserved kind whose version changes with
// every PutRecord. Polling the records themselves would miss one that was created and
// deleted between two polls, although this node may have read it.
const (
	stampKindSQL  = `insert into records values ('\x00', $1, nextval('number'), '') on conflict (kind, key) do update set version = excluded.version`
	listStampsSQL = `select key, version from records where kind = '\x00'`
)

// notifyEngine wakes the engine's listeners on a channel, if the store has an engine.
func (d *driver) notifyEngine(t engine.Channel) {
	if w := d.options.Wakeups; w != nil {
		w.Notify(t)
	}
}

// followRecords polls the database for record kinds that changed since the last poll, and wakes the
// engine's listeners for each. A notification from another node only triggers the poll early, so a lost
// notification causes a delay of one second.
func (h *heartbeat) followRecords(ctx context.Context, c *conn) error {
	var kind []byte
	var version int64
	stamps := map[string]int64{}
	// pgx reports a failed query again when the rows are read.
	rows, _ := c.Query(ctx, listStampsSQL)
	if _, err := pgx.ForEachRow(rows, []any{&kind, &version}, func() error {
		stamps[string(kind)] = version
		return nil
	}); err != nil {
		return err
	}

	// Check both, because a restored database may have lost a stamp.
	for _, kinds := range []map[string]int64{stamps, h.stamps} {
		for kind := range kinds {
			if stamps[kind] != h.stamps[kind] {
				h.driver.notifyEngine(engine.RecordsOf(kind))
			}
		}
	}
	h.stamps = stamps
	return nil
}
