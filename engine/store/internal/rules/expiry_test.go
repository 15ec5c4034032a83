package rules_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

func TestMessageIsGoneAtExactlyTheEndOfItsRetention(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		source := store.standard()
		q := store.standard(
			row{age: retention - ms}, row{age: retention - ms, group: "a"}, row{age: retention - ms, inFlight: time.Hour},
			row{age: retention - 2*ms}, row{sentAge: retention - ms, source: source}, row{sentAge: retention - 3*ms, source: source},
		)
		wantEqual(store, "Counts before the retention ends", q.measure(), engine.Counts{Visible: 5, InFlight: 1, Oldest: store.in(ms - retention)})

		store.advance(ms)
		q.settle()
		wantEqual(store, "stored", q.stored(), "4 6")
		wantEqual(store, "Expired", q.totals().Expired, 4)
		wantEqual(store, "the work", store.work.Settled, 4)

		store.advance(ms)
		wantEqual(store, "Counts with a dead letter left", q.measure(), engine.Counts{Visible: 1, Oldest: store.in(ms - retention)})
		store.advance(ms)
		wantEqual(store, "Counts after all have expired", q.measure(), engine.Counts{})
	})
}

func TestNothingExpiresWhileTheClockIsNotTrusted(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		store.distrusted = true
		wantEqual(store, "received", store.standard(row{age: 2 * retention}).receive(1).ids(), "1")
	})
}

func TestExpiredMessageFreesItsGroup(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.fifo(row{group: "a", age: retention, inFlight: time.Hour}, row{group: "a"})
		q.settle()
		wantEqual(store, "woke", q.woke(), true)
		wantEqual(store, "received", q.receive(1).ids(), "2")
	})
}

func TestQueuesShareTheTransactionStepBudget(t *testing.T) {
	for _, c := range []struct {
		step    int
		settled int
		want    int
	}{
		{50, 0, 50}, {50, 50, 50}, {50, 70, 30}, {50, 100, rules.MinStep}, {5, 100, 5}, {0, 2*rules.MaxLook - 40, 40},
	} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			store := newFakeStore(t)
			store.limits.Step = c.step
			store.before.Settled = c.settled

			expiring := store.standard(row{n: 60, age: retention})
			expiring.settle()
			wantEqual(t, "expired", expiring.totals().Expired, int64(c.want))

			due := store.standard(row{n: 60, inFlight: -ms})
			due.settle()
			wantEqual(t, "returned", due.totals().Returned, int64(c.want))
			wantEqual(t, "the work", store.work.Settled, c.settled+c.want)
		})
	}
}

func TestDeadLettersAndOtherMessagesShareOneStepOfExpiry(t *testing.T) {
	store := newFakeStore(t)
	store.limits.Step = 3
	q := store.standard(row{n: 3, age: retention}, row{n: 2, sentAge: retention, source: store.standard()})
	q.settle()
	wantEqual(t, "stored", q.stored(), "2-3")
}

func TestMassExpiryBeginsWhenAStepIsUsedUp(t *testing.T) {
	store := newFakeStore(t)
	store.limits.Step = 3
	for expired, want := range map[int]bool{2: false, 3: true} {
		wantEqual(t, fmt.Sprintf("Sweep with %d expired messages", expired), store.standard(row{n: expired, age: retention}, row{}).receive(1).Sweep, want)
	}
}

func TestQueueKnowsWhenItsNextMessageExpires(t *testing.T) {
	q := newFakeStore(t).standard(row{age: retention}, row{receives: 1})
	q.settle()
	wantEqual(t, "Oldest after an expiry", q.state.Oldest, start)
	q.acknowledge(2)
	wantEqual(t, "Oldest without messages", q.state.Oldest, rules.Never)
}

