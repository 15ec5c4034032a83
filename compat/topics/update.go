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
}

// Update authorizes every part of u and applies it to a topic atomically. An error is either an engine
// error or a wire error.
func (s *Service) Update(ctx context.Context, c Caller, name topic.Name, u Update) error {
	t, err := s.openToUpdate(ctx, c, name, u)
	if err != nil {
		return err
	}

	for i, key := range slices.Sorted(maps.Keys(u.Tags)) {
		if err := checkTag(i+1, sns.Tag{Key: &key, Value: new(u.Tags[key])}); err != nil {
			return err
		}
	}

	return t.Update(ctx, func(d *topic.Definition) error {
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
	})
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

// UpdateSubscription is SetSubscriptionAttributes for several attributes in one commit. An empty
// value removes an attribute.
func (s *Service) UpdateSubscription(ctx context.Context, c Caller, name topic.Name, id string, changes map[string]string) error {
	t, err := s.topics.OpenSubscription(ctx, c.Who(), engine.ActionConfigureSubscription, name, id)
	if err != nil {
		return err
	}

	return t.Configure(ctx, func(sub *topic.Subscription) error {
		// Set all attributes again, so that a new filter is validated against the new scope.
		wanted := maps.Clone(sub.Attributes)
		maps.Copy(wanted, changes)
		maps.DeleteFunc(wanted, func(_, value string) bool { return value == "" })
		clear(sub.Attributes)

		a := subscriptionChange{protocol: sub.Protocol, endpoint: sub.Endpoint, owner: sub.Owner}
		a.attributeChange = attributeChange{Options: s.options, topic: name, attributes: sub.Attributes}
		return a.setAll(wanted)
	})
}
