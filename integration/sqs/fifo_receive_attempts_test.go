package sqs_test

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/cmd/queues/server"
	. "queues/integration/internal/conformance"
)

func TestReceiveAttempts(t *testing.T) {
	s := SQS(t, "ReceiveMessage")
	timed := s.SimulatedTime()

	s.Portable("RetryReturnsSameMessages", AWSTest("sqs/fifo_receive_request_attempt_id_replays_batch"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "g-1", "g-2", "g-3")
		attempt := sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new("a"), MaxNumberOfMessages: 2}
		first := wantReceive(t, e, queue, attempt, "g-1", "g-2")

		again := wantReceive(t, e, queue, attempt, "g-1", "g-2")
		for i := range again {
			WantEqual(t, "MessageId", again[i].MessageId, first[i].MessageId)
		}

		e.ReceiveWith(t, queue, 0, sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new("b")})
		e.Delete(t, queue, again...)
		wantReceive(t, e, queue, sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new("c")}, "g-3")
	})

	timed.Portable("RetryRestartsVisibilityTimeout", AWSTest(
		"sqs/receive_request_attempt_id_replay_resets_visibility_timeout",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"VisibilityTimeout": "10"})
		sendInGroups(t, e, queue, "g-1")
		attempt := sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new("a")}
		first := wantReceive(t, e, queue, attempt, "g-1")[0]

		time.Sleep(6 * time.Second)
		wantReceive(t, e, queue, attempt, "g-1")

		time.Sleep(5 * time.Second)
		e.WantNoMessage(t, queue)

		time.Sleep(5 * time.Second)
		WantEqual(t, "MessageId", e.ReceiveOne(t, queue).MessageId, first.MessageId)
	})

	timed.Local("RetryReturnsSameReceiptHandles", SQSReference("ReceiveMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		sendInGroups(t, e, queue, "g-1", "g-2", "g-3", "h-1")
		attempt := sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new("a"), MaxNumberOfMessages: 2, VisibilityTimeout: 30}
		first := wantReceive(t, e, queue, attempt, "g-1", "g-2")

		time.Sleep(29 * time.Second)
		for i, message := range wantReceive(t, e, queue, attempt, "g-1", "g-2") {
			WantEqual(t, "ReceiptHandle", message.ReceiptHandle, first[i].ReceiptHandle)
		}

		time.Sleep(29 * time.Second)
		e.WantCounts(t, queue, Counts{Visible: 2, InFlight: 2})
		wantReceive(t, e, queue, sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new("other"), MaxNumberOfMessages: 10}, "h-1")
	})

	timed.Local("ForgetsAttemptAfterFiveMinutes", SQSReference("ReceiveMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "g-1")
		attempt := sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new("a")}
		first := wantReceive(t, e, queue, attempt, "g-1")[0]

		time.Sleep(299 * time.Second)
		WantEqual(t, "ReceiptHandle", wantReceive(t, e, queue, attempt, "g-1")[0].ReceiptHandle, first.ReceiptHandle)

		time.Sleep(301 * time.Second)
		e.ReceiveWith(t, queue, 0, attempt)
	})

	s.Portable("ReceiveWithoutIDIsNoRetry", SQSReference("ReceiveMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "g-1")

		e.WantMessages(t, queue, "g-1")
		e.WantNoMessage(t, queue)
	})

	s.Local("PurgeForgetsAttempt", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "g-1")
		attempt := sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new("a")}
		wantReceive(t, e, queue, attempt, "g-1")

		purgeQueue(t, e, queue)
		e.ReceiveWith(t, queue, 0, attempt)

		sendInGroups(t, e, queue, "g-2")
		wantReceive(t, e, queue, attempt, "g-2")
	})

	timed.Local("RetryAfterTimeoutIsNewReceive", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "g-1")
		attempt := sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new("a"), VisibilityTimeout: 10}
		first := wantReceive(t, e, queue, attempt, "g-1")[0]

		time.Sleep(10 * time.Second)
		again := wantReceive(t, e, queue, attempt, "g-1")[0]

		wantRedelivery(t, first, again, 2)
	})
}

func TestChangedReceiveAttempts(t *testing.T) {
	s := SQS(t, "ReceiveMessage")
	evidence := AWSTest("sqs/receive_request_attempt_id_not_retryable_after_batch_modified_rejected")
	notRetryable := invalidParameter("ReceiveRequestAttemptId", "a", "The receiveRequestAttemptId is not valid anymore since the receive call is not retryable.")

	s.AlsoOnBinary().BugReport(BugDeduplication).Portable("RejectsRetryAfterDelete", evidence, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "g-1", "g-2")
		attempt := sqs.ReceiveMessageInput{QueueUrl: &queue.URL, ReceiveRequestAttemptId: new("a"), MaxNumberOfMessages: 10}
		wantReceive(t, e, queue, attempt, "g-1", "g-2")
		held := wantReceive(t, e, queue, attempt, "g-1", "g-2")

		e.Delete(t, queue, held[0])
		_, err := e.SQS.ReceiveMessage(t.Context(), &attempt)
		e.WantError(t, err, notRetryable)
		e.WantNoMessage(t, queue)

		e.Release(t, queue, held[1])
		wantReceive(t, e, queue, sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new("b")}, "g-2")
	})

	// AWS's test deletes only a part of the batch.
	s.Portable("RejectsRetryAfterWholeBatchIsDeleted", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "g-1", "g-2")
		attempt := sqs.ReceiveMessageInput{QueueUrl: &queue.URL, ReceiveRequestAttemptId: new("a"), MaxNumberOfMessages: 10}
		for _, message := range wantReceive(t, e, queue, attempt, "g-1", "g-2") {
			e.Delete(t, queue, message)
		}

		sendInGroups(t, e, queue, "g-3")
		_, err := e.SQS.ReceiveMessage(t.Context(), &attempt)
		e.WantError(t, err, notRetryable)

		wantReceive(t, e, queue, sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new("b")}, "g-3")
	})

	s.Portable("RejectsRetryAfterVisibilityChange", evidence, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "g-1")
		attempt := sqs.ReceiveMessageInput{QueueUrl: &queue.URL, ReceiveRequestAttemptId: new("a")}
		held := wantReceive(t, e, queue, attempt, "g-1")

		e.ChangeVisibility(t, queue, held[0], 60)
		_, err := e.SQS.ReceiveMessage(t.Context(), &attempt)

		e.WantError(t, err, notRetryable)
	})

	// LocalStack ignores the ID, so an application that always sends the same one works there.
	s.WithServer(server.Config{Dev: true, Like: "localstack"}).Run("StartsNewReceiveLikeLocalStack", func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "g-1", "h-1", "i-1")
		attempt := sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new("a"), MaxNumberOfMessages: 2}

		e.Delete(t, queue, wantReceive(t, e, queue, attempt, "g-1", "h-1")[0])
		wantReceive(t, e, queue, attempt, "i-1")
	})
}
