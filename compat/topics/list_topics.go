package topics

import (
	"context"

	"queues/compat"
	"queues/engine"
	"queues/protocol/sns"
)

// listTopics returns one page of the caller's topics, ordered by name.
//
// https://docs.aws.amazon.com/sns/latest/api/API_ListTopics.html
func (s *Service) listTopics(ctx context.Context, c Caller, in *sns.ListTopicsInput) (compat.Result, error) {
	list := newPaginator("topics", c.Account, c.Region)
	after, err := list.parseToken(in.NextToken)
	if err != nil {
		return compat.Result{}, err
	}

	page, more, err := s.topics.List(ctx, c.Who(), engine.Namespace{Account: c.Account, Region: c.Region}, after, pageSize)
	if err != nil {
		return compat.Result{}, err
	}

	out := &sns.ListTopicsOutput{Topics: make([]sns.Topic, len(page))}
	for i, t := range page {
		out.Topics[i].TopicARN = &t.ARN
	}
	if more {
		out.NextToken = list.token(page[len(page)-1].Name.Name)
	}
	return compat.Result{Output: out}, nil
}
