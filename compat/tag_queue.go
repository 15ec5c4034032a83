package compat

import (
	"context"
	"maps"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// tagQueue adds tags, overwriting those with the same keys.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_TagQueue.html
func (s *Service) tagQueue(ctx context.Context, c Caller, in *sqs.TagQueueInput) (Result, *protocol.Error) {
	q, err := s.openWith(ctx, &c, engine.Access{Action: engine.ActionTag, Tags: in.Tags}, in.QueueURL)
	if err != nil {
		return Result{}, err
	}

	if len(in.Tags) == 0 {
		return Result{}, missing("Tags")
	}
	if err := CheckTags(in.Tags); err != nil {
		return Result{}, err
	}

	failure := q.Update(ctx, engine.KeepModified, func(q *engine.Queue) error {
		if q.Tags == nil {
			q.Tags = make(map[string]string, len(in.Tags))
		}
		maps.Copy(q.Tags, in.Tags)
		setListed(&q.Settings, in.Tags, true)
		if len(q.Tags) > MaxTags {
			return tooManyTags(q.Name.Name)
		}
		return nil
	})
	if failure != nil {
		return Result{}, translate(failure, errorContext{Queue: q.Name.Name})
	}
	return Result{}, nil
}
