package rules_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

func TestMessageIsDeadLetteredAtMaxReceives(t *testing.T) {
	for maxReceives, want := range map[int]string{0: "1", 1: "1", 2: "1-2", 3: "1-3"} {
		t.Run(fmt.Sprintf("MaxReceives=%d", maxReceives), func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				q := store.standard(row{}, row{receives: 1}, row{receives: 2, group: "a"})
				target := q.redrive(maxReceives)

				r := q.receive(10)
				wantEqual(store, "received", r.ids(), want)
				wantEqual(store, "stored", q.stored(), want)
				wantEqual(store, "More", r.More, false)
				wantEqual(store, "Sweep", r.Sweep, false)

				moved := int64(3 - len(r.Messages))
				wantEqual(store, "DeadLettered", q.totals().DeadLettered, moved)
				wantEqual(store, "the target's totals", target.totals(), engine.Totals{DeadArrived: moved})
				wantEqual(store, "received from the target", int64(len(target.receive(10).Messages)), moved)
			})
		})
	}
}

func TestDeadLetterKeepsItsHistory(t *testing.T) {
	for _, kind := range []engine.Kind{standard, fifo} {
		t.Run(kindNames[kind], func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				q := store.create(kind, row{group: "a", receives: 2, age: time.Hour, key: 7})
				second := q.redrive(2)
				second.settings.Delay = time.Minute
				third := second.redrive(1)

				q.receive(1)
				wantEqual(store, "the target woke", second.woke(), true)
				wantEqual(store, "Receives in the second queue", second.receiveFor(1, 0).Messages[0].Receives, 3)
				second.receive(1)
				wantEqual(store, "Receive without its key", third.receive(1, 7).ids(), "")

				d := third.receive(1).Messages[0]
				wantEqual(store, "ID", d.ID, messageID(1))
				wantEqual(store, "Body", d.Body, "body")
				wantEqual(store, "Receives", d.Receives, 4)
				wantEqual(store, "FirstReceived", d.FirstReceived, store.in(-time.Hour))
				wantEqual(store, "Source", d.Source, second.settings.Name)
				wantEqual(store, "Sent", d.Sent, start.Back(time.Hour).UTC())
				wantEqual(store, fmt.Sprintf("Dedup %q equals ID %v", d.Dedup, d.ID), d.Dedup == d.ID.String(), kind == fifo)
			})
		})
	}
}

func TestFIFODeadLetterGetsAnotherSequenceNumber(t *testing.T) {
	for id, want := range map[uint64]uint64{1: 2, 2: 1, 3: 1} {
		store := newFakeStore(t)
		wantEqual(t, fmt.Sprintf("Sequence of dead letter %d", id), store.fifo(row{n: 3, group: ownGroup}).edit(engine.EditDeadLetter, id, store.fifo()).Sequence, want)
	}
}

func TestMessageWithoutATargetIsReceivedAsUsual(t *testing.T) {
	store := newFakeStore(t)
	q := store.standard(row{receives: 1})
	q.redriveTo(store.fifo(), 1)
	wantEqual(t, "Receive with a target of another kind", q.receiveFor(1, 0).ids(), "1")
	q.settings.Redrive.Target.Name = "gone"
	wantEqual(t, "Receive with a missing target", q.receiveFor(1, 0).ids(), "1")
	store.namedError = errors.New("no answer")
	wantEqual(t, "Receive when the target lookup fails", store.try(func() { q.receive(1) }), store.namedError)
}

func TestMessageStartsOverIfItsQueueIsItsOwnTarget(t *testing.T) {
	for _, kind := range []engine.Kind{standard, fifo} {
		t.Run(kindNames[kind], func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				q := store.create(kind, row{group: "a", receives: 1})
				q.redriveTo(q, 1)
				r := q.receive(10)
				wantEqual(store, "the first receive", r.ids(), "")
				wantEqual(store, "More", r.More, true)
				wantEqual(store, "the second receive", q.receive(10).ids(), "2")
			})
		})
	}
}

