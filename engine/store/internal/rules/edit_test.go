package rules_test

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

func TestInvalidEditsAreRejected(t *testing.T) {
	const (
		own = 1 + iota
		sameKind
		otherKind
		none
	)
	rows := []row{{group: "a", inFlight: ms}, {group: "a"}, {group: "b", delayed: time.Hour}, {group: "b"}}

	for name, c := range map[string]struct {
		op           engine.EditOp
		id           uint64
		target       byte
		evenInFlight bool
		standard     engine.Code
		fifo         engine.Code
	}{
		"a message that is gone":      {engine.EditRemove, 5, none, false, engine.MessageGone, engine.MessageGone},
		"a release":                   {engine.EditRelease, 1, none, false, noError, noError},
		"a release of a visible one":  {engine.EditRelease, 2, none, true, engine.MessageNotInFlight, engine.MessageNotInFlight},
		"a release of a delayed one":  {engine.EditRelease, 3, none, false, engine.MessageNotInFlight, engine.MessageNotInFlight},
		"a removal in flight":         {engine.EditRemove, 1, none, false, engine.MessageInFlight, engine.MessageInFlight},
		"a forced removal":            {engine.EditRemove, 1, none, true, noError, noError},
		"a removal behind one":        {engine.EditRemove, 2, none, false, noError, noError},
		"a move in flight":            {engine.EditMove, 1, none, false, engine.MessageInFlight, engine.MessageInFlight},
		"a move behind one":           {engine.EditMove, 2, sameKind, false, noError, engine.MessageInFlight},
		"a forced move behind one":    {engine.EditMove, 2, sameKind, true, noError, noError},
		"a move behind a delayed one": {engine.EditMove, 4, sameKind, false, noError, noError},
		"a move to its own queue":     {engine.EditMove, 4, own, false, noError, noError},
		"a move to no queue":          {engine.EditMove, 4, none, false, engine.NoTarget, engine.NoTarget},
		"a move to another kind":      {engine.EditMove, 4, otherKind, false, engine.TargetKindMismatch, engine.TargetKindMismatch},
		"a dead letter":               {engine.EditDeadLetter, 4, sameKind, false, noError, noError},
		"its own dead letter":         {engine.EditDeadLetter, 4, own, false, engine.NoTarget, engine.NoTarget},
	} {
		t.Run(name, func(t *testing.T) {
			for kind, want := range map[engine.Kind]engine.Code{standard: c.standard, fifo: c.fifo} {
				t.Run(kindNames[kind], func(t *testing.T) {
					store := newFakeStore(t)
					q := store.create(kind, rows...)
					store.create(kind)
					store.create(fifo - kind)

					edits := []engine.Edit{{Op: c.op, Sequence: c.id, Target: engine.QueueID{c.target}}}
					results, _ := q.editWith(engine.EditParams{Edits: edits, InFlight: c.evenInFlight}, 0)
					wantEqual(t, "the code", code(results[0].Err), want)
					wantEqual(t, "wrote", q.wrote(), want == noError)
				})
			}
		})
	}
}

func TestReleaseByAnEditIsATimeoutOfZero(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.fifo(row{n: 2, group: ownGroup, inFlight: time.Hour})
		edits := []engine.Edit{{Op: engine.EditRelease, Sequence: 9}, {Op: engine.EditRelease, Sequence: 2}, {Op: engine.EditRelease, Sequence: 1}}
		_, err := q.editWith(engine.EditParams{Edits: edits}, 0)
		wantEqual(store, "the error", err, nil)
		wantEqual(store, "Touched", q.message(1).Touched, true)
		wantEqual(store, "Returned", q.totals().Returned, 2)
		wantEqual(store, "received", q.receive(2).ids(), "2 1")
	})
}

func TestMovedMessageIsANewMessage(t *testing.T) {
	for _, kind := range []engine.Kind{standard, fifo} {
		t.Run(kindNames[kind], func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				target := store.create(kind)
				target.settings.Delay = time.Second
				q := store.create(kind, row{group: "a", receives: 2, age: time.Hour, source: target})

				sent := q.edit(engine.EditMove, 1, target).Sent
				wantEqual(store, "left in the source", q.stored(), "")
				wantEqual(store, "delayed", target.at(rules.Delayed), "1")

				store.advance(time.Second)
				d := target.receive(1).Messages[0]
				wantEqual(store, "the result", sent, engine.Sent{ID: d.ID, Sequence: 1})
				if d.ID == messageID(1) {
					store.Errorf("ID after the move = %v, want a new ID", d.ID)
				}
				wantEqual(store, fmt.Sprintf("Dedup %q equals the old ID %v", d.Dedup, messageID(1)), d.Dedup == messageID(1).String(), kind == fifo)
				wantEqual(store, "Group and Body after the move", d.Group+" "+d.Body, "a body")
				wantEqual(store, "Receives", d.Receives, 1)
				wantEqual(store, "Source", d.Source, engine.QueueName{})
				wantEqual(store, "Sent", d.Sent.UTC(), start.UTC())
			})
		})
	}
}

