package compat

import (
	"context"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// textMoveResults is the error text for an invalid MaxResults.
const textMoveResults = "Value for parameter MaxResults is invalid. Reason: You must enter a number that's between 1 and 10."

// listMessageMoveTasks returns the most recent move tasks of a source queue, newest first.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_ListMessageMoveTasks.html
func (s *Service) listMessageMoveTasks(ctx context.Context, c Caller, in *sqs.ListMessageMoveTasksInput) (Result, *protocol.Error) {
	if deref(in.SourceARN) == "" {
		return Result{}, missing(memberSourceARN)
	}

	q, err := s.openARN(ctx, c, engine.ActionListMoves, *in.SourceARN, memberSourceARN)
	if err != nil {
		return Result{}, err
	}

	limit := defaultMoveResults
	if n := in.MaxResults; n != nil {
		if !rangeMoveResults.Contains(int64(*n)) {
			return Result{}, protocol.InvalidParameterValue.New(textMoveResults)
		}
		limit = int(*n)
	}

	tasks, failure := q.Moves(ctx, limit)
	if failure != nil {
		return Result{}, translateMove(failure)
	}

	out := &sqs.ListMessageMoveTasksOutput{}
	for _, t := range tasks {
		t.Started = s.engine.WallTime(t.Started)
		out.Results = append(out.Results, moveTaskEntry(t))
	}
	return Result{Output: out}, nil
}

// moveTaskEntry returns the wire form of a task. Options not given at its start are
// omitted, and only a running task has a handle.
func moveTaskEntry(t engine.MoveTask) sqs.ListMessageMoveTasksResultEntry {
	status := moveStatuses[t.Status]
	source := QueueARN(t.Source)
	started := t.Started.UnixMilli()
	e := sqs.ListMessageMoveTasksResultEntry{
		Status:                            &status,
		SourceARN:                         &source,
		ApproximateNumberOfMessagesMoved:  &t.Moved,
		ApproximateNumberOfMessagesToMove: &t.ToMove,
		FailureReason:                     optional(moveFailures[t.Failure]),
		StartedTimestamp:                  &started,
	}

	if t.Status == engine.MoveRunning {
		handle := taskHandle(t)
		e.TaskHandle = &handle
	}
	if t.Target != nil {
		target := QueueARN(*t.Target)
		e.DestinationARN = &target
	}
	if t.Rate > 0 {
		rate := int32(t.Rate)
		e.MaxNumberOfMessagesPerSecond = &rate
	}
	return e
}
