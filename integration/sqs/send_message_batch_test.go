package sqs_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

// emptyEntryBody returns the error for an entry without a body. Positions count from 1.
func emptyEntryBody(position int) Error {
	return Error{Code: "EmptyValue", Text: fmt.Sprintf("No Value Found for SendMessageBatchRequestEntry.%d.MessageBody.", position)}
}

func TestSendMessageBatch(t *testing.T) {
	s := SQS(t, "SendMessageBatch")

	s.Portable("DeliversEachEntryWithItsOwnIDAndDigest", AWSTest(
		"sqs/batch_send_receive_count",
		"sqs/send_message_batch_too_many_entries_rejected",
		"sqs/sqsbatch_send_full_width_one_invalid_entry_rejected",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		ids := numberedBodies(10)
		var bodies []string
		var entries []types.SendMessageBatchRequestEntry
		for i, id := range ids {
			bodies = append(bodies, "body "+id+" 世")
			entries = append(entries, types.SendMessageBatchRequestEntry{Id: &id, MessageBody: &bodies[i]})
		}

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{QueueUrl: &queue.URL, Entries: entries})
		e.WantSuccess(t, err)
		wantBatchResult(t, e, out, ids)

		var want []types.SendMessageBatchResultEntry
		for i, message := range e.WantMessages(t, queue, bodies...) {
			want = append(want, types.SendMessageBatchResultEntry{Id: &ids[i], MessageId: message.MessageId, MD5OfMessageBody: new(md5Hex(bodies[i]))})
		}
		WantEqual(t, "the successful entries", sortedByEntryID(out.Successful), want)
	})

	s.Portable("AcceptsGroupOnStandardQueue", SQSReference("SendMessageBatchRequestEntry"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.SendMessageBatchRequestEntry{
				{Id: new("a"), MessageBody: new("b"), MessageGroupId: new("g")},
			},
		})
		e.WantSuccess(t, err)

		wantBatchResult(t, e, out, []string{"a"})
	})

	s.SimulatedTime().Local("AppliesDelayOfEachEntry", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"DelaySeconds": "10"})

		// The SDK omits a delay of zero.
		response := e.RawSQS(t, "SendMessageBatch", request.Args{
			"QueueUrl": queue.URL,
			"Entries": []request.Args{
				{"Id": "a", "MessageBody": "b", "DelaySeconds": 0},
				{"Id": "b", "MessageBody": "b", "DelaySeconds": 4},
				{"Id": "c", "MessageBody": "b"},
			},
		})
		e.WantSuccess(t, response.Err())

		e.WantCounts(t, queue, Counts{Visible: 1, Delayed: 2})
	})

	s.Local("ResponseHasExactFormat", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.SendMessageBatchRequestEntry{
				{Id: new("a"), MessageBody: new("b")},
			},
		})
		e.WantSuccess(t, err)
		wantBatchResult(t, e, out, []string{"a"})

		id := aws.ToString(out.Successful[0].MessageId)
		wantExactResponse(t, e, "SendMessageBatch",
			`{"Successful":[{"Id":"a","MessageId":"`+id+`","MD5OfMessageBody":"92eb5ffee6ae2fec3ad71c777531578f"}]}`,
			"<SendMessageBatchResult><SendMessageBatchResultEntry><Id>a</Id><MessageId>"+id+"</MessageId>"+
				"<MD5OfMessageBody>92eb5ffee6ae2fec3ad71c777531578f</MD5OfMessageBody></SendMessageBatchResultEntry></SendMessageBatchResult>")
		WantEqual(t, "the received MessageId", e.ReceiveOne(t, queue).MessageId, &id)
	})
}

func sortedByEntryID(entries []types.SendMessageBatchResultEntry) []types.SendMessageBatchResultEntry {
	return slices.SortedFunc(slices.Values(entries), func(a, b types.SendMessageBatchResultEntry) int {
		return strings.Compare(aws.ToString(a.Id), aws.ToString(b.Id))
	})
}

