package sqlite

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/sqlite/sqlitetest"
)

// backup makes a copy of the store in a file.
func (f *fixture) backup() (path string) {
	f.t.Helper()
	c, err := f.Backup(f.t.Context())
	if err != nil {
		f.t.Fatalf("Backup: %v", err)
	}

	path = filepath.Join(f.t.TempDir(), "copy.db")
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		f.t.Fatal(err)
	}

	n, err := io.Copy(file, c)
	if err := errors.Join(err, file.Close(), c.Close()); err != nil {
		f.t.Fatal(err)
	}
	if n != c.Size {
		f.t.Errorf("read %d bytes from the backup, want its Size of %d", n, c.Size)
	}
	return path
}

// restored restores a copy into a new directory and opens it.
func restored(t *testing.T, path string, clock *testClock) *fixture {
	t.Helper()
	o := Options{Dir: filepath.Join(t.TempDir(), "restored"), Clock: clock, Sync: Off}
	if err := Restore(t.Context(), path, o); err != nil {
		t.Fatalf("Restore: %v", err)
	}
	f := &fixture{t: t, clock: clock, o: o}
	f.open()
	t.Cleanup(f.finish)
	return f
}

// wantNoLeftovers checks that the directory has only the store's files.
func (f *fixture) wantNoLeftovers() {
	f.t.Helper()
	for _, pattern := range []string{backupName + "*", restoreName + "*"} {
		if paths, err := filepath.Glob(filepath.Join(f.o.Dir, pattern)); err != nil || len(paths) > 0 {
			f.t.Errorf("Glob(%q) = %v, %v; want no leftover files", pattern, paths, err)
		}
	}
}

// TestBackupUnderLoad makes copies while messages come and go. Each copy must
// be intact and include all writes acknowledged before it began.
func TestBackupUnderLoad(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q")
	fifo := f.createFIFO("q.fifo")
	f.send(q, 3000)

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var workers sync.WaitGroup
	var mu sync.Mutex
	sent := 0
	gone := make(map[uint64]bool)
	for worker := range 2 {
		workers.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				body := fmt.Sprintf("%d.%d", worker, n)
				p := engine.SendParams{Queue: q.ID, Messages: messages(1, body)}
				if worker == 1 {
					p.Queue = fifo.ID
					p.Messages[0].Group = "g"
					p.Messages[0].Dedup = body
				}

				if _, err := f.Send(context.Background(), p); err != nil {
					t.Errorf("Send: %v", err)
					return
				}
				r, err := f.Receive(context.Background(), engine.ReceiveParams{Queue: q.ID, Max: 1})
				if err != nil {
					t.Errorf("Receive: %v", err)
					return
				}
				if _, err := f.Acknowledge(context.Background(), engine.AcknowledgeParams{Queue: q.ID, Refs: refs(r.Messages)}); err != nil {
					t.Errorf("Acknowledge: %v", err)
					return
				}

				mu.Lock()
				if worker == 1 {
					sent++
				}
				for _, d := range r.Messages { // empty if the messages run out before the copies end
					gone[d.Sequence] = true
				}
				mu.Unlock()
			}
		})
	}

	for range sized(5, 2) {
		mu.Lock()
		sentBefore := sent
		goneBefore := maps.Clone(gone)
		mu.Unlock()

		path := f.backup()
		f.wantNoLeftovers()
		if err := CheckFile(t.Context(), path); err != nil {
			t.Fatalf("CheckFile of the backup: %v", err)
		}

		r := restored(t, path, f.clock)
		if c := r.counts(fifo); c.Visible+c.InFlight < int64(sentBefore) {
			t.Errorf("the copy has %+v messages, %d were sent before it", c, sentBefore)
		}
		for _, d := range r.receive(q, 100_000) {
			if goneBefore[d.Sequence] {
				t.Errorf("%d was acknowledged before the copy and is in it", d.Sequence)
			}
		}
	}

	stop()
	workers.Wait()
	if sent == 0 {
		t.Error("no message was sent during the backups, want concurrent traffic")
	}
}

func TestBackupHoldsNoDeletedMessages(t *testing.T) {
	t.Parallel()
	f := open(t)
	kept := f.create("kept")
	drained := f.create("drained")
	purged := f.create("purged")
	for _, size := range []int{0, 1200, 240_000} { // within a page, and on pages of their own
		for range 5 {
			f.sendAll(kept, engine.Message{Body: "kept"})
			f.sendAll(drained, engine.Message{Body: "deleted body" + sqlitetest.Incompressible(size)})
			f.sendAll(purged, engine.Message{Body: "deleted body" + sqlitetest.Incompressible(size)})
		}
	}
	f.sendAll(purged, engine.Message{Large: f.upload(purged, 3)})

	for range 15 {
		f.ack(drained, f.receive(drained, 1)...)
	}
	if err := f.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: purged.ID}); err != nil {
		t.Fatal(err)
	}

	path := f.backup()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	for _, deleted := range []string{"deleted body", "chunk 0", "chunk 2"} {
		if bytes.Contains(data, []byte(deleted)) {
			t.Errorf("the backup contains %q", deleted)
		}
	}
	if len(data) > 256<<10 {
		t.Errorf("the backup of 15 small messages has %d bytes, want at most 256 KiB", len(data))
	}
	restored(t, path, f.clock).wantCounts(kept, counts{Visible: 15})
}

