package topics

import (
	"context"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
	"queues/protocol/sns"
)

// untagResource removes tags from a topic. It ignores keys that the topic lacks.
//
// https://docs.aws.amazon.com/sns/latest/api/API_UntagResource.html
func (s *Service) untagResource(ctx context.Context, c Caller, in *sns.UntagResourceInput) (compat.Result, error) {
	if in.TagKeys == nil {
		return compat.Result{}, sns.Missing("tagKeys")
	}

	t, err := s.openResource(ctx, c, engine.Access{Action: engine.ActionUntag, TagKeys: in.TagKeys}, in.ResourceARN)
	if err != nil {
		return compat.Result{}, err
	}

	err = t.Update(ctx, func(d *topic.Definition) error {
		for _, key := range in.TagKeys {
			delete(d.Tags, key)
		}
		return nil
	})
	return compat.Result{Output: &sns.UntagResourceOutput{}}, asResourceError(err)
}
