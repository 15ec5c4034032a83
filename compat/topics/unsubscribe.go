package topics

import (
	"context"
	"errors"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
	"queues/protocol/sns"
)

// unsubscribe deletes a subscription, and also succeeds if the subscription does not exist. An unsigned
// request is treated as a visit to the UnsubscribeURL of a message.
//
// https://docs.aws.amazon.com/sns/latest/api/API_Unsubscribe.html
func (s *Service) unsubscribe(ctx context.Context, c Caller, in *sns.UnsubscribeInput) (compat.Result, error) {
	name, id, err := c.parseSubscriptionARN(in.SubscriptionARN)
	if engine.HasCode(err, engine.TopicSubscriptionNotFound) {
		return compat.Result{NoEffect: c.Unsigned}, nil
	}
	if err != nil {
		return compat.Result{}, err
	}

	if c.Unsigned {
		err = s.topics.UnsubscribeByLink(ctx, name, id, deref(in.Token))
	} else {
		err = s.unsubscribeSigned(ctx, c, name, id)
	}
	switch {
	case engine.HasCode(err, engine.TopicSubscriptionNotFound):
		return compat.Result{NoEffect: c.Unsigned}, nil
	case errors.Is(err, topic.ErrAuthenticated):
		return compat.Result{}, sns.AuthorizationError.New("This subscription may only be deleted by an authorized user.")
	}
	return compat.Result{}, err
}

func (s *Service) unsubscribeSigned(ctx context.Context, c Caller, name topic.Name, id string) error {
	t, err := s.topics.OpenSubscription(ctx, c.Who(), engine.ActionUnsubscribe, name, id)
	if err != nil {
		return err
	}
	if t.Subscription.State == topic.Pending {
		return topic.ErrPending
	}
	return t.Unsubscribe(ctx)
}
