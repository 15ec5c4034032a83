package topics

import (
	"cmp"
	"context"
	"maps"
	"strconv"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
	"queues/engine/topic/filterpolicy"
	"queues/protocol/sns"
)

// getSubscriptionAttributes returns the attributes that every subscription has, followed by the optional
// attributes that are set.
//
// https://docs.aws.amazon.com/sns/latest/api/API_GetSubscriptionAttributes.html
func (s *Service) getSubscriptionAttributes(ctx context.Context, c Caller, in *sns.GetSubscriptionAttributesInput) (compat.Result, error) {
	t, err := s.openSubscription(ctx, c, engine.ActionInspectSubscription, in.SubscriptionARN)
	if err != nil {
		return compat.Result{}, err
	}
	sub := t.Subscription
	endpoint, err := s.topics.VisibleEndpoint(ctx, c.Who(), sub)
	if err != nil {
		return compat.Result{}, err
	}

	var list attributeList
	list.add("SubscriptionPrincipal", sub.Principal)
	list.add("Owner", sub.Owner)
	list.add(topic.RawMessageDelivery, flagOf(sub.Attributes, topic.RawMessageDelivery))
	list.add("TopicArn", t.ARN)
	list.add("Endpoint", endpoint)
	list.add("Protocol", string(sub.Protocol))
	list.add("PendingConfirmation", strconv.FormatBool(sub.State == topic.Pending))
	list.add("ConfirmationWasAuthenticated", strconv.FormatBool(sub.Authenticated))
	list.add("SubscriptionArn", sub.ARN)
	if sub.Protocol.IsHTTP() {
		list.add("EffectiveDeliveryPolicy", sub.Delivery.String())
	}

	// FilterPolicyScope is reported if and only if there is a filter policy.
	others := maps.Clone(sub.Attributes)
	delete(others, topic.FilterPolicyScope)
	if others[topic.FilterPolicy] != "" {
		others[topic.FilterPolicyScope] = cmp.Or(sub.Attributes[topic.FilterPolicyScope], string(filterpolicy.MessageAttributes))
	}
	list.addOthers(others)

	return compat.Result{Output: &sns.GetSubscriptionAttributesOutput{Attributes: list}}, nil
}
