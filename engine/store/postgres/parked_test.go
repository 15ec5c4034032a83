//go:build postgres

package postgres

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/base/seedtest"
	"queues/engine/store"
	"queues/engine/store/storetest"
)

func keyed(n int, shape func(i int) engine.Message) (all []engine.NewMessage) {
	for i := range n {
		m := shape(i)
		m.Body = fmt.Sprint(i)
		m.Dedup = fmt.Sprint(rand.Int64())
		all = append(all, engine.NewMessage{Message: m})
	}
	return all
}

func (mn *manualNode) sendKeyed(q *store.Entry, n int, shape func(i int) engine.Message) {
	_, err := mn.Send(mn.t.Context(), engine.SendParams{Queue: q.ID, Messages: keyed(n, shape)})
	mn.wantOK(err)
}

func (mn *manualNode) receiveWithout(q *store.Entry, most int, keys ...engine.KeyID) engine.ReceiveResult {
	mn.t.Helper()
	r, err := mn.Receive(mn.t.Context(), engine.ReceiveParams{Queue: q.ID, Max: most, Unreadable: keys})
	mn.wantOK(err)
	return r
}

func TestNodesDisagreeAboutAKey(t *testing.T) {
	t.Parallel()
	for name, group := range map[string]func(int) string{
		"q":      func(int) string { return "" },
		"fair":   func(i int) string { return fmt.Sprint(i % 50) },
		"q.fifo": func(i int) string { return fmt.Sprint(i) },
	} {
		const backlog = 2100 // more than one transaction parks
		without := newManualNode(t)
		with := openManualNode(t, without.o)
		q := without.create(name)
		without.sendKeyed(q, backlog, func(i int) engine.Message { return engine.Message{Key: 7, Group: group(i)} })
		without.sendKeyed(q, 1, func(int) engine.Message { return engine.Message{Group: "readable"} })

		if r := without.receiveWithout(q, 1, 7); !r.More || len(r.Messages) != 0 {
			t.Errorf("%s: the first receive gave %+v, want it to give up", name, r)
		}
		with.receiveWithout(q, 1)
		if r := without.receiveWithout(q, 1, 7); len(r.Messages) != 1 || r.More {
			t.Errorf("%s: the second receive gave %+v, want the readable message", name, r)
		}

		for i := 1; i < 4; i++ {
			if r := with.receiveWithout(q, 1); len(r.Messages) != 1 || r.Messages[0].Body != fmt.Sprint(i) {
				t.Fatalf("%s: the node with the key got %+v, want message %d", name, r, i)
			}
			version := "states, generate_series(1, version)"
			before := without.sql.count(version)
			if r := without.receiveWithout(q, 1, 7); r.BlockingKey != 7 || without.sql.count(version) != before {
				t.Errorf("%s: Receive without the key = %+v, and the state's version went from %d to %d; want BlockingKey 7 and no write",
					name, r, before, without.sql.count(version))
			}
		}

		without.wantOK(Check(t.Context(), without.o))
		if got := len(with.consume(q)); got != backlog-4 {
			t.Errorf("%s: %d messages were left, want %d", name, got, backlog-4)
		}
		without.wantOK(Check(t.Context(), without.o))
	}
}

// The suite's randomized test rarely parks messages that are late or in noisy groups.
func TestParkedMessagesKeepTheirOrder(t *testing.T) {
	t.Parallel()
	seed := seedtest.Seed(t, 1)
	random := rand.New(rand.NewPCG(seed, 0))

	a := newManualNode(t)
	o := a.o
	o.ReadRows = 3
	nodes := []*manualNode{a, openManualNode(t, o)}
	q := a.create("q")

	model := storetest.NewModel(a.time, func([]engine.Report) {})
	twin, err := model.CreateQueue(t.Context(), engine.CreateQueueParams{Name: q.Name, Settings: q.Settings})
	a.wantOK(err)

	messages := keyed(150, func(int) engine.Message {
		return engine.Message{Key: engine.KeyID(random.IntN(3)), Group: []string{"", "quiet", "loud", "loud", "loud"}[random.IntN(5)]}
	})
	_, err = a.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: messages})
	a.wantOK(err)
	_, err = model.Send(t.Context(), engine.SendParams{Queue: twin.Queue.ID, Messages: messages})
	a.wantOK(err)

	receive := func(s engine.Store, queue engine.QueueID, p engine.ReceiveParams) (bodies []string) {
		p.Queue = queue
		r, err := s.Receive(t.Context(), p)
		a.wantOK(err)
		for _, m := range r.Messages {
			bodies = append(bodies, m.Body)
		}
		return append(bodies, fmt.Sprint(r.BlockingKey != 0))
	}

	for step := range 150 {
		p := engine.ReceiveParams{
			Max:        1 + random.IntN(40),
			Visibility: new(time.Duration(1+random.IntN(10)) * time.Second),
			Unreadable: [][]engine.KeyID{nil, {1}, {2}, {1, 2}}[random.IntN(4)],
		}
		got := receive(nodes[step/10%2], q.ID, p)
		model.Follow(got) // messages that were received often take turns in no fixed order
		if want := receive(model, twin.Queue.ID, p); !slices.Equal(got, want) {
			t.Fatalf("seed %d, step %d: got %v, want %v", seed, step, got, want)
		}
		a.time.Advance(time.Second)
		if step%30 == 29 {
			a.wantOK(Check(t.Context(), a.o))
		}
	}
}

func TestParkedGroupsKeepTheirOrder(t *testing.T) {
	t.Parallel()
	const groups = 40
	b := newManualNode(t)
	q := b.create("q.fifo")
	b.sendKeyed(q, 3*groups, func(i int) engine.Message {
		return engine.Message{Key: engine.KeyID(7 + i/groups%2), Group: fmt.Sprint(i % groups)}
	})

	b.receiveWithout(q, 10, 7)
	b.wantRows(0, "groups where position is not null")

	// A group goes on when its parked first message leaves in any way.
	res, err := b.Edit(t.Context(), engine.EditParams{Queue: q.ID, Edits: []engine.Edit{{Op: engine.EditRemove, Sequence: 1}}})
	b.wantOK(err)
	b.wantOK(res.Edits[0].Err)
	if r := b.receiveWithout(q, 10, 7); len(r.Messages) != 1 || r.Messages[0].Body != fmt.Sprint(groups) {
		t.Errorf("after its head was removed the group gave %+v, want only message %d", r, groups)
	}

	r := b.receiveWithout(q, 1000, 8)
	b.wantOK(Check(t.Context(), b.o))
	if len(r.Messages) != groups-1 {
		t.Errorf("Receive returned %d first messages, want %d", len(r.Messages), groups-1)
	}

	b.time.Advance(time.Hour)
	b.receiveWithout(q, 10, 7, 8)
	last := map[string]string{}
	all := b.consume(q)
	for _, m := range all {
		if body := fmt.Sprintf("%3s", m.Body); body <= last[m.Group] {
			t.Errorf("group %s gave %s after %s, want ascending order", m.Group, body, last[m.Group])
		} else {
			last[m.Group] = body
		}
	}

	b.wantOK(Check(t.Context(), b.o))
	if len(all) != 3*groups-1 {
		t.Errorf("Receive returned %d messages, want %d", len(all), 3*groups-1)
	}
}
