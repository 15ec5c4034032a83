package sqlite

import (
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mattn/go-sqlite3"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
	"queues/engine/store/sqlite/sqlitetest"
)

// TestFailedFsyncIsFatal checks that no call succeeds once the state on disk is
// unknown.
func TestFailedFsyncIsFatal(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	told := make(chan error, 1)
	f := open(t, withFaults(fs), func(o *Options) { o.OnFatal = func(err error) { told <- err } })
	q := f.create("q")
	f.send(q, 1)

	fs.arm("commit", sqlite3.Error{Code: sqlite3.ErrIoErr, ExtendedCode: sqlite3.ErrIoErrFsync})
	_, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, "")})
	wantCode(t, "the send", err, engine.OutcomeUnknown)
	if err := <-told; err == nil {
		t.Error("OnFatal was called with nil, want the sync error")
	}

	fs.arm("", nil)
	wantCode(t, "Health", f.Health(t.Context()), engine.Unavailable)
	_, err = f.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1})
	wantCode(t, "Receive", err, engine.Unavailable)
	_, err = f.FindQueue(t.Context(), q.Name)
	wantCode(t, "FindQueue", err, engine.Unavailable)
}

// TestFailedFsyncLeavesTheWAL checks that neither the writer nor Close
// checkpoints a failed store.
func TestFailedFsyncLeavesTheWAL(t *testing.T) {
	t.Parallel()
	body := sqlitetest.Incompressible(100 << 10)
	// About 1000 WAL pages, where a checkpoint starts.
	for n := 30; n < 46; n += sized(1, 3) {
		fs := &faults{}
		f := &fixture{t: t, clock: newTestClock()}
		f.o = Options{Dir: sqlitetest.Dir(t), Clock: f.clock, Sync: Off, Fault: fs.inject}
		f.open()
		q := f.create("q")
		for range n {
			if _, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, body)}); err != nil {
				t.Fatal(err)
			}
		}

		fs.arm("commit", sqlite3.Error{Code: sqlite3.ErrIoErr, ExtendedCode: sqlite3.ErrIoErrFsync})
		_, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, body)})
		wantCode(t, "the send", err, engine.OutcomeUnknown)
		before := walBytes(t, f)
		if err := f.Close(); err != nil {
			t.Errorf("Close: %v", err)
		}

		// Checkpoints before the failure are fine.
		points := fs.since("commit")
		if len(points) == 0 {
			t.Fatalf("after %d sends no commit failed", n)
		}
		if slices.Contains(points, "checkpoint") || slices.Contains(points, "copy") {
			t.Errorf("after %d sends and a failed sync the WAL was copied", n)
		}
		if after := walBytes(t, f); after != before {
			t.Errorf("after %d sends, a failed sync and closing the WAL has %d bytes, had %d", n, after, before)
		}
	}
}

func TestCommitWithUnknownOutcome(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	f := open(t, withFaults(fs))
	q := f.create("q")
	fs.arm("commit", sqlite3.Error{Code: sqlite3.ErrIoErr, ExtendedCode: sqlite3.ErrIoErrSHMSize})
	_, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, "")})
	wantCode(t, "the send", err, engine.OutcomeUnknown)
	fs.arm("", nil)
	f.send(q, 1)
}

// TestFullDisk checks that a full disk rejects new data but allows deletions,
// and that the store recovers when there is space again.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	f := open(t, withFaults(fs))
	q := f.create("q")
	other := f.create("other")
	f.send(other, 5)
	f.send(q, 2)
	got := f.receive(q, 2)

	full := sqlite3.Error{Code: sqlite3.ErrFull}
	fs.mu.Lock()
	fs.at = "commit"
	fs.err = full
	// The reserve provides space after the first failure.
	fs.stop = func(point string) {
		if point == "rollback" || point == "copying" || f.writer.reserve.held {
			return
		}
		fs.arm("", nil)
	}
	fs.mu.Unlock()

	f.ack(q, got[0])
	_, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, "")})
	wantCode(t, "a send", err, engine.Unavailable)
	_, err = f.CreateQueue(t.Context(), engine.CreateQueueParams{Name: name("new")})
	wantCode(t, "a creation", err, engine.Unavailable)
	wantCode(t, "Health", f.Health(t.Context()), engine.Unavailable)

	f.ack(q, got[1])
	if err := errors.Join(
		f.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: q.ID}),
		f.DeleteQueue(t.Context(), engine.DeleteQueueParams{Queue: other.ID}),
	); err != nil {
		t.Errorf("a purge and a deletion: %v", err)
	}
	f.sweep()

	f.clock.advance(2 * reserveRetry * time.Millisecond)
	f.counts(q) // the writer looks for room after each transaction
	f.send(q, 1)
	if c := f.counts(q); c.Visible != 1 || c.InFlight != 0 {
		t.Errorf("counts are %+v, want 1 visible", c)
	}
}

