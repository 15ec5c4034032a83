package storetest

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
)

func fifoConcurrentTests() []test {
	return []test{
		{"OneHolderPerGroup", testFIFOConcurrentOneHolderPerGroup},
		{"OrderUnderRedelivery", testFIFOConcurrentOrderUnderRedelivery},
		{"DedupRace", testFIFOConcurrentDedupRace},
		{"AttemptRace", testFIFOConcurrentAttemptRace},
		{"Redrive", testFIFOConcurrentRedrive},
		{"MoveUnderLoad", testFIFOConcurrentMoveUnderLoad},
		{"MoveRace", testFIFOConcurrentMoveRace},
	}
}

// timeoutContext returns a context that limits how long a test waits.
func timeoutContext(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// stopWorkersOnError stops all waiting workers once one has failed.
func stopWorkersOnError(left *atomic.Int64, err *error) {
	if *err != nil {
		left.Store(0)
	}
}

// sendGroup sends n numbered messages to a group.
func sendGroup(e *env, q *engine.Queue, group string, n int) error {
	for i := range n {
		_, err := e.store.Send(e.t.Context(), engine.SendParams{
			Queue:    q.ID,
			Messages: []engine.NewMessage{grouped(fmt.Sprintf("%s.%d", group, i))},
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// numberOf returns the number that a body ends with.
func numberOf(body string) int {
	n, _ := strconv.Atoi(body[len(groupOf(body)):])
	return n
}

// testFIFOConcurrentOneHolderPerGroup sends and receives in many goroutines while time stands
// still: each group has one holder at a time, and its messages come in order.
func testFIFOConcurrentOneHolderPerGroup(t testing.TB, e *env) {
	const (
		groups    = 4
		consumers = 6
		each      = 60
	)
	q := e.fifo("q")

	var mu sync.Mutex
	holder := make(map[string]bool)
	next := make(map[string]int)
	var left atomic.Int64
	left.Store(groups * each)
	late := timeoutContext(t)

	parallel(t, groups+consumers, func(w int) (err error) {
		defer stopWorkersOnError(&left, &err)
		if w < groups {
			return sendGroup(e, q, fmt.Sprint("g", string(rune('a'+w))), each)
		}

		for left.Load() > 0 {
			if late.Err() != nil {
				return fmt.Errorf("%d messages have not been received", left.Load())
			}
			r, err := e.store.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1 + w})
			if err != nil {
				return err
			}

			mine := make(map[string]bool)
			mu.Lock()
			for _, d := range r.Messages {
				if holder[d.Group] && !mine[d.Group] {
					err = fmt.Errorf("%s was received while its group was held", d.Body)
				}
				if n := numberOf(d.Body); n != next[d.Group] {
					err = fmt.Errorf("%s was received, want number %d of its group", d.Body, next[d.Group])
				}
				holder[d.Group] = true
				mine[d.Group] = true
				next[d.Group]++
			}
			mu.Unlock()
			if err != nil {
				return err
			}

			mu.Lock()
			for group := range mine {
				holder[group] = false
			}
			mu.Unlock()
			results, err := e.store.Acknowledge(t.Context(), engine.AcknowledgeParams{Queue: q.ID, Refs: refsOf(r.Messages)})
			if err := errors.Join(append(results, err)...); err != nil {
				return err
			}
			left.Add(-int64(len(r.Messages)))
		}
		return nil
	})

	e.wantCounts(q, counts{})
}

// testFIFOConcurrentOrderUnderRedelivery lets deadlines pass under many consumers:
// acknowledgements follow each group's order.
func testFIFOConcurrentOrderUnderRedelivery(t testing.TB, e *env) {
	const (
		groups    = 3
		consumers = 5
		each      = 40
	)
	const timeout = 10 * time.Millisecond
	q := e.fifo("q", withTimeout(timeout))
	for g := range groups {
		if err := sendGroup(e, q, string(rune('a'+g)), each); err != nil {
			t.Fatal(err)
		}
	}

	var mu sync.Mutex
	done := make(map[string]int)
	holds := make(map[engine.MessageID][]inFlightPeriod)
	var left atomic.Int64
	left.Store(groups * each)
	late := timeoutContext(t)

	parallel(t, consumers, func(w int) (err error) {
		defer stopWorkersOnError(&left, &err)
		for round := 0; left.Load() > 0; round++ {
			if late.Err() != nil {
				return fmt.Errorf("%d messages are still there after %d rounds", left.Load(), round)
			}
			if w == 0 {
				e.clock.Advance(time.Millisecond)
			}

			r, err := e.store.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 3})
			if err != nil {
				return err
			}
			mu.Lock()
			for _, d := range r.Messages {
				holds[d.ID] = append(holds[d.ID], inFlightPeriod{from: d.Deadline.Add(-timeout), to: d.Deadline, receives: d.Receives})
			}
			mu.Unlock()

			if (round+w)%3 == 0 {
				continue
			}
			for _, d := range r.Messages {
				// The lock keeps the order of the results for the check.
				mu.Lock()
				results, err := e.store.Acknowledge(t.Context(), engine.AcknowledgeParams{
					Queue:         q.ID,
					Refs:          []engine.Ref{d.Ref},
					RejectExpired: true,
				})
				if err == nil && results[0] == nil {
					if numberOf(d.Body) != done[d.Group] {
						err = fmt.Errorf("%s was acknowledged while number %d of its group was left", d.Body, done[d.Group])
					}
					done[d.Group]++
					left.Add(-1)
				}
				mu.Unlock()
				if err != nil {
					return err
				}
				if results[0] != nil {
					break
				}
			}
		}
		return nil
	})

	for id, all := range holds {
		wantNoOverlap(t, id, all)
	}
	e.clock.Advance(timeout)
	e.wantCounts(q, counts{})
}

func testFIFOConcurrentDedupRace(t testing.TB, e *env) {
	const (
		workers = 8
		ids     = 40
	)
	q := e.fifo("q")

	var stored atomic.Int64
	var of sync.Map
	parallel(t, workers, func(w int) error {
		for i := range ids {
			sent, err := e.store.Send(t.Context(), engine.SendParams{
				Queue: q.ID,
				Messages: []engine.NewMessage{
					withDedup(fmt.Sprintf("a%d", i), fmt.Sprint("id", i)),
				},
			})
			if err != nil {
				return err
			}
			if !sent[0].Duplicate {
				stored.Add(1)
			}
			first := engine.Sent{ID: sent[0].ID, Sequence: sent[0].Sequence}
			if before, loaded := of.LoadOrStore(i, first); loaded && before != first {
				return fmt.Errorf("two sends of one id gave %+v and %+v", before, first)
			}
		}
		return nil
	})

	if stored.Load() != ids {
		t.Errorf("%d sends were stored, want %d", stored.Load(), ids)
	}
	e.wantCounts(q, counts{Visible: ids})
}

func testFIFOConcurrentAttemptRace(t testing.TB, e *env) {
	const (
		workers = 6
		rounds  = 20
	)
	q := e.fifo("q")
	for round := range rounds {
		e.sendGrouped(q, "a1 a2 b1")

		id := fmt.Sprint("attempt", round)
		refs := make([]string, workers)
		parallel(t, workers, func(w int) error {
			r, err := e.store.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 10, AttemptID: id})
			if err != nil {
				return err
			}

			refs[w] = fmt.Sprint(refsOf(r.Messages))
			return nil
		})

		for w := range workers {
			if refs[w] != refs[0] || len(refs[w]) < 3 {
				t.Fatalf("one attempt id gave the references %q and %q, want the same nonempty references", refs[0], refs[w])
			}
		}
		e.purge(q)
	}
}

