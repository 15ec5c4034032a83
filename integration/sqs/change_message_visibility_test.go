package sqs_test

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

var twelveHourTest = AWSTest("sqs/visibility_extension_capped_at_twelve_hours_from_receive_rejected")

func timeoutOutOfRange(seconds int32) Error {
	return invalidParameter("VisibilityTimeout", seconds, "VisibilityTimeout must be an integer between 0 and 43200.")
}

func totalTimeoutTooLong(seconds int32) Error {
	return invalidParameter("VisibilityTimeout", seconds, "Total VisibilityTimeout for the message is beyond the limit [43200 seconds].")
}

func messageUnavailable(message types.Message) Error {
	return invalidParameter("ReceiptHandle", aws.ToString(message.ReceiptHandle), "Message does not exist or is not available for visibility timeout change.")
}

func TestChangeMessageVisibility(t *testing.T) {
	s := SQS(t, "ChangeMessageVisibility").SimulatedTime()

	for _, tt := range []struct {
		name         string
		evidence     Evidence
		queueTimeout string
		newTimeout   int32
	}{
		{
			name:         "CanExtendTimeout",
			evidence:     AWSTest("sqs/change_message_visibility_extends", "sqs/change_message_visibility_extends_timeout"),
			queueTimeout: "2",
			newTimeout:   6,
		},
		{
			name:         "CanShortenTimeout",
			evidence:     AWSTest("sqs/visibility_timeout_shorten_and_receive_override"),
			queueTimeout: "600",
			newTimeout:   5,
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": tt.queueTimeout})
			message := putInFlight(t, e, queue)

			_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
				QueueUrl:          &queue.URL,
				ReceiptHandle:     message.ReceiptHandle,
				VisibilityTimeout: tt.newTimeout,
			})
			e.WantSuccess(t, err)

			again := wantLongPollToTake(t, e, queue, time.Duration(tt.newTimeout)*time.Second)
			wantRedelivery(t, message, again, 2)
		})
	}

	s.Portable("ZeroMakesMessageVisibleAtOnce", AWSTest(
		"sqs/change_message_visibility_zero_makes_immediately_visible",
		"sqs/changevis0_reexposes",
		"sqs/receive_count_increments",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600"})
		message := putInFlight(t, e, queue)
		WantEqual(t, "ApproximateReceiveCount", message.Attributes["ApproximateReceiveCount"], "1")
		e.WantNoMessage(t, queue)

		_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
			QueueUrl:          &queue.URL,
			ReceiptHandle:     message.ReceiptHandle,
			VisibilityTimeout: 0,
		})
		e.WantSuccess(t, err)

		e.WantCounts(t, queue, Counts{Visible: 1})
		wantRedelivery(t, message, e.ReceiveOne(t, queue), 2)
	})

	s.Local("AppliesToOneReceive", visibilityGuide, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "2"})
		message := putInFlight(t, e, queue)

		_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
			QueueUrl:          &queue.URL,
			ReceiptHandle:     message.ReceiptHandle,
			VisibilityTimeout: 50,
		})
		e.WantSuccess(t, err)

		wantHiddenFor(t, e, queue, 50*time.Second)
		wantLongPollToTake(t, e, queue, 2*time.Second)
	})

	s.Local("CountsFromTheCall", visibilityGuide, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "2"})
		message := putInFlight(t, e, queue)

		for range 8 {
			time.Sleep(time.Second)
			e.ChangeVisibility(t, queue, message, 2)
			e.WantNoMessage(t, queue)
		}

		wantRedelivery(t, message, wantLongPollToTake(t, e, queue, 2*time.Second), 2)
	})

	s.Local("ResponseIsEmpty", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		e.ChangeVisibility(t, queue, putInFlight(t, e, queue), 1)

		wantExactResponse(t, e, "ChangeMessageVisibility", "", "")
	})
}

// startReceivers makes n concurrent ReceiveMessage calls. The returned function waits for them, and returns all
// their messages.
func startReceivers(t *testing.T, e *Env, queue Queue, n int, input sqs.ReceiveMessageInput) (wait func() []types.Message) {
	input.QueueUrl = &queue.URL
	input.MessageSystemAttributeNames = systemAttributeNames{"All"}

	var group sync.WaitGroup
	t.Cleanup(group.Wait)
	received := make([][]types.Message, n)
	for i := range n {
		group.Go(func() {
			out, err := e.SQS.ReceiveMessage(t.Context(), &input)
			if err != nil {
				t.Errorf("ReceiveMessage: %v", err)
				return
			}
			received[i] = out.Messages
		})
	}

	return func() []types.Message {
		group.Wait()
		return slices.Concat(received...)
	}
}

