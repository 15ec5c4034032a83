package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"queues/cmd/queues/backup"
	"queues/engine/store/sqlite"
)

// validateBackups checks the flags of scheduled backups.
func (c Config) validateBackups() error {
	switch {
	case c.Backups == "":
		return require(c.BackupInterval == nil && c.BackupKeep == nil, "--backup-interval and --backup-keep require --backups, the directory to back up to")
	case c.Database.Given():
		return fmt.Errorf("remove --backups and QUEUES_BACKUPS: %w", ErrNoBackups)
	}
	return errors.Join(
		require(c.Data != "", "--backups requires --data, because temporary data is discarded on exit"),
		require(*c.BackupInterval >= time.Second, "--backup-interval must be at least 1s, but got %s", c.BackupInterval),
		require(*c.BackupKeep >= 1, "--backup-keep must be at least 1, but got %d", *c.BackupKeep))
}

// checkBackups checks the directory of --backups for a dry run. A real start does not depend on it.
func (c Config) checkBackups() error {
	if c.Backups == "" {
		return nil
	}
	_, err := os.ReadDir(c.Backups)
	return require(err == nil, "--backups: create or mount the directory: %w", err)
}

// newBackups returns the backup schedule, or nil without --backups.
func (s *Server) newBackups() *backup.Schedule {
	c := &s.config
	store, isFile := s.store.(*sqlite.Store)
	if c.Backups == "" || !isFile {
		return nil
	}

	return &backup.Schedule{
		Dir:      c.Backups,
		DataDir:  c.Data,
		Interval: *c.BackupInterval,
		Keep:     *c.BackupKeep,
		Log:      s.log,
		Series:   backup.Series(store.Secret(), store.Location()),
		Snapshot: func(ctx context.Context) (io.ReadCloser, int64, error) {
			made, err := s.backup(ctx)
			if err != nil {
				return nil, 0, err
			}
			return made, made.Size, nil
		},
		SpaceAdvice: store.ArchiveAdvice,
	}
}

// startBackups runs the backup schedule, if any, until stop is called.
func (s *Server) startBackups(ctx context.Context) (stop func()) {
	if s.backups == nil {
		return func() {}
	}

	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.backups.Run(ctx)
	}()

	return func() {
		cancel()
		select {
		case <-done:
		case <-time.After(2 * time.Second): // an unresponsive backup disk must not block the shutdown
		}
	}
}
