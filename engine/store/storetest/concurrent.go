package storetest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
)

func concurrentTests() []test {
	return []test{
		{"EachMessageOnce", testConcurrentEachMessageOnce},
		{"NeverInFlightTwice", testConcurrentNeverInFlightTwice},
		{"AcknowledgeRace", testConcurrentAcknowledgeRace},
		{"CreateRace", testConcurrentCreateRace},
		{"DeleteAndCreateUnderLoad", testConcurrentDeleteAndCreateUnderLoad},
		{"PurgeUnderLoad", testConcurrentPurgeUnderLoad},
		{"PublishUnderLoad", testConcurrentPublishUnderLoad},
		{"InFlightLimit", testConcurrentInFlightLimit},
		{"FailuresAreIsolated", testConcurrentFailuresAreIsolated},
		{"RandomCalls", testConcurrentRandomCalls},
		{"CloseUnderLoad", testConcurrentCloseUnderLoad},
	}
}

// testConcurrentEachMessageOnce sends from many goroutines while others receive and
// acknowledge: with time standing still nothing is received twice.
func testConcurrentEachMessageOnce(t testing.TB, e *env) {
	const (
		senders   = 4
		receivers = 4
		each      = 100
	)
	q := e.create("q")

	var received sync.Map
	var sending atomic.Int64
	sending.Store(senders)
	parallel(t, senders+receivers, func(w int) error {
		if w < senders {
			defer sending.Add(-1)
			for i := range each / 2 {
				_, err := e.store.Send(t.Context(), engine.SendParams{
					Queue: q.ID,
					Messages: []engine.NewMessage{
						message(fmt.Sprintf("%d.%d.0", w, i)), message(fmt.Sprintf("%d.%d.1", w, i)),
					},
				})
				if err != nil {
					return err
				}
			}
			return nil
		}

		for {
			done := sending.Load() == 0
			r, err := e.store.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1 + w})
			if err != nil {
				return err
			}
			for _, d := range r.Messages {
				if _, twice := received.LoadOrStore(d.Body, true); twice {
					return fmt.Errorf("message %s was received twice", d.Body)
				}
			}
			if done && len(r.Messages) == 0 {
				return nil
			}
			results, err := e.store.Acknowledge(t.Context(), engine.AcknowledgeParams{Queue: q.ID, Refs: refsOf(r.Messages)})
			if err := errors.Join(append(results, err)...); err != nil {
				return err
			}
		}
	})

	count := 0
	received.Range(func(any, any) bool {
		count++
		return true
	})
	if count != senders*each {
		t.Errorf("received %d messages, want %d", count, senders*each)
	}
	e.wantCounts(q, counts{})
	e.clock.Advance(time.Hour)
	e.wantReceive(q, "")
}

// inFlightPeriod is a time during which a consumer held a message.
type inFlightPeriod struct {
	from     time.Time
	to       time.Time
	receives int
}

