package storetest

import (
	"cmp"
	"context"
	"time"

	"queues/engine"
)

// Edit removes, releases and moves chosen messages.
func (m *Model) Edit(ctx context.Context, p engine.EditParams) (res engine.EditResult, err error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()

	q, now, err := m.queue(ctx, p.Queue)
	if err != nil {
		return res, err
	}

	if p.Record != nil {
		if err := m.data.checkRecord(*p.Record); err != nil {
			return res, err
		}
	}
	err = p.CheckGrowth(m.data.accountBytes(q), func(e engine.Edit) (int64, error) {
		if i := q.indexOf(e.Sequence); i >= 0 {
			return storedSize(e.Content.Message) - storedSize(q.messages[i].Message), nil
		}
		return 0, nil
	})
	if err != nil {
		return res, err
	}

	report := m.settleAndReport(q, now)
	res.Edits = make([]engine.Edited, len(p.Edits))
	for i, e := range p.Edits {
		begin := q.turn(now)
		done := &res.Edits[i]
		done.Sent, done.Err = m.edit(q, e, p.InFlight, now)
		if done.Err == nil && e.Op != engine.EditSetError {
			report.Ready++
			m.reorderAndReport(q, &report, begin, now)
		}
	}

	if p.Record != nil {
		res.Record = m.data.storeRecord(p.RecordAfter(res.Edits))
	}
	m.data.commit(report)
	return res, nil
}

func (m *Model) edit(q *modelQueue, e engine.Edit, evenHeld bool, now time.Time) (engine.Sent, error) {
	i := q.indexOf(e.Sequence)
	if i < 0 {
		return engine.Sent{}, fail(engine.MessageGone, "the message is gone")
	}

	msg := q.messages[i]
	target := m.data.queues[e.Target]
	switch {
	case e.Op == engine.EditSetError:
		msg.lastError = cmp.Or(e.LastError, msg.lastError)
		return engine.Sent{}, nil
	case e.Op == engine.EditRelease && e.UndoesReceive && msg.receivesHere > 0 && (msg.place == inFlight || q.Kind == engine.FIFO):
		msg.undoReceive(now, 0)
		q.uncommitted.Undone++
		return engine.Sent{}, nil
	case e.Op == engine.EditRelease && msg.place != inFlight:
		return engine.Sent{}, fail(engine.MessageNotInFlight, "the message is not in flight")
	case e.Op == engine.EditRelease:
		msg.hide(now, 0)
		msg.touched = true
		q.countReturn(msg)
		return engine.Sent{}, nil
	case msg.place == inFlight && !evenHeld:
		return engine.Sent{}, fail(engine.MessageInFlight, "the message is in flight")
	case e.Op == engine.EditRemove:
		q.remove(msg)
		q.uncommittedLifetime.Removed++
		q.marks |= engine.Removed
		return engine.Sent{}, nil
	case q.Kind == engine.FIFO && !evenHeld && q.groups[msg.Group].head.place == inFlight:
		return engine.Sent{}, fail(engine.MessageInFlight, "the first message of its group is in flight")
	case target == nil || target == q && e.Op == engine.EditDeadLetter:
		return engine.Sent{}, fail(engine.NoTarget, "the target queue does not exist or is the source queue")
	case target.Kind != q.Kind && e.Content == nil:
		return engine.Sent{}, fail(engine.TargetKindMismatch, "the source and the target must both be standard queues or both be FIFO queues")
	case e.Content != nil && e.Content.Large != nil && (msg.Large == nil || msg.Large.ID != e.Content.Large.ID):
		return engine.Sent{}, fail(engine.BodyGone, "the content has the body of no message, or of another")
	case e.Op == engine.EditDeadLetter:
		m.data.commit(m.deadLetter(q, target, []*modelMessage{msg}, now))
	case e.Content == nil:
		m.move(q, target, msg, now)
	default:
		m.moveAs(q, target, msg, *e.Content, "", now)
	}

	arrived := target.messages[len(target.messages)-1]
	arrived.lastError = cmp.Or(e.LastError, arrived.lastError)
	return engine.Sent{ID: arrived.ID, Sequence: arrived.sequence}, nil
}
