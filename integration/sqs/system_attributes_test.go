package sqs_test

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	. "queues/integration/internal/conformance"
)

type (
	sentSystemAttributes = map[string]types.MessageSystemAttributeValue
	systemAttributeNames = []types.MessageSystemAttributeName
)

const validTraceHeader = "Root=1-5759e988-bd862e3fe1be46a994272793;Parent=53995c3f42cd8ad8;Sampled=1"

func traceAttribute(header string) sentSystemAttributes {
	return sentSystemAttributes{"AWSTraceHeader": {DataType: new("String"), StringValue: &header}}
}

func TestTraceHeader(t *testing.T) {
	s := SQS(t, "SendMessage")

	onlyTraceHeader := AWSTest("sqs/message_system_attribute_other_than_aws_trace_header_rejected")
	malformedHeaders := AWSTest("sqs/send_message_malformed_awstraceheader_accepted_then_dropped")

	s.AlsoOnBinary().Portable("IsDelivered", onlyTraceHeader.And(malformedHeaders), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: new("b"), MessageSystemAttributes: traceAttribute(validTraceHeader)})

		message := e.ReceiveOne(t, queue)
		WantEqual(t, "AWSTraceHeader", message.Attributes["AWSTraceHeader"], validTraceHeader)
		WantEqual(t, "MD5OfMessageAttributes", message.MD5OfMessageAttributes, nil)
	})

	s.Action("SendMessageBatch").Portable("IsDeliveredWithItsBatchEntry", onlyTraceHeader, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries: []types.SendMessageBatchRequestEntry{
				{Id: new("a"), MessageBody: new("traced"), MessageSystemAttributes: traceAttribute(validTraceHeader)},
				{Id: new("b"), MessageBody: new("plain")},
			},
		})
		e.WantSuccess(t, err)
		wantBatchResult(t, e, out, []string{"a", "b"})

		messages := e.WantMessages(t, queue, "traced", "plain")
		WantEqual(t, "the first AWSTraceHeader", messages[0].Attributes["AWSTraceHeader"], validTraceHeader)
		WantEqual(t, "the second AWSTraceHeader", messages[1].Attributes["AWSTraceHeader"], "")
	})

	s.Portable("DefaultsToHTTPHeader", LocalStackRecording("sqs/test_sqs.py", "test_aws_trace_header_propagation"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		withHeader := sqs.WithAPIOptions(smithyhttp.SetHeaderValue("X-Amzn-Trace-Id", validTraceHeader))
		_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: new("b")}, withHeader)
		e.WantSuccess(t, err)

		WantEqual(t, "AWSTraceHeader", e.ReceiveOne(t, queue).Attributes["AWSTraceHeader"], validTraceHeader)
	})

	s.Portable("MalformedValueDoesNotFailSend", malformedHeaders, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: new("b"), MessageSystemAttributes: traceAttribute("no trace at all")})

		e.WantMessages(t, queue, "b")
	})

	for _, tt := range []struct {
		name  string
		value types.MessageSystemAttributeValue
	}{
		{name: "IgnoresNumber", value: types.MessageSystemAttributeValue{DataType: new("Number"), StringValue: new("1")}},
		{name: "IgnoresBinary", value: types.MessageSystemAttributeValue{DataType: new("Binary"), BinaryValue: []byte("x")}},
	} {
		s.AlsoOnBinary().Portable(tt.name, malformedHeaders, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)

			e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: new("b"), MessageSystemAttributes: sentSystemAttributes{"AWSTraceHeader": tt.value}})

			e.WantMessages(t, queue, "b")
			wantResponseWithout(t, e, "AWSTraceHeader")
		})
	}

	for _, tt := range []struct {
		name       string
		evidence   Evidence
		attributes sentSystemAttributes
		text       string
	}{
		{
			name:       "RejectsEmptyValue",
			evidence:   malformedHeaders,
			attributes: traceAttribute(""),
			text:       "Message system attribute 'AWSTraceHeader' must contain a non-empty value of type 'String'.",
		},
		{
			name:       "RejectsUnknownSystemAttribute",
			evidence:   onlyTraceHeader,
			attributes: sentSystemAttributes{"traceparent": {DataType: new("String"), StringValue: new("x")}},
			text:       "Message system attribute name 'traceparent' is invalid.",
		},
		{
			name:       "RejectsReadOnlySystemAttribute",
			evidence:   metadataGuide,
			attributes: sentSystemAttributes{"SenderId": {DataType: new("String"), StringValue: new("x")}},
			text:       "Message system attribute name 'SenderId' is invalid.",
		},
	} {
		s.AlsoOnBinary().Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			before := e.Snapshot(t)

			_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{
				QueueUrl:                &queue.URL,
				MessageBody:             new("b"),
				MessageSystemAttributes: tt.attributes,
			})

			e.WantError(t, err, Error{Code: InvalidParameterValue, Text: tt.text})
			e.WantUnchanged(t, before)
		})
	}
}

