package sqlite

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

func TestStatsPlans(t *testing.T) {
	t.Parallel()
	checkPlans(t, map[string]plan{
		"Stats":         {statsSQL, "s USING INTEGER PRIMARY KEY (rowid>?)"},
		"QueueStats":    {queueStatsSQL, "(id=?)"},
		"Minutes":       {minutesSQL, "(rowid>? AND rowid<?)"},
		"RemoveMinutes": {removeMinutesSQL, "(rowid>? AND rowid<?)"},
		"SizeFresh":     {sizeFreshSQL, "messages_fresh (queue=? AND rowid<?)"},
		"SizeHeld":      {sizeHeldSQL, "messages_held (queue=? AND rowid<?)"},
	})
}

func (f *fixture) statsSince(since engine.Revision) engine.StatsResult {
	f.t.Helper()
	r, err := f.Stats(f.t.Context(), engine.StatsParams{Since: since, Minutes: true})
	if err != nil {
		f.t.Errorf("Stats: %v", err)
	}
	return r
}

// inWriter runs a function as a request.
func (f *fixture) inWriter(run func(*tx) error) {
	f.t.Helper()
	if err := f.do(context.Background(), &request{name: "a test", run: run}); err != nil {
		f.t.Fatal(err)
	}
}

// createMany makes n queues in one transaction, and hands each to then.
func (f *fixture) createMany(n int, then func(*queue, *tx) error) {
	f.t.Helper()
	f.inWriter(func(t *tx) error {
		for i := range n {
			q := &engine.Queue{ID: engine.QueueID(uuid.New()), Slug: engine.NewSlug(), Name: name(fmt.Sprint("many-", i))}
			if err := createQueue(t, q, &engine.CreateQueueParams{}); err != nil {
				return err
			}
			if err := then(t.w.byID[q.ID], t); err != nil {
				return err
			}
		}
		return nil
	})
}

// TestStatsBesideTheWriter reads many queues in the middle of a transaction, and commits
// in the middle of a read. If either waited for the other, it would hang.
func TestStatsBesideTheWriter(t *testing.T) {
	t.Parallel()
	n := 10_000
	if testing.Short() {
		n = 2 * statsPage
	}
	f := open(t)
	q := f.create("q")
	f.send(q, 1)
	f.createMany(n-1, func(*queue, *tx) error { return nil })
	var during engine.StatsResult
	f.inWriter(func(t *tx) error {
		err := t.w.byID[q.ID].purge(t)
		during = f.statsSince("")
		return err
	})
	if len(during.Queues) != n || during.Queues[0].Counts.Visible != 1 {
		t.Fatalf("got %d queues, the first with %+v; want %d as of the last commit", len(during.Queues), during.Queues[0].Counts, n)
	}
	err := f.readers.with(func(r *reader) error {
		return r.stats.Run(func(sqlitedb.Row) error {
			f.send(q, 2)
			return nil
		}, int64(0), int64(0), int64(1))
	})
	r := f.statsSince(during.Revision)
	if err != nil || len(r.Queues) != 1 || r.Queues[0].Counts.Visible != 2 {
		t.Errorf("got %+v, %v; want the one queue that changed", r.Queues, err)
	}
}

// TestStatsMissNoCommit follows queues that are written meanwhile.
func TestStatsMissNoCommit(t *testing.T) {
	t.Parallel()
	const (
		queues = 4
		sends  = 12
	)
	f := open(t)
	var wg sync.WaitGroup
	defer wg.Wait()
	for i := range queues {
		wg.Go(func() {
			q := f.create(fmt.Sprint(i))
			for range sends {
				f.clock.advance(20 * time.Second)
				f.send(q, 1)
			}
		})
	}
	type minute struct {
		queue engine.QueueID
		start time.Time
	}
	seen := make(map[minute]int64)
	var r engine.StatsResult
	for sum := int64(0); sum < queues*sends; {
		select {
		case <-f.Changed(r.Revision):
		case <-time.After(patience):
			t.Fatalf("saw %d sends, want %d", sum, queues*sends)
		}
		r = f.statsSince(r.Revision)
		for _, s := range r.Queues {
			if s.Totals.Sent != s.Counts.Visible {
				t.Errorf("%+v and %+v are not from one commit", s.Totals, s.Counts)
			}
			for _, m := range s.Minutes {
				sum += m.Sent - seen[minute{s.Queue.ID, m.Start}]
				seen[minute{s.Queue.ID, m.Start}] = m.Sent
			}
		}
	}
}