func TestSendMessageBatchToFIFOQueue(t *testing.T) {
	s := SQS(t, "SendMessageBatch")

	s.Portable("KeepsOrderOfEntries", SQSReference("SendMessageBatch"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"ContentBasedDeduplication": "true"})

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.SendMessageBatchRequestEntry{
				{Id: new("3"), MessageBody: new("3"), MessageGroupId: new("g")},
				{Id: new("1"), MessageBody: new("1"), MessageGroupId: new("g")},
				{Id: new("2"), MessageBody: new("2"), MessageGroupId: new("g")},
			},
		})
		e.WantSuccess(t, err)

		wantBatchResult(t, e, out, []string{"3", "1", "2"})
		e.WantMessages(t, queue, "3", "1", "2")
	})

	s.Portable("DeduplicatesWithinBatch", AWSTest("sqs/fifo_send_message_batch_shared_dedup_id_first_entry_wins"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.SendMessageBatchRequestEntry{
				{Id: new("a"), MessageBody: new("1"), MessageGroupId: new("g"), MessageDeduplicationId: new("d")},
				{Id: new("b"), MessageBody: new("2"), MessageGroupId: new("g"), MessageDeduplicationId: new("d")},
			},
		})
		e.WantSuccess(t, err)

		wantBatchResult(t, e, out, []string{"a", "b"})
		e.WantMessages(t, queue, "1")
	})

	for _, tt := range []struct {
		name     string
		evidence Evidence
		entry    types.SendMessageBatchRequestEntry
		text     string
	}{
		{
			name:     "MissingGroupFailsWholeBatch",
			evidence: AWSTest("sqs/fifo_batch_with_a_group_less_entry_rejected_whole_and_group_stream_unchanged"),
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new("b"), MessageDeduplicationId: new("d")},
			text:     "The request must contain the parameter MessageGroupId.",
		},
		{
			name:     "MissingDeduplicationIDFailsWholeBatch",
			evidence: LocalStackRecording("sqs/test_sqs.py", "test_send_batch_missing_deduplication_id_for_fifo_queue"),
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new("b"), MessageGroupId: new("g")},
			text:     missingDeduplicationID.Text,
		},
		{
			name:     "EmptyBodyFailsWholeBatch",
			evidence: AWSTest("sqs/sqsbatch_fifo_send_one_invalid_entry_rejects_whole_batch"),
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new(""), MessageGroupId: new("g"), MessageDeduplicationId: new("d")},
			text:     "No Value Found for SendMessageBatchRequestEntry.2.MessageBody.",
		},
		{
			name:     "DelayFailsWholeBatch",
			evidence: AWSTest("sqs/fifo_per_message_delay_seconds_rejected"),
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new("b"), MessageGroupId: new("g"), MessageDeduplicationId: new("d"), DelaySeconds: 2},
			text:     invalidParameter("DelaySeconds", 2, reasonWrongQueueType).Text,
		},
		{
			name:     "InvalidGroupFailsWholeBatch",
			evidence: Inferred,
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new("b"), MessageGroupId: new("a b"), MessageDeduplicationId: new("d")},
		},
		{
			name:     "InvalidDeduplicationIDFailsWholeBatch",
			evidence: Inferred,
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new("b"), MessageGroupId: new("g"), MessageDeduplicationId: new("a b")},
		},
		{
			name:     "InvalidAttributeFailsWholeBatch",
			evidence: Inferred,
			entry: types.SendMessageBatchRequestEntry{
				MessageBody:            new("b"),
				MessageGroupId:         new("g"),
				MessageDeduplicationId: new("d"),
				MessageAttributes:      messageAttributes{"x": textAttribute("Text", "v")},
			},
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateFIFOQueue(t, nil)
			before := e.Snapshot(t)

			invalid := tt.entry
			invalid.Id = new("invalid")
			_, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
				QueueUrl: &queue.URL,
				Entries: []types.SendMessageBatchRequestEntry{
					{Id: new("valid"), MessageBody: new("b"), MessageGroupId: new("g"), MessageDeduplicationId: new("x")},
					invalid,
				},
			})

			e.WantError(t, err, Error{Code: InvalidParameterValue, Text: tt.text})
			e.WantUnchanged(t, before)
		})
	}
}