func TestDeadLetterThatIsTooOldForItsTargetIsNeverReceived(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.standard(row{receives: 1, age: time.Hour}, row{receives: 1, age: time.Hour - ms})
		target := q.redrive(1)
		target.settings.Retention = time.Hour
		var r *received
		store.inOneTx(func() {
			q.receive(1)
			r = target.receive(10)
		})
		wantEqual(store, "received", r.ids(), "2")
	})
}

func TestFIFOGroupGoesToTheEndOnceItsFirstMessagesHaveMoved(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.fifo(row{n: 2, group: "a", receives: 1}, row{group: "a", key: 7}, row{group: "b", key: 7})
		target := q.redrive(1)
		q.receive(1, 7)
		wantEqual(store, "received", q.receive(10).ids(), "4 3")
		wantEqual(store, "received in the target", len(target.receive(10).Messages), 2)
	})
}

func TestReceiveLeavesTheDeadLettersBeyondItsBoundToASweep(t *testing.T) {
	const dead = rules.MaxMoved + 5
	store := newFakeStore(t)
	store.limits.MoveStep = 3
	q := store.standard(row{n: dead, receives: 1}, row{})
	q.redrive(1)

	r := q.receive(10)
	wantEqual(t, "received", r.ids(), span(dead+1, dead+1))
	wantEqual(t, "Sweep", r.Sweep, true)
	wantEqual(t, "More", r.More, false)
	wantEqual(t, "skipped", store.work.Skipped, 5)
	wantEqual(t, "SweepAt", q.state.SweepAt, store.now)

	q.sweep()
	wantEqual(t, "stored after a sweep", q.stored(), span(dead-1, dead+1))
	wantEqual(t, "HasWork", q.state.HasWork(), true)

	q.sweep()
	wantEqual(t, "stored after two sweeps", q.stored(), span(dead+1, dead+1))
	wantEqual(t, "HasWork after two sweeps", q.state.HasWork(), false)
}

func TestMovesStopAtTheirBoundOfBytes(t *testing.T) {
	const small = rules.MinMovedBytes
	for _, c := range []struct {
		room   rules.FreeSpace
		before int64
		size   int
		want   int64
	}{
		{rules.SpaceForAll, rules.MaxMovedBytes, 100, 0},
		{rules.SpaceForAll, rules.MaxMovedBytes - 2*small, 100, 2},
		{rules.SpaceForAll, rules.MaxMovedBytes - 2*small - 1, 100, 3},
		{rules.SpaceForAll, rules.MaxMovedBytes - 4*small, 2 * small, 2},
		{rules.SpaceToDrain, rules.MaxMovedBytesFull - 1, 100, 1},
		{rules.SpaceToDelete, rules.MaxMovedBytesFull - 1, 100, 1},
	} {
		store := newFakeStore(t)
		store.room = c.room
		store.before.MovedBytes = c.before
		q := store.standard(row{n: 5, receives: 1, size: c.size})
		q.redrive(1)

		wantEqual(t, fmt.Sprintf("%+v: Sweep", c), q.receive(1).Sweep, true)
		wantEqual(t, fmt.Sprintf("%+v: DeadLettered", c), q.totals().DeadLettered, c.want)
	}
}

func TestDeadLettersWaitForFreeSpace(t *testing.T) {
	store := newFakeStore(t)
	store.room = rules.SpaceToReceive
	q := store.standard(row{n: 2, receives: 1}, row{})
	q.redrive(1)

	r := q.receive(10)
	wantEqual(t, "received", r.ids(), "3")
	wantEqual(t, "Sweep", r.Sweep, false)
	wantEqual(t, "the code without other messages", code(q.receive(10).err), engine.InFlightLimit)
	wantEqual(t, "moved", q.totals().DeadLettered, 0)

	store.room = rules.SpaceForAll
	q.receive(10)
	wantEqual(t, "moved with room", q.totals().DeadLettered, 2)
}

