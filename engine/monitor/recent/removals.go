package recent

import (
	"context"

	"queues/engine"
)

// Acknowledge calls the underlying store and records the deleted messages.
func (s *Store) Acknowledge(ctx context.Context, p engine.AcknowledgeParams) ([]error, error) {
	s.gate.enter()
	defer s.gate.leave()

	e := s.event(Deleted)
	e.outcome = &Outcome{Status: StatusDeleted, Left: e.At, By: p.By}
	if p.Filtered {
		e.outcome.Status = StatusFiltered
	}

	failures, err := s.Store.Acknowledge(ctx, p)
	s.noteFailure(p.Queue, err)
	if err != nil {
		return nil, err
	}

	for i, failure := range failures {
		if failure == nil {
			e.ref = p.Refs[i]
			s.ring.add(p.Queue, e)
		}
	}
	return failures, nil
}

var statusesOfEdits = map[engine.EditOp]Status{
	engine.EditRemove:     StatusRemoved,
	engine.EditMove:       StatusRedriven,
	engine.EditDeadLetter: StatusDeadLettered,
}

// Edit calls the underlying store and records the removed and moved messages.
func (s *Store) Edit(ctx context.Context, p engine.EditParams) (engine.EditResult, error) {
	s.gate.enter()
	defer s.gate.leave()

	s.noteEditedDeadLetters(ctx, &p)
	res, err := s.Store.Edit(ctx, p)
	s.noteFailure(p.Queue, err)
	if err != nil {
		return engine.EditResult{}, err
	}

	for i, done := range res.Edits {
		edit := p.Edits[i]
		if status, leaves := statusesOfEdits[edit.Op]; leaves && done.Err == nil {
			e := s.event(edited)
			e.sequence = edit.Sequence
			e.outcome = &Outcome{Status: status, Left: e.At, Target: s.nameOf(ctx, edit.Target)}
			s.ring.add(p.Queue, e)
		}
	}
	return res, nil
}

// noteFailure marks the queue's events as incomplete if err is OutcomeUnknown, so that messages which the
// call may have removed are not reported as expired.
func (s *Store) noteFailure(queue engine.QueueID, err error) {
	if engine.HasCode(err, engine.OutcomeUnknown) {
		s.ring.markUnobserved(queue, s.orders.Add(1))
	}
}

// nameOf returns the name of a queue, or "" if the queue does not exist or cannot be read.
func (s *Store) nameOf(ctx context.Context, queue engine.QueueID) string {
	if queue == (engine.QueueID{}) {
		return ""
	}
	q, err := s.LookupQueue(ctx, engine.QueueKey{ID: queue})
	if err != nil {
		return ""
	}
	return q.Name.Name
}

// StartMove calls the underlying store and marks the source queue's events as incomplete, because the
// store does not report which messages a move task moves.
func (s *Store) StartMove(ctx context.Context, p engine.StartMoveParams) (engine.MoveTask, error) {
	s.noteLeavingDeadLetters(ctx, p.Source, nil)
	task, err := s.Store.StartMove(ctx, p)
	if mayHaveHappened(err) {
		s.ring.markUnobserved(p.Source, s.orders.Add(1))
	}
	return task, err
}

// PurgeQueue purges the queue and discards its recent messages.
func (s *Store) PurgeQueue(ctx context.Context, p engine.PurgeQueueParams) error {
	err := s.Store.PurgeQueue(ctx, p)
	if mayHaveHappened(err) {
		s.ring.purge(p.Queue, s.orders.Add(1))
	}
	return err
}

func mayHaveHappened(err error) bool { return err == nil || engine.HasCode(err, engine.OutcomeUnknown) }

// DeleteQueue deletes the queue and its events.
func (s *Store) DeleteQueue(ctx context.Context, p engine.DeleteQueueParams) error {
	if s.gate.enabled {
		s.gate.mu.Lock()
		defer s.gate.mu.Unlock()
	}

	if err := s.Store.DeleteQueue(ctx, p); err != nil {
		return err
	}

	s.ring.remove(p.Queue)
	return nil
}

// Move advances the underlying store's message move tasks. It first waits for any running [Store.Rewrite],
// so that it cannot move a message into a queue that is being reset.
func (s *Store) Move(ctx context.Context) (engine.SweepResult, error) {
	s.gate.enter()
	defer s.gate.leave()
	return s.Store.Move(ctx)
}

// Sweep runs the underlying store's cleanup, such as deleting expired messages. It first waits for any
// running [Store.Rewrite].
func (s *Store) Sweep(ctx context.Context) (engine.SweepResult, error) {
	s.gate.enter()
	defer s.gate.leave()
	return s.Store.Sweep(ctx)
}