// testFIFOConcurrentRedrive receives everything as often as it can be: each message
// exactly twice, then it is a dead letter.
func testFIFOConcurrentRedrive(t testing.TB, e *env) {
	const (
		workers = 6
		n       = 120
	)
	dead := e.create("dead")
	q := e.create("q", withRedrive("dead", 2), withTimeout(0))
	e.sendMany(q, n, func(int) time.Duration { return 0 })

	var mu sync.Mutex
	seen := make(map[string]int)
	parallel(t, workers, func(w int) error {
		for range 20 * n {
			r, err := e.store.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1 + w})
			if err != nil {
				return err
			}
			if len(r.Messages) == 0 && !r.More {
				return nil
			}

			mu.Lock()
			for _, d := range r.Messages {
				seen[d.Body]++
			}
			mu.Unlock()
		}
		return fmt.Errorf("the queue is not empty after %d receives", 20*n)
	})

	e.wantCounts(q, counts{})
	e.wantCounts(dead, counts{Visible: n})
	for body, times := range seen {
		if times != 2 {
			t.Errorf("message %s was received %d times, want 2", body, times)
		}
	}
	for body, receives := range e.wantCollect(dead, n) {
		if receives != 3 {
			t.Errorf("dead letter %s has %d receives, want 3", body, receives)
		}
	}
}

