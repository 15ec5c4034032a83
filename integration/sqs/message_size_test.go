package sqs_test

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

const mebibyte = 1 << 20

func bodyOfSize(n int) string { return strings.Repeat("x", n) }

// messageTooLong returns SendMessage's error for a message over a limit in bytes.
func messageTooLong(limit int) Error {
	return Error{Code: InvalidParameterValue, Text: fmt.Sprintf("One or more parameters are invalid. Reason: Message must be shorter than %d bytes.", limit)}
}

func TestMessageSize(t *testing.T) {
	s := SQS(t, "SendMessage")

	countsBytes := AWSTest("sqs/maximum_message_size_is_a_byte_boundary_not_a_character_count")
	countsAttributes := AWSTest("sqs/message_size_counts_attribute_name_type_and_value")

	// Each input has exactly 1,024 bytes, so it fits the queue until one byte or one character is added.
	for _, tt := range []struct {
		name     string
		evidence Evidence
		fifo     bool
		input    sqs.SendMessageInput
		bug      BugKind
	}{
		{
			name:     "CountsBody",
			evidence: countsBytes.And(AWSTest("sqs/op_send_message_oversize_rejected")),
			input:    sqs.SendMessageInput{MessageBody: new(bodyOfSize(1024))},
			bug:      BugLimits,
		},
		{
			name:     "CountsBytesOfTwoByteCharacters",
			evidence: countsBytes,
			input:    sqs.SendMessageInput{MessageBody: new(strings.Repeat("é", 512))},
		},
		{
			name:     "CountsBytesOfFourByteCharacters",
			evidence: SQSReference("SetQueueAttributes"),
			input:    sqs.SendMessageInput{MessageBody: new(strings.Repeat("🚀", 256))},
		},
		{
			name:     "CountsAttributeNameTypeAndValue",
			evidence: countsAttributes,
			input:    sqs.SendMessageInput{MessageBody: new(bodyOfSize(1016)), MessageAttributes: messageAttributes{"k": textAttribute("String", "x")}},
		},
		{
			name:     "CountsTypeLabel",
			evidence: countsAttributes,
			input:    sqs.SendMessageInput{MessageBody: new(bodyOfSize(1014)), MessageAttributes: messageAttributes{"k": textAttribute("String.a", "x")}},
		},
		{
			name:     "CountsDecodedBytesOfBinaryValue",
			evidence: Inferred,
			input:    sqs.SendMessageInput{MessageBody: new(bodyOfSize(1014)), MessageAttributes: messageAttributes{"k": binaryAttribute("Binary", 0, 1, 2)}},
		},
		{
			name:     "ExcludesTraceHeader",
			evidence: countsAttributes,
			input:    sqs.SendMessageInput{MessageBody: new(bodyOfSize(1024)), MessageSystemAttributes: traceAttribute(validTraceHeader)},
		},
		{
			name:     "ExcludesGroup",
			evidence: Inferred,
			input:    sqs.SendMessageInput{MessageBody: new(bodyOfSize(1024)), MessageGroupId: new(strings.Repeat("g", 128))},
		},
		{
			name:     "ExcludesDeduplicationID",
			evidence: Inferred,
			fifo:     true,
			input: sqs.SendMessageInput{
				MessageBody:            new(bodyOfSize(1024)),
				MessageGroupId:         new("g"),
				MessageDeduplicationId: new(strings.Repeat("d", 128)),
			},
		},
	} {
		s.AlsoOnBinary().BugReport(tt.bug).Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := createStandardOrFIFO(t, e, tt.fifo, Attributes{"MaximumMessageSize": "1024"})
			e.WantQueueAttributes(t, queue, Attributes{"MaximumMessageSize": "1024"})
			input := tt.input
			input.QueueUrl = &queue.URL
			body := *input.MessageBody

			for _, extra := range []rune{'x', []rune(body)[0]} {
				input.MessageBody = new(body + string(extra))
				_, err := e.SQS.SendMessage(t.Context(), &input)
				e.WantError(t, err, messageTooLong(1024))
			}
			e.WantCounts(t, queue, Counts{})

			e.SendWith(t, queue, tt.input)
			e.WantMessages(t, queue, body)
		})
	}

	s.Portable("RaisedLimitAdmitsLargerMessage", countsBytes, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"MaximumMessageSize": "1024"})
		body := strings.Repeat("é", 513)

		e.SetQueueAttributes(t, queue, Attributes{"MaximumMessageSize": "4096"})
		e.WantSettled(t, func() error {
			_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: &body})
			return err
		})

		e.WantMessages(t, queue, body)
	})

	s.Portable("LoweredLimitAppliesOnlyToLaterSends", AWSTest("sqs/max_message_size_lowered_spares_already_enqueued_messages"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		large := bodyOfSize(4096)
		e.Send(t, queue, large)
		stored := []string{large}

		e.SetQueueAttributes(t, queue, Attributes{"MaximumMessageSize": "1024"})
		e.WantQueueAttributes(t, queue, Attributes{"MaximumMessageSize": "1024"})
		e.WantSettled(t, func() error {
			_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: &large})
			if err == nil {
				stored = append(stored, large)
				return errors.New("SendMessage accepted 4096 bytes; want the new limit of 1024 to apply")
			}
			e.WantError(t, err, messageTooLong(1024))
			return nil
		})

		e.Send(t, queue, bodyOfSize(1024))
		e.WantMessages(t, queue, append(stored, bodyOfSize(1024))...)
	})
}

