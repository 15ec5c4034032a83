//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"

	"queues/integration/torture/wire"
)

// databaseDiskBytes is room for a primary, its standby and a copy, each with the WAL that it
// keeps. The image takes only what is written.
const databaseDiskBytes = 6 << 30

// newDatabaseDisk makes a disk in a temporary directory that PostgreSQL's user may enter.
func newDatabaseDisk(ctx context.Context) (*disk, error) {
	dir, err := os.MkdirTemp("", "queues-torture-disk-")
	if err != nil {
		return nil, err
	}

	if err := os.Chmod(dir, 0o711); err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}

	// The image outlasts every cut, so a sync need not reach this machine's own disk.
	d, err := newDisk(ctx, dir, databaseDiskBytes, "nobarrier", "noinit_itable")
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return d, nil
}

func isPublish(action string) bool { return strings.HasPrefix(action, "Publish") }

// cutPower kills the nodes and the database just after an acknowledged publish, discards unsynced writes,
// and restarts everything.
func (t *clusterTrial) cutPower(ctx context.Context) error {
	if !t.watch(ctx, recoveryLimit, func(action string, _ *wire.Response) bool { return isPublish(action) }) {
		return errors.New("no publish was acknowledged")
	}

	// All stop before any dies, so none can react to the end of another.
	for _, n := range t.nodes {
		if err := n.Signal(syscall.SIGSTOP); err != nil {
			return err
		}
	}
	err := t.primary.Kill()
	for _, n := range t.nodes {
		n.Kill()
	}
	if err := errors.Join(err, t.disk.cutPower(ctx)); err != nil {
		return err
	}

	err = t.primary.Start(ctx)
	for _, n := range t.nodes {
		err = errors.Join(err, t.startNode(n))
	}
	return err
}

// fillDisk keeps the disk full until a database write fails, usually a write to a table.
func (t *clusterTrial) fillDisk(ctx context.Context) error {
	return t.keepDiskFull(ctx, "No space left on device", func() {})
}

// fillDiskAndWAL also uses up the WAL's spare files, so that PostgreSQL panics.
func (t *clusterTrial) fillDiskAndWAL(ctx context.Context) error {
	return t.keepDiskFull(ctx, "PANIC:", func() {
		const switchWAL = "select pg_logical_emit_message(false, 'torture', ''), pg_switch_wal() from generate_series(1, 8)"
		_ = t.primary.Exec(ctx, switchWAL) // it is meant to fail
	})
}

// keepDiskFull fills the disk and calls provoke repeatedly, until the database logs logText and publishes
// are rejected. It then frees the space, and restarts the database if necessary.
func (t *clusterTrial) keepDiskFull(ctx context.Context, logText string, provoke func()) error {
	filler, err := startDiskFiller(ctx, t.disk.dir, t.Seed)
	if err != nil {
		return err
	}

	logged := len(t.primary.Log())
	filler.mode.Store(takesAll)
	felt := eventually(ctx, func() bool {
		provoke()
		return strings.Contains(t.primary.Log()[logged:], logText) && t.refusedPublishes.Load() >= minCallsPerNode
	})
	t.sleepDuringFault()

	if err := errors.Join(filler.end(), os.Remove(filler.file.Name()), t.disk.sync()); err != nil {
		return err
	}
	if !felt {
		return fmt.Errorf("%d publishes were rejected, want %d and %q in the database's log", t.refusedPublishes.Load(), minCallsPerNode, logText)
	}

	if t.primary.Await(ctx, "select true") == nil {
		return nil
	}
	// PostgreSQL gives up if its recovery from a panic finds no room either.
	return errors.Join(t.primary.Kill(), t.primary.Start(ctx))
}
