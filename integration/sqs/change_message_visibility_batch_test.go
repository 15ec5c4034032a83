package sqs_test

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

func TestChangeMessageVisibilityBatch(t *testing.T) {
	s := SQS(t, "ChangeMessageVisibilityBatch")

	s.Portable("ReleasesTenMessages", AWSTest(
		"sqs/change_message_visibility_batch",
		"sqs/delete_and_visibility_batches_over_ten_entries_rejected",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
		bodies := numberedBodies(10)
		sendInBatches(t, e, queue, bodies...)
		var entries []types.ChangeMessageVisibilityBatchRequestEntry
		for _, message := range e.WantMessages(t, queue, bodies...) {
			entries = append(entries, types.ChangeMessageVisibilityBatchRequestEntry{Id: message.Body, ReceiptHandle: message.ReceiptHandle, VisibilityTimeout: 0})
		}

		out, err := e.SQS.ChangeMessageVisibilityBatch(t.Context(), &sqs.ChangeMessageVisibilityBatchInput{QueueUrl: &queue.URL, Entries: entries})
		e.WantSuccess(t, err)

		wantBatchResult(t, e, out, bodies)
		e.WantMessages(t, queue, bodies...)
	})

	s.Portable("AcceptsSameHandleTwice", AWSTest("sqs/change_message_visibility_batch_repeated_receipt_handle_last_entry_wins"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		for _, timeouts := range [][]int32{{60, 0}, {0, 60}} {
			message := putInFlight(t, e, queue)

			out, err := e.SQS.ChangeMessageVisibilityBatch(t.Context(), &sqs.ChangeMessageVisibilityBatchInput{
				QueueUrl: &queue.URL,
				Entries: []types.ChangeMessageVisibilityBatchRequestEntry{
					{Id: new("a"), ReceiptHandle: message.ReceiptHandle, VisibilityTimeout: timeouts[0]},
					{Id: new("b"), ReceiptHandle: message.ReceiptHandle, VisibilityTimeout: timeouts[1]},
				},
			})
			e.WantSuccess(t, err)

			wantBatchResult(t, e, out, []string{"a", "b"})
			e.Delete(t, queue, message)
		}
	})

	s.Local("ResponseHasExactFormat", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		message := putInFlight(t, e, queue)

		_, err := e.SQS.ChangeMessageVisibilityBatch(t.Context(), &sqs.ChangeMessageVisibilityBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.ChangeMessageVisibilityBatchRequestEntry{
				{Id: new("a"), ReceiptHandle: message.ReceiptHandle, VisibilityTimeout: 1},
			},
		})
		e.WantSuccess(t, err)

		wantExactResponse(t, e, "ChangeMessageVisibilityBatch",
			`{"Successful":[{"Id":"a"}]}`,
			"<ChangeMessageVisibilityBatchResult><ChangeMessageVisibilityBatchResultEntry><Id>a</Id>"+
				"</ChangeMessageVisibilityBatchResultEntry></ChangeMessageVisibilityBatchResult>")
	})
}