func TestExpiryStopsAtItsBoundOfBytes(t *testing.T) {
	for left, want := range map[int64]string{0: "2-5", 200: "3-5", 201: "4-5"} {
		t.Run(fmt.Sprintf("%d bytes left", left), func(t *testing.T) {
			store := newFakeStore(t)
			store.before.ExpiredBytes = rules.MaxExpiredBytes - left
			q := store.standard(row{n: 5, age: retention, size: 100})
			q.settle()
			wantEqual(t, "stored", q.stored(), want)
			wantEqual(t, "HasWork", q.state.HasWork(), true)
		})
	}
}

// massExpiry returns a queue that begins with ten expired messages, of which a transaction
// removes two. On a FIFO queue they are in flight in the group "a".
func massExpiry(store *fakeStore, kind engine.Kind, rows ...row) *queue {
	store.limits.Step = 2
	expired := row{n: 10, age: retention}
	if kind == fifo {
		expired.group = "a"
		expired.inFlight = time.Hour
	}
	return store.create(kind, slices.Insert(rows, 0, expired)...)
}

func TestDuringAMassExpiryAStandardQueueDeliversByID(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := massExpiry(store, standard,
			row{receives: late, age: retention - ms}, row{inFlight: time.Hour}, row{group: "a"}, row{delayed: time.Hour}, row{group: "a"},
			row{key: 7}, row{}, row{key: 8, parked: true}, row{},
		)

		r := q.receive(2, 7)
		wantEqual(store, "the first receive", r.ids(), "11 13")
		wantEqual(store, "More", r.More, true)
		wantEqual(store, "Sweep", r.Sweep, true)

		var second, third *received
		store.inOneTx(func() {
			second = q.receive(2, 7)
			third = q.receive(10)
		})
		wantEqual(store, "the second receive", second.ids(), "15 17")
		wantEqual(store, "the third receive", third.ids(), "16 18-19")
	})
}

func TestDuringAMassExpiryTheFirstLiveMessageIsFoundAtOnce(t *testing.T) {
	for expired := 2; expired < 60; expired += 3 {
		store := newFakeStore(t)
		store.limits.Step = 1
		store.before.Searched = rules.MaxSearched
		q := store.standard(row{n: expired, age: retention}, row{n: 2, age: retention - ms})
		wantEqual(t, fmt.Sprintf("received behind %d expired messages", expired), q.receive(10).ids(), span(expired+1, expired+2))
	}
}

func TestDuringAMassExpiryAMessageIsFoundBehindAGapOrSentLater(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		store.limits.Step = 1
		store.before.Searched = rules.MaxSearched
		q := store.standard(row{n: 40, age: retention - ms}, row{n: 8, receives: 1})
		for id := range rules.ID(8) {
			q.acknowledge(41 + id)
		}
		store.advance(ms)
		wantEqual(store, "the first receive", q.receive(10).ids(), "")
		q.send("-")
		wantEqual(store, "the second receive", q.receive(10).ids(), "49")
	})
}

func TestDuringAMassExpiryExpiredDeadLettersAreLeftOut(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		store.limits.Step = 1
		expired := row{n: 3, sentAge: retention, source: store.standard()}
		wantEqual(store, "received", store.standard(row{}, expired, row{}, expired).receive(10).ids(), "1 5")
	})
}

func TestDuringAMassExpiryTheSearchIsBounded(t *testing.T) {
	const firstPage = 16
	for _, c := range []struct {
		left   int
		hidden int
		found  bool
	}{
		{0, firstPage - 1, true},
		{0, firstPage, false},
		{firstPage, firstPage, false},
		{firstPage + 1, firstPage, true},
		{rules.MaxSearched, rules.MaxLook - 1, true},
		{rules.MaxSearched, rules.MaxLook + 1000, false},
	} {
		store := newFakeStore(t)
		store.before.Searched = rules.MaxSearched - c.left
		q := massExpiry(store, standard, row{n: c.hidden, inFlight: time.Hour}, row{})

		r := q.receive(1)
		if found := len(r.Messages) > 0; found != c.found || !r.More || !found && !q.woke() {
			t.Errorf("%+v: received %q, More is %t, woke is %t; want a message: %t, More, and a wakeup if there is no message",
				c, r.ids(), r.More, q.woke(), c.found)
		}
	}
}

