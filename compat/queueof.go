package compat

import (
	"strings"

	"queues/protocol"
	"queues/protocol/sqs"
)

// QueueOf returns a call's queue for the log: the URL or name as given, or the last
// part of the ARN. It returns "" if the call names no queue.
func QueueOf(call protocol.Call) string {
	var arn string
	switch in := call.Input.(type) {
	case *sqs.StartMessageMoveTaskInput:
		arn = deref(in.SourceARN)
	case *sqs.ListMessageMoveTasksInput:
		arn = deref(in.SourceARN)
	case *sqs.CancelMessageMoveTaskInput:
		_, arn, _ = readTaskHandle(deref(in.TaskHandle))
	default:
		return sqs.Queue(call)
	}
	return arn[strings.LastIndexByte(arn, ':')+1:]
}
