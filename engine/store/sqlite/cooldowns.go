package sqlite

import (
	"context"

	"queues/engine"
	"queues/engine/store"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

var forgetDeletedName = newStatement("name.forget", `DELETE FROM deleted_names WHERE account = ? AND region = ? AND name = ?`)

// EndCooldowns clears the waiting periods that follow a deletion or purge, for the queue names that chosen
// accepts. Those queues can then be recreated or purged immediately.
func (s *Store) EndCooldowns(ctx context.Context, chosen func(engine.QueueName) bool) error {
	return s.Rewrite(ctx, func() error {
		return s.writer.update(maintainInBackground, func(t *tx) error {
			if err := t.forgetDeletions(chosen); err != nil {
				return err
			}
			if err := t.forgetPurges(chosen); err != nil {
				return err
			}
			return t.Commit(&store.Changes{Calls: 1})
		})
	})
}

func (t *tx) forgetDeletions(chosen func(engine.QueueName) bool) error {
	var names []engine.QueueName
	err := t.w.conn.Query(exportNamesSQL, func(r sqlitedb.Row) error {
		if name := scanName(r); chosen(name) {
			names = append(names, name)
		}
		return nil
	})
	if err != nil {
		return &storageError{point: "names", err: err}
	}

	for _, name := range names {
		if err := t.session.exec(forgetDeletedName, name.Account, name.Region, name.Name); err != nil {
			return err
		}
	}
	return nil
}

func (t *tx) forgetPurges(chosen func(engine.QueueName) bool) error {
	for _, e := range t.w.store.Registry().All() {
		if !chosen(e.Name) {
			continue
		}

		stored, err := t.state(e.Number)
		if err != nil {
			return err
		}
		if state := stored.State; state != nil && state.Purged != 0 {
			state.Purged = 0
			state.Version++
			t.putState(e.Number, state)
		}
	}
	return nil
}
