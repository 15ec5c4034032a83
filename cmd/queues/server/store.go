package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"queues/engine"
	"queues/engine/store/postgres"
	"queues/engine/store/sqlite"
	"queues/gateway/admin"
)

// ExpiryGrace suspends expiry after a start that finds the stored time far behind, in
// case the system clock is wrong.
const ExpiryGrace = 10 * time.Minute

// databaseWait is how long startup waits for a database that may be starting or failing
// over.
const databaseWait = time.Minute

// store is what the server needs of either store.
type store interface {
	engine.Store
	Status() engine.StoreStatus
	// Busy reports whether a call with this many body bytes would be refused now.
	Busy(bytes int64) bool
}

// validateStore checks the storage flags.
func (c Config) validateStore() error {
	if !c.Database.Given() {
		return errors.Join(
			require(has(syncModes, c.Sync), "--sync: %q is not a mode: use full, normal or off", c.Sync),
			require(!IsDatabaseURL(c.Data), "--data: that is a database, not a folder: name it with --store"),
			require(c.Database.StoreSchema == "", "--store-schema: there is no database: name one with --store"))
	}
	return errors.Join(c.Database.Check("--store"),
		require(c.Data == "", "--data: with --store all data is in the database: leave out --data and QUEUES_DATA; \"queues move\" takes a folder there"),
		require(c.Sync == "", "--sync: with --store the database controls durability, through synchronous_commit and its standbys: leave out --sync and QUEUES_SYNC"))
}

// openStore opens the store and returns the Wakeups that it reports commits to.
// Afterwards the configuration holds the store's clock.
func (a *App) openStore(ctx context.Context) (*engine.Wakeups, error) {
	if !a.config.Database.Given() {
		wakeups := engine.NewWakeups(a.config.Clock)
		return wakeups, a.openFolder(wakeups.Report)
	}
	// The store needs the wakeups, and they need its clock, but only once a receive waits.
	var later struct{ engine.Clock }
	wakeups := engine.NewWakeups(&later)
	s, err := a.openDatabase(ctx, wakeups)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", a.config.Database, err)
	}
	a.store, a.nodes = s, s.Nodes
	a.config.Clock, later.Clock = s.Clock(), s.Clock()
	return wakeups, nil
}

func (a *App) openFolder(report engine.ReportFunc) error {
	c := &a.config
	if c.Data == "" {
		removeLeftovers(os.TempDir(), time.Now())
		dir, err := os.MkdirTemp("", temporaryPrefix)
		if err != nil {
			return fmt.Errorf("no temporary folder can be made: give one with --data: %w", err)
		}
		a.temporary, c.Data = dir, dir
	}
	s, err := sqlite.Open(context.Background(), sqlite.Options{
		Dir: c.Data, Clock: c.Clock, Report: report, OnCommit: a.onCommit(), Log: a.log, OnFatal: a.onFatal,
		Sync: syncModes[c.Sync], ExpiryGrace: ExpiryGrace, Fault: c.Fault, CacheBytes: here().pages(),
	})
	if err != nil {
		return err
	}
	a.store = s
	return nil
}

func (a *App) openDatabase(ctx context.Context, wakeups *engine.Wakeups) (*postgres.Store, error) {
	o := a.config.Database.Options(a.log)
	o.Clock, o.NoListen, o.ExpiryGrace = a.config.Clock, a.config.NoListen, ExpiryGrace
	o.Wakeups, o.Version = wakeups, Version()
	o.Report, o.OnCommit, o.OnFatal = wakeups.Report, a.onCommit(), a.onFatal
	o.CacheBytes = 2 * here().pages() // what SQLite would have
	for begun, told := time.Now(), false; ; told = true {
		s, err := postgres.Open(ctx, o)
		if err == nil || engine.ErrorCode(err) != engine.Unavailable || time.Since(begun) > databaseWait {
			return s, err
		}
		if !told {
			a.log.LogAttrs(ctx, slog.LevelWarn, "waiting for the database", slog.String("store", a.place()),
				slog.String("at_most", databaseWait.String()), slog.Any("error", err))
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(500 * time.Millisecond):
		}
	}
}

func (a *App) onFatal(err error) {
	select {
	case a.fatal <- err:
	default:
	}
}

// drain runs at the start of shutdown. It ends all waiting for messages and for other
// programs' locks on the data.
func (a *App) drain() {
	if a.faults != nil {
		a.faults.Forget(engine.QueueName{}) // ends injected latency
	}
	if embedded, ok := a.store.(*sqlite.Store); ok {
		embedded.Hurry()
	}
	a.engine.Drain()
}

// backup makes a copy of the store for the admin port.
func (a *App) backup(ctx context.Context) (admin.Copy, error) {
	embedded, ok := a.store.(*sqlite.Store)
	if !ok {
		return admin.Copy{}, ErrNoCopies
	}
	c, err := embedded.Backup(ctx)
	if err != nil {
		return admin.Copy{}, err
	}
	return admin.Copy{ReadCloser: c, Size: c.Size}, nil
}

// place describes the data's location for display.
func (a *App) place() string {
	if a.config.Database.Given() {
		return a.config.Database.String()
	}
	if path, err := filepath.Abs(a.config.Data); err == nil {
		return path
	}
	return a.config.Data
}
