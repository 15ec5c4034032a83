package sqlite

import (
	"context"

	"queues/engine/store"
	"queues/engine/store/sqlite/internal/datafile"
)

var putRenewal = newStatement("renewal.put", `REPLACE INTO meta VALUES (?, ?)`)

// Renew records that the data may have been restored to an earlier state, as [Open] does for a backup. Message IDs then
// skip ahead, and archives record a gap.
func (s *Store) Renew(ctx context.Context) error {
	return s.Rewrite(ctx, func() error {
		return s.writer.update(maintainInBackground, func(t *tx) error {
			at := max(s.file.Renewed.Load()+1, int64(t.w.now()))
			key, value := datafile.RenewalRow(at)
			if err := t.session.exec(putRenewal, key, value); err != nil {
				return err
			}
			if err := t.Commit(&store.Changes{Calls: 1}); err != nil {
				return err
			}

			s.file.Renewed.Store(at)
			return nil
		})
	})
}
