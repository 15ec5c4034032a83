package rules

import (
	"queues/engine"
	"queues/engine/internal/codec"
)

// Edit removes, releases and moves chosen messages; see [engine.Store]. The caller must store p.Record.
// otherBytes is the size of the account's other queues. A queue that is missing from targets is treated as
// deleted.
func (q *Queue) Edit(p *engine.EditParams, otherBytes int64, targets map[engine.QueueID]*Queue) ([]engine.Edited, error) {
	editorOf := func(e engine.Edit) editor { return editor{q: partitionWith(q, e.Sequence), evenInFlight: p.InFlight} }
	byEditor := map[editor][]engine.Edit{}
	for _, e := range p.Edits {
		ed := editorOf(e)
		byEditor[ed] = append(byEditor[ed], e)
	}
	for ed, edits := range byEditor {
		ed.load(edits, targets)
	}

	growth := func(e engine.Edit) (int64, error) { return editorOf(e).growth(e) }
	if err := p.CheckGrowth(otherBytes+q.State.Bytes, growth); err != nil {
		return nil, err
	}

	results := make([]engine.Edited, len(p.Edits))
	for i, e := range p.Edits {
		ed := editorOf(e)
		results[i].Sent, results[i].Err = ed.apply(e, targets[e.Target])
		readyGroups{ed.q}.update()
	}

	q.dependsOnCommits = true
	return results, nil
}

// editor applies edits to the messages of one partition.
type editor struct {
	q            *Queue
	evenInFlight bool
}

// load prefetches the messages that the edits name, their groups, and the contents of messages that move
// unchanged to a queue in targets. It takes only a few round trips.
func (ed editor) load(edits []engine.Edit, targets map[engine.QueueID]*Queue) {
	rows := &ed.q.rows
	var qs queries
	for _, e := range edits {
		qs.message(rows, ID(e.Sequence))
	}
	qs.read()

	var all []*Message
	var forMoves queries
	for _, e := range edits {
		m := ed.q.find(ID(e.Sequence))
		if m == nil {
			continue
		}
		all = append(all, m)

		moves := e.Op == engine.EditMove || e.Op == engine.EditDeadLetter
		to := targets[e.Target]
		if moves && to != nil && e.Content == nil {
			forMoves.content(rows, m)
			forMoves.group(&to.rows, m.Group)
		}
	}
	forMoves.read()

	rows.loadGroupHeads(all)
}

// growth returns how many bytes an edit adds by replacing its message's content. The result may be
// negative.
func (ed editor) growth(e engine.Edit) (int64, error) {
	m := ed.q.find(ID(e.Sequence))
	if m == nil || !m.keepsBody(e.Content) {
		return 0, nil
	}
	return StoredSize(&e.Content.Message) - m.Bytes(), nil
}

// keepsBody reports whether replacement content either has no large body or refers to the message's own
// large body.
func (m *Message) keepsBody(content *engine.NewMessage) bool {
	l := content.Large
	if l == nil {
		return true
	}
	return m.Large != nil && l.ID == m.Large.ID && l.Bytes == m.Large.Bytes
}

// apply performs one edit. to is the target of a move, or nil. The result is set only if the message
// moves.
func (ed editor) apply(e engine.Edit, to *Queue) (engine.Sent, error) {
	q := ed.q
	m := q.find(ID(e.Sequence))
	switch {
	case m == nil:
		return engine.Sent{}, reject(engine.MessageGone, "the message is gone")
	case e.Op == engine.EditSetError:
		q.rows.setLastError(m, e.LastError)
		return engine.Sent{}, nil
	case e.Op == engine.EditRelease && e.UndoesReceive && m.Receives > 0 && (q.inFlight(m) || q.fifo()):
		q.undoReceive(m, 0)
		return engine.Sent{}, nil
	case e.Op == engine.EditRelease && !q.inFlight(m):
		return engine.Sent{}, reject(engine.MessageNotInFlight, "the message is not in flight")
	case e.Op == engine.EditRelease:
		m.Touched = true
		q.endHiding(m)
		return engine.Sent{}, nil
	case !ed.evenInFlight && q.inFlight(m):
		return engine.Sent{}, reject(engine.MessageInFlight, "the message is in flight")
	case e.Op == engine.EditRemove:
		q.remove(m)
		q.State.Lifetime.Removed++
		q.History().Mark(engine.Removed)
		return engine.Sent{}, nil
	case !ed.evenInFlight && q.fifo() && q.inFlight(q.retention().liveHead(m)):
		return engine.Sent{}, reject(engine.MessageInFlight, "the first message of its group is in flight")
	}
	return ed.move(e, m, to)
}

func (ed editor) move(e engine.Edit, m *Message, to *Queue) (engine.Sent, error) {
	q := ed.q
	deadLettersToItself := to != nil && to.ID == q.ID && e.Op == engine.EditDeadLetter
	switch {
	case to == nil || deadLettersToItself:
		return engine.Sent{}, reject(engine.NoTarget, "the target queue does not exist or is the source queue")
	case e.Content != nil && !m.keepsBody(e.Content):
		return engine.Sent{}, reject(engine.BodyGone, "the large body belongs to a different message")
	case e.Content != nil:
		return sender{q}.moveWithContent(m, to, *e.Content, ""), nil
	case to.Kind != q.Kind:
		return engine.Sent{}, reject(engine.TargetKindMismatch, "the source and the target must both be standard queues or both be FIFO queues")
	case e.Op == engine.EditMove:
		sent := sender{q}.moveUnchanged(m, to)
		to.rows.setLastError(to.rows.message(ID(sent.Sequence)), e.LastError)
		return sent, nil
	}

	letter := moveDeadLetter(q, to, m)
	readyGroups{to}.update()
	return engine.Sent{ID: codec.DecodeID(letter.Meta), Sequence: uint64(letter.ID)}, nil
}
