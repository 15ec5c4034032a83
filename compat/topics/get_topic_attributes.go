package topics

import (
	"context"
	"strconv"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
	"queues/protocol/sns"
)

// getTopicAttributes returns the attributes that every topic has, followed by the optional attributes that
// are set.
//
// https://docs.aws.amazon.com/sns/latest/api/API_GetTopicAttributes.html
func (s *Service) getTopicAttributes(ctx context.Context, c Caller, in *sns.GetTopicAttributesInput) (compat.Result, error) {
	t, err := s.open(ctx, c, engine.ActionInspect, in.TopicARN)
	if err != nil {
		return compat.Result{}, err
	}

	inState := map[topic.State]int{}
	for _, sub := range t.Subscriptions() {
		inState[sub.State]++
	}

	var list attributeList
	list.add(topic.Policy, policyOf(t.Name, t.Attributes))
	list.add("Owner", t.Name.Account)
	list.add("SubscriptionsPending", strconv.Itoa(inState[topic.Pending]))
	list.add("TopicArn", t.ARN)
	list.add("EffectiveDeliveryPolicy", t.Delivery.Effective())
	list.add("SubscriptionsConfirmed", strconv.Itoa(inState[topic.Confirmed]))
	list.add(attrDisplayName, t.Attributes[attrDisplayName])
	list.add("SubscriptionsDeleted", strconv.Itoa(t.Unsubscribed+inState[topic.Deleted]))

	if t.Name.FIFO() {
		list.add(attrFIFOTopic, "true")
		list.add(topic.ContentBasedDeduplication, flagOf(t.Attributes, topic.ContentBasedDeduplication))
	}
	list.addOthers(t.Attributes)

	return compat.Result{Output: &sns.GetTopicAttributesOutput{Attributes: list}}, nil
}
