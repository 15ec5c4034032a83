package compat

import (
	"context"
	"time"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// changeMessageVisibility sets a message's visibility timeout, counted from now.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_ChangeMessageVisibility.html
func (s *Service) changeMessageVisibility(ctx context.Context, c Caller, in *sqs.ChangeMessageVisibilityInput) (Result, *protocol.Error) {
	q, err := s.open(ctx, &c, engine.ActionChangeVisibility, in.QueueURL)
	if err != nil {
		return Result{}, err
	}
	if err := checkVisibilityChange(in.ReceiptHandle, in.VisibilityTimeout, "VisibilityTimeout"); err != nil {
		return Result{}, err
	}

	outcomes, err := changeVisibility(ctx, q, []visibilityChange{{*in.ReceiptHandle, *in.VisibilityTimeout}})
	if err != nil {
		return Result{}, err
	}

	return Result{}, outcomes[0]
}

// checkVisibilityChange validates a receipt handle and a new timeout, whose name in the request is timeoutMember. An
// invalid timeout takes precedence over a malformed handle.
func checkVisibilityChange(handle *string, seconds *int32, timeoutMember string) *protocol.Error {
	handleErr := checkHandle(handle)
	switch {
	case handleErr != nil && handleErr.Kind == protocol.MissingParameter:
		return handleErr
	case seconds == nil:
		return missing(timeoutMember)
	case !RangeVisibility.Contains(int64(*seconds)):
		return invalid(*seconds, "VisibilityTimeout", "VisibilityTimeout must be an integer between 0 and 43200.")
	}
	return handleErr
}

// visibilityChange is a new timeout, in seconds, for the message of a handle.
type visibilityChange struct {
	Handle  string
	Seconds int32
}

// changeVisibility sets new timeouts and returns one outcome for each, nil on success. On a
// standard queue any handle of a message works, even after its timeout has expired. On
// a FIFO queue an expired handle fails.
func changeVisibility(ctx context.Context, q engine.Grant, list []visibilityChange) ([]*protocol.Error, *protocol.Error) {
	changes := make([]engine.HandleChange, len(list))
	for i, h := range list {
		changes[i] = engine.HandleChange{Handle: h.Handle, Timeout: time.Duration(h.Seconds) * time.Second}
	}
	p := engine.ChangeHandlesParams{Changes: changes, Stale: engine.AcceptStale, MaxTotal: MaxTotalVisibility}
	if q.Kind == engine.FIFO {
		p.Stale = engine.RejectStale
		p.RejectExpired = true
	}

	results, err := q.ChangeVisibility(ctx, p)
	if err != nil {
		return nil, translate(err, errorContext{Queue: q.Name.Name})
	}

	outcomes := make([]*protocol.Error, len(results))
	for i, err := range results {
		if err != nil {
			outcomes[i] = translate(err, errorContext{
				Queue:            q.Name.Name,
				Handle:           list[i].Handle,
				IsStandardChange: q.Kind == engine.Standard,
				Timeout:          list[i].Seconds,
			})
		}
	}
	return outcomes, nil
}
