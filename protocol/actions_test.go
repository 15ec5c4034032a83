package protocol_test

import (
	"queues/protocol"
	"queues/protocol/sqs"
)

// actionCase holds the expected input of an action's golden requests, and the output for its golden
// responses.
type actionCase struct {
	input  any
	output any
}

// trickyBody contains the characters that a codec might escape or alter incorrectly.
const trickyBody = "a\r\n\t\"<&>\\ é🚀"

func actionCases() map[protocol.Operation]actionCase {
	queue := new("http://localhost:9324/000000000000/orders")
	const arn = "arn:aws:sqs:us-east-1:000000000000:"
	attributes := map[string]sqs.MessageAttributeValue{
		"blob":  {DataType: new("Binary"), BinaryValue: []byte{1, 2, 3}},
		"color": {DataType: new("String"), StringValue: new("blue")},
		"list":  {DataType: new("String"), StringListValues: []string{"x", "y"}, BinaryListValues: [][]byte{{1}, {2}}},
	}
	system := map[string]sqs.MessageAttributeValue{"AWSTraceHeader": {DataType: new("String"), StringValue: new("Root=1-5759e988")}}
	failed := []sqs.BatchResultErrorEntry{
		{
			ID:          new("b"),
			SenderFault: new(true),
			Code:        new("ReceiptHandleIsInvalid"),
			Message:     new("The input receipt handle is invalid."),
		},
		{ID: new("c"), SenderFault: new(false), Code: new("InternalFailure")},
	}
	return map[protocol.Operation]actionCase{
		sqs.AddPermission: {input: &sqs.AddPermissionInput{
			QueueURL:      queue,
			Label:         new("share"),
			AWSAccountIDs: []string{"111122223333", "444455556666"},
			Actions:       []string{"SendMessage", "ReceiveMessage"},
		}},
		sqs.CancelMessageMoveTask: {
			input:  &sqs.CancelMessageMoveTaskInput{TaskHandle: new("dGFzaw==")},
			output: &sqs.CancelMessageMoveTaskOutput{ApproximateNumberOfMessagesMoved: new(int64(5_000_000_000))},
		},
		sqs.ChangeMessageVisibility: {input: &sqs.ChangeMessageVisibilityInput{
			QueueURL:          queue,
			ReceiptHandle:     new("AQEB+/w=="),
			VisibilityTimeout: new(int32(0)),
		}},
		sqs.ChangeMessageVisibilityBatch: {
			input: &sqs.ChangeMessageVisibilityBatchInput{
				QueueURL: queue,
				Entries: []sqs.ChangeMessageVisibilityBatchRequestEntry{
					{ID: new("a"), ReceiptHandle: new("h1"), VisibilityTimeout: new(int32(30))},
					{ID: new("b"), ReceiptHandle: new("h2")},
				},
			},
			output: &sqs.ChangeMessageVisibilityBatchOutput{
				Successful: []sqs.ChangeMessageVisibilityBatchResultEntry{{ID: new("a")}},
				Failed:     failed,
			},
		},
		sqs.CreateQueue: {
			input: &sqs.CreateQueueInput{
				QueueName:  new("orders.fifo"),
				Attributes: map[string]string{"FifoQueue": "true", "RedrivePolicy": `{"maxReceiveCount":3}`},
				Tags:       map[string]string{"team": "blue", "empty": ""},
			},
			output: &sqs.CreateQueueOutput{QueueURL: queue},
		},
		sqs.DeleteMessage: {input: &sqs.DeleteMessageInput{QueueURL: queue, ReceiptHandle: new("AQEB+/w==")}},
		sqs.DeleteMessageBatch: {
			input: &sqs.DeleteMessageBatchInput{
				QueueURL: queue,
				Entries: []sqs.DeleteMessageBatchRequestEntry{
					{ID: new("a"), ReceiptHandle: new("h1")}, {ID: new("b"), ReceiptHandle: new("h2")},
				},
			},
			output: &sqs.DeleteMessageBatchOutput{Successful: []sqs.DeleteMessageBatchResultEntry{{ID: new("a")}}, Failed: failed},
		},
		sqs.DeleteQueue: {input: &sqs.DeleteQueueInput{QueueURL: queue}},
		sqs.GetQueueAttributes: {
			input: &sqs.GetQueueAttributesInput{QueueURL: queue, AttributeNames: []string{"VisibilityTimeout", "QueueArn"}},
			output: &sqs.GetQueueAttributesOutput{Attributes: map[string]string{
				"VisibilityTimeout": "30",
				"QueueArn":          arn + "orders",
				"Policy":            `{"Version":"2012-10-17"}`,
			}},
		},
		sqs.GetQueueURL: {
			input:  &sqs.GetQueueURLInput{QueueName: new("orders"), QueueOwnerAWSAccountID: new("111122223333")},
			output: &sqs.GetQueueURLOutput{QueueURL: queue},
		},
		sqs.ListDeadLetterSourceQueues: {
			input:  &sqs.ListDeadLetterSourceQueuesInput{QueueURL: queue, NextToken: new("dG9rZW4="), MaxResults: new(int32(2))},
			output: &sqs.ListDeadLetterSourceQueuesOutput{QueueURLs: []string{*queue, *queue + "-2"}, NextToken: new("bmV4dA==")},
		},
		sqs.ListMessageMoveTasks: {
			input: &sqs.ListMessageMoveTasksInput{SourceARN: new(arn + "dead"), MaxResults: new(int32(5))},
			output: &sqs.ListMessageMoveTasksOutput{Results: []sqs.ListMessageMoveTasksResultEntry{{
				TaskHandle:                        new("dGFzaw=="),
				Status:                            new("RUNNING"),
				SourceARN:                         new(arn + "dead"),
				DestinationARN:                    new(arn + "orders"),
				MaxNumberOfMessagesPerSecond:      new(int32(50)),
				ApproximateNumberOfMessagesMoved:  new(int64(0)),
				ApproximateNumberOfMessagesToMove: new(int64(12)),
				StartedTimestamp:                  new(int64(1764460800000)),
			}, {
				Status:                           new("FAILED"),
				SourceARN:                        new(arn + "dead"),
				ApproximateNumberOfMessagesMoved: new(int64(7)),
				FailureReason:                    new("AccessDenied"),
				StartedTimestamp:                 new(int64(1764460700000)),
			}}},
		},
		sqs.ListQueueTags: {
			input:  &sqs.ListQueueTagsInput{QueueURL: queue},
			output: &sqs.ListQueueTagsOutput{Tags: map[string]string{"team": "blue & <red>", "empty": ""}},
		},
		sqs.ListQueues: {
			input:  &sqs.ListQueuesInput{QueueNamePrefix: new("ord"), NextToken: new("dG9rZW4="), MaxResults: new(int32(1000))},
			output: &sqs.ListQueuesOutput{QueueURLs: []string{*queue, *queue + "-2"}, NextToken: new("bmV4dA==")},
		},
		sqs.PurgeQueue: {input: &sqs.PurgeQueueInput{QueueURL: queue}},
		sqs.ReceiveMessage: {
			input: &sqs.ReceiveMessageInput{
				QueueURL:                    queue,
				AttributeNames:              []string{"SenderId"},
				MessageSystemAttributeNames: []string{"All"},
				MessageAttributeNames:       []string{"color", "col.*"},
				MaxNumberOfMessages:         new(int32(10)),
				VisibilityTimeout:           new(int32(0)),
				WaitTimeSeconds:             new(int32(20)),
				ReceiveRequestAttemptID:     new("try-1"),
			},
			output: &sqs.ReceiveMessageOutput{Messages: []sqs.Message{
				{
					MessageID:              new("0f8fad5b-d9cb-469f-a165-70867728950e"),
					ReceiptHandle:          new("AQEB+/w=="),
					Body:                   new(trickyBody),
					MD5OfBody:              new(hexMD5(trickyBody)),
					Attributes:             map[string]string{"SentTimestamp": "1764460800000", "ApproximateReceiveCount": "1"},
					MD5OfMessageAttributes: new(sqs.MD5OfAttributes(attributes)),
					MessageAttributes:      attributes,
				},
				{
					MessageID:     new("7c9e6679-7425-40de-944b-e07fc1f90ae7"),
					ReceiptHandle: new("AQEB"),
					Body:          new("two"),
					MD5OfBody:     new(hexMD5("two")),
				},
			}},
		},
		sqs.RemovePermission: {input: &sqs.RemovePermissionInput{QueueURL: queue, Label: new("share")}},
		sqs.SendMessage: {
			input: &sqs.SendMessageInput{
				QueueURL:                queue,
				MessageBody:             new(trickyBody),
				DelaySeconds:            new(int32(900)),
				MessageAttributes:       attributes,
				MessageSystemAttributes: system,
				MessageDeduplicationID:  new("d1"),
				MessageGroupID:          new("g1"),
			},
			output: &sqs.SendMessageOutput{
				MD5OfMessageBody:             new(hexMD5(trickyBody)),
				MD5OfMessageAttributes:       new(sqs.MD5OfAttributes(attributes)),
				MD5OfMessageSystemAttributes: new(sqs.MD5OfAttributes(system)),
				MessageID:                    new("0f8fad5b-d9cb-469f-a165-70867728950e"),
				SequenceNumber:               new("18849496460467696128"),
			},
		},
		sqs.SendMessageBatch: {
			input: &sqs.SendMessageBatchInput{
				QueueURL: queue,
				Entries: []sqs.SendMessageBatchRequestEntry{
					{
						ID:                      new("a"),
						MessageBody:             new(trickyBody),
						DelaySeconds:            new(int32(0)),
						MessageAttributes:       attributes,
						MessageSystemAttributes: system,
						MessageDeduplicationID:  new("d1"),
						MessageGroupID:          new("g1"),
					},
					{ID: new("b"), MessageBody: new("two")},
				},
			},
			output: &sqs.SendMessageBatchOutput{
				Successful: []sqs.SendMessageBatchResultEntry{{
					ID:                           new("a"),
					MessageID:                    new("0f8fad5b-d9cb-469f-a165-70867728950e"),
					MD5OfMessageBody:             new(hexMD5(trickyBody)),
					MD5OfMessageAttributes:       new(sqs.MD5OfAttributes(attributes)),
					MD5OfMessageSystemAttributes: new(sqs.MD5OfAttributes(system)),
					SequenceNumber:               new("18849496460467696128"),
				}},
				Failed: failed,
			},
		},
		sqs.SetQueueAttributes: {input: &sqs.SetQueueAttributesInput{
			QueueURL:   queue,
			Attributes: map[string]string{"VisibilityTimeout": "60", "Policy": ""},
		}},
		sqs.StartMessageMoveTask: {
			input: &sqs.StartMessageMoveTaskInput{
				SourceARN:                    new(arn + "dead"),
				DestinationARN:               new(arn + "orders"),
				MaxNumberOfMessagesPerSecond: new(int32(50)),
			},
			output: &sqs.StartMessageMoveTaskOutput{TaskHandle: new("dGFzaw==")},
		},
		sqs.TagQueue:   {input: &sqs.TagQueueInput{QueueURL: queue, Tags: map[string]string{"team": "blue", "empty": ""}}},
		sqs.UntagQueue: {input: &sqs.UntagQueueInput{QueueURL: queue, TagKeys: []string{"team", "empty"}}},
	}
}
