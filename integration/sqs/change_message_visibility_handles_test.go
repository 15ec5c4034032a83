package sqs_test

import (
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

func TestChangeMessageVisibilityValidation(t *testing.T) {
	s := SQS(t, "ChangeMessageVisibility")

	outOfRange := AWSTest("sqs/op_visibility_timeout_out_of_range_rejected")

	for _, tt := range []struct {
		name    string
		timeout int32
	}{
		{name: "RejectsNegativeTimeout", timeout: -1},
		{name: "RejectsTimeoutOver12Hours", timeout: 43201},
	} {
		s.Portable(tt.name, outOfRange, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			message := putInFlight(t, e, queue)
			before := e.Snapshot(t)

			_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
				QueueUrl:          &queue.URL,
				ReceiptHandle:     message.ReceiptHandle,
				VisibilityTimeout: tt.timeout,
			})
			e.WantError(t, err, timeoutOutOfRange(tt.timeout))
			e.WantUnchanged(t, before)

			e.Release(t, queue, message)
			wantRedelivery(t, message, e.ReceiveOne(t, queue), 2)
		})
	}

	for _, tt := range []struct {
		name     string
		evidence Evidence
		handle   *string
		timeout  int32
		want     Error
	}{
		{name: "RejectsMissingHandle", evidence: Inferred, timeout: 1, want: missingParameter("ReceiptHandle")},
		{name: "RejectsEmptyHandle", evidence: Inferred, handle: new(""), timeout: 1, want: missingParameter("ReceiptHandle")},
		{
			name:     "RejectsMalformedHandle",
			evidence: SQSReference("ChangeMessageVisibility"),
			handle:   new("garbage"),
			timeout:  1,
			want:     malformedHandle("garbage"),
		},
		{
			name:     "RejectsHandleOver1024Characters",
			evidence: Inferred,
			handle:   new(strings.Repeat("A", 1025)),
			timeout:  1,
			want:     Error{Code: ReceiptHandleIsInvalid},
		},
		{name: "ChecksRangeBeforeHandle", evidence: Inferred, handle: new("garbage"), timeout: 43201, want: timeoutOutOfRange(43201)},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			before := e.Snapshot(t)

			_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
				QueueUrl:          &queue.URL,
				ReceiptHandle:     tt.handle,
				VisibilityTimeout: tt.timeout,
			})

			e.WantError(t, err, tt.want)
			e.WantUnchanged(t, before)
		})
	}

	s.SimulatedTime().Portable("RejectsUndecodableHandle", AWSTest("sqs/change_message_visibility_invalid_receipt_handle"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "3"})
		message := putInFlight(t, e, queue)

		_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
			QueueUrl:          &queue.URL,
			ReceiptHandle:     new(handleWithHyphens),
			VisibilityTimeout: 600,
		})
		e.WantError(t, err, undecodableHandle)

		time.Sleep(3 * time.Second)
		wantRedelivery(t, message, e.ReceiveOne(t, queue), 2)
	})

	s.Portable("RejectsHandleOfOtherQueue", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		foreign := putInFlight(t, e, e.CreateQueue(t, nil))

		_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
			QueueUrl:          &queue.URL,
			ReceiptHandle:     foreign.ReceiptHandle,
			VisibilityTimeout: 1,
		})

		e.WantError(t, err, handleOfOtherQueue(foreign))
	})

	// The SDK always sends a timeout, so the next two cases use raw requests.
	s.Portable("RejectsMissingTimeout", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		message := putInFlight(t, e, queue)
		before := e.Snapshot(t)

		err := e.RawSQS(t, "ChangeMessageVisibility", request.Args{"QueueUrl": queue.URL, "ReceiptHandle": aws.ToString(message.ReceiptHandle)}).Err()

		e.WantError(t, err, missingParameter("VisibilityTimeout"))
		e.WantUnchanged(t, before)
	})

	s.Portable("ChecksMissingTimeoutBeforeHandle", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		before := e.Snapshot(t)

		err := e.RawSQS(t, "ChangeMessageVisibility", request.Args{"QueueUrl": queue.URL, "ReceiptHandle": "garbage"}).Err()

		e.WantError(t, err, missingParameter("VisibilityTimeout"))
		e.WantUnchanged(t, before)
	})
}