func TestStatsAfterManyDeletions(t *testing.T) {
	t.Parallel()
	f := open(t)
	first := f.statsSince("")
	f.createMany(keptDeletions, (*queue).delete)
	second := f.statsSince(first.Revision)
	f.createMany(keptDeletions, (*queue).delete)
	if r := f.statsSince(second.Revision); !r.Partial || len(r.Deleted) != keptDeletions {
		t.Errorf("got %d deletions, partial: %v; want %d", len(r.Deleted), r.Partial, keptDeletions)
	}
	if f.statsSince(first.Revision).Partial {
		t.Error("a result is partial although deletions were forgotten")
	}
}

// TestTotalsCostNoStatement holds a send to its statements: only the first of a minute
// has one more.
func TestTotalsCostNoStatement(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	f := open(t, withFaults(fs))
	q := f.create("q")
	f.send(q, 1)
	f.clock.advance(time.Minute)
	for _, want := range [][]string{
		{"begin", "statement:send.messages", "statement:minutes.put", "statement:state.put"},
		{"begin", "statement:send.messages", "statement:state.put"},
	} {
		fs.arm("", nil)
		f.send(q, 1)
		if got := fs.since("begin"); !slices.Equal(got[:slices.Index(got, "commit")], want) {
			t.Errorf("a send ran %v, want %v and the commit", got, want)
		}
	}
}

func TestMinutesLeave(t *testing.T) {
	t.Parallel()
	f := open(t)
	wantRows := func(when string, want int64) {
		t.Helper()
		if got := f.rows("minutes"); got != want {
			t.Errorf("%s there are %d rows of minutes, want %d", when, got, want)
		}
	}
	q := f.create("q")
	deleted := f.create("deleted")
	for range minuteSlots + 2 {
		f.clock.advance(time.Minute)
		f.send(q, 1)
		f.send(deleted, 1)
	}
	wantRows("after a busy hour", 2*minuteSlots)
	if err := f.DeleteQueue(t.Context(), engine.DeleteQueueParams{Queue: deleted.ID}); err != nil {
		t.Fatal(err)
	}
	f.reopen()
	next := f.sweep().Next
	wantRows("after a deletion", minuteSlots)
	if want := f.clock.Now().Truncate(time.Minute).Add(time.Hour); !next.Equal(want) {
		t.Errorf("the next sweep is at %v, want %v", next, want)
	}
	f.clock.advance(time.Hour + time.Minute)
	f.sweep()
	f.send(q, 1)
	wantRows("after an idle hour", 0)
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
		t.Errorf("got %+v and %d rows of minutes; want one sent, one deleted and no row", s, rows)
	}
}

// TestFailedSendLeavesItsRoom sends to another queue of the account, so that the failed
// one is not read again first.
func TestFailedSendLeavesItsRoom(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	f := open(t, withFaults(fs))
	a := f.create("a")
	b := f.create("b")
	f.send(a, 1)
	limits := engine.ByteLimits{Account: 2 * f.stats(a).Bytes}
	send := func(q *engine.Queue) error {
		_, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, ""), Limits: limits})
		return err
	}
	fs.arm("commit", errDisk)
	wantCode(t, "the failing send", send(a), engine.Unavailable)
	fs.arm("", nil)
	if err := send(b); err != nil {
		t.Errorf("the send that fits: %v", err)
	}
	wantCode(t, "one more", send(a), engine.AccountFull)
}

func FuzzRevision(f *testing.F) {
	f.Add("1f-2-3")
	f.Fuzz(func(t *testing.T, text string) {
		if r := decodeRevision(engine.Revision(text)); decodeRevision(r.encode()) != r {
			t.Errorf("%+v does not come back", r)
		}
	})
}
