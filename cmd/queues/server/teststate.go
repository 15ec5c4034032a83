package server

import (
	"context"
	"errors"
	"os"

	"queues/cmd/queues/internal/teststate"
	"queues/engine"
	"queues/engine/store/sqlite"
)

// startSnapshot is the name that the file of --snapshot gets.
const startSnapshot = "start"

// openTestState prepares resets and snapshots, and restores the file of --snapshot.
func (a *App) openTestState(ctx context.Context, wakeups *engine.Wakeups) error {
	if !a.config.TestBench {
		return nil
	}
	embedded, _ := a.store.(*sqlite.Store)
	a.testState = &teststate.State{History: a.history, Embedded: embedded, Wakeups: wakeups, Consumers: a.consumers, Subscriptions: a.subscriptions}
	a.testState.Encrypted = a.encrypted
	if a.config.Snapshot == "" {
		return nil
	}
	if a.temporary == "" {
		return errors.New("a snapshot would replace all data: leave out --data and --store")
	}
	file, err := os.Open(a.config.Snapshot)
	if err != nil {
		return err
	}
	if _, err = a.testState.Import(ctx, startSnapshot, file); err == nil {
		_, err = a.testState.Restore(ctx, startSnapshot)
	}
	return errors.Join(err, file.Close())
}
