package sqs_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"strconv"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

// sendToEitherType is [sendInGroups] for a FIFO queue, and sends only the bodies to a standard queue.
func sendToEitherType(t *testing.T, e *Env, queue Queue, bodies ...string) {
	t.Helper()
	if queue.IsFIFO() {
		sendInGroups(t, e, queue, bodies...)
		return
	}

	for _, body := range bodies {
		e.Send(t, queue, body)
	}
}

// createSourceQueue creates a queue that has dlq as its dead-letter queue. Its visibility timeout is zero, except
// in a remote run, because AWS could then return a message several times in one response.
func createSourceQueue(t *testing.T, e *Env, dlq Queue, maxReceiveCount int) Queue {
	t.Helper()
	attributes := Attributes{"RedrivePolicy": RedrivePolicy(dlq, maxReceiveCount), "VisibilityTimeout": "0"}
	if e.Remote() {
		attributes["VisibilityTimeout"] = "600"
	}
	return createStandardOrFIFO(t, e, dlq.IsFIFO(), attributes)
}

// receiveAndFail receives messages from a queue of [createSourceQueue], and leaves them visible.
func receiveAndFail(t *testing.T, e *Env, source Queue, bodies ...string) []types.Message {
	t.Helper()
	messages := e.WantMessages(t, source, bodies...)
	if e.Remote() {
		e.Release(t, source, messages...)
	}
	return messages
}

// wantAllDeadLettered checks that a receive returns nothing, and empties the queue.
func wantAllDeadLettered(t *testing.T, e *Env, source Queue) {
	t.Helper()
	e.WantSettled(t, func() error {
		t.Helper()
		e.WantNoMessage(t, source)
		return DiffAttributes("the source's counts", e.QueueAttributes(t, source), Attributes{
			"ApproximateNumberOfMessages":           "0",
			"ApproximateNumberOfMessagesNotVisible": "0",
			"ApproximateNumberOfMessagesDelayed":    "0",
		})
	})
}

// deadLetterInto lets up to ten messages fail in a new source queue of dlq, and returns that queue.
func deadLetterInto(t *testing.T, e *Env, dlq Queue, bodies ...string) Queue {
	t.Helper()
	source := createSourceQueue(t, e, dlq, 1)
	sendToEitherType(t, e, source, bodies...)

	receiveAndFail(t, e, source, bodies...)
	wantAllDeadLettered(t, e, source)
	return source
}

