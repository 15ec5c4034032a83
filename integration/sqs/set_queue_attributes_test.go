package sqs_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
)

func TestSetQueueAttributes(t *testing.T) {
	s := SQS(t, "SetQueueAttributes")

	s.Portable("ResponseHasNoResult", setQueueAttributesPage, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		_, err := e.SQS.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: &queue.URL, Attributes: Attributes{"DelaySeconds": "1"}})

		e.WantSuccess(t, err)
		wantExactResponse(t, e, "SetQueueAttributes", "", "")
	})

	roundTrip := AWSTest("sqs/set_queue_attributes_roundtrip", "sqs/set_queue_attributes_propagates_to_get_queue_attributes")
	s.Portable("ReplacesValueOfCreateQueue", roundTrip, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "30"})
		e.WantQueueAttributes(t, queue, Attributes{"VisibilityTimeout": "30"})

		e.SetQueueAttributes(t, queue, Attributes{"VisibilityTimeout": "45"})

		e.WantQueueAttributes(t, queue, Attributes{"VisibilityTimeout": "45"})
	})

	s.Portable("AcceptsUnchangedQueueType", localStackTest("test_set_unsupported_attribute_fifo"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)

		e.SetQueueAttributes(t, queue, Attributes{"FifoQueue": "true"})
		e.SetQueueAttributes(t, queue, Attributes{"FifoQueue": "true", "VisibilityTimeout": "5"})

		e.WantQueueAttributes(t, queue, Attributes{"FifoQueue": "true", "VisibilityTimeout": "5", "QueueArn": queue.ARN})
	})

	s.SimulatedTime().Local("UpdatesOnlyLastModifiedTimestamp", SQSReference("GetQueueAttributes"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		created := fmt.Sprint(time.Now().Unix())
		e.WantQueueAttributes(t, queue, Attributes{"CreatedTimestamp": created, "LastModifiedTimestamp": created})

		time.Sleep(7 * time.Second)
		e.SetQueueAttributes(t, queue, Attributes{"DelaySeconds": "1"})

		e.WantQueueAttributes(t, queue, Attributes{"CreatedTimestamp": created, "LastModifiedTimestamp": fmt.Sprint(time.Now().Unix())})
	})

	s.Portable("OneOfConcurrentValuesWins", AWSTest("sqs/concurrent_set_queue_attributes_last_writer_wins"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		values := []string{"101", "202", "303", "404", "505"}

		callConcurrently(t, e, values, func(value string) error {
			_, err := e.SQS.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: &queue.URL, Attributes: Attributes{"VisibilityTimeout": value}})
			return err
		})

		WantMatch(t, "VisibilityTimeout", e.QueueAttributes(t, queue)["VisibilityTimeout"], strings.Join(values, "|"))
	})

	s.Portable("ConcurrentCallsLoseNoAttribute", AWSTest("sqs/concurrent_set_queue_attributes_on_distinct_attributes_lose_no_update"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		want := Attributes{"DelaySeconds": "1", "MaximumMessageSize": "300000", "MessageRetentionPeriod": "3600", "ReceiveMessageWaitTimeSeconds": "2", "VisibilityTimeout": "3"}

		callConcurrently(t, e, slices.Collect(maps.Keys(want)), func(name string) error {
			_, err := e.SQS.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: &queue.URL, Attributes: Attributes{name: want[name]}})
			return err
		})

		e.WantQueueAttributes(t, queue, want)
	})

	s.AlsoOnBinary().RequiredBy("Terraform").Portable("AttributesReadBackAsWritten", Inferred, func(t *testing.T, e *Env) {
		policy := fmt.Sprintf(`{"maxReceiveCount":3,"deadLetterTargetArn":%q}`, e.CreateQueue(t, nil).ARN)
		queue := e.CreateQueue(t, Attributes{"DelaySeconds": "7", "SqsManagedSseEnabled": "false"})

		e.SetQueueAttributes(t, queue, Attributes{"RedrivePolicy": policy})
		wantEquivalentAttributes(t, e, queue, Attributes{"DelaySeconds": "7", "SqsManagedSseEnabled": "false", "RedrivePolicy": policy})

		e.SetQueueAttributes(t, queue, Attributes{"RedrivePolicy": ""})
		e.WantQueueAttributes(t, queue, Attributes{"RedrivePolicy": Absent})
	})
}

