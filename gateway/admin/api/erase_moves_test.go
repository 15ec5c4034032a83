package api_test

import (
	"context"
	"strings"
	"testing"

	"queues/engine"
)

// searchedStore lets a test act just before a search begins in a queue.
type searchedStore struct {
	engine.Store
	beforeSearch func(engine.QueueID)
}

func (s *searchedStore) Peek(ctx context.Context, p engine.PeekParams) (engine.PeekResult, error) {
	if p.Barrier && s.beforeSearch != nil {
		s.beforeSearch(p.Queue)
	}
	return s.Store.Peek(ctx, p)
}

func newSearchedEnv(t *testing.T) (*env, *searchedStore) {
	store := &searchedStore{}
	wrap := func(model engine.Store, _ engine.Clock, _ *engine.Wakeups) engine.Store {
		store.Store = model
		return store
	}
	return setup{store: wrap}.start(t), store
}

// onceBeforeSearchOf calls act before the next search of a queue.
func (s *searchedStore) onceBeforeSearchOf(queue engine.QueueID, act func()) {
	s.beforeSearch = func(id engine.QueueID) {
		if id == queue {
			s.beforeSearch = nil
			act()
		}
	}
}

// moveAll moves the messages of a queue with one edit each.
func (e *env) moveAll(from, to string, op engine.EditOp) {
	e.t.Helper()
	page, err := e.open(from, engine.ActionPeek).Peek(e.t.Context(), engine.PeekParams{Limit: engine.MaxEdits})
	e.must(err)

	target := e.open(to, engine.ActionSend)
	for _, m := range page.Messages {
		p := engine.EditParams{Edits: []engine.Edit{{Sequence: m.Sequence, Op: op, Target: target.ID}}}
		_, err := e.open(from, engine.ActionEdit).Edit(e.t.Context(), p, target)
		e.must(err)
	}
}

func TestErasureFailsIfAMatchKeepsMovingAheadOfIt(t *testing.T) {
	t.Parallel()
	for name, op := range map[string]engine.EditOp{"Redrive": engine.EditMove, "CycleOfDeadLetterQueues": engine.EditDeadLetter} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e, store := newSearchedEnv(t)
			e.create("a")
			e.create("b", redrive("a", 5))
			e.send("a", ofCustomer)
			idOfA := e.open("a", engine.ActionPeek).ID
			if op == engine.EditDeadLetter {
				_, err := store.UpdateQueue(t.Context(), engine.UpdateQueueParams{Queue: idOfA, Change: func(q *engine.Queue) error {
					redrive("b", 5)(&q.Settings)
					return nil
				}})
				e.must(err)
			}

			store.beforeSearch = func(id engine.QueueID) {
				if id == idOfA {
					e.moveAll("a", "b", op)
				} else {
					e.moveAll("b", "a", op)
				}
			}

			done := e.erase("*", e.previewErasure("*").wantFields("messages", 0))
			wantRemaining(t, done, "moved from it to other queues during the search")
		})
	}
}

func TestErasureChecksAgainAfterAnUnrelatedRedrive(t *testing.T) {
	t.Parallel()
	e, store := newSearchedEnv(t)
	e.create("orders")
	e.create("orders-dlq")
	e.send("orders", ofCustomer)
	e.send("orders-dlq", `{"customer":"c8"}`)
	preview := e.previewErasure("*")

	store.onceBeforeSearchOf(e.open("orders-dlq", engine.ActionPeek).ID, func() { e.moveAll("orders-dlq", "orders", engine.EditMove) })
	e.erase("*", preview).wantFields("messages", 1, "remaining.#", 0)
}

func TestErasureFindsAMatchThatIsDeadLetteredDuringItsCheck(t *testing.T) {
	t.Parallel()
	e, store := newSearchedEnv(t)
	e.create("dead")
	e.create("orders", redrive("dead", 5))
	preview := e.previewErasure("*")
	e.send("orders", ofCustomer)

	store.onceBeforeSearchOf(e.open("orders", engine.ActionPeek).ID, func() { e.moveAll("orders", "dead", engine.EditDeadLetter) })
	wantRemaining(t, e.erase("*", preview), "1 match remains in dead")
}

func TestErasureForgetsAMatchThatIsConsumedDuringItsCheck(t *testing.T) {
	t.Parallel()
	e, store := newSearchedEnv(t)
	e.create("orders")
	preview := e.previewErasure("*")
	e.send("orders", ofCustomer)

	store.onceBeforeSearchOf(e.open("orders", engine.ActionPeek).ID, func() { e.consume("orders", 1) })
	e.erase("*", preview).wantFields("remaining.#", 0)
	e.previewErasure("*").wantFields("recent", 0)
}

func wantRemaining(t *testing.T, done response, want string) {
	t.Helper()
	if got := done.at("remaining"); !strings.Contains(got, want) {
		t.Errorf("the erasure reports %s as remaining, want %q", got, want)
	}
}

func TestErasureFindsAMatchThatIsArchivedDuringItsCheck(t *testing.T) {
	t.Parallel()
	store := &searchedStore{}
	s := setup{}.stored(t)
	open := s.store
	s.store = func(model engine.Store, clock engine.Clock, wakeups *engine.Wakeups) engine.Store {
		store.Store = model
		if open != nil {
			store.Store = open(model, clock, wakeups)
		}
		return store
	}
	e := s.start(t)
	e.do("POST", "/api/queues", `{"name":"history","tags":{"queues:archive-size":"100MiB"}}`).wantStatus(201)
	e.do("POST", "/api/queues", `{"name":"orders","tags":{"queues:archive":"history"}}`).wantStatus(201)
	preview := e.previewErasure("ord*")
	e.send("orders", ofCustomer)

	store.onceBeforeSearchOf(e.open("orders", engine.ActionPeek).ID, func() { e.consume("orders", 1) })
	wantRemaining(t, e.erase("ord*", preview), "1 match remains in history")

	e.erase("ord*", e.previewErasure("ord*")).wantFields("messages", 1, "remaining.#", 0)
}
