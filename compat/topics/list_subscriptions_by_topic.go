package topics

import (
	"context"

	"queues/compat"
	"queues/engine"
	"queues/protocol/sns"
)

// listSubscriptionsByTopic returns one page of a topic's subscriptions.
//
// https://docs.aws.amazon.com/sns/latest/api/API_ListSubscriptionsByTopic.html
func (s *Service) listSubscriptionsByTopic(ctx context.Context, c Caller, in *sns.ListSubscriptionsByTopicInput) (compat.Result, error) {
	t, err := s.open(ctx, c, engine.ActionListSubscriptions, in.TopicARN)
	if err != nil {
		return compat.Result{}, err
	}

	out := &sns.ListSubscriptionsByTopicOutput{}
	out.Subscriptions, out.NextToken, err = s.subscriptionPage(ctx, c, newPaginator("subscriptions", t.ARN), in.NextToken, t.Subscriptions())
	if err != nil {
		return compat.Result{}, err
	}

	return compat.Result{Output: out}, nil
}
