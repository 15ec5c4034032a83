package rules_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

func TestWhichCommitsWakeAReceive(t *testing.T) {
	inFlight := row{group: "a", inFlight: time.Hour}
	visible := row{group: "a", receives: 1}
	acknowledge := func(q *queue) { q.acknowledge(1) }
	reconfigure := func(q *queue) { q.setRetention(time.Hour) }

	for name, c := range map[string]struct {
		kind engine.Kind
		rows []row
		call func(*queue)
		want bool
	}{
		"a send":                       {standard, nil, func(q *queue) { q.send("-") }, true},
		"a send to a new group":        {fifo, nil, func(q *queue) { q.send("a") }, true},
		"a send to a blocked group":    {fifo, []row{inFlight}, func(q *queue) { q.send("a") }, false},
		"a return":                     {standard, []row{{inFlight: -ms}}, (*queue).settle, true},
		"the end of a delay":           {standard, []row{{delayed: -ms}}, (*queue).settle, true},
		"a return to a parked group":   {fifo, []row{{group: "a", key: 7, parked: true}, {group: "a", inFlight: -ms}}, (*queue).settle, true},
		"a release":                    {standard, []row{inFlight}, func(q *queue) { q.release(1) }, true},
		"a longer timeout":             {standard, []row{inFlight, {}}, func(q *queue) { q.hide(1, time.Hour) }, false},
		"a receive":                    {standard, []row{{n: 2}}, func(q *queue) { q.receive(1) }, false},
		"an empty receive":             {standard, []row{{key: 7, parked: true}}, func(q *queue) { q.receive(1, 7) }, false},
		"room under a limit":           {standard, []row{inFlight, {}}, acknowledge, true},
		"room that nobody can use":     {standard, []row{inFlight}, acknowledge, false},
		"a visible message leaves":     {standard, []row{{receives: 1, key: 7}, {}}, acknowledge, false},
		"a group's first leaves":       {fifo, []row{visible, visible}, acknowledge, false},
		"a group's encrypted one":      {fifo, []row{{group: "a", receives: 1, key: 7}, visible}, acknowledge, true},
		"a group is freed":             {fifo, []row{{group: "a", delayed: time.Hour}, visible}, func(q *queue) { q.edit(engine.EditRemove, 1, nil) }, true},
		"the last parked one leaves":   {fifo, []row{{group: "a", receives: 1, key: 7, parked: true}}, acknowledge, false},
		"a purge that frees room":      {standard, []row{inFlight}, func(q *queue) { _ = q.purge(0) }, true},
		"a purge that frees none":      {standard, []row{{}}, func(q *queue) { _ = q.purge(0) }, false},
		"settings of a standard queue": {standard, []row{visible}, reconfigure, false},
		"settings of a FIFO queue":     {fifo, []row{visible}, reconfigure, true},
		"a shorter retention frees a group": {
			fifo, []row{{group: "a", inFlight: time.Hour, age: time.Hour}, visible}, reconfigure, true,
		},
		"one that frees it later": {fifo, []row{{group: "a", inFlight: time.Hour, age: time.Hour - ms}, visible}, reconfigure, false},
	} {
		t.Run(name, func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				q := store.create(c.kind, c.rows...)
				c.call(q)
				wantEqual(store, "woke", q.woke(), c.want)
				wantEqual(store, "Queue", q.last.Report.Queue, q.settings.ID)
			})
		})
	}
}

func TestCommitWakesAReceiveForEachMessage(t *testing.T) {
	q := newFakeStore(t).standard()
	q.send("- a -")
	wantEqual(t, "Report.Ready after Send", q.last.Report.Ready, 3)
	q.receive(3)
	wantEqual(t, "the purge", q.purge(0), nil)
	wantEqual(t, "Report.Ready after Purge", q.last.Report.Ready, 3)
}

func TestReceiveIsWokenWhileDueMessagesAreLeft(t *testing.T) {
	store := newFakeStore(t)
	store.limits.Step = 1
	q := store.fifo(row{group: "a", inFlight: time.Hour}, row{n: 4, group: "a", inFlight: ms}, row{group: "b", inFlight: ms})
	store.advance(ms)
	r := q.receive(1)
	wantEqual(t, "received", r.ids(), "")
	wantEqual(t, "More", r.More, true)
	wantEqual(t, "woke", q.woke(), true)
	wantEqual(t, "the next receive", q.receive(1).ids(), "6")
}

func TestOnlyResumingReportsReadyAndDueMessages(t *testing.T) {
	q := newFakeStore(t).standard(row{n: 2}, row{inFlight: time.Second})
	quiet := engine.Report{Queue: q.settings.ID}
	for i, c := range []struct {
		paused bool
		want   engine.Report
	}{{true, quiet}, {true, quiet}, {false, engine.Report{Queue: q.settings.ID, Ready: 2, Due: q.store.in(time.Second)}}, {false, quiet}} {
		q.configure(func(s *engine.Queue) { s.Paused = c.paused })
		wantEqual(t, fmt.Sprintf("the report in step %d", i), q.last.Report, c.want)
	}
}

func TestNewSettingsWakeReceivesDuringAMassExpiry(t *testing.T) {
	q := massExpiry(newFakeStore(t), standard, row{})
	q.setRetention(2 * retention)
	wantEqual(t, "woke", q.woke(), true)
}

