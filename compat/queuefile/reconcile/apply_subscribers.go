package reconcile

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"queues/compat/queuefile"
	"queues/engine"
	"queues/engine/auth"
	"queues/engine/base/arn"
	"queues/engine/topic"
)

// subscribersPerCommit is how many subscribers are changed together. Every change stores all subscriptions of its
// topic, so changing them one by one would take quadratic time.
const subscribersPerCommit = 100

// subscriberEdits collects the edits of one topic.
type subscriberEdits struct {
	edits []*topic.Edit
	// resources has the subscriber of each edit.
	resources []*resource
}

func (b *subscriberEdits) add(r *resource, e *topic.Edit) {
	b.edits = append(b.edits, e)
	b.resources = append(b.resources, r)
}

func (p *planner) commitEdits(ctx context.Context, b subscriberEdits) error {
	failed, err := p.Topics.Commit(ctx, b.edits...)
	if err != nil {
		return b.resources[failed].failure(err)
	}
	return nil
}

// writeBatches orders the subscribers of a topic so that no publish misses them during the apply. Removing a filter can
// make room for a new subscriber's filter, so it comes first. The other filters change last and in one commit, because
// they may move messages to a new subscriber or to each other.
func writeBatches(steps []*subscriberStep) [][]*subscriberStep {
	var existing, added, filtered []*subscriberStep
	for _, s := range steps {
		switch {
		case s.subscribes:
			added = append(added, s)
		case s.setsFilter:
			filtered = append(filtered, s)
		default:
			existing = append(existing, s)
		}
	}

	batches := slices.Collect(slices.Chunk(slices.Concat(existing, added), subscribersPerCommit))
	if filtered != nil {
		batches = append(batches, filtered)
	}
	return batches
}

// putSubscribers creates or updates subscribers of one topic, and stores their ownership records.
func (p *planner) putSubscribers(ctx context.Context, steps []*subscriberStep) error {
	existing := map[*subscriberStep]*topic.Subscription{}
	for _, s := range steps {
		if !s.subscribes {
			existing[s] = s.existing
		}
	}
	if err := p.configureSubscribers(ctx, steps, existing); err != nil {
		return err
	}

	if err := p.recordSubscribers(ctx, steps); err != nil {
		return err
	}
	added, err := p.subscribe(ctx, steps)
	if err != nil {
		return err
	}
	if err := p.configureSubscribers(ctx, steps, added); err != nil {
		return err
	}

	var claims []write
	for _, s := range steps {
		s.id = cmp.Or(added[s], existing[s]).ID
		claims = append(claims, writeOf(s.resource, func(ctx context.Context) error { return p.saveClaim(ctx, s.resource) }))
	}
	return concurrently(claims).run(ctx)
}

// configureSubscribers gives the steps that are in subscriptions their wanted attributes, in one commit.
func (p *planner) configureSubscribers(ctx context.Context, steps []*subscriberStep, subscriptions map[*subscriberStep]*topic.Subscription) error {
	var updates subscriberEdits
	for _, s := range steps {
		if subscriptions[s] == nil {
			continue
		}

		e, err := p.configureEdit(ctx, subscriptions[s], s.wanted.Attributes)
		if err != nil {
			return s.failure(err)
		}
		if e != nil {
			updates.add(s.resource, e)
		}
	}
	return p.commitEdits(ctx, updates)
}

