package reconcile

import (
	"context"
	"slices"

	"queues/compat/queuefile"
	"queues/engine"
	"queues/engine/topic"
)

// Leftovers returns the sorted descriptions of the grants and subscribers that a release of format 3 recorded, and that
// are still in effect although they have left their file. No [Watcher] ends them. It checks no permissions.
func (s *Service) Leftovers(ctx context.Context) ([]string, error) {
	records, err := s.readAll(ctx)
	if err != nil {
		return nil, err
	}

	var all []string
	for _, r := range records {
		r.Access = r.Access.where(func(d declaration) bool {
			hasLeft := !r.Dropped && r.Settings[d.Key] == ""
			if d.Key == keySubscriber {
				hasLeft = r.Dropped
			}
			return hasLeft && d.File == "" && d.Owner == r.Owner
		})
		if len(r.Access) == 0 {
			continue
		}

		var found []string
		if r.Kind == ofQueue {
			found, err = s.leftoversOfQueue(ctx, r)
		} else {
			found, err = s.leftoversOfTopic(ctx, r, records)
		}
		if err != nil {
			return nil, err
		}

		for _, what := range found {
			all = append(all, what+" ("+r.Owner+")")
		}
	}

	slices.Sort(all)
	return all, nil
}

// leftoversOfQueue describes the record's grants that are still in effect.
func (s *Service) leftoversOfQueue(ctx context.Context, r record) (found []string, _ error) {
	q, err := s.Engine.LookupName(ctx, r.Queue)
	if err != nil {
		return nil, ignoreCode(err, engine.QueueNotFound)
	}
	if q.ID.String() != r.key {
		return nil, nil
	}

	sub, err := s.readableSubscription(ctx, q)
	if err != nil {
		return nil, err
	}

	now := settingsOf(q, sub)
	if len(r.inEffect(keyPolicy, now[keyPolicy])) > 0 {
		found = append(found, "the policy of the queue "+q.Name.Name)
	}
	if len(r.inEffect(keySubscription, now[keySubscription])) > 0 {
		found = append(found, "the consumer of the queue "+q.Name.Name)
	}
	return found, nil
}

// leftoversOfTopic describes the record's topic policy or subscriber, if it is still in effect and the file still
// declares the topic.
func (s *Service) leftoversOfTopic(ctx context.Context, r record, records map[string]record) ([]string, error) {
	t, err := s.lookupTopic(ctx, topic.Name(r.Queue))
	if err != nil {
		return nil, err
	}
	if t.Topic == nil {
		return nil, nil
	}

	declared := records[t.ID.String()]
	if declared.Dropped || !slices.Contains(declared.owners(), r.Owner) {
		return nil, nil
	}

	if sub := t.SubscriptionByID(r.key); sub != nil {
		queue, err := s.recordOfQueue(ctx, sub, records)
		if err != nil {
			return nil, err
		}
		if queue.Dropped && queue.Owner == r.Owner { // it stays until it is pruned with its queue
			return nil, nil
		}
		return []string{"the subscription of " + sub.Subscriber() + " to the topic " + t.Name.Name}, nil
	}
	policy := t.Attributes[topic.Policy]
	if t.ID.String() == r.key && len(r.inEffect(keyPolicy, queuefile.Canonical(policy))) > 0 {
		return []string{"the policy of the topic " + t.Name.Name}, nil
	}
	return nil, nil
}
