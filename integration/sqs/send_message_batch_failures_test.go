package sqs_test

import (
	"slices"
	"strconv"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

func TestSendMessageBatchInvalidEntry(t *testing.T) {
	s := SQS(t, "SendMessageBatch")

	invalidGroup := Error{Code: InvalidParameterValue, InferredText: "MessageGroupId can only include alphanumeric and punctuation characters. 1 to 128 in length"}

	for _, tt := range []struct {
		name     string
		evidence Evidence
		entry    types.SendMessageBatchRequestEntry
		want     Error
		bug      BugKind
	}{
		{
			name:     "ControlCharacterFailsAlone",
			evidence: AWSTest("sqs/send_message_batch_partial_failure"),
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new("a\x01b")},
			want:     invalidBodyCharacter("#x1"),
		},
		{
			name:     "EmptyBodyFailsAlone",
			evidence: AWSTest("sqs/batch_partial_failure_envelope_fields", "sqs/batch_send_partial_mixed", "sqs/sqsbatch_fifo_send_one_invalid_entry_rejects_whole_batch"),
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new("")},
			want:     emptyEntryBody(2),
		},
		{name: "MissingBodyFailsAlone", evidence: Inferred, want: emptyEntryBody(2)},
		{
			name:     "DeduplicationIDOnStandardQueueFailsAlone",
			evidence: Inferred,
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new("b"), MessageDeduplicationId: new("d")},
			want:     Error{Code: InvalidParameterValue, InferredText: "The request include parameter that is not valid for this queue type"},
		},
		{
			name:     "GroupWithSpaceFailsAlone",
			evidence: Inferred,
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new("b"), MessageGroupId: new("a b")},
			want:     invalidGroup,
		},
		{
			name:     "EmptyGroupFailsAlone",
			evidence: Inferred,
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new("b"), MessageGroupId: new("")},
			want:     invalidGroup,
		},
		{
			name:     "DelayOver900SecondsFailsAlone",
			evidence: AWSTest("sqs/batch_send_partial_failure"),
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new("b"), DelaySeconds: 901},
			want:     Error{Code: InvalidParameterValue, InferredText: "Value 901 for parameter DelaySeconds is invalid. Reason: " + reasonDelayRange},
		},
		{
			name:     "UnknownAttributeTypeFailsAlone",
			evidence: Inferred,
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new("b"), MessageAttributes: messageAttributes{"a": textAttribute("Text", "v")}},
			want:     Error{Code: InvalidParameterValue, InferredText: textUnknownAttributeType},
		},
		{
			name:     "EmptyAttributeFailsAlone",
			evidence: Inferred,
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new("b"), MessageAttributes: messageAttributes{"a": textAttribute("String", "")}},
			want:     Error{Code: InvalidParameterValue, InferredText: textEmptyAttribute("String")},
			bug:      BugMessageAttributes,
		},
		{
			name:     "AttributeValueInWrongFieldFailsAlone",
			evidence: AWSTest("sqs/message_attribute_value_in_the_wrong_field_for_its_data_type_rejected"),
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new("b"), MessageAttributes: messageAttributes{"a": textAttribute("Binary", "x")}},
			want:     Error{Code: InvalidParameterValue, Text: textWrongField("Binary", "Binary")},
		},
		{
			name:     "ReservedAttributeNameFailsAlone",
			evidence: AWSTest("sqs/send_message_batch_reserved_attribute_name_prefix_fails_alone"),
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new("b"), MessageAttributes: messageAttributes{"AWS.x": textAttribute("String", "v")}},
			want:     Error{Code: InvalidParameterValue, Text: textReservedAttributeName},
		},
		{
			name:     "EleventhAttributeFailsAlone",
			evidence: AWSTest("sqs/more_than_ten_message_attributes_rejected"),
			entry:    types.SendMessageBatchRequestEntry{MessageBody: new("b"), MessageAttributes: numberedAttributes(11)},
			want:     Error{Code: InvalidParameterValue, Text: textElevenAttributes},
		},
		{
			name:     "UnknownSystemAttributeFailsAlone",
			evidence: AWSTest("sqs/message_system_attribute_other_than_aws_trace_header_rejected"),
			entry: types.SendMessageBatchRequestEntry{
				MessageBody:             new("b"),
				MessageSystemAttributes: sentSystemAttributes{"traceparent": {DataType: new("String"), StringValue: new("x")}},
			},
			want: Error{Code: InvalidParameterValue, Text: "Message system attribute name 'traceparent' is invalid."},
		},
	} {
		s.BugReport(tt.bug).Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			attributes := messageAttributes{"order.id": textAttribute("String", "7"), "key": binaryAttribute("Binary", 0, 0xff)}

			invalid := tt.entry
			invalid.Id = new("invalid")
			out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
				QueueUrl: &queue.URL,
				Entries: []types.SendMessageBatchRequestEntry{
					{Id: new("first"), MessageBody: new("1"), MessageAttributes: attributes},
					invalid,
					{Id: new("last"), MessageBody: new("3")},
				},
			})
			e.WantSuccess(t, err)
			wantBatchResult(t, e, out, []string{"first", "last"}, entryFailure{id: "invalid", err: tt.want})

			messages := e.WantMessages(t, queue, "1", "3")
			WantEqual(t, "the first message's attributes", messages[0].MessageAttributes, attributes)
			for i, entry := range sortedByEntryID(out.Successful) {
				WantEqual(t, "MessageId", entry.MessageId, messages[i].MessageId)
			}
		})
	}
}

