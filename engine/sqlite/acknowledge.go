package sqlite

import (
	"context"
	"slices"

	"queues/engine"
	"queues/engine/sqlite/sqlitedb"
)

const (
	acknowledgeSQL = `DELETE FROM deliveries WHERE id = ? AND queue = ? AND stamp = ? AND receives > 0
		RETURNING state, ` + sizeOfDeliverySQL + `, `
	acknowledgeUnexpiredSQL = `DELETE FROM deliveries WHERE id = ? AND queue = ? AND stamp = ? AND receives > 0
		AND state = 2 AND due > ? RETURNING state, ` + sizeOfDeliverySQL + `, `
	sizeOfDeliverySQL = `(SELECT ` + sizeColumn + ` FROM messages AS m WHERE m.id = deliveries.id)`
	groupOfMemberSQL  = `(SELECT grp FROM messages AS m WHERE m.id = deliveries.id)`
	removeMessagesSQL = `DELETE FROM messages WHERE id IN (`
)

// Acknowledge removes received messages.
func (s *Store) Acknowledge(ctx context.Context, p engine.AcknowledgeParams) ([]error, error) {
	if err := s.enter(ctx); err != nil {
		return nil, err
	}
	defer s.calls.Done()
	p.Refs = slices.Clone(p.Refs)
	outcomes := make([]error, len(p.Refs))
	err := s.do(ctx, &request{name: "an acknowledgement", brief: true, run: func(t *tx) error {
		q, err := t.queue(p.Queue)
		if err != nil {
			return err
		}
		if err := q.kind().catchUp(t); err != nil {
			return err
		}
		for i, ref := range p.Refs {
			if outcomes[i], err = q.acknowledge(t, ref, p); err != nil {
				return err
			}
		}
		return nil
	}})
	if err != nil {
		return nil, err
	}
	return outcomes, nil
}

// acknowledge removes one message, or returns the outcome that it has instead.
func (q *queue) acknowledge(t *tx, ref engine.Ref, p engine.AcknowledgeParams) (outcome, err error) {
	r, outcome, err := q.resolve(t, ref)
	if outcome != nil || err != nil {
		return outcome, err
	}
	// Most references are good, so it tries first and asks afterwards.
	removed, err := r.remove(t, p.RefuseExpired)
	if removed || err != nil {
		return nil, err
	}
	d, err := r.delivery(t)
	if err != nil {
		return nil, err
	}
	if mayAct, outcome := r.judge(t, d, p.Stale, p.RefuseExpired); !mayAct {
		return outcome, nil
	}
	r.Stamp = d.stamp
	_, err = r.remove(t, false)
	return nil, err
}

// remove removes the message with its delivery row, when the receipt is its latest.
func (r receipt) remove(t *tx, unexpired bool) (removed bool, err error) {
	q, state, group := r.q, fresh, int64(0)
	take := func(row sqlitedb.Row) error {
		removed, state, group = true, class(row.Int(0)), row.Int(2)
		t.grow(q, -row.Int(1))
		t.count(q).Deleted++
		return nil
	}
	remove, removeUnexpired := t.w.acknowledge, t.w.acknowledgeUnexpired
	if q.fifo != nil {
		remove, removeUnexpired = t.w.acknowledgeMember, t.w.acknowledgeMemberUnexpired
	}
	// The rows that wait to be removed are of other messages, so they may wait
	// on; those that wait to be inserted have never been received.
	if unexpired {
		err = t.runNow(removeUnexpired, take, r.Message, q.epoch, r.Stamp, t.now)
	} else {
		err = t.runNow(remove, take, r.Message, q.epoch, r.Stamp)
	}
	if err != nil || !removed {
		return false, err
	}
	if err := q.kind().reclass(t, r.Message, group, state, absent); err != nil {
		return true, err
	}
	t.remove(r.Message)
	if state == inFlight && q.visible() > 0 {
		t.ready(q, 1) // room under an in-flight limit
	}
	return true, q.forgetMoved(t, r.Message)
}
