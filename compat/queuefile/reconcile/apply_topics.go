package reconcile

import (
	"context"
	"maps"

	"queues/compat/queuefile"
	"queues/engine"
	"queues/engine/arn"
	"queues/engine/auth"
	"queues/engine/topic"
)

// authorizeTopics checks every permission on topics before the first write.
func (p *topicPlanner) authorizeTopics(ctx context.Context) error {
	for _, t := range p.topicSteps {
		for _, a := range p.accessesOf(t) {
			if err := p.allowedOnTopic(ctx, a, a.Action); err != nil {
				return err
			}
		}
		for _, s := range t.subscribers {
			if err := p.authorizeSubscriber(ctx, s); err != nil {
				return err
			}
		}
	}
	if !p.request.Prune {
		return nil
	}
	for _, d := range p.droppedParts {
		if _, err := p.openToDelete(ctx, d); ignoreGone(err) != nil {
			return err
		}
	}
	return nil
}

// accessesOf returns all that a step does to its topic.
func (p *topicPlanner) accessesOf(t *topicStep) []engine.Access {
	a := p.accessTo(t.Name)
	if t.creates() {
		a.Action = engine.ActionCreate
		a.Tags = t.tags
		return []engine.Access{a}
	}
	if t.record == nil {
		return p.updatesOf(t)
	}
	a.Action = engine.ActionConfigure
	return append(p.updatesOf(t), a)
}

// updatesOf returns the changes of a topic that exists.
func (p *topicPlanner) updatesOf(t *topicStep) (all []engine.Access) {
	who := p.as(t.Name.Account)
	if len(t.attributes) > 0 {
		all = append(all, engine.Access{Who: who, Name: t.subject.name, Action: engine.ActionConfigure})
	}
	if len(t.untag) > 0 {
		all = append(all, engine.Access{Who: who, Name: t.subject.name, Action: engine.ActionUntag, TagKeys: t.untag})
	}
	if len(t.tags) > 0 {
		all = append(all, engine.Access{Who: who, Name: t.subject.name, Action: engine.ActionTag, Tags: t.tags})
	}
	return all
}

func (p *topicPlanner) authorizeSubscriber(ctx context.Context, s *subscriberStep) error {
	if s.subscribes {
		if _, err := p.openToSubscribe(ctx, s); ignoreGone(err) != nil {
			return err
		}
	}
	if s.existing != nil && (s.configures || s.record != nil) {
		if _, err := p.openSubscription(ctx, engine.ActionConfigureSubscription, s.existing); ignoreGone(err) != nil {
			return err
		}
	}
	before := s.existing
	if s.subscribes {
		before = nil
	}
	after := &topic.Subscription{Topic: s.wanted.Topic, Protocol: s.wanted.Protocol, Endpoint: s.wanted.Endpoint, Attributes: s.wanted.Attributes}
	return p.Topics.AuthorizeTargets(ctx, p.as(s.wanted.Owner), before, after)
}

func (p *topicPlanner) openToSubscribe(ctx context.Context, s *subscriberStep) (topic.Subscriber, error) {
	return p.Topics.OpenToSubscribe(ctx, p.as(s.wanted.Owner), s.wanted.Topic, s.wanted.Protocol, s.wanted.Endpoint)
}

// ignoreGone returns nil if a topic or its subscription does not exist.
func ignoreGone(err error) error {
	return ignoreCode(ignoreCode(err, engine.TopicNotFound), engine.TopicSubscriptionNotFound)
}

// applyTopics comes after the queues are made and before any is deleted, so that no copy lacks its queue.
func (p *topicPlanner) applyTopics(ctx context.Context) error {
	for _, t := range p.topicSteps {
		if err := p.putTopic(ctx, t); err != nil {
			return &PartlyAppliedError{Subject: t.subject.label, Err: err}
		}
		for _, s := range t.subscribers {
			if err := p.putSubscriber(ctx, s); err != nil {
				return &PartlyAppliedError{Subject: s.subject.label, Err: err}
			}
		}
	}
	for _, d := range p.droppedParts {
		if err := p.dropPart(ctx, d); err != nil {
			return &PartlyAppliedError{Subject: d.label, Err: err}
		}
	}
	return nil
}

func (p *topicPlanner) putTopic(ctx context.Context, t *topicStep) error {
	created := false
	if t.creates() {
		made, isNew, err := p.Topics.Create(ctx, p.as(t.Name.Account), t.Name, t.after)
		if err != nil {
			return err
		}
		t.subject.id = made.ID.String()
		created = isNew // or another caller was first, perhaps with other settings
	}
	if !created {
		if err := p.updateTopic(ctx, t); err != nil {
			return err
		}
	}
	if t.record == nil {
		return nil
	}
	return p.write(ctx, t.subject.id, t.record)
}

// updateTopic makes one change for each permission that it takes.
func (p *topicPlanner) updateTopic(ctx context.Context, t *topicStep) error {
	for _, a := range p.updatesOf(t) {
		g, err := p.Topics.OpenWith(ctx, a)
		if err != nil {
			return err
		}
		err = g.Update(ctx, func(d *topic.Definition) error {
			if a.Action == engine.ActionConfigure {
				maps.Copy(d.Attributes, t.attributes)
				maps.DeleteFunc(d.Attributes, func(_, value string) bool { return value == "" })
			}
			for _, key := range a.TagKeys {
				delete(d.Tags, key)
			}
			maps.Copy(d.Tags, a.Tags)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *topicPlanner) putSubscriber(ctx context.Context, s *subscriberStep) error {
	sub := s.existing
	if s.subscribes {
		g, err := p.openToSubscribe(ctx, s)
		if err != nil {
			return err
		}
		// Another node may have applied the file since the plan. Asking again would send a URL a second confirmation.
		sub = g.SubscriptionOf(s.wanted.Owner, s.wanted.Protocol, s.wanted.Endpoint)
		if sub == nil || s.existing != nil {
			sub, err = g.Subscribe(ctx, topic.SubscribeParams{Attributes: s.wanted.Attributes, Principal: p.principalARN(s.wanted.Owner)})
		}
		if err != nil {
			return err
		}
	}
	if err := p.configureSubscription(ctx, sub, s.wanted.Attributes); err != nil || s.record == nil {
		return err
	}
	return p.write(ctx, sub.ID, s.record)
}

// principalARN returns the SubscriptionPrincipal of a new subscription.
func (p *topicPlanner) principalARN(account string) string {
	if id, ok := p.caller.Who.Identity.(*auth.Identity); ok {
		return id.Who.ARN
	}
	return arn.Root(account).String()
}

// configureSubscription sets all attributes that a file owns in one change, if any differs.
func (p *topicPlanner) configureSubscription(ctx context.Context, sub *topic.Subscription, attributes map[string]string) error {
	owned := queuefile.SubscriberAttributes()
	if differences(owned, topicSettings(sub.Attributes, nil), topicSettings(attributes, nil)) == nil {
		return nil
	}
	g, err := p.openSubscription(ctx, engine.ActionConfigureSubscription, sub)
	if err != nil {
		return err
	}
	return g.Configure(ctx, func(sub *topic.Subscription) error {
		for _, name := range owned {
			delete(sub.Attributes, name)
		}
		maps.Copy(sub.Attributes, attributes)
		return nil
	})
}
