package subscription

import (
	"context"

	"queues/engine"
)

// Plan is a change of a push subscription that has been authorized and validated, but not stored.
type Plan struct {
	Queue *engine.Queue
	// Before and After have no secrets: see [Hidden]. Each is nil if there is no subscription.
	Before *Subscription
	After  *Subscription
	// Apply stores the change. It returns SubscriptionNotFound if the subscription has been replaced since the plan.
	Apply func(context.Context) (View, error)
}

// Edit is a change of an existing subscription.
type Edit struct {
	Change
	// RotatesSecret adds a new signing secret as [Service.RotateSecret] does, with [DefaultOverlap].
	RotatesSecret bool
	// Precondition, unless nil, sees the stored subscription without its secrets, and refuses the edit by
	// returning an error. It runs when the edit is planned, and again as part of the commit.
	Precondition func(*Subscription) error
}

// PlanCreate is the dry run of [Service.Create].
func (s *Service) PlanCreate(ctx context.Context, who engine.Principal, name engine.QueueName, c Change) (*Plan, error) {
	q, err := s.open(ctx, who, name, subscribeActions()...)
	if err != nil {
		return nil, err
	}

	stored, err := subscriptions.Get(ctx, s.engine, q.ID.String())
	if err != nil {
		return nil, err
	}

	create := s.creating(ctx, who, c)
	after, err := create(stored.forQueue(q))
	if err != nil {
		return nil, err
	}
	if err := s.options.Consumers.CheckRoom(); err != nil {
		return nil, err
	}

	apply := func(ctx context.Context) (View, error) { return s.store(ctx, q, create) }
	return &Plan{Queue: q, After: after.redacted(), Apply: apply}, nil
}

// PlanEdit is the dry run of [Service.Update] and [Service.RotateSecret] in one commit.
func (s *Service) PlanEdit(ctx context.Context, who engine.Principal, name engine.QueueName, edit Edit) (*Plan, error) {
	found, err := s.find(ctx, who, name, subscribeActions()...)
	if err != nil {
		return nil, err
	}

	change := func(e entry) (_ Subscription, err error) {
		if e.ID != found.ID {
			return Subscription{}, errNotFound()
		}
		if edit.Precondition != nil && !e.unreadable {
			if err := edit.Precondition(e.redacted()); err != nil {
				return Subscription{}, err
			}
		}

		e.Subscription, err = s.updating(ctx, who, edit.Change)(e)
		if err != nil {
			return Subscription{}, err
		}
		if edit.RotatesSecret {
			return s.rotating(DefaultOverlap)(e)
		}
		return e.Subscription, nil
	}

	after, err := change(found)
	if err != nil {
		return nil, err
	}

	apply := func(ctx context.Context) (View, error) { return s.store(ctx, found.queue, change) }
	return &Plan{Queue: found.queue, Before: found.redacted(), After: after.redacted(), Apply: apply}, nil
}

// PlanDelete is the dry run of [Service.Delete]. Applying it returns an empty view.
func (s *Service) PlanDelete(ctx context.Context, who engine.Principal, name engine.QueueName) (*Plan, error) {
	found, err := s.find(ctx, who, name, engine.ActionConfigure)
	if err != nil {
		return nil, err
	}

	apply := func(ctx context.Context) (View, error) {
		_, err := s.update(ctx, found.queue, func(e entry) (*entry, error) {
			if e.version == 0 || e.ID != found.ID {
				return nil, errNotFound()
			}
			return nil, nil
		})
		return View{}, err
	}
	return &Plan{Queue: found.queue, Before: found.redacted(), Apply: apply}, nil
}
