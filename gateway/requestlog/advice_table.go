package requestlog

import "queues/engine"

const (
	wrongKind = "Only FIFO queues accept a deduplication ID, and only standard queues accept a per-message delay."
	oldHandle = "The visibility timeout expired, or the message was received again or deleted. Use the latest receipt handle before the timeout expires."
	noKMS     = "This server does not use KMS. It reads its keys from the --encryption-keys file."
	sendLess  = `The size limit includes the body and the attributes. Send a smaller message, or a reference to the content. ` +
		`A queue's MaximumMessageSize is at most 1 MiB; for larger messages, see "queues help extended-limits".`
	slowDown = "Send fewer requests, use batches, or raise the limit."
	checkKey = "Check the secret key, and that the client signs for the right service."
)

// adviceByMistake is the most specific advice.
var adviceByMistake = map[Mistake]string{
	WrongClock:   "The clocks of client and server differ by more than 15 minutes, or a presigned URL is too old. Check both clocks.",
	WrongService: "The client signs for another service. Set its signing name to the one in the error.",
	OtherService: `This server provides only SQS and SNS. Give other services their own endpoints. In development, use "queues dev --forward" or the queues-dev image, where --run-functions creates your project's tables and buckets.`,
	NoAction:     "This is not an SQS call. Send health checks to /health/ready on the admin port.",
}

// adviceByLimit continues the advice of a quota.
var adviceByLimit = map[engine.Limit]string{
	engine.LimitKeyRate:       slowDown,
	engine.LimitQueueRate:     slowDown,
	engine.LimitQueuesAPI:     slowDown,
	engine.LimitQueues:        "Delete what is unused, or raise the limit.",
	engine.LimitStoredBytes:   "Check that consumers delete the messages that they receive, and look for large dead-letter queues, or raise the limit.",
	engine.LimitInFlight:      adviceByCause[engine.InFlightLimit],
	engine.LimitSubscriptions: "Delete unused subscriptions, or spread them over several topics.",
}

// adviceByCause covers errors whose engine code is more specific than their wire code.
var adviceByCause = map[engine.Code]string{
	engine.TooManyQueues:      "Delete unused queues, or raise --max-queues.",
	engine.MemoryLimit:        "Delete unused queues, topics and subscriptions, or give the server more memory and raise --max-request-memory.",
	engine.QueueFull:          "Check whether the queue's consumers are running and deleting the messages that they receive. Sends succeed again as soon as there is free space.",
	engine.AccountFull:        "Check the account's largest queues, including dead-letter queues. Sends succeed again as soon as there is free space.",
	engine.NoGroup:            "Every message sent to a FIFO queue needs a message group ID. Messages with the same ID are delivered in order.",
	engine.NoDedup:            "Give each message a deduplication ID, or enable content-based deduplication.",
	engine.DedupNotAllowed:    wrongKind,
	engine.DelayNotAllowed:    wrongKind,
	engine.MessageTooLong:     sendLess,
	engine.MessageGone:        oldHandle,
	engine.StaleReceipt:       oldHandle,
	engine.ExpiredReceipt:     oldHandle,
	engine.InvalidReceipt:     "The receipt handle belongs to another queue. Use the URL of the queue that the message was received from.",
	engine.AttemptChanged:     "Use a new ReceiveRequestAttemptId for each receive. Reuse one only to retry a receive whose response was lost.",
	engine.VisibilityLimit:    "A message can stay in flight for at most 12 hours after it is received. Split longer work into several messages.",
	engine.InFlightLimit:      "Too many messages are in flight. Delete each message after processing it. A full disk can also cause this error.",
	engine.NoTarget:           "Create the dead-letter queue first, in the same region.",
	engine.TargetKindMismatch: "The dead-letter queue must have the same type (standard or FIFO) as its source queue.",
	engine.TargetDeniesSource: "Add this queue to the RedriveAllowPolicy of the dead-letter queue.",
	engine.MoveInProgress:     "Wait for the queue's current redrive to finish, or cancel it.",
	engine.NotLocal:           "A migrating queue accepts neither messages from topics nor messages beyond the limits of SQS. Find the queue with \"queues migrate status\", and switch it to the stage local.",
	engine.RegionNotAllowed:   "Make the client sign for the server's region. \"queues help regions\" shows how.",
	engine.UpstreamFailed:     "SDKs retry automatically. If the error persists, \"queues migrate status\" shows what is wrong with the queue's upstream.",
	engine.MoveEnded:          "The redrive has already finished, so it cannot be canceled.",
	engine.Overloaded:         "The server is overloaded. Send fewer requests, or use batches, which need fewer commits.",
	engine.Unavailable:        "The request had no effect. Check the free disk space and the server's log.",
	engine.OutcomeUnknown:     "The call may have taken effect. Retrying a send can create a duplicate message.",
	engine.Closed:             "The server was stopping. The request had no effect, and SDKs retry automatically.",
}

