package storetest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
)

// boundTests check that no call does all of a large job, and that others get through meanwhile.
func boundTests(f Features) []test {
	tests := slices.Concat(
		inLayouts("ManyDeadLetters", testBoundsManyDeadLetters, allLayouts...),
		inLayouts("ManyExpire", testBoundsManyExpire, allLayouts...),
		inLayouts("ManyUnreadable", testBoundsManyUnreadable, plainLayout, fairMany, fifoMany),
		[]test{
			{"LargeDeadLetters", testBoundsLargeDeadLetters},
			{"ReceiveGivesUp", testBoundsReceiveGivesUp},
			{"SearchKeepsWhatItFound", testBoundsSearchKeepsWhatItFound},
			{"MoveTasksTakeTurns", testBoundsMoveTasksTakeTurns},
			{"Peek", testBoundsPeek},
		},
	)
	if !testing.Short() && f.Nodes <= 1 { // it deletes thousands of queues on one node
		tests = append(tests, test{"ManyDeletions", testBoundsManyDeletions})
	}
	return tests
}

// The maximum numbers of messages that one transaction may move and scan. A receive may use one
// transaction per partition.
const (
	mostMoved  = 100
	mostLooked = 2000
)

// exhaustedQueue makes a queue with n visible messages that are all over a new receive limit.
func (l layout) exhaustedQueue(e *env, n int) (q, dead *engine.Queue) {
	e.t.Helper()
	dead = e.create("dead", l.option)
	q = e.create("q", l.option)
	l.fill(e, q, n)
	takeAll(e, q, n, time.Minute)
	e.clock.Advance(time.Minute)
	e.drain()
	e.setRedrive(q, "dead", 1)
	return q, dead
}

// wantAtOnce sends a message, and checks that the very next receive returns it.
func (l layout) wantAtOnce(e *env, q *engine.Queue) engine.ReceiveResult {
	e.t.Helper()
	e.sendAll(q, l.message("good"))
	r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 10})
	if bodiesOf(r.Messages) != "good" {
		e.t.Fatalf("received %q, want the good message at once", bodiesOf(r.Messages))
	}
	e.ackAll(q, r.Messages)
	return r
}

func testBoundsManyDeadLetters(t testing.TB, e *env, l layout) {
	n := sized(3000, 400)
	q, dead := l.exhaustedQueue(e, n)

	r := l.wantAtOnce(e, q)
	moved := e.countsNow(dead).Visible
	most := int64(mostMoved * q.Partitions())
	if moved < mostMoved || moved > most || !r.Sweep {
		t.Errorf("one receive moved %d and asks for a sweep: %v; want %d to %d, and true", moved, r.Sweep, mostMoved, most)
	}

	reopenIfPersistent(e)
	l.wantAtOnce(e, q)
	e.wantCounts(q, counts{})
	e.wantCounts(dead, counts{Visible: int64(n)})
}

func testBoundsManyExpire(t testing.TB, e *env, l layout) {
	n := overAStep()
	q := e.create("q", l.option, withRetention(time.Hour))
	l.fill(e, q, n)
	e.receive(q, 10)
	e.clock.Advance(time.Hour)
	r := l.wantAtOnce(e, q)
	if n > 2*mostLooked && !r.Sweep {
		t.Errorf("Receive returned no Sweep after %d messages expired, want work left for a sweep", n)
	}
	e.wantCounts(q, counts{})
}

// testBoundsManyUnreadable checks that an unreadable backlog is scanned only once, even after a restart and
// while it expires.
func testBoundsManyUnreadable(t testing.TB, e *env, l layout) {
	q := e.create("q", l.option, withRetention(time.Hour))
	n := overAStep() * q.Partitions()
	sealed := func(m *engine.NewMessage) { m.Key = 7 }
	l.fill(e, q, 1, sealed)
	e.clock.Advance(time.Minute)
	l.fill(e, q, n, sealed)

	p := engine.ReceiveParams{Queue: q.ID, Max: 10, Unreadable: []engine.KeyID{7}}
	receives := 1
	for e.receiveAll(p).More {
		receives++
		if receives > n {
			t.Fatalf("Receive still returns More after %d calls, want it to pass the unreadable messages", n)
		}
	}
	if receives < n/(mostLooked*q.Partitions()) {
		t.Errorf("%d receives have passed %d messages, want at least %d receives", receives, n, n/(mostLooked*q.Partitions()))
	}

	for i, before := range []func(){func() {}, func() { reopenIfPersistent(e) }, func() { e.clock.Advance(59 * time.Minute) }} {
		before()
		e.sendAll(q, l.message("readable"))
		got := e.receiveAll(p).Messages
		if bodiesOf(got) != "readable" {
			t.Fatalf("receive %d returned %q, want the readable message at once", i, bodiesOf(got))
		}
		e.ackAll(q, got)
	}

	if r := e.receiveAll(p); r.BlockingKey != 7 {
		t.Errorf("Receive = %+v, want BlockingKey 7", r)
	}
	takeAll(e, q, n, time.Hour)
}

