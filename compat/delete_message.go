package compat

import (
	"context"
	"strings"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// deleteMessage acknowledges one message.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_DeleteMessage.html
func (s *Service) deleteMessage(ctx context.Context, c Caller, in *sqs.DeleteMessageInput) (Result, *protocol.Error) {
	q, err := s.open(ctx, &c, engine.ActionAcknowledge, in.QueueURL)
	if err != nil {
		return Result{}, err
	}
	if err := checkHandle(in.ReceiptHandle); err != nil {
		return Result{}, err
	}

	outcomes, err := acknowledge(ctx, q, []string{*in.ReceiptHandle})
	if err != nil {
		return Result{}, err
	}

	return Result{}, outcomes[0]
}

// checkHandle rejects a missing or oversized receipt handle.
func checkHandle(handle *string) *protocol.Error {
	switch {
	case strings.TrimSpace(deref(handle)) == "":
		return missing("ReceiptHandle")
	case len(*handle) > maxReceiptHandle:
		return translate(&engine.Error{Code: engine.UnknownReceipt, Text: "the handle is too long"}, errorContext{Handle: *handle})
	}
	return nil
}

// acknowledge deletes messages by handle and returns one outcome for each, nil on
// success. A message that is already gone counts as deleted. On a standard queue any
// handle of a message deletes it, even during a newer receive, as recorded on AWS. Otherwise
// a job that outlasts its visibility timeout would repeat forever. On a FIFO queue a handle
// is valid until its timeout expires.
func acknowledge(ctx context.Context, q engine.Grant, handles []string) ([]*protocol.Error, *protocol.Error) {
	params := engine.AcknowledgeHandlesParams{Handles: handles, Stale: engine.AcceptStale}
	if q.Kind == engine.FIFO {
		params.Stale = engine.RejectStale
		params.RejectExpired = true
	}

	results, err := q.Acknowledge(ctx, params)
	if err != nil {
		return nil, translate(err, errorContext{Queue: q.Name.Name})
	}

	outcomes := make([]*protocol.Error, len(results))
	for i, err := range results {
		if err == nil {
			continue
		}

		code := engine.ErrorCode(err)
		// A standard queue still rejects some handles from before a restore or a failover. AWS has no
		// error for that: it documents that a delete with an old handle may succeed without deleting.
		staleOnStandard := code == engine.StaleReceipt && q.Kind != engine.FIFO
		if code != engine.MessageGone && !staleOnStandard {
			outcomes[i] = translate(err, errorContext{Queue: q.Name.Name, Handle: handles[i]})
		}
	}
	return outcomes, nil
}
