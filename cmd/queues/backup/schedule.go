package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"queues/engine"
	"queues/engine/base/realtime"
	"queues/engine/base/system"
	"queues/engine/monitor"
	"queues/engine/store/sqlite"
)

const (
	lockName = ".queues-backup.lock"
	// workName is the subdirectory that holds a backup until it is verified.
	workName = ".queues-backup.work"
	// The wait after a failure doubles from firstRetry to lastRetry, because an attempt may copy all the data.
	firstRetry = 10 * time.Second
	lastRetry  = 15 * time.Minute
	// maxStall is how long an unresponsive backup disk may keep the snapshot on the data disk.
	maxStall = time.Minute
)

// Schedule takes backups at a fixed interval. It measures the interval with the monotonic clock, and uses the
// wall clock only to find the age of the newest backup at startup.
type Schedule struct {
	// Dir is never created, because a missing directory may be a disk that is not mounted.
	Dir     string
	DataDir string
	// Series is the result of [Series].
	Series   string
	Interval time.Duration
	// Keep is the number of backups to keep, at least 1.
	Keep int
	// Snapshot returns a copy of the data and its size in bytes. Close may be called repeatedly and concurrently.
	Snapshot func(context.Context) (io.ReadCloser, int64, error)
	// SpaceAdvice, if not nil, returns the end of an error about a lack of space.
	SpaceAdvice func() string
	Log         *slog.Logger

	// mu is never held during I/O. Only Run writes the fields below, so it reads them without mu.
	mu     sync.Mutex
	status monitor.BackupStatus
	// since is when the newest backup began, or else when Run began.
	since time.Time
}

// Status returns the state of the schedule without accessing a disk. It is zero if s is nil.
func (s *Schedule) Status() monitor.BackupStatus {
	if s == nil {
		return monitor.BackupStatus{}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	status := s.status
	status.Interval = s.Interval
	status.Overdue = !s.since.IsZero() && time.Since(s.since) > 2*s.Interval
	return status
}

func (s *Schedule) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

// Run takes backups until ctx is done, and retries failures.
func (s *Schedule) Run(ctx context.Context) {
	s.update(func() { s.since = time.Now() })
	for {
		start := time.Now()
		wait, err := s.attempt(ctx) // wait is valid even after an error
		if wait == 0 {
			wait = min(firstRetry<<min(s.status.Failures, 10), lastRetry, s.Interval)
		}
		wait = max(wait, time.Since(start)) // slow backups must not run back to back

		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			s.update(func() { s.status.Failures, s.status.Err = 0, nil })
		case engine.ErrorCode(err) != engine.Overloaded: // waiting for "queues backup create" is not a failure
			if system.IsDiskFull(err) {
				err = fmt.Errorf("%w; free some space in %s, or lower --backup-keep%s", err, s.Dir, s.spaceAdvice())
			}
			s.update(func() { s.status.Failures, s.status.Err = s.status.Failures+1, err })
			s.Log.Error("a scheduled backup failed", slog.Any("error", err), slog.Duration("again_in", wait))
		}

		if !realtime.Sleep(ctx, wait) {
			return
		}
	}
}

// attempt takes a backup, unless it finds a recent one from before a restart. It returns the time until the
// next backup is due, or zero if one is still due.
func (s *Schedule) attempt(ctx context.Context) (wait time.Duration, err error) {
	start := time.Now()
	unlock, err := s.lock()
	if err != nil {
		return 0, err
	}
	work := filepath.Join(s.Dir, workName)
	defer func() {
		removeErr := os.RemoveAll(work)
		unlockErr := unlock()
		err = errors.Join(err, removeErr, unlockErr)
	}()

	files, err := List(s.Dir)
	if err != nil {
		return 0, err
	}

	if err := os.RemoveAll(work); err != nil {
		return 0, err
	}
	if err := os.Mkdir(work, 0o700); err != nil {
		return 0, err
	}
	if err := system.Restrict(work); err != nil {
		return 0, err
	}

	// Free space, unlike a device number, also reveals file systems that share a pool.
	free, isKnown := system.FreeSpace(s.Dir)
	dataFree, _ := system.FreeSpace(s.DataDir)
	s.update(func() { s.status.SharesDisk = isKnown && max(free-dataFree, dataFree-free) < 4<<20 })

	// An empty file, which claimAndRename can leave, must not take the place of a backup.
	series := slices.DeleteFunc(slices.Clone(files), func(f File) bool { return f.series != s.Series || f.size == 0 })
	if len(series) > 0 && s.status.Newest.IsZero() {
		// If every start took a backup, a restart loop would replace the whole series within minutes.
		age := start.Sub(series[0].taken)
		s.update(func() { s.status.Newest, s.since = series[0].taken, start.Add(-max(age, 0)) })
		if age >= 0 && age < s.Interval { // a negative age means that the clock was set back
			return s.Interval - age, nil
		}
	}

	var cleanupErr error
	if len(series) > 0 && series[0].taken.After(s.status.Newest) {
		cleanupErr = fmt.Errorf("no old backup was deleted, because another server with a snapshot of this data wrote %s; give each server its own --backups directory", series[0].Path)
		series = nil
	}

	// This frees space on a full disk after Keep was lowered. A failure must not prevent the backup.
	series, pruneErr := prune(series, s.Keep)
	path, err := s.add(ctx, files, work, start)
	if err != nil {
		return 0, err
	}

	s.update(func() { s.status.Newest, s.since = start.Truncate(time.Second), start })
	s.Log.Info("a backup is verified", slog.String("file", path), slog.Duration("took", time.Since(start).Round(time.Millisecond)))
	_, err = prune(series, s.Keep-1)
	return max(s.Interval-time.Since(start), 1), errors.Join(cleanupErr, pruneErr, err)
}

