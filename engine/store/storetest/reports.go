package storetest

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
)

func reportsTests() []test {
	return []test{
		{"Send", testReportsSend},
		{"Receive", testReportsReceive},
		{"MessageReturned", testReportsMessageReturned},
		{"InFlightCapacityFreed", testReportsInFlightCapacityFreed},
		{"Sweep", testReportsSweep},
		{"SweepOfManyQueues", testReportsSweepOfManyQueues},
		{"LateChange", testReportsLateChange},
		{"Delete", testReportsDelete},
		{"DeadLetters", testReportsDeadLetters},
		{"NothingHappened", testReportsNothingHappened},
	}
}

// wantReport consumes the reports so far. It checks that the queue's report announces at least ready
// messages and, unless in is zero, a due time at most that far away.
func wantReport(e *env, q *engine.Queue, ready int, in time.Duration) {
	e.t.Helper()
	r := e.log.take()[q.ID]
	if r.Ready < ready {
		e.t.Errorf("the reports promise %d messages, want at least %d", r.Ready, ready)
	}
	if in == 0 {
		return
	}
	want := e.clock.Now().Add(in)
	if r.Due.IsZero() || r.Due.After(want) {
		e.t.Errorf("the earliest due time reported is %v, want %v", r.Due, want)
	}
}

func testReportsSend(t testing.TB, e *env) {
	q := e.create("q")
	other := e.create("other")
	e.log.take()

	e.send(q, "a b c")
	wantReport(e, q, 3, 0)
	e.sendLater(q, time.Minute, "d")
	wantReport(e, q, 0, time.Minute)

	long := time.Hour
	short := time.Second
	x := message("x")
	y := message("y")
	z := message("z")
	x.Delay = &long
	z.Delay = &short
	e.sendAll(q, x, y, z)
	wantReport(e, q, 1, time.Second)

	e.send(other, "a")
	reports := e.log.take()
	if _, told := reports[q.ID]; told || reports[other.ID].Ready < 1 {
		t.Errorf("a send to one queue was reported as %+v, want %v ready and nothing about %v", reports, other.ID, q.ID)
	}
}

func testReportsReceive(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	e.log.take()
	e.receive(q, 1)
	wantReport(e, q, 0, 30*time.Second)
	e.receiveFor(q, 1, time.Second)
	wantReport(e, q, 0, time.Second)
}

func testReportsMessageReturned(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b c d")
	got := e.wantReceive(q, "a b c d")

	e.log.take()
	e.wantChange(q, engine.RejectStale, 0, refsOf(got[:2]), ok, ok)
	wantReport(e, q, 2, 0)

	e.wantChange(q, engine.RejectStale, 5*time.Second, refsOf(got[2:3]), ok)
	wantReport(e, q, 0, 5*time.Second)

	e.release(q, got[2].Ref, got[3].Ref)
	wantReport(e, q, 2, 0)

	got = e.wantReceive(q, "a b c d")
	e.log.take()
	e.wantChangeWith(engine.ChangeVisibilityParams{
		Queue: q.ID,
		Changes: []engine.Change{
			{Ref: got[0].Ref, Timeout: time.Hour}, {Ref: got[1].Ref, Timeout: time.Minute}, {Ref: got[2].Ref, Timeout: 0},
		},
	}, ok, ok, ok)
	wantReport(e, q, 1, time.Minute)
}

func testReportsInFlightCapacityFreed(_ testing.TB, e *env) {
	full := func(name string) (*engine.Queue, []engine.Ref) {
		q := e.create(name, withRetention(time.Minute))
		e.send(q, "a b")
		e.clock.Advance(time.Second)
		e.send(q, "c")
		refs := refsOf(wantReceiveLimited(e, q, 2, 2, "a b", false))
		wantReceiveLimited(e, q, 2, 1, "", true)
		e.log.take()
		return q, refs
	}
	q, refs := full("Acknowledge")
	e.wantAck(q, engine.RejectStale, refs[:1], ok)
	wantReport(e, q, 1, 0)

	q, refs = full("AcknowledgeUnderAnotherRule")
	e.wantAck(q, engine.AcceptStale, refs, ok, ok)
	wantReport(e, q, 1, 0)

	q, _ = full("Purge")
	e.purge(q)
	wantReport(e, q, 1, 0)

	q, refs = full("Expiry")
	e.wantChange(q, engine.RejectStale, time.Hour, refs, ok, ok)
	e.log.take()
	e.clock.Advance(59 * time.Second)
	e.drain()
	wantReport(e, q, 1, 0)
	wantReceiveLimited(e, q, 2, 2, "c", false)
}

