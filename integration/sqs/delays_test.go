package sqs_test

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

func sendDelayed(t *testing.T, e *Env, queue Queue, body string, seconds int32) {
	t.Helper()
	e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: &body, DelaySeconds: seconds})
}

// sendWithZeroDelay sends a raw request, because the SDK omits a delay of zero. A FIFO message goes to group g.
func sendWithZeroDelay(t *testing.T, e *Env, queue Queue, body string) {
	t.Helper()
	args := request.Args{"QueueUrl": queue.URL, "MessageBody": body, "DelaySeconds": 0}
	if queue.IsFIFO() {
		args["MessageGroupId"], args["MessageDeduplicationId"] = "g", body
	}
	e.WantSuccess(t, e.RawSQS(t, "SendMessage", args).Err())
}

func TestMessageDelay(t *testing.T) {
	s := SQS(t, "SendMessage")
	timed := s.SimulatedTime()

	timed.Portable("HidesOnlyDelayedMessage", AWSTest(
		"sqs/message_timer",
		"sqs/per_message_delay_seconds_overrides_queue_delay_both_directions",
		"sqs/delayed_messages_are_counted_separately_from_visible_and_in_flight",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, hideForAnHour)
		e.WantQueueAttributes(t, queue, Attributes{"DelaySeconds": "0"})

		start := time.Now()
		sendDelayed(t, e, queue, "later", 5)
		e.Send(t, queue, "now")

		e.WantMessages(t, queue, "now")
		wantReceive(t, e, queue, longestPoll, "later")
		e.WantElapsed(t, start, 5*time.Second)
	})

	timed.AlsoOnBinary().Portable("HidesMessageForOneSecond", SQSGuide("sqs-message-timers"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		start := time.Now()
		sendDelayed(t, e, queue, "b", 1)

		// On a slow machine, the delay can be over before the short poll.
		if len(receiveUpTo(t, e, queue, 10, 0)) == 0 {
			wantReceive(t, e, queue, longestPoll, "b")
		}
		e.WantElapsed(t, start, time.Second)
	})

	timed.Local("HidesMessageFor15Minutes", SQSGuide("sqs-message-timers"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		sendDelayed(t, e, queue, "later", 900)
		e.Send(t, queue, "now")

		e.WantCounts(t, queue, Counts{Visible: 1, Delayed: 1})
		e.WantMessages(t, queue, "now")
		e.WantCounts(t, queue, Counts{InFlight: 1, Delayed: 1})

		time.Sleep(15*time.Minute - time.Millisecond)
		e.WantMessages(t, queue, "now")

		time.Sleep(time.Millisecond)
		e.WantCounts(t, queue, Counts{Visible: 1, InFlight: 1})
		e.WantMessages(t, queue, "later")
	})

	s.Portable("Accepts900SecondsButNot901", AWSTest("sqs/op_delay_seconds_out_of_range_rejected"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		sendDelayed(t, e, queue, "b", 900)

		_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: new("b"), DelaySeconds: 901})

		e.WantError(t, err, Error{Code: InvalidParameterValue, Text: "Value 901 for parameter DelaySeconds is invalid. Reason: DelaySeconds must be >= 0 and <= 900."})
		e.WantNoMessage(t, queue)
	})

	s.Portable("CountsMessageAsDelayedUntilPurge", AWSTest(
		"sqs/delayed_messages_are_counted_separately_from_visible_and_in_flight",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		sendDelayed(t, e, queue, "b", 300)
		e.WantCounts(t, queue, Counts{Delayed: 1})
		e.WantNoMessage(t, queue)

		purgeQueue(t, e, queue)
		e.WantCounts(t, queue, Counts{})
	})

	timed.Action("SendMessageBatch").Portable("AppliesToEachEntrySeparately", AWSTest(
		"sqs/send_message_batch_delay_seconds_applies_to_each_entry_alone",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, hideForAnHour)
		entries := plainEntries("now", "later")
		entries[1].DelaySeconds = 6
		for i, entry := range entries {
			entries[i].MessageAttributes = messageAttributes{"due": {DataType: new("String"), StringValue: entry.Id}}
		}

		start := time.Now()
		sendEntries(t, e, queue, entries)
		now := e.WantMessages(t, queue, "now")[0]
		later := wantReceive(t, e, queue, sqs.ReceiveMessageInput{WaitTimeSeconds: 20, MessageAttributeNames: []string{"All"}}, "later")[0]

		e.WantElapsed(t, start, 6*time.Second)
		WantEqual(t, "the first message's attributes", now.MessageAttributes, entries[0].MessageAttributes)
		WantEqual(t, "the second message's attributes", later.MessageAttributes, entries[1].MessageAttributes)
	})

	timed.Run("KeepsSendOrderAfterDelays", func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		sendDelayed(t, e, queue, "1", 5)
		e.Send(t, queue, "2")
		sendDelayed(t, e, queue, "3", 2)

		time.Sleep(6 * time.Second)
		e.WantMessages(t, queue, "1", "2", "3")
	})
}

