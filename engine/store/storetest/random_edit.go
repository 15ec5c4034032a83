package storetest

import (
	"slices"
	"strings"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"queues/engine"
)

// peekBoth compares what a peek finds in both stores. It orders by body, since the
// order of dead letters that came together is unspecified.
func (rt *randomTest) peekBoth(q *queuePair, state engine.State) (got, want []engine.Peeked) {
	rt.t.Helper()
	p := engine.PeekParams{State: state, Newest: rt.gen.chance(2), Limit: pick(rt.gen, 7, 100)}
	rt.log.note("Peek %v, %+v", q, p)
	got = peekAll(rt.e, &engine.Queue{ID: q.real}, p)
	want = peekAll(&env{t: rt.t, store: rt.model}, &engine.Queue{ID: q.model}, p)
	for _, all := range [][]engine.Peeked{got, want} {
		slices.SortFunc(all, func(a, b engine.Peeked) int { return strings.Compare(a.Body, b.Body) })
	}
	if d := cmp.Diff(want, got, cmpopts.IgnoreFields(engine.Peeked{}, "ID", "Dedup", "Attributes", "StoredBytes", "Sequence", "LastReceived")); d != "" {
		rt.log.failf("the peeks differ (-model +store):\n%s", d)
	}
	return got, want
}

// edit peeks at a queue and edits some of what it finds.
func (rt *randomTest) edit() {
	q := rt.queue()
	if q == nil || q.deleted {
		return
	}
	found, modelFound := rt.peekBoth(q, pick(rt.gen, engine.AnyState, engine.AnyState, engine.StateVisible, engine.StateInFlight, engine.StateDelayed))
	if len(found) == 0 {
		return
	}

	p := engine.EditParams{Queue: q.real, InFlight: rt.gen.chance(2)}
	m := engine.EditParams{Queue: q.model, InFlight: p.InFlight}
	var bodies []string
	for range pick(rt.gen, 1, 2, 6) {
		i := rt.gen.rng.IntN(len(found))
		to := pick(rt.gen, q, pick(rt.gen, rt.queues...), pick(rt.gen, rt.queues...))
		op := pick(rt.gen, engine.EditRemove, engine.EditRelease, engine.EditMove, engine.EditMove, engine.EditDeadLetter, engine.EditSetError)
		var content *engine.NewMessage
		if op == engine.EditMove && rt.gen.chance(2) {
			content = new(rt.gen.newMessage(to))
			content.Large = found[i].Large
			if rt.gen.chance(4) {
				content.Large = nil
			}
			rt.compare.ids[content.Body] = content.ID
		}

		lastError := ""
		if op == engine.EditSetError || op == engine.EditMove && content == nil {
			lastError = pick(rt.gen, "", "first error", "second error")
		}

		undoes := op == engine.EditRelease && rt.gen.chance(2)

		rt.log.note("Edit %v, in flight %v: op %d on %s, to %v, as %v, error %q, undoes %v", q, p.InFlight, op, found[i].Body, to, content, lastError, undoes)
		p.Edits = append(p.Edits, engine.Edit{Sequence: found[i].Sequence, Op: op, Target: to.real, Content: content, LastError: lastError, UndoesReceive: undoes})
		m.Edits = append(m.Edits, engine.Edit{Sequence: modelFound[i].Sequence, Op: op, Target: to.model, Content: content, LastError: lastError, UndoesReceive: undoes})
		bodies = append(bodies, found[i].Body)
	}

	got, err := rt.e.store.Edit(rt.t.Context(), p)
	want, wantErr := rt.model.Edit(rt.t.Context(), m)
	rt.compare.sameError(err, wantErr)
	rt.compare.sameResults(editErrors(got), editErrors(want), false)

	for i, done := range want.Edits {
		if done.Err == nil && m.Edits[i].Op != engine.EditSetError {
			rt.inFlight.forget(bodies[i])
		}
	}
}
