package rules_test

import (
	"errors"
	"testing"
	"time"

	"queues/engine/store/internal/rules"
)

// changeRow makes every query return a changed row for the message with the given ID.
func (store *fakeStore) changeRow(id rules.ID, change func(*rules.Message)) {
	store.changeResult = func(query *rules.Query) {
		for _, m := range query.Messages {
			if m.ID == id {
				change(m)
			}
		}
	}
}

func wantCorrupt(t testing.TB, what string, err error) {
	t.Helper()
	if !errors.Is(err, rules.ErrCorrupt) {
		t.Errorf("%s = %v, want ErrCorrupt", what, err)
	}
}

func changeGroupKey(m *rules.Message) { m.Group[0] ^= 1 }

func TestRowThatContradictsItsQueryEndsAReceive(t *testing.T) {
	fifoRows := []row{{n: 3, group: "a"}}
	dueRows := []row{{group: "a", inFlight: -time.Second}, {group: "a"}}
	for name, c := range map[string]struct {
		isFIFO bool
		rows   []row
		change func(*rules.Message)
	}{
		"AnotherGroup":          {isFIFO: true, rows: fifoRows, change: changeGroupKey},
		"AnotherFairGroup":      {rows: fifoRows, change: changeGroupKey},
		"DueInAnotherGroup":     {isFIFO: true, rows: dueRows, change: changeGroupKey},
		"DueWithoutAGroup":      {isFIFO: true, rows: dueRows, change: func(m *rules.Message) { m.Group = rules.Key{} }},
		"DueButVisible":         {rows: dueRows, change: func(m *rules.Message) { m.Delivery = rules.Delivery{Place: rules.Ready} }},
		"IDAfterTheNextRow":     {isFIFO: true, rows: fifoRows, change: func(m *rules.Message) { m.ID = 9 }},
		"IDBeforeTheStart":      {isFIFO: true, rows: fifoRows, change: func(m *rules.Message) { m.ID = 0 }},
		"UnknownPlace":          {isFIFO: true, rows: fifoRows, change: func(m *rules.Message) { m.Place = 7 }},
		"HiddenWithoutADueTime": {isFIFO: true, rows: fifoRows, change: func(m *rules.Message) { m.Place = rules.InFlight }},
		"ParkedWithoutAKey":     {isFIFO: true, rows: fifoRows, change: func(m *rules.Message) { m.Delivery = rules.Delivery{Place: rules.Ready, Parked: true} }},
		"FreshButReceived":      {isFIFO: true, rows: fifoRows, change: func(m *rules.Message) { m.Receives = 1 }},
	} {
		t.Run(name, func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				create := store.standard
				if c.isFIFO {
					create = store.fifo
				}
				q := create(c.rows...)
				store.changeRow(1, c.change)

				wantCorrupt(store, "Receive", store.try(func() { q.receive(10) }))
			})
		})
	}
}

func TestDuringAMassExpiryAChangedGroupKeyDoesNotUnblockTheGroup(t *testing.T) {
	store := newFakeStore(t)
	q := massExpiry(store, fifo, row{group: "a", inFlight: time.Hour}, row{group: "a"})
	store.changeRow(11, changeGroupKey)

	wantCorrupt(t, "Receive", store.try(func() { q.receive(1) }))
}

func TestGroupRowWithAnotherKeyEndsASend(t *testing.T) {
	store := newFakeStore(t)
	q := store.fifo(row{group: "a"})
	store.changeResult = func(query *rules.Query) {
		for i := range query.Groups {
			query.Groups[i].Key[0] ^= 1
		}
	}

	wantCorrupt(t, "Send", store.try(func() { q.send("a") }))
}