func TestLargestMessages(t *testing.T) {
	s := SQS(t, "SendMessage").AlsoOnBinary()
	defaultLimit := AWSTest("sqs/default_max_message_size_is_one_mib_boundary")

	delivers := func(body string) func(*testing.T, *Env) {
		return func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)

			sent := e.Send(t, queue, body)
			message := e.ReceiveOne(t, queue)
			wantContent(t, message, sent.MessageId, body, nil)

			e.Delete(t, queue, message)
			e.WantCounts(t, queue, Counts{})
		}
	}
	s.Portable("Delivers256KiB", AWSTest("sqs/max_size_message_body_round_trip", "sqs/max_message_size"), delivers(bodyOfSize(256<<10)))
	s.Portable("Delivers1MiB", defaultLimit, delivers(bodyOfSize(mebibyte)))

	// Escaping makes these requests longer than 2 MiB, which AWS may not read.
	s.Local("Delivers1MiBOfQuotes", Inferred, delivers(strings.Repeat(`"`, mebibyte)))
	s.Local("Delivers1MiBOfEmoji", Inferred, delivers(strings.Repeat("🚀", mebibyte/4)))

	s.Portable("RejectsOneByteOver1MiB", defaultLimit, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		e.WantQueueAttributes(t, queue, Attributes{"MaximumMessageSize": "1048576"})
		before := e.Snapshot(t)

		_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: new(bodyOfSize(mebibyte + 1))})

		e.WantError(t, err, messageTooLong(mebibyte))
		e.WantUnchanged(t, before)
	})

	s.Action("ReceiveMessage").Portable("ReturnsSeveralLargeBodiesThatNeedEscaping", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		body := strings.Repeat("<\r&é", 256<<10/5)

		for range 3 {
			e.Send(t, queue, body)
		}

		e.WantMessages(t, queue, body, body, body)
	})
}

// AWS returns the status 413 without an SQS error.
func TestDifferenceHugeMessageGetsSizeError(t *testing.T) {
	s := SQS(t, "SendMessage")

	s.Run("Rejects2MiBWithInvalidParameterValue", func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		before := e.Snapshot(t)

		_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: new(bodyOfSize(2 * mebibyte))})

		e.WantError(t, err, messageTooLong(mebibyte))
		e.WantUnchanged(t, before)
	})
}

