package rules_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// everyKind has each kind of visible message of a standard queue, the most urgent last.
var everyKind = []row{
	{group: "noisy", receives: late},                       // 1
	{group: "noisy", receives: late, key: 7, parked: true}, // 2
	{group: "noisy", receives: late},                       // 3
	{group: "noisy", key: 7, parked: true},                 // 4
	{group: "noisy"},                                       // 5
	{group: "noisy", key: 8, parked: true},                 // 6
	{group: "quiet", receives: late, key: 7, parked: true}, // 7
	{receives: late},                                       // 8
	{receives: late, key: 8, parked: true},                 // 9
	{group: "quiet", receives: late},                       // 10
	{group: "quiet", key: 7, parked: true},                 // 11
	{receives: late - 1},                                   // 12
	{},                                                     // 13
	{group: "quiet"},                                       // 14
	{key: 8, parked: true},                                 // 15
	{},                                                     // 16
	{n: rules.NoisyInFlight, group: "noisy", inFlight: time.Hour},
}

func TestQuietGroupsPrecedeNoisyGroupsWithLateMessagesLast(t *testing.T) {
	for _, c := range []struct {
		unreadable []engine.KeyID
		order      []uint64
	}{
		{nil, []uint64{11, 12, 13, 14, 15, 16, 7, 9, 8, 10, 4, 5, 6, 2, 1, 3}},
		{[]engine.KeyID{7}, []uint64{12, 13, 14, 15, 16, 9, 8, 10, 5, 6, 1, 3}},
		{[]engine.KeyID{7, 8}, []uint64{12, 13, 14, 16, 8, 10, 5, 1, 3}},
	} {
		t.Run(fmt.Sprintf("unreadable keys %v", c.unreadable), func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				for n := 1; n <= len(c.order)+1; n++ {
					r := store.standard(everyKind...).receive(n, c.unreadable...)
					wantEqual(store, fmt.Sprintf("received with Max %d", n), r.ids(), runs(c.order[:min(n, len(c.order))]))
					wantEqual(store, "More after "+r.ids(), r.More, n < len(c.order))
				}
			})
		})
	}
}

func TestGroupIsNoisyWithThirtyInFlightAndOverATenthOfAll(t *testing.T) {
	for _, c := range []struct {
		own    int
		others int
		noisy  bool
	}{{29, 0, false}, {29, 1, false}, {30, 0, true}, {30, 269, true}, {30, 270, false}} {
		for _, r := range []row{{}, {receives: late}, {key: 7, parked: true}} {
			busy := r
			busy.group = "busy"
			rows := []row{busy, r, {n: c.own, group: "busy", inFlight: time.Hour}}
			if c.others > 0 {
				rows = append(rows, row{n: c.others, inFlight: time.Hour})
			}
			q := newFakeStore(t).standard(rows...)

			wantEqual(t, fmt.Sprintf("%+v with %+v: Noisy", c, r), q.deliveryStatus(1).Noisy, c.noisy)
			if got := q.receive(2).ids(); (got == "2 1") != c.noisy {
				t.Errorf("%+v with %+v: received %s; want message 2 before message 1: %t", c, r, got, c.noisy)
			}
		}
	}
}

func TestMessagesWithoutAGroupAreNeverNoisy(t *testing.T) {
	q := newFakeStore(t).standard(row{receives: late}, row{group: "a", receives: late}, row{n: 40, inFlight: time.Hour})
	wantEqual(t, "Noisy", q.deliveryStatus(1).Noisy, false)
	wantEqual(t, "received", q.receive(10).ids(), "1-2")
}

func TestGroupsOfAStandardQueueAreServedByID(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.standard()
		q.send("a b a - c c b - a d e f g a")
		wantEqual(store, "the first receive", q.receive(4).ids(), "1-4")
		q.hide(3, 0)
		q.hide(2, 0)
		wantEqual(store, "the second receive", q.receive(3).ids(), "2-3 5")
		wantEqual(store, "the third receive", q.receive(20).ids(), "6-14")
	})
}

