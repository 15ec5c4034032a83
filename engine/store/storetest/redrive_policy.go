package storetest

import (
	"testing"
	"time"

	"queues/engine"
)

func redriveRuleTests() []test {
	return []test{
		{"TargetMissing", testRedriveRuleTargetMissing},
		{"TargetRecreated", testRedriveRuleTargetRecreated},
		{"TargetOfAnotherKind", testRedriveRuleTargetOfAnotherKind},
		{"TargetElsewhere", testRedriveRuleTargetElsewhere},
		{"SourceIsAName", testRedriveRuleSourceIsAName},
		{"RuleChanged", testRedriveRuleRuleChanged},
		{"DeadlinesCount", testRedriveRuleDeadlinesCount},
		{"ChangesDoNotCount", testRedriveRuleChangesDoNotCount},
		{"ReleasesDoNotCount", testRedriveRuleReleasesDoNotCount},
		{"InFlightMessageStays", testRedriveRuleInFlightMessageStays},
	}
}

func testRedriveRuleTargetMissing(_ testing.TB, e *env) {
	q := e.create("q", withRedrive("dead", 1))
	e.send(q, "a b")
	for i := range 4 {
		for _, d := range e.receiveRetrying(q, 10, 0) {
			if d.Receives != i+1 || d.Source != (engine.QueueName{}) {
				e.t.Errorf("%s: %d receives, want %d; source %v", d.Body, d.Receives, i+1, d.Source)
			}
		}
		e.wantCounts(q, counts{Visible: 2})
	}
	dead := e.create("dead")
	e.wantReceiveRetrying(q, 10, 0, "")
	e.wantCounts(q, counts{})
	e.wantCounts(dead, counts{Visible: 2})
}

func testRedriveRuleTargetRecreated(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead")
	e.deadLetter(q, "a")

	e.delete(dead)
	e.send(q, "b")
	e.wantReceiveFor(q, 0, "b")
	e.wantReceiveFor(q, 0, "b")

	dead = e.create("dead")
	e.wantReceiveRetrying(q, 10, 0, "")
	e.wantCounts(q, counts{})
	if d := e.wantReceiveOnly(dead, "b"); d.Receives != 3 {
		e.t.Errorf("%d receives, want 3", d.Receives)
	}
	if got := e.find(q.Name).Redrive; got == nil || got.Target != dead.Name {
		e.t.Errorf("Redrive = %+v, want the target %v", got, dead.Name)
	}
}

func testRedriveRuleTargetOfAnotherKind(_ testing.TB, e *env) {
	fifo := e.fifo("fifo")
	standard := e.create("standard")
	a := e.create("a", withRedrive("fifo", 1))
	b := e.fifo("b", withRedrive("standard", 1))
	e.send(a, "a1")
	e.sendGrouped(b, "b1")

	for range 3 {
		e.wantReceiveRetrying(a, 10, 0, "a1")
		e.wantReceiveRetrying(b, 10, 0, "b1")
	}
	e.wantCounts(fifo, counts{})
	e.wantCounts(standard, counts{})

	e.delete(fifo)
	dead := e.create("fifo")
	e.wantReceiveRetrying(a, 10, 0, "")
	e.wantReceiveRetrying(dead, 10, 0, "a1")
}

func testRedriveRuleTargetElsewhere(_ testing.TB, e *env) {
	sameRegion := e.create("dead")
	otherRegion := e.create("dead", func(p *engine.CreateQueueParams) { p.Name.Region = "eu-west-1" })
	q := e.create("q", func(p *engine.CreateQueueParams) {
		p.Settings.Redrive = &engine.Redrive{Target: otherRegion.Name, MaxReceives: 1}
	})
	e.deadLetter(q, "a")
	e.wantCounts(sameRegion, counts{})
	if d := e.wantReceiveOnly(otherRegion, "a"); d.Source != q.Name {
		e.t.Errorf("the source is %v, want %v", d.Source, q.Name)
	}
}

