package sqs_test

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

const (
	reasonWrongQueueType = "The request include parameter that is not valid for this queue type."
	reasonDelayRange     = "DelaySeconds must be >= 0 and <= 900."

	// idPunctuation has every character of a group, deduplication or attempt ID that is not a letter or digit.
	idPunctuation = "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~"
)

var missingDeduplicationID = Error{
	Code: InvalidParameterValue,
	Text: "The queue should either have ContentBasedDeduplication enabled or MessageDeduplicationId provided explicitly",
}

// malformedID returns the error for an invalid group or deduplication ID.
func malformedID(parameter, id string) Error {
	return invalidParameter(parameter, id, parameter+" can only include alphanumeric and punctuation characters. 1 to 128 in length.")
}

func TestSendMessage(t *testing.T) {
	s := SQS(t, "SendMessage")

	s.Portable("DeliversMessageWithItsIDAndDigests", LocalStackRecording("sqs/test_sqs.py", "test_send_receive_message").And(LocalStackRecording(
		"sqs/test_sqs.py", "test_send_message_with_attributes",
	)), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		sent, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{
			QueueUrl:          &queue.URL,
			MessageBody:       new("b"),
			MessageAttributes: messageAttributes{"a": textAttribute("String", "v")},
		})
		e.WantSuccess(t, err)

		received := e.WantMessages(t, queue, "b")[0]
		WantEqual(t, "MessageId", received.MessageId, sent.MessageId)
		WantEqual(t, "MD5OfBody", received.MD5OfBody, sent.MD5OfMessageBody)
		WantEqual(t, "MD5OfMessageAttributes", received.MD5OfMessageAttributes, new(aws.ToString(sent.MD5OfMessageAttributes)))
	})

	s.Portable("AcceptsDelayOf900Seconds", SQSReference("SendMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: new("b"), DelaySeconds: 900})
		e.WantSuccess(t, err)
	})

	s.SimulatedTime().Local("ZeroDelayOverridesQueueDelay", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"DelaySeconds": "10"})

		// The SDK omits a delay of zero.
		response := e.RawSQS(t, "SendMessage", request.Args{"QueueUrl": queue.URL, "MessageBody": "b", "DelaySeconds": 0})
		e.WantSuccess(t, response.Err())
		e.Send(t, queue, "delayed")

		e.WantCounts(t, queue, Counts{Visible: 1, Delayed: 1})
	})

	s.Portable("GroupDoesNotBlockStandardQueue", SQSReference("SendMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		e.SendToGroup(t, queue, "tenant-1", "b", "b")

		for range 2 {
			message := e.ReceiveWith(t, queue, 1, sqs.ReceiveMessageInput{
				MaxNumberOfMessages:         1,
				MessageSystemAttributeNames: systemAttributeNames{"All"},
			})[0]
			WantEqual(t, "MessageGroupId", message.Attributes["MessageGroupId"], "tenant-1")
			WantEqual(t, "SequenceNumber", message.Attributes["SequenceNumber"], "")
		}
	})
}

func TestSendMessageValidation(t *testing.T) {
	s := SQS(t, "SendMessage")

	invalidGroups := LocalStackRecording("sqs/test_sqs.py", "test_send_message_to_standard_queue_with_invalid_message_group_id").
		And(AWSTest("sqs/standard_queue_message_group_id_validated"))
	longID := strings.Repeat("i", 129)

	for _, tt := range []struct {
		name     string
		evidence Evidence
		input    sqs.SendMessageInput
		want     Error
	}{
		{name: "RejectsMissingBody", evidence: Inferred, want: missingParameter("MessageBody")},
		{
			name:     "RejectsEmptyBody",
			evidence: AWSTest("sqs/empty_message_body"),
			input:    sqs.SendMessageInput{MessageBody: new("")},
			want:     missingParameter("MessageBody"),
		},
		{
			name:     "RejectsEmptyGroup",
			evidence: invalidGroups,
			input:    sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: new("")},
			want:     malformedID("MessageGroupId", ""),
		},
		{
			name:     "RejectsGroupWithSpace",
			evidence: invalidGroups,
			input:    sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: new("a b")},
			want:     malformedID("MessageGroupId", "a b"),
		},
		{
			name:     "RejectsGroupOver128Characters",
			evidence: invalidGroups,
			input:    sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: &longID},
			want:     malformedID("MessageGroupId", longID),
		},
		{
			name:     "RejectsDeduplicationIDOnStandardQueue",
			evidence: AWSTest("sqs/standard_queue_message_deduplication_id_rejected"),
			input:    sqs.SendMessageInput{MessageBody: new("b"), MessageDeduplicationId: new("d")},
			want:     invalidParameter("MessageDeduplicationId", "d", reasonWrongQueueType),
		},
		{
			name:     "RejectsDelayOver900Seconds",
			evidence: SQSReference("SendMessage"),
			input:    sqs.SendMessageInput{MessageBody: new("b"), DelaySeconds: 901},
			want:     invalidParameter("DelaySeconds", 901, reasonDelayRange),
		},
		{
			name:     "RejectsNegativeDelay",
			evidence: SQSReference("SendMessage"),
			input:    sqs.SendMessageInput{MessageBody: new("b"), DelaySeconds: -1},
			want:     invalidParameter("DelaySeconds", -1, reasonDelayRange),
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			before := e.Snapshot(t)

			input := tt.input
			input.QueueUrl = &queue.URL
			_, err := e.SQS.SendMessage(t.Context(), &input)

			e.WantError(t, err, tt.want)
			e.WantUnchanged(t, before)
		})
	}
}

