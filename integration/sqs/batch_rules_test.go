package sqs_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

// batchAction adapts a batch action to the cases that all three share.
type batchAction struct {
	name string
	// call sends a batch with one entry for each ID. Entries that need a receipt handle all get the same one.
	call func(t *testing.T, e *Env, queue Queue, handle *string, ids ...*string) (output any, err error)
	// The evidence that AWS applies each rule to this action.
	emptyBatch   Evidence
	tenEntries   Evidence
	repeatedID   Evidence
	emptyID      Evidence
	idWithSpace  Evidence
	idWithPeriod Evidence
	longID       Evidence
}

var entryIDTest = AWSTest("sqs/batch_entry_id_character_and_length_rules_rejected")

func TestSendMessageBatchRules(t *testing.T) {
	testBatchRules(t, batchAction{
		name: "SendMessageBatch",
		call: func(t *testing.T, e *Env, queue Queue, _ *string, ids ...*string) (any, error) {
			entries := []types.SendMessageBatchRequestEntry{}
			for _, id := range ids {
				entries = append(entries, types.SendMessageBatchRequestEntry{Id: id, MessageBody: new("b")})
			}
			return e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{QueueUrl: &queue.URL, Entries: entries})
		},
		emptyBatch: AWSTest("sqs/batch_request_validation_rejected"),
		tenEntries: AWSTest("sqs/send_message_batch_too_many_entries_rejected", "sqs/batch_request_validation_rejected"),
		repeatedID: AWSTest(
			"sqs/duplicate_batch_ids",
			"sqs/send_message_batch_duplicate_ids_rejected_atomically",
			"sqs/batch_request_validation_rejected",
		),
		emptyID:      entryIDTest,
		idWithSpace:  entryIDTest,
		idWithPeriod: entryIDTest,
		longID:       entryIDTest,
	})
}

func TestDeleteMessageBatchRules(t *testing.T) {
	testBatchRules(t, batchAction{
		name: "DeleteMessageBatch",
		call: func(t *testing.T, e *Env, queue Queue, handle *string, ids ...*string) (any, error) {
			entries := []types.DeleteMessageBatchRequestEntry{}
			for _, id := range ids {
				entries = append(entries, types.DeleteMessageBatchRequestEntry{Id: id, ReceiptHandle: handle})
			}
			return e.SQS.DeleteMessageBatch(t.Context(), &sqs.DeleteMessageBatchInput{QueueUrl: &queue.URL, Entries: entries})
		},
		emptyBatch:   AWSTest("sqs/delete_message_batch_empty_request"),
		tenEntries:   AWSTest("sqs/delete_and_visibility_batches_over_ten_entries_rejected"),
		repeatedID:   AWSTest("sqs/delete_and_visibility_batches_duplicate_ids_rejected"),
		emptyID:      LocalStackRecording("sqs/test_sqs.py", "test_delete_message_batch_invalid_msg_id"),
		idWithSpace:  SQSReference("DeleteMessageBatchRequestEntry"),
		idWithPeriod: SQSReference("DeleteMessageBatchRequestEntry"),
		longID:       entryIDTest,
	})
}

func TestChangeMessageVisibilityBatchRules(t *testing.T) {
	testBatchRules(t, batchAction{
		name: "ChangeMessageVisibilityBatch",
		call: func(t *testing.T, e *Env, queue Queue, handle *string, ids ...*string) (any, error) {
			entries := []types.ChangeMessageVisibilityBatchRequestEntry{}
			for _, id := range ids {
				entries = append(entries, types.ChangeMessageVisibilityBatchRequestEntry{Id: id, ReceiptHandle: handle, VisibilityTimeout: 0})
			}
			return e.SQS.ChangeMessageVisibilityBatch(t.Context(), &sqs.ChangeMessageVisibilityBatchInput{QueueUrl: &queue.URL, Entries: entries})
		},
		emptyBatch:   AWSTest("sqs/delete_and_visibility_batches_over_ten_entries_rejected"),
		tenEntries:   AWSTest("sqs/delete_and_visibility_batches_over_ten_entries_rejected"),
		repeatedID:   AWSTest("sqs/delete_and_visibility_batches_duplicate_ids_rejected"),
		emptyID:      Inferred,
		idWithSpace:  entryIDTest,
		idWithPeriod: SQSReference("ChangeMessageVisibilityBatchRequestEntry"),
		longID:       SQSReference("ChangeMessageVisibilityBatchRequestEntry"),
	})
}