func TestChangeMessageVisibilityWithOldHandle(t *testing.T) {
	s := SQS(t, "ChangeMessageVisibility").SimulatedTime()
	expiredHandles := AWSTest("sqs/change_message_visibility_expired_handle_accepted")

	s.Portable("HidesAndReleasesAfterTimeout", expiredHandles, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "1"})
		message := putInFlight(t, e, queue)
		time.Sleep(2 * time.Second)
		e.WantCounts(t, queue, Counts{Visible: 1})

		_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
			QueueUrl:          &queue.URL,
			ReceiptHandle:     message.ReceiptHandle,
			VisibilityTimeout: 600,
		})
		e.WantSuccess(t, err)
		e.WantNoMessage(t, queue)
		e.WantCounts(t, queue, Counts{InFlight: 1})

		e.Release(t, queue, message)
		e.WantMessages(t, queue, "b")
	})

	s.BugReport(BugVisibility).Local("HidesForWholeNewTimeout", expiredHandles.And(visibilityGuide), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "1"})
		message := putInFlight(t, e, queue)
		time.Sleep(2 * time.Second)

		_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
			QueueUrl:          &queue.URL,
			ReceiptHandle:     message.ReceiptHandle,
			VisibilityTimeout: 30,
		})
		e.WantSuccess(t, err)
		e.WantNoMessage(t, queue)

		time.Sleep(15 * time.Second)
		wantLongPollToTake(t, e, queue, 15*time.Second)
	})

	s.Portable("ReleasesNewerReceiveAfterTimeout", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "1"})
		first := putInFlight(t, e, queue)
		time.Sleep(2 * time.Second)
		receiveWithTimeout(t, e, queue, 600)

		_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
			QueueUrl:          &queue.URL,
			ReceiptHandle:     first.ReceiptHandle,
			VisibilityTimeout: 0,
		})
		e.WantSuccess(t, err)

		wantRedelivery(t, first, e.ReceiveOne(t, queue), 3)
	})

	s.Portable("ReleasesNewerReceiveAfterZeroTimeout", LocalStackRecording(
		"sqs/test_sqs.py", "test_terminate_visibility_timeout_after_receive",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		e.Send(t, queue, "b")
		first := receiveWithZeroTimeout(t, e, queue, 1)[0]
		receiveWithTimeout(t, e, queue, 600)
		e.WantNoMessage(t, queue)

		_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
			QueueUrl:          &queue.URL,
			ReceiptHandle:     first.ReceiptHandle,
			VisibilityTimeout: 0,
		})
		e.WantSuccess(t, err)

		e.WantMessages(t, queue, "b")
	})

	s.Portable("FIFOQueueRejectsHandleAfterTimeout", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"VisibilityTimeout": "1"})
		message := putInFlight(t, e, queue)
		time.Sleep(2 * time.Second)

		_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
			QueueUrl:          &queue.URL,
			ReceiptHandle:     message.ReceiptHandle,
			VisibilityTimeout: 30,
		})

		e.WantError(t, err, Error{Code: InvalidParameterValue})
		e.WantMessages(t, queue, "b")
	})

	s.Portable("FIFOQueueRejectsHandleOfEarlierReceive", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		e.SendToGroup(t, queue, "g", "b")
		first := receiveWithZeroTimeout(t, e, queue, 1)[0]
		second := receiveWithTimeout(t, e, queue, 30)

		_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
			QueueUrl:          &queue.URL,
			ReceiptHandle:     first.ReceiptHandle,
			VisibilityTimeout: 0,
		})
		e.WantError(t, err, Error{Code: InvalidParameterValue})
		e.WantNoMessage(t, queue)

		e.Release(t, queue, second)
		e.WantMessages(t, queue, "b")
	})
}

func TestChangeMessageVisibilityOfRemovedMessage(t *testing.T) {
	s := SQS(t, "ChangeMessageVisibility")

	s.AlsoOnBinary().Portable("RejectsDeletedMessage", AWSTest("sqs/change_visibility_on_expired_handle_rejected"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		message := putInFlight(t, e, queue)
		e.Delete(t, queue, message)

		_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
			QueueUrl:          &queue.URL,
			ReceiptHandle:     message.ReceiptHandle,
			VisibilityTimeout: 1,
		})

		e.WantError(t, err, messageUnavailable(message))
		e.WantNoMessage(t, queue)
	})

	s.Local("RejectsPurgedMessage", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		message := putInFlight(t, e, queue)
		_, err := e.SQS.PurgeQueue(t.Context(), &sqs.PurgeQueueInput{QueueUrl: &queue.URL})
		e.WantSuccess(t, err)

		_, err = e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
			QueueUrl:          &queue.URL,
			ReceiptHandle:     message.ReceiptHandle,
			VisibilityTimeout: 1,
		})

		e.WantError(t, err, messageUnavailable(message))
	})

	s.SimulatedTime().Local("RejectsExpiredMessage", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"MessageRetentionPeriod": "60", "VisibilityTimeout": "90"})
		message := putInFlight(t, e, queue)
		time.Sleep(61 * time.Second)

		_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
			QueueUrl:          &queue.URL,
			ReceiptHandle:     message.ReceiptHandle,
			VisibilityTimeout: 1,
		})

		e.WantError(t, err, messageUnavailable(message))
	})

	s.Local("RejectsDeadLetteredMessage", Inferred, func(t *testing.T, e *Env) {
		deadLetters := e.CreateQueue(t, nil)
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "0", "RedrivePolicy": RedrivePolicy(deadLetters, 1)})
		message := putInFlight(t, e, queue)
		e.WantNoMessage(t, queue)

		_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
			QueueUrl:          &queue.URL,
			ReceiptHandle:     message.ReceiptHandle,
			VisibilityTimeout: 1,
		})
		e.WantError(t, err, messageUnavailable(message))

		// A delete succeeds, but does not reach the dead-letter queue.
		e.Delete(t, queue, message)
		wantExactResponse(t, e, "DeleteMessage", "", "")
		e.WantCounts(t, deadLetters, Counts{Visible: 1})
	})
}
