package compat

import (
	"strings"

	"queues/protocol"
	"queues/protocol/sqs"
)

// QueueOf returns a call's queue for the log: the URL or name as given, or the last
// part of the ARN. It returns "" if the call names no queue.
func QueueOf(call protocol.Call) string {
	var source string
	switch in := call.Input.(type) {
	case *sqs.StartMessageMoveTaskInput:
		source = deref(in.SourceARN)
	case *sqs.ListMessageMoveTasksInput:
		source = deref(in.SourceARN)
	case *sqs.CancelMessageMoveTaskInput:
		_, source, _ = readTaskHandle(deref(in.TaskHandle))
	default:
		return sqs.Queue(call)
	}
	return source[strings.LastIndexByte(source, ':')+1:]
}
