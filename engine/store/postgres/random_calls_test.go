//go:build postgres

package postgres

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/base/seedtest"
	"queues/engine/store"
)

// workloadMaxReceives is enough for a message to become late before it is a dead letter.
const workloadMaxReceives = 4

// randomWorkload makes random calls on a queue and its dead-letter queue, which may be the same queue, and
// checks the results against a model.
type randomWorkload struct {
	*manualNode
	random *rand.Rand
	source *store.Entry
	dead   *store.Entry
	// alive has the messages that must still be there, in the order of their sends.
	alive []*tracked
	sent  int
}

// tracked is the expected state of a message.
type tracked struct {
	engine.Message
	sent     time.Time
	due      time.Time
	receives int
	// ref is from its last receive, in queue.
	ref   engine.Ref
	queue *store.Entry
}

// randomCall is a call, and the function that checks its result after the transaction.
type randomCall struct {
	call  func(engine.Store) error
	judge func()
}

// The suite makes one call per transaction. Here many change the same rows in one, on two nodes
// whose working sets are too small.
func TestRandomCallsInSharedTransactions(t *testing.T) {
	for _, names := range [][2]string{{"q", "dead"}, {"q.fifo", "dead.fifo"}, {"self", "self"}, {"self.fifo", "self.fifo"}} {
		t.Run(names[0], func(t *testing.T) {
			t.Parallel()
			c := &randomWorkload{manualNode: newManualNode(t), random: seedtest.New(t)}
			c.dead = c.create(names[1])
			c.source = c.create(names[0])
			c.configure(c.source, func(q *engine.Queue) {
				q.Redrive = &engine.Redrive{Target: c.dead.Name, MaxReceives: workloadMaxReceives}
			})
			c.run()
		})
	}
}

func (rw *randomWorkload) run() {
	var workers [2]*manualWorker
	for i := range workers {
		o := rw.o
		o.ReadRows = 1 + rw.random.IntN(3+20*i)
		o.CacheBytes = 8000 + rw.random.Int64N(60_000)
		workers[i] = openManualNode(rw.t, o).manualWorker()
	}

	for round := range 120 {
		if rw.random.IntN(8) == 0 { // seldom, so that working sets are kept and trusted
			workers[0], workers[1] = workers[1], workers[0]
		}
		rw.play(workers[0], round%40 < 12)
		rw.time.Advance(rw.span() / 4)
		if round%40 == 39 {
			rw.time.Advance(keptGroups * 2 * time.Millisecond)
			rw.play(workers[0], false)
			rw.sweepAll() // takes empty groups away under the kept working sets
			rw.wantOK(Check(rw.t.Context(), rw.o))
		}
	}

	rw.wantRows(len(rw.alive), "messages")
	rw.time.Advance(time.Hour)
	rw.configure(rw.source, func(q *engine.Queue) { q.Redrive = nil })
	for _, m := range append(rw.consume(rw.source), rw.consume(rw.dead)...) {
		rw.forget(rw.find(m))
	}
	if len(rw.alive) > 0 {
		rw.t.Errorf("%d messages cannot be received, want none", len(rw.alive))
	}
}

// play runs one transaction of random calls. They tend to fill the queue if grow is set, and to drain it
// otherwise.
func (rw *randomWorkload) play(w *manualWorker, grow bool) {
	var moves []randomCall
	sends := 2
	receives := 14
	if grow { // only a backlog makes a working set forget some rows and keep others
		sends = 10
		receives = 2
	}

	for range rw.random.IntN(sends) {
		moves = append(moves, rw.send())
	}
	for _, m := range rw.alive {
		for m.queue != nil && len(moves) < 200 && rw.random.IntN(3) == 0 {
			moves = append(moves, rw.answer(m))
		}
	}
	rw.random.Shuffle(len(moves), func(i, j int) { moves[i], moves[j] = moves[j], moves[i] })
	for range 1 + rw.random.IntN(receives) {
		moves = append(moves, rw.take([]*store.Entry{rw.source, rw.source, rw.dead}[rw.random.IntN(3)]))
	}

	calls := make([]func(engine.Store), len(moves))
	errs := make([]error, len(moves))
	for i, m := range moves {
		calls[i] = func(s engine.Store) { errs[i] = m.call(s) }
	}
	w.together(calls...)

	for i, m := range moves {
		rw.wantOK(errs[i])
		m.judge()
	}
}

func (rw *randomWorkload) span() time.Duration { return time.Duration(rw.random.IntN(4)) * time.Second }

func (rw *randomWorkload) find(content engine.Message) *tracked {
	i := slices.IndexFunc(rw.alive, func(m *tracked) bool { return m.Body == content.Body && m.Group == content.Group })
	if i < 0 {
		rw.t.Fatalf("message %.8q was deleted or never sent", content.Body)
	}
	return rw.alive[i]
}

func (rw *randomWorkload) forget(m *tracked) {
	rw.alive = slices.DeleteFunc(rw.alive, func(other *tracked) bool { return other == m })
}