func TestDeadLetterThreshold(t *testing.T) {
	s := SQS(t, "ReceiveMessage")
	reported := s.BugReport(BugDeadLetters)

	for _, tt := range []struct {
		name            string
		evidence        Evidence
		maxReceiveCount int
		bug             BugKind
	}{
		{
			name:            "MovesAfterOneReceive",
			evidence:        AWSTest("sqs/dead_letter_queue_redrive_after_max_receive_count"),
			maxReceiveCount: 1,
			bug:             BugDeadLetters,
		},
		{name: "MovesAfterTwoReceives", evidence: AWSTest("sqs/dlq_redrive"), maxReceiveCount: 2},
		{
			name:            "MovesAfterThreeReceives",
			evidence:        AWSTest("sqs/dlq_move_withheld_until_the_maxreceivecount_th_delivery"),
			maxReceiveCount: 3,
		},
	} {
		s.BugReport(tt.bug).Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			dlq := e.CreateQueue(t, nil)
			source := createSourceQueue(t, e, dlq, tt.maxReceiveCount)
			wantRedrivePolicy(t, e, source, dlq, tt.maxReceiveCount)
			e.Send(t, source, "b")

			for count := 1; count <= tt.maxReceiveCount; count++ {
				wantSystemAttributes(t, receiveAndFail(t, e, source, "b")[0], Attributes{"ApproximateReceiveCount": strconv.Itoa(count)})
				e.WantCounts(t, source, Counts{Visible: 1})
				e.WantCounts(t, dlq, Counts{})
			}

			wantAllDeadLettered(t, e, source)
			e.WantCounts(t, dlq, Counts{Visible: 1})
			e.WantMessages(t, dlq, "b")
		})
	}

	s.Portable("SparesMessageThatIsDeletedInTime", AWSTest(
		"sqs/dlq_moves_only_the_undeleted_message_after_four_deliveries",
	), func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)
		source := e.CreateQueue(t, Attributes{"VisibilityTimeout": "3600", "RedrivePolicy": RedrivePolicy(dlq, 4)})
		e.Send(t, source, "healthy")
		poison := e.Send(t, source, "poison ☠")

		e.Release(t, source, e.WantMessages(t, source, "healthy", "poison ☠")...)
		second := e.WantMessages(t, source, "healthy", "poison ☠")
		wantSystemAttributes(t, second[0], Attributes{"ApproximateReceiveCount": "2"})
		e.Delete(t, source, second[0])
		e.Release(t, source, second[1])

		for _, count := range []string{"3", "4"} {
			e.WantNoMessage(t, dlq)
			message := e.ReceiveOne(t, source)
			wantSystemAttributes(t, message, Attributes{"ApproximateReceiveCount": count})
			e.Release(t, source, message)
		}

		wantAllDeadLettered(t, e, source)
		WantEqual(t, "MessageId", e.WantMessages(t, dlq, "poison ☠")[0].MessageId, poison.MessageId)
	})

	s.SimulatedTime().Portable("CountsReceivesThatTimeOut", AWSTest(
		"sqs/e2e_dlq_redrive_full_cycle",
		"sqs/message_move_task_redrives_dlq_back_to_source",
	), func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)
		source := e.CreateQueue(t, Attributes{"VisibilityTimeout": "5", "RedrivePolicy": RedrivePolicy(dlq, 2)})
		e.Send(t, source, "b")

		for range 2 {
			e.WantMessages(t, source, "b")
			time.Sleep(5 * time.Second)
		}

		start := time.Now()
		e.ReceiveWith(t, source, 0, sqs.ReceiveMessageInput{WaitTimeSeconds: 3})
		if !e.Remote() {
			e.WantElapsed(t, start, 3*time.Second)
		}
		e.WantMessages(t, dlq, "b")
	})

	reported.SimulatedTime().Portable("WaitsForNextReceive", Inferred, func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)
		source := e.CreateQueue(t, Attributes{"VisibilityTimeout": "1", "RedrivePolicy": RedrivePolicy(dlq, 1)})
		e.Send(t, source, "b")
		e.ReceiveOne(t, source)

		time.Sleep(5 * time.Second)
		e.WantCounts(t, source, Counts{Visible: 1})
		e.WantCounts(t, dlq, Counts{})

		wantAllDeadLettered(t, e, source)
		e.WantCounts(t, dlq, Counts{Visible: 1})
		e.WantMessages(t, dlq, "b")
	})

	s.Local("ReturnsOtherMessagesInSameReceive", Inferred, func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)
		source := createSourceQueue(t, e, dlq, 1)
		e.Send(t, source, "poison")
		receiveAndFail(t, e, source, "poison")

		e.Send(t, source, "new")
		e.WantMessages(t, source, "new")
		e.WantMessages(t, dlq, "poison")
	})

	// These cases are local, because a short poll can miss a message on AWS.
	for _, tt := range []struct {
		name     string
		evidence Evidence
		messages int
	}{
		{
			name:     "Moves2MessagesIn4ShortPolls",
			evidence: LocalStackRecording("sqs/test_sqs_move_task.py", "test_basic_move_task_workflow"),
			messages: 2,
		},
		{
			name:     "Moves4MessagesIn8ShortPolls",
			evidence: LocalStackRecording("sqs/test_sqs_move_task.py", "test_move_task_with_throughput_limit"),
			messages: 4,
		},
		{
			name:     "Moves10MessagesIn20ShortPolls",
			evidence: LocalStackRecording("sqs/test_sqs_move_task.py", "test_move_task_delete_destination_queue_while_running"),
			messages: 10,
		},
	} {
		s.Local(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			dlq := e.CreateQueue(t, nil)
			source := createSourceQueue(t, e, dlq, 1)
			sendToEitherType(t, e, source, series("m", tt.messages)...)

			for range 2 * tt.messages {
				peekBodies(t, e, source, 1)
			}
			e.WantCounts(t, dlq, Counts{Visible: tt.messages})
		})
	}
}