// TestFullDiskOutsideWALAppend runs out of space elsewhere than in a WAL append.
// The store must still treat the disk as full and use its reserve for
// deletions.
func TestFullDiskOutsideWALAppend(t *testing.T) {
	t.Parallel()
	full := sqlite3.Error{Code: sqlite3.ErrFull}
	for point, err := range map[string]sqlite3.Error{
		"copy":    full,
		"copying": full,
		// The index of a WAL that has grown long.
		"commit": {Code: sqlite3.ErrIoErr, ExtendedCode: sqlite3.ErrIoErrSHMSize, SystemErrno: syscall.ENOSPC},
	} {
		t.Run(point, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				fs := &faults{}
				f := open(t, withFaults(fs))
				q := f.create("q")
				f.send(q, 1)
				got := f.receive(q, 1)

				fs.arm(point, err)
				_ = f.fillWAL(q) // it may end before the checkpoint does
				synctest.Wait()
				fs.arm("", nil)

				_, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, "")})
				wantCode(t, "a send", err, engine.Unavailable)
				wantCode(t, "Health", f.Health(t.Context()), engine.Unavailable)
				f.ack(q, got...)
			})
		})
	}
}

// The error says that another program has locked the data file.
func TestLockedDataFile(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	f := open(t, withFaults(fs))
	q := f.create("q")
	fs.arm("begin", sqlite3.Error{Code: sqlite3.ErrBusy})
	_, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, "b")})
	fs.arm("", nil)
	if engine.ErrorCode(err) != engine.Unavailable || !strings.Contains(err.Error(), "another program has locked the data file") {
		t.Errorf("got %v, want Unavailable and what to do about the lock", err)
	}
}

// A stop does not wait for a program that has locked the data file.
func TestShutdownDoesNotWaitForExternalLock(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q")
	other, err := sqlitedb.Open(f.path(), "busy_timeout = 10000")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	if err := other.Exec("BEGIN IMMEDIATE"); err != nil {
		t.Fatal(err)
	}

	f.BeginShutdown()
	_, err = f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, "")})
	wantCode(t, "a send", err, engine.Unavailable)
	if got, want := f.number("PRAGMA busy_timeout"), shutdownLockWait.Milliseconds(); got != want {
		t.Errorf("transactions wait %d ms for the lock, want %d", got, want)
	}

	if err := other.Exec("ROLLBACK"); err != nil {
		t.Fatal(err)
	}
	f.send(q, 1)
}

func TestEditOnAFullDisk(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	f := open(t, withFaults(fs))
	q := f.create("q")
	f.send(q, 2)
	held := f.receive(q, 2)
	record, err := f.PutRecord(t.Context(), engine.Record{Kind: "task", Key: "k", Value: []byte("v")})
	if err != nil {
		t.Fatal(err)
	}

	p := engine.EditParams{
		Queue:    q.ID,
		InFlight: true,
		Record:   &record,
		Edits: []engine.Edit{
			{Sequence: held[0].Sequence, Op: engine.EditRemove}, {Sequence: held[1].Sequence, Op: engine.EditMove, Target: q.ID},
		},
	}
	for _, point := range []string{"commit", "reserve"} {
		fs.arm(point, syscall.ENOSPC)
		_, err = f.Edit(t.Context(), p)
		wantCode(t, "a move", err, engine.Unavailable)
	}

	p.Edits[1].Op = engine.EditRelease
	if _, err := f.Edit(t.Context(), p); err != nil {
		t.Fatal(err)
	}
	if c := f.counts(q); c.Visible != 1 || c.InFlight != 0 {
		t.Errorf("Counts returned %+v, want one visible message", c)
	}
}

// A paused consumer must be able to resume, and drain the disk.
func TestRecordsOnAFullDisk(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	f := open(t, withFaults(fs))
	record, err := f.PutRecord(t.Context(), engine.Record{Kind: "consumer", Key: "old", Value: []byte("paused")})
	if err != nil {
		t.Fatal(err)
	}
	for _, point := range []string{"commit", "reserve"} {
		fs.arm(point, syscall.ENOSPC)
		_, err = f.PutRecord(t.Context(), engine.Record{Kind: "consumer", Key: "new", Value: []byte("paused")})
		wantCode(t, "a new record", err, engine.Unavailable)
	}
	record.Value = []byte("running")
	if _, err := f.PutRecord(t.Context(), record); err != nil {
		t.Errorf("PutRecord of an existing record on a full disk: %v", err)
	}
}

// TestTotalsOnAFullDisk counts on, but spends none of the reserve on minutes.
func TestTotalsOnAFullDisk(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	f := open(t, withFaults(fs))
	q := f.create("q")
	f.send(q, 1)
	held := f.receive(q, 1)
	for _, point := range []string{"commit", "reserve"} {
		fs.arm(point, syscall.ENOSPC)
		_, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, "")})
		wantCode(t, "a send", err, engine.Unavailable)
	}
	f.clock.advance(time.Minute)
	f.ack(q, held...)
	if s, rows := f.stats(q), f.rows("minutes"); s.Totals.Sent != 1 || s.Totals.Deleted != 1 || s.Bytes != 0 || rows != 0 {
		t.Errorf("Stats returned %+v and %d rows of minutes; want one sent, one deleted and no row", s, rows)
	}
}
