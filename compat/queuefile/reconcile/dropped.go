package reconcile

import (
	"context"
	"fmt"
	"strings"

	"queues/compat/queuefile"
	"queues/engine"
	"queues/engine/topic"
)

// findQueue looks up the queue of an ownership record, and returns it as a candidate for deletion. It
// returns nil if the queue has been deleted or recreated since the record was written.
func (p *planner) findQueue(ctx context.Context, r record) (*droppedResource, error) {
	q, err := p.Engine.LookupName(ctx, r.Queue)
	if err != nil {
		return nil, ignoreCode(err, engine.QueueNotFound)
	}
	if q.ID.String() != r.key {
		return nil, nil
	}

	push, err := p.readableSubscription(ctx, q)
	if err != nil {
		return nil, err
	}

	res := p.queueResource(ctx, q.Name, q)
	return &droppedResource{
		resource:    res,
		queue:       &queueStep{Entry: queuefile.Entry{Name: q.Name, Queue: &queuefile.Queue{}}, resource: res, before: q, after: q},
		grants:      settingsOf(q, push).only(grantKeys),
		unreadable:  !p.Engine.May(ctx, p.caller.Who, engine.ActionInspect, q),
		planRemoval: func(ctx context.Context) error { return p.planQueueRemoval(ctx, res, q) },
		messages: func(ctx context.Context) (int64, error) {
			n, err := p.messages(ctx, q)
			return n, ignoreCode(err, engine.QueueNotFound)
		},
		remove: func(ctx context.Context) error {
			g, err := p.open(ctx, engine.ActionDelete, q)
			if err != nil {
				return ignoreCode(err, engine.QueueNotFound)
			}
			return ignoreCode(g.Delete(ctx), engine.QueueNotFound)
		},
	}, nil
}

func (p *planner) planQueueRemoval(ctx context.Context, r *resource, q *engine.Queue) error {
	p.addPermissionCheck(func(ctx context.Context) error {
		return p.checkQueueAccess(ctx, engine.Access{Who: p.caller.Who, Name: q.Name}, engine.ActionDelete)
	})

	if _, err := p.open(ctx, engine.ActionListSources, q); err != nil {
		return err
	}
	if err := p.addRedriveReferences(ctx, q.Name.Namespace); err != nil {
		return err
	}

	return p.planDroppedUpstream(ctx, r, q)
}

// findTopicOrSubscriber looks up the topic or subscription of an ownership record, and returns it as a
// candidate for deletion, or nil if it no longer exists. If the topic is corrupt, the result is marked
// unreadable.
func (p *planner) findTopicOrSubscriber(ctx context.Context, r record) (*droppedResource, error) {
	t, err := p.lookupTopic(ctx, topic.Name(r.Queue))
	if err != nil {
		return nil, err
	}

	switch {
	case t.Topic == nil:
		return nil, nil
	case t.Corrupt(): // its subscriptions are unknown
		return &droppedResource{unreadable: true}, nil
	case t.ID.String() == r.key:
		return p.droppedTopic(ctx, t), nil
	}

	sub := t.SubscriptionByID(r.key)
	if sub == nil {
		return nil, nil
	}
	return p.droppedSubscriber(ctx, t.Topic, sub)
}

func (p *planner) droppedTopic(ctx context.Context, t topic.Grant) *droppedResource {
	res := p.topicResource(ctx, t.Name, t.Topic)
	return &droppedResource{
		resource: res,
		topic: &topicStep{
			TopicEntry: queuefile.TopicEntry{Name: t.Name, Topic: &queuefile.Topic{}},
			resource:   res,
			after:      topic.Definition{Attributes: t.Attributes},
		},
		grants:      topicSettings(t.Attributes, nil).only(grantKeys),
		unreadable:  !p.Topics.May(ctx, p.caller.Who, engine.ActionInspect, t.Topic),
		planRemoval: func(ctx context.Context) error { return p.planTopicRemoval(ctx, t) },
		remove: func(ctx context.Context) error {
			g, err := p.Topics.Open(ctx, p.principalIn(t.Name.Account), engine.ActionDelete, t.Name)
			if err != nil {
				return ignoreTopicNotFound(err)
			}
			if g.ID != t.ID { // a topic that was created again since the plan stays
				return nil
			}
			return ignoreTopicNotFound(g.Delete(ctx))
		},
	}
}

func (p *planner) planTopicRemoval(ctx context.Context, t topic.Grant) error {
	p.addPermissionCheck(func(ctx context.Context) error {
		return p.checkTopicAccess(ctx, p.accessTo(t.Name), engine.ActionDelete)
	})
	for _, sub := range t.Subscriptions() {
		if sub.State != topic.Deleted {
			reason := fmt.Sprintf("its subscriber %s is not owned by this file alone: %s", p.subscriberName(sub.Protocol, sub.Endpoint), p.unsubscribeAdvice(sub))
			p.addStoredReferences(reference{from: subscriberKey(t.Name, sub.ID), to: topicKey(t.Name), reason: reason})
		}
	}
	return p.checkTopicAccess(ctx, p.accessTo(t.Name), engine.ActionListSubscriptions)
}

// unsubscribeAdvice returns the part of an error message that tells the user how to remove a subscription
// that blocks a deletion. It names any other configuration files that declare the subscription.
func (p *planner) unsubscribeAdvice(sub *topic.Subscription) string {
	if k, ok := p.lacksConsent(sub.ID); ok {
		return "if it was this file's, first run " + revokeCommand(k.Unowned)
	}

	var others []string
	for _, d := range p.records[sub.ID].Access {
		if !p.hasOwner(d.origin) {
			others = append(others, d.Owner)
		}
	}
	if len(others) == 0 {
		return "unsubscribe it first"
	}
	return "unsubscribe it first, or prune it from " + strings.Join(others, ", ")
}

func (p *planner) droppedSubscriber(ctx context.Context, t *topic.Topic, sub *topic.Subscription) (*droppedResource, error) {
	endpoint, err := p.Topics.EndpointOf(ctx, sub)
	if err != nil {
		return nil, err
	}

	return &droppedResource{
		resource:     p.subscriberResource(ctx, t.Name, p.subscriberName(sub.Protocol, endpoint), sub),
		subscription: sub,
		unreadable:   !p.Topics.May(ctx, p.caller.Who, engine.ActionInspect, t),
		planRemoval:  func(ctx context.Context) error { return p.planSubscriberRemoval(ctx, sub) },
		messages: func(ctx context.Context) (int64, error) {
			n, err := p.backlogSize(ctx, sub)
			return n, ignoreTopicNotFound(err)
		},
	}, nil
}

func (p *planner) planSubscriberRemoval(ctx context.Context, sub *topic.Subscription) error {
	p.addPermissionCheck(func(ctx context.Context) error {
		_, err := p.openSubscription(ctx, engine.ActionUnsubscribe, sub)
		return ignoreTopicNotFound(err)
	})
	return p.checkTopicAccess(ctx, p.accessTo(sub.Topic), engine.ActionListSubscriptions)
}

// backlogSize returns the number of messages that are waiting for delivery to a subscription. It returns 0
// for an SQS subscription, and for a pending subscription, whose only message is its confirmation request.
func (p *planner) backlogSize(ctx context.Context, sub *topic.Subscription) (int64, error) {
	if sub.Protocol == topic.SQS || sub.State == topic.Pending {
		return 0, nil
	}
	return p.Topics.Waiting(ctx, sub)
}
