package storetest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
)

// stepTests have more messages change at once than a store handles in one step. Callers must
// not see that the store lags.
func stepTests() []test {
	return slices.Concat(
		inLayouts("DelayChanges", testStepsDelayChanges, fifoOne, fifoMany),
		inLayouts("ExpiredStayGone", testStepsExpiredStayGone, plainLayout, fairFew, fifoMany),
		inLayouts("FIFODuringExpiry", testStepsFIFODuringExpiry, fifoOne, fifoMany),
		inLayouts("DueInOrder", testStepsDueInOrder, plainLayout, fairMany, fifoOne),
		[]test{
			{"ExpiredDeadLetters", testStepsExpiredDeadLetters},
			{"DeadLetterToExpiredGroup", testStepsDeadLetterToExpiredGroup},
			{"EditWhileMuchIsDue", testStepsEditWhileMuchIsDue},
			{"MoveWhileMuchIsDue", testStepsMoveWhileMuchIsDue},
			{"ContentsDuringPurges", testStepsContentsDuringPurges},
			{"StatsMissNoCommit", testStepsStatsMissNoCommit},
		},
	)
}

// testStepsDelayChanges changes the delay of a FIFO queue, and restarts before the store has applied it.
func testStepsDelayChanges(_ testing.TB, e *env, l layout) {
	n := 2 * overAStep()
	q := e.fifo("q", withDelay(10*time.Second))
	l.fill(e, q, n)
	e.clock.Advance(10 * time.Second)
	e.wantCounts(q, counts{Visible: int64(n)})
	held := e.wantReceiveRetrying(q, 1, time.Hour, "m0")

	e.update(q, func(q *engine.Queue) { q.Delay = time.Minute })
	reopenIfPersistent(e)
	e.ackAll(q, held)
	e.wantReceiveRetrying(q, 10, time.Hour, "")
	e.wantCounts(q, counts{Delayed: int64(n - 1)})

	e.update(q, func(q *engine.Queue) { q.Delay = time.Second })
	e.wantCounts(q, counts{Visible: int64(n - 1)})
	takeAll(e, q, n-1, time.Hour)
}

// testStepsExpiredStayGone raises the retention while expired messages wait for their removal.
func testStepsExpiredStayGone(t testing.TB, e *env, l layout) {
	n := 2 * overAStep()
	q := e.create("q", l.option, withRetention(time.Hour))
	l.fill(e, q, n)
	held := takeAll(e, q, n, 10*time.Hour)
	last := refsOf(held[n-1:])
	e.clock.Advance(time.Millisecond)
	e.sendAll(q, l.message("live"))

	e.clock.Advance(time.Hour - time.Millisecond)
	e.update(q, func(q *engine.Queue) { q.Retention = 5 * time.Hour })
	reopenIfPersistent(e)

	page, err := e.store.Peek(t.Context(), engine.PeekParams{Queue: q.ID, Limit: 10, Newest: true})
	if err != nil || len(page.Messages) != 1 {
		t.Errorf("a peek found %d messages, %v; want the live one", len(page.Messages), err)
	}
	e.wantAck(q, engine.AcceptStale, last, int(engine.MessageGone))
	e.wantChange(q, engine.AcceptStale, 0, last, int(engine.MessageGone))
	e.wantReceiveRetrying(q, 10, time.Hour, "live")
	e.wantCounts(q, counts{InFlight: 1})
}

// testStepsFIFODuringExpiry receives while the groups still begin with expired messages. These
// lock nothing. The live ones come in order, and none passes one that is in flight.
func testStepsFIFODuringExpiry(_ testing.TB, e *env, l layout) {
	q := e.fifo("q", withRetention(time.Hour))
	e.sendGrouped(q, "a0")
	e.wantReceiveRetrying(q, 1, 10*time.Hour, "a0")
	l.fill(e, q, sized(25_000, 3000))
	e.sendGrouped(q, "a0 c0")
	e.clock.Advance(30 * time.Minute)
	e.sendGrouped(q, "a1 a2 a3")
	e.clock.Advance(30 * time.Minute)

	first := e.wantReceiveUpTo(q, 2, time.Hour, "a1 a2")
	e.sendGrouped(q, "c1 a4 c2")
	e.wantReceiveRetrying(q, 10, time.Hour, "c1 c2")

	e.wantChange(q, engine.RejectStale, 0, refsOf(first[:1]), ok)
	e.ackAll(q, e.wantReceiveRetrying(q, 10, time.Hour, "a1"))
	e.sendGrouped(q, "d1")
	e.wantReceiveRetrying(q, 10, time.Hour, "d1")

	e.ackAll(q, first[1:])
	e.wantReceiveRetrying(q, 10, time.Hour, "a3 a4")
	e.wantCounts(q, counts{InFlight: 5})
}

