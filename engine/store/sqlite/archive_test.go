package sqlite

import (
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
)

// createWithArchive makes a standard queue and its archive.
func (f *fixture) createWithArchive() (q, archive *engine.Queue) {
	tagged := func(key, value string) func(*engine.CreateQueueParams) {
		return func(p *engine.CreateQueueParams) {
			p.Kind = engine.Standard
			p.Tags = map[string]string{key: value}
		}
	}
	return f.createFIFO("q", tagged(engine.TagArchive, "archive")), f.createFIFO("archive", tagged(engine.TagArchiveSize, "1GiB"))
}

func TestArchiveGivesUpSpaceBeforeDiskIsFull(t *testing.T) {
	t.Parallel()
	var free atomic.Int64
	free.Store(1 << 40)
	var sweepIsDue atomic.Bool
	f := open(t, func(o *Options) {
		o.freeSpace = free.Load
		o.Report = func(reports []engine.Report) {
			for _, r := range reports {
				if r.Queue == (engine.QueueID{}) && !r.Due.IsZero() {
					sweepIsDue.Store(true)
				}
			}
		}
	})
	sweep := func() {
		t.Helper()
		for more := true; more; {
			result, err := f.Sweep(t.Context())
			if err != nil {
				t.Fatalf("Sweep: %v", err)
			}
			more = result.More
		}
	}

	q, archive := f.createWithArchive()
	f.send(q, 600)
	f.ack(q, f.receive(q, 600)...)
	sweep()
	f.wantCounts(archive, counts{Visible: 600})

	free.Store(1 << 20)
	f.clock.advance(time.Minute)
	f.send(q, 1)
	f.send(q, 1)
	if !sweepIsDue.Load() {
		t.Error("sends to a nearly full disk did not ask for a sweep")
	}
	sweep()

	f.wantCounts(q, counts{Visible: 2})
	f.wantCounts(archive, counts{})
	if got := new(f.stats(archive)).Missing(engine.GapDropped); got != 600 {
		t.Errorf("the archive counts %d dropped messages, want 600", got)
	}
}

func TestFullDiskSkipsCopyButNotDelete(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	f := open(t, withFaults(fs))
	q, archive := f.createWithArchive()
	f.send(q, 2)
	got := f.receive(q, 2)

	fs.arm("commit", syscall.ENOSPC)
	_, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, "")})
	wantCode(t, "a send", err, engine.Unavailable)
	fs.arm("", nil)
	f.ack(q, got...)

	f.wantCounts(archive, counts{})
	if got := new(f.stats(q)).Missing(engine.GapSkipped); got != 2 {
		t.Errorf("the queue counts %d skipped copies, want 2", got)
	}
}

func TestConcurrentDeletesOfLargeMessagesAreAllArchived(t *testing.T) {
	t.Parallel()
	const count = 30 // more than one transaction may copy
	f := open(t)
	q, archive := f.createWithArchive()
	for range count {
		f.sendAll(q, engine.Message{Body: strings.Repeat("x", 1<<20)})
	}

	errs := make(chan error)
	for _, ref := range refs(f.receive(q, count)) {
		go func() {
			_, err := f.Acknowledge(t.Context(), engine.AcknowledgeParams{Queue: q.ID, Refs: []engine.Ref{ref}})
			errs <- err
		}()
	}
	for range count {
		if err := <-errs; err != nil {
			t.Errorf("Acknowledge: %v", err)
		}
	}

	f.wantCounts(q, counts{})
	f.wantCounts(archive, counts{Visible: count})
}

func TestArchivingDeleteReadsNoRecentlyReceivedMessage(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	f := open(t, withFaults(fs))
	q, archive := f.createWithArchive()
	f.send(q, 10)
	received := f.receive(q, 10)

	statements := strings.Join(fs.statements(func() { f.ack(q, received...) }), " ")
	if strings.Contains(statements, "message.read") {
		t.Errorf("the delete ran %s, want no message.read", statements)
	}
	f.wantCounts(archive, counts{Visible: 10})
}

func TestRestoreLeavesAGapInArchives(t *testing.T) {
	t.Parallel()
	f := open(t)
	q, archive := f.createWithArchive()
	f.send(q, 2)
	f.ack(q, f.receive(q, 1)...)
	path := f.backup()
	backedUp := f.clock.Now()

	f.clock.advance(time.Hour)
	want := []engine.Gap{{Cause: engine.GapRestored, First: backedUp, Last: f.clock.Now()}}
	r := restored(t, path, f.clock)
	if diff := cmp.Diff(want, r.stats(archive).Gaps); diff != "" {
		t.Errorf("the gaps before the archive's first commit differ (-want +got):\n%s", diff)
	}

	f.clock.advance(time.Hour)
	r.ack(q, r.receive(q, 1)...)
	if diff := cmp.Diff(want, r.stats(archive).Gaps); diff != "" {
		t.Errorf("the gaps after a commit differ (-want +got):\n%s", diff)
	}
	if got := r.stats(q).Gaps; len(got) > 0 {
		t.Errorf("the source has the gaps %+v, want none", got)
	}
}

func TestBackupWithoutSpaceNamesTheArchives(t *testing.T) {
	t.Parallel()
	f := open(t)
	f.createWithArchive()
	f.diskFull.Store(true)
	defer f.diskFull.Store(false)

	const want = "contains the archives archive (up to 1GiB)"
	if _, err := f.Backup(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("Backup on a full disk = %v, want an error with %q", err, want)
	}
}
