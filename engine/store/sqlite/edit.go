package sqlite

import (
	"context"
	"slices"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const chosenSQL = `SELECT d.state, d.due, d.receives, coalesce(m.grp, d.grp), b.id IS NOT NULL, b.sent
	FROM messages AS m LEFT JOIN deliveries AS d ON d.id = m.id LEFT JOIN moved AS b ON b.id = m.id
	WHERE m.id = ? AND m.queue = ?`

// Edit removes, releases and moves chosen messages.
func (s *Store) Edit(ctx context.Context, p engine.EditParams) (engine.EditResult, error) {
	if err := s.enter(ctx); err != nil {
		return engine.EditResult{}, err
	}
	defer s.calls.Done()
	var res engine.EditResult
	// Patient, because it uses the caller's slices and calls its function.
	r := &request{name: "an edit", patient: true, run: func(t *tx) (err error) {
		res, err = t.edit(p)
		return err
	}}
	for _, e := range p.Edits {
		if e.Content != nil {
			r.bytes += rowSize(&e.Content.Message)
		}
	}
	if err := s.do(ctx, r); err != nil {
		return engine.EditResult{}, err
	}
	return res, nil
}

// rowSize is [engine.Message.Size] without a large body.
func rowSize(m *engine.Message) int { return m.Size() - m.BodySize() + len(m.Body) }

func moves(e engine.Edit) bool { return e.Op == engine.EditMove || e.Op == engine.EditDeadLetter }

func (t *tx) edit(p engine.EditParams) (res engine.EditResult, err error) {
	q, err := t.queue(p.Queue)
	if err != nil {
		return res, err
	}
	if p.Record != nil {
		if err := t.checkRecord(*p.Record); err != nil {
			return res, err
		}
	}
	// A task that removes messages makes room, so its record may change on a full disk.
	if slices.ContainsFunc(p.Edits, moves) || p.Record != nil && p.Record.Version == 0 {
		if err := t.room(); err != nil {
			return res, err
		}
	}
	growth := func(e engine.Edit) (int64, error) { return q.growth(t, e) }
	if err := p.CheckGrowth(t.w.accountBytes[q.snapshot.Name.Account], growth); err != nil {
		return res, err
	}
	if err := q.settle(t); err != nil {
		return res, err
	}
	if err := q.kind().catchUp(t); err != nil {
		return res, err
	}
	res.Edits = make([]engine.Edited, len(p.Edits))
	for i, e := range p.Edits {
		if res.Edits[i], err = q.edit(t, e, p.InFlight); err != nil {
			return res, err
		}
		if res.Edits[i].Err == nil {
			t.ready(q, 1) // the message, the rest of its group, or room under the limit
		}
		// The next edit may add to the group that this one has changed.
		if err := t.regroupDisturbed(); err != nil {
			return res, err
		}
	}
	if p.Record != nil {
		res.Record, err = t.storeRecord(p.RecordAfter(res.Edits))
	}
	return res, err
}

// growth returns how many more bytes an edit's content takes than its message.
func (q *queue) growth(t *tx, e engine.Edit) (int64, error) {
	m, err := q.choose(t, idOf(e.Sequence))
	if err != nil || !m.live {
		return 0, err
	}
	n := int64(len(codec.EncodeMessage(&e.Content.Message)) + e.Content.BodySize())
	err = t.run(t.w.size, func(r sqlitedb.Row) error {
		n -= r.Int(0) + r.Int(1)
		return nil
	}, m.id)
	return n, err
}

// chosen is a message that an edit names.
type chosen struct {
	candidate
	live bool
	// held is true until its deadline. Its class may be inFlight for longer.
	held bool
}

func (q *queue) choose(t *tx, id int64) (m chosen, err error) {
	err = t.run(t.w.chosen, func(r sqlitedb.Row) error {
		m.candidate = candidate{id: id, class: stateClass(r.Int(0)), receives: r.Int(2), group: r.Int(3), moved: r.Int(4) != 0}
		m.live = id > q.watermark && (!t.expiry || r[5] == nil || !q.outlived(t, r.Int(5)))
		m.held = m.class == inFlight && r.Int(1) > t.now
		return nil
	}, id, q.epoch)
	return m, err
}

func leftOut(code engine.Code, text string) (engine.Edited, error) {
	return engine.Edited{Err: &engine.Error{Code: code, Text: text}}, nil
}

// edit applies one edit, or returns the reason why not in done.Err.
func (q *queue) edit(t *tx, e engine.Edit, evenHeld bool) (done engine.Edited, err error) {
	m, err := q.choose(t, idOf(e.Sequence))
	switch {
	case err != nil:
		return done, err
	case !m.live:
		return engine.Edited{Err: errMessageGone()}, nil
	case e.Op == engine.EditRelease && !m.held:
		return leftOut(engine.MessageNotInFlight, "the message is not in flight")
	case e.Op == engine.EditRelease:
		t.count(q).Returned++
		to := q.returned(m.receives)
		if err := t.run(t.w.moveDelivery, nil, m.id, int64(to), nil); err != nil {
			return done, err
		}
		return done, q.kind().reclass(t, m.id, m.group, inFlight, to)
	case m.held && !evenHeld:
		return leftOut(engine.MessageInFlight, "the message is in flight")
	case e.Op == engine.EditRemove:
		return done, q.drop(t, m.candidate)
	case q.fifo != nil && !evenHeld:
		first, err := t.ids(t.w.headOfGroup, m.group, q.watermark)
		if err != nil {
			return done, err
		}
		if head, err := q.choose(t, first[0]); err != nil {
			return done, err
		} else if head.held {
			return leftOut(engine.MessageInFlight, "the first message of its group is in flight")
		}
	}
	return q.transfer(t, e, m.candidate)
}

// transfer moves a message to the target of its edit.
func (q *queue) transfer(t *tx, e engine.Edit, m candidate) (done engine.Edited, err error) {
	to := t.w.byID[e.Target]
	switch {
	case to == nil || to == q && e.Op == engine.EditDeadLetter:
		return leftOut(engine.NoTarget, "there is no other queue with the target's id")
	case to.snapshot.Kind != q.snapshot.Kind && e.Content == nil:
		return leftOut(engine.TargetOfOtherKind, "the target is of another kind")
	}
	if _, err := t.queue(e.Target); err != nil {
		return done, err
	}
	var content engine.Message
	if e.Content == nil || e.Content.Large != nil {
		if content, err = t.metaOf(m.id); err != nil {
			return done, err
		}
	}
	if e.Content != nil {
		had := content.Large
		has := e.Content.Large
		if has != nil && (had == nil || had.ID != has.ID || had.Bytes != has.Bytes) {
			return engine.Edited{Err: errBodyGone()}, nil
		}
		content = e.Content.Message
	}
	done.ID = content.ID
	done.Sequence = uint64(t.w.nextID)
	if e.Op == engine.EditDeadLetter {
		return done, q.deadLetter(t, to, m)
	}
	id, err := uuid.NewRandom()
	if err != nil {
		return done, err
	}
	done.ID = engine.MessageID(id)
	content.ID = engine.MessageID(id)
	if to.fifo != nil {
		content.Dedup = id.String()
	}
	meta := codec.EncodeMessage(&content)
	if e.Content == nil {
		_, err = to.kind().copyIn(t, m, meta)
	} else {
		n := engine.NewMessage{Message: content, Delay: e.Content.Delay}
		if err = to.kind().send(t, []packedMessage{pack(&n, meta)}, make([]engine.Sent, 1)); err == nil {
			err = t.takeBody(content.Large, done.Sent)
		}
	}
	if err != nil {
		return done, err
	}
	// A queue that is its own target may have promoted the message meanwhile.
	now, err := q.choose(t, m.id)
	if err != nil {
		return done, err
	}
	return done, q.drop(t, now.candidate)
}

// metaOf returns a message without its body.
func (t *tx) metaOf(id int64) (engine.Message, error) {
	var meta []byte
	if err := t.run(t.w.readMeta, func(r sqlitedb.Row) error {
		meta = slices.Clone(r.Blob(0))
		return nil
	}, id); err != nil {
		return engine.Message{}, err
	}
	return codec.DecodeMessage(meta)
}
