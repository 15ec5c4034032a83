package sqlite

import (
	"context"
	"slices"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	// SELECT then DELETE took 18 µs a message; DELETE with RETURNING took 23 µs (32
	// messages a commit, alternating runs in one process).
	acknowledgeSQL = `SELECT d.state, coalesce(m.grp, d.grp), ` + sizeColumn + `, m.large
		FROM deliveries AS d LEFT JOIN messages AS m ON m.id = d.id
		WHERE d.id = ? AND d.queue = ? AND d.stamp = ? AND d.receives > 0`
	acknowledgeUnexpiredSQL = acknowledgeSQL + ` AND d.state = 2 AND d.due > ?`
	removeMessagesSQL       = `DELETE FROM messages WHERE id IN (`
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

// acknowledge removes one message, or returns the reason why not as outcome.
func (q *queue) acknowledge(t *tx, ref engine.Ref, p engine.AcknowledgeParams) (outcome, err error) {
	r, outcome, err := q.resolve(t, ref)
	if outcome != nil || err != nil {
		return outcome, err
	}
	// Most references are valid, so try first and diagnose only on failure.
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
	q := r.q
	state := fresh
	group := int64(0)
	size := int64(0)
	large := int64(0)
	take := func(row sqlitedb.Row) error {
		removed = true
		state = stateClass(row.Int(0))
		group = row.Int(1)
		size = row.Int(2)
		large = row.Int(3)
		return nil
	}
	// No flush is needed. Buffered removals are of other messages, and buffered
	// inserts have never been received.
	if unexpired {
		err = t.runNow(t.w.acknowledgeUnexpired, take, r.Message, q.epoch, r.Stamp, t.now)
	} else {
		err = t.runNow(t.w.acknowledge, take, r.Message, q.epoch, r.Stamp)
	}
	if err != nil || !removed {
		return false, err
	}
	if err := t.runNow(t.w.removeDeliveryRow, nil, r.Message); err != nil {
		return false, err
	}
	if large > 0 {
		if err := t.freeBodies(t.w.freeBody, r.Message); err != nil {
			return false, err
		}
	}
	t.grow(q, -size-large)
	t.count(q).Deleted++
	if err := q.kind().reclass(t, r.Message, group, state, absent); err != nil {
		return true, err
	}
	t.remove(r.Message)
	if state == inFlight && q.visible() > 0 {
		t.ready(q, 1) // room under an in-flight limit
	}
	return true, q.forgetMoved(t, r.Message)
}
