package topics

import (
	"context"
	"maps"
	"slices"

	"queues/engine"
	"queues/engine/topic"
	"queues/protocol/sns"
)

// Update combines SetTopicAttributes, TagResource and UntagResource in one change. It lets
// other APIs apply SNS's rules.
type Update struct {
	// Attributes are interpreted as in SetTopicAttributes, except that an empty Policy restores the
	// default.
	Attributes map[string]string
	Tags       map[string]string
	Untag      []string
	// Precondition sees the stored topic, and refuses the update by returning an error. It runs when the update is
	// planned, and again as part of the commit.
	Precondition func(*topic.Definition) error
}

// UpdatePlan is an [Update] that has been authorized and validated.
type UpdatePlan struct {
	Before *topic.Topic
	After  *topic.Topic
	// Apply updates the topic atomically. It fails if the topic has been recreated.
	Apply func(context.Context) error
}

// PlanUpdate authorizes and validates every part of u, and changes nothing. An error is either an engine
// error or a wire error.
func (s *Service) PlanUpdate(ctx context.Context, c Caller, name topic.Name, u Update) (*UpdatePlan, error) {
	t, err := s.openToUpdate(ctx, c, name, u)
	if err != nil {
		return nil, err
	}

	for i, key := range slices.Sorted(maps.Keys(u.Tags)) {
		if err := checkTag(i+1, sns.Tag{Key: &key, Value: new(u.Tags[key])}); err != nil {
			return nil, err
		}
	}

	change := func(d *topic.Definition) error {
		if err := u.Precondition(d); err != nil {
			return err
		}

		a := attributeChange{
			Options:     s.options,
			topic:       name,
			attributes:  d.Attributes,
			roleAccount: name.Account,
		}
		err := setAll(u.Attributes, func(attribute, value string) error {
			if value == "" && attribute == topic.Policy {
				value = defaultPolicy(name)
			}
			return a.setTopicAttribute(attribute, value)
		})
		if err != nil {
			return err
		}

		maps.Copy(d.Tags, u.Tags)
		for _, key := range u.Untag {
			delete(d.Tags, key)
		}
		return checkTagCount(d.Tags)
	}

	after, err := t.PreviewUpdate(ctx, change)
	if err != nil {
		return nil, err
	}

	apply := func(ctx context.Context) error { return t.Update(ctx, change) }
	return &UpdatePlan{Before: t.Topic, After: after, Apply: apply}, nil
}

// openToUpdate looks up a topic and authorizes every action that u requires. If u sets attributes, it
// returns the grant for ActionConfigure, because only that grant propagates a new encryption key to the
// queues that hold the topic's undelivered messages.
func (s *Service) openToUpdate(ctx context.Context, c Caller, name topic.Name, u Update) (g topic.Grant, err error) {
	var needs []engine.Access
	if len(u.Tags) > 0 {
		needs = append(needs, engine.Access{Action: engine.ActionTag, Tags: u.Tags})
	}
	if len(u.Untag) > 0 {
		needs = append(needs, engine.Access{Action: engine.ActionUntag, TagKeys: u.Untag})
	}
	if len(u.Attributes) > 0 || len(needs) == 0 {
		needs = append(needs, engine.Access{Action: engine.ActionConfigure})
	}

	for _, a := range needs {
		a.Who = c.Who()
		a.Name = engine.QueueName(name)
		g, err = s.topics.OpenWith(ctx, a)
		if err != nil {
			return topic.Grant{}, err
		}
	}
	return g, nil
}
