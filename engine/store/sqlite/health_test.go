package sqlite

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/mattn/go-sqlite3"

	"queues/engine"
	"queues/engine/base/polltest"
	"queues/engine/store/sqlite/sqlitetest"
)

func TestStatusReportsFailedWritesUntilOneSucceeds(t *testing.T) {
	t.Parallel()
	for name, failure := range map[string]sqlite3.Error{
		"WriteError": {Code: sqlite3.ErrIoErr, ExtendedCode: sqlite3.ErrIoErrWrite},
		"ReadOnly":   {Code: sqlite3.ErrReadonly},
		"Locked":     {Code: sqlite3.ErrBusy},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fs := &faults{}
			f := open(t, withFaults(fs))
			q := f.create("q")

			fs.arm("commit", failure)
			_, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, "")})
			wantCode(t, "the send", err, engine.Unavailable)

			fs.arm("", nil)
			f.receive(q, 1)
			wantCode(t, "the status after an empty receive", f.Status().Err, engine.Unavailable)

			f.send(q, 1)
			if err := f.Status().Err; err != nil {
				t.Errorf("Status().Err = %v after a successful send, want nil", err)
			}
		})
	}
}

// TestHealthOfLostData checks that Health reports lost data.
func TestHealthOfLostData(t *testing.T) {
	t.Parallel()
	t.Run("Removed", func(t *testing.T) {
		t.Parallel()
		f := &fixture{t: t, clock: newTestClock()}
		f.o = Options{Dir: sqlitetest.Dir(t), Clock: f.clock, Sync: Off}
		f.open()
		q := f.create("q")
		f.send(q, 1)
		if err := f.Health(t.Context()); err != nil {
			t.Fatalf("Health: %v", err)
		}

		remove(t, f.path())
		wantCode(t, "Health", f.Health(t.Context()), engine.Unavailable)
		if got := f.receive(q, 1); len(got) != 1 {
			t.Errorf("received %d messages, want what can still be saved", len(got))
		}

		overwrite(t, f.path(), 0, []byte("another"))
		wantCode(t, "Health", f.Health(t.Context()), engine.Unavailable)
		if err := f.Close(); err != nil {
			t.Errorf("Close: %v", err)
		}
	})

	t.Run("WALRemoved", func(t *testing.T) {
		t.Parallel()
		f := open(t)
		q := f.create("q")
		f.send(q, 3)
		if err := f.Health(t.Context()); err != nil {
			t.Fatalf("Health: %v", err)
		}

		remove(t, f.path()+"-wal")
		wantCode(t, "Health", f.Health(t.Context()), engine.Unavailable)
		overwrite(t, f.path()+"-wal", 0, []byte("another"))
		wantCode(t, "Health", f.Health(t.Context()), engine.Unavailable)

		remove(t, f.path()+"-wal")
		f.reopen() // as the advice says
		if c := f.counts(q); c.Visible != 3 {
			t.Errorf("%d messages are left, want 3", c.Visible)
		}
		if err := f.Health(t.Context()); err != nil {
			t.Errorf("Health after reopening: %v", err)
		}
	})

	t.Run("LockRemoved", func(t *testing.T) {
		t.Parallel()
		f := open(t)
		remove(t, filepath.Join(f.o.Dir, LockName))
		wantCode(t, "Health", f.Health(t.Context()), engine.Unavailable)
		overwrite(t, filepath.Join(f.o.Dir, LockName), 0, nil)
		wantCode(t, "Health", f.Health(t.Context()), engine.Unavailable)
		f.reopen()
		if err := f.Health(t.Context()); err != nil {
			t.Errorf("Health after reopening: %v", err)
		}
	})

	t.Run("Damaged", func(t *testing.T) {
		t.Parallel()
		fs := &faults{}
		f := open(t, withFaults(fs))
		q := f.create("q")
		f.sendAll(q, engine.Message{Body: "stored"})

		fs.arm("commit", sqlite3.Error{Code: sqlite3.ErrCorrupt})
		_, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, "")})
		wantCode(t, "the send", err, engine.Unavailable)
		fs.arm("", nil)

		// Consumers can still drain the queue, but a new message might be lost.
		_, err = f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, "")})
		wantCode(t, "a later send", err, engine.Unavailable)
		f.ack(q, f.wantReceiveUpTo(q, 10, time.Minute, "stored")...)

		err = f.Health(t.Context())
		wantCode(t, "Health", err, engine.Unavailable)
		if !strings.Contains(err.Error(), adviceDrain) || !f.Status().Corrupt {
			t.Errorf("Health = %v and Status().Corrupt = %t, want the advice %q and true", err, f.Status().Corrupt, adviceDrain)
		}
	})
}

func TestStatusReportsCheckpointsWhileTheyFail(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	f := open(t, withFaults(fs))
	q := f.create("q")

	fs.arm("copying", sqlite3.Error{Code: sqlite3.ErrIoErr, ExtendedCode: sqlite3.ErrIoErrWrite})
	f.sendPages(q, walPages+100)
	polltest.Until(t, "Status reports the failed checkpoint", func() bool {
		f.counts(q)
		return f.Status().Err != nil
	})

	// No new page is needed for the next attempt.
	fs.arm("", nil)
	polltest.Until(t, "Status reports that the disk has recovered", func() bool {
		f.clock.advance(checkpointRetryMS * time.Millisecond)
		f.counts(q)
		return f.Status().Err == nil
	})
}
