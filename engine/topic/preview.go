package topic

import (
	"context"
	"time"

	"queues/engine"
)

// The methods in this file are dry runs. They make the checks of the real calls, and store nothing.

// PreviewCreate returns the error of [Service.Create] for a topic that does not exist yet.
func (s *Service) PreviewCreate(ctx context.Context, who engine.Principal, name Name, d Definition) error {
	if err := s.AuthorizeCreate(ctx, who, name, d.Tags); err != nil {
		return err
	}

	_, err := s.newTopicQueue(ctx, name, d)
	return err
}

// PreviewUpdate returns the topic as [Grant.Update] would leave it.
func (g Grant) PreviewUpdate(ctx context.Context, change func(*Definition) error) (*Topic, error) {
	return g.service.tryUpdate(ctx, g.ID, change, func(_ context.Context, old, changed *Topic) (*Topic, error) {
		// In a real update, the engine makes this check.
		if err := g.service.engine.CheckSecurity(&old.queue.Settings, changed.queue); err != nil {
			return nil, err
		}
		return changed, nil
	})
}

// PreviewConfigure returns the subscription as [Grant.Configure] would leave it.
func (g Grant) PreviewConfigure(ctx context.Context, change func(*Subscription) error) (*Subscription, error) {
	t, err := g.PreviewUpdate(ctx, changing(g.Subscription.ID, g.authorizingTargets(ctx, change)))
	if err != nil {
		return nil, err
	}
	return t.subscription(g.Subscription.ID, time.Time{}), nil
}

// PreviewSubscribe returns the subscription that [Subscriber.Subscribe] would return, except for a new ID.
func (subscriber Subscriber) PreviewSubscribe(ctx context.Context, p SubscribeParams) (*Subscription, error) {
	wanted, _, _, err := subscriber.admit(ctx, p)
	if err != nil {
		return nil, err
	}

	now := subscriber.service.now()
	var id string
	t, err := subscriber.PreviewUpdate(ctx, func(d *Definition) (err error) {
		id, err = p.addTo(d, *wanted, newSecret(subscriber.ID, wanted.ID, now).token(now))
		return err
	})
	if err != nil {
		return nil, err
	}
	return t.subscription(id, time.Time{}), nil
}

// PreviewStopDeliveries returns the removed subscription whose backlog [Service.StopDeliveries] would end.
func (s *Service) PreviewStopDeliveries(ctx context.Context, who engine.Principal, topic Name, id string) (*Subscription, error) {
	_, sub, err := s.openRemoved(ctx, who, topic, id)
	return sub, err
}
