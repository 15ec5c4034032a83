package sqs_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

func TestReceiveMessage(t *testing.T) {
	s := SQS(t, "ReceiveMessage")

	s.Portable("ReturnsOneMessageByDefault", SQSReference("ReceiveMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		sendInBatches(t, e, queue, numberedBodies(11)...)

		out, err := e.SQS.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &queue.URL, WaitTimeSeconds: 20})
		e.WantSuccess(t, err)

		WantEqual(t, "the number of messages", len(out.Messages), 1)
	})

	for _, tt := range []struct {
		name     string
		evidence Evidence
		messages int
		limit    int
	}{
		{name: "ReturnsAtMostThreeOfFive", evidence: AWSTest("sqs/receive_max_messages"), messages: 5, limit: 3},
		{
			name:     "ReturnsAtMostFiveOfFifteen",
			evidence: AWSTest("sqs/receive_message_respects_max_number_of_messages_cap"),
			messages: 15,
			limit:    5,
		},
		{name: "ReturnsAtMostTenOfEleven", evidence: SQSReference("ReceiveMessage"), messages: 11, limit: 10},
		{
			name:     "DrainsBacklogOf1001Messages",
			evidence: AWSTest("sqs/standard_queue_holds_more_than_one_thousand_messages"),
			messages: 1001,
			limit:    10,
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
			bodies := numberedBodies(tt.messages)
			sentIDs := sendInBatches(t, e, queue, bodies...)
			wantDistinct(t, "message IDs", sentIDs, tt.messages)
			e.WantCounts(t, queue, Counts{Visible: tt.messages})

			var gotIDs, gotBodies []string
			for left := tt.messages; left > 0; left -= tt.limit {
				for _, message := range e.ReceiveWith(t, queue, min(left, tt.limit), sqs.ReceiveMessageInput{MaxNumberOfMessages: int32(tt.limit)}) {
					gotIDs = append(gotIDs, aws.ToString(message.MessageId))
					gotBodies = append(gotBodies, aws.ToString(message.Body))
				}
			}

			WantEqual(t, "the message IDs", slices.Sorted(slices.Values(gotIDs)), slices.Sorted(slices.Values(sentIDs)))
			WantEqual(t, "the bodies", slices.Sorted(slices.Values(gotBodies)), slices.Sorted(slices.Values(bodies)))
		})
	}

	s.Portable("ReturnsAtMostRequestedNumberFromGroup", SQSReference("ReceiveMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
		e.SendToGroup(t, queue, "g", numberedBodies(30)...)

		for n := 1; n <= 7; n++ {
			e.ReceiveWith(t, queue, n, sqs.ReceiveMessageInput{MaxNumberOfMessages: int32(n)})
		}
	})

	s.Local("ReturnsOldestMessagesFirst", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
		bodies := numberedBodies(100)
		for _, body := range bodies {
			e.Send(t, queue, body)
		}

		for batch := range slices.Chunk(bodies, 10) {
			e.WantMessages(t, queue, batch...)
		}
	})

	s.Portable("StandardQueueIgnoresAttemptID", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		sendInBatches(t, e, queue, "1", "2")

		for range 2 {
			e.ReceiveWith(t, queue, 1, sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new("a")})
		}
		e.ReceiveWith(t, queue, 0, sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new("not a valid ID")})
	})
}

// AWS promises no order, and a short poll there can miss or repeat messages.
func TestDifferenceStandardQueueDeliversOldestFirst(t *testing.T) {
	s := SQS(t, "ReceiveMessage")

	s.AlsoOnBinary().Run("ShortPollsReturnEachMessageOnceAndInOrder", func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
		bodies := numberedBodies(100)
		sendInBatches(t, e, queue, bodies...)

		for batch := range slices.Chunk(bodies, 10) {
			e.WantMessages(t, queue, batch...)
		}
		e.WantNoMessage(t, queue)
	})
}

