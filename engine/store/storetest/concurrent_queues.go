package storetest

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
)

func testConcurrentCreateRace(t testing.TB, e *env) {
	const (
		workers = 8
		names   = 10
	)

	var created atomic.Int64
	var ids sync.Map
	parallel(t, workers, func(int) error {
		for i := range names {
			name := fmt.Sprintf("q-%d", i)
			r, err := createWith(e, name, 0)
			if err != nil {
				return err
			}
			if r.Created {
				created.Add(1)
			}
			if id, loaded := ids.LoadOrStore(name, r.Queue.ID); loaded && id != r.Queue.ID {
				return fmt.Errorf("two queues have the name %s", name)
			}
			if q, err := e.store.FindQueue(t.Context(), named(name)); err != nil || q.ID != r.Queue.ID {
				return fmt.Errorf("FindQueue after CreateQueue: %w", err)
			}
		}
		return nil
	})

	if created.Load() != names {
		t.Errorf("%d queues were created, want %d", created.Load(), names)
	}
}

// testConcurrentDeleteAndCreateUnderLoad deletes and creates a queue while others use it: a
// call either works or says that its queue is gone, and no message strays into
// another queue.
func testConcurrentDeleteAndCreateUnderLoad(t testing.TB, e *env) {
	const (
		workers = 5
		rounds  = 60
	)
	e.create("q")

	parallel(t, workers, func(w int) error {
		for i := range rounds {
			q, err := e.store.FindQueue(t.Context(), named("q"))
			if err != nil {
				if engine.ErrorCode(err) != engine.QueueNotFound {
					return err
				}
				continue
			}

			if w == 0 && i%3 == 0 {
				if err := e.store.DeleteQueue(t.Context(), engine.DeleteQueueParams{Queue: q.ID}); err != nil {
					return err
				}
				if r, err := createWith(e, "q", 0); err != nil || !r.Created {
					return fmt.Errorf("CreateQueue: created %v, %w", r.Created, err)
				}
				continue
			}

			if err := useOnce(e, q); err != nil && engine.ErrorCode(err) != engine.QueueNotFound {
				return err
			}
		}
		return nil
	})

	e.drain()
	q := e.find(named("q"))
	e.send(q, q.ID.String())
	for len(e.receiveFor(q, 10, time.Hour)) > 0 {
	}
}

// useOnce sends to a queue, receives from it and acknowledges what it got, and
// fails on a message that was sent to another queue.
func useOnce(e *env, q *engine.Queue) error {
	ctx := e.t.Context()
	_, err := e.store.Send(ctx, engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{message(q.ID.String())}})
	if err != nil {
		return err
	}

	r, err := e.store.Receive(ctx, engine.ReceiveParams{Queue: q.ID, Max: 2})
	if err != nil {
		return err
	}
	for _, d := range r.Messages {
		if d.Body != q.ID.String() {
			return fmt.Errorf("queue %v gave the message of queue %s", q.ID, d.Body)
		}
	}

	results, err := e.store.Acknowledge(ctx, engine.AcknowledgeParams{Queue: q.ID, Refs: refsOf(r.Messages)})
	if err != nil {
		return err
	}
	return errors.Join(results...)
}

func testConcurrentPurgeUnderLoad(t testing.TB, e *env) {
	const (
		workers = 5
		rounds  = 60
	)
	q := e.create("q")

	parallel(t, workers, func(w int) error {
		for i := range rounds {
			if w == 0 {
				if err := e.store.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: q.ID}); err != nil {
					return err
				}
				if i%4 == 0 {
					if _, err := e.store.Sweep(t.Context()); err != nil {
						return err
					}
				}
				continue
			}
			if err := useOnce(e, q); err != nil && engine.ErrorCode(err) != engine.MessageGone {
				return err
			}
		}
		return nil
	})

	c := e.counts(q)
	e.clock.Advance(time.Hour)
	wantAll(e, q, int(c.Visible+c.InFlight))
	e.purge(q)
	e.wantCounts(q, counts{})
}

// wantAll receives all visible messages and checks their number.
func wantAll(e *env, q *engine.Queue, want int) {
	e.t.Helper()
	n := 0
	for {
		got := e.receiveFor(q, 10, time.Hour)
		if len(got) == 0 {
			break
		}
		n += len(got)
	}
	if n != want {
		e.t.Fatalf("received %d messages, the counts said %d", n, want)
	}
}
