package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"queues/engine"
)

// recordsDigestSQL changes with every record of a kind, since versions never come back.
// The highest version would not do: transactions commit in another order than they draw.
const recordsDigestSQL = `select count(*) || '/' || coalesce(sum(version), 0) from record where kind = $1`

// tellEngine passes on news of other nodes.
func (s *Store) tellEngine(t engine.Topic) {
	if w := s.o.Wakeups; w != nil {
		w.Tell(t)
	}
}

// followRecords tells of the watched kinds of records that have changed since the last
// look. A bulletin only hurries it, so one that is lost costs a second.
func (h *heart) followRecords(ctx context.Context) error {
	w := h.store.o.Wakeups
	if w == nil {
		return nil
	}
	kinds := w.WatchedKinds()
	if len(kinds) == 0 {
		return nil
	}
	return h.store.with(ctx, func(ctx context.Context, c *conn) error {
		var b pgx.Batch
		for _, kind := range kinds {
			b.Queue(recordsDigestSQL, []byte(kind)).QueryRow(func(row pgx.Row) error {
				var digest string
				if err := row.Scan(&digest); err != nil || digest == h.digests[kind] {
					return err
				}
				h.digests[kind] = digest
				w.Tell(engine.RecordsOf(kind))
				return nil
			})
		}
		return c.SendBatch(ctx, &b).Close()
	})
}