func TestReceiveMessageValidation(t *testing.T) {
	s := SQS(t, "ReceiveMessage")

	upperBounds := AWSTest("sqs/op_receive_message_param_bounds_rejected")
	const (
		numberRange  = "Must be between 1 and 10, if provided."
		waitRange    = "Must be >= 0 and <= 20, if provided."
		timeoutRange = "Must be >= 0 and <= 43200, if provided."
	)

	for _, tt := range []struct {
		name     string
		evidence Evidence
		fifo     bool
		input    sqs.ReceiveMessageInput
	}{
		{
			name:     "AcceptsTimeoutOf12Hours",
			evidence: AWSTest("sqs/visibility_extension_capped_at_twelve_hours_from_receive_rejected"),
			input:    sqs.ReceiveMessageInput{VisibilityTimeout: 43200},
		},
		{
			name:     "AcceptsWaitOf20Seconds",
			evidence: SQSGuide("sqs-short-and-long-polling"),
			input:    sqs.ReceiveMessageInput{WaitTimeSeconds: 20},
		},
		{
			name:     "AcceptsPunctuationInAttemptID",
			evidence: SQSReference("ReceiveMessage"),
			fifo:     true,
			input:    sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new("aZ0" + idPunctuation)},
		},
	} {
		s.SimulatedTime().Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := createStandardOrFIFO(t, e, tt.fifo, nil)

			input := tt.input
			input.QueueUrl = &queue.URL
			_, err := e.SQS.ReceiveMessage(t.Context(), &input)
			e.WantSuccess(t, err)
		})
	}

	for _, tt := range []struct {
		name     string
		evidence Evidence
		fifo     bool
		input    sqs.ReceiveMessageInput
		want     Error
	}{
		{
			name:     "RejectsNegativeNumberOfMessages",
			evidence: SQSReference("ReceiveMessage"),
			input:    sqs.ReceiveMessageInput{MaxNumberOfMessages: -1},
			want:     invalidParameter("MaxNumberOfMessages", -1, numberRange),
		},
		{
			name:     "RejectsElevenMessages",
			evidence: upperBounds,
			input:    sqs.ReceiveMessageInput{MaxNumberOfMessages: 11},
			want:     invalidParameter("MaxNumberOfMessages", 11, numberRange),
		},
		{
			name:     "Rejects1000Messages",
			evidence: SQSReference("ReceiveMessage"),
			input:    sqs.ReceiveMessageInput{MaxNumberOfMessages: 1000},
			want:     invalidParameter("MaxNumberOfMessages", 1000, numberRange),
		},
		{
			name:     "RejectsWaitOver20Seconds",
			evidence: upperBounds,
			input:    sqs.ReceiveMessageInput{WaitTimeSeconds: 21},
			want:     invalidParameter("WaitTimeSeconds", 21, waitRange),
		},
		{
			name:     "RejectsNegativeWait",
			evidence: LocalStackRecording("sqs/test_sqs.py", "test_send_receive_wait_time_seconds"),
			input:    sqs.ReceiveMessageInput{WaitTimeSeconds: -1},
			want:     invalidParameter("WaitTimeSeconds", -1, waitRange),
		},
		{
			name:     "RejectsTimeoutOver12Hours",
			evidence: visibilityGuide,
			input:    sqs.ReceiveMessageInput{VisibilityTimeout: 43201},
			want:     invalidParameter("VisibilityTimeout", 43201, timeoutRange),
		},
		{
			name:     "RejectsNegativeTimeout",
			evidence: visibilityGuide,
			input:    sqs.ReceiveMessageInput{VisibilityTimeout: -1},
			want:     invalidParameter("VisibilityTimeout", -1, timeoutRange),
		},
		{
			name:     "RejectsAttemptIDWithSpace",
			evidence: AWSTest("sqs/fifo_token_ids_limited_to_128_printable_characters_rejected"),
			fifo:     true,
			input:    sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new("a b")},
			want:     malformedID("ReceiveRequestAttemptId", "a b"),
		},
		{
			name:     "RejectsAttemptIDOver128Characters",
			evidence: AWSTest("sqs/fifo_token_ids_limited_to_128_printable_characters_rejected"),
			fifo:     true,
			input:    sqs.ReceiveMessageInput{ReceiveRequestAttemptId: new(strings.Repeat("a", 129))},
			want:     malformedID("ReceiveRequestAttemptId", strings.Repeat("a", 129)),
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := createStandardOrFIFO(t, e, tt.fifo, nil)
			sendToAnyQueue(t, e, queue, "b")
			before := e.Snapshot(t)

			input := tt.input
			input.QueueUrl = &queue.URL
			_, err := e.SQS.ReceiveMessage(t.Context(), &input)

			e.WantError(t, err, tt.want)
			e.WantUnchanged(t, before)
			e.WantMessages(t, queue, "b")
		})
	}

	s.BugReport(BugLimits).Portable("RejectsZeroMessages", SQSReference("ReceiveMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		e.Send(t, queue, "b")
		before := e.Snapshot(t)

		// The SDK omits a zero.
		err := e.RawSQS(t, "ReceiveMessage", request.Args{"QueueUrl": queue.URL, "MaxNumberOfMessages": 0}).Err()

		e.WantError(t, err, invalidParameter("MaxNumberOfMessages", 0, numberRange))
		e.WantUnchanged(t, before)
	})
}

