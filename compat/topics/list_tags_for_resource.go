package topics

import (
	"context"

	"queues/compat"
	"queues/engine"
	"queues/protocol/sns"
)

// listTagsForResource returns a topic's tags.
//
// https://docs.aws.amazon.com/sns/latest/api/API_ListTagsForResource.html
func (s *Service) listTagsForResource(ctx context.Context, c Caller, in *sns.ListTagsForResourceInput) (compat.Result, error) {
	t, err := s.openResource(ctx, c, engine.Access{Action: engine.ActionListTags}, in.ResourceARN)
	if err != nil {
		return compat.Result{}, err
	}
	out := &sns.ListTagsForResourceOutput{Tags: []sns.Tag{}}
	for _, key := range t.TagKeys() {
		out.Tags = append(out.Tags, sns.Tag{Key: &key, Value: new(t.Tags[key])})
	}
	return compat.Result{Output: out}, nil
}
