package attached

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/topic"
	"queues/engine/upstream"
)

// queuesOf returns the queues that a topic delivers to, including the dead-letter queues of its
// subscriptions, ordered by name.
func queuesOf(t topic.Grant) (names []engine.QueueName) {
	for _, sub := range t.Subscriptions() {
		names = append(names, sub.Queue)
		if sub.DeadLetterQueue.Name != "" {
			names = append(names, sub.DeadLetterQueue)
		}
	}
	slices.SortFunc(names, func(a, b engine.QueueName) int { return strings.Compare(a.Name, b.Name) })
	return slices.Compact(names)
}

// topicBlockers returns a sentence for each reason why a local publish would miss a subscriber.
func (s *Service) topicBlockers(ctx context.Context, t topic.Grant, state upstream.Resource) (blockers []string, _ error) {
	for _, a := range state.AWSOnly {
		blockers = append(blockers, a.Text)
	}

	for _, name := range queuesOf(t) {
		q, err := s.findQueue(ctx, name)
		if err != nil {
			return nil, err
		}
		if q == nil {
			blockers = append(blockers, fmt.Sprintf("It delivers to the queue %s, which does not exist or has not been imported.", name.Name))
			continue
		}

		// This reads the store, because another node may have switched the queue a moment ago.
		u, err := s.options.Upstreams.StatusOf(ctx, q)
		if err != nil && !engine.HasCode(err, engine.UpstreamNotFound) {
			return nil, err
		}

		_, keyErr := s.engine.Encrypts(q)
		switch {
		case u.Stage != upstream.Local:
			blockers = append(blockers, fmt.Sprintf("The queue %s is not local.", name.Name))
		case keyErr != nil:
			blockers = append(blockers, fmt.Sprintf("Messages for the queue %s wait on AWS. %s", name.Name, s.options.Upstreams.CannotPull(q)))
		case !s.options.Topics.QueueAllows(ctx, t.Name, q):
			blockers = append(blockers, s.policyBlocker(ctx, t, name))
		}
	}

	return blockers, nil
}

// protectionRisk returns sentences about the risk of switching a topic whose data protection policy is unknown, or "".
// The switch must be forced to accept it. A failed read is no reason to revert a local topic.
func protectionRisk(state upstream.Resource) string {
	if state.ProtectionError == "" || state.IsLocal {
		return ""
	}
	return "Its data protection policy cannot be read: " + state.ProtectionError + ". " +
		"If it has such a policy, local publishes deliver the data that AWS would mask or block. --force accepts that risk."
}

// policyBlocker returns sentences about a queue whose policy rejects a topic of this server.
func (s *Service) policyBlocker(ctx context.Context, t topic.Grant, queue engine.QueueName) string {
	reason, _ := s.options.Topics.QueueRejection(ctx, t.Topic, queue) // the caller already knows that the policy rejects the topic
	reason = cmp.Or(reason, "the policy of the queue "+queue.Name+" rejects it")
	return "The topic cannot deliver in the stage local, because " + reason + ". To change that policy, use AWS."
}

// revertIfBlocked switches a locally served topic back to forwarding publishes to AWS if a local publish
// would miss one of its subscribers. It records the reason in the topic's migration state.
func (s *Service) revertIfBlocked(ctx context.Context, name topic.Name) error {
	state, err := s.attachment.Resource(ctx, topicResource(name.Name))
	if err != nil {
		return err
	}
	if !state.IsLocal {
		return nil
	}

	t, err := s.findTopic(ctx, name)
	if err != nil {
		return err
	}
	if t.Topic == nil {
		return nil
	}

	blockers, err := s.topicBlockers(ctx, t, state)
	if err != nil {
		return err
	}
	if len(blockers) == 0 {
		return nil
	}

	_, err = s.setTopicStage(ctx, name, func(state *upstream.Resource) {
		if state.IsLocal {
			state.IsLocal = false
			state.Reverted = blockers[0]
		}
	})
	return err
}

// keptQueues returns the subscribed queues to which AWS no longer delivers, because the last sync has
// found that their subscription, their policy or the queue itself was removed. It maps each queue to
// whether it still exists on AWS.
func (s *Service) keptQueues(ctx context.Context, name topic.Name, state upstream.Resource) (*topic.Topic, map[engine.QueueName]bool, error) {
	missingOf := map[string][]string{}
	for _, other := range s.attachment.WithRemovals() {
		if other.Type == upstream.QueueResource {
			missingOf[other.Name] = other.Missing
		}
	}
	if len(state.Missing)+len(missingOf) == 0 {
		return nil, nil, nil
	}

	t, err := s.findTopic(ctx, name)
	if err != nil {
		return nil, nil, err
	}
	if t.Topic == nil {
		return nil, nil, nil
	}

	kept := map[engine.QueueName]bool{}
	for _, sub := range t.Subscriptions() {
		missing := missingOf[sub.Queue.Name]
		isDeleted := slices.Contains(missing, missingQueue)
		if isDeleted || slices.Contains(missing, missingPolicy) || slices.Contains(state.Missing, missingSubscription(sub.Queue)) {
			kept[sub.Queue] = !isDeleted
		}
	}
	return t.Topic, kept, nil
}
