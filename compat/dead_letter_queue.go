package compat

import (
	"context"
	"errors"
	"fmt"

	"queues/engine"
)

// MissingTarget reports whether the dead-letter queue of source does not exist. In that case it also checks that
// [Service.WithTarget] could create it.
func (s *Service) MissingTarget(ctx context.Context, c Caller, source, target engine.QueueName) (bool, error) {
	if target == source {
		return false, nil
	}

	_, err := s.engine.LookupName(ctx, target)
	if !engine.HasCode(err, engine.QueueNotFound) {
		return false, err
	}

	if err := s.engine.AuthorizeDeadLetterQueue(ctx, c.Who(), source, target); err != nil {
		return false, err
	}
	if DefaultQueue(target).Kind != DefaultQueue(source).Kind {
		return false, &engine.Error{Code: engine.TargetKindMismatch, Text: "the dead-letter queue must have the same type (standard or FIFO) as its source"}
	}

	params, err := newTarget(target, "")
	if err != nil {
		return false, err
	}
	existing, err := s.engine.CheckCreateQueue(ctx, c.Who(), params)
	return err == nil && existing == nil, err
}

// WithTarget creates a dead-letter queue, unless it exists, and then calls change, which creates or updates its source.
// If change fails, the new dead-letter queue is deleted again. Its policy may be empty.
func (s *Service) WithTarget(ctx context.Context, c Caller, target engine.QueueName, policy string, change func() error) error {
	params, err := newTarget(target, policy)
	if err != nil {
		return err
	}

	made, err := s.engine.CreateQueue(ctx, c.Who(), params)
	if err != nil {
		return &TargetError{Target: target.Name, Err: err}
	}

	err = change()
	if err != nil && made.Created {
		return errors.Join(err, s.engine.UndoCreation(ctx, made.Queue))
	}
	return err
}

// newTarget describes a new dead-letter queue. It has the longest retention period, because a dead letter keeps its age.
func newTarget(name engine.QueueName, policy string) (engine.CreateQueueParams, error) {
	u := Update{Values: Values{RetentionSeconds: new(int(RangeRetention.Max))}, InitialPolicy: policy}
	params, err := u.creationOf(name)
	if err != nil {
		return engine.CreateQueueParams{}, &TargetError{Target: name.Name, Err: err}
	}
	return params, nil
}

// TargetError says that a dead-letter queue cannot be created. Err alone would seem to be about its source.
type TargetError struct {
	Target string
	Err    error
}

func (e *TargetError) Error() string {
	return fmt.Sprintf("cannot create the dead-letter queue %.100s: %v", e.Target, e.Err)
}

func (e *TargetError) Unwrap() error { return e.Err }