// testFIFOConcurrentMoveUnderLoad moves messages while others send to the target and
// receive from it: each arrives once.
func testFIFOConcurrentMoveUnderLoad(t testing.TB, e *env) {
	const (
		n    = 300
		sent = 100
	)
	dead := e.create("dead")
	target := e.create("target")
	e.sendMany(dead, n, func(int) time.Duration { return 0 })
	task := e.moves.start(dead, target, 0)

	var mu sync.Mutex
	seen := make(map[string]int)
	var left atomic.Int64
	left.Store(n + sent)
	late := timeoutContext(t)

	parallel(t, 5, func(w int) (err error) {
		defer stopWorkersOnError(&left, &err)
		for i := 0; left.Load() > 0; i++ {
			switch {
			case late.Err() != nil:
				return fmt.Errorf("%d messages have not arrived", left.Load())
			case w == 0:
				if _, err := e.store.Move(t.Context()); err != nil {
					return err
				}
			case w == 1 && i < sent:
				_, err := e.store.Send(t.Context(), engine.SendParams{
					Queue:    target.ID,
					Messages: []engine.NewMessage{message(fmt.Sprint("new", i))},
				})
				if err != nil {
					return err
				}
			default:
				r, err := e.store.Receive(t.Context(), engine.ReceiveParams{Queue: target.ID, Max: 10})
				if err != nil {
					return err
				}
				mu.Lock()
				for _, d := range r.Messages {
					seen[d.Body]++
				}
				mu.Unlock()
				left.Add(-int64(len(r.Messages)))
			}
		}
		return nil
	})

	for body, times := range seen {
		if times != 1 {
			t.Errorf("message %s arrived %d times, want once", body, times)
		}
	}

	e.moves.drain()
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, n)
	e.wantCounts(dead, counts{})
	e.wantCounts(target, counts{InFlight: n + sent})
}

// testFIFOConcurrentMoveRace steps the tasks from several goroutines.
func testFIFOConcurrentMoveRace(t testing.TB, e *env) {
	const n = 400
	dead := e.create("dead")
	target := e.create("target")
	e.sendMany(dead, n, func(int) time.Duration { return 0 })
	task := e.moves.start(dead, target, 0)

	parallel(t, 4, func(int) error {
		for range maxSweeps {
			r, err := e.store.Move(t.Context())
			if err != nil {
				return err
			}
			if !r.More {
				return nil
			}
		}
		return fmt.Errorf("there is still more to do after %d steps", maxSweeps)
	})

	e.moves.drain()
	e.moves.want(dead, task, engine.MoveCompleted, engine.NoFailure, n)
	e.wantCounts(dead, counts{})
	e.wantCollect(target, n)
}