func TestSetQueueAttributesValidation(t *testing.T) {
	s := SQS(t, "SetQueueAttributes")
	missingName := missingParameter("Attribute.Name")
	atomic := AWSTest("sqs/set_queue_attributes_one_invalid_value_applies_none_rejected")

	for _, tt := range []struct {
		name     string
		evidence Evidence
		fifo     bool
		given    Attributes
		want     Error
	}{
		{name: "RejectsMissingAttributes", evidence: Inferred, want: missingName},
		{name: "RejectsEmptyAttributes", evidence: emptyCollections, given: Attributes{}, want: missingName},
		{
			name:     "RejectsChangeToFIFO",
			evidence: AWSTest("sqs/op_fifo_attributes_on_standard_queue_rejected"),
			given:    Attributes{"FifoQueue": "true"},
			want:     unknownQueueAttribute("FifoQueue"),
		},
		{
			name:     "RejectsChangeToStandard",
			evidence: localStackTest("test_set_unsupported_attribute_fifo"),
			fifo:     true,
			given:    Attributes{"FifoQueue": "false"},
			want:     Error{Code: InvalidAttributeValue, Text: "Invalid value for the parameter FifoQueue. Reason: Modifying queue type is not supported."},
		},
		{
			name:     "RejectsUnknownNameOnFIFOQueue",
			evidence: setQueueAttributesPage,
			fifo:     true,
			given:    Attributes{"Bogus": "1"},
			want:     unknownQueueAttribute("Bogus"),
		},
		{
			name:     "InvalidValuePreventsOtherChange",
			evidence: atomic.And(AWSTest("sqs/visibility_timeout_out_of_range_rejected")),
			given:    Attributes{"DelaySeconds": "7", "VisibilityTimeout": "43201"},
			want:     invalidQueueAttribute("VisibilityTimeout"),
		},
		{
			name:     "UnknownNamePreventsOtherChange",
			evidence: Inferred,
			given:    Attributes{"DelaySeconds": "7", "Bogus": "1"},
			want:     unknownQueueAttribute("Bogus"),
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateNamedQueue(t, newQueueName(e, tt.fifo), withQueueType(nil, tt.fifo))
			before := e.QueueAttributes(t, queue)

			_, err := e.SQS.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: &queue.URL, Attributes: tt.given})

			e.WantError(t, err, tt.want)
			WantEqual(t, "the queue's attributes", e.QueueAttributes(t, queue), before)
		})
	}

	s.Portable("AppliesAllValuesOrNone", atomic, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		attributes := Attributes{"DelaySeconds": "1", "MessageRetentionPeriod": "10", "VisibilityTimeout": "2"}

		_, err := e.SQS.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: &queue.URL, Attributes: attributes})
		e.WantError(t, err, invalidQueueAttribute("MessageRetentionPeriod"))
		e.WantQueueAttributes(t, queue, Attributes{"DelaySeconds": "0", "MessageRetentionPeriod": "345600", "VisibilityTimeout": "30"})

		attributes["MessageRetentionPeriod"] = "100"
		e.SetQueueAttributes(t, queue, attributes)
		e.WantQueueAttributes(t, queue, attributes)
	})

	s.BugReport(BugQueueAttributes).Local("InvalidValuePreventsRemovalOfPolicy", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		first := Attributes{
			"DelaySeconds":                  "1",
			"MaximumMessageSize":            "2048",
			"MessageRetentionPeriod":        "70",
			"ReceiveMessageWaitTimeSeconds": "2",
			"VisibilityTimeout":             "3",
			"Policy":                        allowEveryone,
		}
		e.SetQueueAttributes(t, queue, first)
		wantEquivalentAttributes(t, e, queue, first)
		before := e.Snapshot(t)

		_, err := e.SQS.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{
			QueueUrl: &queue.URL,
			Attributes: Attributes{
				"DelaySeconds":                  "901",
				"MaximumMessageSize":            "4096",
				"MessageRetentionPeriod":        "90",
				"ReceiveMessageWaitTimeSeconds": "4",
				"VisibilityTimeout":             "9",
				"Policy":                        "",
			},
		})

		e.WantError(t, err, invalidQueueAttribute("DelaySeconds"))
		e.WantUnchanged(t, before)
	})

	s.Only(Query).Portable("RejectsNameWithoutValue", Inferred, func(t *testing.T, e *Env) {
		response := postForm(t, e, queueForm("SetQueueAttributes", e.CreateQueue(t, nil), "Attribute.1.Name=DelaySeconds"))

		e.WantError(t, response.Err(), Error{Code: MissingParameter, InferredText: "The request must contain the parameter Attribute.Value."})
	})
}

