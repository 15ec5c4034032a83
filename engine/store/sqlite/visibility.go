package sqlite

import (
	"context"
	"slices"
	"time"

	"queues/engine"
)

const moveDeliverySQL = `UPDATE deliveries SET state = ?2, due = ?3, attempt = NULL WHERE id = ?1`

// ChangeVisibility sets new deadlines.
func (s *Store) ChangeVisibility(ctx context.Context, p engine.ChangeVisibilityParams) ([]error, error) {
	if err := s.enter(ctx); err != nil {
		return nil, err
	}
	defer s.calls.Done()
	p.Changes = slices.Clone(p.Changes)
	outcomes := make([]error, len(p.Changes))
	err := s.do(ctx, &request{name: "a visibility change", brief: true, run: func(t *tx) error {
		q, err := t.queue(p.Queue)
		if err != nil {
			return err
		}
		if err := q.kind().catchUp(t); err != nil {
			return err
		}
		for i, change := range p.Changes {
			if outcomes[i], err = q.changeVisibility(t, change, p); err != nil {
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

// changeVisibility sets one deadline, or returns the reason why not as outcome.
func (q *queue) changeVisibility(t *tx, change engine.Change, p engine.ChangeVisibilityParams) (outcome, err error) {
	r, outcome, err := q.resolve(t, change.Ref)
	if outcome != nil || err != nil {
		return outcome, err
	}
	d, err := r.delivery(t)
	if err != nil {
		return nil, err
	}
	if mayAct, outcome := r.judge(t, d, p.Stale, p.RefuseExpired); !mayAct {
		return outcome, nil
	}
	span := spanMS(change.Timeout)
	if p.MaxTotal > 0 && span > 0 && t.now+span > d.received+spanMS(p.MaxTotal) {
		left := max(0, p.MaxTotal-time.Duration(t.now-d.received)*time.Millisecond)
		return &engine.Error{Code: engine.VisibilityLimit, Text: "the message would be hidden for too long since its receive", MaxTimeout: left}, nil
	}
	to := q.returned(d.receives)
	due := any(nil)
	if span > 0 {
		to = inFlight
		due = t.now + span
	}
	if to == d.state && span == 0 {
		return nil, nil // visible, and stays so
	}
	if err := t.run(t.w.moveDelivery, nil, r.Message, int64(to), due); err != nil {
		return nil, err
	}
	if err := q.kind().reclass(t, r.Message, d.group, d.state, to); err != nil {
		return nil, err
	}
	if span > 0 {
		t.due(q, t.now+span)
	} else {
		t.ready(q, 1)
		if d.state == inFlight {
			t.count(q).Returned++
		}
	}
	return nil, nil
}
