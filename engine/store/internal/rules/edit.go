package rules

import "queues/engine"

// Edit removes, releases and moves chosen messages; see [engine.Store]. The
// caller must store the record. A target that has no window here does not
// exist.
func (w *Window) Edit(p engine.EditParams, otherAccountBytes int64, targets []*Window) ([]engine.Edited, error) {
	w.loadEdited(p.Edits)
	err := p.CheckGrowth(otherAccountBytes+w.Bytes, func(e engine.Edit) (int64, error) {
		if m := w.find(int64(e.Sequence)); m != nil && m.keepsBody(e.Content) {
			return storedSize(&e.Content.Message) - m.Bytes(), nil
		}
		return 0, nil
	})
	if err != nil {
		return nil, err
	}
	results := make([]engine.Edited, len(p.Edits))
	for i, e := range p.Edits {
		var to *Window
		for _, target := range targets {
			if target.Queue.ID == e.Target {
				to = target
			}
		}
		results[i].Sent, results[i].Err = w.edit(e, to, p.InFlight)
		w.reline()
	}
	w.tx.confirm = true
	return results, nil
}

// loadEdited reads what edits need in a few trips.
func (w *Window) loadEdited(edits []engine.Edit) {
	var as asks
	for _, e := range edits {
		as.message(w, int64(e.Sequence))
	}
	as.read()
	var all, moving []*Message
	for _, e := range edits {
		m := w.find(int64(e.Sequence))
		if m == nil {
			continue
		}
		all = append(all, m)
		if e.Op >= engine.EditMove && e.Content == nil {
			moving = append(moving, m)
		}
	}
	w.loadRuns(all)
	w.loadContents(moving...)
}

func (w *Window) edit(e engine.Edit, to *Window, evenHeld bool) (none engine.Sent, err error) {
	switch m := w.find(int64(e.Sequence)); {
	case m == nil:
		err = refuse(engine.MessageGone, "the message is gone")
	case e.Op == engine.EditRelease && !w.held(m):
		err = refuse(engine.MessageNotInFlight, "the message is not in flight")
	case e.Op == engine.EditRelease:
		m.Touched = true
		w.giveBack(m)
	case w.held(m) && !evenHeld:
		err = refuse(engine.MessageInFlight, "the message is in flight")
	case e.Op == engine.EditRemove:
		w.remove(m)
	case w.fifo() && !evenHeld && w.held(w.head(w.group(m.Group))):
		err = refuse(engine.MessageInFlight, "the first message of its group is in flight")
	default:
		return w.editMove(e, m, to)
	}
	return none, err
}

func (w *Window) editMove(e engine.Edit, m *Message, to *Window) (none engine.Sent, err error) {
	switch {
	case to == nil || to == w && e.Op == engine.EditDeadLetter:
		return none, refuse(engine.NoTarget, "there is no other queue with the target's id")
	case e.Content != nil && !m.keepsBody(e.Content):
		return none, refuse(engine.BodyGone, "the large body is not that of the message")
	case e.Content != nil:
		return w.resend(m, to, *e.Content), nil
	case to.Queue.Kind != w.Queue.Kind:
		return none, refuse(engine.TargetOfOtherKind, "the target is of another kind")
	case e.Op == engine.EditMove:
		return w.resend(m, to, engine.NewMessage{Message: w.content(m)}), nil
	}
	sent := w.moveDeadLetter(m, to)
	to.reline()
	return sent, nil
}
