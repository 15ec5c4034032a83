package sqlite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"

	"queues/engine"
	"queues/engine/base/system"
	"queues/engine/store"
	"queues/engine/store/sqlite/internal/datafile"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	// backupMinFreeBytes is the free disk space, in bytes, below which a backup is aborted.
	backupMinFreeBytes = 64 << 20
	// backupMaxWALGrowth is how much the WAL may grow beyond the size of the data while the
	// copy holds its snapshot.
	backupMaxWALGrowth = 1 << 30
)

// Copy is a completed backup: a self-contained SQLite database that can be read as a stream. It must be
// closed before the next backup can start.
type Copy struct {
	store *Store
	file  *os.File
	// Size is the length of the backup in bytes.
	Size int64
	// VerifyErr is the reason why the result of [Store.VerifiedBackup] cannot be restored, or nil.
	VerifyErr error
	close     func() error
}

// Read reads the next bytes of the backup file. It fails once the disk is full, so that the caller closes
// the backup and frees its space.
func (c *Copy) Read(p []byte) (int, error) {
	if c.store.diskFull.Load() {
		return 0, c.store.errNoSpaceForBackup(0)
	}
	return c.file.Read(p)
}

// Close discards the temporary backup file and frees its disk space.
func (c *Copy) Close() error { return c.close() }

// Backup copies a consistent snapshot of the running store, without the messages that were
// deleted or purged before the call. The file is in the data directory but
// already unlinked, so it cannot be left behind.
//
// It returns Overloaded while another backup is being created or read. It returns Unavailable if disk
// space runs out, the WAL grows too large or a data file is missing. It returns Closed if the store
// closes, and the context's error if ctx is done.
func (s *Store) Backup(ctx context.Context) (*Copy, error) {
	return s.inspectedBackup(ctx, func(string) error { return nil })
}

// VerifiedBackup is like [Store.Backup], but also checks the copy as a restore would. A copy that fails is returned with
// its VerifyErr, because it may be the only copy of the intact messages.
func (s *Store) VerifiedBackup(ctx context.Context) (*Copy, error) {
	var verifyErr error
	c, err := s.inspectedBackup(ctx, func(path string) error {
		verifyErr = datafile.CheckCopy(ctx, path, rowRules(nil))
		return ctx.Err()
	})
	if err != nil {
		return nil, err
	}

	c.VerifyErr = verifyErr
	return c, nil
}

// inspectedBackup takes a backup, and passes it to inspect while it still has a path. It fails if inspect does.
func (s *Store) inspectedBackup(ctx context.Context, inspect func(path string) error) (*Copy, error) {
	if err := s.Enter(ctx); err != nil {
		return nil, err
	}
	defer s.Leave()

	if !s.backingUp.CompareAndSwap(false, true) {
		return nil, &engine.Error{Code: engine.Overloaded, Text: "another backup is in progress: wait for it to finish and try again"}
	}

	c, err := s.backup(ctx, inspect)
	if err != nil {
		s.backingUp.Store(false)
		return nil, s.backupError(err)
	}
	return c, nil
}

func (s *Store) backup(ctx context.Context, inspect func(path string) error) (*Copy, error) {
	// A new connection would recreate a missing WAL and hide the loss from the next
	// start.
	if err := s.file.CheckFilesExist(); err != nil {
		return nil, err
	}
	if err := s.collectDeleted(ctx); err != nil {
		return nil, err
	}

	file, err := s.copyFile(ctx)
	if err != nil {
		return nil, err
	}
	if err := inspect(file.Name()); err != nil {
		return nil, errors.Join(err, discard(file))
	}
	if file, err = system.Unlink(file); err != nil {
		return nil, err
	}

	info, err := file.Stat()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}

	return &Copy{
		store: s,
		file:  file,
		Size:  info.Size(),
		close: sync.OnceValue(func() error {
			defer s.backingUp.Store(false)
			shrinkGradually(file, info.Size())
			return file.Close()
		}),
	}, nil
}

// shrinkGradually frees most of a file's space in steps. On a file system that is mounted with
// "discard", freeing a large file at once stalls commits. The number of steps is limited because the
// client waits for them. Errors are ignored, because closing the unlinked file frees the rest.
func shrinkGradually(file *os.File, size int64) {
	const maxSteps = 256
	step := max(system.MaxUnsyncedBytes, size/maxSteps)
	for size > step {
		size -= step
		truncateErr := file.Truncate(size)
		syncErr := file.Sync()
		if truncateErr != nil || syncErr != nil {
			return
		}
	}
}

// copyFile copies the database to a temporary file, and then checkpoints the WAL that accumulated during
// the copy.
func (s *Store) copyFile(ctx context.Context) (*os.File, error) {
	from, err := sqlitedb.Open(s.file.Path(), "query_only = ON", s.options.cacheSize(8),
		fmt.Sprintf("synchronous = %d", s.options.Sync.pragma()))
	if err != nil {
		return nil, err
	}

	size, err := s.checkSpaceForBackup(from)
	if err != nil {
		return nil, errors.Join(err, from.Close())
	}

	s.backupHoldsWAL.Store(true)
	defer s.backupHoldsWAL.Store(false)
	file, err := s.file.Copy(s.options.cacheSize(2), func() error { return s.checkCanContinue(ctx, size) })

	// The WAL has grown even if the copy failed, so it needs a checkpoint in both cases.
	checkpointErr := s.catchUpWAL(from)
	closeErr := from.Close()
	err = errors.Join(err, checkpointErr, closeErr)
	if err != nil && file != nil {
		err = errors.Join(err, discard(file))
	}
	return file, err
}

