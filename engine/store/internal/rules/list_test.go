package rules

import (
	"math/rand/v2"
	"slices"
	"testing"

	"queues/engine"
)

// table is a database that has the rows of one list, in order.
type table struct {
	Database
	rows []Message
}

func (t *table) Read(asks []*Ask) error {
	for _, a := range asks {
		for _, row := range t.rows {
			if a.Kind.position(&row).compare(a.From) >= 0 && int64(len(a.Messages)) < a.Limit {
				a.Messages = append(a.Messages, &row)
			}
		}
	}
	return nil
}

// Whatever part of a list a window has, it must look like the whole.
func TestListIsLikeASlice(t *testing.T) {
	for seed := range uint64(100) {
		walkList(t, seed, []ListKind{AllList, DueList}[seed%2])
	}
}

func walkList(t *testing.T, seed uint64, kind ListKind) {
	random := rand.New(rand.NewPCG(seed, 0))
	db := &table{}
	w := New(&engine.Queue{}, 1, NewState(1, 1, 1))
	w.MaxRead = 1 + random.IntN(4)
	w.Begin(db, &Work{}, 1, false)
	l := &w.lists[kind]
	var want []Message
	for step := range 300 {
		i := random.IntN(len(want) + 1)
		switch op := random.IntN(8); {
		case op == 0: // keeps all rows, some or none
			w.Changes()
			w.Committed(w.Weight() * (8 + random.IntN(4)) / 10)
			db.rows = slices.Clone(want)
			w.Begin(db, &Work{}, 1, false)
		case op == 1:
			if _, ok := w.at(l, i); ok != (i < len(want)) || ok && len(l.known()) <= i {
				t.Fatalf("seed %d, step %d: entry %d of %d: %t", seed, step, i, len(want), ok)
			}
		case op < 5 || i == len(want):
			m := &Message{Sent: w.Now}
			w.insert(m, 1e7)
			want = append(want, Message{ID: m.ID, Delivery: m.Delivery})
		case op == 5:
			m := w.adopt(new(want[i]))
			w.place(m, Delayed, 2+random.Int64N(20))
			want[i].Due = m.Due
		default:
			w.remove(w.adopt(new(want[i])))
			want = slices.Delete(want, i, i+1)
		}
		slices.SortFunc(want, func(a, b Message) int { return kind.position(&a).compare(kind.position(&b)) })
		known := l.known()
		begins := slices.EqualFunc(known, want[:min(len(known), len(want))], func(e entry, m Message) bool { return e.Position == kind.position(&m) })
		if !begins || l.Size != int64(len(want)) || l.complete() && len(known) < len(want) || len(want) > 0 && l.floor() > kind.position(&want[0]).Key {
			t.Fatalf("seed %d, step %d: the list is %+v, want %+v", seed, step, l, want)
		}
	}
}