// testConcurrentNeverInFlightTwice lets deadlines pass under many consumers and checks
// that the times during which a message was held never overlap.
func testConcurrentNeverInFlightTwice(t testing.TB, e *env) {
	const (
		messages = 30
		workers  = 6
		rounds   = 120
	)
	const timeout = 10 * time.Millisecond
	q := e.create("q", withTimeout(timeout))
	e.sendMany(q, messages, func(int) time.Duration { return 0 })

	var mu sync.Mutex
	holds := make(map[engine.MessageID][]inFlightPeriod)
	parallel(t, workers+1, func(w int) error {
		for range rounds {
			if w == workers {
				e.clock.Advance(3 * time.Millisecond)
				if _, err := e.store.Sweep(t.Context()); err != nil {
					return err
				}
				continue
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
		}
		return nil
	})

	for id, all := range holds {
		wantNoOverlap(t, id, all)
	}
	e.clock.Advance(timeout)
	e.wantCounts(q, counts{Visible: messages})
}

// wantNoOverlap checks that the in-flight periods of a message do not overlap, and that their receive counts
// rise from 1.
func wantNoOverlap(t testing.TB, id engine.MessageID, all []inFlightPeriod) {
	t.Helper()
	byNumber := make(map[int]inFlightPeriod)
	for _, h := range all {
		if _, twice := byNumber[h.receives]; twice {
			t.Errorf("message %v has two receives with the number %d", id, h.receives)
		}
		byNumber[h.receives] = h
	}

	// A receive whose deadline passed before its result was built may be missing
	// from what was seen: somebody else has acknowledged the message by then.
	numbers := slices.Sorted(maps.Keys(byNumber))
	for i := 1; i < len(numbers); i++ {
		before := byNumber[numbers[i-1]]
		after := byNumber[numbers[i]]
		if after.from.Before(before.to) {
			t.Errorf("message %v: receive %d began at %v, while receive %d held it until %v",
				id, after.receives, after.from, before.receives, before.to)
		}
	}
}

func testConcurrentAcknowledgeRace(t testing.TB, e *env) {
	const (
		workers  = 8
		messages = 50
	)
	q := e.create("q")
	e.sendMany(q, messages, func(int) time.Duration { return 0 })
	refs := refsOf(e.receive(q, messages))

	var removed, gone atomic.Int64
	parallel(t, workers, func(int) error {
		for _, ref := range refs {
			results, err := e.store.Acknowledge(t.Context(), engine.AcknowledgeParams{Queue: q.ID, Refs: []engine.Ref{ref}})
			switch {
			case err != nil:
				return err
			case results[0] == nil:
				removed.Add(1)
			case engine.ErrorCode(results[0]) == engine.MessageGone:
				gone.Add(1)
			default:
				return results[0]
			}
		}
		return nil
	})

	if removed.Load() != messages || gone.Load() != messages*(workers-1) {
		t.Errorf("%d removals and %d found gone; want %d and %d", removed.Load(), gone.Load(), messages, messages*(workers-1))
	}
	e.wantCounts(q, counts{})
}

func testConcurrentInFlightLimit(t testing.TB, e *env) {
	const (
		limit   = 25
		workers = 8
	)
	q := e.create("q")
	e.sendMany(q, 100, func(int) time.Duration { return 0 })

	var held atomic.Int64
	parallel(t, workers, func(int) error {
		for range 20 {
			r, err := e.store.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 4, InFlightLimit: limit})
			if err != nil {
				return err
			}
			held.Add(int64(len(r.Messages)))
		}
		return nil
	})

	most := int64(limit)
	if e.h.Features.ApproximateLimits {
		most += 4 * (workers - 1) // what the others may have taken meanwhile
	}
	if n := held.Load(); n < limit || n > most {
		t.Errorf("%d messages are held under a limit of %d, want %d to %d", n, limit, limit, most)
	}
	e.wantCounts(q, counts{Visible: 100 - held.Load(), InFlight: held.Load()})
}

// testConcurrentCloseUnderLoad closes the store under load: acknowledged sends are
// stored, and rejected ones are not.
func testConcurrentCloseUnderLoad(t testing.TB, e *env) {
	const workers = 6
	q := e.create("q")

	var mu sync.Mutex
	stored := make(map[string]bool)
	refused := make(map[string]bool)
	var total atomic.Int64
	parallel(t, workers, func(w int) error {
		if w == 0 {
			for total.Load() < 100 {
				if _, err := e.store.Sweep(t.Context()); err != nil {
					return err
				}
			}
			return e.store.Close()
		}

		defer total.Add(100)
		for i := 0; ; i++ {
			body := fmt.Sprintf("%d.%d", w, i)
			_, err := e.store.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{message(body)}})
			total.Add(1)
			mu.Lock()
			if err == nil {
				stored[body] = true
			} else if code := engine.ErrorCode(err); code == engine.Closed {
				refused[body] = true
			} else if code != engine.OutcomeUnknown {
				mu.Unlock()
				return err
			}
			mu.Unlock()
			if err != nil {
				return nil
			}
		}
	})

	if !e.h.Features.Persistent {
		return
	}

	e.reopen()
	for {
		got := e.receiveFor(q, 100, time.Hour)
		if len(got) == 0 {
			break
		}
		for _, d := range got {
			delete(stored, d.Body)
			if refused[d.Body] {
				t.Errorf("message %s was stored though the store said that it was closed", d.Body)
			}
		}
	}

	if len(stored) > 0 {
		t.Errorf("%d messages are lost", len(stored))
	}
}
