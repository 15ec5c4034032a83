package sqs_test

import (
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
)

// wantIncreasing checks that sequence numbers are decimal, and that each is greater than the one before it.
func wantIncreasing(t *testing.T, numbers ...string) {
	t.Helper()
	previous := big.NewInt(-1)
	for _, text := range numbers {
		number, ok := new(big.Int).SetString(text, 10)
		if !ok || number.Cmp(previous) <= 0 {
			t.Fatalf("the sequence numbers are %q; want increasing numbers", numbers)
		}
		previous = number
	}
}

func TestFIFOOrderWithinGroup(t *testing.T) {
	s := SQS(t, "ReceiveMessage")
	reported := s.BugReport(BugOrder)

	s.Portable("DeliversOneByOneInSendOrder", AWSTest("sqs/fifo_ordering"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "g-1", "g-2", "g-3")

		for _, body := range []string{"g-1", "g-2", "g-3"} {
			e.Delete(t, queue, wantNext(t, e, queue, body)...)
		}
	})

	s.AlsoOnBinary().Portable("DeliversBatchInSendOrderWithIDs", AWSTest("sqs/fifo_sequence_number_monotonic_within_group").And(LocalStackRecording(
		"sqs/test_sqs.py", "test_fifo_message_attributes",
	)), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		bodies := series("g", 3)
		var numbers []string
		for _, body := range bodies {
			numbers = append(numbers, aws.ToString(sendFIFO(t, e, queue, body, "g", body).SequenceNumber))
		}
		wantIncreasing(t, numbers...)
		e.WantCounts(t, queue, Counts{Visible: 3})

		for i, message := range e.WantMessages(t, queue, bodies...) {
			WantEqual(t, "the names of the system attributes", slices.Sorted(maps.Keys(message.Attributes)), []string{
				"ApproximateFirstReceiveTimestamp", "ApproximateReceiveCount", "MessageDeduplicationId", "MessageGroupId",
				"SenderId", "SentTimestamp", "SequenceNumber",
			})
			wantSystemAttributes(t, message, Attributes{"SequenceNumber": numbers[i], "MessageGroupId": "g", "MessageDeduplicationId": bodies[i]})
			e.Delete(t, queue, message)
		}
		e.WantCounts(t, queue, Counts{})
	})

	s.Portable("KeepsOrderWithZeroTimeout", LocalStackRecording(
		"sqs/test_sqs.py", "test_fifo_receive_message_with_zero_visibility_timeout",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "g-1", "g-2", "g-3")

		for range 3 {
			WantEqual(t, "the received bodies", peekBodies(t, e, queue, 10), []string{"g-1", "g-2", "g-3"})
		}
	})

	reported.SimulatedTime().Local("KeepsOrderAfterTimeoutsAndReleases", SQSGuide("FIFO-queues-understanding-logic"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"VisibilityTimeout": "1"})
		bodies := series("g", 5)
		sendInGroups(t, e, queue, bodies[:4]...)
		e.WantMessages(t, queue, bodies[:4]...)
		sendInGroups(t, e, queue, bodies[4])

		for range 20 {
			time.Sleep(2 * time.Second)
			e.WantMessages(t, queue, bodies...)
		}

		time.Sleep(2 * time.Second)
		held := wantReceive(t, e, queue, sqs.ReceiveMessageInput{MaxNumberOfMessages: 10, VisibilityTimeout: 600}, bodies...)
		e.Release(t, queue, held[2], held[0], held[3], held[1], held[4])
		e.WantMessages(t, queue, bodies...)
	})

	reported.Portable("KeepsOrderWhenRestOfBatchIsReleased", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "g-1", "g-2", "g-3", "g-4", "g-5")
		held := e.WantMessages(t, queue, "g-1", "g-2", "g-3", "g-4", "g-5")
		e.Delete(t, queue, held[0])
		e.WantNoMessage(t, queue)

		releaseInBatch(t, e, queue, held[1:]...)
		held = e.WantMessages(t, queue, "g-2", "g-3", "g-4", "g-5")

		releaseInBatch(t, e, queue, held[3], held[1], held[2], held[0])
		held = e.WantMessages(t, queue, "g-2", "g-3", "g-4", "g-5")

		for _, message := range slices.Backward(held) {
			e.WantNoMessage(t, queue)
			e.Release(t, queue, message)
		}
		e.WantMessages(t, queue, "g-2", "g-3", "g-4", "g-5")
	})
}