func TestReceiveMessageResponse(t *testing.T) {
	s := SQS(t, "ReceiveMessage")

	s.SimulatedTime().BugReport(BugResponses).Local("OmitsEmptyListOfMessages", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		for _, args := range []request.Args{{}, {"WaitTimeSeconds": 0}, {"WaitTimeSeconds": 1}, {"VisibilityTimeout": 0}} {
			args["QueueUrl"] = queue.URL
			e.WantSuccess(t, e.RawSQS(t, "ReceiveMessage", args).Err())
			wantExactResponse(t, e, "ReceiveMessage", "{}", "<ReceiveMessageResult/>")
		}
	})

	for _, tt := range []struct {
		name  string
		input sqs.ReceiveMessageInput
	}{
		{name: "HasNoAttributesByDefault"},
		{name: "OmitsUnknownSystemAttributes", input: sqs.ReceiveMessageInput{MessageSystemAttributeNames: systemAttributeNames{"not-a-real-name"}}},
		{
			name:  "OmitsUnknownNamesOfDeprecatedList",
			input: sqs.ReceiveMessageInput{AttributeNames: []types.QueueAttributeName{"not-a-real-name", "Policy"}},
		},
		{name: "OmitsUnknownMessageAttributes", input: sqs.ReceiveMessageInput{MessageAttributeNames: []string{"AWS.", "..x", "nothing"}}},
		{
			name:  "OmitsSystemAttributesThatMessageLacks",
			input: sqs.ReceiveMessageInput{MessageSystemAttributeNames: systemAttributeNames{"SequenceNumber", "DeadLetterQueueSourceArn", "MessageGroupId"}},
		},
	} {
		s.Local(tt.name, Inferred, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			id := aws.ToString(e.Send(t, queue, "b").MessageId)

			handle := aws.ToString(e.ReceiveWith(t, queue, 1, tt.input)[0].ReceiptHandle)

			wantExactResponse(t, e, "ReceiveMessage",
				`{"Messages":[{"MessageId":"`+id+`","ReceiptHandle":"`+handle+`","MD5OfBody":"92eb5ffee6ae2fec3ad71c777531578f","Body":"b"}]}`,
				"<ReceiveMessageResult><Message><MessageId>"+id+"</MessageId><ReceiptHandle>"+handle+"</ReceiptHandle>"+
					"<MD5OfBody>92eb5ffee6ae2fec3ad71c777531578f</MD5OfBody><Body>b</Body></Message></ReceiveMessageResult>")
		})
	}
}

func TestMessageStates(t *testing.T) {
	s := SQS(t, "ReceiveMessage").SimulatedTime()

	s.Local("MessageDelayOverridesQueueDelay", SQSReference("SendMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"DelaySeconds": "5"})

		e.Send(t, queue, "queue delay")
		e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: new("own delay"), DelaySeconds: 2})
		e.WantSuccess(t, e.RawSQS(t, "SendMessage", request.Args{"QueueUrl": queue.URL, "MessageBody": "no delay", "DelaySeconds": 0}).Err())
		e.WantMessages(t, queue, "no delay")

		time.Sleep(2 * time.Second)
		e.WantMessages(t, queue, "own delay")

		time.Sleep(3 * time.Second)
		e.WantMessages(t, queue, "queue delay")
	})

	s.Local("MessagesExpireInEveryState", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"MessageRetentionPeriod": "60", "VisibilityTimeout": "600"})
		inFlight := putInFlight(t, e, queue)
		e.Send(t, queue, "visible")
		e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: new("delayed"), DelaySeconds: 90})

		time.Sleep(61 * time.Second)
		e.WantCounts(t, queue, Counts{})
		e.WantNoMessage(t, queue)

		e.Delete(t, queue, inFlight)
		wantExactResponse(t, e, "DeleteMessage", "", "")
	})

	s.Local("ReceiveDoesNotExtendRetention", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"MessageRetentionPeriod": "60"})
		e.Send(t, queue, "b")

		time.Sleep(59 * time.Second)
		WantEqual(t, "the received bodies", Bodies(receiveWithZeroTimeout(t, e, queue, 1)), []string{"b"})

		time.Sleep(time.Second)
		e.WantNoMessage(t, queue)
	})

	s.Action("GetQueueAttributes").Local("CountsFollowEachState", SQSReference("GetQueueAttributes"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"DelaySeconds": "1", "VisibilityTimeout": "1"})

		e.Send(t, queue, "b")
		e.WantCounts(t, queue, Counts{Delayed: 1})

		time.Sleep(time.Second)
		e.WantCounts(t, queue, Counts{Visible: 1})

		message := e.ReceiveOne(t, queue)
		e.WantCounts(t, queue, Counts{InFlight: 1})

		time.Sleep(time.Second)
		e.WantCounts(t, queue, Counts{Visible: 1})

		e.Delete(t, queue, message)
		e.WantCounts(t, queue, Counts{})
	})

	s.Action("GetQueueAttributes").BugReport(BugCounts).Portable("BlockedGroupCountsAsVisible", LocalStackRecording(
		"sqs/test_sqs.py", "test_fifo_approximate_number_of_messages_not_visible",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"VisibilityTimeout": "600"})
		e.SendToGroup(t, queue, "g", "1", "2", "3")

		received := e.ReceiveWith(t, queue, 1, sqs.ReceiveMessageInput{})

		WantEqual(t, "the received bodies", Bodies(received), []string{"1"})
		e.WantCounts(t, queue, Counts{Visible: 2, InFlight: 1})
		e.WantNoMessage(t, queue)
	})
}