// testStepsDueInOrder lets all deadlines pass in the same millisecond.
func testStepsDueInOrder(t testing.TB, e *env, l layout) {
	n := overAStep()
	q := e.create("q", l.option)
	l.fill(e, q, n)
	takeAll(e, q, n, time.Minute)

	e.clock.Advance(time.Minute)
	reopenIfPersistent(e)

	for i := 0; i < n; {
		got := takeAll(e, q, 1, time.Hour)
		got = append(got, e.receiveRetrying(q, 500, time.Hour)...)
		for _, d := range got {
			if want := fmt.Sprint("m", i); d.Body != want || d.Receives != 2 {
				t.Fatalf("got receive %d of %s, want the second of %s", d.Receives, d.Body, want)
			}
			i++
		}
		e.ackAll(q, got)
	}
}

// testStepsExpiredDeadLetters has dead letters expire by their first send, between messages
// that arrived earlier and live on.
func testStepsExpiredDeadLetters(_ testing.TB, e *env) {
	n := overAStep()
	q, dead := e.createWithDLQ("q", "dead", withRetention(time.Hour))
	plainLayout.fill(e, q, n)
	takeAll(e, q, n, time.Minute)

	e.clock.Advance(30 * time.Minute)
	e.send(dead, "before")
	e.drain()
	e.wantReceiveRetrying(q, 1, 0, "")
	e.wantCounts(dead, counts{Visible: int64(n + 1)})
	held := takeAll(e, dead, n+1, 20*time.Minute)

	e.clock.Advance(30 * time.Minute)
	e.wantAck(dead, engine.AcceptStale, refsOf(held[n:]), int(engine.MessageGone))
	e.update(dead, func(q *engine.Queue) { q.Retention = 2 * time.Hour })
	e.wantReceiveRetrying(dead, 10, time.Minute, "before")
	e.wantCounts(dead, counts{InFlight: 1})
}

// testStepsDeadLetterToExpiredGroup receives a dead letter whose group has only expired messages.
func testStepsDeadLetterToExpiredGroup(_ testing.TB, e *env) {
	dead := e.fifo("dead", withRetention(time.Minute))
	q := e.fifo("q", withRedrive("dead", 1))
	fifoOne.fill(e, dead, overAStep(), func(m *engine.NewMessage) { m.Group = "a" })
	e.clock.Advance(2 * time.Minute)
	e.sendGrouped(q, "a1")
	e.wantReceiveRetrying(q, 1, 0, "a1")
	e.wantReceiveRetrying(q, 1, 0, "")
	e.wantReceiveRetrying(dead, 1, time.Hour, "a1")
}

// testStepsEditWhileMuchIsDue moves a message whose deadline has passed, but that no step has reached yet.
func testStepsEditWhileMuchIsDue(t testing.TB, e *env) {
	n := overAStep()
	q := e.fifo("q")
	fifoOne.fill(e, q, n)
	last := takeAll(e, q, n, time.Second)[n-1]
	e.clock.Advance(time.Second)
	edits := []engine.Edit{{Sequence: last.Sequence, Op: engine.EditMove, Target: q.ID}}
	r, err := e.store.Edit(t.Context(), engine.EditParams{Queue: q.ID, Edits: edits})
	if err != nil || r.Edits[0].Err != nil {
		t.Fatalf("Edit gave %+v, %v; want no errors", r, err)
	}
	e.wantCounts(q, counts{Visible: int64(n)})
}

