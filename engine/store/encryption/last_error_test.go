package encryption

import (
	"fmt"
	"testing"

	"queues/engine"
)

func TestLastErrorHasTheKeyOfItsMessage(t *testing.T) {
	const text = "no such card: 4242"
	n := start(t)
	q := n.queue("q", "own")
	dead := n.queue("dead", "none")
	stays := must(n.trySend(q, "a"))
	moves := must(n.trySend(q, "b"))

	n.setKey(q, "none")
	must(n.Edit(t.Context(), engine.EditParams{
		Queue: q.ID,
		Edits: []engine.Edit{
			{Sequence: stays.Sequence, Op: engine.EditSetError, LastError: text},
			{Sequence: moves.Sequence, Op: engine.EditMove, Target: dead.ID, LastError: text},
		},
	}))

	wantErrors := func(want string) {
		t.Helper()
		for _, q := range []*engine.Queue{q, dead} {
			wantHidden(t, []byte(n.stored(q)[0].LastError), text)
			wantEqual(t, fmt.Sprintf("LastError from Peek of %s", q.Name.Name), must(n.Peek(t.Context(), engine.PeekParams{Queue: q.ID, Limit: 1})).Messages[0].LastError, want)
		}
	}
	wantErrors(text)

	n.reloadAfter(SetEnabled(n.path, "own", false))
	must(n.Edit(t.Context(), engine.EditParams{
		Queue: q.ID,
		Edits: []engine.Edit{
			{Sequence: stays.Sequence, Op: engine.EditSetError, LastError: "cannot be sealed"},
		},
	}))
	wantErrors("")

	n.reloadAfter(SetEnabled(n.path, "own", true))
	wantErrors(text)
}