func TestSendMessageBatchPartialFailure(t *testing.T) {
	s := SQS(t, "SendMessageBatch")

	s.Portable("KeepsDigestsAndAttributesWithTheirEntries", AWSTest(
		"sqs/sqsbatch_send_full_width_one_invalid_entry_rejected",
		"sqs/sqsbatch_send_partial_failure_preserves_survivor_attributes",
		"sqs/sqsbatch_send_request_level_error_preempts_entry_failures_rejected",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		ids := []string{"A_a", "B-b", "Cc", "Dd", "Ee", "Ff", "Gg", "Hh", "Ii"}
		var valid []types.SendMessageBatchRequestEntry
		for i, id := range ids {
			valid = append(valid, types.SendMessageBatchRequestEntry{
				Id:          &id,
				MessageBody: &id,
				MessageAttributes: messageAttributes{
					"s": textAttribute("String", id),
					"n": textAttribute("Number", strconv.Itoa(i)),
					"b": binaryAttribute("Binary", byte(i)),
				},
			})
		}
		entries := slices.Insert(slices.Clone(valid), 4, types.SendMessageBatchRequestEntry{Id: new("empty"), MessageBody: new(""), MessageAttributes: numberedAttributes(3)})

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{QueueUrl: &queue.URL, Entries: entries})
		e.WantSuccess(t, err)
		wantBatchResult(t, e, out, ids, entryFailure{id: "empty", err: emptyEntryBody(5)})

		var want []types.SendMessageBatchResultEntry
		for i, message := range e.WantMessages(t, queue, ids...) {
			WantEqual(t, "the attributes of "+ids[i], message.MessageAttributes, valid[i].MessageAttributes)
			want = append(want, types.SendMessageBatchResultEntry{
				Id:                     &ids[i],
				MessageId:              message.MessageId,
				MD5OfMessageBody:       new(md5Hex(ids[i])),
				MD5OfMessageAttributes: attributeDigest(valid[i].MessageAttributes),
			})
			e.Delete(t, queue, message)
		}
		WantEqual(t, "the successful entries", sortedByEntryID(out.Successful), want)
		e.WantCounts(t, queue, Counts{})
	})

	s.Portable("RepeatedEntryIDTakesPrecedenceOverInvalidEntry", AWSTest(
		"sqs/sqsbatch_send_request_level_error_preempts_entry_failures_rejected",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		_, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.SendMessageBatchRequestEntry{
				{Id: new("a"), MessageBody: new("b")},
				{Id: new("empty"), MessageBody: new("")},
				{Id: new("a"), MessageBody: new("b")},
			},
		})

		e.WantError(t, err, Error{Code: BatchEntryIDsNotDistinct, Text: "Id a repeated."})
		e.WantNoMessage(t, queue)
		e.WantCounts(t, queue, Counts{})
	})

	s.Portable("SucceedsEvenIfEveryEntryFails", AWSTest("sqs/message_attribute_value_in_the_wrong_field_for_its_data_type_rejected"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.SendMessageBatchRequestEntry{
				{Id: new("a"), MessageBody: new("b"), MessageAttributes: messageAttributes{"a": textAttribute("Binary", "x")}},
				{Id: new("b"), MessageBody: new("b"), MessageAttributes: messageAttributes{"a": binaryAttribute("String", 'x')}},
			},
		})
		e.WantSuccess(t, err)

		wantBatchResult(t, e, out, nil,
			entryFailure{id: "a", err: Error{Code: InvalidParameterValue, Text: textWrongField("Binary", "Binary")}},
			entryFailure{id: "b", err: Error{Code: InvalidParameterValue, Text: textWrongField("String", "String")}})
		e.WantNoMessage(t, queue)
	})

	s.Portable("OmitsEmptyListOfSuccesses", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.SendMessageBatchRequestEntry{
				{Id: new("a"), MessageBody: new("")},
				{Id: new("b"), MessageBody: new("")},
			},
		})
		e.WantSuccess(t, err)

		wantBatchResult(t, e, out, nil, entryFailure{id: "a", err: emptyEntryBody(1)}, entryFailure{id: "b", err: emptyEntryBody(2)})
		wantResponseWithout(t, e, "Successful")
	})

	s.Local("ListsResultsInRequestOrder", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.SendMessageBatchRequestEntry{
				{Id: new("1"), MessageBody: new("b")},
				{Id: new("2"), MessageBody: new("")},
				{Id: new("3"), MessageBody: new("b")},
				{Id: new("4"), MessageBody: new("")},
				{Id: new("0"), MessageBody: new("b")},
			},
		})
		e.WantSuccess(t, err)

		wantBatchResult(t, e, out, []string{"1", "3", "0"}, entryFailure{id: "2", err: emptyEntryBody(2)}, entryFailure{id: "4", err: emptyEntryBody(4)})
	})

	s.BugReport(BugLimits).Portable("WhiteSpaceIsNotAnEmptyBody", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		e.Send(t, queue, " ")

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.SendMessageBatchRequestEntry{
				{Id: new("empty"), MessageBody: new("")},
				{Id: new("tab"), MessageBody: new("\t")},
			},
		})
		e.WantSuccess(t, err)

		wantBatchResult(t, e, out, []string{"tab"}, entryFailure{id: "empty", err: emptyEntryBody(1)})
		e.WantMessages(t, queue, " ", "\t")
	})

	s.AlsoOnBinary().BugReport(BugBatches).Portable("ReportsEachFailureSeparately", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"MaximumMessageSize": "1024", "VisibilityTimeout": "600"})

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.SendMessageBatchRequestEntry{
				{Id: new("first"), MessageBody: new("1")},
				{Id: new("empty-value"), MessageBody: new("b"), MessageAttributes: messageAttributes{"a": textAttribute("String", "")}},
				{Id: new("long-delay"), MessageBody: new("b"), DelaySeconds: 901},
				{Id: new("too-large"), MessageBody: new(bodyOfSize(1025))},
				{Id: new("unknown-type"), MessageBody: new("b"), MessageAttributes: messageAttributes{"a": textAttribute("Text", "v")}},
				{Id: new("control-character"), MessageBody: new("a\x01b")},
				{Id: new("empty-body"), MessageBody: new("")},
				{Id: new("deduplicated"), MessageBody: new("b"), MessageDeduplicationId: new("d")},
				{Id: new("last"), MessageBody: new("2")},
			},
		})
		e.WantSuccess(t, err)

		invalid := Error{Code: InvalidParameterValue}
		wantBatchResult(t, e, out, []string{"first", "last"},
			entryFailure{id: "empty-value", err: invalid},
			entryFailure{id: "long-delay", err: invalid},
			entryFailure{id: "too-large", err: invalid},
			entryFailure{id: "unknown-type", err: invalid},
			entryFailure{id: "control-character", err: Error{Code: InvalidMessageContents}},
			entryFailure{id: "empty-body", err: emptyEntryBody(7)},
			entryFailure{id: "deduplicated", err: invalid})

		e.WantCounts(t, queue, Counts{Visible: 2})
		e.WantMessages(t, queue, "1", "2")
		e.WantCounts(t, queue, Counts{InFlight: 2})
	})
}
