package topics

import (
	"context"
	"maps"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
	"queues/protocol/sns"
)

// tagResource adds tags to a topic, or replaces their values.
//
// https://docs.aws.amazon.com/sns/latest/api/API_TagResource.html
func (s *Service) tagResource(ctx context.Context, c Caller, in *sns.TagResourceInput) (compat.Result, error) {
	if in.Tags == nil {
		return compat.Result{}, sns.Missing("tags")
	}

	tags, err := readTags(in.Tags)
	if err != nil {
		return compat.Result{}, err
	}

	t, err := s.openResource(ctx, c, engine.Access{Action: engine.ActionTag, Tags: tags}, in.ResourceARN)
	if err != nil {
		return compat.Result{}, err
	}

	err = t.Update(ctx, func(d *topic.Definition) error {
		maps.Copy(d.Tags, tags)
		d.TagOrder = append(d.TagOrder, c.tagOrder(in.Tags)...)
		return checkTagCount(d.Tags)
	})
	return compat.Result{Output: &sns.TagResourceOutput{}}, asResourceError(err)
}
