package datafile

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"queues/engine/store/sqlite/internal/sqlitedb"
)

// options returns options that accept any rows.
func options(dir string) Options {
	return Options{
		Dir:       dir,
		Synced:    true,
		Log:       slog.New(slog.DiscardHandler),
		Now:       func() time.Time { return time.UnixMilli(1_772_600_767_089) },
		Configure: func(c *sqlitedb.Conn) error { return c.Exec("PRAGMA wal_autocheckpoint = 0") },
		Rules: Rules{
			AtStartup: func(context.Context, *sqlitedb.Conn) error { return nil },
			All:       func(context.Context, *sqlitedb.Conn) error { return nil },
		},
	}
}

// tryOpen opens a data file as a store does.
func tryOpen(o Options) (*File, error) {
	folder, err := Lock(o)
	if err != nil {
		return nil, err
	}
	f, err := folder.Open()
	if err == nil {
		err = f.MarkInUse()
	}
	if err != nil {
		return nil, folder.ReleaseAfterError(err)
	}
	return f, nil
}

// open opens a data file. The test must close it.
func open(t *testing.T, o Options) *File {
	t.Helper()
	f, err := tryOpen(o)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// killedStore returns the directory of a process killed after some transactions.
func killedStore(t *testing.T, transactions int) (dir string) {
	t.Helper()
	f := open(t, options(t.TempDir()))
	for i := range transactions {
		if err := f.Conn.Exec(fmt.Sprintf("INSERT INTO meta VALUES ('%d', randomblob(5000))", i)); err != nil {
			t.Fatal(err)
		}
	}

	dir = t.TempDir()
	for _, name := range []string{DataName, DataName + "-wal", LockName} {
		data, err := os.ReadFile(filepath.Join(f.dir.options.Dir, name))
		if err := errors.Join(err, os.WriteFile(filepath.Join(dir, name), data, 0o600)); err != nil {
			t.Fatal(err)
		}
	}

	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	return dir
}

// TestOpenCanBeRetriedOnFullDisk opens a crashed directory on a full disk. The retry must cope with
// the files left by the first attempt.
func TestOpenCanBeRetriedOnFullDisk(t *testing.T) {
	t.Parallel()
	o := options(killedStore(t, 3))
	configure := o.Configure
	full := true
	o.Configure = func(c *sqlitedb.Conn) error {
		if full {
			return syscall.ENOSPC
		}
		return configure(c)
	}

	folder, err := Lock(o)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := folder.Open(); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("Open on a full disk: %v; want ENOSPC", err)
	}

	full = false
	f, err := folder.Open()
	if err != nil {
		t.Fatal(folder.ReleaseAfterError(err))
	}
	if n, err := f.Conn.Int("SELECT count(*) FROM meta WHERE key <> 'secret'"); err != nil || n != 3 {
		t.Errorf("the table meta has %d rows, %v, want 3", n, err)
	}
	if err := f.Close(); err != nil {
		t.Errorf("Close: %v", err)
	}
}

// TestFailedSync checks that a failed sync is classified as such.
func TestFailedSync(t *testing.T) {
	t.Parallel()
	f := open(t, options(t.TempDir()))
	if err := f.Sync(); err != nil {
		t.Errorf("Sync: %v", err)
	}
	if err := f.Close(); err != nil {
		t.Errorf("Close: %v", err)
	}
	if err := f.Sync(); sqlitedb.SeverityOf(err) != sqlitedb.Fatal || !errors.Is(err, fs.ErrClosed) && !errors.Is(err, syscall.EBADF) {
		t.Errorf("Sync of a closed file = %v, want a fatal ErrClosed or EBADF", err)
	}
}

func TestFreeReserveKeepsWAL(t *testing.T) {
	t.Parallel()
	dir := killedStore(t, 1)
	path := filepath.Join(dir, DataName)
	if err := os.Link(path+"-wal", filepath.Join(dir, reserveName)); err != nil {
		t.Fatal(err)
	}
	(&Directory{options: options(dir)}).FreeReserve()
	if size, err := sizeOf(path + "-wal"); err != nil || size <= 0 {
		t.Errorf("after FreeReserve the WAL has %d bytes, %v; want it kept", size, err)
	}
}
