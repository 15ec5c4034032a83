package rules_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

func TestDeliveryHasTheHistoryOfItsMessage(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.standard(row{age: time.Hour})
		first := q.receive(1).Messages[0]
		store.advance(timeout)

		d := q.receiveFor(1, time.Minute).Messages[0]
		wantEqual(store, "ID", d.ID, messageID(1))
		wantEqual(store, "Body", d.Body, "body")
		wantEqual(store, "Sent", d.Sent, start.UTC().Add(-time.Hour))
		wantEqual(store, "FirstReceived", d.FirstReceived, start.UTC())
		wantEqual(store, "Receives", d.Receives, 2)
		wantEqual(store, "Deadline", d.Deadline, store.in(time.Minute))
		if d.Ref != q.ref(1) || d.Ref == first.Ref {
			store.Errorf("Ref of the second receive = %q, want %q, different from the first, %q", d.Ref, q.ref(1), first.Ref)
		}
		wantEqual(store, "the totals", q.totals(), engine.Totals{Received: 2, Returned: 1})
	})
}

func TestMessageIsVisibleAtExactlyItsDeadline(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.standard(row{inFlight: 2 * ms}, row{delayed: 2 * ms}, row{inFlight: 3 * ms})
		store.advance(ms)
		wantEqual(store, "Receive before the deadline", q.receive(10).ids(), "")
		store.advance(ms)
		wantEqual(store, "Receive at the deadline", q.receive(10).ids(), "1-2")
		wantEqual(store, "Returned", q.totals().Returned, 1)
	})
}

func TestTimeInAQueueNeverGoesBack(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.standard(row{})
		store.now -= 5000
		wantEqual(store, "Deadline", q.receive(1).Messages[0].Deadline, start.UTC().Add(timeout))
		q.do(func(open *rules.Queue) { wantEqual(store, "Now", open.Now(), start) })
		wantEqual(store, "the purge", q.purge(0), nil)
		wantEqual(store, "Now of the purge", q.last.Now, start)
	})
}

func TestReceiveMakesMoreMessagesVisibleThanOtherCalls(t *testing.T) {
	store := newFakeStore(t)
	store.limits.Step = 3
	q := store.standard(row{n: 20, inFlight: -ms})
	q.receive(1)
	wantEqual(t, "Returned", q.totals().Returned, 12)
}

func TestReceiveDescribesRemainingMessages(t *testing.T) {
	type rest struct {
		ids     string
		more    bool
		limited bool
		nextDue time.Duration
	}
	type params = engine.ReceiveParams
	zero := new(time.Duration(0))
	hidden := row{inFlight: time.Second}

	for name, c := range map[string]struct {
		rows []row
		p    params
		want rest
	}{
		"it is empty":           {nil, params{Max: 1}, rest{}},
		"one is left":           {[]row{{n: 2}}, params{Max: 1}, rest{ids: "1", more: true}},
		"it takes all":          {[]row{{n: 2}, hidden}, params{Max: 2}, rest{ids: "1-2"}},
		"it could take more":    {[]row{{}, hidden}, params{Max: 2}, rest{ids: "1", nextDue: time.Second}},
		"its own are due first": {[]row{{}, {inFlight: time.Hour}}, params{Max: 2}, rest{ids: "1", nextDue: timeout}},
		"one is due next":       {[]row{{delayed: ms}}, params{Max: 1}, rest{nextDue: ms}},
		"its own stay visible":  {[]row{{n: 2}}, params{Max: 2, Visibility: zero}, rest{ids: "1-2"}},
		"others stay visible":   {[]row{{n: 2}}, params{Max: 1, Visibility: zero}, rest{ids: "1", more: true}},
		"it hides them briefly": {[]row{{n: 2}}, params{Max: 1, Visibility: new(time.Nanosecond)}, rest{ids: "1", more: true}},
		"only unreadable ones are left": {
			[]row{{}, {key: 7}}, params{Max: 1, Visibility: zero, Unreadable: []engine.KeyID{7}}, rest{ids: "1"},
		},
		"a readable one is behind them": {
			[]row{{}, {key: 7}, {}}, params{Max: 1, Visibility: zero, Unreadable: []engine.KeyID{7}}, rest{ids: "1", more: true},
		},
		"a readable one is behind its own": {
			[]row{{n: 2, receives: 1}}, params{Max: 1, Visibility: zero, Unreadable: []engine.KeyID{7}}, rest{ids: "1", more: true},
		},
		"the limit leaves room":      {[]row{{n: 3}, hidden}, params{Max: 1, InFlightLimit: 3}, rest{ids: "1", more: true}},
		"it reaches the limit":       {[]row{{n: 3}, hidden}, params{Max: 3, InFlightLimit: 3}, rest{ids: "1-2", nextDue: time.Second}},
		"the limit is reached":       {[]row{{}, hidden}, params{Max: 1, InFlightLimit: 1}, rest{limited: true, nextDue: time.Second}},
		"the limit is exceeded":      {[]row{{}, hidden, hidden}, params{Max: 1, InFlightLimit: 1}, rest{limited: true, nextDue: time.Second}},
		"the limit holds none back":  {[]row{hidden}, params{Max: 1, InFlightLimit: 1}, rest{nextDue: time.Second}},
		"it holds back only unknown": {[]row{{key: 7}, hidden}, params{Max: 1, InFlightLimit: 1, Unreadable: []engine.KeyID{7}}, rest{nextDue: time.Second}},
	} {
		t.Run(name, func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				r := store.standard(c.rows...).receiveWith(c.p)
				got := rest{ids: r.ids(), more: r.More, limited: r.Limited}
				if !r.NextDue.IsZero() {
					got.nextDue = r.NextDue.Sub(store.now.UTC())
				}
				wantEqual(store, "the result", got, c.want)
				wantEqual(store, "Sweep", r.Sweep, false)
			})
		})
	}
}

