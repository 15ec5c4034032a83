package topics

import (
	"context"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
	"queues/protocol/sns"
)

// setTopicAttributes sets one attribute of a topic. An absent value is treated as empty.
//
// https://docs.aws.amazon.com/sns/latest/api/API_SetTopicAttributes.html
func (s *Service) setTopicAttributes(ctx context.Context, c Caller, in *sns.SetTopicAttributesInput) (compat.Result, error) {
	if in.AttributeName == nil {
		return compat.Result{}, sns.Missing("attributeName")
	}

	t, err := s.open(ctx, c, engine.ActionConfigure, in.TopicARN)
	if err != nil {
		return compat.Result{}, err
	}

	a := attributeChange{Options: s.options, topic: t.Name, roleAccount: c.roleAccount()}
	err = t.Update(ctx, func(d *topic.Definition) error {
		a.attributes = d.Attributes
		return a.setTopicAttribute(*in.AttributeName, deref(in.AttributeValue))
	})
	return compat.Result{Warning: a.warning}, rejectionToWireError("", err)
}
