package topics

import (
	"context"

	"queues/compat"
	"queues/engine"
	"queues/protocol/sns"
)

// deleteTopic deletes a topic and its subscriptions. It also succeeds if the topic does not exist.
//
// https://docs.aws.amazon.com/sns/latest/api/API_DeleteTopic.html
func (s *Service) deleteTopic(ctx context.Context, c Caller, in *sns.DeleteTopicInput) (compat.Result, error) {
	t, err := s.open(ctx, c, engine.ActionDelete, in.TopicARN)
	if engine.HasCode(err, engine.TopicNotFound) {
		return compat.Result{}, nil
	}
	if err != nil {
		return compat.Result{}, err
	}

	err = t.Delete(ctx)
	if engine.HasCode(err, engine.TopicNotFound) {
		return compat.Result{}, nil
	}
	return compat.Result{}, err
}