func TestReceiveSaysMoreWhileMessagesAreOverdue(t *testing.T) {
	for _, overdue := range []time.Duration{0, time.Second} {
		t.Run(fmt.Sprintf("overdue by %v", overdue), func(t *testing.T) {
			store := newFakeStore(t)
			store.limits.Step = 1
			q := store.standard(row{n: 5, inFlight: ms})
			store.advance(ms + overdue)
			r := q.receive(10)
			wantEqual(t, "received", r.ids(), "1-4")
			wantEqual(t, "More", r.More, true)
			wantEqual(t, "NextDue", r.NextDue, store.in(ms))
		})
	}
}

func TestTimeoutOfZeroCountsAReceiveAndAReturn(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.standard(row{})
		r := q.receiveFor(1, 0)
		wantEqual(store, "Advanced", r.claim.Advanced(), false)
		wantEqual(store, "ready", q.at(rules.Ready), "1")
		wantEqual(store, "the totals", q.totals(), engine.Totals{Received: 1, Returned: 1})
		r = q.receiveFor(1, time.Nanosecond)
		wantEqual(store, "Advanced with the shortest timeout", r.claim.Advanced(), true)
		wantEqual(store, "in flight", q.at(rules.InFlight), "1")
		wantEqual(store, "Advanced without a message", q.receive(1).claim.Advanced(), false)
	})
}

func TestPausedQueueDeliversNothing(t *testing.T) {
	q := newFakeStore(t).standard(row{}, row{inFlight: time.Second})
	q.settings.Paused = true
	r := q.receive(10)
	wantEqual(t, "received", r.ids(), "")
	wantEqual(t, "More", r.More, false)
	wantEqual(t, "NextDue", r.NextDue.UTC(), time.Time{})
	wantEqual(t, "the error of Receive", r.err, nil)
	wantEqual(t, "wrote", q.wrote(), false)
}

// budget is a receiver with some bytes of memory.
type budget struct {
	left  int64
	calls int
}

func (b *budget) Take(bytes int64) bool {
	b.calls++
	b.left -= bytes
	return b.left >= 0
}

func (*budget) Waiting(bool) {}

func TestReceiveNeedsMemoryForAllItsMessages(t *testing.T) {
	q := newFakeStore(t).standard(row{n: 2, size: 100})
	wantEqual(t, "Receive with a byte too few", code(q.receiveWith(engine.ReceiveParams{Max: 2, Receiver: &budget{left: 199}}).err), engine.Overloaded)
	wantEqual(t, "wrote", q.wrote(), false)
	wantEqual(t, "Receive with just enough memory", q.receiveWith(engine.ReceiveParams{Max: 2, Receiver: &budget{left: 200}}).ids(), "1-2")
	unused := &budget{left: -1}
	wantEqual(t, "an empty receive", q.receiveWith(engine.ReceiveParams{Max: 2, Receiver: unused}).err, nil)
	wantEqual(t, "calls of Take by an empty receive", unused.calls, 0)
}

var attempt = engine.ReceiveParams{Max: 2, AttemptID: "attempt", Visibility: new(time.Hour)}

func TestRepeatedReceiveRestartsTheDeadlinesAndCountsNothing(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.fifo(row{n: 5, group: ownGroup})
		first := q.receiveWith(attempt)

		store.advance(engine.AttemptWindow - ms)
		p := attempt
		p.Max = 1
		again := q.receiveWith(p)
		wantEqual(store, "received", again.ids(), "1-2")
		wantEqual(store, "Ref", again.Messages[1].Ref, first.Messages[1].Ref)
		wantEqual(store, "Receives", again.Messages[1].Receives, 1)
		wantEqual(store, "the deadline", q.message(2).Due, store.now.Add(time.Hour))
		wantEqual(store, "Advanced", again.claim.Advanced(), false)

		q.do(again.claim.Undo)
		wantEqual(store, "in flight after an undo", q.at(rules.InFlight), "1-2")

		store.advance(ms)
		wantEqual(store, "Receive after the window", q.receiveWith(attempt).ids(), "3-4")
	})
}

