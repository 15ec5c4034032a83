package topic

import (
	"context"
	"math"
	"slices"
	"strings"

	"queues/engine"
)

// List returns up to limit topics in a namespace, sorted by name and starting after the given name, and
// reports whether more topics follow. It returns AccessDenied if the principal may not list topics.
func (s *Service) List(ctx context.Context, who engine.Principal, space engine.Namespace, after string, limit int) (page []*Topic, more bool, err error) {
	if err := s.authorizeList(ctx, who, engine.ActionList, space); err != nil {
		return nil, false, err
	}

	res, err := s.hidden.List(ctx, engine.ListQueuesParams{
		Namespace: topicsNamespace,
		Prefix:    Name{Namespace: space}.queue().Name,
		After:     Name{Namespace: space, Name: after}.queue().Name,
		Limit:     limit,
	})
	if err != nil {
		return nil, false, err
	}
	return s.topicsOf(ctx, res.Queues), res.More, nil
}

// All returns the topics of all namespaces, sorted by account, region and name. It checks no permissions,
// so the caller must show them only to operators or filter them with [Service.May].
func (s *Service) All(ctx context.Context) ([]*Topic, error) {
	queues, err := s.queuesOfTopics(ctx)
	if err != nil {
		return nil, err
	}

	return s.topicsOf(ctx, queues), nil
}

// OwnSubscriptions returns the subscriptions that an account owns in a region, sorted by ARN. It includes
// subscriptions to other accounts' topics. It returns AccessDenied if the principal may not list
// subscriptions.
func (s *Service) OwnSubscriptions(ctx context.Context, who engine.Principal, space engine.Namespace) ([]*Subscription, error) {
	if err := s.authorizeList(ctx, who, engine.ActionListOwnSubscriptions, space); err != nil {
		return nil, err
	}

	topics, err := s.All(ctx)
	if err != nil {
		return nil, err
	}

	now := s.now()
	var own []*Subscription
	for _, t := range topics {
		for _, sub := range t.subscriptions {
			if t.Name.Region == space.Region && sub.Owner == space.Account && !sub.expiredAt(now) {
				own = append(own, sub)
			}
		}
	}
	return sortedByARN(own), nil
}

// DeadLetterQueues maps each dead-letter queue of subscriptions to the queues of those subscriptions, with a zero name
// for each subscriber that is not a queue. It checks no permissions.
func (s *Service) DeadLetterQueues(ctx context.Context) (map[engine.QueueName][]engine.QueueName, error) {
	topics, err := s.All(ctx)
	if err != nil {
		return nil, err
	}

	queues := map[engine.QueueName][]engine.QueueName{}
	for _, t := range topics {
		for _, sub := range t.subscriptions {
			queues[sub.DeadLetterQueue] = append(queues[sub.DeadLetterQueue], sub.Queue)
		}
	}
	delete(queues, engine.QueueName{})
	return queues, nil
}

// isDeadLetterQueue reports whether any subscription sends its dead letters to the queue.
func (s *Service) isDeadLetterQueue(ctx context.Context, queue engine.QueueName) (bool, error) {
	queues, err := s.DeadLetterQueues(ctx)
	if err != nil {
		return false, err
	}
	return len(queues[queue]) > 0, nil
}

// DeliveringTo returns the names of the topics with a subscription that uses the queue as its endpoint or
// dead-letter queue. It checks no permissions.
func (s *Service) DeliveringTo(ctx context.Context, queue engine.QueueName) (names []string, _ error) {
	topics, err := s.All(ctx)
	if err != nil {
		return nil, err
	}

	for _, t := range topics {
		if slices.ContainsFunc(t.subscriptions, func(sub *Subscription) bool { return sub.Queue == queue || sub.DeadLetterQueue == queue }) {
			names = append(names, t.Name.Name)
		}
	}
	return names, nil
}

func sortedByARN(all []*Subscription) []*Subscription {
	slices.SortFunc(all, func(a, b *Subscription) int { return strings.Compare(a.ARN, b.ARN) })
	return all
}

func (s *Service) authorizeList(ctx context.Context, who engine.Principal, action engine.Action, space engine.Namespace) error {
	return s.engine.Authorize(ctx, engine.Access{
		Who:    who,
		Action: action,
		Name:   engine.QueueName{Namespace: space},
		Topic:  true,
	})
}

// queuesOfTopics returns the hidden queues in which all topics are stored.
func (s *Service) queuesOfTopics(ctx context.Context) ([]*engine.Queue, error) {
	res, err := s.hidden.List(ctx, engine.ListQueuesParams{Namespace: topicsNamespace, Limit: math.MaxInt32})
	if err != nil {
		return nil, err
	}
	return res.Queues, nil
}

// topicsOf returns the topic that is stored in each hidden queue.
func (s *Service) topicsOf(ctx context.Context, queues []*engine.Queue) []*Topic {
	topics := make([]*Topic, len(queues))
	for i, q := range queues {
		topics[i] = s.topicOf(ctx, q)
	}
	return topics
}