func testBoundsLargeDeadLetters(t testing.TB, e *env) {
	const n = 10
	q, dead := e.createWithDLQ("q", "dead")
	body := strings.Repeat("x", 1<<20)
	plainLayout.fill(e, q, n, func(m *engine.NewMessage) { m.Body = body })
	takeAll(e, q, n, 0)
	plainLayout.wantAtOnce(e, q)
	if moved := e.countsNow(dead).Visible; moved != 8 {
		t.Errorf("%d messages of 1 MiB moved at once, want 8", moved)
	}
	if got := e.receive(dead, 1); len(got) != 1 || got[0].Body != body {
		t.Errorf("Receive returned %d dead letters, want one with its body unchanged", len(got))
	}
}

// testBoundsReceiveGivesUp has more blocked groups at each end of a queue than one receive looks at. It
// is empty, but says that there is more, and the next ones get through.
func testBoundsReceiveGivesUp(t testing.TB, e *env) {
	q, _ := fifoMany.exhaustedQueue(e, mostLooked+5*mostMoved)
	fifoMany.wantAtOnce(e, q) // the newest message needs no second receive
	e.sendGrouped(q, "good")
	fifoMany.fill(e, q, mostLooked, func(m *engine.NewMessage) {
		m.Group = fmt.Sprint("g", mostLooked)
		m.Dedup = "later " + m.Body
	})
	e.log.take()
	r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 10})
	if len(r.Messages) != 0 || !r.More || !r.Sweep {
		t.Fatalf("the receive gave %q, more %v, sweep %v; want no messages, More and Sweep", bodiesOf(r.Messages), r.More, r.Sweep)
	}
	if e.log.take()[q.ID].Ready == 0 {
		t.Error("the store reported no ready messages, want a wakeup so that a receive continues")
	}
	e.wantReceiveRetrying(q, 1, time.Hour, "good")
}

// testBoundsSearchKeepsWhatItFound has more messages with a group between two without one than a receive reads.
// It cannot find the last, but must return those that come first.
func testBoundsSearchKeepsWhatItFound(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "first")
	layout{groups: 1}.fill(e, q, 6*mostLooked)
	e.send(q, "last")
	e.wantReceiveUpTo(q, 3, time.Hour, "first m0 m1")
}

// testBoundsMoveTasksTakeTurns checks that each task gets a bounded step, and a slow one holds nobody up.
func testBoundsMoveTasksTakeTurns(t testing.TB, e *env) {
	const n = 2 * mostMoved
	target := e.create("target")
	var sources []*engine.Queue
	for i, rate := range []int{1, 0, 0} {
		q := e.create(fmt.Sprint("q", i))
		plainLayout.fill(e, q, n)
		e.moves.start(q, target, rate)
		sources = append(sources, q)
	}

	e.moves.step()
	for i, q := range sources {
		if moved := e.moves.list(q, 1)[0].Moved; moved < 1 || moved > mostMoved {
			t.Errorf("task %d has moved %d in the first step, want 1 to %d", i, moved, mostMoved)
		}
	}

	if next, want := e.moves.drain().Next, e.clock.Now().Add(time.Second); !next.Equal(want) {
		t.Errorf("the slow task goes on at %v, want %v", next, want)
	}
	e.wantCounts(target, counts{Visible: 2*n + 1})
}

func testBoundsPeek(t testing.TB, e *env) {
	q := e.create("q")
	plainLayout.fill(e, q, mostLooked+2)
	want := func(p engine.PeekParams, messages, scanned int, more bool) uint64 {
		t.Helper()
		p.Queue = q.ID
		p.Limit = 10
		got, err := e.store.Peek(t.Context(), p)
		if err != nil || len(got.Messages) != messages || got.Scanned != scanned || (got.Next != 0) != more {
			t.Errorf("Peek(%+v) returned %d of %d, next %d, %v; want %d of %d, more: %v", p, len(got.Messages), got.Scanned, got.Next, err, messages, scanned, more)
		}
		return got.Next
	}

	e.receive(q, 1)
	want(engine.PeekParams{State: engine.StateInFlight, Newest: true}, 1, 1, false)
	takeAll(e, q, mostLooked, time.Hour)
	next := want(engine.PeekParams{State: engine.StateVisible}, 0, mostLooked, true)
	want(engine.PeekParams{State: engine.StateVisible, After: next}, 1, 2, false)
}

// testBoundsManyDeletions checks that a partial result of Stats names all deleted queues, and that
// a store does not remember them for ever.
func testBoundsManyDeletions(t testing.TB, e *env) {
	const kept = 1024
	since := func(revision engine.Revision) engine.StatsResult {
		r, err := e.store.Stats(t.Context(), engine.StatsParams{Since: revision})
		wantOutcome(t, "Stats", err, ok)
		return r
	}

	var revisions []engine.Revision
	for range 2 {
		revisions = append(revisions, since("").Revision)
		for range kept {
			e.delete(e.create("q"))
		}
	}

	if r := since(revisions[1]); !r.Partial || len(r.Deleted) != kept {
		t.Errorf("Stats returned %d deletions, partial: %v; want %d in a partial result", len(r.Deleted), r.Partial, kept)
	}
	if since(revisions[0]).Partial {
		t.Error("a result is partial although deletions were forgotten")
	}
}
