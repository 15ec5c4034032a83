package storetest

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
)

func reopenTests() []test {
	return []test{
		{"Queues", testReopenQueues},
		{"Messages", testReopenMessages},
		{"DeadlinesAndRefs", testReopenDeadlinesAndRefs},
		{"DeadlinesPassWhileClosed", testReopenDeadlinesPassWhileClosed},
		{"OrderAndReceives", testReopenOrderAndReceives},
		{"RemovedStaysRemoved", testReopenRemovedStaysRemoved},
		{"Cooldowns", testReopenCooldowns},
		{"Secret", testReopenSecret},
		{"ClockSetBack", testReopenClockSetBack},
		{"SequenceContinues", testReopenSequenceContinues},
		{"UnfinishedGarbage", testReopenUnfinishedGarbage},
		{"Expiry", testReopenExpiry},
		{"ReleaseAfterwards", testReopenReleaseAfterwards},
		{"EmptyAgainAndAgain", testReopenEmptyAgainAndAgain},
	}
}

func testReopenQueues(t testing.TB, e *env) {
	full := e.create("full", func(p *engine.CreateQueueParams) {
		p.Settings = fullSettings()
		p.Tags = map[string]string{"k": "v", "": "ü"}
		p.Kind = engine.Standard
	})

	changed := e.create("changed")
	e.create("deleted")
	e.clock.Advance(time.Minute)
	e.delete(e.find(named("deleted")))
	changed, err := e.store.UpdateQueue(t.Context(), engine.UpdateQueueParams{
		Queue: changed.ID,
		Touch: true,
		Change: func(q *engine.Queue) error {
			q.Settings = fullSettings()
			q.Tags = map[string]string{"x": ""}
			return nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	other := e.create("full", func(p *engine.CreateQueueParams) { p.Name.Region = "eu-west-1" })

	e.reopen()

	for _, want := range []*engine.Queue{full, changed, other} {
		if d := diffQueues(want, e.find(want.Name)); d != "" {
			t.Errorf("after a restart (-want +got):\n%s", d)
		}
	}
	_, err = e.store.FindQueue(t.Context(), named("deleted"))
	wantCode(t, "FindQueue of a deleted queue", err, engine.QueueNotFound)
	wantList(e, engine.ListQueuesParams{}, "changed full")
}

func testReopenMessages(t testing.TB, e *env) {
	q := e.create("q")
	n := engine.NewMessage{Message: FullMessage()}
	n.Body = "a"
	sent := e.sendAll(q, n)
	at := e.clock.Now()
	e.sendLater(q, time.Minute, "b")

	e.reopen()
	e.wantCounts(q, counts{Visible: 1, Delayed: 1})
	d := e.wantReceiveOnly(q, "a")
	if diff := cmp.Diff(n.Message, d.Message); diff != "" {
		t.Errorf("the message after a restart (-sent +received):\n%s", diff)
	}
	wantEqual(t, "Sequence of the message after a restart", d.Sequence, sent[0].Sequence)
	wantTime(t, "Sent of the message after a restart", d.Sent, at)
	wantEqual(t, "Receives of the message after a restart", d.Receives, 1)

	e.clock.Advance(time.Minute - time.Millisecond)
	e.wantReceive(q, "a")
	e.clock.Advance(time.Millisecond)
	e.wantReceive(q, "b")
}

func testReopenDeadlinesAndRefs(_ testing.TB, e *env) {
	q := e.create("q")
	other := e.create("other")
	e.send(q, "a b c d")
	old := e.wantReceiveFor(q, 0, "a b c d")
	e.clock.Advance(time.Second)
	held := e.wantReceive(q, "a b c d")
	e.wantChange(q, engine.RejectStale, time.Hour, refsOf(held[3:]), ok)

	e.reopen()
	e.wantCounts(q, counts{InFlight: 4})
	e.wantReceive(q, "")
	e.wantAck(other, engine.RejectStale, refsOf(held[:1]), int(engine.InvalidReceipt))
	e.wantAck(q, engine.RejectStale, refsOf(old[:1]), int(engine.StaleReceipt))
	e.wantAck(q, engine.RejectStale, refsOf(held[:1]), ok)
	e.wantChange(q, engine.AcceptStale, 0, refsOf(old[1:2]), ok)
	e.wantReceive(q, "b")

	e.clock.Advance(30 * time.Second)
	for _, d := range e.wantReceive(q, "c b") {
		if want := map[string]int{"b": 4, "c": 3}[d.Body]; d.Receives != want || !d.FirstReceived.Equal(old[0].FirstReceived) {
			e.t.Errorf("%s: %d receives, first at %v; want %d, %v", d.Body, d.Receives, d.FirstReceived, want, old[0].FirstReceived)
		}
	}

	e.reopen()
	e.wantAck(q, engine.RejectStale, []engine.Ref{held[3].Ref, held[2].Ref, held[0].Ref},
		ok, int(engine.StaleReceipt), int(engine.MessageGone))
}

func testReopenDeadlinesPassWhileClosed(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	e.sendLater(q, time.Minute, "c")
	refs := refsOf(e.wantReceive(q, "a b"))

	e.close()
	e.clock.Advance(time.Minute)
	e.open()

	e.wantAckWith(engine.AcknowledgeParams{Queue: q.ID, Refs: refs[:1], RejectExpired: true}, int(engine.ExpiredReceipt))
	e.wantCounts(q, counts{Visible: 3})
	e.wantAck(q, engine.RejectStale, refs[:1], ok)
	e.wantReceive(q, "b c")
}

func testReopenOrderAndReceives(_ testing.TB, e *env) {
	q := e.create("q", withTimeout(0))
	e.send(q, "a b c")
	for range 3 {
		e.wantReceiveOne(q, "a")
		e.reopen()
	}
	for range 2 {
		e.wantReceiveOne(q, "b")
		e.reopen()
	}
	e.send(q, "d")
	e.wantReceive(q, "b c d a")
}

func testReopenRemovedStaysRemoved(_ testing.TB, e *env) {
	q := e.create("q")
	purged := e.create("purged")
	e.send(q, "a b c")
	held := fillStates(e, purged)
	got := e.wantReceive(q, "a b c")
	e.wantAck(q, engine.RejectStale, refsOf(got[:2]), ok, ok)
	e.purge(purged)

	e.reopen()
	e.wantCounts(q, counts{InFlight: 1})
	e.wantCounts(purged, counts{})
	gone := int(engine.MessageGone)
	e.wantAck(q, engine.RejectStale, refsOf(got), gone, gone, ok)
	e.wantAck(purged, engine.RejectStale, refsOf(held), gone, gone, gone)

	e.clock.Advance(time.Hour)
	e.wantReceive(q, "")
	e.wantReceive(purged, "")
}

func testReopenCooldowns(t testing.TB, e *env) {
	q := e.create("q")
	e.delete(e.create("deleted"))
	e.purge(q)

	e.clock.Advance(30 * time.Second)
	e.reopen()
	_, err := createWith(e, "deleted", time.Minute)
	wantCode(t, "CreateQueue after a restart", err, engine.QueueDeletedRecently)
	wantCode(t, "PurgeQueue after a restart", purgeWith(e, q), engine.PurgeInProgress)

	e.clock.Advance(30 * time.Second)
	e.reopen()
	if _, err := createWith(e, "deleted", time.Minute); err != nil {
		t.Errorf("CreateQueue when the cooldown is over: %v", err)
	}
	if err := purgeWith(e, q); err != nil {
		t.Errorf("PurgeQueue when the cooldown is over: %v", err)
	}
}

func testReopenSecret(t testing.TB, e *env) {
	want := e.store.Secret()
	for range 2 {
		e.reopen()
		if e.store.Secret() != want {
			t.Fatal("the secret changed with a restart")
		}
	}
}

func testReopenClockSetBack(t testing.TB, e *env) {
	q := e.create("q", withRetention(time.Hour))
	e.clock.Advance(10 * time.Minute)
	e.send(q, "a b")
	latest := e.clock.Now()

	e.close()
	e.clock.Advance(-10 * time.Minute)
	e.open()
	e.send(q, "c")

	for _, d := range e.wantReceive(q, "a b c") {
		if d.Sent.Before(latest) || d.FirstReceived.Before(latest) || d.Deadline.Before(latest.Add(30*time.Second)) {
			t.Errorf("%s: sent %v, received %v until %v, all of which must not be before %v",
				d.Body, d.Sent, d.FirstReceived, d.Deadline, latest)
		}
	}
	if modified := e.create("late").Created; modified.Before(latest) {
		t.Errorf("a queue was created at %v, before %v", modified, latest)
	}

	e.clock.Advance(10*time.Minute + 29*time.Second)
	e.wantReceive(q, "")
	e.clock.Advance(time.Second)
	e.wantReceive(q, "a b c")
}

func testReopenSequenceContinues(t testing.TB, e *env) {
	q := e.create("q")
	var last uint64
	for round := range 6 {
		for _, s := range e.send(q, "a b") {
			if s.Sequence <= last {
				t.Fatalf("sequence %d follows %d, want an increase", s.Sequence, last)
			}
			last = s.Sequence
		}

		got := e.receive(q, 10)
		if round%2 == 0 {
			e.wantAck(q, engine.AcceptStale, refsOf(got), ok, ok)
		} else {
			e.purge(q)
		}
		e.reopen()
	}
}

func testReopenUnfinishedGarbage(t testing.TB, e *env) {
	q := e.create("q")
	doomed := e.create("doomed")
	none := func(int) time.Duration { return 0 }
	e.sendMany(q, 2200, none)
	e.sendMany(doomed, 2200, none)
	e.receiveFor(q, 300, time.Hour)
	e.receiveFor(doomed, 300, time.Hour)

	e.purge(q)
	e.delete(doomed)
	e.send(q, "a")

	for range 3 {
		e.reopen()
		if _, err := e.store.Sweep(t.Context()); err != nil {
			t.Fatal(err)
		}
	}

	e.send(q, "b")
	e.wantCounts(q, counts{Visible: 2})
	e.wantReceive(q, "a b")
	e.reopen()
	e.wantCounts(q, counts{InFlight: 2})
}

func testReopenExpiry(_ testing.TB, e *env) {
	q := e.create("q", withRetention(time.Minute))
	e.send(q, "a")
	e.clock.Advance(30 * time.Second)
	e.send(q, "b")
	e.update(q, func(q *engine.Queue) { q.Retention = 2 * time.Minute })

	e.reopen()
	e.clock.Advance(time.Minute)
	e.wantReceiveFor(q, 0, "a b")

	e.close()
	e.clock.Advance(30 * time.Second)
	e.open()
	e.wantReceiveFor(q, 0, "b")
	e.wantCounts(q, counts{Visible: 1})
}

func testReopenReleaseAfterwards(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b")
	first := e.wantReceiveFor(q, time.Second, "a b")
	e.clock.Advance(time.Second)
	second := e.wantReceive(q, "a b")

	e.reopen()
	e.release(q, second[0].Ref, first[1].Ref)
	e.reopen()
	d := e.wantReceiveOnly(q, "a")
	if d.Receives != 2 || !d.FirstReceived.Equal(first[0].FirstReceived) {
		e.t.Errorf("%d receives, first at %v; want 2, %v", d.Receives, d.FirstReceived, first[0].FirstReceived)
	}
}

func testReopenEmptyAgainAndAgain(_ testing.TB, e *env) {
	for range 3 {
		e.reopen()
		e.drain()
	}
	q := e.create("q")
	e.reopen()
	e.send(q, "a")
	e.reopen()
	e.wantReceiveOnly(q, "a")
}
