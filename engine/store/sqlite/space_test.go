package sqlite

import (
	"context"
	"flag"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/sqlite/sqlitetest"
)

// saturate is how long TestWALStaysBounded loads the store.
var saturate = flag.Duration("sqlite.saturate", 2*time.Second, "how long the WAL is watched under saturated sends")

// TestWALStaysBounded sends and receives from many goroutines for a while,
// without a pause in which a checkpoint could catch up, and watches the
// WAL grow.
func TestWALStaysBounded(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q")
	body := strings.Repeat("x", 4<<10)
	end := time.Now().Add(*saturate)
	var sent, largest atomic.Int64
	var wg sync.WaitGroup
	for range 64 {
		wg.Go(func() {
			for n := 0; time.Now().Before(end); n++ {
				p := engine.SendParams{Queue: q.ID, Messages: messages(10, body)}
				if _, err := f.Send(context.Background(), p); err != nil {
					t.Errorf("Send: %v", err)
					return
				}
				sent.Add(10)
				if _, err := f.Receive(context.Background(), engine.ReceiveParams{Queue: q.ID, Max: 1}); err != nil {
					t.Errorf("Receive: %v", err)
					return
				}
				if n%16 != 0 {
					continue
				}
				info, err := os.Stat(f.path() + "-wal")
				if err != nil {
					t.Error(err)
					return
				}
				for old := largest.Load(); info.Size() > old && !largest.CompareAndSwap(old, info.Size()); {
					old = largest.Load()
				}
			}
		})
	}
	wg.Wait()
	t.Logf("the WAL reached %d MiB while %d MiB of bodies were sent in %v", largest.Load()>>20, sent.Load()*int64(len(body))>>20, *saturate)
	if largest.Load() > 128<<20 {
		t.Errorf("the WAL grew to %d bytes", largest.Load())
	}
}

// TestFileShrinksAfterPurge returns the space of a purged queue to the file system.
func TestFileShrinksAfterPurge(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q")
	body := sqlitetest.Incompressible(64 << 10)
	for range 60 {
		if _, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(10, body)}); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: q.ID}); err != nil {
		t.Fatal(err)
	}
	if r := f.sweep(); !r.Next.IsZero() {
		t.Errorf("an empty store wants to be swept at %v", r.Next)
	}
	pages := f.number("PRAGMA page_count")
	if pages > keptPages+300 {
		t.Errorf("the file has %d pages after everything is gone", pages)
	}
	// The data file itself must shrink, or a full disk gains nothing.
	info, err := os.Stat(f.path())
	if err != nil {
		t.Fatal(err)
	}
	if info.Size() > (keptPages+300)<<12 {
		t.Errorf("the file has %d bytes for its %d pages", info.Size(), pages)
	}
}

// A sweep that shares its transaction with another call still shrinks the file, and asks to continue soon.
func TestFileShrinksBesideOtherCalls(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q")
	if _, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(20, sqlitetest.Incompressible(1<<20))}); err != nil {
		t.Fatal(err)
	}
	for range 20 {
		f.ack(q, f.receive(q, 1)...)
	}
	before := f.number("PRAGMA page_count")
	var result engine.SweepResult
	var err error
	f.together(func() { f.send(q, 1) }, func() { result, err = f.Sweep(t.Context()) })
	if want := f.clock.Now().Add(vacuumPause); err != nil || result.More || !result.Next.Equal(want) {
		t.Errorf("got %+v and %v, want the next sweep at %v", result, err, want)
	}
	if after := f.number("PRAGMA page_count"); after >= before {
		t.Errorf("the file has %d pages, and had %d before the sweep", after, before)
	}
}
