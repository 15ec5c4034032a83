package rules_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

func TestPurgeKeepsSequenceNumbers(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.fifo(row{group: "b", age: retention - ms}, row{group: "a", inFlight: time.Hour}, row{group: "c", key: 7, parked: true})
		q.sendAll(message("a", "id"))
		totals := q.totals()
		totals.Expired++
		store.advance(ms)

		wantEqual(store, "the purge", q.purge(time.Minute), nil)
		wantEqual(store, "the counts", q.measure(), engine.Counts{})
		wantEqual(store, "the totals", q.totals(), totals)
		wantEqual(store, "Revision", q.state.Revision, 1)

		wantEqual(store, "sent again", sequences(q.sendAll(message("a", "id"))), "5")
		wantEqual(store, "received", q.receive(10).ids(), "5")
	})
}

func TestPurgeIsRejectedDuringCooldown(t *testing.T) {
	const cooldown = time.Minute
	store := newFakeStore(t)
	store.now = 1 // a queue that was never purged has no cooldown, however early it is
	q := store.standard()
	wantEqual(t, "the first Purge", q.purge(cooldown), nil)
	wantEqual(t, "Purge without a cooldown", q.purge(0), nil)

	store.advance(cooldown - ms)
	refusal, _ := errors.AsType[*engine.Error](q.purge(cooldown))
	if refusal == nil || refusal.Code != engine.PurgeInProgress || refusal.RetryAfter != ms || q.wrote() {
		t.Errorf("Purge a millisecond early = %#v, wrote: %t; want PurgeInProgress, RetryAfter 1ms and no write", refusal, q.wrote())
	}

	store.advance(ms)
	wantEqual(t, "Purge when the cooldown ends", q.purge(cooldown), nil)
}

func TestLostIDsAreSkippedOncePerRollback(t *testing.T) {
	q := newFakeStore(t).standard(row{})
	renew := func(at rules.Time) { q.do(func(open *rules.Queue) { open.SkipLostIDs(at) }) }

	renew(0)
	wantEqual(t, "SkipLostIDs(0) wrote", q.wrote(), false)

	renew(start)
	first := q.sendAll(message("", ""))[0].Sequence
	wantEqual(t, "the next id", first, uint64(start)<<14+1)
	for _, at := range []rules.Time{start, start - 1} {
		renew(at)
		wantEqual(t, fmt.Sprintf("a later SkipLostIDs(%d) wrote", at), q.wrote(), false)
	}

	q.state.RenewedID = rules.ID(start+1) << 14
	q.state.LastID = q.state.RenewedID + 5
	renew(start + 1)
	wantEqual(t, "ids never go back", q.state.RenewedID, rules.ID(start+1)<<14+6)
}

func TestMessagesOfAFIFOQueueFollowItsCurrentDelay(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.fifo(
			row{group: "a", age: time.Minute}, row{group: "b", age: time.Minute - ms}, row{group: "c", age: time.Second},
			row{group: "d", receives: 1}, row{group: "e", inFlight: time.Hour}, row{group: "f", source: store.fifo()}, row{group: "g"},
		)

		q.setDelay(time.Minute)
		wantEqual(store, "Revision", q.state.Revision, 2)
		wantEqual(store, "delayed by a minute", q.at(rules.Delayed), "2-3 7")
		wantEqual(store, "Due", q.message(2).Due, store.now+1)
		wantEqual(store, "HasWork", q.state.HasWork(), false)

		q.setDelay(time.Second)
		wantEqual(store, "delayed by a second", q.at(rules.Delayed), "7")

		q.setDelay(0)
		wantEqual(store, "delayed by nothing", q.at(rules.Delayed), "")
		wantEqual(store, "received", q.receive(10).ids(), "1 4 6 3 2 7")
	})
}

func TestNewDelayIsRetroactiveOnlyOnFIFOQueues(t *testing.T) {
	for kind, want := range map[engine.Kind]string{standard: "", fifo: "1"} {
		t.Run(kindNames[kind], func(t *testing.T) {
			q := newFakeStore(t).create(kind, row{group: "a"})
			q.setDelay(time.Minute)
			wantEqual(t, "delayed", q.at(rules.Delayed), want)
		})
	}
}

