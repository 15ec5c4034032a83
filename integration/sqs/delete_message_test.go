package sqs_test

import (
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

func TestDeleteMessage(t *testing.T) {
	s := SQS(t, "DeleteMessage")

	s.Portable("EmptiesQueue", AWSTest("sqs/e2e_work_queue_pattern", "sqs/send_receive_delete_lifecycle"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		bodies := numberedBodies(5)
		for _, body := range bodies {
			e.Send(t, queue, body)
		}

		for _, message := range e.WantMessages(t, queue, bodies...) {
			_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: message.ReceiptHandle})
			e.WantSuccess(t, err)
		}

		e.WantNoMessage(t, queue)
		e.WantCounts(t, queue, Counts{})
	})

	s.SimulatedTime().Portable("OnlyUndeletedMessageReturns", AWSTest(
		"sqs/delete_then_empty",
		"sqs/delete_message_repeated_with_the_same_receipt_handle_succeeds",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "5"})
		sendInBatches(t, e, queue, "deleted", "kept")
		messages := e.WantMessages(t, queue, "deleted", "kept")

		_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: messages[0].ReceiptHandle})
		e.WantSuccess(t, err)

		time.Sleep(5 * time.Second)
		e.WantMessages(t, queue, "kept")
	})

	s.AlsoOnBinary().BugReport(BugVisibility).Portable("CanBeRepeated", AWSTest(
		"sqs/delete_message_repeated_with_the_same_receipt_handle_succeeds",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		message := putInFlight(t, e, queue)

		for range 4 {
			_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: message.ReceiptHandle})
			e.WantSuccess(t, err)
		}

		out, err := e.SQS.DeleteMessageBatch(t.Context(), &sqs.DeleteMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.DeleteMessageBatchRequestEntry{
				{Id: new("a"), ReceiptHandle: message.ReceiptHandle},
			},
		})
		e.WantSuccess(t, err)
		wantBatchResult(t, e, out, []string{"a"})
		e.WantCounts(t, queue, Counts{})
	})

	s.Local("ResponseIsEmpty", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		e.Delete(t, queue, putInFlight(t, e, queue))

		wantExactResponse(t, e, "DeleteMessage", "", "")
	})
}

func TestDeleteMessageWithOldHandle(t *testing.T) {
	s := SQS(t, "DeleteMessage")

	s.SimulatedTime().Portable("DeletesAfterTimeout", LocalStackRecording("sqs/test_sqs.py", "test_delete_after_visibility_timeout"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "1"})
		message := putInFlight(t, e, queue)
		time.Sleep(2 * time.Second)

		_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: message.ReceiptHandle})
		e.WantSuccess(t, err)

		e.WantCounts(t, queue, Counts{})
	})

	s.AlsoOnBinary().BugReport(BugVisibility).Portable("DeletesAfterRelease", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "100"})
		message := putInFlight(t, e, queue)
		e.Release(t, queue, message)
		e.WantCounts(t, queue, Counts{Visible: 1})

		_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: message.ReceiptHandle})
		e.WantSuccess(t, err)

		e.WantCounts(t, queue, Counts{})
	})

	s.SimulatedTime().Portable("SucceedsAfterRedelivery", AWSTest("sqs/delete_message_stale_receipt_handle_after_redelivery_succeeds"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "2"})
		first := putInFlight(t, e, queue)
		wantRedelivery(t, first, wantHiddenFor(t, e, queue, 2*time.Second), 2)

		_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: first.ReceiptHandle})
		e.WantSuccess(t, err)
	})

	// AWS does not promise that the message is deleted in the next two cases.
	s.SimulatedTime().Local("DeletesDuringNewerReceive", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "1"})
		first := putInFlight(t, e, queue)
		time.Sleep(2 * time.Second)
		receiveWithTimeout(t, e, queue, 30)

		_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: first.ReceiptHandle})
		e.WantSuccess(t, err)

		e.WantCounts(t, queue, Counts{})
	})

	s.Local("DeletesAfterNewerReceive", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		e.Send(t, queue, "b")
		first := receiveWithZeroTimeout(t, e, queue, 1)[0]
		receiveWithZeroTimeout(t, e, queue, 1)

		_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: first.ReceiptHandle})
		e.WantSuccess(t, err)

		wantExactResponse(t, e, "DeleteMessage", "", "")
		e.WantCounts(t, queue, Counts{})
	})

	s.SimulatedTime().Local("SucceedsAfterRetentionPeriod", LocalStackRecording("sqs/test_sqs.py", "test_message_retention_with_inflight"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"MessageRetentionPeriod": "60"})
		message := putInFlight(t, e, queue)
		time.Sleep(61 * time.Second)

		_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: message.ReceiptHandle})
		e.WantSuccess(t, err)
	})

	s.Portable("SucceedsAfterPurge", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		message := putInFlight(t, e, queue)
		_, err := e.SQS.PurgeQueue(t.Context(), &sqs.PurgeQueueInput{QueueUrl: &queue.URL})
		e.WantSuccess(t, err)

		_, err = e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: message.ReceiptHandle})
		e.WantSuccess(t, err)
	})
}