// wantRedrivePolicy checks the meaning of a queue's redrive policy, whatever its formatting.
func wantRedrivePolicy(t *testing.T, e *Env, source, dlq Queue, maxReceiveCount int) {
	t.Helper()
	e.WantSettled(t, func() error {
		var got map[string]any
		if err := json.Unmarshal([]byte(e.QueueAttributes(t, source)["RedrivePolicy"]), &got); err != nil {
			return fmt.Errorf("parsing RedrivePolicy: %w", err)
		}
		return Diff("RedrivePolicy", got, map[string]any{"deadLetterTargetArn": dlq.ARN, "maxReceiveCount": float64(maxReceiveCount)})
	})
}

// wantUnalteredDeadLetter checks that a dead letter equals its last delivery, apart from what the move changes.
func wantUnalteredDeadLetter(t *testing.T, got, last types.Message, source Queue, receiveCount string) {
	t.Helper()
	want := last
	want.ReceiptHandle = got.ReceiptHandle
	want.Attributes = maps.Clone(last.Attributes)
	want.Attributes["ApproximateReceiveCount"] = receiveCount
	want.Attributes["DeadLetterQueueSourceArn"] = source.ARN

	WantEqual(t, "the dead letter", got, want)
}

func TestDeadLetterContents(t *testing.T) {
	s := SQS(t, "ReceiveMessage")
	traced := traceAttribute(validTraceHeader)
	blue := messageAttributes{"color": textAttribute("String", "blue")}
	const blueDigest = "da1b33cc3cbfe8b1630921e78e6b9880"

	s.Portable("KeepsIDBodyAndAttributes", AWSTest(
		"sqs/dead_lettered_message_keeps_its_identity_and_names_its_source_queue",
		"sqs/dlq_moves_only_the_undeleted_message_after_four_deliveries",
	), func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)
		source := createSourceQueue(t, e, dlq, 1)
		attributes := messageAttributes{
			"color": blue["color"],
			"size":  textAttribute("Number", "12"),
			"image": {DataType: new("Binary"), BinaryValue: []byte{0, 2, 255}},
		}
		sent := e.SendWith(t, source, sqs.SendMessageInput{MessageBody: new("b"), MessageAttributes: attributes, MessageSystemAttributes: traced})

		receiveAndFail(t, e, source, "b")
		wantAllDeadLettered(t, e, source)

		got := e.WantMessages(t, dlq, "b")[0]
		WantEqual(t, "MessageId", got.MessageId, sent.MessageId)
		WantEqual(t, "MD5OfBody", got.MD5OfBody, sent.MD5OfMessageBody)
		WantEqual(t, "MessageAttributes", got.MessageAttributes, attributes)
		WantEqual(t, "MD5OfMessageAttributes", got.MD5OfMessageAttributes, sent.MD5OfMessageAttributes)
		wantSystemAttributes(t, got, Attributes{"AWSTraceHeader": validTraceHeader, "DeadLetterQueueSourceArn": source.ARN})
	})

	s.Portable("ContinuesReceiveCount", LocalStackRecording("sqs/test_sqs.py", "test_dead_letter_queue_message_attributes"), func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)

		deadLetterInto(t, e, dlq, "b")
		wantSystemAttributes(t, e.ReceiveOne(t, dlq), Attributes{"ApproximateReceiveCount": "2"})
	})

	s.AlsoOnBinary().Portable("ChangesOnlyReceiveCountAndSource", Inferred, func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)
		source := createSourceQueue(t, e, dlq, 2)
		e.SendWith(t, source, sqs.SendMessageInput{MessageBody: new("b"), MessageAttributes: blue, MessageSystemAttributes: traced})

		receiveAndFail(t, e, source, "b")
		last := receiveAndFail(t, e, source, "b")[0]
		wantAllDeadLettered(t, e, source)

		got := e.ReceiveOne(t, dlq)
		wantUnalteredDeadLetter(t, got, last, source, "3")
		WantEqual(t, "MD5OfMessageAttributes", got.MD5OfMessageAttributes, new(blueDigest))

		e.Delete(t, dlq, got)
		e.WantCounts(t, dlq, Counts{})
	})

	s.SimulatedTime().Local("KeepsGroupAndFirstReceiveTimestamp", Inferred, func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)
		source := createSourceQueue(t, e, dlq, 1)
		e.SendWith(t, source, sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: new("g"), MessageAttributes: blue, MessageSystemAttributes: traced})

		last := receiveAndFail(t, e, source, "b")[0]
		wantAllDeadLettered(t, e, source)
		time.Sleep(time.Minute)

		got := e.ReceiveOne(t, dlq)
		wantUnalteredDeadLetter(t, got, last, source, "2")
		WantEqual(t, "MD5OfMessageAttributes", got.MD5OfMessageAttributes, new(blueDigest))
	})

	s.SimulatedTime().Portable("KeepsSentTimestampInBothQueueTypes", AWSTest(
		"sqs/dlq_move_preserves_standard_enqueue_timestamp_and_resets_it_for_fifo",
	), func(t *testing.T, e *Env) {
		for _, dlq := range []Queue{e.CreateQueue(t, nil), e.CreateFIFOQueue(t, nil)} {
			source := createSourceQueue(t, e, dlq, 1)
			sendToEitherType(t, e, source, "g-1")
			sentAt := receiveAndFail(t, e, source, "g-1")[0].Attributes["SentTimestamp"]
			WantMatch(t, "SentTimestamp", sentAt, "[0-9]{12,13}") // simulated time starts in the year 2000

			time.Sleep(time.Second)
			wantAllDeadLettered(t, e, source)
			wantSystemAttributes(t, e.WantMessages(t, dlq, "g-1")[0], Attributes{"SentTimestamp": sentAt})
		}
	})

	s.Local("NamesEachMessagesOwnSource", Inferred, func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)
		a, b := deadLetterInto(t, e, dlq, "a"), deadLetterInto(t, e, dlq, "b")
		e.Send(t, dlq, "direct")

		messages := e.ReceiveWith(t, dlq, 3, sqs.ReceiveMessageInput{
			MaxNumberOfMessages: 10,
			AttributeNames:      []types.QueueAttributeName{"DeadLetterQueueSourceArn"},
		})

		WantEqual(t, "the received bodies", Bodies(messages), []string{"a", "b", "direct"})
		for i, want := range []string{a.ARN, b.ARN, Absent} {
			wantSystemAttributes(t, messages[i], Attributes{"DeadLetterQueueSourceArn": want})
		}
	})

	s.BugReport(BugDeadLetters).SimulatedTime().Portable("IsOutOfReachOfOldReceiptHandle", Inferred, func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)
		source := e.CreateQueue(t, Attributes{"VisibilityTimeout": "2", "RedrivePolicy": RedrivePolicy(dlq, 1)})
		e.Send(t, source, "b")
		old := e.ReceiveOne(t, source)
		time.Sleep(4 * time.Second)
		wantAllDeadLettered(t, e, source)

		e.Delete(t, source, old)

		_, err := e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{QueueUrl: &source.URL, ReceiptHandle: old.ReceiptHandle})
		e.WantError(t, err, Error{Code: InvalidParameterValue})

		_, err = e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &dlq.URL, ReceiptHandle: old.ReceiptHandle})
		e.WantError(t, err, Error{Code: ReceiptHandleIsInvalid})
		e.WantMessages(t, dlq, "b")
	})
}

func TestDifferenceDeadLettersMoveImmediately(t *testing.T) {
	s := SQS(t, "ReceiveMessage").AlsoOnBinary()

	s.Run("ArrivesBeforeReceiveReturns", func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)
		source := createSourceQueue(t, e, dlq, 1)
		e.Send(t, source, "b")
		receiveAndFail(t, e, source, "b")

		e.WantNoMessage(t, source)
		e.WantMessages(t, dlq, "b")
	})
}
