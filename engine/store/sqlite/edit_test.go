package sqlite

import (
	"context"
	"errors"
	"syscall"
	"testing"
	"time"

	"queues/engine"
)

// TestFailingEdit lets each statement of an edit fail: nothing may have happened.
func TestFailingEdit(t *testing.T) {
	t.Parallel()
	failEverywhere(t, newStage, map[string]func(*stage, context.Context) error{
		"EveryOperation": func(s *stage, ctx context.Context) error {
			found := s.peek(engine.PeekParams{Queue: s.q.ID, Limit: 10}).Messages
			p := engine.EditParams{Queue: s.q.ID, InFlight: true, Record: &engine.Record{Kind: "task", Key: "k", Value: []byte("v")}}
			for i, op := range []engine.EditOp{engine.EditMove, engine.EditMove, engine.EditRelease, engine.EditDeadLetter, engine.EditRemove} {
				p.Edits = append(p.Edits, engine.Edit{Sequence: found[i].Sequence, Op: op, Target: s.other.ID})
			}
			p.Edits[0].Content = &messages(1, "new")[0]
			_, err := s.Edit(ctx, p)
			return err
		},
	})
}

func TestEditOnAFullDisk(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	f := open(t, withFaults(fs))
	q := f.create("q")
	f.send(q, 2)
	held := f.receive(q, 2)
	record, err := f.PutRecord(t.Context(), engine.Record{Kind: "task", Key: "k", Value: []byte("v")})
	if err != nil {
		t.Fatal(err)
	}
	p := engine.EditParams{Queue: q.ID, InFlight: true, Record: &record, Edits: []engine.Edit{
		{Sequence: held[0].Sequence, Op: engine.EditRemove}, {Sequence: held[1].Sequence, Op: engine.EditMove, Target: q.ID},
	}}
	for _, point := range []string{"commit", "reserve"} {
		fs.arm(point, syscall.ENOSPC)
		_, err = f.Edit(t.Context(), p)
		wantCode(t, "a move", err, engine.Unavailable)
	}
	p.Edits[1].Op = engine.EditRelease
	if _, err := f.Edit(t.Context(), p); err != nil {
		t.Fatal(err)
	}
	if c := f.counts(q); c.Visible != 1 || c.InFlight != 0 {
		t.Errorf("got %+v, want one visible message", c)
	}
}

// TestEditWhileMuchIsDue moves a message within its queue that becomes visible only in
// the middle of the move, since more is due than one step promotes.
func TestEditWhileMuchIsDue(t *testing.T) {
	t.Parallel()
	const n = 2*stepRows + 1
	f := open(t)
	made, err := f.CreateQueue(t.Context(), engine.CreateQueueParams{
		Name: name("q"), Kind: engine.FIFO, Settings: engine.Settings{Retention: time.Hour, VisibilityTimeout: time.Second},
	})
	if err != nil {
		t.Fatal(err)
	}
	q := made.Queue
	all := messages(n, "")
	for i := range all {
		all[i].Group = "g"
		all[i].Dedup = all[i].Body
	}
	_, sendErr := f.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: all})
	last := f.receive(q, n)[n-1]
	f.clock.advance(time.Second)
	res, err := f.Edit(t.Context(), engine.EditParams{Queue: q.ID, Edits: []engine.Edit{{Sequence: last.Sequence, Op: engine.EditMove, Target: q.ID}}})
	if err := errors.Join(sendErr, err); err != nil || res.Edits[0].Err != nil {
		t.Fatal(err, res)
	}
	if c := f.counts(q); c.Visible != n || c.InFlight != 0 {
		t.Errorf("got %+v, want %d visible", c, n)
	}
}

// TestRefusedEditAfterASend has the edit's first read write the rows of the send. That
// must not count as a refusal after a write, which breaks the transaction.
func TestRefusedEditAfterASend(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q")
	f.send(q, 1)
	larger := engine.Edit{Sequence: f.receive(q, 1)[0].Sequence, Op: engine.EditMove, Target: q.ID, Content: &messages(1, "larger than before")[0]}
	for want, p := range map[engine.Code]engine.EditParams{
		engine.RecordChanged: {Queue: q.ID, Record: &engine.Record{Kind: "task", Key: "k", Version: 7}},
		engine.AccountFull:   {Queue: q.ID, InFlight: true, AccountLimit: 1, Edits: []engine.Edit{larger}},
	} {
		var err error
		runs := 0
		f.together(
			func() {
				f.inWriter(func(*tx) error {
					runs++
					return nil
				})
			},
			func() {
				f.waitFor(1)
				f.send(q, 1)
			},
			func() {
				f.waitFor(2)
				_, err = f.Edit(t.Context(), p)
			},
		)
		if runs != 1 {
			t.Errorf("another request of the transaction ran %d times", runs)
		}
		wantCode(t, "the edit", err, want)
	}
}
