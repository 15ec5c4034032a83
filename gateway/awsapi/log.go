package awsapi

import (
	"cmp"
	"strings"

	"queues/compat"
	"queues/gateway/requestlog"
	"queues/protocol"
)

// changes lists the actions that are always logged. CreateQueue is logged if it created
// a queue.
var changes = map[protocol.Operation]bool{
	protocol.DeleteQueue: true, protocol.PurgeQueue: true, protocol.StartMessageMoveTask: true, protocol.CancelMessageMoveTask: true,
	protocol.SetQueueAttributes: true, protocol.TagQueue: true, protocol.UntagQueue: true, protocol.AddPermission: true, protocol.RemovePermission: true,
}

// queueName is a call that names its queue for the log.
type queueName call

// String finds the name in the call's input, else in the request's path. Empty for
// none.
func (c *queueName) String() string {
	name := strings.TrimRight(cmp.Or(compat.QueueOf(c.decoded), c.req.Path), "/")
	return name[strings.LastIndexByte(name, '/')+1:]
}

// failedEntries describes the entries that failed in the output of a batch, or nil if
// there is none. Clients often overlook them, since the status is 200.
func failedEntries(output any) *requestlog.Failure {
	var failed []protocol.BatchResultErrorEntry
	switch out := output.(type) {
	case *protocol.SendMessageBatchOutput:
		failed = out.Failed
	case *protocol.DeleteMessageBatchOutput:
		failed = out.Failed
	case *protocol.ChangeMessageVisibilityBatchOutput:
		failed = out.Failed
	}
	if len(failed) == 0 {
		return nil
	}
	f := &requestlog.Failure{Code: *failed[0].Code, Entries: len(failed)}
	for _, kind := range protocol.Kinds() {
		if kind.QueryCode == *failed[0].Code {
			f.Code = kind.Shape
		}
	}
	if text := failed[0].Message; text != nil {
		f.Text = *text
	}
	return f
}