func TestMessageLosesItsPlaceWithItsThirdReturn(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.standard()
		q.send("- -")
		for i, want := range []string{"1", "1", "1", "2", "2", "2", "1"} {
			wantEqual(store, fmt.Sprintf("receive %d", i+1), q.receive(1).ids(), want)
			store.advance(timeout)
		}
	})
}

func TestLateMessagesFarBackCountAsNoisy(t *testing.T) {
	const last = rules.MaxLateSkips
	for _, c := range []struct {
		noisy int
		want  string
	}{{last - 1, span(last, last) + " " + span(1, last-1)}, {last, span(1, last+1)}} {
		store := newFakeStore(t)
		q := store.standard(row{n: c.noisy, group: "noisy", receives: late}, row{receives: late}, row{n: 30, group: "noisy", inFlight: time.Hour})
		wantEqual(t, fmt.Sprintf("received with %d noisy messages", c.noisy), q.receive(2*last).ids(), c.want)
	}
}

func TestOverdueMessageGetsItsTurn(t *testing.T) {
	overdue := row{receives: late, age: time.Hour}
	for name, c := range map[string]struct {
		rows []row
		want rules.ID
	}{
		"behind many that have just failed": {[]row{{n: 3 * rules.MaxLateSkips, receives: late, age: time.Hour, justReceived: true}, overdue, {n: 50}}, 3*rules.MaxLateSkips + 1},
		"parked":                            {[]row{{receives: late, age: time.Hour, key: 7, parked: true}, {n: 50}}, 1},
		"in a noisy group, behind quiet poison": {[]row{
			{receives: late, age: time.Hour, group: "noisy"},
			{receives: late},
			{n: 50, group: "noisy"},
			{n: rules.NoisyInFlight, group: "noisy", inFlight: time.Hour},
		}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				q := store.standard(c.rows...)

				for range 4 {
					for _, d := range q.receiveFor(2, 0).Messages {
						if rules.ID(d.Sequence) == c.want {
							return
						}
					}
				}
				store.Errorf("message %d was not received", c.want)
			})
		})
	}
}

// The fresh messages of a queue lie among its hidden ones.
var freshBehindHidden = []row{{}, {n: 100, inFlight: time.Hour}, {}, {receives: 1}, {group: "a"}, {receives: late}}

func TestReceiveSearchesBehindHiddenMessages(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		r := store.standard(freshBehindHidden...).receive(10)
		wantEqual(store, "received", r.ids(), "1 102-105")
		wantEqual(store, "More", r.More, false)
	})
}

func TestReceiveThatGivesUpItsSearchKeepsTheOrderAndItsProgress(t *testing.T) {
	store := newFakeStore(t)
	store.before.Searched = rules.MaxSearched
	q := store.standard(freshBehindHidden...)
	wantEqual(t, "the first receive", q.receive(10).ids(), "1")
	empty := 0
	r := q.receive(10)
	for ; len(r.Messages) == 0 && empty < 100; r = q.receive(10) {
		empty++
		wantEqual(t, "More", r.More, true)
		wantEqual(t, "woke", q.woke(), true)
	}
	if empty == 0 {
		t.Errorf("Receive gave up %d times, want at least once", empty)
	}
	wantEqual(t, "the last receive", r.ids(), "102-105")
}

func TestFirstReadDoesNotCountTowardSearchBudget(t *testing.T) {
	for _, c := range []struct {
		left   int
		hidden int
		want   string
	}{{0, 7, "1 9"}, {0, 100, "1"}, {1, 20, "1 22"}, {1, 100, "1"}, {100, 100, "1 102"}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			store := newFakeStore(t)
			store.noPrefetch = true
			store.before.Searched = rules.MaxSearched - c.left
			q := store.standard(row{}, row{n: c.hidden, inFlight: time.Hour}, row{})
			wantEqual(t, "received", q.receive(2).ids(), c.want)
		})
	}
}