// adviceByCode covers every AWS-style error code, without the "Exception" suffix.
var adviceByCode = map[string]string{
	"QueueDoesNotExist":            "The queue URL is missing or malformed. Use the one that CreateQueue or GetQueueUrl returns.",
	"QueueNameExists":              "CreateQueue does not change an existing queue. Use SetQueueAttributes to change the queue, or GetQueueUrl to look it up.",
	"QueueDeletedRecently":         "Wait a minute or use another name. For tests, start the server with --no-cooldowns.",
	"InvalidAttributeName":         "Check the spelling. Some attributes are read-only, and some exist on FIFO queues only.",
	"InvalidAttributeValue":        "Times are whole seconds, sizes are bytes, and policies are JSON inside a string.",
	"InvalidMessageContents":       "A message body must be text without control characters. Encode binary content as base64.",
	"UnsupportedOperation":         "SQS does not support this operation. Remove the parameter named in the error.",
	"EmptyBatchRequest":            "Skip the call if the batch is empty.",
	"TooManyEntriesInBatchRequest": "Split the batch into calls of 10 entries at most.",
	"BatchEntryIdsNotDistinct":     "Give each entry its own Id, such as its index in the batch.",
	"InvalidBatchEntryId":          "Use the entry's index in the batch as its Id.",
	"BatchRequestTooLong":          "The size limit applies to the whole batch. Send fewer messages per batch.",
	"ReceiptHandleIsInvalid":       "Use the ReceiptHandle from a receive on this server, unchanged. A MessageId is not a handle.",
	"MessageNotInflight":           "The visibility timeout had already expired. Extend it before it expires.",
	"InvalidIdFormat":              "Receive the message again and use the new handle.",
	"PurgeQueueInProgress":         "Wait a minute. For tests, start the server with --no-cooldowns.",
	"OverLimit":                    "Reduce your usage, or raise the limit named in the error.",
	"RequestThrottled":             slowDown,
	"Throttling":                   slowDown,
	"InvalidSecurity":              "Use Signature Version 4, and https:// if the server requires TLS.",
	"InvalidAddress":               "Use the queue URL that CreateQueue or GetQueueUrl returns.",
	"ResourceNotFound":             "Check the region, account and name in the ARN, or the task's handle.",
	"KmsAccessDenied":              "Give the queue a key that its account may use. \"queues admin encryption list\" shows them.",
	"KmsDisabled":                  "Run \"queues admin encryption enable\". Until then, messages encrypted with the key cannot be received, but still expire.",
	"KmsInvalidKeyUsage":           noKMS,
	"KmsInvalidState":              "Restore the key material from a backup of the key file.",
	"KmsNotFound":                  "Check KmsMasterKeyId against \"queues admin encryption list\", and that every node has the key file.",
	"KmsOptInRequired":             noKMS,
	"KmsThrottled":                 noKMS,
	"InvalidParameterValue":        "Correct the value named in the error. Retrying the same request will fail again.",
	"MissingRequiredParameter":     "Set the parameter named in the error. An empty string counts as missing.",
	"Serialization":                "Check that the body matches its Content-Type and that each value has the correct type.",
	"UnknownOperation":             "This server supports only SQS and SNS. Check the action, and that clients of other services do not use this endpoint.",
	"AccessDenied":                 "A policy must allow the action, and no policy may deny it. To see why this call is denied, run " + explainKey + " on the server.",
	"UnrecognizedClient":           "Use an access key that \"queues key list\" shows.",
	"InvalidSignature":             checkKey,
	"IncompleteSignature":          "Check that the access key ID and the secret key are not swapped and contain no spaces.",
	"ExpiredToken":                 "Create new credentials with \"queues key create\".",
	"MissingAuthenticationToken":   "Give the client an access key, so that it signs its calls.",
	"InternalFailure":              "This is an internal server error. Please report it, with the cause from the server log.",
	"ServiceUnavailable":           "SDKs retry automatically. If the error persists, see /health/ready and the server's log.",

	// The other APIs.
	"SignatureDoesNotMatch": checkKey,
	"InvalidAction":         "The only supported STS actions are AssumeRoleWithWebIdentity and GetCallerIdentity.",
	"InvalidIdentityToken":  "The token's issuer and audience must be in the keys file. See the server log for the cause.",
	"ExpiredTokenException": "Read the token's file again for each call, and check the clocks.",
	"IDPCommunicationError": "The server cannot fetch the issuer's keys. See the server log for the cause.",
	"not_found":             "Check the path. SQS clients use the server's address without a path as the endpoint.",
}

