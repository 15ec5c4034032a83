package sqlite

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"queues/engine"
)

// A queue's cached hints only save work: a receive finds the same messages
// without them.
func TestMemoryHidesNothing(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		kind   string
		groups int
		seeds  uint64
	}{{"Standard", 0, 3}, {"Fair", 400, 3}, {"FIFO", 400, 12}} {
		if testing.Short() {
			tc.seeds /= 3
		}
		for seed := range tc.seeds {
			t.Run(fmt.Sprint(tc.kind, seed), func(t *testing.T) {
				t.Parallel()
				hideNothing(t, tc.kind == "FIFO", tc.groups, rand.New(rand.NewPCG(seed, 0)))
			})
		}
	}
}

// hideNothing makes random calls, and now and then compares what can be received.
func hideNothing(t *testing.T, fifo bool, groups int, random *rand.Rand) {
	f := open(t)
	create := func(n string) *engine.Queue { return f.create(n) }
	if fifo {
		create = func(n string) *engine.Queue { return f.createFIFO(n) }
	}
	dlq := create("dlq")
	q := create("q")
	var held []engine.Delivery
	for step := range sized(300, 150) {
		switch n := random.IntN(20); {
		case n < 4:
			ms := messages(1+random.IntN(200), "")
			for i := range ms {
				if groups > 0 {
					ms[i].Group = fmt.Sprint("g", random.IntN(groups))
				}
			}
			if _, err := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: ms}); err != nil {
				t.Fatal(err)
			}
		case n < 6 && len(held) > 0:
			from := random.IntN(len(held))
			to := min(from+1+random.IntN(20), len(held))
			if _, err := f.Acknowledge(t.Context(), engine.AcknowledgeParams{Queue: q.ID, Refs: refs(held[from:to])}); err != nil {
				t.Fatal(err)
			}
			held = slices.Delete(held, from, to)
		case n < 8 && len(held) > 0:
			change := engine.Change{Ref: held[random.IntN(len(held))].Ref}
			if _, err := f.ChangeVisibility(t.Context(), engine.ChangeVisibilityParams{Queue: q.ID, Changes: []engine.Change{change}}); err != nil {
				t.Fatal(err)
			}
		case n == 8 && len(held) > 0:
			if err := f.Release(t.Context(), q.ID, refs(held[len(held)-1:])); err != nil {
				t.Fatal(err)
			}
		case n < 10:
			limit := random.IntN(4)
			f.set(q, func(s *engine.Settings) {
				s.Redrive = nil
				s.Retention = time.Duration(1+random.IntN(3)) * time.Minute
				if limit > 0 {
					s.Redrive = &engine.Redrive{Target: dlq.Name, MaxReceives: limit}
				}
			})
		case n == 10:
			f.clock.advance(time.Duration(1+random.IntN(40)) * time.Second)
		default:
			span := []time.Duration{0, 0, 0, time.Second, time.Minute}[random.IntN(5)]
			r, err := f.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1 + random.IntN(400), Visibility: &span})
			if err != nil {
				t.Fatal(err)
			}
			held = append(held, r.Messages...)
		}
		if random.IntN(4) > 0 {
			continue
		}
		with := f.receivable(q, false)
		without := f.receivable(q, true)
		if !slices.Equal(with, without) {
			t.Fatalf("step %d: %d messages can be received, and %d without the memory of the queue", step, len(with), len(without))
		}
	}
}

// receivable runs a receive that moves no dead letters, undoes it and returns
// its ids.
func (f *fixture) receivable(q *engine.Queue, forgets bool) (ids []int64) {
	f.t.Helper()
	undone := errors.New("undone")
	_ = f.do(f.t.Context(), &request{name: "a look", run: func(t *tx) error {
		q, err := t.queue(q.ID)
		if err != nil {
			f.t.Error(err)
			return err
		}
		if forgets {
			q.forget()
		}
		c := claim{movesNone: true}
		if err := c.take(t, engine.ReceiveParams{Queue: q.snapshot.ID, Max: 1 << 20}, false); err != nil {
			f.t.Error(err)
		}
		for _, row := range c.rows {
			ids = append(ids, row.id)
		}
		return undone
	}})
	return ids
}
