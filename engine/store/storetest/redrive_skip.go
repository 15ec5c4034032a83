package storetest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"queues/engine"
)

// testRedriveFIFOSkippedNothingElse makes random calls to queues with more dead letters than one
// receive moves. Whatever a store remembers of what it has skipped, a receive
// that says that there is no more has returned all that can be received.
func testRedriveFIFOSkippedNothingElse(_ testing.TB, e *env) {
	seeds := uint64(12)
	if testing.Short() {
		seeds = 3
	}

	for _, kind := range kinds {
		for seed := range seeds {
			name := fmt.Sprint(kind, seed)
			s := &skipTest{e: e, rng: rand.New(rand.NewPCG(seed, 0)), name: name, fifo: kind == "fifo", grouped: kind != "plain"}
			e.createOfKind(kind, name+"dead")
			s.q = e.createOfKind(kind, name)

			s.send(skipGroups)
			for range 3 {
				s.receive(skipGroups, 0)
			}
			s.send(skipGroups) // behind them, in the same groups
			s.setLimit(1 + s.rng.IntN(3))
			s.receive(10, 0)
			for range 5 {
				s.step()
			}
		}
	}
}

// skipGroups is more groups than a receive moves messages.
const skipGroups = 250

// skipTest makes the random calls of testRedriveFIFOSkippedNothingElse, and tracks the messages that it has sent.
type skipTest struct {
	e        *env
	rng      *rand.Rand
	name     string
	q        *engine.Queue
	fifo     bool
	grouped  bool
	limit    int
	sent     int
	messages []*skipMessage
}

type skipMessage struct {
	body     string
	group    string
	receives int
	ref      engine.Ref
	held     bool
	// mayBeGone: it could have moved to the dead-letter queue.
	mayBeGone bool
}

func (s *skipTest) step() {
	n := s.rng.IntN(10)
	switch {
	case n < 1:
		s.send(1 + s.rng.IntN(5))
	case n < 3:
		s.receive(1+s.rng.IntN(10), time.Duration(s.rng.IntN(2))*time.Hour)
	case n < 7:
		s.settle()
	default:
		s.setLimit(s.rng.IntN(5))
	}
	s.look()
}

func (s *skipTest) setLimit(n int) {
	s.e.t.Helper()
	s.limit = n
	s.e.setRedrive(s.q, s.name+"dead", n)
	s.messages = slices.DeleteFunc(s.messages, s.gone)
}

// gone reports whether a message has moved. It probes with a change that is
// rejected if the message is still there.
func (s *skipTest) gone(m *skipMessage) bool {
	s.e.t.Helper()
	if !m.mayBeGone || m.ref == "" {
		return false
	}
	results, err := s.e.store.ChangeVisibility(s.e.t.Context(), engine.ChangeVisibilityParams{
		Queue:    s.q.ID,
		Stale:    engine.AcceptStale,
		MaxTotal: 1,
		Changes:  []engine.Change{{Ref: m.ref, Timeout: time.Hour}},
	})
	if err != nil {
		s.e.t.Fatal(err)
	}
	m.mayBeGone = false
	return engine.ErrorCode(results[0]) == engine.MessageGone
}

func (s *skipTest) send(n int) {
	s.e.t.Helper()
	var messages []engine.NewMessage
	for range n {
		m := grouped(fmt.Sprint(s.sent))
		m.Group = ""
		if s.grouped {
			m.Group = fmt.Sprint("g", s.sent%skipGroups)
		}
		s.messages = append(s.messages, &skipMessage{body: m.Body, group: m.Group})
		messages = append(messages, m)
		s.sent++
	}
	s.e.sendAll(s.q, messages...)
}

// exhausted is true for a message over its receive limit, which must move instead of being received.
func (s *skipTest) exhausted(m *skipMessage) bool { return s.limit > 0 && m.receives >= s.limit }

// receive returns what it has received.
func (s *skipTest) receive(n int, timeout time.Duration) (received []*skipMessage) {
	s.e.t.Helper()
	for _, m := range s.messages {
		m.mayBeGone = m.mayBeGone || s.exhausted(m) && !m.held
	}

	r := s.e.receiveAll(engine.ReceiveParams{Queue: s.q.ID, Max: n, Visibility: &timeout})
	got := make(map[string]engine.Ref)
	for _, d := range r.Messages {
		got[d.Body] = d.Ref
	}

	blocked := make(map[string]bool)
	for _, m := range s.messages {
		ref, delivered := got[m.body]
		switch {
		case delivered && s.exhausted(m):
			s.e.t.Fatalf("%s: %s was received %d times, and the limit is %d", s.name, m.body, m.receives+1, s.limit)
		case delivered:
			m.receives++
			m.ref = ref
			m.held = timeout > 0
			m.mayBeGone = false
			received = append(received, m)
		case len(got) < n && !r.More && !m.held && !m.mayBeGone && !blocked[m.group]:
			s.e.t.Fatalf("%s: received %d messages and no more, but %s can be received", s.name, len(got), m.body)
		}
		blocked[m.group] = s.fifo && !delivered
	}
	return received
}

// look receives everything and releases it.
func (s *skipTest) look() {
	s.e.t.Helper()
	s.release(s.receive(2*skipGroups, time.Hour)...)
}

func (s *skipTest) release(messages ...*skipMessage) {
	s.e.t.Helper()
	var refs []engine.Ref
	for _, m := range messages {
		refs = append(refs, m.ref)
		m.receives--
		m.held = false
		m.ref = ""
	}
	s.e.release(s.q, refs...)
}

// settle does something with a message that was received.
func (s *skipTest) settle() {
	s.e.t.Helper()
	i := s.rng.IntN(len(s.messages))
	m := s.messages[i]

	var err error
	ctx := s.e.t.Context()
	way := s.rng.IntN(3)
	switch {
	case m.ref == "":
	case m.held && way == 0:
		s.release(m)
	case m.held && way == 1:
		_, err = s.e.store.ChangeVisibility(ctx, engine.ChangeVisibilityParams{Queue: s.q.ID, Changes: []engine.Change{{Ref: m.ref}}})
		m.held = false
	default:
		_, err = s.e.store.Acknowledge(ctx, engine.AcknowledgeParams{Queue: s.q.ID, Refs: []engine.Ref{m.ref}, Stale: engine.AcceptStale})
		s.messages = slices.Delete(s.messages, i, i+1)
	}
	if err != nil {
		s.e.t.Fatal(err)
	}
}
