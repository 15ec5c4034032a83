package topic

import (
	"context"
	"slices"

	"queues/engine"
)

// Sender is a confirmed subscription that sends to a queue, which is its endpoint or its dead-letter queue.
type Sender struct {
	Topic        *Topic
	Subscription *Subscription
}

// Senders returns the senders of each queue name, whether or not the queue exists. It checks no permissions.
func (s *Service) Senders(ctx context.Context) (map[engine.QueueName][]Sender, error) {
	topics, err := s.All(ctx)
	if err != nil {
		return nil, err
	}

	senders := map[engine.QueueName][]Sender{}
	for _, t := range topics {
		for _, sub := range t.subscriptions {
			for _, queue := range slices.Compact([]engine.QueueName{sub.Queue, sub.DeadLetterQueue}) {
				if sub.State == Confirmed && queue.Name != "" {
					senders[queue] = append(senders[queue], Sender{Topic: t, Subscription: sub})
				}
			}
		}
	}
	return senders, nil
}
