package storetest

import (
	"errors"
	"testing"
	"time"

	"queues/engine"
)

func totalsTests() []test {
	return append(forKinds([]kindTest{
		{"Cycle", testTotalsCycle},
		{"ProcessingTime", testTotalsProcessingTime},
		{"Returned", testTotalsReturned},
		{"Expired", testTotalsExpired},
		{"DeadLettersAndMoves", testTotalsDeadLettersAndMoves},
		{"Edits", testTotalsEdits},
	}), test{"DuplicatesAndAttempts", testTotalsDuplicatesAndAttempts}, test{"OldDeadLetters", testTotalsOldDeadLetters},
		test{"SentBytes", testTotalsSentBytes})
}

// kindTest is a test that runs once for each kind of queue.
type kindTest struct {
	name string
	run  func(t testing.TB, e kindEnv)
}

// kindEnv makes queues and messages of one kind.
type kindEnv struct {
	*env
	kind    func(*engine.CreateQueueParams)
	message func(body string) engine.NewMessage
}

func forKinds(tests []kindTest) (all []test) {
	standard := func(*engine.CreateQueueParams) {}
	fair := func(body string) engine.NewMessage {
		n := message(body)
		n.Group = groupOf(body)
		return n
	}
	for _, tc := range tests {
		all = append(all,
			test{tc.name, func(t testing.TB, e *env) { tc.run(t, kindEnv{env: e, kind: standard, message: message}) }},
			test{tc.name + "Fair", func(t testing.TB, e *env) { tc.run(t, kindEnv{env: e, kind: standard, message: fair}) }},
			test{tc.name + "FIFO", func(t testing.TB, e *env) { tc.run(t, kindEnv{env: e, kind: asFIFO, message: grouped}) }})
	}
	return all
}

// put sends a message for each letter and returns the size of one.
func (e kindEnv) put(q *engine.Queue, letters string) int64 {
	e.t.Helper()
	for _, letter := range letters {
		e.sendAll(q, e.message(string(letter)))
	}
	return storedSize(e.message("a").Message)
}

func readStats(e *env, p engine.StatsParams) engine.StatsResult {
	e.t.Helper()
	r, err := e.store.Stats(e.t.Context(), p)
	if err != nil {
		e.t.Fatalf("Stats: %v", err)
	}
	return r
}

// statsOf returns the statistics of a queue, with its minutes.
func statsOf(e *env, q *engine.Queue) engine.QueueStats {
	e.t.Helper()
	r := readStats(e, engine.StatsParams{Queue: q.ID, Minutes: true})
	if len(r.Queues) != 1 || r.Queues[0].Queue.ID != q.ID {
		e.t.Fatalf("Stats of %s gave %+v, want only that queue", q.Name.Name, r.Queues)
	}
	return r.Queues[0]
}

// wantTotals compares a queue's totals and size, and its counts with those of Counts.
func wantTotals(e *env, q *engine.Queue, want engine.Totals, bytes int64) {
	e.t.Helper()
	got := statsOf(e, q)
	if got.Totals != want || got.Bytes != bytes {
		e.t.Fatalf("%s has %+v and %d bytes, want %+v and %d", q.Name.Name, got.Totals, got.Bytes, want, bytes)
	}
	if c := e.countsNow(q); !sameCounts(got.Counts, c) {
		e.t.Fatalf("Stats of %s has %+v, Counts %+v", q.Name.Name, got.Counts, c)
	}
}

func wantLifetime(e *env, q *engine.Queue, want engine.LifetimeTotals) {
	e.t.Helper()
	if got := statsOf(e, q).Lifetime; got != want {
		e.t.Fatalf("%s has %+v, want %+v", q.Name.Name, got, want)
	}
}

// unaccounted returns how many of the messages that entered a queue are neither in the queue nor counted
// under an outcome. It is negative if a message was counted twice.
func unaccounted(s engine.QueueStats) int64 {
	t, l := s.Totals, s.Lifetime
	return t.Sent + t.DeadArrived - s.Messages() - t.Deleted - t.DeadLettered - t.Expired - l.Purged - l.Removed - l.Redriven
}