func testRedriveRuleSourceIsAName(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead")
	e.deadLetter(q, "a")
	e.delete(q)
	e.drain()
	if d := e.wantReceiveFor(dead, 0, "a")[0]; d.Source != named("q") {
		e.t.Errorf("the source of a deleted queue's message is %v, want q", d.Source)
	}
	e.send(dead, "b")
	if got := e.wantReceiveFor(dead, 0, "a b"); got[0].Source != named("q") || got[1].Source != (engine.QueueName{}) {
		e.t.Errorf("the sources are %v and %v, want q and none", got[0].Source, got[1].Source)
	}
}

func testRedriveRuleRuleChanged(_ testing.TB, e *env) {
	dead := e.create("dead")
	other := e.create("other")
	q := e.create("q", withTimeout(0))
	e.send(q, "a")
	for range 2 {
		e.wantReceive(q, "a")
	}

	e.setRedrive(q, "dead", 3)
	e.wantReceive(q, "a")
	e.setRedrive(q, "dead", 4)
	e.wantReceive(q, "a")
	e.setRedrive(q, "", 0)
	e.wantReceive(q, "a")

	e.setRedrive(q, "other", 2)
	e.wantReceiveRetrying(q, 10, 0, "")
	e.wantCounts(dead, counts{})
	if d := e.wantReceiveOnly(other, "a"); d.Receives != 6 {
		e.t.Errorf("%d receives, want 6", d.Receives)
	}
}

func testRedriveRuleDeadlinesCount(_ testing.TB, e *env) {
	dead := e.create("dead")
	q := e.create("q", withRedrive("dead", 2), withTimeout(10*time.Second))
	e.send(q, "a")
	for range 2 {
		e.clock.Set(e.wantReceiveOnly(q, "a").Deadline)
	}
	e.drain()
	e.wantCounts(q, counts{Visible: 1})
	e.wantReceiveRetrying(q, 10, time.Minute, "")
	e.wantCounts(dead, counts{Visible: 1})
}

func testRedriveRuleChangesDoNotCount(_ testing.TB, e *env) {
	dead := e.create("dead")
	q := e.create("q", withRedrive("dead", 2))
	e.send(q, "a")
	d := e.wantReceiveOnly(q, "a")

	for range 5 {
		e.wantChange(q, engine.RejectStale, 0, []engine.Ref{d.Ref}, ok)
		e.wantChange(q, engine.RejectStale, time.Minute, []engine.Ref{d.Ref}, ok)
	}
	e.wantChange(q, engine.RejectStale, 0, []engine.Ref{d.Ref}, ok)
	e.wantReceive(q, "a")

	e.clock.Advance(time.Minute)
	e.wantReceiveRetrying(q, 10, time.Minute, "")
	e.wantCounts(dead, counts{Visible: 1})
}

func testRedriveRuleReleasesDoNotCount(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead")
	e.send(q, "a b")

	for range 100 {
		got := e.wantReceive(q, "a b")
		e.release(q, refsOf(got)...)
	}
	e.wantCounts(q, counts{Visible: 2})
	e.wantCounts(dead, counts{})

	got := e.wantReceiveFor(q, time.Second, "a b")
	e.clock.Advance(time.Second)
	e.release(q, refsOf(got)...)
	e.wantReceiveRetrying(q, 10, 0, "")
	e.wantCounts(dead, counts{Visible: 2})
}

func testRedriveRuleInFlightMessageStays(_ testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead")
	e.send(q, "a")
	d := e.wantReceiveOnly(q, "a")

	e.send(q, "b")
	e.wantReceiveRetrying(q, 10, time.Hour, "b")
	e.wantReceiveRetrying(q, 10, time.Hour, "")
	e.wantCounts(q, counts{InFlight: 2})
	e.wantCounts(dead, counts{})

	e.wantAck(q, engine.RejectStale, []engine.Ref{d.Ref}, ok)
	e.clock.Advance(time.Hour)
	e.wantReceiveRetrying(q, 10, time.Hour, "")
	e.wantReceive(dead, "b")
}
