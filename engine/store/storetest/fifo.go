package storetest

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
)

func fifoTests() []test {
	return []test{
		{"OrderInAGroup", testFIFOOrderInAGroup},
		{"RunsOfSeveralGroups", testFIFORunsOfSeveralGroups},
		{"FillsUpToMax", testFIFOFillsUpToMax},
		{"RecordedTimeoutZero", testFIFORecordedTimeoutZero},
		{"RecordedFreedHead", testFIFORecordedFreedHead},
		{"RecordedTimedOut", testFIFORecordedTimedOut},
		{"RecordedDeleted", testFIFORecordedDeleted},
		{"ServedGroupMovesToEnd", testFIFOServedGroupMovesToEnd},
		{"NewGroupsJoinTheEnd", testFIFONewGroupsJoinTheEnd},
		{"NewMessagesKeepThePlace", testFIFONewMessagesKeepThePlace},
		{"GroupOrderByAvailability", testFIFOGroupOrderByAvailability},
		{"GroupOrderByDeadline", testFIFOGroupOrderByDeadline},
		{"ReturnsNeverRankLast", testFIFOReturnsNeverRankLast},
		{"Counts", testFIFOCounts},
		{"MoreAndNextDue", testFIFOMoreAndNextDue},
		{"InFlightLimit", testFIFOInFlightLimit},
		{"Sequence", testFIFOSequence},
		{"GroupNamesAreExact", testFIFOGroupNamesAreExact},
		{"QueuesAreIndependent", testFIFOQueuesAreIndependent},
		{"ManyGroups", testFIFOManyGroups},
		{"DeepGroup", testFIFODeepGroup},
		{"KindIsKept", testFIFOKindIsKept},
		{"ExpiredGroupBeginsAnew", testFIFOExpiredGroupBeginsAnew},
		{"ExpiredHeadLocksNothing", testFIFOExpiredHeadLocksNothing},
	}
}

func testFIFOOrderInAGroup(t testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2")
	e.clock.Advance(time.Second)
	e.sendGrouped(q, "a3")
	e.sendGrouped(q, "a4 a5")

	got := e.wantReceive(q, "a1 a2 a3 a4 a5")
	for _, d := range got {
		if d.Group != "a" || d.Receives != 1 || d.Source != (engine.QueueName{}) {
			t.Errorf("%s: group %q, %d receives, source %v; want group a, 1 receive and no source", d.Body, d.Group, d.Receives, d.Source)
		}
	}
	e.wantReceive(q, "")

	e.clock.Advance(30 * time.Second)
	e.wantReceive(q, "a1 a2 a3 a4 a5")
}

func testFIFORunsOfSeveralGroups(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 b1 a2 c1 b2 a3")
	e.wantReceive(q, "a1 a2 a3 b1 b2 c1")
	e.wantReceive(q, "")
}

func testFIFOFillsUpToMax(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3 b1 b2 b3 c1 c2")
	e.wantReceiveUpTo(q, 4, time.Minute, "a1 a2 a3 b1")
	e.wantReceiveUpTo(q, 1, time.Minute, "c1")
	e.wantReceive(q, "")
	e.wantCounts(q, counts{Visible: 3, InFlight: 5})
	e.clock.Advance(time.Minute)
	if runs := groupsIn(e.t, e.receive(q, 10)); runs["a"] != "a1 a2 a3" || runs["b"] != "b1 b2 b3" || runs["c"] != "c1 c2" {
		e.t.Errorf("received %v, want the groups whole and in order", runs)
	}
}

func testFIFOReturnsNeverRankLast(_ testing.TB, e *env) {
	q := e.fifo("q", withTimeout(0))
	e.sendGrouped(q, "a1 a2 a3")
	for range 5 {
		e.wantReceiveUpTo(q, 1, 0, "a1")
	}

	e.sendGrouped(q, "a4")
	for n := range 3 {
		for i, d := range e.wantReceiveUpTo(q, 10, 0, "a1 a2 a3 a4") {
			want := n + 1
			if i == 0 {
				want += 5
			}
			if d.Receives != want {
				e.t.Errorf("%s: %d receives, want %d", d.Body, d.Receives, want)
			}
		}
	}
}