// stuck returns a queue whose transactions move no dead letter, and skip few.
func stuck(store *fakeStore, kind engine.Kind, rows ...row) *queue {
	store.before.MovedBytes = rules.MaxMovedBytes
	store.before.Skipped = rules.MaxSkippedInAll
	q := store.create(kind, rows...)
	q.redrive(2)
	return q
}

func TestReceiveSkipsABoundedNumberOfDeadLetters(t *testing.T) {
	for _, c := range []struct {
		skipped int
		bound   int
	}{{0, rules.MaxSkipped}, {rules.MaxSkippedInAll - 30, 30}, {rules.MaxSkippedInAll, rules.MinStep}} {
		for dead, found := range map[int]bool{c.bound: true, c.bound + 1: false} {
			t.Run(fmt.Sprintf("%d skipped, %d dead letters", c.skipped, dead), func(t *testing.T) {
				store := newFakeStore(t)
				q := stuck(store, standard, row{n: dead, receives: 2}, row{receives: 1})
				store.before.Skipped = c.skipped
				r := q.receive(10)
				wantEqual(t, fmt.Sprintf("Receive returned messages (%q)", r.ids()), len(r.Messages) > 0, found)
				wantEqual(t, "More", r.More, !found)
			})
		}
	}
}

func TestAfterTooManyDeadLettersAReceiveSkipsWholeLists(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := stuck(store, standard, row{n: 50, receives: 2}, row{receives: 1}, row{group: "a", receives: 1}, row{})
		wantEqual(store, "received", q.receive(10).ids(), "52-53")
		for groups, want := range map[int]string{2 * rules.MinStep: "41", 2*rules.MinStep + 1: ""} {
			q := stuck(store, fifo, row{n: groups, group: ownGroup, receives: 2}, row{group: "a", receives: 1})
			wantEqual(store, fmt.Sprintf("received behind %d groups", groups), q.receive(10).ids(), want)
		}
	})
}

func TestSkippedDeadLetterBlocksOnlyItsFIFOGroup(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := stuck(store, fifo, row{group: "a", receives: 2}, row{group: "a"}, row{group: "b"})
		wantEqual(store, "received", q.receive(10).ids(), "3")
	})
}

// deadGroups are more than a stuck queue skips.
var deadGroups = row{n: 50, group: ownGroup, receives: 2}

func TestNewMessagesFlowPastTooManyDeadLetters(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := stuck(store, standard, deadGroups,
			row{}, row{receives: 1}, row{delayed: time.Hour}, row{key: 7}, row{group: "a"}, row{}, row{n: 2}, // 51-58
		)
		var r *received
		store.inOneTx(func() {
			q.edit(engine.EditRemove, 56, nil)
			r = q.receive(3, 7)
		})
		wantEqual(store, "the first receive", r.ids(), "51 55 57")
		wantEqual(store, "the second receive", q.receive(10).ids(), "54 58")
	})
}

func TestNewFIFOGroupsFlowPastTooManyDeadLetters(t *testing.T) {
	rows := []row{
		deadGroups, {group: "group1"}, {group: "a", receives: 1}, {group: "b", inFlight: time.Hour}, {group: "b"}, // 51-54
		{n: 2, group: "a"}, {group: "c", key: 7}, {group: "c"}, {group: "d", key: 8, parked: true}, {group: "e"}, {group: "f"}, // 55-61
	}
	forEachCacheMode(t, func(store *fakeStore) {
		for n, want := range map[int]string{2: "52 55", 4: "52 55-56 60", 10: "52 55-56 60-61"} {
			wantEqual(store, fmt.Sprintf("received with Max %d", n), stuck(store, fifo, rows...).receive(n, 7, 8).ids(), want)
		}
	})
}

func TestReceiveThatHasAMessageDoesNotSearchForNewOnes(t *testing.T) {
	q := stuck(newFakeStore(t), standard, row{}, deadGroups, row{})
	wantEqual(t, "received", q.receive(10).ids(), "1")
}