// lock takes an exclusive lock on the directory. The operating system releases it if the process is killed.
func (s *Schedule) lock() (unlock func() error, err error) {
	file, err := os.OpenFile(filepath.Join(s.Dir, lockName), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("check that the directory %s exists, is mounted and is writable by the server: %w", s.Dir, err)
	}
	if err := system.TryLock(file); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot lock %s; another process may be writing a backup to it: %w", s.Dir, err), file.Close())
	}
	return func() error {
		unlockErr := system.Unlock(file)
		closeErr := file.Close()
		return errors.Join(unlockErr, closeErr)
	}, nil
}

// add writes a backup to the directory work, verifies it, and installs it after the existing files.
func (s *Schedule) add(ctx context.Context, files []File, work string, now time.Time) (path string, err error) {
	// "queues backup restore" rejects this name, and so does the verification.
	partial, err := os.CreateTemp(work, sqlite.PartialCopy)
	if err != nil {
		return "", err
	}
	writeErr := s.write(ctx, partial)
	closeErr := partial.Close()
	if err := errors.Join(writeErr, closeErr); err != nil {
		return "", err
	}

	complete := filepath.Join(work, "unverified.db")
	if err := system.Rename(partial.Name(), complete); err != nil {
		return "", err
	}
	err = sqlite.CheckFile(ctx, complete)
	corrupt, isUsable := errors.AsType[*engine.CorruptMessagesError](err)
	if isUsable && len(corrupt.Messages) > 0 { // a queue with corrupt settings has a notice
		s.Log.Warn(`the backup has corrupt messages; "queues backup verify" lists them`, slog.Int("messages", len(corrupt.Messages)))
	}
	if err != nil && !isUsable {
		return "", fmt.Errorf(`the backup failed its verification and was discarded; if this repeats, let consumers drain the queues, `+
			`stop the server, and run "queues backup verify" on its data directory: %w`, err)
	}

	number := int64(1)
	if len(files) > 0 {
		number += files[0].number
	}
	path = filepath.Join(s.Dir, fmt.Sprintf("queues-%s-%06d-%s.db", s.Series, number, now.UTC().Format(timeLayout)))
	return path, Install(complete, path)
}

// write copies a snapshot of the data to file and syncs it.
func (s *Schedule) write(ctx context.Context, file *os.File) error {
	snapshot, size, err := s.Snapshot(ctx)
	if err != nil {
		return err
	}
	release := func() { _ = snapshot.Close() } // it was only read
	defer release()

	stall := time.AfterFunc(maxStall, release)
	defer stall.Stop()

	if err := s.protectDataDisk(size); err != nil {
		return err
	}

	w := system.NewSyncingWriter(file)
	for left := size; left > 0 && ctx.Err() == nil; left -= system.MaxUnsyncedBytes {
		if _, err := io.CopyN(w, snapshot, min(left, system.MaxUnsyncedBytes)); err != nil {
			return fmt.Errorf("cannot copy the data to %s: %w", s.Dir, err)
		}
		stall.Reset(maxStall)
	}

	return errors.Join(ctx.Err(), file.Sync())
}

// protectDataDisk returns an error if the backups are on the data's disk and, with size more bytes, would use
// more space than they leave free.
func (s *Schedule) protectDataDisk(size int64) error {
	if !s.status.SharesDisk {
		return nil
	}

	files, err := List(s.Dir)
	if err != nil {
		return err
	}

	used := size
	for _, f := range files {
		used += f.size
	}

	if free, _ := system.FreeSpace(s.Dir); used > free-size {
		return fmt.Errorf("%s is on the data's disk, and another backup would leave too little space for messages; "+
			"use another disk, delete old backups, or lower --backup-keep%s", s.Dir, s.spaceAdvice())
	}
	return nil
}

func (s *Schedule) spaceAdvice() string {
	if s.SpaceAdvice == nil {
		return ""
	}
	return s.SpaceAdvice()
}

// prune removes all but the first keep files, and returns those.
func prune(files []File, keep int) (kept []File, err error) {
	keep = min(keep, len(files))
	for _, f := range files[keep:] {
		err = errors.Join(err, os.Remove(f.Path))
	}
	return files[:keep], err
}
