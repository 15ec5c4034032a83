package sqs

import "queues/protocol"

// namespace precedes the name of an error in JSON's __type member.
const namespace = "com.amazonaws.sqs"

// SQS's own errors. Each variable is named after its JSON shape, less any "Exception"
// suffix. AWS lists them on the page of each action:
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_Operations.html
var (
	QueueDoesNotExist = &protocol.Kind{
		Shape:        "QueueDoesNotExist",
		Namespace:    namespace,
		QueryCode:    "AWS.SimpleQueueService.NonExistentQueue",
		Status:       400,
		Fault:        protocol.Sender,
		Message:      "The specified queue does not exist.",
		QueryMessage: "The specified queue does not exist for this wsdl version.",
	}
	QueueNameExists = &protocol.Kind{
		Shape:     "QueueNameExists",
		Namespace: namespace,
		QueryCode: "QueueAlreadyExists",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "A queue already exists with the same name and a different value for an attribute.",
	}
	QueueDeletedRecently = &protocol.Kind{
		Shape:     "QueueDeletedRecently",
		Namespace: namespace,
		QueryCode: "AWS.SimpleQueueService.QueueDeletedRecently",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "You must wait 60 seconds after deleting a queue before you can create another with the same name.",
	}
	InvalidAttributeName = &protocol.Kind{
		Shape:     "InvalidAttributeName",
		Namespace: namespace,
		QueryCode: "InvalidAttributeName",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "The specified attribute does not exist.",
	}
	InvalidAttributeValue = &protocol.Kind{
		Shape:     "InvalidAttributeValue",
		Namespace: namespace,
		QueryCode: "InvalidAttributeValue",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "A queue attribute value is invalid.",
	}
	InvalidMessageContents = &protocol.Kind{
		Shape:     "InvalidMessageContents",
		Namespace: namespace,
		QueryCode: "InvalidMessageContents",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "The message contains characters outside the allowed set.",
	}
	UnsupportedOperation = &protocol.Kind{
		Shape:     "UnsupportedOperation",
		Namespace: namespace,
		QueryCode: "AWS.SimpleQueueService.UnsupportedOperation",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "The operation is not supported.",
	}
	EmptyBatchRequest = &protocol.Kind{
		Shape:     "EmptyBatchRequest",
		Namespace: namespace,
		QueryCode: "AWS.SimpleQueueService.EmptyBatchRequest",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "The batch request does not contain any entries.",
	}
	TooManyEntriesInBatchRequest = &protocol.Kind{
		Shape:     "TooManyEntriesInBatchRequest",
		Namespace: namespace,
		QueryCode: "AWS.SimpleQueueService.TooManyEntriesInBatchRequest",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "The batch request contains more entries than permissible.",
	}
	BatchEntryIDsNotDistinct = &protocol.Kind{
		Shape:     "BatchEntryIdsNotDistinct",
		Namespace: namespace,
		QueryCode: "AWS.SimpleQueueService.BatchEntryIdsNotDistinct",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "Two or more batch entries in the request have the same Id.",
	}
	InvalidBatchEntryID = &protocol.Kind{
		Shape:     "InvalidBatchEntryId",
		Namespace: namespace,
		QueryCode: "AWS.SimpleQueueService.InvalidBatchEntryId",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "A batch entry id can only contain alphanumeric characters, hyphens and underscores. It can be at most 80 letters long.",
	}
	BatchRequestTooLong = &protocol.Kind{
		Shape:     "BatchRequestTooLong",
		Namespace: namespace,
		QueryCode: "AWS.SimpleQueueService.BatchRequestTooLong",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "The length of all the messages put together is more than the limit.",
	}
	ReceiptHandleIsInvalid = &protocol.Kind{
		Shape:     "ReceiptHandleIsInvalid",
		Namespace: namespace,
		QueryCode: "ReceiptHandleIsInvalid",
		Status:    404,
		Fault:     protocol.Sender,
		Message:   "The specified receipt handle is not valid.",
	}
	MessageNotInflight = &protocol.Kind{
		Shape:     "MessageNotInflight",
		Namespace: namespace,
		QueryCode: "AWS.SimpleQueueService.MessageNotInflight",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "The specified message is not in flight.",
	}
	InvalidIDFormat = &protocol.Kind{
		Shape:     "InvalidIdFormat",
		Namespace: namespace,
		QueryCode: "InvalidIdFormat",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "The specified receipt handle is not valid for the current version.",
	}
	PurgeQueueInProgress = &protocol.Kind{
		Shape:     "PurgeQueueInProgress",
		Namespace: namespace,
		QueryCode: "AWS.SimpleQueueService.PurgeQueueInProgress",
		Status:    403,
		Fault:     protocol.Sender,
		Message:   "The queue was purged within the last 60 seconds.",
	}
	OverLimit = &protocol.Kind{
		Shape:     "OverLimit",
		Namespace: namespace,
		QueryCode: "OverLimit",
		Status:    403,
		Fault:     protocol.Sender,
		Message:   "The action exceeds a limit.",
	}
	RequestThrottled = &protocol.Kind{
		Shape:     "RequestThrottled",
		Namespace: namespace,
		QueryCode: "RequestThrottled",
		Status:    403,
		Fault:     protocol.Sender,
		Message:   "The request was denied because of too many requests.",
	}
	InvalidSecurity = &protocol.Kind{
		Shape:     "InvalidSecurity",
		Namespace: namespace,
		QueryCode: "InvalidSecurity",
		Status:    403,
		Fault:     protocol.Sender,
		Message:   "The request was not made over a secure connection, or its signature is not valid.",
	}
	InvalidAddress = &protocol.Kind{
		Shape:     "InvalidAddress",
		Namespace: namespace,
		QueryCode: "InvalidAddress",
		Status:    404,
		Fault:     protocol.Sender,
		Message:   "The specified address is not valid.",
	}
	ResourceNotFound = &protocol.Kind{
		Shape:     "ResourceNotFoundException",
		Namespace: namespace,
		QueryCode: "ResourceNotFoundException",
		Status:    404,
		Fault:     protocol.Sender,
		Message:   "One or more of the specified resources do not exist.",
	}
	KmsAccessDenied = &protocol.Kind{
		Shape:     "KmsAccessDenied",
		Namespace: namespace,
		QueryCode: "KMS.AccessDeniedException",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "Access to the encryption key was denied.",
	}
	KmsDisabled = &protocol.Kind{
		Shape:     "KmsDisabled",
		Namespace: namespace,
		QueryCode: "KMS.DisabledException",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "The encryption key is disabled.",
	}
	KmsInvalidKeyUsage = &protocol.Kind{
		Shape:     "KmsInvalidKeyUsage",
		Namespace: namespace,
		QueryCode: "KMS.InvalidKeyUsageException",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "The encryption key cannot be used for this operation.",
	}
	KmsInvalidState = &protocol.Kind{
		Shape:     "KmsInvalidState",
		Namespace: namespace,
		QueryCode: "KMS.InvalidStateException",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "The state of the encryption key does not allow this operation.",
	}
	KmsNotFound = &protocol.Kind{
		Shape:     "KmsNotFound",
		Namespace: namespace,
		QueryCode: "KMS.NotFoundException",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "The encryption key was not found.",
	}
	KmsOptInRequired = &protocol.Kind{
		Shape:     "KmsOptInRequired",
		Namespace: namespace,
		QueryCode: "KMS.OptInRequired",
		Status:    403,
		Fault:     protocol.Sender,
		Message:   "The encryption key needs a subscription.",
	}
	KmsThrottled = &protocol.Kind{
		Shape:     "KmsThrottled",
		Namespace: namespace,
		QueryCode: "KMS.ThrottlingException",
		Status:    400,
		Fault:     protocol.Sender,
		Message:   "Requests for the encryption key are being throttled.",
	}
)

// kinds lists the errors above.
var kinds = []*protocol.Kind{
	QueueDoesNotExist,
	QueueNameExists,
	QueueDeletedRecently,
	InvalidAttributeName,
	InvalidAttributeValue,
	InvalidMessageContents,
	UnsupportedOperation,
	EmptyBatchRequest,
	TooManyEntriesInBatchRequest,
	BatchEntryIDsNotDistinct,
	InvalidBatchEntryID,
	BatchRequestTooLong,
	ReceiptHandleIsInvalid,
	MessageNotInflight,
	InvalidIDFormat,
	PurgeQueueInProgress,
	OverLimit,
	RequestThrottled,
	InvalidSecurity,
	InvalidAddress,
	ResourceNotFound,
	KmsAccessDenied,
	KmsDisabled,
	KmsInvalidKeyUsage,
	KmsInvalidState,
	KmsNotFound,
	KmsOptInRequired,
	KmsThrottled,
}