func TestDuringAMassExpiryAReceiveGoesOnWhereAnotherGaveUp(t *testing.T) {
	store := newFakeStore(t)
	store.before.Searched = rules.MaxSearched
	q := massExpiry(store, standard, row{n: 16, inFlight: time.Hour}, row{n: 2})
	var first, second *received
	store.inOneTx(func() {
		first = q.receive(10)
		second = q.receive(10)
	})
	wantEqual(t, "the first receive", first.ids(), "")
	wantEqual(t, "the second receive", second.ids(), "27-28")
}

func TestDuringAMassExpiryAFIFOQueueKeepsTheOrderOfEachGroup(t *testing.T) {
	rows := []row{
		{group: "b", inFlight: time.Hour}, {group: "a"}, {group: "b"}, {group: "c"}, {group: "a"}, // 11-15
		{group: "c", inFlight: time.Hour}, {group: "c"}, {group: "d", key: 7}, {group: "d"}, {n: 25, group: "e"}, // 16-44
	}
	forEachCacheMode(t, func(store *fakeStore) {
		for n, want := range map[int]string{1: "12", 2: "12 15", 3: "12 15 14", 5: "12 15 14 20-21", 50: "12 15 14 20-44"} {
			r := massExpiry(store, fifo, rows...).receive(n, 7)
			wantEqual(store, fmt.Sprintf("received with Max %d", n), r.ids(), want)
			wantEqual(store, fmt.Sprintf("More with Max %d", n), r.More, true)
		}
	})
}

func TestDuringAMassExpiryAReceiveSeesWhatItsTransactionHasDone(t *testing.T) {
	for _, kind := range []engine.Kind{standard, fifo} {
		t.Run(kindNames[kind], func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				q := massExpiry(store, kind, row{group: "a", receives: 1}, row{group: "a"}, row{group: "a", receives: 1}, row{group: "a"})
				var r *received
				store.inOneTx(func() {
					q.acknowledge(11)
					q.acknowledge(13)
					r = q.receive(10)
				})
				wantEqual(store, "received", r.ids(), "12 14")
			})
		})
	}
}

func TestDuringAMassExpiryAnExpiredMessageIsGoneForEveryCall(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := massExpiry(store, fifo)
		wantEqual(store, "an acknowledgement", q.acknowledgeWith(engine.AcknowledgeParams{Refs: []engine.Ref{q.ref(10)}}), engine.MessageGone)
		wantEqual(store, "an edit", code(q.edit(engine.EditRelease, 10, nil).Err), engine.MessageGone)
		wantEqual(store, "a peek", len(q.peek(engine.PeekParams{Limit: 10}).Messages), 0)
	})
}

func TestExpiredMessagesDoNotComeBack(t *testing.T) {
	for name, change := range map[string]func(*queue){
		"with a longer retention":        func(q *queue) { q.setRetention(2 * retention) },
		"when the clock loses its trust": func(q *queue) { q.store.distrusted = true },
	} {
		t.Run(name, func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				store.limits.Step = 2
				live := store.standard(row{n: 11, age: retention}, row{age: retention - ms})
				allExpired := store.standard(row{n: 11, age: retention})

				for q, want := range map[*queue]string{live: "12", allExpired: ""} {
					store.distrusted = false
					q.settle()
					change(q)
					wantEqual(store, fmt.Sprintf("received from %s", q.settings.Name.Name), q.receive(10).ids(), want)
					for range 5 {
						q.sweep()
					}
					wantEqual(store, fmt.Sprintf("stored in %s", q.settings.Name.Name), q.stored(), want)
					wantEqual(store, fmt.Sprintf("HasWork of %s", q.settings.Name.Name), q.state.HasWork(), false)
				}
			})
		})
	}
}

