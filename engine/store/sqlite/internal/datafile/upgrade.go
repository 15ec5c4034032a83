package datafile

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
	"queues/engine/system"
)

// Legacy reads data of a schema before 10. An upgrade copies such data into a new file.
type Legacy struct {
	// Count returns about how many messages the data has, without reading them.
	Count func(*sqlitedb.Conn) (int64, error)
	// Copy fills all tables but meta. It returns the value for [File].Renewed.
	Copy func(context.Context, LegacyCopy) (renewed int64, err error)
}

// LegacyCopy is the task of [Legacy].Copy.
type LegacyCopy struct {
	// From is read-only. To has empty tables and is in a transaction.
	From, To *sqlitedb.Conn
	// Renewed is what the old data has of its last renewal: a message id, or zero.
	Renewed int64
	// Copied counts the messages, for the log.
	Copied *atomic.Int64
}

const (
	// messageGrowth is how many bytes a message may need beyond what it had: for longer keys
	// in the new file, and for the sorts of the check.
	messageGrowth = 128
	// upgradeSpare leaves room for the new file's reserve and its WAL.
	upgradeSpare = 32 << 20
	// upgradeCache bounds both the new file's pages in memory and the sorts.
	upgradeCache = "cache_size = -16384"
	// progressPause is the time between two reports in the log.
	progressPause = 5 * time.Second
)

// upgrade copies one legacy database into a new file.
type upgrade struct {
	folder *Folder
	// from is the old file, with this version. to is the new one, under its temporary name.
	from, to string
	version  int64
	// need is how many bytes must be free.
	need int64
	// These are for the log: the name of the step, and how many of the messages are copied.
	running          atomic.Pointer[string]
	copied, messages atomic.Int64
}

type upgradeStep struct {
	name string
	run  func(context.Context) error
}

func (f *Folder) newUpgrade(path string, version int64) *upgrade {
	return &upgrade{folder: f, from: path, to: filepath.Join(filepath.Dir(path), upgradeName), version: version}
}

// upgrade replaces legacy data by a new file. Until the last step the folder has the old
// data, and both the old program and another attempt can use it.
func (f *File) upgrade(ctx context.Context) error {
	if !isLegacy(f.folder.version) {
		return nil
	}
	u := f.folder.newUpgrade(f.path, f.folder.version)
	err := u.run(ctx, []upgradeStep{
		{"measure", u.measure},
		{"check_old", u.checkOld},
		{"checkpoint", f.retireWAL},
		{"copy", u.copy},
		{"check_new", u.checkNew},
		{"sync", u.sync},
		{"replace", u.keepAndReplace},
	})
	if err != nil {
		return explainUpgrade(f.path, err)
	}
	// No commit may go to the new file while a power cut could bring back the old one.
	return system.SyncFolder(filepath.Dir(f.path))
}

// upgradeCopy replaces a staged copy by a new file if it has legacy data.
func (f *Folder) upgradeCopy(ctx context.Context, path string) error {
	c, err := sqlitedb.OpenAs(sqlitedb.ToReadAlone, path)
	if err != nil {
		return err
	}
	version, err := identify(c)
	if err := errors.Join(err, c.Close()); err != nil || !isLegacy(version) {
		return err
	}
	// The restore checks the result, and it needs no old file: there is the backup.
	u := f.newUpgrade(path, version)
	return u.run(ctx, []upgradeStep{
		{"measure", u.measure},
		{"check_old", u.checkOld},
		{"copy", u.copy},
		{"sync", u.sync},
		{"replace", func(context.Context) error { return system.Rename(u.to, u.from) }},
	})
}

// run does the steps, and leaves no temporary file.
func (u *upgrade) run(ctx context.Context, steps []upgradeStep) (err error) {
	dir := filepath.Dir(u.to)
	// The data file may be a link into another folder, which nothing else cleans.
	clean := func() error { return removeMatching(dir, upgradeName+"*") }
	if err := errors.Join(clean(), sqlitedb.SetTempFolder(dir)); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, clean(), sqlitedb.SetTempFolder("")) }()

	log := u.folder.o.Log
	log.Info("upgrading the data", slog.String("file", u.from), slog.Int64("schema", u.version))
	u.running.Store(&steps[0].name)
	defer u.logProgress()()
	for _, step := range steps {
		u.running.Store(&step.name)
		if err := u.do(ctx, step); err != nil {
			return err
		}
	}
	log.Info("the data is upgraded", slog.Int64("messages", u.copied.Load()))
	return nil
}

func (u *upgrade) do(ctx context.Context, step upgradeStep) error {
	err := errors.Join(u.folder.fault("upgrade:"+step.name), ctx.Err())
	if err == nil {
		err = step.run(ctx)
	}
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		u.folder.o.Log.Info("the upgrade is stopped, and the data is as it was")
		return unusable("the upgrade of the data was stopped, and nothing is lost", ctx.Err())
	case sqlitedb.FullDisk(err):
		// Without its cause: the caller would give up the reserve, and try again in vain.
		return u.errRoom("the disk became full")
	}
	return err
}

// logProgress reports in real time until stop is called.
func (u *upgrade) logProgress() (stop func()) {
	ticker := time.NewTicker(progressPause) //nolint:forbidigo // the operator waits in real time
	stopped := make(chan struct{})
	var reporter sync.WaitGroup
	reporter.Go(func() {
		for {
			select {
			case <-stopped:
				return
			case <-ticker.C:
				u.folder.o.Log.Info("still upgrading the data", slog.String("step", *u.running.Load()),
					slog.Int64("copied", u.copied.Load()), slog.Int64("messages", u.messages.Load()))
			}
		}
	})
	return func() {
		ticker.Stop()
		close(stopped)
		reporter.Wait()
	}
}

func (u *upgrade) errRoom(finding string) error {
	return unusable(fmt.Sprintf("upgrading the data needs about %d MiB free in %s, and %s. Nothing is lost: "+
		"make room, or drain the queues with the previous version, and try again", u.need>>20+1, filepath.Dir(u.to), finding), nil)
}

// explainUpgrade returns the domain's error for an upgrade that failed.
func explainUpgrade(path string, err error) error {
	if errors.As(err, new(*engine.Error)) {
		return err
	}
	text := "the data in " + path + " could not be upgraded, and is left as it was for the previous version"
	if Damaged(err) {
		return corrupt(text+": it is damaged", err)
	}
	return unusable(text, err)
}
