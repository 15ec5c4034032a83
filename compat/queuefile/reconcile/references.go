package reconcile

import (
	"context"
	"math"
	"slices"

	"queues/compat"
	"queues/compat/effects"
	"queues/engine"
	"queues/engine/auth"
	"queues/engine/monitor/alarm"
	"queues/engine/topic"
)

// reference says that one resource needs another, as a queue needs its dead-letter queue.
type reference struct {
	from resourceKey
	to   resourceKey
	// reason tells the caller why the target cannot be pruned.
	reason string
	// sendsDeadLetters is true if the target is the dead-letter queue of a subscriber.
	sendsDeadLetters bool
}

// addReferences records dependencies between resources, such as a queue's use of a dead-letter queue, so
// that the plan cannot delete a resource that is still in use.
func (p *planner) addReferences(refs ...reference) {
	for _, ref := range refs {
		p.references[ref.to] = append(p.references[ref.to], ref)
	}
}

// addStoredReferences records the dependencies of existing resources, so that the plan cannot delete a
// resource that is still in use. It skips resources that the configuration file declares, because the file
// may change their dependencies, so call it only after their kind has been planned.
func (p *planner) addStoredReferences(refs ...reference) {
	for _, ref := range refs {
		if p.declared[ref.from] == nil {
			p.addReferences(ref)
		}
	}
}

// prunedKeys returns the set of the resources that the plan deletes.
func (p *planner) prunedKeys() map[resourceKey]bool {
	isPruned := map[resourceKey]bool{}
	for _, d := range p.pruned {
		isPruned[d.resourceKey] = true
	}
	return isPruned
}

// checkUnused rejects the deletion of any resource that a remaining resource refers to.
func (p *planner) checkUnused() {
	isPruned := p.prunedKeys()
	for _, d := range p.pruned {
		reported := map[string]bool{}
		for _, ref := range p.references[d.resourceKey] {
			if !isPruned[ref.from] && !reported[ref.reason] {
				p.reject(d.resource, "%s cannot be pruned: %s", d.kind.phrase("the"), ref.reason)
				reported[ref.reason] = true
			}
		}
	}
}

// addRedriveReferences records the dead-letter queues and archives of a namespace's existing queues as in use, unless it has done so.
func (p *planner) addRedriveReferences(ctx context.Context, space engine.Namespace) error {
	if slices.Contains(p.listedSpaces, space) {
		return nil
	}
	p.listedSpaces = append(p.listedSpaces, space)

	all, err := p.Engine.ListQueues(ctx, engine.Principal{Identity: auth.Server{}}, engine.ListQueuesParams{Namespace: space, Limit: math.MaxInt32})
	if err != nil {
		return err
	}
	for _, q := range all.Queues {
		p.addStoredReferences(redriveReferences(q)...)
		p.addStoredReferences(archiveReferences(q)...)
	}
	return nil
}

func redriveReferences(q *engine.Queue) []reference {
	if q.Redrive == nil {
		return nil
	}
	return []reference{{
		from:   queueKey(q.Name),
		to:     queueKey(q.Redrive.Target),
		reason: q.Name.Name + " sends its dead letters to it",
	}}
}

// topicPhrase names an existing topic in a reason, unless the caller may not see the topic.
func (p *planner) topicPhrase(ctx context.Context, t *topic.Topic) string {
	if !p.Topics.May(ctx, p.caller.Who, engine.ActionInspect, t) {
		return "a topic that you may not see"
	}
	return "the topic " + p.rules.TopicLabel(t.Name)
}

func subscriberReferences(subscriber resourceKey, topicPhrase, endpoint string, queues ...engine.QueueName) (refs []reference) {
	reason := topicPhrase + " delivers messages to it"
	for _, queue := range queues {
		refs = append(refs, reference{
			from:             subscriber,
			to:               queueKey(queue),
			reason:           reason,
			sendsDeadLetters: compat.QueueARN(queue) != endpoint,
		})
	}
	return refs
}

// addSubscriptionReferences records the queues and dead-letter queues of confirmed SNS subscriptions as in
// use, so that the plan cannot delete them. That means reading every topic, so it does nothing unless the
// plan deletes a queue or changes its policy. Unless the request may delete messages, that includes the dead-letter queues of
// removed subscriptions whose messages are still waiting.
func (p *planner) addSubscriptionReferences(ctx context.Context) error {
	prunesQueue := slices.ContainsFunc(p.pruned, func(d *droppedResource) bool { return d.kind == ofQueue })
	changesPolicy := slices.ContainsFunc(slices.Concat(p.steps, p.leftQueues), func(s *queueStep) bool {
		return p.hasRemoved(s.resource, keyPolicy, s.Policy != nil) || s.replacesPolicy()
	})
	if !prunesQueue && !changesPolicy {
		return nil
	}

	all, err := p.Topics.All(ctx)
	if err != nil {
		return err
	}

	for _, t := range all {
		g, err := p.lookupTopic(ctx, t.Name)
		if err != nil {
			return err
		}
		if g.Topic == nil {
			continue
		}

		phrase := p.topicPhrase(ctx, g.Topic)
		for _, sub := range g.Subscriptions() {
			if sub.State == topic.Confirmed {
				p.addStoredReferences(subscriberReferences(subscriberKey(t.Name, sub.ID), phrase, sub.Endpoint, sub.Queue, sub.DeadLetterQueue)...)
			}
		}
	}

	queues, err := p.Topics.DeadLetterQueuesOfRemoved(ctx)
	if err != nil {
		return err
	}

	if !p.request.Prune || !p.request.DeleteMessages {
		for queue, names := range queues {
			for _, name := range names {
				p.addReferences(removedSubscriberReference(name, p.topicPhrase(ctx, &topic.Topic{Name: name}), queue))
			}
		}
		return nil
	}

	for _, d := range p.pruned {
		if names := queues[d.name]; len(names) > 0 && d.kind == ofQueue {
			p.warn(d.resource, effects.Warning("topic-dead-letters", "a removed subscriber of %s still has messages to deliver. Those that fail will be dropped.",
				p.topicPhrase(ctx, &topic.Topic{Name: names[0]})))
		}
	}
	return nil
}

// removedSubscriberReference says that the waiting messages of a removed subscriber need its dead-letter queue.
func removedSubscriberReference(of topic.Name, topicPhrase string, deadLetterQueue engine.QueueName) reference {
	return reference{
		from:             subscriberKey(of, ""),
		to:               queueKey(deadLetterQueue),
		reason:           "a removed subscriber of " + topicPhrase + " may still send dead letters to it: wait for its deliveries, or add --force",
		sendsDeadLetters: true,
	}
}

func channelReferences(channel resourceKey, phrase string, d alarm.Destination) []reference {
	if d.Topic == "" {
		return nil
	}
	target := topicKey(topic.Name{Namespace: channel.name.Namespace, Name: d.Topic})
	return []reference{{from: channel, to: target, reason: phrase + " publishes to it"}}
}

func alarmReferences(from resourceKey, phrase string, rule alarm.Rule) (refs []reference) {
	for _, channel := range rule.Notify {
		target := resourceKey{kind: ofChannel, name: engine.QueueName{Namespace: from.name.Namespace, Name: channel}}
		refs = append(refs, reference{from: from, to: target, reason: phrase + " notifies it"})
	}
	return refs
}
