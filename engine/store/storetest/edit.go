package storetest

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"queues/engine"
)

func editTests() []test {
	return []test{
		{"Remove", testEditRemove},
		{"Release", testEditRelease},
		{"ReleaseUndoesTheReceive", testEditReleaseUndoesTheReceive},
		{"Move", testEditMove},
		{"Content", testEditContent},
		{"DeadLetter", testEditDeadLetter},
		{"LastError", testEditLastError},
		{"LastErrorInAMove", testEditLastErrorInAMove},
		{"UnblocksGroup", testEditUnblocksGroup},
		{"Record", testEditRecord},
		{"ConcurrentEditsApplyOnce", testEditConcurrentEditsApplyOnce},
	}
}

// The reasons for skipping an edit.
const (
	editGone     = int(engine.MessageGone)
	editInFlight = int(engine.MessageInFlight)
)

// edits returns one edit with the same operation for each message. The target may be nil.
func edits(op engine.EditOp, target *engine.Queue, messages ...engine.Sent) []engine.Edit {
	all := make([]engine.Edit, len(messages))
	for i, m := range messages {
		all[i] = engine.Edit{Sequence: m.Sequence, Op: op}
		if target != nil {
			all[i].Target = target.ID
		}
	}
	return all
}

func editErrors(res engine.EditResult) (errs []error) {
	for _, done := range res.Edits {
		errs = append(errs, done.Err)
	}
	return errs
}

// wantEdits applies the edits and checks each outcome. It discards earlier reports.
func wantEdits(e *env, q *engine.Queue, inFlight bool, all []engine.Edit, want ...int) []engine.Edited {
	e.t.Helper()
	e.log.take()
	res, err := e.store.Edit(e.t.Context(), engine.EditParams{Queue: q.ID, Edits: all, InFlight: inFlight})
	if got := outcomes(e.t, "Edit", len(all), editErrors(res), err); !slices.Equal(got, want) {
		e.t.Fatalf("Edit gave the codes %v, want %v (-1 is success): %v", got, want, editErrors(res))
	}
	return res.Edits
}

// eachKind runs a test with a standard, a fair and a FIFO queue, and a second queue of
// the kind. The first has a1 in flight, and b1 and b2 visible.
func eachKind(e *env, run func(q, other *engine.Queue, sent []engine.Sent, held []engine.Ref)) {
	for i, create := range []func(string, ...func(*engine.CreateQueueParams)) *engine.Queue{e.create, e.create, e.fifo} {
		q := create(fmt.Sprint("q", i))
		other := create(fmt.Sprint("other", i))
		send := e.sendGrouped
		if i == 0 {
			send = e.send
		}
		sent := send(q, "a1 b1 b2")
		run(q, other, sent, []engine.Ref{e.wantReceiveOne(q, "a1").Ref})
	}
}

func testEditRemove(_ testing.TB, e *env) {
	eachKind(e, func(q, other *engine.Queue, sent []engine.Sent, held []engine.Ref) {
		wantEdits(e, other, true, edits(engine.EditRemove, nil, sent[1]), editGone)
		wantEdits(e, q, false, edits(engine.EditRemove, nil, sent[0], sent[1], sent[1]), editInFlight, ok, editGone)
		e.wantCounts(q, counts{Visible: 1, InFlight: 1})

		wantEdits(e, q, true, edits(engine.EditRemove, nil, sent[0]), ok)
		wantWoken(e, q)
		e.wantAck(q, engine.AcceptStale, held, editGone)
		e.wantReceiveFor(q, time.Second, "b2")

		e.update(q, func(q *engine.Queue) { q.Delay = time.Minute })
		later := e.sendGrouped(q, "c1")
		e.clock.Advance(time.Second)
		wantEdits(e, q, false, edits(engine.EditRemove, nil, sent[2], later[0]), ok, ok)
		e.wantCounts(q, counts{})
	})
}

func testEditReleaseUndoesTheReceive(t testing.TB, e *env) {
	eachKind(e, func(q, _ *engine.Queue, sent []engine.Sent, _ []engine.Ref) {
		e.wantReceive(q, "b1 b2")
		wantEdits(e, q, false, []engine.Edit{{Sequence: sent[0].Sequence, Op: engine.EditRelease, UndoesReceive: true}}, ok)
		wantWoken(e, q)
		if got := e.wantReceiveOnly(q, "a1").Receives; got != 1 {
			t.Errorf("Receive returned %d receives, want 1", got)
		}
	})
}

func testEditRelease(t testing.TB, e *env) {
	eachKind(e, func(q, _ *engine.Queue, sent []engine.Sent, held []engine.Ref) {
		wantEdits(e, q, false, edits(engine.EditRelease, nil, sent[1]), int(engine.MessageNotInFlight))
		e.wantReceive(q, "b1 b2")
		wantEdits(e, q, false, edits(engine.EditRelease, nil, sent[0]), ok)
		wantWoken(e, q)
		e.wantCounts(q, counts{Visible: 1, InFlight: 2})
		if got := e.wantReceiveOnly(q, "a1").Receives; got != 2 {
			t.Errorf("Receive returned %d receives, want 2", got)
		}
		e.wantAck(q, engine.RejectStale, held, int(engine.StaleReceipt))
	})
}

