package sqlite

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/store"
	"queues/engine/store/internal/rules"
)

// TestReadsAndWritesDoNotBlockEachOther reads in the middle of a transaction, and commits in the middle of
// a read. If either waited for the other, it would hang.
func TestReadsAndWritesDoNotBlockEachOther(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	f := open(t, withFaults(fs))
	q := f.create("q")
	f.send(q, 1)

	h := fs.hold("commit")
	var wg sync.WaitGroup
	wg.Go(func() { f.send(q, 1) })
	<-h.reached
	if peeked, c := f.peekAll(q), f.stats(q).Counts; len(peeked) != 1 || c.Visible != 1 {
		t.Errorf("Peek and Stats returned %d messages and %+v, want the one of the last commit", len(peeked), c)
	}

	close(h.resume)
	wg.Wait()

	numbers := []rules.Number{f.Registry().ByID(q.ID).Number}
	err := driver{f.Store}.View(t.Context(), store.ForInspection, func(r store.Reader) error {
		before, err := r.States(numbers)
		f.send(q, 1)
		after, again := r.States(numbers)
		if !cmp.Equal(before, after) {
			t.Errorf("a commit changed the snapshot (-before +after):\n%s", cmp.Diff(before, after))
		}
		return errors.Join(err, again)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestPeeksDoNotBlockReceives checks that many peeks do not hold up a receive.
func TestPeeksDoNotBlockReceives(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := open(t)
		q := f.create("q")

		var inside atomic.Int64
		done := make(chan struct{})
		var views sync.WaitGroup
		defer views.Wait()
		defer close(done)
		for range 2 * readerCount {
			views.Go(func() {
				_ = f.readers.with(t.Context(), store.ForInspection, func(store.Reader) error {
					inside.Add(1)
					<-done
					return nil
				})
			})
		}

		synctest.Wait()
		if n := inside.Load(); n != maxInspections {
			t.Fatalf("%d inspections run, want %d", n, maxInspections)
		}

		f.sendAll(q, engine.Message{Body: longBody})
		f.wantReceiveUpTo(q, 1, time.Minute, longBody)
	})
}

// TestReceiveReadsLargeBodiesAfterCommit stops a receive between its commit and the read of its large
// contents. The writer is free then, and what it does to the messages is harmless.
func TestReceiveReadsLargeBodiesAfterCommit(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		between func(context.Context, *fixture, *engine.Queue) error
		want    int
	}{
		"Purge": {
			want: 2,
			between: func(ctx context.Context, f *fixture, q *engine.Queue) error {
				err := f.PurgeQueue(ctx, engine.PurgeQueueParams{Queue: q.ID})
				f.send(q, 2) // not those that were claimed
				return err
			},
		},
		"Removal": {
			want: 1,
			between: func(ctx context.Context, f *fixture, q *engine.Queue) error {
				edits := []engine.Edit{{Sequence: 1, Op: engine.EditRemove}}
				return errorOf(f.Edit(ctx, engine.EditParams{Queue: q.ID, InFlight: true, Edits: edits}))
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				f := open(t)
				q := f.create("q")
				f.sendAll(q, engine.Message{Body: longBody}, engine.Message{Body: longBody})
				f.reopen()

				var taken []*view
				for range readerCount {
					taken = append(taken, <-f.readers.idle)
				}

				received := make(chan []engine.Delivery, 1)
				go func() { received <- f.receive(q, 2) }()
				synctest.Wait()
				if c := f.counts(q); c.InFlight != 2 || len(received) > 0 {
					t.Errorf("counts are %+v, want 2 in flight for a receive that waits to read them", c)
				}

				if err := tc.between(t.Context(), f, q); err != nil {
					t.Errorf("the call between the claim and the read: %v", err)
				}
				for _, v := range taken {
					f.readers.idle <- v
				}

				if got := bodies(<-received); !slices.Equal(got, slices.Repeat([]string{longBody}, tc.want)) {
					t.Errorf("received %d messages, want %d whole ones", len(got), tc.want)
				}
				if err := f.Health(t.Context()); err != nil {
					t.Errorf("Health: %v", err)
				}
			})
		})
	}
}

// TestFailedReadAfterTheCommit checks that the claim is undone. If that fails too, the error
// must not say that nothing happened.
func TestFailedReadAfterTheCommit(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		thenFails string
		want      engine.Code
		inFlight  int64
	}{
		"Undone":    {"", engine.Unavailable, 0},
		"NoWayBack": {"commit", engine.OutcomeUnknown, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fs := &faults{}
			f := open(t, withFaults(fs))
			q := f.create("q")
			f.sendAll(q, engine.Message{Body: longBody})

			for range readerCount {
				v := <-f.readers.idle
				v.before = func(point string) error {
					fs.arm(tc.thenFails, errDisk)
					return &storageError{point: point, err: errDisk}
				}
				f.readers.idle <- v
			}

			wantCode(t, "the receive", errorOf(f.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1})), tc.want)
			fs.arm("", nil)
			if got := f.counts(q).InFlight; got != tc.inFlight {
				t.Errorf("Counts returned %d in flight, want %d", got, tc.inFlight)
			}
		})
	}
}

func BenchmarkPeek(b *testing.B) {
	f := open(b)
	small := f.create("small")
	deep := f.create("deep")
	for range 100 {
		f.send(small, 1)
		f.send(deep, 2000)
	}
	for _, q := range []*engine.Queue{small, deep} {
		b.Run(q.Name.Name, func(b *testing.B) {
			for b.Loop() {
				f.peek(engine.PeekParams{Queue: q.ID, Limit: 100, Newest: true, BodyBytes: 1024})
			}
		})
	}
}
