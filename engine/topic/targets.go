package topic

import (
	"context"
	"encoding/json"
	"slices"

	"queues/engine"
)

// AuthorizeTargets applies [engine.Engine.AuthorizeTarget] to the queues that a change adds to a
// subscription: the subscribed queue and the dead-letter queue. before is nil for a new
// subscription. after.Topic must be set. It returns InvalidLimit if a new dead-letter queue is an archive.
func (s *Service) AuthorizeTargets(ctx context.Context, who engine.Principal, before, after *Subscription) error {
	// Queue policies often deny every send that does not come from a certain topic. Such a
	// statement must not prevent a subscription to that same topic.
	who = who.WithConditionKeys(map[string]string{"aws:SourceArn": after.Topic.ARN(), "aws:SourceAccount": after.Topic.Account})
	for _, target := range after.targets() {
		if before != nil && slices.Contains(before.targets(), target) {
			continue
		}
		if err := s.engine.AuthorizeTarget(ctx, who, target); err != nil {
			return err
		}

		// A queue that is missing now has a notice, and cannot be created as an archive.
		if deadLetters, _ := deadLetterQueueOf(after.Attributes[RedrivePolicy]); target == deadLetters {
			if q, err := s.engine.LookupName(ctx, target); err == nil && q.IsArchive() {
				return q.RejectDeadLettersInArchive()
			}
		}
	}
	return nil
}

// targets returns the queues that the subscription writes to. It reads the stored fields, because
// Queue and DeadLetterQueue are not up to date until a change has been committed.
func (s *Subscription) targets() []engine.QueueName {
	deadLetterQueue, _ := deadLetterQueueOf(s.Attributes[RedrivePolicy]) // an invalid policy is never stored
	targets := []engine.QueueName{deadLetterQueue}
	if s.Protocol == SQS {
		targets = append(targets, queueOf(s.Endpoint))
	}
	return slices.DeleteFunc(targets, func(name engine.QueueName) bool { return name == engine.QueueName{} })
}

// deadLetterQueueOf returns the target of a RedrivePolicy, or zero if the policy is empty.
func deadLetterQueueOf(redrivePolicy string) (engine.QueueName, error) {
	if redrivePolicy == "" {
		return engine.QueueName{}, nil
	}
	var redrive struct {
		Target string `json:"deadLetterTargetArn"`
	}
	if err := json.Unmarshal([]byte(redrivePolicy), &redrive); err != nil {
		return engine.QueueName{}, err
	}
	return queueOf(redrive.Target), nil
}
