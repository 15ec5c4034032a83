package storetest

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"queues/engine"
)

func contextTests() []test {
	return []test{
		{"CanceledBeforeCall", testContextCanceledBeforeCall},
		{"DeadlineBefore", testContextDeadlineBefore},
		{"CanceledDuringSend", testContextCanceledDuringSend},
		{"CanceledDuringReceive", testContextCanceledDuringReceive},
		{"CanceledDuringReceiveFIFO", testContextCanceledDuringReceiveFIFO},
		{"CanceledDuringAcknowledge", testContextCanceledDuringAcknowledge},
	}
}

// callOutcome says whether a call whose context may have been canceled took effect.
type callOutcome uint8

const (
	happened callOutcome = iota
	refused
	unknown
)

// outcomeOf classifies a call's error. It returns any unexpected error.
func outcomeOf(err error) (callOutcome, error) {
	switch {
	case err == nil:
		return happened, nil
	case errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded):
		if e, coded := errors.AsType[*engine.Error](err); coded && e.Code == engine.OutcomeUnknown {
			return unknown, nil
		}
		return refused, nil
	case engine.ErrorCode(err) == engine.OutcomeUnknown:
		return unknown, nil
	}
	return unknown, err
}

func testContextCanceledBeforeCall(t testing.TB, e *env) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	tryCanceled(ctx, e)
}

func testContextDeadlineBefore(t testing.TB, e *env) {
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	tryCanceled(ctx, e)
}

// tryCanceled makes every call with a context that has ended. A store may do the
// work anyway, but its result must match what it did.
func tryCanceled(ctx context.Context, e *env) {
	e.t.Helper()
	q := e.create("q")
	e.send(q, "a")
	d := e.wantReceiveOnly(q, "a")
	for name, call := range queueCalls(q.ID, d.Ref) {
		switch name {
		case "DeleteQueue", "PurgeQueue", "Acknowledge", "ChangeVisibility", "Release", "StartMove", "CancelMove", "DeliveryStatus":
			continue
		}
		if _, err := outcomeOf(call(ctx, e.store)); err != nil {
			e.t.Errorf("%s with an ended context: %v", name, err)
		}
	}
	e.purge(q)

	_, err := e.store.Send(ctx, engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{message("b")}})
	wantConsistentOutcome(e, "Send", err, e.counts(q).Visible == 1)

	e.purge(q)
	e.send(q, "c")
	d = e.wantReceiveOnly(q, "c")
	results, err := e.store.Acknowledge(ctx, engine.AcknowledgeParams{Queue: q.ID, Refs: []engine.Ref{d.Ref}})
	if err == nil && results[0] != nil {
		e.t.Errorf("Acknowledge with an ended context: %v", results[0])
	}
	wantConsistentOutcome(e, "Acknowledge", err, e.counts(q).InFlight == 0)

	e.send(q, "d")
	err = e.store.PurgeQueue(ctx, engine.PurgeQueueParams{Queue: q.ID})
	wantConsistentOutcome(e, "PurgeQueue", err, e.counts(q).Visible == 0)

	_, err = e.store.CreateQueue(ctx, engine.CreateQueueParams{Name: named("new"), Settings: defaults()})
	_, findErr := e.store.FindQueue(e.t.Context(), named("new"))
	wantConsistentOutcome(e, "CreateQueue", err, findErr == nil)

	err = e.store.DeleteQueue(ctx, engine.DeleteQueueParams{Queue: q.ID})
	_, findErr = e.store.FindQueue(e.t.Context(), named("q"))
	wantConsistentOutcome(e, "DeleteQueue", err, findErr != nil)
}

// wantConsistentOutcome checks that a call's error is consistent with whether the call took effect.
func wantConsistentOutcome(e *env, call string, err error, done bool) {
	e.t.Helper()
	got, err := outcomeOf(err)
	if err != nil {
		e.t.Errorf("%s with an ended context: %v", call, err)
	}
	if got == happened && !done || got == refused && done {
		e.t.Errorf("%s with an ended context reported the outcome %d (0 done, 1 rejected), took effect: %v; want them to agree", call, got, done)
	}
}

// raceWithCancel makes calls whose contexts are ended by another goroutine meanwhile.
func raceWithCancel(e *env, n int, call func(ctx context.Context, i int) error) {
	e.t.Helper()
	parallel(e.t, n, func(i int) error {
		ctx, cancel := context.WithCancel(e.t.Context())
		var wg sync.WaitGroup
		wg.Go(cancel)
		defer wg.Wait()
		return call(ctx, i)
	})
}

