package sqs_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
)

func TestFIFOQueueType(t *testing.T) {
	s := SQS(t, "GetQueueAttributes").AlsoOnBinary()

	s.Portable("AddsFourAttributes", Inferred, func(t *testing.T, e *Env) {
		defaults := Attributes{"ContentBasedDeduplication": "false", "DeduplicationScope": "queue", "FifoQueue": "true", "FifoThroughputLimit": "perQueue"}
		want := e.QueueAttributes(t, e.CreateQueue(t, nil))
		queue := e.CreateFIFOQueue(t, nil)

		got := e.QueueAttributes(t, queue)

		WantEqual(t, "the number of attributes", len(got), len(want)+len(defaults))
		maps.Copy(want, defaults)
		WantEqual(t, "the names of the attributes", slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
		e.WantQueueAttributes(t, queue, defaults)
	})

	s.Action("SetQueueAttributes").Portable("CannotChangeToStandard", LocalStackRecording(
		"sqs/test_sqs.py", "test_set_unsupported_attribute_fifo",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, highThroughputMode)

		_, err := e.SQS.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: &queue.URL, Attributes: Attributes{"FifoQueue": "false"}})
		e.WantError(t, err, Error{Code: InvalidAttributeValue, Text: "…Modifying queue type is not supported."})
	})
}

func TestFIFOIDs(t *testing.T) {
	s := SQS(t, "SendMessage")
	limits := AWSTest("sqs/fifo_token_ids_limited_to_128_printable_characters_rejected")

	for _, tt := range []struct {
		name     string
		evidence Evidence
		id       string
	}{
		{name: "AcceptsAllPunctuation", evidence: limits, id: "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~"},
		{name: "Accepts128Characters", evidence: limits, id: strings.Repeat("x", 128)},
		{name: "AcceptsLettersAndDigits", evidence: SQSReference("SendMessage"), id: "azAZ09"},
		{name: "AcceptsOneCharacter", evidence: SQSReference("SendMessage"), id: "a"},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateFIFOQueue(t, nil)
			sendFIFO(t, e, queue, "b", tt.id, tt.id)

			message := wantReceive(t, e, queue, sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new(strings.Repeat("r", 128))}, "b")[0]
			wantSystemAttributes(t, message, Attributes{"MessageGroupId": tt.id, "MessageDeduplicationId": tt.id})
		})
	}

	// XML cannot carry the character, so the error must not repeat it.
	s.Local("RejectsControlCharacter", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)

		_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: new("b"), MessageGroupId: new("a\bb"), MessageDeduplicationId: new("d")})
		e.WantError(t, err, malformedID("MessageGroupId", "…"))

		_, err = e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: new("b"), MessageGroupId: new("g"), MessageDeduplicationId: new("a\bb")})
		e.WantError(t, err, malformedID("MessageDeduplicationId", "…"))
		e.WantCounts(t, queue, Counts{})
	})
}

// A rejected send must leave no trace, so that the corrected send takes its place in the group.
func TestFIFOSendAfterRejection(t *testing.T) {
	s := SQS(t, "SendMessage")
	const groupRequired = "The request must contain the parameter MessageGroupId."

	for _, tt := range []struct {
		name            string
		evidence        Evidence
		attributes      Attributes
		group           *string
		deduplicationID *string
		want            Error
	}{
		{
			name: "SucceedsAfterMissingGroup",
			evidence: AWSTest(
				"sqs/fifo_missing_message_group_id_rejected",
				"sqs/fifo_group_less_send_rejected_without_consuming_its_deduplication_id",
			),
			deduplicationID: new("d"),
			want:            Error{Code: MissingParameter, Text: groupRequired},
		},
		{
			name: "SucceedsAfterMissingGroupWithContentDeduplication",
			evidence: AWSTest(
				"sqs/fifo_missing_group_id",
				"sqs/fifo_send_without_message_group_id_rejected_and_group_stream_unchanged",
			),
			attributes: contentBased,
			want:       Error{Code: MissingParameter, Text: groupRequired},
		},
		{
			name:     "SucceedsAfterMissingDeduplicationID",
			evidence: AWSTest("sqs/fifo_send_without_dedup_id_fails"),
			group:    new("a"),
			want:     missingDeduplicationID,
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateFIFOQueue(t, tt.attributes)
			sendInGroups(t, e, queue, "a-1", "b-1", "a-2")

			_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{
				QueueUrl:               &queue.URL,
				MessageBody:            new("rejected"),
				MessageGroupId:         tt.group,
				MessageDeduplicationId: tt.deduplicationID,
			})
			e.WantError(t, err, tt.want)
			e.WantCounts(t, queue, Counts{Visible: 3})

			corrected := sendFIFO(t, e, queue, "a-3", "a", "d")
			WantEqual(t, "the MessageId of a retry", sendFIFO(t, e, queue, "a-3", "a", "d").MessageId, corrected.MessageId)
			e.WantCounts(t, queue, Counts{Visible: 4})
			e.WantMessages(t, queue, "a-1", "a-2", "a-3", "b-1")
		})
	}

	s.Action("SendMessageBatch").Portable("SucceedsAfterBatchWithMissingGroup", AWSTest(
		"sqs/fifo_batch_with_a_group_less_entry_rejected_whole_and_group_stream_unchanged",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, contentBased)
		sendEntries(t, e, queue, groupedEntries(queue, "a-1", "b-1", "a-2"))

		entries := groupedEntries(queue, "a-rejected", "ungrouped", "b-rejected")
		entries[1].MessageGroupId = nil
		_, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{QueueUrl: &queue.URL, Entries: entries})
		e.WantError(t, err, Error{Code: InvalidParameterValue, Text: groupRequired})
		e.WantCounts(t, queue, Counts{Visible: 3})

		sendEntries(t, e, queue, groupedEntries(queue, "a-3", "b-2"))
		e.WantMessages(t, queue, "a-1", "a-2", "a-3", "b-1", "b-2")
	})
}

func TestDifferenceNoFIFOThroughputQuota(t *testing.T) {
	s := SQS(t, "ReceiveMessage").SimulatedTime()

	s.Run("AcceptsOver300CallsInOneSecond", func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"FifoThroughputLimit": "perQueue"})

		for range fullOrShortRun(1000, 301) {
			e.WantNoMessage(t, queue)
		}
	})
}