// testStepsMoveWhileMuchIsDue checks that a task does not end before the store has seen all passed deadlines.
// Those of later messages come first.
func testStepsMoveWhileMuchIsDue(_ testing.TB, e *env) {
	q := e.create("q")
	target := e.create("target")
	e.send(q, "held")
	e.wantReceiveFor(q, time.Minute, "held")

	task := e.moves.start(q, target, 0)
	plainLayout.fill(e, q, overAStep(), func(m *engine.NewMessage) { m.Delay = new(time.Second) })
	e.clock.Advance(time.Minute)
	e.moves.drain()
	e.moves.want(q, task, engine.MoveCompleted, engine.NoFailure, 1)
	e.wantReceive(target, "held")
}

// testStepsContentsDuringPurges receives contents that a store may read after its commit. Each
// comes whole and under its own ID, or not at all.
func testStepsContentsDuringPurges(t testing.TB, e *env) {
	q := e.create("q")
	bodyOf := func(id engine.MessageID) string { return strings.Repeat(id.String(), 1000) }
	ctx := t.Context()

	receive := func() error {
		m := message("")
		m.Body = bodyOf(m.ID)
		if _, err := e.store.Send(ctx, engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{m}}); err != nil {
			return err
		}

		r, err := e.store.Receive(ctx, engine.ReceiveParams{Queue: q.ID, Max: 10})
		if err != nil {
			return err
		}

		for _, d := range r.Messages {
			if d.Body != bodyOf(d.ID) {
				return fmt.Errorf("message %v has another body, of %d bytes", d.ID, len(d.Body))
			}
		}
		return nil
	}

	purge := func() error {
		if err := e.store.PurgeQueue(ctx, engine.PurgeQueueParams{Queue: q.ID}); err != nil {
			return err
		}

		_, err := e.store.Sweep(ctx)
		return err
	}

	calls := []func() error{receive, receive, receive, purge}
	parallel(t, len(calls), func(worker int) error {
		for range sized(200, 30) {
			if err := calls[worker](); err != nil {
				return err
			}
		}
		return nil
	})
}

// testStepsStatsMissNoCommit follows the changes of queues that are written meanwhile. It looks only when
// Changed says so, and must find each send in a minute.
func testStepsStatsMissNoCommit(t testing.TB, e *env) {
	const (
		queues  = 4
		minutes = 3
		sends   = 4
	)
	var all []*engine.Queue
	for i := range queues {
		all = append(all, e.create(fmt.Sprint("q", i)))
	}

	// One node, since a revision means nothing to another.
	follower := e.store
	if many, ok := follower.(*nodes); ok {
		follower = many.all[0]
	}

	type minute struct {
		queue engine.QueueID
		start int64
	}
	seen := make(map[minute]int64)
	var r engine.StatsResult
	var sum int64
	follow := func(want int64) (err error) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for sum != want {
			select {
			case <-follower.Changed(r.Revision):
			case <-ctx.Done():
				return fmt.Errorf("saw %d sends, want %d", sum, want)
			}

			r, err = follower.Stats(ctx, engine.StatsParams{Since: r.Revision, Minutes: true})
			if err != nil {
				return err
			}

			for _, s := range r.Queues {
				if s.Totals.Sent != s.Counts.Visible {
					return fmt.Errorf("%+v and %+v are not from one commit", s.Totals, s.Counts)
				}
				for _, m := range s.Minutes {
					key := minute{queue: s.Queue.ID, start: m.Start.Unix()}
					sum += m.Sent - seen[key]
					seen[key] = m.Sent
				}
			}
		}
		return nil
	}

	for range minutes {
		want := sum + queues*sends
		parallel(t, queues+1, func(worker int) error {
			if worker == queues {
				return follow(want)
			}
			for range sends {
				_, err := e.store.Send(t.Context(), engine.SendParams{Queue: all[worker].ID, Messages: []engine.NewMessage{message("m")}})
				if err != nil {
					return err
				}
			}
			return nil
		})
		e.clock.Advance(time.Minute)
	}

	for key, sent := range seen {
		if sent != sends {
			t.Errorf("saw %d sends in %+v, want %d", sent, key, sends)
		}
	}
}