// AWS delivers the message without the header.
func TestDifferenceMalformedTraceHeaderIsKept(t *testing.T) {
	s := SQS(t, "SendMessage")

	s.AlsoOnBinary().Run("ReturnsAnyString", func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		for _, header := range []string{"no trace", "Root=1", strings.Repeat("t", 1024)} {
			e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: new("b"), MessageSystemAttributes: traceAttribute(header)})

			message := e.ReceiveOne(t, queue)
			WantEqual(t, "AWSTraceHeader", message.Attributes["AWSTraceHeader"], header)
			e.Delete(t, queue, message)
		}
	})
}

// timestampOf reads a system attribute that is in milliseconds since 1970.
func timestampOf(t *testing.T, message types.Message, name string) time.Time {
	t.Helper()
	milliseconds, err := strconv.ParseInt(message.Attributes[name], 10, 64)
	if err != nil {
		t.Fatalf("%s = %q; want milliseconds", name, message.Attributes[name])
	}
	return time.UnixMilli(milliseconds)
}

func TestMessageTimestamps(t *testing.T) {
	s := SQS(t, "ReceiveMessage")

	redeliveries := AWSTest("sqs/receive_count_and_first_receive_timestamp_invariants_across_redeliveries")
	liveClock := AWSTest("sqs/sender_id_and_sent_timestamp_derive_from_the_caller_and_the_live_clock")

	s.SimulatedTime().BugReport(BugResponses).Local("AreExactMilliseconds", SQSReference("ReceiveMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		e.Send(t, queue, "b")
		time.Sleep(1234 * time.Millisecond)

		// Simulated time starts in the year 2000.
		wantTimestamps := func(message types.Message) {
			t.Helper()
			WantEqual(t, "SentTimestamp", message.Attributes["SentTimestamp"], "946684800000")
			WantEqual(t, "ApproximateFirstReceiveTimestamp", message.Attributes["ApproximateFirstReceiveTimestamp"], "946684801234")
		}
		wantTimestamps(receiveWithZeroTimeout(t, e, queue, 1)[0])

		for range 2 {
			time.Sleep(time.Second)
			message := e.ReceiveOne(t, queue)
			wantTimestamps(message)
			e.Release(t, queue, message)
		}
	})

	s.SimulatedTime().Portable("StayTheSameAcrossRedeliveries", redeliveries, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "5"})
		first := putInFlight(t, e, queue)
		WantEqual(t, "ApproximateReceiveCount", first.Attributes["ApproximateReceiveCount"], "1")

		for _, count := range []int{2, 3} {
			again := wantHiddenFor(t, e, queue, 5*time.Second)

			wantRedelivery(t, first, again, count)
			for _, name := range []string{"SentTimestamp", "ApproximateFirstReceiveTimestamp"} {
				WantEqual(t, name, timestampOf(t, again, name), timestampOf(t, first, name))
			}
		}
	})

	s.AlsoOnBinary().Portable("FollowTheRealClock", liveClock.And(redeliveries), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		skew := 5 * time.Millisecond
		if e.Remote() {
			skew = 5 * time.Minute
		}

		start := time.Now()
		e.Send(t, queue, "1")
		e.Send(t, queue, "2")
		messages := e.WantMessages(t, queue, "1", "2")

		times := []time.Time{
			start.Add(-5 * time.Minute),
			timestampOf(t, messages[0], "SentTimestamp"),
			timestampOf(t, messages[1], "SentTimestamp"),
			timestampOf(t, messages[1], "ApproximateFirstReceiveTimestamp"),
			time.Now().Add(skew),
		}
		if !slices.IsSortedFunc(times, time.Time.Compare) {
			t.Errorf("the lower bound, the two sends, the receive and the upper bound are at %v; want that order", times)
		}
	})
}