func TestCommitReportsTheEarliestDeadlineThatItSet(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.standard(row{inFlight: ms}, row{n: 3})
		store.inOneTx(func() {
			for _, d := range []time.Duration{time.Minute, time.Second, time.Hour} {
				q.receiveFor(1, d)
			}
		})
		wantEqual(store, "Report.Due after Receive", q.last.Report.Due, store.in(time.Second))
		q.hide(1, time.Hour)
		wantEqual(store, "Report.Due after a longer timeout", q.last.Report.Due, store.in(time.Hour))
		q.acknowledge(2)
		wantEqual(store, "Report.Due after an acknowledgement", q.last.Report.Due, time.Time{})
	})
}

func TestResponseBasedOnEarlierCommitWaitsForStandby(t *testing.T) {
	probe := func(q *queue) { q.do(func(r *rules.Queue) { r.Probe([]engine.NewMessage{message("a", "id")}) }) }
	for name, c := range map[string]struct {
		call func(*queue)
		want bool
	}{
		"a probe":           {probe, true},
		"a message is gone": {func(q *queue) { q.acknowledgeWith(engine.AcknowledgeParams{Refs: []engine.Ref{q.refWith(9, 9)}}) }, true},
		"a change is refused": {func(q *queue) {
			q.do(func(r *rules.Queue) {
				r.ChangeVisibility(&engine.ChangeVisibilityParams{Changes: []engine.Change{{Ref: q.refWith(9, 9)}}})
			})
		}, true},
		"an edit finds none": {func(q *queue) { q.edit(engine.EditRemove, 9, nil) }, true},
		"an empty receive":   {func(q *queue) { q.receiveWith(engine.ReceiveParams{Max: 1, AttemptID: "other"}) }, false},
		"a count":            {func(q *queue) { q.measure() }, false},
		"a probe, then an empty receive": {func(q *queue) {
			q.store.inOneTx(func() {
				probe(q)
				q.receiveWith(engine.ReceiveParams{Max: 1, AttemptID: "other"})
			})
		}, true},
	} {
		for _, replicated := range []bool{false, true} {
			store := newFakeStore(t)
			store.keep = 1 << 20
			store.replicated = replicated
			q := store.fifo()
			q.sendAll(message("a", "id"))
			q.receive(1)

			c.call(q)
			wantEqual(t, fmt.Sprintf("%s, replicated %t: wrote", name, replicated), q.wrote(), c.want && replicated)
		}
	}
}

func TestRepeatedReceiveIsACommitEvenIfNoDeadlineChanges(t *testing.T) {
	q := newFakeStore(t).fifo(row{group: "a"})
	q.receiveWith(attempt)
	wantEqual(t, "received", q.receiveWith(attempt).ids(), "1")
	wantEqual(t, "wrote", q.wrote(), true)
}

func TestOnlyRowsThatDifferAreWritten(t *testing.T) {
	store := newFakeStore(t)
	q := store.fifo(row{group: "a", receives: 1}, row{group: "b", inFlight: time.Hour})
	q.send("a")
	wantEqual(t, "the group has moved", q.last.Groups[0].Moved, false)
	q.hide(2, time.Hour)
	q.hide(2, time.Hour)
	message, delivery := q.last.Messages[0].RowChanges()
	wantEqual(t, "RowChanges() after setting the same deadline again", [2]rules.RowChange{message, delivery}, [2]rules.RowChange{rules.Keep, rules.Keep})
}

func TestRowChangeIsWrittenEvenIfStateIsUnchanged(t *testing.T) {
	q := newFakeStore(t).standard(row{inFlight: time.Second}, row{inFlight: time.Minute})
	q.hide(2, time.Hour)
	wantEqual(t, "Due", q.message(2).Due, start.Add(time.Hour))
}

func TestMessageCanBeAddedAndRemovedInOneTransaction(t *testing.T) {
	for _, kind := range []engine.Kind{standard, fifo} {
		t.Run(kindNames[kind], func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				q := store.create(kind)
				var r *received
				store.inOneTx(func() {
					q.send("a a a")
					q.edit(engine.EditRemove, 1, nil)
					r = q.receive(1)
				})
				wantEqual(store, "received", r.ids(), "2")
				wantEqual(store, "stored", q.stored(), "2-3")
			})
		})
	}
}

func TestFailedReadEndsTheTransaction(t *testing.T) {
	store := newFakeStore(t)
	q := store.standard(row{})
	store.readError = errors.New("no answer")
	wantEqual(t, "a receive", store.try(func() { q.receive(1) }), store.readError)
	wantEqual(t, "a view", store.try(func() { rules.Views{rules.NewView(q.join(nil))}.Peek(engine.PeekParams{Limit: 1}) }), store.readError)
}

func TestLostRowEndsTheTransaction(t *testing.T) {
	store := newFakeStore(t)
	store.noPrefetch = true
	q := store.standard(row{})
	err := store.try(func() {
		q.receive(1)
		q.messages = nil
	})
	wantEqual(t, "a message without content", err, rules.ErrMissing)
	q = store.fifo(row{group: "a", inFlight: time.Hour}, row{group: "a"}, row{group: "a", inFlight: time.Hour})
	q.messages = q.messages[2:]
	wantEqual(t, "a group without its first message", store.try(func() { q.acknowledge(3) }), rules.ErrMissing)
}

func TestRunReturnsErrorsAndPanics(t *testing.T) {
	failure := errors.New("a failure")
	wantEqual(t, "an error", rules.Run(func() error { return failure }), failure)
	wantEqual(t, "no error", rules.Run(func() error { return nil }), nil)
	err := rules.Run(func() error { panic("a bug") })
	if err == nil || !strings.Contains(err.Error(), "a bug") {
		t.Errorf("Run of a function that panics = %v, want an error containing %q", err, "a bug")
	}
}
