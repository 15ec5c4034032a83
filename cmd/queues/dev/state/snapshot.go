package state

import (
	"context"
	"errors"
	"net/http"

	"queues/engine"
	"queues/engine/store/sqlite"
	"queues/engine/upstream"
	"queues/gateway/admin/apitypes"
	"queues/gateway/admin/testbench"
)

// Save takes an in-memory snapshot of the current state, replacing any snapshot with the same name.
func (s *State) Save(ctx context.Context, name string) (testbench.Snapshot, error) {
	saved, err := s.catalog.put(name, func() (*sqlite.Snapshot, error) { return s.Embedded.Snapshot(ctx) })
	if errors.Is(err, sqlite.ErrSnapshotSize) {
		err = &apitypes.Error{Status: http.StatusRequestEntityTooLarge, Code: "too_large", Message: "Nothing was saved: " + err.Error() + "."}
	}
	return saved, err
}

// Restore replaces the current state with the named snapshot, then applies the configuration file as at
// startup.
func (s *State) Restore(ctx context.Context, name string) (testbench.Snapshot, error) {
	snap, err := s.catalog.get(name)
	if err != nil {
		return testbench.Snapshot{}, err
	}
	s.changeMu.Lock()
	defer s.changeMu.Unlock()
	ctx, cancel := engine.Detach(ctx)
	defer cancel()
	defer s.wake()
	replace := func(store engine.Store) (gone []engine.QueueID, err error) {
		before, err := store.Stats(ctx, engine.StatsParams{})
		if err != nil {
			return nil, err
		}
		restored := *snap
		if restored.Records, err = upstream.KeepCurrent(ctx, store, snap.Records); err != nil {
			return nil, err
		}
		if err := s.Encrypted.Replace(ctx, func() error { return s.Embedded.Replace(ctx, &restored) }); err != nil {
			return nil, err
		}
		for _, q := range before.Queues {
			gone = append(gone, q.Queue.ID)
		}
		return gone, nil
	}
	err = s.Topics.Suspend(ctx, func() error {
		return s.Subscriptions.Suspend(ctx, func() error { return s.Recent.Rewrite(replace) })
	})
	if err == nil && s.File != nil {
		err = s.applyFile()
	}
	return describe(name, snap), err
}