// TestInterruptedBackup interrupts a backup in every way.
func TestInterruptedBackup(t *testing.T) {
	t.Parallel()
	t.Run("CallerGone", func(t *testing.T) {
		t.Parallel()
		f := open(t)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := f.Backup(ctx); !errors.Is(err, context.Canceled) {
			t.Errorf("Backup gave %v, want a cancellation", err)
		}
		f.backup()
	})

	t.Run("DuringTheCopy", func(t *testing.T) {
		t.Parallel()
		f := open(t)
		f.sendAll(f.create("q"), slices.Repeat([]engine.Message{{Body: sqlitetest.Incompressible(1 << 20)}}, 5)...)
		if _, err := f.file.Copy(f.o.cacheSize(2), func() error { return context.Canceled }); !errors.Is(err, context.Canceled) {
			t.Errorf("Copy gave %v, want a cancellation", err)
		}
		f.wantNoLeftovers()
		f.backup()
	})

	t.Run("OneAtATime", func(t *testing.T) {
		t.Parallel()
		f := open(t)
		c, err := f.Backup(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		_, err = f.Backup(t.Context())
		wantCode(t, "a second backup", err, engine.Overloaded)
		if err := errors.Join(c.Close(), c.Close()); err != nil {
			t.Errorf("Close: %v", err)
		}
		f.backup()
	})

	t.Run("FullDisk", func(t *testing.T) {
		t.Parallel()
		f := open(t)
		q := f.create("q")
		f.send(q, 1)
		c, err := f.Backup(t.Context())
		if err != nil {
			t.Fatal(err)
		}

		f.diskFull.Store(true)
		_, err = c.Read(make([]byte, 1))
		wantCode(t, "reading on", err, engine.Unavailable)
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}

		_, err = f.Backup(t.Context())
		wantCode(t, "a backup", err, engine.Unavailable)
		f.wantNoLeftovers()
		f.ack(q, f.receive(q, 1)...)
		f.diskFull.Store(false)
		f.backup()
	})

	t.Run("Closed", func(t *testing.T) {
		t.Parallel()
		f := open(t)
		f.reopen()
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
		_, err := f.Backup(t.Context())
		wantCode(t, "a backup", err, engine.Closed)
	})

	t.Run("Killed", func(t *testing.T) {
		t.Parallel()
		f := open(t)
		f.finish()
		for _, name := range []string{backupName, backupName + "-wal", restoreName, restoreName + "-journal"} {
			if err := os.WriteFile(filepath.Join(f.o.Dir, name), []byte("half"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		f.open()
		f.wantNoLeftovers()
	})
}

// TestRestoredStoreIsRenewedOnlyOnce opens a copy twice: it is renewed by the first.
func TestRestoredStoreIsRenewedOnlyOnce(t *testing.T) {
	t.Parallel()
	f := open(t)
	f.send(f.create("q"), 1)
	r := restored(t, f.backup(), f.clock)
	first := r.file.Renewed.Load()
	if want := f.clock.Now().UnixMilli(); first != want {
		t.Errorf("Renewed = %d, want %d", first, want)
	}
	f.clock.advance(time.Hour)
	r.reopen()
	if r.file.Renewed.Load() != first {
		t.Errorf("Renewed = %d after a second Open, want it unchanged at %d", r.file.Renewed.Load(), first)
	}
	if mode, err := r.writer.conn.Text("PRAGMA journal_mode"); err != nil || mode != "wal" {
		t.Errorf("the journal mode is %s, %v; want wal", mode, err)
	}
}

func TestChangedBodyInABackupIsDetected(t *testing.T) {
	t.Parallel()
	f := open(t)
	if _, err := f.Send(t.Context(), engine.SendParams{Queue: f.create("q").ID, Messages: messages(1, "pay 100")}); err != nil {
		t.Fatal(err)
	}
	path := f.backup()

	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, bytes.ReplaceAll(data, []byte("pay 100"), []byte("pay 900")), 0o600); err != nil {
		t.Fatal(err)
	}

	for name, err := range map[string]error{"CheckFile": CheckFile(t.Context(), path), "Restore": Restore(t.Context(), path, Options{Dir: t.TempDir(), Clock: f.clock})} {
		if err == nil || !strings.Contains(err.Error(), "checksum") {
			t.Errorf("%s: got %v, want a wrong checksum", name, err)
		}
	}
}

func TestBackupWithoutAChecksumIsRejected(t *testing.T) {
	t.Parallel()
	path := open(t).backup()
	overwrite(t, path, 0, bytes.ReplaceAll(readFile(t, path), []byte("checksum"), []byte("checksun")))
	if err := CheckFile(t.Context(), path); err == nil || !strings.Contains(err.Error(), "checksum") {
		t.Errorf("CheckFile returned %v, want a wrong checksum", err)
	}
}
