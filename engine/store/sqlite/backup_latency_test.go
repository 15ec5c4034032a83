//go:build slow

package sqlite

import (
	"flag"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"queues/engine"
)

// backupSize is the amount of data that TestSendLatencyDuringBackup backs up.
var backupSize = flag.Int("sqlite.backup", 8, "how many MB of data a backup is measured with")

// latencies collects send latencies.
type latencies struct {
	mu   sync.Mutex
	each []time.Duration
}

func (l *latencies) add(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.each = append(l.each, d)
}

// take returns the median, p99, maximum and count, and resets them.
func (l *latencies) take() (p50, p99, longest time.Duration, n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	slices.Sort(l.each)
	if n = len(l.each); n > 0 {
		p50 = l.each[n/2]
		p99 = l.each[(n-1)*99/100]
		longest = l.each[n-1]
	}
	l.each = nil
	return p50, p99, longest, n
}

// TestSendLatencyDuringBackup makes a copy while 16 senders send durably, and logs their
// latency and the WAL's size.
func TestSendLatencyDuringBackup(t *testing.T) {
	t.Parallel()
	f := open(t, func(o *Options) { o.Sync = Full })
	q := f.create("q")
	neighbour := f.create("neighbour")
	body := strings.Repeat("x", 1024)
	for sent := 0; sent < *backupSize; sent++ {
		if _, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1000, body)}); err != nil {
			t.Fatal(err)
		}
	}

	var feel latencies
	over := make(chan struct{})
	var senders sync.WaitGroup
	for range 16 {
		senders.Go(func() {
			for {
				select {
				case <-over:
					return
				default:
				}
				at := time.Now()
				if _, err := f.Send(t.Context(), engine.SendParams{Queue: neighbour.ID, Messages: messages(1, body)}); err != nil {
					t.Errorf("Send: %v", err)
					return
				}
				feel.add(time.Since(at))
			}
		})
	}

	wait := func(n int) {
		for {
			feel.mu.Lock()
			enough := len(feel.each) >= n
			feel.mu.Unlock()
			if enough {
				return
			}
			f.counts(neighbour) // takes its turn behind the senders
		}
	}

	tell := func(when string, began time.Time) {
		took := time.Since(began)
		p50, p99, longest, n := feel.take()
		wal, err := sizeOf(f.path() + "-wal")
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("%-7s %8s: %6.0f sends/s, %8s (median) %8s (99 of 100) %8s (longest), WAL %3d MiB", when, took.Round(time.Millisecond),
			float64(n)/took.Seconds(), p50.Round(time.Microsecond), p99.Round(time.Microsecond), longest.Round(time.Microsecond), wal>>20)
	}

	began := time.Now()
	wait(100 * *backupSize)
	tell("before", began)

	began = time.Now()
	c, err := f.Backup(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	tell("copying", began)

	began = time.Now()
	n, err := io.Copy(io.Discard, c)
	if err != nil || c.Close() != nil || n != c.Size {
		t.Errorf("read %d of %d bytes, %v; want all bytes, and no error from Read or Close", n, c.Size, err)
	}
	tell("reading", began)

	began = time.Now()
	wait(100 * *backupSize)
	tell("after", began)

	close(over)
	senders.Wait()
	if wal, err := sizeOf(f.path() + "-wal"); err != nil || wal > 2*walForceResetBytes+int64(*backupSize)<<21 {
		t.Errorf("the WAL has %d bytes, %v; want at most %d", wal, err, 2*walForceResetBytes+int64(*backupSize)<<21)
	}
}
