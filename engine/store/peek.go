package store

import (
	"context"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// inView returns what look finds in a snapshot of a queue.
func inView[T any](ctx context.Context, s *Store, id engine.QueueID, p Purpose, look func(rules.View) (T, error)) (T, error) {
	return onQueue(ctx, s, id, func(e *Entry, found *T) error {
		return s.driver.View(ctx, p, func(r Reader) error {
			q, err := readQueue(s, r, e.Number)
			if err != nil {
				return err
			}
			return rules.Run(func() (err error) {
				*found, err = look(rules.NewView(q, s.noteDamage(e)))
				return err
			})
		})
	})
}

// readQueue begins a snapshot, and returns a queue in it.
func readQueue(s *Store, r Reader, number rules.Number) (*rules.Queue, error) {
	states, err := r.States([]rules.Number{number})
	if err != nil {
		return nil, err
	}
	stored := QueueState{Number: number}
	if len(states) > 0 {
		stored = states[0]
	}
	e, err := s.registry.current(r, stored)
	switch {
	case err != nil:
		return nil, err
	case e == nil:
		return nil, ErrQueueNotFound
	case stored.Damaged:
		return nil, errDamagedState
	}
	moment := s.driver.Now()
	q := rules.New(e.Queue, number, *stored.State)
	q.Begin(&rules.Tx{Reader: r, Now: moment.Now, MayExpire: moment.MayExpire})
	return q, nil
}

// Peek returns one page of a queue's messages.
func (s *Store) Peek(ctx context.Context, p engine.PeekParams) (engine.PeekResult, error) {
	return inView(ctx, s, p.Queue, ForInspection, func(v rules.View) (engine.PeekResult, error) { return v.Peek(p), nil })
}

// Standing reports what delays a message's next receive.
func (s *Store) Standing(ctx context.Context, queue engine.QueueID, sequence uint64) (engine.Standing, error) {
	return inView(ctx, s, queue, ForInspection, func(v rules.View) (engine.Standing, error) { return v.Standing(sequence) })
}

// BlockedGroups returns groups whose first message keeps coming back.
func (s *Store) BlockedGroups(ctx context.Context, queue engine.QueueID, limit int) ([]engine.BlockedGroup, error) {
	return inView(ctx, s, queue, ForInspection, func(v rules.View) ([]engine.BlockedGroup, error) { return v.BlockedGroups(limit), nil })
}

// Received returns the message of a delivery.
func (s *Store) Received(ctx context.Context, queue engine.QueueID, ref engine.Ref) (engine.Message, error) {
	return inView(ctx, s, queue, ForOther, func(v rules.View) (engine.Message, error) { return v.Received(ref) })
}