// subscribe makes the subscriptions that are missing or have lapsed, and returns them.
func (p *planner) subscribe(ctx context.Context, steps []*subscriberStep) (map[*subscriberStep]*topic.Subscription, error) {
	subscriptions := map[*subscriberStep]*topic.Subscription{}
	edits := map[*subscriberStep]*topic.Edit{}
	var batch subscriberEdits
	for _, s := range steps {
		if !s.subscribes {
			continue
		}

		g, err := p.openToSubscribe(ctx, s)
		if err != nil {
			return nil, s.failure(err)
		}

		// Another node may have applied the file since the plan. Asking again would send a URL a second confirmation.
		subscriptions[s] = g.SubscriptionOf(s.wanted.Owner, s.wanted.Protocol, s.wanted.Endpoint)
		if subscriptions[s] == nil || s.existing != nil {
			edits[s] = g.Edit(topic.SubscribeParams{Attributes: s.wanted.Attributes, Principal: p.principalARN(s.wanted.Owner)})
			batch.add(s.resource, edits[s])
		}
	}

	if err := p.commitEdits(ctx, batch); err != nil {
		return nil, err
	}
	for s, e := range edits {
		subscriptions[s] = e.Result
	}
	return subscriptions, nil
}

// principalARN returns the SubscriptionPrincipal of a new subscription.
func (p *planner) principalARN(account string) string {
	if id, ok := p.caller.Who.Identity.(*auth.Identity); ok {
		return cmp.Or(id.Who.Role, id.Who.ARN)
	}
	return arn.Root(account).String()
}

// configureEdit returns an edit of only the attributes in which sub differs from the given attributes, so that a
// concurrent change of another attribute stays. It returns nil if no attribute differs.
func (p *planner) configureEdit(ctx context.Context, sub *topic.Subscription, attributes map[string]string) (*topic.Edit, error) {
	var changed []string
	for _, d := range differences(queuefile.SubscriberAttributes(), topicSettings(sub.Attributes, nil), topicSettings(attributes, nil)) {
		changed = append(changed, d.Setting)
		if d.Setting == topic.FilterPolicy || d.Setting == topic.FilterPolicyScope { // they only work as a pair
			changed = append(changed, topic.FilterPolicy, topic.FilterPolicyScope)
		}
	}
	if changed == nil {
		return nil, nil
	}

	g, err := p.openSubscription(ctx, engine.ActionConfigureSubscription, sub)
	if err != nil {
		return nil, err
	}
	return g.ConfigureEdit(ctx, func(sub *topic.Subscription) error {
		for _, name := range changed {
			sub.Attributes[name] = attributes[name]
		}
		maps.DeleteFunc(sub.Attributes, func(_, value string) bool { return value == "" })
		return nil
	}), nil
}

// subscriberBatches splits pruned subscribers into groups that can share a commit, and keeps their order.
func subscriberBatches(pruned []*droppedResource) (batches [][]*droppedResource) {
	for _, d := range pruned {
		last := len(batches) - 1
		if last < 0 || len(batches[last]) == subscribersPerCommit || batches[last][0].name != d.name {
			batches = append(batches, nil)
			last++
		}
		batches[last] = append(batches[last], d)
	}
	return batches
}

// pruneSubscribers deletes subscribers of one topic and their ownership records. It succeeds if they are already gone.
func (p *planner) pruneSubscribers(ctx context.Context, pruned []*droppedResource) error {
	of := topic.Name(pruned[0].name)
	who := p.principalIn(of.Account)
	var batch subscriberEdits
	var records []write
	for _, d := range pruned {
		if err := p.requireEmpty(ctx, d); err != nil {
			return d.failure(err)
		}

		g, err := p.Topics.OpenSubscription(ctx, who, engine.ActionUnsubscribe, of, d.id)
		if ignoreTopicNotFound(err) != nil {
			return d.failure(err)
		}
		if err == nil {
			batch.add(d.resource, g.UnsubscribeEdit())
		}
		records = append(records, writeOf(d.resource, func(ctx context.Context) error { return p.write(ctx, d.id, nil) }))
	}

	if err := p.commitEdits(ctx, batch); ignoreTopicNotFound(err) != nil {
		return err
	}

	if p.request.Prune && p.request.DeleteMessages {
		for _, r := range batch.resources {
			if err := p.Topics.StopDeliveries(ctx, who, of, r.id); ignoreTopicNotFound(err) != nil {
				return r.failure(err)
			}
		}
	}
	return concurrently(records).run(ctx)
}