func TestSendMessageToFIFOQueue(t *testing.T) {
	s := SQS(t, "SendMessage")

	for _, tt := range []struct {
		name            string
		group           string
		deduplicationID string
	}{
		{name: "AcceptsGroupOf128Characters", group: strings.Repeat("i", 128), deduplicationID: "d"},
		{name: "AcceptsPunctuationInIDs", group: idPunctuation, deduplicationID: idPunctuation},
	} {
		s.Portable(tt.name, SQSReference("SendMessage"), func(t *testing.T, e *Env) {
			queue := e.CreateFIFOQueue(t, nil)

			_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{
				QueueUrl:               &queue.URL,
				MessageBody:            new("b"),
				MessageGroupId:         &tt.group,
				MessageDeduplicationId: &tt.deduplicationID,
			})
			e.WantSuccess(t, err)
		})
	}

	s.Portable("ContentBasedDeduplicationAcceptsMissingIDButNotEmptyID", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"ContentBasedDeduplication": "true"})

		input := sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: new("b"), MessageGroupId: new("g")}
		_, err := e.SQS.SendMessage(t.Context(), &input)
		e.WantSuccess(t, err)

		input.MessageDeduplicationId = new("")
		_, err = e.SQS.SendMessage(t.Context(), &input)
		e.WantError(t, err, malformedID("MessageDeduplicationId", ""))
	})

	s.SimulatedTime().Local("ZeroDelayMeansQueueDelay", LocalStackRecording(
		"sqs/test_sqs.py", "test_fifo_queue_send_message_with_zero_delay_defaults_to_queue_delay",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"DelaySeconds": "5"})

		// The SDK omits a delay of zero.
		response := e.RawSQS(t, "SendMessage", request.Args{
			"QueueUrl":               queue.URL,
			"MessageBody":            "b",
			"MessageGroupId":         "g",
			"MessageDeduplicationId": "d",
			"DelaySeconds":           0,
		})
		e.WantSuccess(t, response.Err())

		e.WantCounts(t, queue, Counts{Delayed: 1})
	})
}

