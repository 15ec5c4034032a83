package sqlite

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"

	"queues/engine"
)

// openWithoutPreallocation opens a store as on a file system that needs a separate reserve file.
func openWithoutPreallocation(t *testing.T, mode SyncMode) (*fixture, *faults) {
	t.Helper()
	fs := &faults{}
	fs.arm("reserve", errors.ErrUnsupported)
	fs.stop = func(point string) {
		if point == "reserve" {
			fs.arm("", nil) // allocating the file succeeds
		}
	}
	f := open(t, withFaults(fs), func(o *Options) { o.Sync = mode })
	fs.stop = nil
	return f, fs
}

func TestSyncOffDoesNotFillReserveFile(t *testing.T) {
	t.Parallel()
	f, _ := openWithoutPreallocation(t, Off)
	f.send(f.create("q"), 1)

	if got, err := sizeOf(filepath.Join(f.o.Dir, reserveName)); err != nil || got != 1 {
		t.Errorf("the reserve has %d bytes (%v), want 1", got, err)
	}
}

// TestSeparateReserveFile uses a separate reserve file, as on systems without
// preallocation. It is emptied when the disk is full, and refilled later.
func TestSeparateReserveFile(t *testing.T) {
	t.Parallel()
	f, fs := openWithoutPreallocation(t, Normal)

	wantReserve := func(want int64) {
		t.Helper()
		if got, err := sizeOf(filepath.Join(f.o.Dir, reserveName)); err != nil || got != want {
			t.Errorf("the reserve has %d bytes (%v), want %d", got, err, want)
		}
	}

	wantReserve(16 << 20)
	q := f.create("q")
	f.send(q, 2)
	got := f.receive(q, 2)

	fs.arm("commit", syscall.ENOSPC)
	if _, err := f.Acknowledge(t.Context(), engine.AcknowledgeParams{Queue: q.ID, Refs: []engine.Ref{got[0].Ref}}); err == nil {
		t.Error("Acknowledge succeeded although its commit found the disk full, want an error")
	}
	wantReserve(0)

	fs.arm("", nil)
	f.ack(q, got...)
	_, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, "")})
	wantCode(t, "a send", err, engine.Unavailable)

	f.clock.advance(2 * reserveRetry * time.Millisecond)
	f.counts(q) // the writer looks for room after each transaction
	f.send(q, 1)
	wantReserve(16 << 20)

	// Opened where files can have such blocks, the store has its room there.
	if runtime.GOOS == "linux" {
		f.reopen()
		wantReserve(-1)
	}
}

// TestWALIsKept reopens a store, killed or not, and finds its data. The frames
// of a kept WAL are ignored, and a WAL that was not kept is no loss.
func TestWALIsKept(t *testing.T) {
	t.Parallel()
	f := open(t, func(o *Options) { o.Sync = Full })
	q := f.create("q")
	f.send(q, 10)
	f.ack(q, f.receive(q, 3)...)

	f.finish()
	if size, err := sizeOf(filepath.Join(f.o.Dir, reserveName)); err != nil || size <= 0 {
		t.Errorf("the WAL was not kept: %d bytes, %v", size, err)
	}

	execOn(t, f.o.Dir, "INSERT INTO meta VALUES ('later', x'01')")
	f.open()
	if f.number("SELECT count(*) FROM meta WHERE key = 'later'") != 1 {
		t.Error("a row inserted while the store was closed is missing, want the kept WAL not to undo it")
	}

	killed := f.o
	killed.Dir = copyData(t, f.o.Dir) // nothing was written to the WAL yet
	note, err := os.ReadFile(filepath.Join(f.o.Dir, LockName))
	if err := errors.Join(err, os.WriteFile(filepath.Join(killed.Dir, LockName), note, 0o600)); err != nil {
		t.Fatal(err)
	}
	s, err := Open(t.Context(), killed)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Errorf("Close: %v", err)
	}

	f.finish()
	remove(t, filepath.Join(f.o.Dir, reserveName))
	f.open()
	if got := f.counts(q).Visible; got != 7 {
		t.Errorf("%d messages are left, want 7", got)
	}
}
