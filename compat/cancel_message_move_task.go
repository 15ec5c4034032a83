package compat

import (
	"context"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// textBadTask is the error text for a malformed task handle.
const textBadTask = "Value for parameter TaskHandle is invalid."

// cancelMessageMoveTask stops a running task and returns the number of messages moved
// so far. They are not moved back.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_CancelMessageMoveTask.html
func (s *Service) cancelMessageMoveTask(ctx context.Context, c Caller, in *sqs.CancelMessageMoveTaskInput) (Result, *protocol.Error) {
	if deref(in.TaskHandle) == "" {
		return Result{}, missing("TaskHandle")
	}

	task, source, ok := readTaskHandle(*in.TaskHandle)
	if !ok {
		return Result{}, protocol.InvalidParameterValue.New(textBadTask)
	}
	if _, ok := parseFullARN(source); !ok {
		return Result{}, noResource(memberSourceARN)
	}

	q, err := s.openARN(ctx, c, engine.ActionCancelMove, source, memberSourceARN)
	if err != nil {
		return Result{}, err
	}

	id, ok := parseMoveID(task)
	if !ok {
		return Result{}, translateMove(&engine.Error{Code: engine.MoveNotFound, Text: "no task has such an id"})
	}

	t, failure := q.CancelMove(ctx, id)
	if failure != nil {
		return Result{}, translateMove(failure)
	}
	return Result{Output: &sqs.CancelMessageMoveTaskOutput{ApproximateNumberOfMessagesMoved: &t.Moved}}, nil
}