func TestQueueDelay(t *testing.T) {
	s := SQS(t, "SendMessage").SimulatedTime()

	s.Portable("HidesNewMessage", AWSTest("sqs/delay_queue", "sqs/e2e_delay_queue_then_consume"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"DelaySeconds": "5"})

		start := time.Now()
		e.Send(t, queue, "b")
		e.WantNoMessage(t, queue)

		messages := wantReceive(t, e, queue, longestPoll, "b")
		e.WantElapsed(t, start, 5*time.Second)

		e.Delete(t, queue, messages...)
		e.WantNoMessage(t, queue)
	})

	s.Portable("IsOverriddenByZero", AWSTest("sqs/per_message_delay_seconds_overrides_queue_delay_both_directions"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"DelaySeconds": "8"})
		e.WantQueueAttributes(t, queue, Attributes{"DelaySeconds": "8"})
		e.Send(t, queue, "later")

		sendWithZeroDelay(t, e, queue, "now")

		e.WantMessages(t, queue, "now")
		e.WantNoMessage(t, queue)
		wantReceive(t, e, queue, longestPoll, "later")
	})

	s.Local("AppliesOnlyToMessagesWithoutOwnDelay", SQSReference("SendMessage").And(SQSReference("SendMessageBatchRequestEntry")), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"DelaySeconds": "10"})
		start := time.Now()

		e.Send(t, queue, "default")
		sendWithZeroDelay(t, e, queue, "zero")
		sendDelayed(t, e, queue, "three", 3)
		response := e.RawSQS(t, "SendMessageBatch", request.Args{
			"QueueUrl": queue.URL,
			"Entries": request.List{
				request.Args{"Id": "a", "MessageBody": "zero in batch", "DelaySeconds": 0},
				request.Args{"Id": "b", "MessageBody": "four in batch", "DelaySeconds": 4},
				request.Args{"Id": "c", "MessageBody": "default in batch"},
			},
		})
		e.WantSuccess(t, response.Err())

		e.WantCounts(t, queue, Counts{Visible: 2, Delayed: 4})
		e.WantMessages(t, queue, "zero", "zero in batch")

		wantReceive(t, e, queue, longestPoll, "three")
		e.WantElapsed(t, start, 3*time.Second)

		wantReceive(t, e, queue, longestPoll, "four in batch")
		e.WantElapsed(t, start, 4*time.Second)

		wantReceive(t, e, queue, sqs.ReceiveMessageInput{WaitTimeSeconds: 20}, "default")
		e.WantElapsed(t, start, 10*time.Second)
		e.WantMessages(t, queue, "default in batch")
	})

	changed := s.Action("SetQueueAttributes")
	retroactive := AWSTest("sqs/queue_delay_change_is_retroactive_for_fifo_but_not_standard")

	changed.BugReport(BugDefaults).Portable("ChangeSparesWaitingStandardMessage", retroactive, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"DelaySeconds": "10"})
		start := time.Now()
		e.Send(t, queue, "b")

		e.SetQueueAttributes(t, queue, Attributes{"DelaySeconds": "0"})

		e.WantNoMessage(t, queue)
		wantReceive(t, e, queue, longestPoll, "b")
		e.WantElapsed(t, start, 10*time.Second)
	})

	changed.Portable("ChangeAppliesToNewStandardMessage", retroactive, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"DelaySeconds": "900"})
		e.WantQueueAttributes(t, queue, Attributes{"DelaySeconds": "900"})
		e.Send(t, queue, "old")

		e.SetQueueAttributes(t, queue, Attributes{"DelaySeconds": "0"})

		e.WantSettled(t, func() error {
			e.Send(t, queue, "new")
			return Diff("the received bodies", Bodies(receiveUpTo(t, e, queue, 10, 2)), []string{"new"})
		})
	})

	changed.Portable("ChangeAppliesToWaitingFIFOMessage", retroactive, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"DelaySeconds": "900"})
		sendInGroups(t, e, queue, "g-1")
		e.WantCounts(t, queue, Counts{Delayed: 1})
		e.WantNoMessage(t, queue)

		e.SetQueueAttributes(t, queue, Attributes{"DelaySeconds": "0"})
		e.WantMessages(t, queue, "g-1")
	})
}

