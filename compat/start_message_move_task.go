package compat

import (
	"context"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// Error texts of StartMessageMoveTask.
const (
	textNoDeadLetters = "Source queue must be configured as a Dead Letter Queue."
	textSameQueue     = "Source queue arn and destination queue arn cannot be the same."
	textOtherKind     = "The source queue and destination queue must be of the same queue type."
	textMoveRate      = "Value for parameter MaxNumberOfMessagesPerSecond is invalid. Reason: You must enter a number that's between 1 and 500."
)

// startMessageMoveTask starts moving the messages of a dead-letter queue to
// another queue, or each to the queue that it came from.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_StartMessageMoveTask.html
func (s *Service) startMessageMoveTask(ctx context.Context, c Caller, in *sqs.StartMessageMoveTaskInput) (Result, *protocol.Error) {
	if deref(in.SourceARN) == "" {
		return Result{}, missing(memberSourceARN)
	}

	source, err := s.openARN(ctx, c, engine.ActionStartMove, *in.SourceARN, memberSourceARN)
	if err != nil {
		return Result{}, err
	}

	sources, failure := source.Sources(ctx, "", 1)
	switch {
	case failure != nil:
		return Result{}, translateMove(failure)
	case len(sources.Queues) == 0:
		return Result{}, protocol.InvalidParameterValue.New(textNoDeadLetters)
	}

	var target *engine.Grant
	if in.DestinationARN != nil {
		opened, err := s.moveTarget(ctx, c, source.Queue, *in.DestinationARN)
		if err != nil {
			return Result{}, err
		}
		target = &opened
	}

	perSecond := 0
	if rate := in.MaxNumberOfMessagesPerSecond; rate != nil {
		if !RangeMoveRate.Contains(int64(*rate)) {
			return Result{}, protocol.InvalidParameterValue.New(textMoveRate)
		}
		perSecond = int(*rate)
	}

	task, failure := source.StartMove(ctx, c.Who(), target, perSecond)
	if failure != nil {
		return Result{}, translateMove(failure)
	}
	handle := taskHandle(task)
	return Result{Output: &sqs.StartMessageMoveTaskOutput{TaskHandle: &handle}}, nil
}

// moveTarget opens a task's destination, which must be another queue of the same kind.
func (s *Service) moveTarget(ctx context.Context, c Caller, source *engine.Queue, text string) (engine.Grant, *protocol.Error) {
	if text == QueueARN(source.Name) {
		return engine.Grant{}, protocol.InvalidParameterValue.New(textSameQueue)
	}

	target, err := s.openARN(ctx, c, engine.ActionSend, text, memberDestinationARN)
	if err != nil {
		return engine.Grant{}, err
	}

	if target.Kind != source.Kind {
		return engine.Grant{}, protocol.InvalidParameterValue.New(textOtherKind)
	}
	return target, nil
}