func testFIFOCounts(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 a3 b1")
	e.wantCounts(q, counts{Visible: 4})

	got := e.wantReceiveUpTo(q, 1, 30*time.Second, "a1")
	e.wantCounts(q, counts{Visible: 3, InFlight: 1})
	e.sendGrouped(q, "a4")
	e.wantCounts(q, counts{Visible: 4, InFlight: 1})
	if c := e.counts(q); !c.Oldest.Equal(Epoch) {
		e.t.Errorf("the oldest was sent at %v, want %v", c.Oldest, Epoch)
	}

	e.wantAck(q, engine.RejectStale, refsOf(got), ok)
	e.wantCounts(q, counts{Visible: 4})
	e.wantReceiveUpTo(q, 10, 30*time.Second, "b1 a2 a3 a4")
	e.wantCounts(q, counts{InFlight: 4})

	e.clock.Advance(30 * time.Second)
	e.wantCounts(q, counts{Visible: 4})
	e.purge(q)
	e.wantCounts(q, counts{})
}

func testFIFOMoreAndNextDue(t testing.TB, e *env) {
	q := e.fifo("q")
	receive := func(most int, want string, more bool, due time.Duration) {
		t.Helper()
		r := e.receiveAll(engine.ReceiveParams{Queue: q.ID, Max: most})
		if bodiesOf(r.Messages) != want || r.More != more {
			t.Fatalf("received %q, more %v; want %q, %v", bodiesOf(r.Messages), r.More, want, more)
		}
		at := e.clock.Now().Add(due)
		if len(r.Messages) < most && due > 0 && (r.NextDue.IsZero() || r.NextDue.After(at) || !r.NextDue.After(e.clock.Now())) {
			t.Errorf("received %q of at most %d: NextDue is %v, want at most %v", want, most, r.NextDue, at)
		}
	}

	e.sendGrouped(q, "a1 a2 b1")
	receive(1, "a1", true, 0)
	receive(1, "b1", false, 0)
	receive(1, "", false, 30*time.Second)

	e.clock.Advance(10 * time.Second)
	e.sendGrouped(q, "c1 c2")
	receive(1, "c1", false, 0)
	receive(10, "", false, 20*time.Second)
}

func testFIFOInFlightLimit(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 a2 b1 c1")
	got := wantReceiveLimited(e, q, 3, 10, "a1 a2 b1", false)
	wantReceiveLimited(e, q, 3, 10, "", true)

	e.wantAck(q, engine.RejectStale, refsOf(got[:1]), ok)
	wantReceiveLimited(e, q, 3, 10, "c1", false)
	e.sendGrouped(q, "a3")
	wantReceiveLimited(e, q, 3, 10, "", false)
	wantReceiveLimited(e, q, 4, 10, "", false)

	e.wantAck(q, engine.RejectStale, refsOf(got[1:2]), ok)
	wantReceiveLimited(e, q, 2, 10, "", true)
	wantReceiveLimited(e, q, 3, 10, "a3", false)
}

func testFIFOSequence(t testing.TB, e *env) {
	q := e.fifo("q")
	want := make(map[string]uint64)
	last := make(map[string]uint64)
	for i := range 5 {
		bodies := fmt.Sprintf("a%d b%d a%d", 2*i, i, 2*i+1)
		for j, s := range e.sendGrouped(q, bodies) {
			body := []string{fmt.Sprintf("a%d", 2*i), fmt.Sprintf("b%d", i), fmt.Sprintf("a%d", 2*i+1)}[j]
			if s.Sequence <= last[groupOf(body)] || s.Duplicate {
				t.Errorf("%s: sequence %d follows %d, duplicate %v; want an increase and no duplicate", body, s.Sequence, last[groupOf(body)], s.Duplicate)
			}
			want[body] = s.Sequence
			last[groupOf(body)] = s.Sequence
		}
	}

	for range 2 {
		for _, d := range e.receiveFor(q, 20, 0) {
			if d.Sequence != want[d.Body] {
				t.Errorf("%s: sequence %d, want %d", d.Body, d.Sequence, want[d.Body])
			}
		}
	}
}

func testFIFOGroupNamesAreExact(_ testing.TB, e *env) {
	q := e.fifo("q")
	names := e.texts("a", "A", "a.", "a%", "a_", "'a", "a\x00", "ä", "ab", "a/b", "!~")
	for _, name := range names {
		for i := range 2 {
			n := grouped(fmt.Sprint(i))
			n.Group = name
			e.sendAll(q, n)
		}
	}
	for _, name := range names {
		d := e.wantReceiveUpTo(q, 1, time.Hour, "0")[0]
		if d.Group != name {
			e.t.Fatalf("received a message of group %q, want %q", d.Group, name)
		}
	}
	e.wantReceive(q, "")
}

