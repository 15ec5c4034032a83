package sqs_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

// deleteEntries returns an entry for each message, whose ID is the message's body.
func deleteEntries(messages []types.Message) (entries []types.DeleteMessageBatchRequestEntry) {
	for _, message := range messages {
		entries = append(entries, types.DeleteMessageBatchRequestEntry{Id: message.Body, ReceiptHandle: message.ReceiptHandle})
	}
	return entries
}

func TestDeleteMessageBatch(t *testing.T) {
	s := SQS(t, "DeleteMessageBatch")

	s.Portable("DeletesTenMessages", AWSTest(
		"sqs/delete_message_batch",
		"sqs/sqsbatch_delete_full_width_one_bogus_handle_rejected",
		"sqs/delete_and_visibility_batches_over_ten_entries_rejected",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		bodies := numberedBodies(10)
		sendInBatches(t, e, queue, bodies...)
		entries := deleteEntries(e.WantMessages(t, queue, bodies...))

		out, err := e.SQS.DeleteMessageBatch(t.Context(), &sqs.DeleteMessageBatchInput{QueueUrl: &queue.URL, Entries: entries})
		e.WantSuccess(t, err)

		wantBatchResult(t, e, out, bodies)
		e.WantNoMessage(t, queue)
		e.WantCounts(t, queue, Counts{})
	})

	s.SimulatedTime().Portable("AcceptsSameHandleTwice", AWSTest("sqs/sqsbatch_delete_duplicate_receipt_handle_deleted_once"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "5"})
		sendInBatches(t, e, queue, "deleted", "kept")
		message := e.WantMessages(t, queue, "deleted", "kept")[0]

		out, err := e.SQS.DeleteMessageBatch(t.Context(), &sqs.DeleteMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.DeleteMessageBatchRequestEntry{
				{Id: new("a"), ReceiptHandle: message.ReceiptHandle},
				{Id: new("b"), ReceiptHandle: message.ReceiptHandle},
				{Id: new("invalid"), ReceiptHandle: new(handleWithHyphens)},
			},
		})
		e.WantSuccess(t, err)
		wantBatchResult(t, e, out, []string{"a", "b"}, entryFailure{id: "invalid", err: undecodableHandle})

		time.Sleep(5 * time.Second)
		e.Delete(t, queue, e.WantMessages(t, queue, "kept")...)
		e.WantCounts(t, queue, Counts{})
	})

	// This happens when a job outlasts its visibility timeout.
	s.AlsoOnBinary().Local("OldHandleDeletesDuringNewerReceive", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		first := putInFlight(t, e, queue)
		e.Release(t, queue, first)
		second := e.ReceiveOne(t, queue)

		out, err := e.SQS.DeleteMessageBatch(t.Context(), &sqs.DeleteMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.DeleteMessageBatchRequestEntry{
				{Id: new("a"), ReceiptHandle: first.ReceiptHandle},
			},
		})
		e.WantSuccess(t, err)

		wantBatchResult(t, e, out, []string{"a"})
		e.WantCounts(t, queue, Counts{})
		e.Delete(t, queue, second)
	})

	s.BugReport(BugBatches).Local("OrdersFormEntriesByNumber", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		sendInBatches(t, e, queue, numberedBodies(10)...)

		form := "Action=DeleteMessageBatch&QueueUrl=" + queue.URL
		numbers := []int{2, 9, 6, 3, 10, 7, 4, 1, 8, 5}
		for i, message := range e.Receive(t, queue, 10) {
			entry := fmt.Sprint("DeleteMessageBatchRequestEntry.", numbers[i])
			form += fmt.Sprintf("&%s.ReceiptHandle=%s&%s.Id=%d", entry, *message.ReceiptHandle, entry, numbers[i])
		}
		response := e.RawHTTP(t, http.MethodPost, "/", FormHeader(), form)
		e.WantSuccess(t, response.Err())

		WantEqual(t, "the entry IDs", response.Values("Id"), []string{"1", "2", "3", "4", "5", "6", "7", "8", "9", "10"})
		wantResponseWithout(t, e, "BatchResultErrorEntry")
		e.WantCounts(t, queue, Counts{})
	})

	s.Local("ResponseOmitsEmptyListOfFailures", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		message := putInFlight(t, e, queue)

		_, err := e.SQS.DeleteMessageBatch(t.Context(), &sqs.DeleteMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.DeleteMessageBatchRequestEntry{
				{Id: new("a"), ReceiptHandle: message.ReceiptHandle},
			},
		})
		e.WantSuccess(t, err)

		wantExactResponse(t, e, "DeleteMessageBatch",
			`{"Successful":[{"Id":"a"}]}`,
			"<DeleteMessageBatchResult><DeleteMessageBatchResultEntry><Id>a</Id></DeleteMessageBatchResultEntry></DeleteMessageBatchResult>")
	})

	s.Local("ResponseOmitsEmptyListOfSuccesses", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		_, err := e.SQS.DeleteMessageBatch(t.Context(), &sqs.DeleteMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.DeleteMessageBatchRequestEntry{
				{Id: new("a"), ReceiptHandle: new("x")},
			},
		})
		e.WantSuccess(t, err)

		wantExactResponse(t, e, "DeleteMessageBatch",
			`{"Failed":[{"Code":"ReceiptHandleIsInvalid","Id":"a","Message":"The input receipt handle \"x\" is not a valid receipt handle.","SenderFault":true}]}`,
			"<DeleteMessageBatchResult><BatchResultErrorEntry><Id>a</Id><Code>ReceiptHandleIsInvalid</Code>"+
				"<Message>The input receipt handle &quot;x&quot; is not a valid receipt handle.</Message>"+
				"<SenderFault>true</SenderFault></BatchResultErrorEntry></DeleteMessageBatchResult>")
	})
}

