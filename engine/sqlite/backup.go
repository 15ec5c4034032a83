package sqlite

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"

	"queues/engine"
	"queues/engine/sqlite/datafile"
	"queues/engine/sqlite/sqlitedb"
)

const (
	// backupSpare is how much room a copy leaves on the disk.
	backupSpare = 64 << 20
	// backupWAL is how much the WAL may grow beyond the size of the data while
	// the copy holds on to its view of it.
	backupWAL = 1 << 30
)

// Copy is a finished copy of a store, one whole database in one file. It must
// be closed; until then there can be no other.
type Copy struct {
	store *Store
	file  *os.File
	// Size is its length in bytes.
	Size  int64
	close func() error
}

// Read reads on. It fails when the store needs the room on the disk.
func (c *Copy) Read(p []byte) (int, error) {
	if c.store.scarce.Load() {
		return 0, errBackupRoom(0)
	}
	return c.file.Read(p)
}

// Close lets the copy go, and the room that it takes.
func (c *Copy) Close() error { return c.close() }

// Backup makes a consistent copy of the store as it is at one moment after the
// call, while it serves. The copy is a file in the data folder that has no name
// any more when Backup returns, so that nothing is left of it whatever happens.
//
// It returns Overloaded while another copy is made or read, Unavailable when
// there is no room for it, the WAL has grown too long meanwhile or a file of the
// data is gone, Closed when the store closes, and the context's error.
func (s *Store) Backup(ctx context.Context) (*Copy, error) {
	if err := s.enter(ctx); err != nil {
		return nil, err
	}
	defer s.calls.Done()
	if !s.copying.CompareAndSwap(false, true) {
		return nil, &engine.Error{Code: engine.Overloaded, Text: "a backup is being made: wait for it and try again"}
	}
	c, err := s.backup(ctx)
	if err != nil {
		s.copying.Store(false)
		return nil, s.translateBackup(err)
	}
	return c, nil
}

func (s *Store) backup(ctx context.Context) (*Copy, error) {
	// A connection to a WAL that is gone would make an empty one, and the next
	// start could not tell any more that one is missing.
	if err := s.file.Present(); err != nil {
		return nil, err
	}
	if err := s.roomForBackup(); err != nil {
		return nil, err
	}
	file, err := s.copyFile(ctx)
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &Copy{store: s, file: file, Size: info.Size(), close: sync.OnceValue(func() error {
		defer s.copying.Store(false)
		return file.Close()
	})}, nil
}

// copyFile copies the data file, and leaves the WAL short.
func (s *Store) copyFile(ctx context.Context) (*os.File, error) {
	from, err := sqlitedb.Open(s.file.Path(), "query_only = ON", s.o.cacheSize(8),
		fmt.Sprintf("synchronous = %d", s.o.Sync.pragma()))
	if err != nil {
		return nil, err
	}
	s.viewing.Store(true)
	defer s.viewing.Store(false)
	file, err := s.file.Copy(from, func(size int64) error { return s.mayGoOn(ctx, size) })
	err = errors.Join(err, s.catchUpWAL(from), from.Close())
	if err != nil && file != nil {
		err = errors.Join(err, file.Close())
	}
	return file, err
}

// mayGoOn asks whether a copy of so many bytes may go on.
func (s *Store) mayGoOn(ctx context.Context, size int64) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	s.mu.RLock()
	closing := s.closing
	s.mu.RUnlock()
	if closing {
		return errClosed()
	}
	if s.scarce.Load() || !s.file.HasRoom(backupSpare) {
		return errBackupRoom(0)
	}
	if s.file.WALSize() > size+backupWAL {
		return &engine.Error{Code: engine.Unavailable, Text: "the backup was given up because so much was written meanwhile: try again at a quieter time"}
	}
	return nil
}

// roomForBackup refuses a copy for which there is no room.
func (s *Store) roomForBackup() error {
	info, err := os.Stat(s.file.Path())
	if err != nil {
		return err
	}
	need := info.Size() + s.file.WALSize() + backupSpare
	if s.scarce.Load() || !s.file.HasRoom(need) {
		return errBackupRoom(need)
	}
	return nil
}

// catchUpWAL copies what has gathered in the WAL into the data file, beside the
// writer: else the writer would do it all at once, and everybody wait for it. A
// sync that fails in it is the end of the store, as it is in the writer.
func (s *Store) catchUpWAL(c *sqlitedb.Conn) error {
	err := c.Query("PRAGMA wal_checkpoint(PASSIVE)", nil)
	if err == nil {
		return nil
	}
	s.log.Warn("the log could not be worked off after a backup", slog.Any("error", err))
	if sqlitedb.SeverityOf(err) != sqlitedb.Fatal {
		return nil
	}
	return s.do(context.Background(), &request{name: "a backup", run: func(t *tx) error { return t.fail("checkpoint", err) }})
}

func errBackupRoom(need int64) error {
	text := "the disk has no room for a backup: free some space in the data folder's file system and try again"
	if need > 0 {
		text = fmt.Sprintf("the disk has no room for a backup: it needs %d MiB free in the data folder's file system while it is made", need>>20+1)
	}
	return &engine.Error{Code: engine.Unavailable, Text: text}
}

// translateBackup gives the domain error of a backup that failed.
func (s *Store) translateBackup(err error) error {
	switch {
	case errors.As(err, new(*engine.Error)), errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return err
	case sqlitedb.FullDisk(err):
		return errBackupRoom(0)
	}
	s.noteDamage(err)
	if datafile.Damaged(err) {
		return &engine.Error{Code: engine.Unavailable, Text: "there is no whole data to make a backup of", Err: err}
	}
	return &engine.Error{Code: engine.Unavailable, Text: "the backup failed", Err: err}
}

// Restore makes the store of a data folder out of a copy. The folder is made
// when it is not there; one that has data is refused. The copy is not changed.
//
// What is put in place has been checked whole and is on disk; when Restore
// fails, nothing is, and what it has made is removed again. The store opens as one
// of its own from then on: what was given out elsewhere since the copy was made
// cannot act on what happens in it.
func Restore(ctx context.Context, from string, o Options) error {
	return datafile.Restore(ctx, from, o.folder())
}

// RestoreStream is [Restore] for a copy that is read from r. It refuses a truncated one.
func RestoreStream(ctx context.Context, r io.Reader, o Options) error {
	return datafile.RestoreStream(ctx, r, o.folder())
}