func TestDeleteMessageFromFIFOQueue(t *testing.T) {
	s := SQS(t, "DeleteMessage").SimulatedTime()

	s.BugReport(BugVisibility).Portable("RejectsHandleAfterTimeout", LocalStackRecording(
		"sqs/test_sqs.py", "test_fifo_delete_after_visibility_timeout",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"VisibilityTimeout": "1"})
		message := putInFlight(t, e, queue)
		time.Sleep(2 * time.Second)

		_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: message.ReceiptHandle})

		e.WantError(t, err, expiredHandle(message))
		e.WantCounts(t, queue, Counts{Visible: 1})
	})

	s.BugReport(BugVisibility).Portable("RejectsHandleWithZeroTimeout", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"VisibilityTimeout": "0"})
		e.SendToGroup(t, queue, "g", "b")
		message := e.ReceiveWith(t, queue, 1, sqs.ReceiveMessageInput{})[0]

		_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: message.ReceiptHandle})
		e.WantError(t, err, expiredHandle(message))
		e.WantCounts(t, queue, Counts{Visible: 1})

		e.Delete(t, queue, receiveWithTimeout(t, e, queue, 30))
		e.WantCounts(t, queue, Counts{})
	})

	s.Portable("DeletesWithinExtendedTimeout", LocalStackRecording("sqs/test_sqs.py", "test_fifo_delete_after_visibility_timeout_extended"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"VisibilityTimeout": "1"})
		message := putInFlight(t, e, queue)
		e.ChangeVisibility(t, queue, message, 30)
		time.Sleep(20 * time.Second)

		_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: message.ReceiptHandle})
		e.WantSuccess(t, err)

		e.WantCounts(t, queue, Counts{})
	})

	s.Portable("RejectsHandleOfEarlierReceive", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"VisibilityTimeout": "1"})
		first := putInFlight(t, e, queue)
		time.Sleep(2 * time.Second)
		second := receiveWithTimeout(t, e, queue, 600)

		_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: first.ReceiptHandle})

		e.WantError(t, err, expiredHandle(first))
		e.WantCounts(t, queue, Counts{InFlight: 1})
		e.Delete(t, queue, second)
	})

	s.Local("CanBeRepeated", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		message := putInFlight(t, e, queue)

		for range 2 {
			_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: message.ReceiptHandle})
			e.WantSuccess(t, err)
			wantExactResponse(t, e, "DeleteMessage", "", "")
		}
	})
}

func TestDeleteMessageValidation(t *testing.T) {
	s := SQS(t, "DeleteMessage")

	for _, tt := range []struct {
		name     string
		evidence Evidence
		fifo     bool
		handle   *string
		want     Error
	}{
		{name: "RejectsMissingHandle", evidence: Inferred, want: missingParameter("ReceiptHandle")},
		{name: "RejectsEmptyHandle", evidence: Inferred, handle: new(""), want: missingParameter("ReceiptHandle")},
		{
			name:     "RejectsMalformedHandle",
			evidence: LocalStackRecording("sqs/test_sqs.py", "test_delete_message_with_illegal_receipt_handle"),
			handle:   new("garbage"),
			want:     malformedHandle("garbage"),
		},
		{
			name:     "RejectsMalformedHandleOnFIFOQueue",
			evidence: SQSReference("DeleteMessage"),
			fifo:     true,
			handle:   new("garbage"),
			want:     malformedHandle("garbage"),
		},
		{
			name:     "RejectsUndecodableHandle",
			evidence: AWSTest("sqs/bad_receipt_handle", "sqs/delete_message_invalid_receipt_handle_rejected"),
			handle:   new(handleWithHyphens),
			want:     undecodableHandle,
		},
		{
			name:     "RejectsHandleOver1024Characters",
			evidence: Inferred,
			handle:   new(strings.Repeat("h", 1025)),
			want:     Error{Code: ReceiptHandleIsInvalid},
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := createStandardOrFIFO(t, e, tt.fifo, Attributes{"VisibilityTimeout": "600"})
			message := putInFlight(t, e, queue)
			before := e.Snapshot(t)

			_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: tt.handle})
			e.WantError(t, err, tt.want)
			e.WantUnchanged(t, before)

			e.Release(t, queue, message)
			e.Delete(t, queue, e.ReceiveOne(t, queue))
			e.WantCounts(t, queue, Counts{})
		})
	}

	s.Portable("RejectsHandleOfOtherQueue", AWSTest("sqs/receipt_handle_from_another_queue_rejected"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		other := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
		message := putInFlight(t, e, other)
		before := e.Snapshot(t)

		_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: message.ReceiptHandle})
		e.WantError(t, err, handleOfOtherQueue(message))
		e.WantUnchanged(t, before)

		e.Release(t, other, message)
		wantRedelivery(t, message, e.ReceiveOne(t, other), 2)
		e.WantNoMessage(t, queue)
	})
}