// adviceOfQueuesAPI has the codes of the Queues API.
var adviceOfQueuesAPI = map[string]string{
	"unknown_field":              "Check the spelling. /v1/openapi.yaml lists every field.",
	"immutable_field":            "Create a new queue, switch the producers to it, and then drain and delete the old queue.",
	"invalid_redrive":            "Specify the name, ID or slug of another queue of the same type in the same region.",
	"invalid_policy":             "Send the same document as for the Policy attribute of SQS.",
	"invalid_endpoint":           "Use a public HTTPS address, or list the endpoint's network with --push-to.",
	"missing_group_id":           "Messages with the same groupId keep their order. Use the id of a customer or an order, for example.",
	"missing_dedup_id":           "Use an id that stays the same when the send is retried.",
	"unsupported_for_queue_type": "Remove the field named in the error, or use a queue of the other type.",
	"receipt_handle_invalid":     "Use the receiptHandle of a receive on this server, unchanged. A messageId is not a handle.",
	"receipt_handle_stale":       "If the work takes longer than the visibility timeout, raise the timeout or extend it during processing.",
	"not_a_dead_letter_queue":    "Start the redrive on the dead-letter queue, not on its source.",
	"unauthenticated":            "Send a token that \"queues key list\" shows. An access key is not a token.",
	"queue_not_found":            "Check the name, the project and ?region=. A queue that is created again has a new id and slug.",
	"subscription_not_found":     "Create the subscription with POST first.",
	"redrive_not_found":          "List the redrives of the dead-letter queue.",
	"policy_not_found":           "The queue has no access policy, so only the policies of its callers apply.",
	"method_not_allowed":         "Use a method named in the error.",
	"invalid_range":              "Request a byte range within the message body.",
	"queue_in_use":               "Request the queue's dead-letter-sources to see which queues use it, or check its topic subscriptions.",
	"queue_name_taken":           "Find the queue with ?name=, and change it with PATCH.",
	"queue_limit_exceeded":       "Delete unused queues, or raise --max-queues. To have more than 1,000 queues in a project, create them through the SQS API.",
	"subscription_exists":        "A queue can have only one subscription. Change it with PATCH.",
	"encryption_key_unavailable": "Enable the key named in the error, or put it back into the key file. See \"queues admin encryption list\".",
	"message_too_large":          sendLess,
	"unavailable":                "Retry after Retry-After. If the error persists, see /health/ready and the server's log.",
	"invalid_request":            adviceByCode["InvalidParameterValue"],
	"too_many_tags":              adviceByCode["InvalidParameterValue"],
	"too_many_attributes":        adviceByCode["InvalidParameterValue"],
	"attribute_name_too_long":    adviceByCode["InvalidParameterValue"],
	"invalid_message_contents":   adviceByCode["InvalidMessageContents"],
	"access_denied":              adviceByCode["AccessDenied"],
	"queue_deleted_recently":     adviceByCode["QueueDeletedRecently"],
	"batch_too_large":            adviceByCode["BatchRequestTooLong"],
	"throttled":                  adviceByCode["Throttling"],
	"purge_too_soon":             adviceByCode["PurgeQueueInProgress"],
	"internal":                   adviceByCode["InternalFailure"],
	"visibility_limit_exceeded":  adviceByCause[engine.VisibilityLimit],
	"not_local":                  adviceByCause[engine.NotLocal],
	"redrive_in_progress":        adviceByCause[engine.MoveInProgress],
	"redrive_ended":              adviceByCause[engine.MoveEnded],
	"in_flight_limit":            adviceByCause[engine.InFlightLimit],
	"storage_limit":              adviceByCause[engine.QueueFull],
	"overloaded":                 adviceByCause[engine.Overloaded],
}