func TestReceiveIsRepeatedOnlyIfAllItsMessagesAreUntouched(t *testing.T) {
	for name, c := range map[string]struct {
		between func(*queue, *engine.ReceiveParams)
		want    string
	}{
		"nothing happens":      {func(*queue, *engine.ReceiveParams) {}, "1-2"},
		"the limit is reached": {func(_ *queue, p *engine.ReceiveParams) { p.InFlightLimit = 2 }, "1-2"},
		"another id":           {func(_ *queue, p *engine.ReceiveParams) { p.AttemptID = "other" }, "3-4"},
		"one is unreadable":    {func(_ *queue, p *engine.ReceiveParams) { p.Unreadable = []engine.KeyID{7} }, "3-4"},
		"one is acknowledged":  {func(q *queue, _ *engine.ReceiveParams) { q.acknowledge(2) }, "3-4"},
		"one is hidden longer": {func(q *queue, _ *engine.ReceiveParams) { q.hide(2, time.Hour) }, "3-4"},
		"their deadline comes": {func(q *queue, _ *engine.ReceiveParams) { q.store.advance(timeout) }, "3-4"},
		"another receive has them": {func(q *queue, _ *engine.ReceiveParams) {
			q.store.advance(timeout)
			q.receive(10)
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				q := store.fifo(row{group: "a"}, row{group: "b", key: 7}, row{n: 2, group: "c"})
				p := engine.ReceiveParams{Max: 2, AttemptID: "attempt"}
				q.receiveWith(p)

				c.between(q, &p)
				wantEqual(store, "received", q.receiveWith(p).ids(), c.want)
			})
		})
	}
}

func TestNewReceiveForgetsThatAMessageWasTouched(t *testing.T) {
	q := newFakeStore(t).fifo(row{n: 2, group: "a", inFlight: time.Hour})
	q.hide(1, 0)
	q.receiveWith(attempt)
	wantEqual(t, "repeated", q.receiveWith(attempt).ids(), "1")
}

func TestOnlyAnAttemptOnAFIFOQueueIsRepeated(t *testing.T) {
	store := newFakeStore(t)
	for q, p := range map[*queue]engine.ReceiveParams{store.standard(row{n: 4}): attempt, store.fifo(row{n: 4, group: ownGroup}): {Max: 2}} {
		q.receiveWith(p)
		wantEqual(t, fmt.Sprintf("received from the %s queue", kindNames[q.kind]), q.receiveWith(p).ids(), "3-4")
		wantEqual(t, fmt.Sprintf("dedupEntries of the %s queue", kindNames[q.kind]), len(q.dedupEntries), 0)
	}
}

func TestLargeContentsAreReadAfterTheCommit(t *testing.T) {
	for _, c := range []struct {
		size     int
		timeout  time.Duration
		complete bool
	}{{rules.SmallBytes, time.Hour, true}, {rules.SmallBytes + 1, time.Hour, false}, {rules.SmallBytes + 1, 0, true}} {
		t.Run(fmt.Sprintf("%d bytes, timeout %v", c.size, c.timeout), func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				q := store.standard(row{}, row{size: c.size}, row{}, row{size: c.size})
				r := q.claim(engine.ReceiveParams{Max: 4, Visibility: &c.timeout})
				wantEqual(store, "Complete", r.claim.Complete(), c.complete)

				r.finish(store)
				wantEqual(store, "received", r.ids(), "1-4")
				for _, d := range r.Messages {
					wantEqual(store, "ID", d.ID, messageID(rules.ID(d.Sequence)))
					if want := q.message(rules.ID(d.Sequence)).Body; d.Body != want {
						store.Errorf("Body of message %d = %.20q (%d bytes), want %.20q (%d bytes)", d.Sequence, d.Body, len(d.Body), want, len(want))
					}
				}
			})
		})
	}
}

func TestMessageThatLeavesBeforeItIsReadIsLeftOut(t *testing.T) {
	store := newFakeStore(t)
	q := store.standard(row{n: 3, size: rules.SmallBytes + 1})
	r := q.claim(engine.ReceiveParams{Max: 3})
	q.acknowledge(2)
	r.finish(store)
	wantEqual(t, "received", r.ids(), "1 3")
	wantEqual(t, "withheld", r.withheld, nil)
}

func TestClaimThatCannotBeReadIsUndoneEvenAfterItsDeadline(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.fifo(row{n: 2, group: "a", size: rules.SmallBytes + 1})
		r := q.claim(engine.ReceiveParams{Max: 2})

		store.readError = errors.New("no answer")
		r.finish(store)
		wantEqual(store, "the error", r.err, store.readError)

		store.readError = nil
		store.advance(timeout)
		q.do(r.claim.Undo)
		wantEqual(store, "Undone", q.totals().Undone, 2)

		r = q.claim(engine.ReceiveParams{Max: 2})
		q.do(r.claim.Undo)
		wantEqual(store, "Receives", q.receive(2).Messages[1].Receives, 1)
	})
}

func TestCorruptMessageIsReportedAndBlocksNothing(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		store.damaged = true
		q := store.standard(row{n: 4})
		q.message(1).Meta = []byte("damaged")
		q.message(3).OriginErr = rules.ErrOrigin

		r := q.receive(4)
		wantEqual(store, "received", r.ids(), "2 4")
		wantEqual(store, "corrupt", len(r.withheld.Corrupt), 2)
		wantEqual(store, "undone", len(r.withheld.Undone), 0)
	})
}