func TestEveryKindOfMoveTakesTheLargeBodyAlong(t *testing.T) {
	for name, c := range map[string]struct {
		op      engine.EditOp
		damaged bool
		keepsID bool
	}{
		"a move":                {engine.EditMove, false, false},
		"a damaged move":        {engine.EditMove, true, true},
		"a dead letter":         {engine.EditDeadLetter, false, true},
		"a damaged dead letter": {engine.EditDeadLetter, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				store.damaged = c.damaged
				q := store.fifo(row{group: "b"}, row{group: "a", large: largeBody(1), key: 7})
				if c.damaged {
					q.message(2).Meta[0] = 0
				}
				target := store.fifo()
				bytes := q.message(2).Bytes()

				edited := q.edit(c.op, 2, target)

				wantEqual(store, "Sequence", edited.Sequence, 1)
				wantEqual(store, fmt.Sprintf("the ID from Edit (%v) is the old ID", edited.ID), edited.ID == messageID(2), c.keepsID)
				wantEqual(store, fmt.Sprintf("the ID from Edit (%v) is set", edited.ID), edited.ID != engine.MessageID{}, true)
				wantEqual(store, "stored", q.stored(), "1")
				wantEqual(store, "Orphaned", q.last.Bodies[engine.BodyID{1}].Orphaned, false)
				if target.state.Bytes < bytes {
					store.Errorf("Bytes of the target = %d, want at least %d", target.state.Bytes, bytes)
				}
				wantEqual(store, "the target woke", target.woke(), true)
				wantEqual(store, "BlockingKey", target.receive(1, 7).BlockingKey, 7)
			})
		})
	}
}

func TestNewContentMayKeepOrDropTheLargeBodyButNotBringAnother(t *testing.T) {
	shorter := largeBody(1)
	shorter.Bytes--

	for name, c := range map[string]struct {
		old      *engine.LargeBody
		next     *engine.LargeBody
		want     engine.Code
		orphaned bool
	}{
		"none":        {nil, nil, noError, false},
		"kept":        {largeBody(1), largeBody(1), noError, false},
		"dropped":     {largeBody(1), nil, noError, true},
		"added":       {nil, largeBody(1), engine.BodyGone, false},
		"another one": {largeBody(1), largeBody(2), engine.BodyGone, false},
		"shorter":     {largeBody(1), shorter, engine.BodyGone, false},
	} {
		store := newFakeStore(t)
		q := store.standard(row{large: c.old})
		target := store.fifo()
		content := message("a", "")
		content.Large = c.next
		edits := []engine.Edit{{Op: engine.EditMove, Sequence: 1, Target: target.settings.ID, Content: &content}}

		results, err := q.editWith(engine.EditParams{Edits: edits, AccountLimit: q.state.Bytes + 100}, 0)
		if err != nil {
			t.Fatalf("%s: Edit: %v", name, err)
		}

		wantEqual(t, name, code(results[0].Err), c.want)
		wantEqual(t, name+": Orphaned", q.last.Bodies[engine.BodyID{1}].Orphaned, c.orphaned)
		wantEqual(t, name+": it has arrived", target.stored() == "1", c.want == noError)
	}
}

func TestNewContentMayFillTheAccountToTheLastByte(t *testing.T) {
	const others = 1000
	content := engine.NewMessage{Message: engine.Message{Body: "body and ten"}}
	const growth = int64(len(" and ten"))
	for _, c := range []struct {
		id   uint64
		room int64
		want engine.Code
	}{{1, growth, noError}, {1, growth - 1, engine.AccountFull}, {2, 0, noError}} {
		t.Run(fmt.Sprintf("message %d, %d bytes free", c.id, c.room), func(t *testing.T) {
			q := newFakeStore(t).standard(row{})
			edits := []engine.Edit{{Op: engine.EditMove, Sequence: c.id, Target: q.settings.ID, Content: &content}}
			_, err := q.editWith(engine.EditParams{Edits: edits, AccountLimit: others + q.state.Bytes + c.room}, others)
			wantEqual(t, "the code", code(err), c.want)
		})
	}
}

func TestDuringAMassExpiryOnlyALiveFirstMessageHoldsAMoveBack(t *testing.T) {
	inFlight := row{group: "a", inFlight: time.Hour}
	visible := row{group: "a", receives: 1}

	for name, c := range map[string]struct {
		rows   []row
		before func(*queue)
		id     uint64
		want   engine.Code
	}{
		"the expired ones are in flight": {[]row{visible, visible}, (*queue).settle, 12, noError},
		"a live one is":                  {[]row{inFlight, visible}, (*queue).settle, 12, engine.MessageInFlight},
		"the second live one is":         {[]row{visible, inFlight, visible}, (*queue).settle, 13, noError},
		"it has just left":               {[]row{inFlight, visible}, func(q *queue) { q.acknowledge(11) }, 12, noError},
		"the one before it has":          {[]row{visible, inFlight, visible}, func(q *queue) { q.acknowledge(11) }, 13, engine.MessageInFlight},
		"the message is new":             {nil, func(q *queue) { q.send("a") }, 11, noError},
	} {
		t.Run(name, func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				q := massExpiry(store, fifo, c.rows...)
				store.inOneTx(func() {
					c.before(q)
					wantEqual(store, "the code", code(q.edit(engine.EditMove, c.id, q).Err), c.want)
				})
			})
		})
	}
}