// spent reports that a message may have become a dead letter since its last receive.
func (rw *randomWorkload) spent(m *tracked) bool {
	return m.queue == rw.source && m.receives > 0 && m.receives%workloadMaxReceives == 0
}

func (rw *randomWorkload) send() randomCall {
	p := engine.SendParams{Queue: rw.source.ID}
	now := rw.time.Now()
	var added []*tracked

	for i := range 1 + rw.random.IntN(4) {
		rw.sent++
		m := engine.NewMessage{Message: engine.Message{Body: fmt.Sprint(rw.sent), Group: fmt.Sprint(rw.random.IntN(1 + rw.random.IntN(30)))}, Delay: new(time.Duration)}
		switch {
		case rw.source.Kind == engine.FIFO:
			m.Dedup = m.Body
		case rw.random.IntN(2) == 0:
			m.Group = ""
		}
		if rw.source.Kind != engine.FIFO && rw.random.IntN(3) == 0 {
			*m.Delay = rw.span()
		}
		if i == 3 { // too large to be kept, or to be read ahead
			m.Body += strings.Repeat(" ", 9000)
		}
		p.Messages = append(p.Messages, m)
		added = append(added, &tracked{Message: m.Message, sent: now, due: now.Add(*m.Delay)})
	}

	if last := len(rw.alive) - 1; last >= 0 && rw.source.Kind == engine.FIFO && now.Sub(rw.alive[last].sent) < time.Minute && rw.random.IntN(20) == 0 {
		p.Messages = append(p.Messages, engine.NewMessage{Message: engine.Message{Body: "duplicate", Group: "0", Dedup: rw.alive[last].Dedup}})
	}

	return randomCall{
		func(s engine.Store) error {
			_, err := s.Send(rw.t.Context(), p)
			return err
		},
		func() { rw.alive = append(rw.alive, added...) },
	}
}

// answer deletes a message that was received, or changes its deadline.
func (rw *randomWorkload) answer(m *tracked) randomCall {
	var results []error
	remove := rw.random.IntN(2) == 0
	timeout := rw.span()

	return randomCall{func(s engine.Store) (err error) {
		if remove {
			results, err = s.Acknowledge(rw.t.Context(), engine.AcknowledgeParams{Queue: m.queue.ID, Refs: []engine.Ref{m.ref}})
		} else {
			results, err = s.ChangeVisibility(rw.t.Context(), engine.ChangeVisibilityParams{Queue: m.queue.ID, Changes: []engine.Change{{Ref: m.ref, Timeout: timeout}}})
		}
		return err
	}, func() {
		done := results[0] == nil
		alive := slices.Contains(rw.alive, m)
		switch {
		case !done && (!alive || rw.spent(m) && !m.due.After(rw.time.Now())):
		case done != alive:
			rw.t.Fatalf("a delete or visibility change of message %.8q (exists: %t) returned %v; want success exactly if it exists", m.Body, alive, results[0])
		case remove:
			rw.forget(m)
		default:
			m.due = rw.time.Now().Add(timeout)
		}
	}}
}

func (rw *randomWorkload) take(q *store.Entry) randomCall {
	var r engine.ReceiveResult
	p := engine.ReceiveParams{Queue: q.ID, Max: 1 + rw.random.IntN(8), Visibility: new(rw.span())}
	return randomCall{func(s engine.Store) (err error) {
		r, err = s.Receive(rw.t.Context(), p)
		return err
	}, func() {
		var got []*tracked
		for _, d := range r.Messages {
			m := rw.find(d.Message)
			if m.due.After(rw.time.Now()) || slices.Contains(got, m) || d.Receives != m.receives+1 || (d.Source == rw.source.Name) != (d.Receives > workloadMaxReceives) {
				rw.t.Fatalf("message %.8q is hidden until %v after %d receives; got receive %d at %v", m.Body, m.due, m.receives, d.Receives, rw.time.Now())
			}
			before := rw.ahead(m, got)
			if q.Kind == engine.FIFO && m.receives < workloadMaxReceives && before != nil && before.receives < workloadMaxReceives {
				rw.t.Fatalf("message %.8q has overtaken %.8q", m.Body, before.Body)
			}

			m.due = d.Deadline
			m.receives = d.Receives
			m.ref = d.Ref
			m.queue = q
			got = append(got, m)
		}

		if q == rw.source && !r.More {
			rw.wantNoMore(got)
		}
	}}
}

// ahead returns the message before m in its group, ignoring the listed messages, or nil if there is none.
func (rw *randomWorkload) ahead(m *tracked, but []*tracked) *tracked {
	for _, other := range slices.Backward(rw.alive[:slices.Index(rw.alive, m)]) {
		if other.Group == m.Group && !slices.Contains(but, other) {
			return other
		}
	}
	return nil
}

func (rw *randomWorkload) wantNoMore(got []*tracked) {
	for _, m := range rw.alive {
		free := rw.source.Kind != engine.FIFO || rw.ahead(m, nil) == nil
		if free && m.receives < workloadMaxReceives && !m.due.After(rw.time.Now()) && !slices.Contains(got, m) {
			rw.t.Fatalf("a receive has overlooked message %.8q", m.Body)
		}
	}
}