// discard closes and removes a copy.
func discard(file *os.File) error {
	closeErr := file.Close()
	return errors.Join(closeErr, os.Remove(file.Name()))
}

// checkCanContinue returns an error if a running backup of size bytes must be aborted, because it was canceled,
// disk space is low or the WAL has grown too large.
func (s *Store) checkCanContinue(ctx context.Context, size int64) error {
	if err := s.Enter(ctx); err != nil {
		return err // the context is done or the store is closing
	}
	s.Leave()

	if s.diskFull.Load() || !s.file.HasFreeSpace(backupMinFreeBytes) {
		return s.errNoSpaceForBackup(0)
	}
	if s.file.WALSize() > size+backupMaxWALGrowth {
		return &engine.Error{Code: engine.Unavailable, Text: "the backup was aborted because too much was written meanwhile: try again at a quieter time"}
	}
	return nil
}

// checkSpaceForBackup returns the number of bytes in use in the database, or an error if the disk has too
// little free space for a copy of them.
func (s *Store) checkSpaceForBackup(c *sqlitedb.Conn) (int64, error) {
	size, err := c.Int("SELECT (page_count - freelist_count) * page_size FROM pragma_page_count, pragma_freelist_count, pragma_page_size")
	if err != nil {
		return 0, err
	}
	need := size + s.file.WALSize() + backupMinFreeBytes
	if s.diskFull.Load() || !s.file.HasFreeSpace(need) {
		return 0, s.errNoSpaceForBackup(need)
	}
	return size, nil
}

// catchUpWAL checkpoints the WAL that built up during a backup. Otherwise the
// writer would do it all at once and block every caller. A failed sync is fatal
// here too.
func (s *Store) catchUpWAL(c *sqlitedb.Conn) error {
	err := c.Query("PRAGMA wal_checkpoint(PASSIVE)", nil)
	if err == nil {
		return nil
	}
	s.log.Warn("the WAL checkpoint after a backup failed", slog.Any("error", err))
	if sqlitedb.SeverityOf(err) != sqlitedb.Fatal {
		return nil
	}
	return s.writer.update(maintainInBackground, func(*tx) error { return &storageError{point: "checkpoint", err: err} })
}

// errNoSpaceForBackup returns the error for a backup that does not fit on the disk. need is the required
// space in bytes, or zero if unknown.
func (s *Store) errNoSpaceForBackup(need int64) error {
	text := "there is not enough disk space for a backup: free some space in the data directory's file system and try again"
	if need > 0 {
		text = fmt.Sprintf("there is not enough disk space for a backup: it temporarily needs %d MiB free in the data directory's file system", need>>20+1)
	}
	return &engine.Error{Code: engine.Unavailable, Text: text + s.ArchiveAdvice()}
}

// ArchiveAdvice returns the end of an error about a backup that lacks space, which names the largest archives. It is empty
// if there are none.
func (s *Store) ArchiveAdvice() string {
	const maxNamed = 5
	archives := s.Registry().Archives()
	if len(archives) == 0 {
		return ""
	}

	slices.SortFunc(archives, func(a, b *store.Entry) int {
		return cmp.Or(cmp.Compare(b.ArchiveSize(), a.ArchiveSize()), cmp.Compare(a.Name.Name, b.Name.Name))
	})
	var names []string
	for _, archive := range archives[:min(len(archives), maxNamed)] {
		names = append(names, fmt.Sprintf("%s (up to %s)", archive.Name.Name, archive.Tags[engine.TagArchiveSize]))
	}
	if len(archives) > maxNamed {
		names = append(names, fmt.Sprintf("and %d more", len(archives)-maxNamed))
	}
	return fmt.Sprintf(`; every backup contains the archives %s, which "queues update ARCHIVE --tag %s=SIZE" can shrink`, strings.Join(names, ", "), engine.TagArchiveSize)
}

// backupError converts the failure of a backup to an [engine.Error], and marks the store unhealthy if
// the cause is corruption. It returns context errors unchanged.
func (s *Store) backupError(err error) error {
	switch {
	case errors.As(err, new(*engine.Error)), errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return err
	case sqlitedb.IsDiskFull(err):
		return s.errNoSpaceForBackup(0)
	}

	s.markIfCorrupt(err)
	if datafile.IsCorrupt(err) {
		return &engine.Error{Code: engine.Unavailable, Text: "the data is corrupt and cannot be backed up", Err: err}
	}
	return &engine.Error{Code: engine.Unavailable, Text: "the backup failed", Err: err}
}

// Restore creates a store in o.Dir from the backup file at the path from, which it does not modify. It
// creates the directory if necessary, and fails if the directory already contains a store.
//
// On success the data is checked and synced. On failure nothing is left behind.
// The restored store is independent: receipts issued elsewhere after the backup
// do not work on it.
func Restore(ctx context.Context, from string, o Options) error {
	return datafile.Restore(ctx, from, o.directoryOptions())
}

// RestoreStream is like [Restore], but reads the backup from r. It rejects a truncated backup.
func RestoreStream(ctx context.Context, r io.Reader, o Options) error {
	return datafile.RestoreStream(ctx, r, o.directoryOptions())
}