func TestDeleteMessageBatchInvalidEntry(t *testing.T) {
	s := SQS(t, "DeleteMessageBatch")

	for _, tt := range []struct {
		name     string
		evidence Evidence
		handle   *string
		want     Error
		bug      BugKind
	}{
		{
			name:     "UndecodableHandleFailsAlone",
			evidence: AWSTest("sqs/sqsbatch_delete_full_width_one_bogus_handle_rejected"),
			handle:   new(handleWithHyphens),
			want:     undecodableHandle,
		},
		{
			name:     "MalformedHandleFailsAlone",
			evidence: Inferred,
			handle:   new("garbage"),
			want:     malformedHandle("garbage"),
			bug:      BugBatches,
		},
		{name: "MissingHandleFailsAlone", evidence: Inferred, want: missingParameter("ReceiptHandle")},
		{name: "EmptyHandleFailsAlone", evidence: Inferred, handle: new(""), want: missingParameter("ReceiptHandle")},
	} {
		s.BugReport(tt.bug).Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
			sendInBatches(t, e, queue, numberedBodies(10)...)
			messages := e.WantMessages(t, queue, numberedBodies(10)...)

			entries := deleteEntries(messages)
			entries[5].ReceiptHandle = tt.handle
			out, err := e.SQS.DeleteMessageBatch(t.Context(), &sqs.DeleteMessageBatchInput{QueueUrl: &queue.URL, Entries: entries})
			e.WantSuccess(t, err)
			wantBatchResult(t, e, out, []string{"0", "1", "2", "3", "4", "6", "7", "8", "9"}, entryFailure{id: "5", err: tt.want})

			e.Release(t, queue, messages[5])
			e.Delete(t, queue, e.WantMessages(t, queue, "5")...)
			e.WantCounts(t, queue, Counts{})
		})
	}

	s.Portable("HandleOfOtherQueueFailsAlone", AWSTest(
		"sqs/delete_message_batch_partial_failure",
		"sqs/delete_and_visibility_batches_receipt_handle_from_another_queue_fails_alone",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
		sendInBatches(t, e, queue, "1", "2", "3")
		messages := e.Receive(t, queue, 3)
		other := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
		foreign := putInFlight(t, e, other)

		out, err := e.SQS.DeleteMessageBatch(t.Context(), &sqs.DeleteMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.DeleteMessageBatchRequestEntry{
				{Id: new("msg-id-1"), ReceiptHandle: messages[0].ReceiptHandle},
				{Id: new("foreign"), ReceiptHandle: foreign.ReceiptHandle},
				{Id: new("_"), ReceiptHandle: messages[1].ReceiptHandle},
			},
		})
		e.WantSuccess(t, err)

		wantBatchResult(t, e, out, []string{"msg-id-1", "_"}, entryFailure{id: "foreign", err: handleOfOtherQueue(foreign)})
		e.WantCounts(t, queue, Counts{InFlight: 1})
		e.WantCounts(t, other, Counts{InFlight: 1})
	})

	s.SimulatedTime().Portable("ExpiredHandleFailsOnFIFOQueue", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"VisibilityTimeout": "1"})
		message := putInFlight(t, e, queue)
		time.Sleep(2 * time.Second)

		out, err := e.SQS.DeleteMessageBatch(t.Context(), &sqs.DeleteMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.DeleteMessageBatchRequestEntry{
				{Id: new("a"), ReceiptHandle: message.ReceiptHandle},
			},
		})
		e.WantSuccess(t, err)

		wantBatchResult(t, e, out, nil, entryFailure{id: "a", err: expiredHandle(message)})
		e.WantCounts(t, queue, Counts{Visible: 1})
	})
}
