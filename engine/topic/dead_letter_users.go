package topic

import (
	"context"
	"slices"

	"queues/engine"
)

// IsDeadLetterQueue reports whether a confirmed subscription, or a removed subscription that still has a backlog, sends
// its dead letters to the queue. It checks no permissions.
func (s *Service) IsDeadLetterQueue(ctx context.Context, queue engine.QueueName) (bool, error) {
	topics, err := s.All(ctx)
	if err != nil {
		return false, err
	}

	usesQueue := func(sub *Subscription) bool { return sub.State == Confirmed && sub.DeadLetterQueue == queue }
	if slices.ContainsFunc(topics, func(t *Topic) bool { return slices.ContainsFunc(t.subscriptions, usesQueue) }) {
		return true, nil
	}

	ofRemoved, err := s.DeadLetterQueuesOfRemoved(ctx)
	if err != nil {
		return false, err
	}
	_, isUsed := ofRemoved[queue]
	return isUsed, nil
}