// These cases are local, because a change can take a minute or more to have an effect on AWS.
func TestSetQueueAttributesEffectOnMessages(t *testing.T) {
	s := SQS(t, "SetQueueAttributes").SimulatedTime()
	longPoll := sqs.ReceiveMessageInput{MaxNumberOfMessages: 10, WaitTimeSeconds: 20}

	s.Local("DelayAppliesOnlyToNewMessages", SQSGuide("sqs-delay-queues"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"DelaySeconds": "10"})
		start := time.Now()
		e.Send(t, queue, "old")

		e.SetQueueAttributes(t, queue, Attributes{"DelaySeconds": "0"})
		e.Send(t, queue, "new")

		e.WantMessages(t, queue, "new")
		WantEqual(t, "the received bodies", Bodies(e.ReceiveWith(t, queue, 1, longPoll)), []string{"old"})
		e.WantElapsed(t, start, 10*time.Second)
	})

	s.Local("DelayAppliesToWaitingFIFOMessages", SQSGuide("sqs-delay-queues"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"DelaySeconds": "10"})
		e.SendToGroup(t, queue, "g", "old")

		e.SetQueueAttributes(t, queue, Attributes{"DelaySeconds": "0"})

		e.WantMessages(t, queue, "old")
	})

	s.Local("VisibilityTimeoutAppliesOnlyToLaterReceives", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "5"})
		e.Send(t, queue, "b")
		e.ReceiveOne(t, queue)
		start := time.Now()

		e.SetQueueAttributes(t, queue, Attributes{"VisibilityTimeout": "50"})
		e.ReceiveWith(t, queue, 1, longPoll)
		e.WantElapsed(t, start, 5*time.Second)

		time.Sleep(49 * time.Second)
		e.WantNoMessage(t, queue)
	})

	s.Local("RetentionAppliesToStoredMessages", setQueueAttributesPage, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		e.Send(t, queue, "b")
		time.Sleep(61 * time.Second)

		e.SetQueueAttributes(t, queue, Attributes{"MessageRetentionPeriod": "60"})

		e.WantNoMessage(t, queue)
		e.WantCounts(t, queue, Counts{})
	})

	s.Local("MaximumSizeAppliesOnlyToLaterSends", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		body := strings.Repeat("x", 2000)
		e.Send(t, queue, body)

		e.SetQueueAttributes(t, queue, Attributes{"MaximumMessageSize": "1024"})

		_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: &body})
		e.WantError(t, err, Error{Code: InvalidParameterValue, Text: "One or more parameters are invalid. Reason: Message must be shorter than 1024 bytes."})
		e.WantMessages(t, queue, body)
	})
}
