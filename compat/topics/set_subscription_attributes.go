package topics

import (
	"context"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
	"queues/protocol/sns"
)

// setSubscriptionAttributes sets one attribute of a subscription. The change takes effect immediately.
//
// https://docs.aws.amazon.com/sns/latest/api/API_SetSubscriptionAttributes.html
func (s *Service) setSubscriptionAttributes(ctx context.Context, c Caller, in *sns.SetSubscriptionAttributesInput) (compat.Result, error) {
	if in.AttributeName == nil {
		return compat.Result{}, sns.Missing("attributeName")
	}

	t, err := s.openSubscription(ctx, c, engine.ActionConfigureSubscription, in.SubscriptionARN)
	if err != nil {
		return compat.Result{}, err
	}

	a := subscriptionChange{protocol: t.Subscription.Protocol, endpoint: t.Subscription.Endpoint, owner: t.Subscription.Owner}
	err = t.Configure(ctx, func(sub *topic.Subscription) error {
		a.attributeChange = attributeChange{Options: s.options, topic: t.Name, attributes: sub.Attributes}
		if *in.AttributeName == topic.RedrivePolicy && in.AttributeValue == nil { // an empty value is rejected instead
			delete(sub.Attributes, topic.RedrivePolicy)
			return nil
		}
		return a.set(*in.AttributeName, deref(in.AttributeValue))
	})
	return compat.Result{Warning: a.warning}, rejectionToWireError("", err)
}
