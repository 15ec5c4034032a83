package sns

import "queues/protocol"

// PublishInput is the request of Publish.
type PublishInput struct {
	TopicARN               *string                                   `json:"TopicArn"`
	TargetARN              *string                                   `json:"TargetArn"`
	PhoneNumber            *string                                   `json:"PhoneNumber"`
	Message                *string                                   `json:"Message"`
	Subject                *string                                   `json:"Subject"`
	MessageStructure       *string                                   `json:"MessageStructure"`
	MessageAttributes      map[string]protocol.MessageAttributeValue `json:"MessageAttributes" query:"MessageAttributes,Name,Value"`
	MessageDeduplicationID *string                                   `json:"MessageDeduplicationId"`
	MessageGroupID         *string                                   `json:"MessageGroupId"`
}

// PublishOutput is the response of Publish. Only a FIFO topic gives a SequenceNumber.
type PublishOutput struct {
	MessageID      *string `json:"MessageId"`
	SequenceNumber *string `json:"SequenceNumber"`
}

// PublishBatchInput is the request of PublishBatch.
type PublishBatchInput struct {
	TopicARN *string                    `json:"TopicArn"`
	Entries  []PublishBatchRequestEntry `json:"PublishBatchRequestEntries"`
}

// PublishBatchRequestEntry is one message of a batch.
type PublishBatchRequestEntry struct {
	ID                     *string                                   `json:"Id"`
	Message                *string                                   `json:"Message"`
	Subject                *string                                   `json:"Subject"`
	MessageStructure       *string                                   `json:"MessageStructure"`
	MessageAttributes      map[string]protocol.MessageAttributeValue `json:"MessageAttributes" query:"MessageAttributes,Name,Value"`
	MessageDeduplicationID *string                                   `json:"MessageDeduplicationId"`
	MessageGroupID         *string                                   `json:"MessageGroupId"`
}

// PublishBatchOutput is the response of PublishBatch. AWS writes Failed first, also when
// it is empty, so neither list should be nil.
type PublishBatchOutput struct {
	Failed     []BatchResultErrorEntry   `json:"Failed"`
	Successful []PublishBatchResultEntry `json:"Successful"`
}

// PublishBatchResultEntry is the result for one entry that was published.
type PublishBatchResultEntry struct {
	ID             *string `json:"Id"`
	MessageID      *string `json:"MessageId"`
	SequenceNumber *string `json:"SequenceNumber"`
}

// BatchResultErrorEntry is the result for one entry that failed. Code is a Kind's
// QueryCode; SenderFault is true for the caller's mistakes.
type BatchResultErrorEntry struct {
	ID          *string `json:"Id"`
	Code        *string `json:"Code"`
	Message     *string `json:"Message"`
	SenderFault *bool   `json:"SenderFault"`
}
