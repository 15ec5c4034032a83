package sqlite

import (
	"context"
	"maps"
	"reflect"

	"queues/engine"
	"queues/engine/internal/codec"
)

// UpdateQueue changes settings and tags.
func (s *Store) UpdateQueue(ctx context.Context, p engine.UpdateQueueParams) (*engine.Queue, error) {
	if err := s.enter(ctx); err != nil {
		return nil, err
	}
	defer s.calls.Done()
	var updated *engine.Queue
	// Patient, because Change must not run after the call returns.
	err := s.do(ctx, &request{name: "the change of a queue", patient: true, run: func(t *tx) error {
		q, err := t.queue(p.Queue)
		if err != nil {
			return err
		}
		if t.w.lacks(p.Requires) {
			return engine.ErrNoTarget
		}
		updated, err = q.update(t, p)
		return err
	}})
	if err != nil {
		return nil, err
	}
	return updated, nil
}

func (q *queue) update(t *tx, p engine.UpdateQueueParams) (*engine.Queue, error) {
	edited := *q.snapshot
	edited.Settings = edited.Settings.Clone()
	edited.Tags = maps.Clone(edited.Tags)
	if err := p.Change(&edited); err != nil {
		return nil, err
	}
	updated := *q.snapshot
	updated.Settings = edited.Settings.Clone()
	updated.Tags = maps.Clone(edited.Tags)
	if p.Touch {
		updated.Modified = fromMS(t.now)
	}
	if reflect.DeepEqual(&updated, q.snapshot) {
		return q.snapshot, nil
	}
	settings, tags, err := codec.EncodeSettings(&updated)
	if err != nil {
		return nil, err
	}
	// Messages that expired under the old retention stay expired.
	if err := q.expire(t); err != nil {
		return nil, err
	}
	t.touch(q)
	if updated.Retention > q.snapshot.Retention {
		if err := q.endOutlived(t); err != nil {
			return nil, err
		}
	}
	if err := t.run(t.w.updateQueue, nil, q.number, toMS(updated.Modified), settings, tags); err != nil {
		return nil, err
	}
	before := q.snapshot
	t.undo = append(t.undo, func() { q.snapshot = before })
	q.snapshot = &updated
	q.deadLetters = false // the redrive policy may have changed
	if q.rows() > 0 && updated.Retention != before.Retention {
		q.nextExpiry = 0
	}
	t.publish = append(t.publish, func() { t.w.store.registry.put(q.number, &updated) })
	if q.fifo != nil {
		if err := q.fifo.settingsChanged(t, before); err != nil {
			return nil, err
		}
	}
	if before.OnHold && !updated.OnHold {
		return &updated, q.endHold(t)
	}
	return &updated, nil
}

// endHold reports the ready messages and the next deadline: receives that began
// to wait during the hold know neither.
func (q *queue) endHold(t *tx) error {
	if err := q.settle(t); err != nil {
		return err
	}
	t.ready(q, q.visible())
	if q.nextDue != never {
		t.due(q, max(q.nextDue, t.now))
	}
	return nil
}