func TestFIFODelay(t *testing.T) {
	s := SQS(t, "SendMessage")
	timed := s.SimulatedTime()
	noMessageTimers := AWSTest("sqs/fifo_per_message_delay_seconds_rejected")

	s.BugReport(BugDefaults).Portable("AcceptsZeroInMessageAndBatch", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)

		sendWithZeroDelay(t, e, queue, "1")

		response := e.RawSQS(t, "SendMessageBatch", request.Args{
			"QueueUrl": queue.URL,
			"Entries": request.List{
				request.Args{"Id": "a", "MessageBody": "2", "MessageGroupId": "g", "MessageDeduplicationId": "2", "DelaySeconds": 0},
			},
		})
		e.WantSuccess(t, response.Err())
		e.WantMessages(t, queue, "1", "2")
	})

	timed.Portable("ZeroDoesNotOverrideQueueDelay", noMessageTimers.And(LocalStackRecording(
		"sqs/test_sqs.py", "test_fifo_queue_send_message_with_zero_delay_defaults_to_queue_delay",
	)), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"DelaySeconds": "5"})

		sendWithZeroDelay(t, e, queue, "g-1")
		sendInGroups(t, e, queue, "g-2")
		e.WantNoMessage(t, queue)

		time.Sleep(5 * time.Second)
		e.WantMessages(t, queue, "g-1", "g-2")
	})

	timed.Action("ReceiveMessage").Portable("CountsFromEachSend", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"DelaySeconds": "10"})
		sendInGroups(t, e, queue, "g-1")
		time.Sleep(5 * time.Second)
		sendInGroups(t, e, queue, "g-2")

		time.Sleep(5 * time.Second)
		e.Delete(t, queue, e.WantMessages(t, queue, "g-1")...)
		e.WantNoMessage(t, queue)

		time.Sleep(5 * time.Second)
		e.WantMessages(t, queue, "g-2")
	})

	timed.Action("ReceiveMessage").BugReport(BugOrder).Portable("DelayedMessageDoesNotHideVisibleOne", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"DelaySeconds": "3"})
		sendInGroups(t, e, queue, "g-1")
		time.Sleep(3500 * time.Millisecond)

		start := time.Now()
		sendInGroups(t, e, queue, "g-2")
		e.Delete(t, queue, e.WantMessages(t, queue, "g-1")...)
		e.WantNoMessage(t, queue)

		wantReceive(t, e, queue, longestPoll, "g-2")
		e.WantElapsed(t, start, 3*time.Second)
	})
}

func TestQueueDefaultVisibility(t *testing.T) {
	s := SQS(t, "ReceiveMessage").SimulatedTime().BugReport(BugDefaults)

	s.Local("AppliesUnlessRequestSaysZero", SQSReference("ReceiveMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "2"})
		e.Send(t, queue, "b")
		e.ReceiveOne(t, queue)

		time.Sleep(time.Second)
		e.WantNoMessage(t, queue)
		time.Sleep(2 * time.Second)
		e.ReceiveOne(t, queue)

		time.Sleep(2 * time.Second)
		for range 3 {
			WantEqual(t, "the received bodies", peekBodies(t, e, queue, 1), []string{"b"})
		}

		e.ReceiveOne(t, queue)
		e.WantNoMessage(t, queue)
	})
}