func testReportsSweep(t testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	e.sendLater(q, 10*time.Second, "c d e")
	e.wantReceive(q, "a b")
	e.drain()
	e.log.take()

	e.clock.Advance(10 * time.Second)
	e.drain()
	wantReport(e, q, 3, 0)

	e.clock.Advance(20 * time.Second)
	e.drain()
	wantReport(e, q, 2, 0)

	e.clock.Advance(time.Hour)
	e.drain()
	if r := e.log.take()[q.ID]; r.Ready != 0 {
		t.Logf("a sweep with nothing due promises %d messages", r.Ready)
	}
}

func testReportsSweepOfManyQueues(t testing.TB, e *env) {
	queues := make(map[engine.QueueID]string)
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		q := e.create(name)
		e.sendMany(q, 400, func(int) time.Duration { return 10 * time.Second })
		queues[q.ID] = name
	}
	idle := e.create("idle")
	e.sendLater(idle, time.Hour, "x")
	e.log.take()

	e.clock.Advance(10 * time.Second)
	e.drain()
	reports := e.log.take()
	for id, name := range queues {
		if reports[id].Ready < 400 {
			t.Errorf("queue %s: the reports promise %d messages, want at least 400", name, reports[id].Ready)
		}
	}
}

func testReportsLateChange(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a")
	d := e.wantReceiveOnly(q, "a")
	e.clock.Advance(time.Hour)
	e.drain()
	e.log.take()

	e.wantChange(q, engine.RejectStale, time.Minute, []engine.Ref{d.Ref}, ok)
	wantReport(e, q, 0, time.Minute)

	e.clock.Advance(time.Minute)
	e.drain()
	wantReport(e, q, 1, 0)
	e.wantReceiveOnly(q, "a")
}

func testReportsDelete(t testing.TB, e *env) {
	q := e.create("q")
	other := e.create("other")
	e.send(q, "a")
	e.log.take()

	e.delete(q)
	reports := e.log.take()
	if !reports[q.ID].Deleted {
		t.Errorf("the deletion was reported as %+v, want Deleted", reports[q.ID])
	}
	if reports[other.ID].Deleted {
		t.Error("the deletion of another queue was reported")
	}

	heir := e.create("q")
	e.send(heir, "b")
	e.drain()
	if r := e.log.take()[heir.ID]; r.Deleted || r.Ready < 1 {
		t.Errorf("a send to the recreated queue was reported as %+v, want Ready and not Deleted", r)
	}
}

func testReportsNothingHappened(t testing.TB, e *env) {
	q := e.create("q")
	e.log.take()
	e.wantReceive(q, "")
	_, err := e.store.Send(t.Context(), engine.SendParams{Queue: engine.QueueID{9}, Messages: []engine.NewMessage{message("a")}})
	wantCode(t, "Send", err, engine.QueueNotFound)
	e.wantAck(q, engine.RejectStale, []engine.Ref{"malformed"}, int(engine.InvalidReceipt))
	for id, r := range e.log.take() {
		if id == (engine.QueueID{9}) || r.Deleted || !r.Due.IsZero() {
			t.Errorf("calls that did nothing were reported as %+v, want no unknown queue, deletion or due time", r)
		}
	}
}

func wantWoken(e *env, q *engine.Queue) {
	e.t.Helper()
	if e.log.take()[q.ID].Ready == 0 {
		e.t.Fatalf("%s was not reported as ready", q.Name.Name)
	}
}

func testReportsDeadLetters(t testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead")
	e.send(q, "a b")
	want := &engine.DeadLetters{Target: dead.Name}
	for _, d := range e.wantReceive(q, "a b") {
		want.Sequences = append(want.Sequences, d.Sequence)
	}
	if got := e.log.take()[q.ID].DeadLetters; got != nil {
		t.Errorf("after the first receive, the reports have the dead letters %+v, want none", got)
	}

	e.clock.Advance(time.Minute)
	want.At = e.clock.Now()
	e.wantReceiveRetrying(q, 10, time.Minute, "")
	e.drain()

	got := e.log.take()[q.ID].DeadLetters
	if got != nil {
		slices.Sort(got.Sequences)
		got.Sequences = slices.Compact(got.Sequences) // the model reports a commit to each of its nodes
	}
	slices.Sort(want.Sequences)
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("the dead letters of the reports (-want +got):\n%s", d)
	}
}
