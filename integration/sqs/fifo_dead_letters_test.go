package sqs_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
)

func TestFIFODeadLetters(t *testing.T) {
	s := SQS(t, "ReceiveMessage")

	s.Portable("UsesMessageIDAsDeduplicationID", AWSTest(
		"sqs/fifo_dead_letter_queue_move_sets_dedup_id_to_original_message_id",
	), func(t *testing.T, e *Env) {
		dlq := e.CreateFIFOQueue(t, nil)
		source := createSourceQueue(t, e, dlq, 1)
		sent := sendFIFO(t, e, source, "b", "g", "d")

		wantSystemAttributes(t, receiveAndFail(t, e, source, "b")[0], Attributes{"MessageDeduplicationId": "d"})
		wantAllDeadLettered(t, e, source)

		wantSystemAttributes(t, e.WantMessages(t, dlq, "b")[0], Attributes{"MessageDeduplicationId": aws.ToString(sent.MessageId)})
	})

	s.Portable("KeepsEqualIDsFromTwoSources", Inferred, func(t *testing.T, e *Env) {
		dlq := e.CreateFIFOQueue(t, nil)

		var ids []string
		for range 2 {
			source := createSourceQueue(t, e, dlq, 1)
			ids = append(ids, aws.ToString(sendFIFO(t, e, source, "b", "g", "same").MessageId))
			receiveAndFail(t, e, source, "b")
			wantAllDeadLettered(t, e, source)
		}

		e.WantCounts(t, dlq, Counts{Visible: 2})
		for i, message := range e.WantMessages(t, dlq, "b", "b") {
			WantEqual(t, "MessageId", message.MessageId, &ids[i])
			wantSystemAttributes(t, message, Attributes{"MessageDeduplicationId": ids[i], "MessageGroupId": "g"})
		}
	})

	s.BugReport(BugDeadLetters).Portable("KeepsEqualBodiesAndIDThatTargetHasSeen", Inferred, func(t *testing.T, e *Env) {
		dlq := e.CreateFIFOQueue(t, hideForAnHour)
		sendFIFO(t, e, dlq, "direct", "h", "d1")
		e.Delete(t, dlq, e.ReceiveOne(t, dlq))

		source := createSourceQueue(t, e, dlq, 1)
		e.SetQueueAttributes(t, source, contentBased)
		sendFIFO(t, e, source, "same", "g", "d1")
		sendFIFO(t, e, source, "same", "g", "d2")
		failed := receiveAndFail(t, e, source, "same", "same")
		wantAllDeadLettered(t, e, source)

		e.WantCounts(t, dlq, Counts{Visible: 2})
		for i, message := range e.WantMessages(t, dlq, "same", "same") {
			WantEqual(t, "MessageId", message.MessageId, failed[i].MessageId)
			wantSystemAttributes(t, message, Attributes{
				"MessageGroupId":           "g",
				"MessageDeduplicationId":   aws.ToString(message.MessageId),
				"DeadLetterQueueSourceArn": source.ARN,
			})
		}
	})

	s.Portable("AssignsNewSequenceNumbers", Inferred, func(t *testing.T, e *Env) {
		dlq := e.CreateFIFOQueue(t, nil)
		source := createSourceQueue(t, e, dlq, 1)
		sendInGroups(t, e, source, "g-1", "g-2")

		old := receiveAndFail(t, e, source, "g-1", "g-2")[0].Attributes["SequenceNumber"]
		wantAllDeadLettered(t, e, source)
		e.WantCounts(t, dlq, Counts{Visible: 2})

		moved := e.WantMessages(t, dlq, "g-1", "g-2")
		first := moved[0].Attributes["SequenceNumber"]
		WantMatch(t, "SequenceNumber", first, "[0-9]{20}")
		wantIncreasing(t, first, moved[1].Attributes["SequenceNumber"])
		if first == old {
			t.Errorf("SequenceNumber is still %s; want a new number", old)
		}
	})

	s.Portable("AddsSourceToSystemAttributes", Inferred, func(t *testing.T, e *Env) {
		dlq := e.CreateFIFOQueue(t, nil)
		source := deadLetterInto(t, e, dlq, "g-1")

		message := e.ReceiveOne(t, dlq)

		WantEqual(t, "the names of the system attributes", slices.Sorted(maps.Keys(message.Attributes)), []string{
			"ApproximateFirstReceiveTimestamp", "ApproximateReceiveCount", "DeadLetterQueueSourceArn", "MessageDeduplicationId",
			"MessageGroupId", "SenderId", "SentTimestamp", "SequenceNumber",
		})
		wantSystemAttributes(t, message, Attributes{"ApproximateReceiveCount": "2", "DeadLetterQueueSourceArn": source.ARN})
	})

	s.Portable("KeepsOrderOfEachGroup", Inferred, func(t *testing.T, e *Env) {
		dlq := e.CreateFIFOQueue(t, nil)
		source := createSourceQueue(t, e, dlq, 1)
		sendInGroups(t, e, source, "a-1", "b-1", "a-2", "b-2", "a-3")

		receiveAndFail(t, e, source, "a-1", "a-2", "a-3", "b-1", "b-2")
		wantAllDeadLettered(t, e, source)

		e.WantCounts(t, dlq, Counts{Visible: 5})
		for _, message := range e.WantMessages(t, dlq, "a-1", "a-2", "a-3", "b-1", "b-2") {
			wantSystemAttributes(t, message, Attributes{"MessageGroupId": groupOf(*message.Body)})
		}
	})

	s.Portable("ResumesGroupAfterPoisonMessage", AWSTest(
		"sqs/fifo_group_blocked_by_a_poison_message_resumes_after_the_dlq_move",
	), func(t *testing.T, e *Env) {
		dlq := e.CreateFIFOQueue(t, nil)
		source := e.CreateFIFOQueue(t, Attributes{"VisibilityTimeout": "3600", "RedrivePolicy": RedrivePolicy(dlq, 1)})
		sendInGroups(t, e, source, "g-poison", "g-next")
		firstDelivery := Attributes{"ApproximateReceiveCount": "1", "MessageGroupId": "g"}

		poison := wantNext(t, e, source, "g-poison")[0]
		wantSystemAttributes(t, poison, firstDelivery)
		e.WantNoMessage(t, source)

		e.Release(t, source, poison)
		next := wantNext(t, e, source, "g-next")[0]
		wantSystemAttributes(t, next, firstDelivery)

		e.Delete(t, source, next)
		e.WantNoMessage(t, source)
		wantSystemAttributes(t, e.WantMessages(t, dlq, "g-poison")[0], Attributes{"MessageGroupId": "g"})
	})

	s.Portable("ResumesGroupWithZeroTimeout", Inferred, func(t *testing.T, e *Env) {
		dlq := e.CreateFIFOQueue(t, nil)
		source := createSourceQueue(t, e, dlq, 1)
		sendInGroups(t, e, source, "g-1", "g-2")

		WantEqual(t, "the received bodies", peekBodies(t, e, source, 1), []string{"g-1"})

		wantReceive(t, e, source, sqs.ReceiveMessageInput{VisibilityTimeout: 30}, "g-2")
		e.WantMessages(t, dlq, "g-1")
	})
}