func testEditMove(t testing.TB, e *env) {
	deleted := e.create("deleted")
	e.delete(deleted)
	eachKind(e, func(q, other *engine.Queue, sent []engine.Sent, held []engine.Ref) {
		e.clock.Advance(time.Second)
		wantEdits(e, q, false, edits(engine.EditMove, deleted, sent[1]), int(engine.NoTarget))
		done := wantEdits(e, q, true, slices.Concat(edits(engine.EditMove, other, sent[0]), edits(engine.EditMove, q, sent[1])), ok, ok)[0]
		wantWoken(e, other)

		d := e.wantReceiveOnly(other, "a1")
		wantEqual(t, "ID of the moved message", d.ID, done.ID)
		if d.ID == sent[0].ID {
			t.Errorf("ID of the moved message = %v, want a new ID", d.ID)
		}
		wantEqual(t, "Sequence of the moved message", d.Sequence, done.Sequence)
		wantEqual(t, "Receives of the moved message", d.Receives, 1)
		wantTime(t, "Sent of the moved message", d.Sent, e.clock.Now())

		e.wantAck(q, engine.AcceptStale, held, editGone)
		e.wantCounts(q, counts{Visible: 2})
		e.wantReceive(q, "b2 b1")
	})
}

func testEditContent(t testing.TB, e *env) {
	q := e.create("q")
	to := e.fifo("to")
	content := grouped("g1")
	e.sendAll(to, content)

	all := edits(engine.EditMove, to, e.send(q, "a b c")...)
	all[0].Content = &content
	all[1].Content = &engine.NewMessage{Message: engine.Message{Body: "later"}, Delay: new(time.Minute)}
	all[1].Target = q.ID

	done := wantEdits(e, q, false, all, ok, ok, int(engine.TargetKindMismatch))[0]
	wantStates(e, q, "c", "", "later")
	d := e.wantReceive(to, "g1 g1")[1]
	wantEqual(t, "ID of the moved message", d.ID, done.ID)
	wantEqual(t, "Sequence of the moved message", d.Sequence, done.Sequence)
	wantEqual(t, "Dedup of the moved message", d.Dedup, d.ID.String())
	wantEqual(t, "Group of the moved message", d.Group, "g")
}

func testEditDeadLetter(t testing.TB, e *env) {
	eachKind(e, func(q, dead *engine.Queue, sent []engine.Sent, _ []engine.Ref) {
		e.update(dead, func(q *engine.Queue) { q.Delay = time.Minute })
		wantEdits(e, q, true, edits(engine.EditDeadLetter, q, sent[0]), int(engine.NoTarget))
		done := wantEdits(e, q, true, edits(engine.EditDeadLetter, dead, sent[:2]...), ok, ok)
		e.wantCounts(q, counts{Visible: 1})
		for i, d := range e.wantReceive(dead, "a1 b1") {
			wantEqual(t, "ID of the dead letter", d.ID, sent[i].ID)
			wantEqual(t, "Sequence of the dead letter", d.Sequence, done[i].Sequence)
			wantEqual(t, "Source of the dead letter", d.Source, q.Name)
			wantEqual(t, "Receives of the dead letter", d.Receives, 2-i)
			wantTime(t, "FirstReceived of the dead letter", d.FirstReceived, e.clock.Now())
		}
	})
}

func testEditUnblocksGroup(_ testing.TB, e *env) {
	dead := e.fifo("dead")
	for _, op := range []engine.EditOp{engine.EditRemove, engine.EditMove, engine.EditDeadLetter} {
		q := e.fifo(fmt.Sprint("q", op))
		sent := e.sendGrouped(q, "a1 a2 a3")
		e.wantReceiveOne(q, "a1")
		e.wantReceive(q, "")
		wantEdits(e, q, false, edits(engine.EditMove, dead, sent[1]), editInFlight)
		wantEdits(e, q, true, edits(op, dead, sent[0]), ok)
		wantWoken(e, q)
		e.wantReceive(q, "a2 a3")
	}
}

func testEditRecord(t testing.TB, e *env) {
	q := e.create("q")
	to := e.create("to")
	all := edits(engine.EditMove, to, e.send(q, strings.Repeat("m ", engine.MaxEdits+1))...)
	value := func(done []engine.Edited) []byte { return fmt.Append(nil, done) }
	p := engine.EditParams{Queue: q.ID, Edits: all[1:], Record: &engine.Record{Kind: "task", Key: "k"}, RecordValue: value}

	res, err := e.store.Edit(t.Context(), p)
	if err != nil {
		t.Fatal(err)
	}

	p.Edits = all[:1]
	_, err = e.store.Edit(t.Context(), p)
	wantCode(t, "Edit", err, engine.RecordChanged)

	if e.h.Features.Persistent {
		e.reopen()
	}
	e.wantCounts(q, counts{Visible: 1})
	e.wantCounts(to, counts{Visible: engine.MaxEdits})
	got, err := e.store.Records(t.Context(), engine.ListRecordsParams{Kind: "task", Limit: 2})
	if err != nil || len(got) != 1 || got[0].Version != res.Record.Version || !slices.Equal(got[0].Value, value(res.Edits)) {
		t.Fatalf("Records returned %d records (%v), want the one made of the results", len(got), err)
	}

	if again, err := e.store.Edit(t.Context(), engine.EditParams{Queue: q.ID, Record: &got[0]}); err != nil || again.Record.Version == got[0].Version {
		t.Errorf("without edits: version %d (%v), want a new one", again.Record.Version, err)
	}
}

func testEditConcurrentEditsApplyOnce(t testing.TB, e *env) {
	q := e.create("q")
	var all sync.WaitGroup
	for _, m := range e.send(q, "a b c d e f") {
		all.Go(func() {
			r := engine.Record{Kind: "task", Key: "k", Value: []byte("step 1")}
			_, err := e.store.Edit(t.Context(), engine.EditParams{Queue: q.ID, Edits: edits(engine.EditRemove, nil, m), Record: &r})
			if err != nil && engine.ErrorCode(err) != engine.RecordChanged {
				t.Errorf("Edit = %v, want no error or RecordChanged", err)
			}
		})
	}
	all.Wait()
	e.wantCounts(q, counts{Visible: 5})
}