func TestChangeMessageVisibilityWithOtherReceivers(t *testing.T) {
	s := SQS(t, "ChangeMessageVisibility").SimulatedTime()

	s.BugReport(BugVisibility).Local("LongPollGetsMessageAfterLastHeartbeat", visibilityGuide, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "2"})
		message := putInFlight(t, e, queue)
		start := time.Now()
		wait := startReceivers(t, e, queue, 1, sqs.ReceiveMessageInput{WaitTimeSeconds: 20})

		for range 8 {
			time.Sleep(time.Second)
			e.ChangeVisibility(t, queue, message, 2)
			e.WantNoMessage(t, queue)
		}

		WantEqual(t, "the long poll's bodies", Bodies(wait()), []string{"b"})
		e.WantElapsed(t, start, 10*time.Second)
	})

	s.Portable("HeartbeatHidesOnlyItsMessage", AWSTest("sqs/visibility_heartbeat_hides_a_message_from_concurrent_pollers"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "4"})
		sendInBatches(t, e, queue, "extended", "abandoned")
		extended := e.WantMessages(t, queue, "extended", "abandoned")[0]
		wait := startReceivers(t, e, queue, 3, sqs.ReceiveMessageInput{WaitTimeSeconds: 9, MaxNumberOfMessages: 10, VisibilityTimeout: 600})

		for range 9 {
			e.ChangeVisibility(t, queue, extended, 4)
			time.Sleep(time.Second)
		}
		WantEqual(t, "the long polls' bodies", Bodies(wait()), []string{"abandoned"})

		e.Delete(t, queue, extended)
		time.Sleep(4 * time.Second)
		e.WantNoMessage(t, queue)
	})

	s.Portable("OnlyReleasedMessagesAreRedelivered", AWSTest(
		"sqs/conc_limits_and_fanout_in_flight_disjoint_and_cmv_zero_redelivers_exact_subset",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"VisibilityTimeout": "600"})
		bodies := numberedBodies(30)
		for _, body := range bodies {
			e.SendToGroup(t, queue, "group-"+body, body)
		}

		// drain checks that concurrent receivers get exactly these bodies, once each.
		drain := func(want []string, receiveCount string) (messages []types.Message) {
			t.Helper()
			e.WantEventually(t, func() error {
				wait := startReceivers(t, e, queue, 6, sqs.ReceiveMessageInput{MaxNumberOfMessages: 2, WaitTimeSeconds: 1})
				messages = append(messages, wait()...)
				return Diff("the received bodies", slices.Sorted(slices.Values(Bodies(messages))), slices.Sorted(slices.Values(want)))
			})

			for _, message := range messages {
				WantEqual(t, "ApproximateReceiveCount", message.Attributes["ApproximateReceiveCount"], receiveCount)
			}
			e.WantNoMessage(t, queue)
			return messages
		}

		released := drain(bodies, "1")[:7]
		e.Release(t, queue, released...)
		drain(Bodies(released), "2")
	})
}

func TestTotalVisibilityTimeout(t *testing.T) {
	s := SQS(t, "ChangeMessageVisibility").SimulatedTime()

	s.Portable("Rejects12HoursAfterOneSecond", twelveHourTest, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "43200"})
		message := putInFlight(t, e, queue)
		time.Sleep(time.Second)

		_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
			QueueUrl:          &queue.URL,
			ReceiptHandle:     message.ReceiptHandle,
			VisibilityTimeout: 43200,
		})
		e.WantError(t, err, totalTimeoutTooLong(43200))

		e.ChangeVisibility(t, queue, message, 42000)
		e.WantNoMessage(t, queue)
	})

	for _, tt := range []struct {
		name    string
		elapsed time.Duration
		timeout int32
	}{
		{name: "RejectsOneSecondTooManyNearStart", elapsed: 2 * time.Second, timeout: 43199},
		{name: "RejectsOneSecondTooManyNearEnd", elapsed: 43191 * time.Second, timeout: 10},
	} {
		s.Local(tt.name, visibilityGuide, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "43200"})
			message := putInFlight(t, e, queue)
			time.Sleep(tt.elapsed)

			_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
				QueueUrl:          &queue.URL,
				ReceiptHandle:     message.ReceiptHandle,
				VisibilityTimeout: tt.timeout,
			})

			e.WantError(t, err, totalTimeoutTooLong(tt.timeout))
		})
	}

	s.BugReport(BugVisibility).Local("KeepsLastAcceptedTimeout", visibilityGuide, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		message := putInFlight(t, e, queue)
		time.Sleep(2 * time.Second)
		change := func(seconds int32) error {
			_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{
				QueueUrl:          &queue.URL,
				ReceiptHandle:     message.ReceiptHandle,
				VisibilityTimeout: seconds,
			})
			return err
		}

		e.WantError(t, change(43200), totalTimeoutTooLong(43200))
		e.WantSuccess(t, change(43190))
		e.WantError(t, change(43201), Error{Code: InvalidParameterValue})

		wantHiddenFor(t, e, queue, 43190*time.Second)
	})

	s.Local("RestartsWithEachReceive", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "43200"})
		message := putInFlight(t, e, queue)

		time.Sleep(43199 * time.Second)
		e.ChangeVisibility(t, queue, message, 1)

		time.Sleep(2 * time.Second)
		e.ChangeVisibility(t, queue, e.ReceiveOne(t, queue), 43190)
	})
}