func TestSystemAttributes(t *testing.T) {
	s := SQS(t, "ReceiveMessage")

	s.Portable("SenderIDIsUserIDOfCaller", AWSTest("sqs/sender_id_and_sent_timestamp_derive_from_the_caller_and_the_live_clock"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		identity, err := e.STS().GetCallerIdentity(t.Context(), &sts.GetCallerIdentityInput{})
		e.WantSuccess(t, err)
		userID := aws.ToString(identity.UserId)

		e.Send(t, queue, "1")
		e.Send(t, queue, "2")

		for _, message := range e.Receive(t, queue, 2) {
			WantEqual(t, "SenderId", message.Attributes["SenderId"], userID)
		}
		if isRoot := strings.HasSuffix(aws.ToString(identity.Arn), ":root"); userID == e.Account && !isRoot {
			t.Errorf("UserId is the account ID %s; want the ID of a user or role", userID)
		}
	})

	s.Local("EachAccessKeyHasItsOwnSenderID", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		e.Send(t, queue, "1")
		e.WithKey(t, "AKIAIOSFODNN7EXAMPLE", "secret").Send(t, queue, "2")
		e.Send(t, queue, "3")

		var senders []string
		for _, message := range e.WantMessages(t, queue, "1", "2", "3") {
			senders = append(senders, message.Attributes["SenderId"])
		}
		WantMatch(t, "SenderId", senders[0], `AIDA[A-Z0-9]{17}`)
		WantEqual(t, "the SenderId of the same key", senders[2], senders[0])
		wantDistinct(t, "sender IDs of two keys", senders[:2], 2)
	})

	s.Portable("FIFOAttributesStayTheSameAcrossRedeliveries", LocalStackRecording("sqs/test_sqs.py", "test_fifo_message_attributes"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		sent := e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: new("g"), MessageDeduplicationId: new("d")})

		for _, count := range []string{"1", "2", "3"} {
			got := receiveWithZeroTimeout(t, e, queue, 1)[0].Attributes

			WantEqual(t, "the names in receive "+count, slices.Sorted(maps.Keys(got)), slices.Sorted(slices.Values(fifoSystemAttributes)))
			WantEqual(t, "SequenceNumber in receive "+count, got["SequenceNumber"], aws.ToString(sent.SequenceNumber))
			WantEqual(t, "MessageDeduplicationId in receive "+count, got["MessageDeduplicationId"], "d")
			WantEqual(t, "ApproximateReceiveCount in receive "+count, got["ApproximateReceiveCount"], count)
		}
	})

	// AWS promises rising numbers only within a group.
	s.BugReport(BugAttributeSelection).Local("SequenceNumbersRiseAndMatchTheSend", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)

		sent := map[string]string{}
		var previous string
		for i, body := range numberedBodies(12) {
			out := e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: &body, MessageGroupId: new(fmt.Sprint("g", i%3)), MessageDeduplicationId: &body})
			sent[body] = aws.ToString(out.SequenceNumber)

			WantMatch(t, "SequenceNumber", sent[body], `[0-9]{20}`)
			if sent[body] <= previous {
				t.Errorf("SequenceNumber = %s; want more than %s", sent[body], previous)
			}
			previous = sent[body]
		}

		received := map[string]string{}
		for _, n := range []int{10, 2} {
			for _, message := range e.Receive(t, queue, n) {
				received[aws.ToString(message.Body)] = message.Attributes["SequenceNumber"]
				e.Delete(t, queue, message)
			}
		}
		WantEqual(t, "the received sequence numbers", received, sent)
	})
}
