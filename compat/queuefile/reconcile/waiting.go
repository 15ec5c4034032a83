package reconcile

import (
	"context"
	"slices"

	"queues/compat/topics"
	"queues/engine/topic"
)

// admitTopics plans the statements that new queues need for subscriptions that exist already, and that the file
// neither declares nor prunes. It warns of each topic that a new queue will reject.
func (p *planner) admitTopics(ctx context.Context, imported bool) error {
	isNew := func(s *queueStep) bool { return !s.exists && s.Upstream == nil }
	if !p.Topics.NeedsPermissions() || !slices.ContainsFunc(p.steps, isNew) {
		return nil
	}

	senders, err := p.Topics.Senders(ctx)
	if err != nil {
		return err
	}

	isPruned := p.prunedKeys()
	isPlanned := func(s topic.Sender) bool {
		key := subscriberKey(s.Topic.Name, s.Subscription.ID)
		return p.declared[key] != nil || isPruned[key] || isPruned[topicKey(s.Topic.Name)]
	}

	for _, s := range p.steps {
		if !isNew(s) {
			continue
		}

		admission := topics.Admit(ctx, p.Engine, p.Topics, topics.NewQueue{
			Queue:       s.after,
			Creator:     p.principalIn(s.Name.Account),
			Senders:     slices.DeleteFunc(senders[s.Name], isPlanned),
			FixedPolicy: s.Policy != nil || imported,
		})
		s.after = admission.Queue
		s.newGrants = append(s.newGrants, admission.Allowed...)
		p.state(s.resource, p.rules.Admission(admission)...)
	}
	return nil
}