func TestFIFOReceiveTakesTheRunOfOneGroupAfterAnother(t *testing.T) {
	rows := []row{
		{group: "a"},
		{group: "b"},
		{group: "a", receives: late},
		{group: "a", inFlight: time.Hour},
		{group: "a"},
		{group: "c", inFlight: time.Hour},
		{group: "c"},
		{group: "b"},
		{group: "d"},
		{group: "d", delayed: time.Hour},
		{group: "e", key: 7, parked: true},
		{group: "e"},
		{group: "f", key: 8, parked: true},
	}
	order := []uint64{11, 12, 13, 1, 3, 2, 8, 9}

	forEachCacheMode(t, func(store *fakeStore) {
		for n := 1; n <= len(order)+1; n++ {
			r := store.fifo(rows...).receive(n)
			wantEqual(store, fmt.Sprintf("received with Max %d", n), r.ids(), runs(order[:min(n, len(order))]))
			wantEqual(store, "More after "+r.ids(), r.More, n < len(order))
		}

		wantEqual(store, "Receive without key 7", store.fifo(rows...).receive(10, 7).ids(), runs(order[2:]))
		wantEqual(store, "Receive without key 8", store.fifo(rows...).receive(10, 8).ids(), runs(slices.Delete(slices.Clone(order), 2, 3)))
	})
}

func TestFIFOGroupMovesToEndOfReadyGroups(t *testing.T) {
	for name, serve := range map[string]func(*queue){
		"after a timeout of zero": func(q *queue) { q.receiveFor(1, 0) },
		"when it is released": func(q *queue) {
			q.receive(1)
			q.release(1)
		},
		"when it is made visible": func(q *queue) {
			q.receive(1)
			q.hide(1, 0)
		},
		"when its timeout ends": func(q *queue) {
			q.receive(1)
			q.store.advance(timeout)
		},
	} {
		t.Run(name, func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				q := store.fifo()
				q.send("a b a c")
				serve(q)
				wantEqual(store, "received", q.receive(10).ids(), "2 4 1 3")
			})
		})
	}
}

func TestFIFOGroupKeepsItsPlaceWhileItsFirstMessageStaysVisible(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.fifo(row{group: "a"}, row{group: "a", inFlight: time.Hour}, row{group: "b"})
		q.send("a")
		q.acknowledge(2)
		wantEqual(store, "received", q.receive(10).ids(), "1 4 3")
	})
}

func TestFIFOGroupsBecomeReadyInDueOrder(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.fifo(row{group: "a", inFlight: 3 * ms}, row{group: "a", inFlight: ms}, row{group: "b", inFlight: 2 * ms})
		store.advance(3 * ms)
		wantEqual(store, "received", q.receive(10).ids(), "3 1-2")
	})
}

func TestManyParkedGroupsComeBackInTheirOrder(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.fifo(row{group: "a"}, row{n: 25, group: ownGroup, key: 7, parked: true})
		wantEqual(store, "the first receive", q.receive(23).ids(), "2-24")
		wantEqual(store, "the second", q.receive(23).ids(), "25-26 1")
	})
}

func TestFullDiskLeavesTheMessagesThatNeedANewRow(t *testing.T) {
	for name, c := range map[string]struct {
		kind engine.Kind
		room rules.FreeSpace
		rows []row
		want string
		code engine.Code
	}{
		"there is room to drain": {standard, rules.SpaceToDrain, []row{{n: 2}}, "1-2", noError},
		"others are behind them": {
			standard, rules.SpaceToDelete, []row{{n: 2}, {receives: 1}, {}, {group: "a"}, {receives: late}}, "3 5-6", noError,
		},
		"all are fresh":   {standard, rules.SpaceToDelete, []row{{n: 2}}, "", engine.InFlightLimit},
		"none is visible": {standard, rules.SpaceToDelete, []row{{inFlight: time.Hour}}, "", noError},
		"a FIFO receive ends at the first": {
			fifo, rules.SpaceToDelete,
			[]row{{group: "a", receives: 1}, {group: "a"}, {group: "a", receives: 1}, {group: "b", receives: 1}},
			"1", noError,
		},
		"a FIFO queue begins with one": {fifo, rules.SpaceToDelete, []row{{group: "a"}}, "", engine.InFlightLimit},
	} {
		t.Run(name, func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				store.room = c.room
				r := store.create(c.kind, c.rows...).receive(10)
				wantEqual(store, "received", r.ids(), c.want)
				wantEqual(store, "the code", code(r.err), c.code)
			})
		})
	}
}