func TestFIFOQueueDeliversNothingUntilAllItsMessagesHaveTheNewDelay(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		store.limits.Step = 2
		q := store.fifo(row{n: 20, group: "a", age: time.Minute}, row{n: 6, group: "b"})
		q.setDelay(time.Minute)
		wantEqual(store, "delayed after the change", q.at(rules.Delayed), "25-26")
		wantEqual(store, "the work", store.work.Settled, 2)
		wantEqual(store, "a peek", peekedIDs(q.peek(engine.PeekParams{State: engine.StateDelayed, Limit: 10})), "21-26")
		for _, delayed := range []string{"23-26", "21-26"} {
			r := q.receive(10)
			wantEqual(store, "received", r.ids(), "")
			wantEqual(store, "More", r.More, true)
			wantEqual(store, "Sweep", r.Sweep, true)
			wantEqual(store, "woke", q.woke(), true)
			wantEqual(store, "delayed", q.at(rules.Delayed), delayed)
		}
		wantEqual(store, "received once the old messages are reached", q.receive(10).ids(), "1-10")
	})
}

func TestSecondDelayChangeReachesRemainingMessages(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		store.limits.Step = 1
		q := store.fifo(row{n: 6, group: ownGroup, age: time.Minute, delayed: time.Hour - time.Minute})
		q.settings.Delay = time.Hour
		q.setDelay(time.Second)
		q.setDelay(0)
		for range 6 {
			q.sweep()
		}
		wantEqual(store, "delayed", q.at(rules.Delayed), "")
	})
}

func TestOtherSettingsStartNoWorkOnTheDelay(t *testing.T) {
	store := newFakeStore(t)
	store.limits.Step = 1
	q := store.fifo(row{n: 3, group: "a", delayed: time.Minute})
	q.settings.Delay = time.Minute
	q.setRetention(time.Hour)
	wantEqual(t, "HasWork", q.state.HasWork(), false)
}

func TestNewDelayLeavesAMessageAloneThatHasJustExpired(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.fifo(row{group: "a", age: retention}, row{group: "a"})
		q.setDelay(2 * retention)
		wantEqual(store, "delayed", q.at(rules.Delayed), "2")
	})
}

func TestOldestMessageIsKnownAfterItsPredecessorHasLeft(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.standard(row{age: time.Hour, receives: 1}, row{age: time.Second}, row{sentAge: time.Minute, source: store.standard(), receives: 1})
		for _, c := range []struct {
			leaves rules.ID
			age    time.Duration
		}{{1, time.Minute}, {3, time.Second}} {
			q.acknowledge(c.leaves)
			queries := q.state.OldestQueries()
			wantEqual(store, "the read", store.Read(queries), nil)
			wantEqual(store, fmt.Sprintf("Oldest from Stats after deleting message %d", c.leaves), q.state.Stats(queries, 0).Counts.Oldest, store.in(-c.age))
			wantEqual(store, fmt.Sprintf("Oldest from Counts after deleting message %d", c.leaves), q.measure().Oldest, store.in(-c.age))
		}
	})
}

func TestStatisticsOfAQueue(t *testing.T) {
	store := newFakeStore(t)
	q := store.standard()
	wantEqual(t, "queries of an empty queue", len(q.state.OldestQueries()), 0)

	q.send("- - -")
	store.advance(time.Second)
	q.receive(1)

	stats := q.state.Stats(nil, 0)
	wantEqual(t, "Counts", stats.Counts, engine.Counts{Visible: 2, InFlight: 1})
	wantEqual(t, "Bytes", stats.Bytes, 3*q.message(1).Size)
	wantEqual(t, "Totals", stats.Totals, engine.Totals{Sent: 3, Received: 1, SentBytes: int64(3 * len("body"))})
	wantEqual(t, "LastSend", stats.LastSend, start.UTC())
	wantEqual(t, "LastReceive", stats.LastReceive, store.now.UTC())
	wantEqual(t, "the minute that has ended", q.last.Minute.Number, 0)

	store.advance(time.Minute)
	q.send("-")
	wantEqual(t, "the minute that has ended then", q.last.Minute.Number, start.Minute())
	wantEqual(t, "Closed", q.state.Ledger.Closed, start.Minute())
}