func testFIFOQueuesAreIndependent(_ testing.TB, e *env) {
	q := e.fifo("q")
	other := e.fifo("other")
	e.sendGrouped(q, "a1 a2")
	e.sendGrouped(other, "a3 a4")
	got := e.wantReceiveUpTo(q, 1, time.Minute, "a1")
	e.wantReceiveUpTo(other, 10, time.Minute, "a3 a4")
	e.wantAck(q, engine.RejectStale, refsOf(got), ok)
	e.wantReceive(other, "")
	e.wantReceive(q, "a2")
}

func testFIFOManyGroups(t testing.TB, e *env) {
	const (
		groups = 400
		each   = 3
	)
	q := e.fifo("q")
	for i := range each {
		for g := 0; g < groups; g += 50 {
			var messages []engine.NewMessage
			for j := range 50 {
				messages = append(messages, grouped(fmt.Sprintf("g%d.%d", g+j, i)))
			}
			e.sendAll(q, messages...)
		}
	}

	next := make(map[string]int)
	for total := 0; total < groups*each; {
		got := e.receive(q, 50)
		if len(got) == 0 {
			t.Fatalf("received nothing after %d of %d messages", total, groups*each)
		}
		for _, d := range got {
			if want := fmt.Sprintf("%s%d", d.Group, next[d.Group]); d.Body != want {
				t.Fatalf("received %s, want %s", d.Body, want)
			}
			next[d.Group]++
		}
		total += len(got)
		e.ackAll(q, got)
	}

	e.wantCounts(q, counts{})
}

func testFIFODeepGroup(t testing.TB, e *env) {
	const n = 2000
	q := e.fifo("q")
	for i := 0; i < n; i += 100 {
		var messages []engine.NewMessage
		for j := range 100 {
			messages = append(messages, grouped(fmt.Sprintf("a%d", i+j)))
		}
		e.sendAll(q, messages...)
	}

	for i := 0; i < n; {
		got := e.receive(q, 1+i%20)
		if len(got) == 0 {
			t.Fatalf("received nothing after %d of %d messages", i, n)
		}
		for _, d := range got {
			if want := fmt.Sprintf("a%d", i); d.Body != want {
				t.Fatalf("received %s, want %s", d.Body, want)
			}
			i++
		}
		e.wantReceiveUpTo(q, 1, 0, "")
		e.ackAll(q, got)
	}

	e.wantCounts(q, counts{})
}

func testFIFOKindIsKept(t testing.TB, e *env) {
	q := e.fifo("q", func(p *engine.CreateQueueParams) { p.DedupPerGroup = true })
	plain := e.fifo("plain")
	e.update(q, func(q *engine.Queue) {
		q.Kind = engine.Standard
		q.DedupPerGroup = false
	})
	if got := e.find(q.Name); got.Kind != engine.FIFO || !got.DedupPerGroup {
		t.Errorf("a FIFO queue with deduplication for each group came back as %+v, want FIFO with DedupPerGroup", got)
	}
	if got := e.find(plain.Name); got.Kind != engine.FIFO || got.DedupPerGroup {
		t.Errorf("a FIFO queue came back as %+v, want FIFO without DedupPerGroup", got)
	}
}

// testFIFOExpiredHeadLocksNothing receives from a group whose first message has expired, as
// in many others, and goes on in it.
func testFIFOExpiredHeadLocksNothing(_ testing.TB, e *env) {
	const n = 400
	q := e.fifo("q", withRetention(time.Hour))
	var messages []engine.NewMessage
	for i := range n {
		m := grouped("old")
		m.Group = fmt.Sprint("g", i)
		messages = append(messages, m)
	}
	e.sendAll(q, append(messages, grouped("a1"))...)

	e.clock.Advance(time.Minute)
	e.sendGrouped(q, "a2 a3")

	e.clock.Advance(time.Hour - time.Minute)
	e.ackAll(q, e.wantReceiveRetrying(q, 1, time.Minute, "a2"))
	e.wantReceiveRetrying(q, 10, time.Minute, "a3")
}
