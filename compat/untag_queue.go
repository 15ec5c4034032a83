package compat

import (
	"context"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// untagQueue removes tags by their keys; keys that are not there are ignored.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_UntagQueue.html
func (s *Service) untagQueue(ctx context.Context, c Caller, in *sqs.UntagQueueInput) (Result, *protocol.Error) {
	q, err := s.openWith(ctx, &c, engine.Access{Action: engine.ActionUntag, TagKeys: in.TagKeys}, in.QueueURL)
	if err != nil {
		return Result{}, err
	}

	if len(in.TagKeys) == 0 {
		return Result{}, missing("TagKeys")
	}
	if err := checkUntag(in.TagKeys); err != nil && !c.Lenient {
		return Result{}, err
	}

	failure := q.Update(ctx, engine.KeepModified, func(q *engine.Queue) error {
		removeTags(q, in.TagKeys)
		return nil
	})
	if failure != nil {
		return Result{}, translate(failure, errorContext{Queue: q.Name.Name})
	}
	return Result{}, nil
}