func testContextCanceledDuringSend(t testing.TB, e *env) {
	const n = 200
	q := e.create("q")

	fates := make([]callOutcome, n)
	raceWithCancel(e, n, func(ctx context.Context, i int) (err error) {
		_, sendErr := e.store.Send(ctx, engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{message(fmt.Sprint(i))}})
		fates[i], err = outcomeOf(sendErr)
		return err
	})

	stored := make(map[string]bool)
	for {
		got := e.receiveFor(q, 50, time.Hour)
		if len(got) == 0 {
			break
		}
		for _, d := range got {
			if stored[d.Body] {
				t.Errorf("message %s is there twice", d.Body)
			}
			stored[d.Body] = true
		}
	}

	for i, f := range fates {
		done := stored[fmt.Sprint(i)]
		if f == happened && !done || f == refused && done {
			t.Errorf("Send of message %d reported the outcome %d (0 done, 1 rejected), stored: %v; want them to agree", i, f, done)
		}
	}
}

func testContextCanceledDuringReceive(t testing.TB, e *env) {
	const n = 100
	q := e.create("q")
	e.sendMany(q, n, func(int) time.Duration { return 0 })

	var mu sync.Mutex
	held := make(map[string]bool)
	lost := 0
	raceWithCancel(e, n, func(ctx context.Context, _ int) error {
		r, receiveErr := e.store.Receive(ctx, engine.ReceiveParams{Queue: q.ID, Max: 1})
		f, err := outcomeOf(receiveErr)
		if err != nil {
			return err
		}

		mu.Lock()
		defer mu.Unlock()
		for _, d := range r.Messages {
			if held[d.Body] {
				return fmt.Errorf("message %s was received twice", d.Body)
			}
			held[d.Body] = true
		}
		if f == unknown {
			lost++
		}
		return nil
	})

	if c := e.counts(q); int(c.InFlight) < len(held) || int(c.InFlight) > len(held)+lost {
		t.Errorf("%d messages are in flight; %d were received, %d calls ended with an unknown outcome; want %d to %d in flight",
			c.InFlight, len(held), lost, len(held), len(held)+lost)
	}
	e.clock.Advance(time.Minute)
	e.wantCollect(q, n)
}

func testContextCanceledDuringAcknowledge(t testing.TB, e *env) {
	const n = 100
	q := e.create("q")
	e.sendMany(q, n, func(int) time.Duration { return 0 })
	held := e.receive(q, n)

	fates := make([]callOutcome, n)
	raceWithCancel(e, n, func(ctx context.Context, i int) (err error) {
		results, ackErr := e.store.Acknowledge(ctx, engine.AcknowledgeParams{Queue: q.ID, Refs: []engine.Ref{held[i].Ref}})
		if ackErr == nil && results[0] != nil {
			return results[0]
		}
		fates[i], err = outcomeOf(ackErr)
		return err
	})

	e.clock.Advance(time.Hour)
	stored := make(map[string]bool)
	for _, d := range e.receive(q, n) {
		stored[d.Body] = true
	}

	for i, f := range fates {
		removed := !stored[held[i].Body]
		if f == happened && !removed || f == refused && removed {
			t.Errorf("Acknowledge of message %s reported the outcome %d (0 done, 1 rejected), removed: %v; want them to agree", held[i].Body, f, removed)
		}
	}
}

// testContextCanceledDuringReceiveFIFO ends the contexts of receives of a FIFO queue: no group stays
// locked for ever, and none loses a message or its order.
func testContextCanceledDuringReceiveFIFO(t testing.TB, e *env) {
	const n = 100
	q := e.fifo("q")
	for i := range n {
		e.sendGrouped(q, fmt.Sprintf("a.%d b.%d", i, i))
	}

	var mu sync.Mutex
	held := make(map[string]bool)
	raceWithCancel(e, n, func(ctx context.Context, _ int) error {
		r, receiveErr := e.store.Receive(ctx, engine.ReceiveParams{Queue: q.ID, Max: 2})
		if _, err := outcomeOf(receiveErr); err != nil {
			return err
		}

		mu.Lock()
		defer mu.Unlock()
		for _, d := range r.Messages {
			if held[d.Body] {
				return fmt.Errorf("message %s was received twice", d.Body)
			}
			held[d.Body] = true
		}
		return nil
	})

	e.clock.Advance(time.Minute)
	next := make(map[string]int)
	for range 2 * n {
		got := e.receive(q, 20)
		for _, d := range got {
			if d.Body != fmt.Sprintf("%s%d", d.Group, next[d.Group]) {
				t.Fatalf("received %s, want number %d of its group", d.Body, next[d.Group])
			}
			next[d.Group]++
		}
		e.ackAll(q, got)
	}
	e.wantCounts(q, counts{})
}
