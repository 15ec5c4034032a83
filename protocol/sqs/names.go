// Package sqs describes the SQS API: its operations, types and errors.
package sqs

import "queues/protocol"

// The inputs and outputs.
type (
	SendMessageInput                         = protocol.SendMessageInput
	SendMessageOutput                        = protocol.SendMessageOutput
	SendMessageBatchInput                    = protocol.SendMessageBatchInput
	SendMessageBatchOutput                   = protocol.SendMessageBatchOutput
	ReceiveMessageInput                      = protocol.ReceiveMessageInput
	ReceiveMessageOutput                     = protocol.ReceiveMessageOutput
	DeleteMessageInput                       = protocol.DeleteMessageInput
	DeleteMessageBatchInput                  = protocol.DeleteMessageBatchInput
	DeleteMessageBatchOutput                 = protocol.DeleteMessageBatchOutput
	ChangeMessageVisibilityInput             = protocol.ChangeMessageVisibilityInput
	ChangeMessageVisibilityBatchInput        = protocol.ChangeMessageVisibilityBatchInput
	ChangeMessageVisibilityBatchOutput       = protocol.ChangeMessageVisibilityBatchOutput
	MessageAttributeValue                    = protocol.MessageAttributeValue
	SendMessageBatchRequestEntry             = protocol.SendMessageBatchRequestEntry
	SendMessageBatchResultEntry              = protocol.SendMessageBatchResultEntry
	DeleteMessageBatchRequestEntry           = protocol.DeleteMessageBatchRequestEntry
	DeleteMessageBatchResultEntry            = protocol.DeleteMessageBatchResultEntry
	ChangeMessageVisibilityBatchRequestEntry = protocol.ChangeMessageVisibilityBatchRequestEntry
	ChangeMessageVisibilityBatchResultEntry  = protocol.ChangeMessageVisibilityBatchResultEntry
	BatchResultErrorEntry                    = protocol.BatchResultErrorEntry
	Message                                  = protocol.Message
	CreateQueueInput                         = protocol.CreateQueueInput
	CreateQueueOutput                        = protocol.CreateQueueOutput
	DeleteQueueInput                         = protocol.DeleteQueueInput
	GetQueueURLInput                         = protocol.GetQueueURLInput
	GetQueueURLOutput                        = protocol.GetQueueURLOutput
	ListQueuesInput                          = protocol.ListQueuesInput
	ListQueuesOutput                         = protocol.ListQueuesOutput
	PurgeQueueInput                          = protocol.PurgeQueueInput
	GetQueueAttributesInput                  = protocol.GetQueueAttributesInput
	GetQueueAttributesOutput                 = protocol.GetQueueAttributesOutput
	SetQueueAttributesInput                  = protocol.SetQueueAttributesInput
	ListDeadLetterSourceQueuesInput          = protocol.ListDeadLetterSourceQueuesInput
	ListDeadLetterSourceQueuesOutput         = protocol.ListDeadLetterSourceQueuesOutput
	TagQueueInput                            = protocol.TagQueueInput
	UntagQueueInput                          = protocol.UntagQueueInput
	ListQueueTagsInput                       = protocol.ListQueueTagsInput
	ListQueueTagsOutput                      = protocol.ListQueueTagsOutput
	AddPermissionInput                       = protocol.AddPermissionInput
	RemovePermissionInput                    = protocol.RemovePermissionInput
	StartMessageMoveTaskInput                = protocol.StartMessageMoveTaskInput
	StartMessageMoveTaskOutput               = protocol.StartMessageMoveTaskOutput
	CancelMessageMoveTaskInput               = protocol.CancelMessageMoveTaskInput
	CancelMessageMoveTaskOutput              = protocol.CancelMessageMoveTaskOutput
	ListMessageMoveTasksInput                = protocol.ListMessageMoveTasksInput
	ListMessageMoveTasksOutput               = protocol.ListMessageMoveTasksOutput
	ListMessageMoveTasksResultEntry          = protocol.ListMessageMoveTasksResultEntry
)

// The operations.
const (
	AddPermission                = protocol.AddPermission
	CancelMessageMoveTask        = protocol.CancelMessageMoveTask
	ChangeMessageVisibility      = protocol.ChangeMessageVisibility
	ChangeMessageVisibilityBatch = protocol.ChangeMessageVisibilityBatch
	CreateQueue                  = protocol.CreateQueue
	DeleteMessage                = protocol.DeleteMessage
	DeleteMessageBatch           = protocol.DeleteMessageBatch
	DeleteQueue                  = protocol.DeleteQueue
	GetQueueAttributes           = protocol.GetQueueAttributes
	GetQueueURL                  = protocol.GetQueueURL
	ListDeadLetterSourceQueues   = protocol.ListDeadLetterSourceQueues
	ListMessageMoveTasks         = protocol.ListMessageMoveTasks
	ListQueueTags                = protocol.ListQueueTags
	ListQueues                   = protocol.ListQueues
	PurgeQueue                   = protocol.PurgeQueue
	ReceiveMessage               = protocol.ReceiveMessage
	RemovePermission             = protocol.RemovePermission
	SendMessage                  = protocol.SendMessage
	SendMessageBatch             = protocol.SendMessageBatch
	SetQueueAttributes           = protocol.SetQueueAttributes
	StartMessageMoveTask         = protocol.StartMessageMoveTask
	TagQueue                     = protocol.TagQueue
	UntagQueue                   = protocol.UntagQueue
)

// The errors and digests.
var (
	QueueDoesNotExist            = protocol.QueueDoesNotExist
	QueueNameExists              = protocol.QueueNameExists
	QueueDeletedRecently         = protocol.QueueDeletedRecently
	InvalidAttributeName         = protocol.InvalidAttributeName
	InvalidAttributeValue        = protocol.InvalidAttributeValue
	InvalidMessageContents       = protocol.InvalidMessageContents
	UnsupportedOperation         = protocol.UnsupportedOperation
	EmptyBatchRequest            = protocol.EmptyBatchRequest
	TooManyEntriesInBatchRequest = protocol.TooManyEntriesInBatchRequest
	BatchEntryIDsNotDistinct     = protocol.BatchEntryIDsNotDistinct
	InvalidBatchEntryID          = protocol.InvalidBatchEntryID
	BatchRequestTooLong          = protocol.BatchRequestTooLong
	ReceiptHandleIsInvalid       = protocol.ReceiptHandleIsInvalid
	MessageNotInflight           = protocol.MessageNotInflight
	InvalidIDFormat              = protocol.InvalidIDFormat
	PurgeQueueInProgress         = protocol.PurgeQueueInProgress
	OverLimit                    = protocol.OverLimit
	RequestThrottled             = protocol.RequestThrottled
	InvalidSecurity              = protocol.InvalidSecurity
	InvalidAddress               = protocol.InvalidAddress
	ResourceNotFound             = protocol.ResourceNotFound
	KmsAccessDenied              = protocol.KmsAccessDenied
	KmsDisabled                  = protocol.KmsDisabled
	KmsInvalidKeyUsage           = protocol.KmsInvalidKeyUsage
	KmsInvalidState              = protocol.KmsInvalidState
	KmsNotFound                  = protocol.KmsNotFound
	KmsOptInRequired             = protocol.KmsOptInRequired
	KmsThrottled                 = protocol.KmsThrottled
	MD5OfBody                    = protocol.MD5OfBody
	MD5OfAttributes              = protocol.MD5OfAttributes
)