func TestChangeMessageVisibilityBatchInvalidHandle(t *testing.T) {
	s := SQS(t, "ChangeMessageVisibilityBatch")

	s.SimulatedTime().Portable("UndecodableHandleFailsAlone", AWSTest(
		"sqs/change_message_visibility_batch_partial",
		"sqs/change_message_visibility_batch_partial_failure",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "4"})
		sendInBatches(t, e, queue, "extended", "unchanged")
		extended := e.WantMessages(t, queue, "extended", "unchanged")[0]

		out, err := e.SQS.ChangeMessageVisibilityBatch(t.Context(), &sqs.ChangeMessageVisibilityBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.ChangeMessageVisibilityBatchRequestEntry{
				{Id: new("valid"), ReceiptHandle: extended.ReceiptHandle, VisibilityTimeout: 10},
				{Id: new("invalid"), ReceiptHandle: new(handleWithHyphens), VisibilityTimeout: 10},
			},
		})
		e.WantSuccess(t, err)
		wantBatchResult(t, e, out, []string{"valid"}, entryFailure{id: "invalid", err: undecodableHandle})

		time.Sleep(4 * time.Second)
		e.Delete(t, queue, e.WantMessages(t, queue, "unchanged")...)

		time.Sleep(6 * time.Second)
		e.WantMessages(t, queue, "extended")
	})

	for _, tt := range []struct {
		name   string
		handle *string
		want   Error
	}{
		{name: "MalformedHandleFailsAlone", handle: new("garbage"), want: malformedHandle("garbage")},
		{name: "MissingHandleFailsAlone", want: missingParameter("ReceiptHandle")},
	} {
		s.Portable(tt.name, Inferred, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
			message := putInFlight(t, e, queue)

			out, err := e.SQS.ChangeMessageVisibilityBatch(t.Context(), &sqs.ChangeMessageVisibilityBatchInput{
				QueueUrl: &queue.URL,
				Entries: []types.ChangeMessageVisibilityBatchRequestEntry{
					{Id: new("valid"), ReceiptHandle: message.ReceiptHandle, VisibilityTimeout: 0},
					{Id: new("invalid"), ReceiptHandle: tt.handle, VisibilityTimeout: 1},
				},
			})
			e.WantSuccess(t, err)

			wantBatchResult(t, e, out, []string{"valid"}, entryFailure{id: "invalid", err: tt.want})
			e.WantMessages(t, queue, "b")
		})
	}

	s.Portable("HandleOfOtherQueueFailsAlone", AWSTest("sqs/delete_and_visibility_batches_receipt_handle_from_another_queue_fails_alone"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
		message := putInFlight(t, e, queue)
		other := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
		foreign := putInFlight(t, e, other)

		out, err := e.SQS.ChangeMessageVisibilityBatch(t.Context(), &sqs.ChangeMessageVisibilityBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.ChangeMessageVisibilityBatchRequestEntry{
				{Id: new("valid"), ReceiptHandle: message.ReceiptHandle, VisibilityTimeout: 0},
				{Id: new("foreign"), ReceiptHandle: foreign.ReceiptHandle, VisibilityTimeout: 0},
			},
		})
		e.WantSuccess(t, err)

		wantBatchResult(t, e, out, []string{"valid"}, entryFailure{id: "foreign", err: handleOfOtherQueue(foreign)})
		e.WantMessages(t, queue, "b")
		e.WantNoMessage(t, other)
	})

	// The code differs from the code of ChangeMessageVisibility, and the driver of gocloud.dev relies on it.
	unavailable := Error{Code: ReceiptHandleIsInvalid, InferredText: "Message does not exist or is not available for visibility timeout change"}

	for _, tt := range []struct {
		name string
		fifo bool
	}{
		{name: "DeletedMessageFailsAlone"},
		{name: "DeletedMessageFailsAloneOnFIFOQueue", fifo: true},
	} {
		s.AlsoOnBinary().Portable(tt.name, Inferred, func(t *testing.T, e *Env) {
			queue := createStandardOrFIFO(t, e, tt.fifo, Attributes{"VisibilityTimeout": "600"})
			deleted := putInFlight(t, e, queue)
			e.Delete(t, queue, deleted)
			message := putInFlight(t, e, queue)

			out, err := e.SQS.ChangeMessageVisibilityBatch(t.Context(), &sqs.ChangeMessageVisibilityBatchInput{
				QueueUrl: &queue.URL,
				Entries: []types.ChangeMessageVisibilityBatchRequestEntry{
					{Id: new("deleted"), ReceiptHandle: deleted.ReceiptHandle, VisibilityTimeout: 1},
					{Id: new("valid"), ReceiptHandle: message.ReceiptHandle, VisibilityTimeout: 0},
				},
			})
			e.WantSuccess(t, err)

			wantBatchResult(t, e, out, []string{"valid"}, entryFailure{id: "deleted", err: unavailable})
			wantRedelivery(t, message, e.ReceiveOne(t, queue), 2)
		})
	}
}