func TestSendMessageFIFOValidation(t *testing.T) {
	s := SQS(t, "SendMessage")

	missingIDs := LocalStackRecording("sqs/test_sqs.py", "test_posting_to_fifo_requires_deduplicationid_group_id")
	invalidIDs := AWSTest("sqs/fifo_token_ids_limited_to_128_printable_characters_rejected")
	longID := strings.Repeat("i", 129)

	for _, tt := range []struct {
		name     string
		evidence Evidence
		input    sqs.SendMessageInput
		want     Error
		bug      BugKind
	}{
		{
			name:     "RejectsMissingBody",
			evidence: Inferred,
			input:    sqs.SendMessageInput{MessageGroupId: new("g"), MessageDeduplicationId: new("d")},
			want:     missingParameter("MessageBody"),
		},
		{
			name:     "RejectsMissingGroup",
			evidence: missingIDs,
			input:    sqs.SendMessageInput{MessageBody: new("b"), MessageDeduplicationId: new("d")},
			want:     missingParameter("MessageGroupId"),
			bug:      BugErrors,
		},
		{
			name:     "ChecksGroupBeforeDeduplicationID",
			evidence: Inferred,
			input:    sqs.SendMessageInput{MessageBody: new("b")},
			want:     missingParameter("MessageGroupId"),
		},
		{
			name:     "RejectsEmptyGroup",
			evidence: Inferred,
			input:    sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: new(""), MessageDeduplicationId: new("d")},
			want:     malformedID("MessageGroupId", ""),
		},
		{
			name:     "RejectsGroupWithSpace",
			evidence: invalidIDs,
			input:    sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: new("a b"), MessageDeduplicationId: new("d")},
			want:     malformedID("MessageGroupId", "a b"),
		},
		{
			name:     "RejectsGroupOver128Characters",
			evidence: invalidIDs,
			input:    sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: &longID, MessageDeduplicationId: new("d")},
			want:     malformedID("MessageGroupId", longID),
		},
		{
			name:     "RejectsMissingDeduplicationID",
			evidence: missingIDs,
			input:    sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: new("g")},
			want:     missingDeduplicationID,
		},
		{
			name:     "RejectsEmptyDeduplicationID",
			evidence: invalidIDs,
			input:    sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: new("g"), MessageDeduplicationId: new("")},
			want:     malformedID("MessageDeduplicationId", ""),
		},
		{
			name:     "RejectsDeduplicationIDWithSpace",
			evidence: invalidIDs,
			input:    sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: new("g"), MessageDeduplicationId: new("a b")},
			want:     malformedID("MessageDeduplicationId", "a b"),
		},
		{
			name:     "RejectsDeduplicationIDOver128Characters",
			evidence: invalidIDs,
			input:    sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: new("g"), MessageDeduplicationId: &longID},
			want:     malformedID("MessageDeduplicationId", longID),
		},
		{
			name:     "RejectsDelay",
			evidence: AWSTest("sqs/fifo_per_message_delay_seconds_rejected"),
			input:    sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: new("g"), MessageDeduplicationId: new("d"), DelaySeconds: 2},
			want:     invalidParameter("DelaySeconds", 2, reasonWrongQueueType),
		},
	} {
		s.BugReport(tt.bug).Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateFIFOQueue(t, nil)
			before := e.Snapshot(t)

			input := tt.input
			input.QueueUrl = &queue.URL
			_, err := e.SQS.SendMessage(t.Context(), &input)

			e.WantError(t, err, tt.want)
			e.WantUnchanged(t, before)
		})
	}
}

func TestSendMessageResponse(t *testing.T) {
	s := SQS(t, "SendMessage")

	for _, tt := range []struct {
		name           string
		evidence       Evidence
		fifo           bool
		input          sqs.SendMessageInput
		optionalMember string
	}{
		{name: "HasOnlyMessageIDAndBodyDigest", evidence: Inferred, input: sqs.SendMessageInput{MessageBody: new("b")}},
		{
			name:           "HasAttributeDigest",
			evidence:       attributesRecording,
			input:          sqs.SendMessageInput{MessageBody: new("b"), MessageAttributes: messageAttributes{"a": textAttribute("String", "v")}},
			optionalMember: "MD5OfMessageAttributes",
		},
		{
			name:           "HasSystemAttributeDigest",
			evidence:       Inferred,
			input:          sqs.SendMessageInput{MessageBody: new("b"), MessageSystemAttributes: traceAttribute(validTraceHeader)},
			optionalMember: "MD5OfMessageSystemAttributes",
		},
		{
			name:     "HasNoSequenceNumberForGroupOnStandardQueue",
			evidence: LocalStackRecording("sqs/test_sqs.py", "test_fair_queue_with_message_group_id"),
			input:    sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: new("g")},
		},
		{
			name:           "HasSequenceNumberOnFIFOQueue",
			evidence:       LocalStackRecording("sqs/test_sqs.py", "test_fifo_message_attributes"),
			fifo:           true,
			input:          sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: new("g"), MessageDeduplicationId: new("d")},
			optionalMember: "SequenceNumber",
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := createStandardOrFIFO(t, e, tt.fifo, nil)

			input := tt.input
			input.QueueUrl = &queue.URL
			out, err := e.SQS.SendMessage(t.Context(), &input)
			e.WantSuccess(t, err)

			WantMatch(t, "MessageId", aws.ToString(out.MessageId), UUIDPattern)
			WantEqual(t, "MD5OfMessageBody", aws.ToString(out.MD5OfMessageBody), md5Hex("b"))
			for _, member := range []string{"MD5OfMessageAttributes", "MD5OfMessageSystemAttributes", "SequenceNumber"} {
				WantEqual(t, "the presence of "+member, strings.Contains(e.LastResponse().Body, member), member == tt.optionalMember)
			}
		})
	}

	s.Local("HasExactFormat", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		id := aws.ToString(e.Send(t, queue, "b").MessageId)

		wantExactResponse(t, e, "SendMessage",
			`{"MD5OfMessageBody":"92eb5ffee6ae2fec3ad71c777531578f","MessageId":"`+id+`"}`,
			"<SendMessageResult><MD5OfMessageBody>92eb5ffee6ae2fec3ad71c777531578f</MD5OfMessageBody><MessageId>"+id+"</MessageId></SendMessageResult>")
		WantEqual(t, "the received MessageId", e.ReceiveOne(t, queue).MessageId, &id)
	})
}
