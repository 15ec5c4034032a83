package awsapi

import (
	"cmp"
	"strings"

	"queues/compat"
	"queues/engine"
	"queues/gateway/requestlog"
	"queues/protocol"
	"queues/protocol/sqs"
)

// sqsChanges lists the actions that are always logged. CreateQueue is logged if it created
// a queue.
var sqsChanges = map[protocol.Operation]bool{
	sqs.DeleteQueue:           true,
	sqs.PurgeQueue:            true,
	sqs.StartMessageMoveTask:  true,
	sqs.CancelMessageMoveTask: true,
	sqs.SetQueueAttributes:    true,
	sqs.TagQueue:              true,
	sqs.UntagQueue:            true,
	sqs.AddPermission:         true,
	sqs.RemovePermission:      true,
}

// queueName is a fmt.Stringer that extracts a call's queue name only when the log needs it.
type queueName call

// String returns the queue name from the call's input or else the request's path, or "" if there is none.
// The gateway hides an invalid name.
func (n *queueName) String() string {
	inPath, _ := compat.Caller{}.ParseQueueURL(n.req.Path)
	return cmp.Or(compat.QueueOf(n.decoded), inPath.Name, strings.Trim(n.req.Path, "/"))
}

// failedEntries summarizes the failed entries of an SQS batch call, or returns nil if there are none.
// Clients often overlook these failures because the status is 200.
func failedEntries(result *compat.Result) *requestlog.Failure {
	var failed []sqs.BatchResultErrorEntry
	switch out := result.Output.(type) {
	case *sqs.SendMessageBatchOutput:
		failed = out.Failed
	case *sqs.DeleteMessageBatchOutput:
		failed = out.Failed
	case *sqs.ChangeMessageVisibilityBatchOutput:
		failed = out.Failed
	}
	if len(failed) == 0 {
		return nil
	}

	failure := &requestlog.Failure{Code: *failed[0].Code, Entries: len(failed)}
	for _, kind := range sqs.Service.Kinds() {
		if kind.QueryCode == *failed[0].Code {
			failure.Code = kind.Shape
		}
	}
	first := result.FirstFailed
	if first != nil && first.Cause != nil {
		failure.Cause = engine.ErrorCode(first.Cause)
	}
	if failed[0].Message != nil {
		failure.Text = *failed[0].Message
	}
	return failure
}