// AWS promises no order between groups, so the cases that compare it with a recording are local.
func TestFIFOOrderBetweenGroups(t *testing.T) {
	s := SQS(t, "ReceiveMessage")

	s.Local("FillsBatchFromOneGroupFirst", LocalStackRecording(
		"sqs/test_sqs.py", "test_fifo_receive_message_group_id_ordering",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "a-1", "b-1", "a-2", "b-2", "a-3")

		wantNext(t, e, queue, "a-1", "a-2", "a-3", "b-1")
	})

	s.BugReport(BugOrder).Local("KeepsEachGroupTogether", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "a-1", "a-2", "a-3", "b-1", "a-4", "a-5", "a-6", "a-7")
		e.Delete(t, queue, wantNext(t, e, queue, "a-1", "a-2", "a-3", "a-4", "a-5")...)

		sendInGroups(t, e, queue, "b-2")
		wantOneOfOrders(t, e.Receive(t, queue, 4), "b-1 b-2 a-6 a-7", "a-6 a-7 b-1 b-2")
	})

	s.SimulatedTime().AlsoOnBinary().Local("MovesServedGroupsToBack", LocalStackRecording(
		"sqs/test_sqs.py", "test_fifo_receive_message_with_zero_visibility_timeout",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "a-1", "b-1", "b-2", "c-1", "a-2")

		WantEqual(t, "the first batch", peekBodies(t, e, queue, 3), []string{"a-1", "a-2", "b-1"})
		WantEqual(t, "the second batch", peekBodies(t, e, queue, 10), []string{"c-1", "a-1", "a-2", "b-1", "b-2"})
	})

	for _, tt := range []struct {
		name     string
		evidence Evidence
		seconds  int32
	}{
		{
			name:     "MovesReleasedGroupToBack",
			evidence: LocalStackRecording("sqs/test_sqs.py", "test_fifo_message_group_visibility_after_terminate_visibility_timeout"),
			seconds:  0,
		},
		{
			name:     "MovesGroupToBackAfterShortenedTimeout",
			evidence: LocalStackRecording("sqs/test_sqs.py", "test_fifo_message_group_visibility_after_change_message_visibility"),
			seconds:  1,
		},
	} {
		s.SimulatedTime().Local(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateFIFOQueue(t, hideForAnHour)
			sendInGroups(t, e, queue, "a-1", "a-2", "b-1")
			held := wantNext(t, e, queue, "a-1", "a-2")

			e.ChangeVisibility(t, queue, held[0], tt.seconds)
			time.Sleep(time.Duration(tt.seconds) * time.Second)

			wantReceive(t, e, queue, sqs.ReceiveMessageInput{MaxNumberOfMessages: 3}, "b-1", "a-1")
			e.WantNoMessage(t, queue)
		})
	}

	s.SimulatedTime().Local("MovesTimedOutGroupsToBack", LocalStackRecording(
		"sqs/test_sqs.py", "test_fifo_receive_message_visibility_timeout_shared_in_group",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "a-1", "a-2", "a-3", "a-4", "b-1", "c-1")
		wantReceive(t, e, queue, sqs.ReceiveMessageInput{MaxNumberOfMessages: 2, VisibilityTimeout: 1}, "a-1", "a-2")
		wantReceive(t, e, queue, sqs.ReceiveMessageInput{MaxNumberOfMessages: 1, VisibilityTimeout: 1}, "b-1")

		time.Sleep(time.Second)
		wantOneOfOrders(t, e.Receive(t, queue, 6), "c-1 a-1 a-2 a-3 a-4 b-1", "c-1 b-1 a-1 a-2 a-3 a-4")
	})

	s.Local("ServesAnotherGroupAfterDeletes", LocalStackRecording(
		"sqs/test_sqs.py", "test_fifo_message_group_visibility_after_delete",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		sendInGroups(t, e, queue, "a-1", "a-2", "a-3", "a-4", "b-1", "b-2", "c-1")

		e.Delete(t, queue, wantNext(t, e, queue, "a-1", "a-2")...)
		wantOneOfOrders(t, e.Receive(t, queue, 5), "b-1 b-2 a-3 a-4 c-1", "b-1 b-2 c-1 a-3 a-4")
	})

	s.Local("Serves200GroupsOldestFirst", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		var bodies []string
		for i := range 200 {
			bodies = append(bodies, fmt.Sprintf("g%s%d-1", strings.Repeat("x", i%7), i))
		}
		sendInGroups(t, e, queue, bodies...)

		for batch := range slices.Chunk(bodies, 10) {
			e.WantMessages(t, queue, batch...)
		}
	})
}