func TestBatchSize(t *testing.T) {
	s := SQS(t, "SendMessageBatch").AlsoOnBinary()
	half := bodyOfSize(mebibyte / 2)
	queueLimit := AWSTest("sqs/batch_entry_over_queue_max_message_size_fails_alone")

	for _, tt := range []struct {
		name     string
		evidence Evidence
		entries  []types.SendMessageBatchRequestEntry
		bug      BugKind
	}{
		{
			name:     "RejectsTotalOver1MiB",
			evidence: AWSTest("sqs/batch_total_size_exceeds_limit_rejected"),
			entries:  []types.SendMessageBatchRequestEntry{{Id: new("a"), MessageBody: &half}, {Id: new("b"), MessageBody: new(half + "x")}},
			bug:      BugBatches,
		},
		{
			name:     "RejectsSingleEntryOver1MiB",
			evidence: Inferred,
			entries:  []types.SendMessageBatchRequestEntry{{Id: new("a"), MessageBody: new(half + half + "x")}},
		},
		{
			name:     "CountsAttributesInTotal",
			evidence: AWSTest("sqs/batch_total_size_counts_message_attributes_not_only_bodies"),
			entries: []types.SendMessageBatchRequestEntry{
				{Id: new("a"), MessageBody: &half},
				{Id: new("b"), MessageBody: new(half[8:]), MessageAttributes: messageAttributes{"ab": textAttribute("String", "v")}},
			},
		},
	} {
		s.BugReport(tt.bug).Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			before := e.Snapshot(t)

			_, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{QueueUrl: &queue.URL, Entries: tt.entries})

			e.WantError(t, err, Error{Code: BatchRequestTooLong, Text: "Batch requests cannot be longer than 1048576 bytes. You have sent 1048577 bytes."})
			e.WantUnchanged(t, before)
		})
	}

	for _, tt := range []struct {
		name       string
		evidence   Evidence
		queueLimit int
		bodies     []string
	}{
		{name: "AcceptsTotalOf1MiB", evidence: SQSReference("SendMessageBatch"), queueLimit: mebibyte, bodies: []string{half, half}},
		{
			name:       "AcceptsTotalOfTwoThirdsOf1MiB",
			evidence:   AWSTest("sqs/batch_total_size_exceeds_limit_rejected"),
			queueLimit: mebibyte,
			bodies:     []string{bodyOfSize(mebibyte / 3), bodyOfSize(mebibyte / 3)},
		},
		{
			name:       "AcceptsTotalOfTwiceTheQueueLimit",
			evidence:   queueLimit,
			queueLimit: 1024,
			bodies:     []string{bodyOfSize(1024), bodyOfSize(1024)},
		},
		{
			name:       "AcceptsTotalOneByteOverQueueLimit",
			evidence:   LocalStackRecording("sqs/test_sqs.py", "test_send_message_batch_with_oversized_contents_with_updated_maximum_message_size"),
			queueLimit: 2048,
			bodies:     []string{bodyOfSize(2048), "x"},
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, Attributes{"MaximumMessageSize": strconv.Itoa(tt.queueLimit)})

			out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
				QueueUrl: &queue.URL,
				Entries: []types.SendMessageBatchRequestEntry{
					{Id: new("a"), MessageBody: &tt.bodies[0]},
					{Id: new("b"), MessageBody: &tt.bodies[1]},
				},
			})
			e.WantSuccess(t, err)

			wantBatchResult(t, e, out, []string{"a", "b"})
			e.WantCounts(t, queue, Counts{Visible: 2})
		})
	}

	s.Portable("AcceptsAttributeOf512KiB", AWSTest("sqs/batch_total_size_counts_message_attributes_not_only_bodies"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.SendMessageBatchRequestEntry{
				{Id: new("a"), MessageBody: new("b"), MessageAttributes: messageAttributes{"a": textAttribute("String", half)}},
			},
		})
		e.WantSuccess(t, err)

		wantBatchResult(t, e, out, []string{"a"})
		e.WantMessages(t, queue, "b")
	})

	s.Portable("EntryOverQueueLimitFailsAlone", queueLimit, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"MaximumMessageSize": "1024"})

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.SendMessageBatchRequestEntry{
				{Id: new("a"), MessageBody: new(bodyOfSize(1024))},
				{Id: new("b"), MessageBody: new(bodyOfSize(1025))},
			},
		})
		e.WantSuccess(t, err)

		tooLong := Error{Code: InvalidParameterValue, Text: "One or more parameters cannot be validated. Reason: Message must be shorter than 1024 bytes."}
		wantBatchResult(t, e, out, []string{"a"}, entryFailure{id: "b", err: tooLong})
		e.WantMessages(t, queue, bodyOfSize(1024))
	})
}