func testTotalsCycle(t testing.TB, e kindEnv) {
	q := e.create("q", e.kind)
	e.wantReceive(q, "")
	s := statsOf(e.env, q)
	wantTime(t, "LastSend of an unused queue", s.LastSend, time.Time{})
	wantTime(t, "LastReceive of an unused queue", s.LastReceive, time.Time{})
	wantEqual(t, "len(Minutes) of an unused queue", len(s.Minutes), 0)

	size := e.put(q, "a")
	e.clock.Advance(time.Second)
	sent := e.clock.Now()
	e.put(q, "bc")
	e.clock.Advance(time.Second)
	received := e.clock.Now()

	got := e.wantReceive(q, "a b c")
	want := engine.Totals{Sent: 3, SentBytes: 3, Received: 3}
	wantTotals(e.env, q, want, 3*size)

	e.clock.Advance(time.Second)
	e.wantReceive(q, "")
	e.wantAck(q, engine.RejectStale, []engine.Ref{got[0].Ref, got[0].Ref}, ok, int(engine.MessageGone))
	e.release(q, got[0].Ref, got[1].Ref, got[1].Ref)
	want.Deleted = 1
	want.Processed = 1
	want.ProcessingMS = 1000
	want.Undone = 1
	e.restart()
	wantTotals(e.env, q, want, 2*size)

	purged := e.clock.Now()
	e.purge(q)
	e.drain()
	wantTotals(e.env, q, want, 0)
	wantLifetime(e.env, q, engine.LifetimeTotals{Purged: 2})
	if s := statsOf(e.env, q); !s.LastSend.Equal(sent) || !s.LastReceive.Equal(received) {
		t.Errorf("last send %v and receive %v, want %v and %v", s.LastSend, s.LastReceive, sent, received)
	}
	if got := statsOf(e.env, q).LastPurge; !got.Equal(purged) {
		t.Errorf("last purge %v, want %v", got, purged)
	}

	e.delete(q)
	wantTotals(e.env, e.create("q", e.kind), engine.Totals{}, 0)
}

func testTotalsProcessingTime(t testing.TB, e kindEnv) {
	q := e.create("q", e.kind)
	deleteAndWant := func(p engine.AcknowledgeParams, processed int64, sum time.Duration) {
		t.Helper()
		p.Queue = q.ID
		if results, err := e.store.Acknowledge(t.Context(), p); err != nil || errors.Join(results...) != nil {
			t.Fatalf("Acknowledge(%+v) = %v, %v; want no errors", p, results, err)
		}
		if got := statsOf(e.env, q).Totals; got.Processed != processed || got.ProcessingMS != sum.Milliseconds() {
			t.Fatalf("%d messages were processed in %d ms, want %d in %v", got.Processed, got.ProcessingMS, processed, sum)
		}
	}

	// The wait in the queue does not count, and a longer visibility timeout does not restart the time.
	e.put(q, "abcd")
	e.clock.Advance(time.Minute)
	refs := refsOf(e.wantReceiveFor(q, time.Minute, "a b c d"))
	e.clock.Advance(100 * time.Millisecond)
	e.wantChange(q, engine.RejectStale, time.Minute, refs[:1], ok)
	e.clock.Advance(50 * time.Millisecond)
	deleteAndWant(engine.AcknowledgeParams{Refs: refs[:2]}, 2, 300*time.Millisecond)

	deleteAndWant(engine.AcknowledgeParams{Refs: refs[2:3], ByOperator: true}, 2, 300*time.Millisecond)
	deleteAndWant(engine.AcknowledgeParams{Refs: refs[3:], Filtered: true}, 2, 300*time.Millisecond)

	// Each consumer is timed from its own receive, even if the message was received again since.
	e.put(q, "ef")
	slow := refsOf(e.wantReceiveFor(q, 30*time.Second, "e f"))
	e.clock.Advance(30 * time.Second)
	fast := refsOf(e.wantReceiveFor(q, 30*time.Second, "e f"))
	e.restart()
	e.clock.Advance(5 * time.Second)
	deleteAndWant(engine.AcknowledgeParams{Refs: slow[:1], Stale: engine.AcceptStale}, 3, 35300*time.Millisecond)
	deleteAndWant(engine.AcknowledgeParams{Refs: fast[1:]}, 4, 40300*time.Millisecond)
}

func testTotalsReturned(_ testing.TB, e kindEnv) {
	q := e.create("q", e.kind, withDelay(time.Second))
	size := e.put(q, "ab")
	want := engine.Totals{Sent: 2, SentBytes: 2}
	wantTotals(e.env, q, want, 2*size)
	e.clock.Advance(time.Second) // the end of a delay is no return
	e.drain()
	wantTotals(e.env, q, want, 2*size)

	refs := refsOf(e.wantReceive(q, "a b"))
	e.wantChange(q, engine.RejectStale, time.Minute, refs, ok, ok)
	e.wantChange(q, engine.RejectStale, 0, []engine.Ref{refs[0], refs[0]}, ok, ok)
	want.Received = 2
	want.Returned = 1
	wantTotals(e.env, q, want, 2*size)

	e.clock.Advance(time.Minute)
	e.drain()
	want.Returned = 2
	wantTotals(e.env, q, want, 2*size)

	e.wantReceiveFor(q, 0, "a b")
	e.wantAck(q, engine.RejectStale, refs, int(engine.StaleReceipt), int(engine.StaleReceipt))
	want.Received = 4
	want.Returned = 4
	wantTotals(e.env, q, want, 2*size)
}