// testBatchRules checks the rules about a batch as a whole, which apply before any entry takes effect.
func testBatchRules(t *testing.T, action batchAction) {
	s := SQS(t, action.name)
	entryType := action.name + "RequestEntry"

	empty := Error{Code: EmptyBatchRequest, Text: "There should be at least one " + entryType + " in the request."}
	tooMany := Error{Code: TooManyEntriesInBatchRequest, Text: "Maximum number of entries per request are 10. You have sent 11."}
	invalidID := Error{
		Code: InvalidBatchEntryID,
		Text: "A batch entry id can only contain alphanumeric characters, hyphens and underscores. It can be at most 80 letters long.",
	}

	for _, tt := range []struct {
		name     string
		evidence Evidence
		ids      []string
		bug      BugKind
	}{
		{name: "AcceptsTenEntries", evidence: action.tenEntries, ids: numberedBodies(10)},
		{name: "AcceptsEntryIDOf80Characters", evidence: entryIDTest, ids: []string{strings.Repeat("aZ9-_", 16)}},
		{
			name:     "ReturnsEntryIDsUnchanged",
			evidence: SQSReference(entryType),
			ids:      []string{"msg-id-1", "_", "0", "00", strings.Repeat("Z", 80)},
			bug:      BugBatches,
		},
	} {
		s.BugReport(tt.bug).Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			message := putInFlight(t, e, queue)

			out, err := action.call(t, e, queue, message.ReceiptHandle, aws.StringSlice(tt.ids)...)
			e.WantSuccess(t, err)

			wantBatchResult(t, e, out, tt.ids)
		})
	}

	for _, tt := range []struct {
		name     string
		evidence Evidence
		ids      []*string
		want     Error
		bug      BugKind
	}{
		{name: "RejectsEmptyBatch", evidence: action.emptyBatch, want: empty},
		{
			name:     "RejectsElevenEntries",
			evidence: action.tenEntries,
			ids:      aws.StringSlice(numberedBodies(11)),
			want:     tooMany,
			bug:      BugBatches,
		},
		{name: "RejectsMissingEntryID", evidence: Inferred, ids: []*string{new("a"), nil}, want: missingParameter(entryType + ".2.Id")},
		{name: "RejectsEmptyEntryID", evidence: action.emptyID, ids: []*string{new("")}, want: invalidID},
		{name: "RejectsEntryIDWithSpace", evidence: action.idWithSpace, ids: []*string{new("a b"), new("good")}, want: invalidID},
		{name: "RejectsEntryIDWithPeriod", evidence: action.idWithPeriod, ids: []*string{new("a.b"), new("good")}, want: invalidID},
		{
			name:     "RejectsEntryIDWithExclamationMark",
			evidence: SQSReference(entryType),
			ids:      []*string{new("good"), new("bad!")},
			want:     invalidID,
		},
		{name: "RejectsEntryIDWithAccent", evidence: Inferred, ids: []*string{new("é")}, want: invalidID},
		{
			name:     "RejectsEntryIDOver80Characters",
			evidence: action.longID,
			ids:      []*string{new(strings.Repeat("i", 81))},
			want:     invalidID,
		},
		{
			name:     "RejectsRepeatedEntryID",
			evidence: action.repeatedID,
			ids:      []*string{new("a"), new("a")},
			want:     Error{Code: BatchEntryIDsNotDistinct, Text: "Id a repeated."},
		},
		{
			name:     "NamesFirstRepetitionOfEntryID",
			evidence: Inferred,
			ids:      []*string{new("1"), new("2"), new("2"), new("1")},
			want:     Error{Code: BatchEntryIDsNotDistinct, InferredText: "Id 2 repeated."},
			bug:      BugBatches,
		},
		{
			name:     "ChecksNumberOfEntriesBeforeIDs",
			evidence: Inferred,
			ids:      aws.StringSlice([]string{"1", "1", "!", "", "5", "6", "7", "8", "9", "10", "11"}),
			want:     tooMany,
		},
	} {
		s.BugReport(tt.bug).Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			message := putInFlight(t, e, queue)
			before := e.Snapshot(t)

			_, err := action.call(t, e, queue, message.ReceiptHandle, tt.ids...)

			e.WantError(t, err, tt.want)
			e.WantUnchanged(t, before)
			e.WantNoMessage(t, queue)
		})
	}

	s.Portable("ChecksEntryIDsBeforeReceiptHandles", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		before := e.Snapshot(t)

		_, err := action.call(t, e, queue, new("garbage"), new("bad!"))

		e.WantError(t, err, invalidID)
		e.WantUnchanged(t, before)
	})

	s.Portable("ChecksQueueBeforeEntries", Inferred, func(t *testing.T, e *Env) {
		before := e.Snapshot(t)

		_, err := action.call(t, e, e.MissingQueue(), nil)

		e.WantError(t, err, e.NoSuchQueue())
		e.WantUnchanged(t, before)
	})

	s.Portable("RejectsMissingEntries", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		before := e.Snapshot(t)

		response := e.RawSQS(t, action.name, request.Args{"QueueUrl": queue.URL})

		// A form cannot tell a missing list from an empty list.
		want := map[Protocol]Error{JSON: missingParameter("Entries"), Query: empty}
		e.WantError(t, response.Err(), want[e.Protocol])
		e.WantUnchanged(t, before)
	})

	s.Only(Query).Portable("TreatsBareListParameterAsEmptyBatch", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		for _, parameter := range []string{"Entries", entryType} {
			response := e.RawQuery(t, action.name, url.Values{"QueueUrl": {queue.URL}, parameter: {""}})
			e.WantError(t, response.Err(), empty)
		}
	})
}
