// Package sqs describes the SQS API to package protocol: its operations, their inputs and
// outputs, and its errors. It also has what only SQS puts on the wire: the MD5 digests,
// and the queue in a request's path.
//
// AWS's reference:
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_Operations.html
package sqs

import "queues/protocol"

// The actions of the SQS API, in alphabetical order.
const (
	AddPermission                protocol.Operation = "AddPermission"
	CancelMessageMoveTask        protocol.Operation = "CancelMessageMoveTask"
	ChangeMessageVisibility      protocol.Operation = "ChangeMessageVisibility"
	ChangeMessageVisibilityBatch protocol.Operation = "ChangeMessageVisibilityBatch"
	CreateQueue                  protocol.Operation = "CreateQueue"
	DeleteMessage                protocol.Operation = "DeleteMessage"
	DeleteMessageBatch           protocol.Operation = "DeleteMessageBatch"
	DeleteQueue                  protocol.Operation = "DeleteQueue"
	GetQueueAttributes           protocol.Operation = "GetQueueAttributes"
	GetQueueURL                  protocol.Operation = "GetQueueUrl"
	ListDeadLetterSourceQueues   protocol.Operation = "ListDeadLetterSourceQueues"
	ListMessageMoveTasks         protocol.Operation = "ListMessageMoveTasks"
	ListQueueTags                protocol.Operation = "ListQueueTags"
	ListQueues                   protocol.Operation = "ListQueues"
	PurgeQueue                   protocol.Operation = "PurgeQueue"
	ReceiveMessage               protocol.Operation = "ReceiveMessage"
	RemovePermission             protocol.Operation = "RemovePermission"
	SendMessage                  protocol.Operation = "SendMessage"
	SendMessageBatch             protocol.Operation = "SendMessageBatch"
	SetQueueAttributes           protocol.Operation = "SetQueueAttributes"
	StartMessageMoveTask         protocol.Operation = "StartMessageMoveTask"
	TagQueue                     protocol.Operation = "TagQueue"
	UntagQueue                   protocol.Operation = "UntagQueue"
)

// Service is the SQS API. Read its requests with [Decode].
var Service = protocol.NewService(protocol.Model{
	Name:           "sqs",
	Version:        "2012-11-05",
	XMLNamespace:   "http://queue.amazonaws.com/doc/2012-11-05/",
	TargetPrefix:   "AmazonSQS.",
	Flattened:      true,
	XMLDeclaration: true,
	ErrorDetail:    true,
	Errors:         kinds,
	UnknownAction: func(action string) string {
		return "The action " + action + " is not valid for this endpoint."
	},
	Operations: []protocol.Definition{
		protocol.Define[AddPermissionInput, protocol.NoOutput](AddPermission),
		protocol.Define[CancelMessageMoveTaskInput, CancelMessageMoveTaskOutput](CancelMessageMoveTask),
		protocol.Define[ChangeMessageVisibilityInput, protocol.NoOutput](ChangeMessageVisibility),
		protocol.Define[ChangeMessageVisibilityBatchInput, ChangeMessageVisibilityBatchOutput](ChangeMessageVisibilityBatch),
		protocol.Define[CreateQueueInput, CreateQueueOutput](CreateQueue),
		protocol.Define[DeleteMessageInput, protocol.NoOutput](DeleteMessage),
		protocol.Define[DeleteMessageBatchInput, DeleteMessageBatchOutput](DeleteMessageBatch),
		protocol.Define[DeleteQueueInput, protocol.NoOutput](DeleteQueue),
		protocol.Define[GetQueueAttributesInput, GetQueueAttributesOutput](GetQueueAttributes),
		protocol.Define[GetQueueURLInput, GetQueueURLOutput](GetQueueURL),
		protocol.Define[ListDeadLetterSourceQueuesInput, ListDeadLetterSourceQueuesOutput](ListDeadLetterSourceQueues),
		protocol.Define[ListMessageMoveTasksInput, ListMessageMoveTasksOutput](ListMessageMoveTasks),
		protocol.Define[ListQueueTagsInput, ListQueueTagsOutput](ListQueueTags),
		protocol.Define[ListQueuesInput, ListQueuesOutput](ListQueues),
		protocol.Define[PurgeQueueInput, protocol.NoOutput](PurgeQueue),
		protocol.Define[ReceiveMessageInput, ReceiveMessageOutput](ReceiveMessage),
		protocol.Define[RemovePermissionInput, protocol.NoOutput](RemovePermission),
		protocol.Define[SendMessageInput, SendMessageOutput](SendMessage),
		protocol.Define[SendMessageBatchInput, SendMessageBatchOutput](SendMessageBatch),
		protocol.Define[SetQueueAttributesInput, protocol.NoOutput](SetQueueAttributes),
		protocol.Define[StartMessageMoveTaskInput, StartMessageMoveTaskOutput](StartMessageMoveTask),
		protocol.Define[TagQueueInput, protocol.NoOutput](TagQueue),
		protocol.Define[UntagQueueInput, protocol.NoOutput](UntagQueue),
	},
})