func testTotalsExpired(_ testing.TB, e kindEnv) {
	q := e.create("q", e.kind, withRetention(time.Hour))
	size := e.put(q, "ab")
	e.receiveFor(q, 1, 2*time.Hour)
	e.clock.Advance(time.Minute)
	e.put(q, "c")
	e.clock.Advance(59 * time.Minute)
	e.drain()
	wantTotals(e.env, q, engine.Totals{Sent: 3, SentBytes: 3, Received: 1, Expired: 2}, size)
}

func testTotalsDeadLettersAndMoves(_ testing.TB, e kindEnv) {
	q, dead := e.createWithDLQ("q", "dead", e.kind)
	size := e.put(q, "ab")
	e.wantReceiveFor(q, 0, "a b")
	e.clock.Advance(time.Second)
	e.wantReceiveRetrying(q, 10, 0, "")
	want := engine.Totals{Sent: 2, SentBytes: 2, Received: 2, Returned: 2, DeadLettered: 2}
	wantTotals(e.env, q, want, 0)
	wantTotals(e.env, dead, engine.Totals{DeadArrived: 2}, 2*size)

	e.moves.start(dead, q, 0)
	e.moves.drain()
	size = storedSize(e.receive(q, 1)[0].Message) // a FIFO message has a new deduplication ID
	want.Add(engine.Totals{Sent: 2, SentBytes: 2, Received: 1})
	wantTotals(e.env, q, want, 2*size)
	wantTotals(e.env, dead, engine.Totals{DeadArrived: 2}, 0)
	wantLifetime(e.env, dead, engine.LifetimeTotals{Redriven: 2})
}

func testTotalsEdits(t testing.TB, e kindEnv) {
	q := e.create("q", e.kind)
	other := e.create("other", e.kind)
	size := e.put(q, "abcd")
	got := e.wantReceive(q, "a b c d")

	_, err := e.store.Edit(t.Context(), engine.EditParams{
		Queue:    q.ID,
		InFlight: true,
		Edits: []engine.Edit{
			{Sequence: got[0].Sequence, Op: engine.EditMove, Target: other.ID, Content: new(e.message("longer"))},
			{Sequence: got[1].Sequence, Op: engine.EditDeadLetter, Target: other.ID},
			{Sequence: got[2].Sequence, Op: engine.EditRemove},
			{Sequence: got[3].Sequence, Op: engine.EditRelease},
		},
	})
	if err != nil {
		t.Fatal(err)
	}

	wantTotals(e.env, q, engine.Totals{Sent: 4, SentBytes: 4, Received: 4, Returned: 1, DeadLettered: 1}, size)
	wantLifetime(e.env, q, engine.LifetimeTotals{Removed: 1, Redriven: 1})
	edited := storedSize(e.wantReceiveOne(other, "longer").Message)
	wantTotals(e.env, other, engine.Totals{Sent: 1, SentBytes: int64(len("longer")), Received: 1, DeadArrived: 1}, edited+size)
}

func testTotalsDuplicatesAndAttempts(_ testing.TB, e *env) {
	q := e.fifo("q")
	m := grouped("a1")
	e.sendAll(q, m, m)
	e.sendAll(q, m)
	for range 2 {
		e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: 1, AttemptID: "again"})
	}

	size := storedSize(m.Message)
	wantTotals(e, q, engine.Totals{Sent: 1, SentBytes: int64(len("a1")), Received: 1}, size)

	e.purge(q)
	e.restart()
	wantLifetime(e, q, engine.LifetimeTotals{Deduplicated: 2, Purged: 1})
}

// testTotalsOldDeadLetters lets dead letters expire by the send time that they kept.
func testTotalsOldDeadLetters(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead", withRetention(time.Hour))
	for i, notice := range []func(){func() {}, func() { e.wantReceive(dead, "") }} {
		e.send(q, "a")
		e.wantReceiveOnly(q, "a")
		e.clock.Advance(30 * time.Minute)
		e.wantReceive(q, "")
		e.clock.Advance(30 * time.Minute)
		notice()
		e.drain()
		wantTotals(e, dead, engine.Totals{DeadArrived: int64(i + 1), Expired: int64(i + 1)}, 0)
	}
}

// testTotalsSentBytes checks that the total has the attributes, but no overhead of storage or encryption.
func testTotalsSentBytes(t testing.TB, e *env) {
	q := e.create("q")
	other := e.create("other")
	plain := message("body")
	plain.Sender = "sender"
	plain.Attributes = []engine.Attribute{{Name: "name", Type: "String", Value: []byte("value")}}
	encrypted := message("a long ciphertext")
	encrypted.Key = 1
	encrypted.PlainSize = 3
	const want = int64(len("body"+"name"+"String"+"value") + 3)

	e.sendAll(q, plain, encrypted)
	e.restart()
	e.moves.start(q, other, 0)
	e.moves.drain()

	for _, queue := range []*engine.Queue{q, other} {
		if got := statsOf(e, queue).Totals.SentBytes; got != want {
			t.Errorf("SentBytes of %s = %d, want %d", queue.Name.Name, got, want)
		}
	}
}
