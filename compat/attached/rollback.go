package attached

import (
	"context"
	"fmt"
	"strings"

	"queues/engine"
	"queues/engine/upstream"
)

// deadLetterQueuesToRollBack returns the upstreams that have left Proxy among the dead-letter queues of a queue, of its
// subscriptions, and of those dead-letter queues in turn.
func (s *Service) deadLetterQueuesToRollBack(ctx context.Context, first engine.QueueName) (found []upstream.Status, _ error) {
	ofSubscriptions, err := s.options.Upstreams.SubscriptionDeadLetterQueues(ctx)
	if err != nil {
		return nil, err
	}

	seen := map[engine.QueueName]bool{}
	for pending := []engine.QueueName{first}; len(pending) > 0; pending = pending[1:] {
		name := pending[0]
		if seen[name] {
			continue
		}
		seen[name] = true

		q, err := s.findQueue(ctx, name)
		if err != nil {
			return nil, err
		}
		if q == nil {
			continue
		}

		u, err := s.options.Upstreams.StatusOf(ctx, q)
		if engine.HasCode(err, engine.UpstreamNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}

		if name != first && u.Target != upstream.Proxy {
			found = append(found, u)
		}
		if q.Redrive != nil {
			pending = append(pending, q.Redrive.Target)
		}
		pending = append(pending, ofSubscriptions[name]...)
	}
	return found, nil
}

// rollBackDeadLetterQueues lets a queue's dead-letter queues follow it to Proxy, because the alarms on AWS would otherwise
// stay silent. A rollback is urgent, so a queue that cannot follow stops no other queue. A dry run reports such a queue
// with a Stop finding, and a real rollback with an error.
func (s *Service) rollBackDeadLetterQueues(ctx context.Context, who engine.Principal, name engine.QueueName, p upstream.SwitchParams) ([]upstream.Switched, error) {
	if !p.DryRun {
		ctx = context.WithoutCancel(ctx) // the queue's own rollback has happened
	}

	dead, err := s.deadLetterQueuesToRollBack(ctx, name)
	if err != nil {
		return nil, err
	}

	var all []upstream.Switched
	var failures []string
	for _, u := range dead {
		done, err := s.switchOneQueue(ctx, who, u.Queue, upstream.SwitchParams{To: upstream.Proxy, Force: p.Force, DryRun: p.DryRun})
		if err != nil {
			failure := fmt.Sprintf("The dead-letter queue %s cannot be rolled back: %s.", u.Queue.Name, strings.TrimSuffix(textOf(err), "."))
			failures = append(failures, failure)
			done = upstream.Switched{Status: u, Findings: []upstream.Finding{{Level: upstream.Stop, Text: failure}}}
		}
		all = append(all, done)
	}

	if len(failures) > 0 && !p.DryRun {
		return all, invalid("the queue %s is in the stage proxy, but its rollback is incomplete. %s Fix that, and repeat the rollback", name.Name, strings.Join(failures, " "))
	}
	return all, nil
}
