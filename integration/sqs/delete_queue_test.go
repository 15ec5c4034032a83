package sqs_test

import (
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

func TestDeleteQueue(t *testing.T) {
	s := SQS(t, "DeleteQueue")

	s.Portable("ResponseHasNoResult", SQSReference("DeleteQueue"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		_, err := e.SQS.DeleteQueue(t.Context(), &sqs.DeleteQueueInput{QueueUrl: &queue.URL})

		e.WantSuccess(t, err)
		wantExactResponse(t, e, "DeleteQueue", "", "")
	})

	s.Portable("DeletesQueueWithMessagesInEveryState", SQSReference("DeleteQueue"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		fillQueue(t, e, queue, Counts{Visible: 1, InFlight: 1, Delayed: 1})

		_, err := e.SQS.DeleteQueue(t.Context(), &sqs.DeleteQueueInput{QueueUrl: &queue.URL})

		e.WantSuccess(t, err)
		wantNoQueueNamed(t, e, queue.Name)
	})

	s.Local("EveryActionFailsAtOnce", Inferred, func(t *testing.T, e *Env) {
		kept, queue := e.CreateQueue(t, nil), e.CreateQueue(t, nil)
		e.Send(t, queue, "b")

		_, err := e.SQS.DeleteQueue(t.Context(), &sqs.DeleteQueueInput{QueueUrl: &queue.URL})

		e.WantSuccess(t, err)
		wantListed(t, e, "", kept)
		wantEveryActionToMiss(t, e, queue)
	})

	s.Portable("WorksByGetOnQueuePath", localStackTest("test_get_delete_queue"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		response := e.RawHTTP(t, http.MethodGet, queuePath(e, queue)+"?Action=DeleteQueue", nil, "")

		e.WantSuccess(t, response.Err())
		wantNoQueueNamed(t, e, queue.Name)
	})

	s.Local("SourceOfDeletedDeadLetterQueueKeepsPolicyAndMessages", Inferred, func(t *testing.T, e *Env) {
		target := e.CreateQueue(t, nil)
		source := e.CreateQueue(t, Attributes{"VisibilityTimeout": "0", "RedrivePolicy": RedrivePolicy(target, 1)})
		e.Send(t, source, "b")

		e.DeleteQueue(t, target)

		e.WantQueueAttributes(t, source, Attributes{"RedrivePolicy": RedrivePolicy(target, 1)})
		for range 3 {
			e.WantMessages(t, source, "b")
		}
	})

	s.BugReport(BugQueueLifecycle).Portable("RemovesQueueFromEveryList", Inferred, func(t *testing.T, e *Env) {
		target := e.CreateQueue(t, nil)
		source := e.CreateQueue(t, Attributes{"RedrivePolicy": RedrivePolicy(target, 1)})

		e.DeleteQueue(t, source)

		wantListed(t, e, e.Prefix, target)
		wantActionsToMiss(t, e, source, "SendMessage")
		e.WantSettled(t, func() error {
			out, err := e.SQS.ListDeadLetterSourceQueues(t.Context(), &sqs.ListDeadLetterSourceQueuesInput{QueueUrl: &target.URL})
			e.WantSuccess(t, err)
			return diffListed(e, out.QueueUrls, nil)
		})
	})

	s.BugReport(BugErrors).Local("RejectsMissingQueueOfOtherAccount", Inferred, func(t *testing.T, e *Env) {
		_, err := e.SQS.DeleteQueue(t.Context(), &sqs.DeleteQueueInput{QueueUrl: new(e.URL + "/000000000000/never")})

		e.WantError(t, err, e.NoSuchQueue())
		if e.Protocol == JSON {
			WantEqual(t, "the response", e.LastResponse().Body, noSuchQueueJSON)
		}
	})
}

// TestQueueLifecycle follows queues from their creation to their deletion.
func TestQueueLifecycle(t *testing.T) {
	s := SQS(t, "DeleteQueue")

	single := AWSTest("sqs/queue_moves_an_exact_message_and_the_deleted_queue_is_gone", "sqs/cli_sqs_create_send_receive_delete", "sqs/sdk_create_cli_read_sqs")
	s.Portable("QueueDeliversMessageUntilDeleted", single, func(t *testing.T, e *Env) {
		const body = `{"order":1}`
		queue := e.CreateQueue(t, nil)

		sent := e.Send(t, queue, body)
		received := e.ReceiveWith(t, queue, 1, sqs.ReceiveMessageInput{})[0]
		wantDeliveredIntact(t, received, sent, sqs.SendMessageInput{MessageBody: new(body)})

		e.Delete(t, queue, received)
		e.WantCounts(t, queue, Counts{})

		e.DeleteQueue(t, queue)
		wantListed(t, e, queue.Name)
		wantActionsToMiss(t, e, queue, "GetQueueAttributes", "SendMessage")
	})

	fifo := AWSTest("sqs/fifo_queue_moves_an_exact_multibyte_message_and_the_deleted_fifo_queue_is_gone")
	s.Portable("FIFOQueueDeliversMessageUntilDeleted", fifo, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"ContentBasedDeduplication": "false"})
		input := sqs.SendMessageInput{
			MessageBody:            new(strings.Repeat(everyCharacterRange, 100)),
			MessageGroupId:         new("g"),
			MessageDeduplicationId: new("d"),
		}

		sent := e.SendWith(t, queue, input)
		received := e.ReceiveWith(t, queue, 1, sqs.ReceiveMessageInput{
			MessageSystemAttributeNames: []types.MessageSystemAttributeName{"MessageGroupId", "MessageDeduplicationId", "SequenceNumber"},
		})[0]
		wantDeliveredIntact(t, received, sent, input)
		want := Attributes{"MessageGroupId": "g", "MessageDeduplicationId": "d", "SequenceNumber": aws.ToString(sent.SequenceNumber)}
		e.WantSuccess(t, DiffAttributes("the system attributes", received.Attributes, want))

		e.Delete(t, queue, received)
		e.WantCounts(t, queue, Counts{})

		e.DeleteQueue(t, queue)
		wantNoQueueNamed(t, e, queue.Name)
		wantListed(t, e, e.Prefix)
		wantActionsToMiss(t, e, queue, "ReceiveMessage")
	})

	s.Portable("QueueDeliversBatchUntilDeleted", batchThenDelete, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
		bodies := []string{"b", strings.Repeat("naïve ", 200), strings.Repeat("x", 64<<10)}

		var entries []types.SendMessageBatchRequestEntry
		for i, body := range bodies {
			entries = append(entries, types.SendMessageBatchRequestEntry{Id: new(strconv.Itoa(i)), MessageBody: &body})
		}
		sent, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{QueueUrl: &queue.URL, Entries: entries})
		e.WantSuccess(t, err)
		results := map[string]*sqs.SendMessageOutput{}
		for _, entry := range sent.Successful {
			results[aws.ToString(entry.Id)] = &sqs.SendMessageOutput{MessageId: entry.MessageId, MD5OfMessageBody: entry.MD5OfMessageBody}
		}
		e.WantSuccess(t, Diff("the sent entries", slices.Sorted(maps.Keys(results)), []string{"0", "1", "2"}))

		var handles []types.DeleteMessageBatchRequestEntry
		for i, received := range e.WantMessages(t, queue, bodies...) {
			wantDeliveredIntact(t, received, results[*entries[i].Id], sqs.SendMessageInput{MessageBody: &bodies[i]})
			handles = append(handles, types.DeleteMessageBatchRequestEntry{Id: entries[i].Id, ReceiptHandle: received.ReceiptHandle})
		}

		deleted, err := e.SQS.DeleteMessageBatch(t.Context(), &sqs.DeleteMessageBatchInput{QueueUrl: &queue.URL, Entries: handles})
		e.WantSuccess(t, err)
		WantEqual(t, "the number of deleted entries", len(deleted.Successful), len(bodies))
		e.WantCounts(t, queue, Counts{})

		e.DeleteQueue(t, queue)
		wantListed(t, e, queue.Name)
		wantActionsToMiss(t, e, queue, "GetQueueAttributes", "SendMessageBatch")
	})
}

// everyCharacterRange has the three allowed control characters, and characters of one to four bytes.
const everyCharacterRange = "a\t\n\r é 世\ud7ff\ue000\ufffd 🚀\U0010fffd"

// wantDeliveredIntact checks the ID, body, attributes and digests of a received message and of its send.
func wantDeliveredIntact(t *testing.T, received types.Message, sent *sqs.SendMessageOutput, input sqs.SendMessageInput) {
	t.Helper()
	WantEqual(t, "the sent MD5OfMessageBody", aws.ToString(sent.MD5OfMessageBody), md5Hex(*input.MessageBody))
	WantEqual(t, "the sent MD5OfMessageAttributes", sent.MD5OfMessageAttributes, attributeDigest(input.MessageAttributes))
	wantContent(t, received, sent.MessageId, *input.MessageBody, input.MessageAttributes)
}
