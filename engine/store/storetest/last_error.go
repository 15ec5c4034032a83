package storetest

import (
	"slices"
	"testing"

	"queues/engine"
)

func setError(m engine.Sent, text string) engine.Edit {
	return engine.Edit{Sequence: m.Sequence, Op: engine.EditSetError, LastError: text}
}

// wantErrors checks the last errors of all messages in a queue, oldest first.
func wantErrors(e *env, q *engine.Queue, want ...string) {
	e.t.Helper()
	var got []string
	for _, m := range peekAll(e, q, engine.PeekParams{Limit: engine.MaxPeek}) {
		got = append(got, m.LastError)
	}
	if !slices.Equal(got, want) {
		e.t.Fatalf("Peek returned the last errors %q, want %q", got, want)
	}
}

func testEditLastError(_ testing.TB, e *env) {
	const sealed = "any\x00bytes\xff"
	q, dead := e.createWithDLQ("q", "dead")
	sent := e.send(q, "a b c")
	held := e.wantReceive(q, "a b c")
	wantEdits(e, q, false, []engine.Edit{setError(sent[0], "old"), setError(sent[1], "second")}, ok, ok)
	wantEdits(e, q, false, []engine.Edit{setError(sent[0], sealed), setError(sent[1], "")}, ok, ok)
	e.restart()
	wantErrors(e, q, sealed, "second", "")
	e.wantCounts(q, counts{InFlight: 3})

	// Both ways to the dead letters keep it, and the references stay valid.
	wantEdits(e, q, true, append(edits(engine.EditDeadLetter, dead, sent[0]), setError(sent[0], "late")), ok, editGone)
	e.wantChange(q, engine.RejectStale, 0, refsOf(held[1:]), ok, ok)
	e.wantReceive(q, "")
	wantErrors(e, dead, sealed, "second", "")
}

func testEditLastErrorInAMove(t testing.TB, e *env) {
	q := e.create("q")
	other := e.create("other")
	sent := e.send(q, "a b c")
	wantEdits(e, q, false, []engine.Edit{setError(sent[0], "old"), setError(sent[1], "old"), setError(sent[2], "old")}, ok, ok, ok)

	moves := edits(engine.EditMove, other, sent[:2]...)
	moves[1].LastError = "new"
	wantEdits(e, q, false, moves, ok, ok)

	if _, err := e.store.StartMove(t.Context(), engine.StartMoveParams{Source: q.ID, Target: &other.Name}); err != nil {
		t.Fatal(err)
	}
	for more := true; more; {
		step, err := e.store.Move(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		more = step.More
	}

	wantErrors(e, other, "", "new", "")
}