func TestFirstReadyGroupIsNotBlockedByParkedDeadLetters(t *testing.T) {
	parked := deadGroups
	parked.key = 7
	parked.parked = true
	wantEqual(t, "received", stuck(newFakeStore(t), fifo, row{group: "a"}, parked).receive(10).ids(), "1")
}

func TestSearchForNewMessagesIsBounded(t *testing.T) {
	for _, c := range []struct {
		left   int
		behind int
		want   string
	}{{0, 1, ""}, {1, 1, "51"}, {1, 1000, ""}, {rules.MaxSearched, rules.MaxLook - 1, "51"}, {rules.MaxSearched, rules.MaxLook, ""}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			store := newFakeStore(t)
			q := stuck(store, standard, deadGroups, row{group: "a"}, row{n: c.behind, inFlight: time.Hour})
			store.before.Searched = rules.MaxSearched - c.left
			wantEqual(t, "received", q.receive(10).ids(), c.want)
		})
	}
}

// pending returns a queue in which receives have left dead letters, which have had two receives.
func pending(store *fakeStore, kind engine.Kind, rows ...row) *queue {
	q := store.create(kind, rows...)
	q.redrive(2)
	q.state.DeadLettersPending = true
	return q
}

func TestSweepMovesEveryVisibleDeadLetter(t *testing.T) {
	rows := []row{
		{group: "a", receives: 1},
		{group: "a", receives: 2},
		{group: "b", receives: 2},
		{group: "b", receives: late},
		{group: "b"},
		{group: "c", receives: 2, inFlight: time.Hour},
		{group: "d", receives: 2, key: 7, parked: true},
	}

	for kind, want := range map[engine.Kind]string{standard: "1 5-6", fifo: "1-2 5-6"} {
		t.Run(kindNames[kind], func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				q := pending(store, kind, rows...)
				q.sweep()
				wantEqual(store, "stored", q.stored(), want)
				wantEqual(store, "HasWork", q.state.HasWork(), false)
			})
		})
	}
}

func TestSweepMovesNothingUnaskedOrDuringAMassExpiry(t *testing.T) {
	store := newFakeStore(t)
	unasked := store.standard(row{receives: 2})
	unasked.redrive(2)
	unasked.sweep()
	wantEqual(t, "stored after a sweep that no receive asked for", unasked.stored(), "1")

	store.limits.Step = 1
	expiring := pending(store, standard, row{n: 3, age: retention}, row{receives: 2})
	expiring.sweep()
	wantEqual(t, "stored during a mass expiry", expiring.stored(), "2-4")
	wantEqual(t, "DeadLettersPending", expiring.state.DeadLettersPending, true)
}

func TestSweepWakesReceivesForDeadLettersThatHaveLostTheirTarget(t *testing.T) {
	q := pending(newFakeStore(t), standard, row{receives: 2})
	q.settings.Redrive = nil
	q.sweep()
	wantEqual(t, "woke", q.woke(), true)
	wantEqual(t, "HasWork", q.state.HasWork(), false)
}

func TestSweepLooksAtABoundedNumberOfMessages(t *testing.T) {
	dead := row{receives: 2}
	live := func(n int) row { return row{n: n, receives: 1} }
	groups := row{n: rules.MaxLook - 1, group: ownGroup}
	for name, c := range map[string]struct {
		rows []row
		want int64
	}{
		"behind many fresh ones":  {[]row{{n: rules.MaxLook + 1}, live(1), dead}, 1},
		"at the end of its look":  {[]row{live(rules.MaxLook), dead}, 1},
		"beyond it, in that list": {[]row{live(rules.MaxLook + 1), dead, {receives: late}}, 1},
		"beyond twice its look":   {[]row{live(rules.MaxLook), groups, dead, dead}, 1},
	} {
		q := pending(newFakeStore(t), standard, c.rows...)
		q.sweep()
		wantEqual(t, name, q.totals().DeadLettered, c.want)
	}
}