func TestFIFOSequenceNumbers(t *testing.T) {
	s := SQS(t, "SendMessage")

	s.Portable("IncreaseWithinEachGroup", AWSTest(
		"sqs/fifo_sequence_number_monotonic_within_group",
		"sqs/fifo_per_group_order_preserved_under_concurrent_receivers",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)

		numbers := map[string]string{}
		for _, body := range []string{"a-1", "b-1", "a-2", "b-2", "a-3"} {
			numbers[body] = aws.ToString(sendFIFO(t, e, queue, body, groupOf(body), body).SequenceNumber)
		}

		wantIncreasing(t, numbers["a-1"], numbers["a-2"], numbers["a-3"])
		wantIncreasing(t, numbers["b-1"], numbers["b-2"])
		WantEqual(t, "the count of distinct numbers", len(slices.Compact(slices.Sorted(maps.Values(numbers)))), len(numbers))
		for _, message := range e.WantMessages(t, queue, "a-1", "a-2", "a-3", "b-1", "b-2") {
			wantSystemAttributes(t, message, Attributes{"SequenceNumber": numbers[*message.Body]})
		}
	})

	s.Action("SendMessageBatch").Portable("AreReturnedForEachOfTenEntries", AWSTest(
		"sqs/sqsbatch_fifo_send_one_invalid_entry_rejects_whole_batch",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		bodies := series("g", 10)

		for _, result := range sendEntries(t, e, queue, groupedEntries(queue, bodies...)) {
			WantMatch(t, "SequenceNumber", aws.ToString(result.SequenceNumber), "[0-9]+")
		}
		e.WantMessages(t, queue, bodies...)
	})

	s.Action("SendMessageBatch").Portable("IncreaseAcrossBatches", AWSTest(
		"sqs/fifo_twenty_group_head_of_line_isolation_at_volume",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)

		var numbers []string
		for _, body := range series("g", 3) {
			numbers = append(numbers, aws.ToString(sendEntries(t, e, queue, groupedEntries(queue, body))[0].SequenceNumber))
		}
		wantIncreasing(t, numbers...)
	})

	s.AlsoOnBinary().Local("Have20DigitsAndIncreaseAcrossGroups", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)

		var numbers []string
		for _, group := range []string{"a", "b", "a", "c"} {
			number := aws.ToString(sendFIFO(t, e, queue, "b", group, e.NewName()).SequenceNumber)
			WantMatch(t, "SequenceNumber", number, "[0-9]{20}")
			numbers = append(numbers, number)
		}
		wantIncreasing(t, numbers...)
	})
}