func TestChangeMessageVisibilityBatchInvalidTimeout(t *testing.T) {
	s := SQS(t, "ChangeMessageVisibilityBatch")

	for _, tt := range []struct {
		name    string
		timeout int32
	}{
		{name: "TimeoutOver12HoursFailsAlone", timeout: 43201},
		{name: "NegativeTimeoutFailsAlone", timeout: -1},
	} {
		s.Portable(tt.name, Inferred, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			message := putInFlight(t, e, queue)

			out, err := e.SQS.ChangeMessageVisibilityBatch(t.Context(), &sqs.ChangeMessageVisibilityBatchInput{
				QueueUrl: &queue.URL,
				Entries: []types.ChangeMessageVisibilityBatchRequestEntry{
					{Id: new("valid"), ReceiptHandle: message.ReceiptHandle, VisibilityTimeout: 0},
					{Id: new("invalid"), ReceiptHandle: message.ReceiptHandle, VisibilityTimeout: tt.timeout},
				},
			})
			e.WantSuccess(t, err)

			wantBatchResult(t, e, out, []string{"valid"}, entryFailure{id: "invalid", err: timeoutOutOfRange(tt.timeout)})
		})
	}

	s.SimulatedTime().Portable("TotalOver12HoursFailsAlone", twelveHourTest, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "43200"})
		sendInBatches(t, e, queue, "released", "hidden")
		messages := e.WantMessages(t, queue, "released", "hidden")
		time.Sleep(time.Second)

		out, err := e.SQS.ChangeMessageVisibilityBatch(t.Context(), &sqs.ChangeMessageVisibilityBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.ChangeMessageVisibilityBatchRequestEntry{
				{Id: new("release"), ReceiptHandle: messages[0].ReceiptHandle, VisibilityTimeout: 0},
				{Id: new("too-long"), ReceiptHandle: messages[1].ReceiptHandle, VisibilityTimeout: 43200},
				{Id: new("shorter"), ReceiptHandle: messages[1].ReceiptHandle, VisibilityTimeout: 600},
			},
		})
		e.WantSuccess(t, err)

		wantBatchResult(t, e, out, []string{"release", "shorter"}, entryFailure{id: "too-long", err: totalTimeoutTooLong(43200)})
		e.WantMessages(t, queue, "released")
	})

	s.Local("MissingTimeoutFailsAlone", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		handle := aws.ToString(putInFlight(t, e, queue).ReceiptHandle)

		// The SDK always sends a timeout.
		response := e.RawSQS(t, "ChangeMessageVisibilityBatch", request.Args{
			"QueueUrl": queue.URL,
			"Entries": []request.Args{
				{"Id": "valid", "ReceiptHandle": handle, "VisibilityTimeout": 0},
				{"Id": "invalid", "ReceiptHandle": handle},
			},
		})
		e.WantSuccess(t, response.Err())

		const text = "The request must contain the parameter ChangeMessageVisibilityBatchRequestEntry.2.VisibilityTimeout."
		wantExactResponse(t, e, "ChangeMessageVisibilityBatch",
			`{"Successful":[{"Id":"valid"}],"Failed":[{"Id":"invalid","Code":"MissingParameter","Message":"`+text+`","SenderFault":true}]}`,
			"<ChangeMessageVisibilityBatchResult><ChangeMessageVisibilityBatchResultEntry><Id>valid</Id></ChangeMessageVisibilityBatchResultEntry>"+
				"<BatchResultErrorEntry><Id>invalid</Id><Code>MissingParameter</Code><Message>"+text+"</Message>"+
				"<SenderFault>true</SenderFault></BatchResultErrorEntry></ChangeMessageVisibilityBatchResult>")
	})
}