func TestOldDeadLetterThatArrivesAfterAMassExpiryHasTheNewRetention(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		source := store.standard(row{age: retention + time.Hour})
		source.settings.Retention = 2 * retention
		q := massExpiry(store, standard)
		q.setRetention(2 * retention)
		wantEqual(store, "the move", source.edit(engine.EditDeadLetter, 1, q).Err, nil)
		wantEqual(store, "received", q.receive(10).ids(), "11")
	})
}

func TestWhatExpiresDuringAMassExpiryStaysExpiredToo(t *testing.T) {
	for later, want := range map[time.Duration]string{0: "11", ms: ""} {
		forEachCacheMode(t, func(store *fakeStore) {
			source := store.standard(row{n: 3, age: retention})
			source.settings.Retention = 2 * retention
			q := massExpiry(store, standard, row{age: retention - ms})
			store.inOneTx(func() {
				for id := range uint64(3) {
					source.edit(engine.EditDeadLetter, id+1, q)
				}
			})
			store.advance(later)
			q.setRetention(2 * retention)
			wantEqual(store, fmt.Sprintf("received %v later", later), q.receive(10).ids(), want)
		})
	}
}

func TestWhenAQueueNeedsItsNextSweep(t *testing.T) {
	const never = -1
	for name, c := range map[string]struct {
		rows       []row
		limits     rules.Limits
		distrusted bool
		want       time.Duration
	}{
		"it is empty":            {rows: []row{{age: retention}}, want: never},
		"a message expires":      {rows: []row{{age: retention - ms}}, want: ms},
		"a message falls due":    {rows: []row{{inFlight: time.Hour}, {delayed: time.Minute}}, want: time.Minute},
		"expiry comes first":     {rows: []row{{age: retention - ms, inFlight: time.Hour}}, want: ms},
		"one has just expired":   {rows: []row{{age: retention}, {age: retention - ms}}, want: time.Second},
		"the next expires later": {rows: []row{{age: retention}, {age: retention - time.Hour}}, want: time.Hour},
		"expiry is exact":        {rows: []row{{age: retention}, {age: retention - ms}}, limits: rules.Limits{ExactExpiry: true}, want: ms},
		"the clock is suspect":   {rows: []row{{age: retention}}, distrusted: true, want: time.Minute},
		"more have expired":      {rows: []row{{n: 3, age: retention}}, limits: rules.Limits{Step: 1}},
		"more are due":           {rows: []row{{n: 3, inFlight: -time.Hour}}, limits: rules.Limits{Step: 1}},
	} {
		store := newFakeStore(t)
		store.limits = c.limits
		store.distrusted = c.distrusted
		q := store.standard(c.rows...)

		q.sweep()
		want := store.now.Add(c.want)
		if c.want == never {
			want = rules.Never
		}
		wantEqual(t, name, q.state.SweepAt, want)
	}
}

func TestOnlySweepPostponesNextSweep(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.standard()
		q.send("-")
		wantEqual(store, "SweepAt after a send", q.state.SweepAt, start.Add(retention))

		store.advance(time.Second)
		q.send("- -")
		q.receiveFor(1, time.Minute)
		q.receiveFor(1, time.Hour)
		q.acknowledge(1)
		wantEqual(store, "SweepAt after Receive and Acknowledge", q.state.SweepAt, store.now.Add(time.Minute))

		q.sweep()
		wantEqual(store, "SweepAt after a sweep", q.state.SweepAt, store.now.Add(time.Hour))

		q.acknowledge(2)
		q.sweep()
		wantEqual(store, "SweepAt after the second sweep", q.state.SweepAt, store.now.Add(retention))
	})
}

func TestSweepFindsTheNextDeadlineAfterTheFirstHasGone(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.standard(row{n: 5}, row{inFlight: time.Second}, row{inFlight: time.Hour})
		q.acknowledge(6)
		q.sweep()
		wantEqual(store, "SweepAt", q.state.SweepAt, start.Add(time.Hour))
	})
}
