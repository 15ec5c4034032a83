package topics

import (
	"cmp"
	"context"
	"slices"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
	"queues/protocol/sns"
)

// listSubscriptions returns one page of the subscriptions that the caller's account owns.
//
// https://docs.aws.amazon.com/sns/latest/api/API_ListSubscriptions.html
func (s *Service) listSubscriptions(ctx context.Context, c Caller, in *sns.ListSubscriptionsInput) (compat.Result, error) {
	all, err := s.topics.OwnSubscriptions(ctx, c.Who(), engine.Namespace{Account: c.Account, Region: c.Region})
	if err != nil {
		return compat.Result{}, err
	}

	out := &sns.ListSubscriptionsOutput{}
	out.Subscriptions, out.NextToken, err = s.subscriptionPage(ctx, c, newPaginator("subscriptions", c.Account, c.Region), in.NextToken, all)
	if err != nil {
		return compat.Result{}, err
	}

	return compat.Result{Output: out}, nil
}

// arnPlaceholders holds the placeholders that lists return instead of the ARN of an unconfirmed subscription.
var arnPlaceholders = map[topic.State]string{topic.Pending: "PendingConfirmation", topic.Deleted: "Deleted"}

// subscriptionPage returns the page of subscriptions that follows token, and the token for the next page
// if there is one. all must be sorted by ARN.
func (s *Service) subscriptionPage(ctx context.Context, c Caller, list paginator, token *string, all []*topic.Subscription) (_ []sns.Subscription, next *string, _ error) {
	after, err := list.parseToken(token)
	if err != nil {
		return nil, nil, err
	}

	all = slices.DeleteFunc(all, func(sub *topic.Subscription) bool { return sub.ARN <= after })
	if len(all) > pageSize {
		all = all[:pageSize]
		next = list.token(all[pageSize-1].ARN)
	}

	page := make([]sns.Subscription, len(all))
	for i, sub := range all {
		endpoint, err := s.topics.VisibleEndpoint(ctx, c.Who(), sub)
		if err != nil {
			return nil, nil, err
		}
		page[i] = sns.Subscription{
			SubscriptionARN: new(cmp.Or(arnPlaceholders[sub.State], sub.ARN)),
			Owner:           &sub.Owner,
			Protocol:        new(string(sub.Protocol)),
			Endpoint:        &endpoint,
			TopicARN:        new(sub.Topic.ARN()),
		}
	}
	return page, next, nil
}
