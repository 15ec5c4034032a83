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
)

// holdEntries sends entries to an otherwise drained queue, and receives them all.
func holdEntries(t *testing.T, e *Env, queue Queue, entries []types.SendMessageBatchRequestEntry) (held []types.Message) {
	t.Helper()
	sendEntries(t, e, queue, entries)

	for batch := range slices.Chunk(entries, 10) {
		held = append(held, e.Receive(t, queue, len(batch))...)
	}
	return held
}

// The cases are local, because AWS's thresholds are approximate and it does not deliver the oldest message first.
func TestFairQueuePriority(t *testing.T) {
	s := SQS(t, "ReceiveMessage")
	guide := SQSGuide("sqs-fair-queues-detailed")

	s.Local("ServesQuietGroupsBeforeNoisyGroup", guide, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, hideForAnHour)
		holdEntries(t, e, queue, groupedEntries(queue, series("noisy", 40)...))

		sendEntries(t, e, queue, groupedEntries(queue, series("noisy", 20)...))
		sendEntries(t, e, queue, groupedEntries(queue, "quiet-1", "quiet-2"))
		e.Send(t, queue, "ungrouped")

		wantNext(t, e, queue, "quiet-1", "quiet-2", "ungrouped")
		wantNext(t, e, queue, "noisy-1", "noisy-2")
	})

	s.Local("ServesNoisyGroupIfNoOtherWaits", guide, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, hideForAnHour)
		holdEntries(t, e, queue, groupedEntries(queue, series("noisy", 100)...))

		sendEntries(t, e, queue, groupedEntries(queue, series("noisy", 30)...))
		for range 3 {
			e.Receive(t, queue, 10)
		}
	})

	for _, tt := range []struct {
		name              string
		groupInFlight     int
		ungroupedInFlight int
		want              []string
	}{
		{name: "GroupWith29InFlightIsQuiet", groupInFlight: 29, want: []string{"busy-next", "other-1"}},
		{name: "GroupWith30InFlightIsNoisy", groupInFlight: 30, want: []string{"other-1"}},
		{name: "GroupWithTenPercentOfInFlightIsQuiet", groupInFlight: 30, ungroupedInFlight: 270, want: []string{"busy-next"}},
	} {
		// The guide calls these thresholds approximate.
		s.Local(tt.name, Inferred, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, hideForAnHour)
			holdEntries(t, e, queue, plainEntries(series("ungrouped", tt.ungroupedInFlight)...))
			holdEntries(t, e, queue, groupedEntries(queue, series("busy", tt.groupInFlight)...))

			sendEntries(t, e, queue, groupedEntries(queue, "busy-next", "other-1"))
			wantNext(t, e, queue, tt.want...)
		})
	}

	s.Local("UngroupedMessagesAreNeverNoisy", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, hideForAnHour)
		holdEntries(t, e, queue, plainEntries(series("ungrouped", 50)...))

		e.Send(t, queue, "ungrouped")
		e.SendToGroup(t, queue, "g", "grouped")
		wantNext(t, e, queue, "ungrouped", "grouped")
	})

	s.Local("GroupIsQuietAgainAfterDeletes", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, hideForAnHour)
		held := holdEntries(t, e, queue, groupedEntries(queue, series("busy", 30)...))
		sendEntries(t, e, queue, groupedEntries(queue, "busy-next", "other-1"))

		e.Delete(t, queue, held...)
		wantNext(t, e, queue, "busy-next", "other-1")
	})

	s.SimulatedTime().Local("GroupIsQuietAgainAfterTimeouts", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "1"})
		holdEntries(t, e, queue, groupedEntries(queue, series("busy", 30)...))
		e.SendToGroup(t, queue, "other", "other-1")

		time.Sleep(time.Second)
		wantNext(t, e, queue, "busy-1", "busy-2", "busy-3")
	})

	s.Local("ServesQuietGroupsOldestFirst", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, hideForAnHour)
		sendEntries(t, e, queue, groupedEntries(queue, "a-1", "a-2", "a-3", "b-1"))

		wantNext(t, e, queue, "a-1", "a-2")
		e.WantMessages(t, queue, "a-3", "b-1")
	})
}

func TestFairQueueGroupIDs(t *testing.T) {
	s := SQS(t, "SendMessage")
	validation := AWSTest("sqs/standard_queue_message_group_id_validated")

	s.BugReport(BugDeduplication).Portable("ReturnsGroupWithoutLockingIt", AWSTest(
		"sqs/standard_queue_message_group_id_is_surfaced_and_never_locks_the_group",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, hideForAnHour)
		e.SendToGroup(t, queue, "a", "a-1")
		results := sendEntries(t, e, queue, slices.Concat(groupedEntries(queue, "a-2", "a-3", "b-1"), plainEntries("ungrouped")))
		WantEqual(t, "SequenceNumber", results[0].SequenceNumber, nil)

		var bodies []string
		groups := map[string]string{"a-1": "a", "a-2": "a", "a-3": "a", "b-1": "b", "ungrouped": Absent}
		for range groups {
			message := e.ReceiveWith(t, queue, 1, sqs.ReceiveMessageInput{MessageSystemAttributeNames: []types.MessageSystemAttributeName{"All"}})[0]
			wantSystemAttributes(t, message, Attributes{"MessageGroupId": groups[*message.Body], "SequenceNumber": Absent})
			bodies = append(bodies, *message.Body)
		}

		if e.Remote() {
			slices.Sort(bodies)
		}
		WantEqual(t, "the received bodies", bodies, []string{"a-1", "a-2", "a-3", "b-1", "ungrouped"})
		e.WantCounts(t, queue, Counts{InFlight: 5})
	})

	s.Portable("DoesNotDeduplicate", SQSReference("SendMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		in := sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: new("g")}

		first, again := e.SendWith(t, queue, in), e.SendWith(t, queue, in)

		if aws.ToString(first.MessageId) == aws.ToString(again.MessageId) {
			t.Errorf("both sends returned the ID %s; want two messages", aws.ToString(first.MessageId))
		}
		WantEqual(t, "SequenceNumber", first.SequenceNumber, nil)
		e.WantMessages(t, queue, "b", "b")
	})

	for _, tt := range []struct {
		name  string
		group string
	}{
		{name: "Accepts128Characters", group: strings.Repeat("g", 128)},
		{name: "AcceptsPunctuation", group: "shop:eu/west-1_a.b!"},
	} {
		s.Portable(tt.name, validation, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)

			e.SendToGroup(t, queue, tt.group, "b")
			wantSystemAttributes(t, e.ReceiveOne(t, queue), Attributes{"MessageGroupId": tt.group})
		})
	}

	s.Portable("RejectsDeduplicationIDDespiteGroup", AWSTest("sqs/standard_queue_message_deduplication_id_rejected"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{
			QueueUrl:               &queue.URL,
			MessageBody:            new("rejected"),
			MessageGroupId:         new("g"),
			MessageDeduplicationId: new("d"),
		})
		e.WantError(t, err, invalidParameter("MessageDeduplicationId", "d", reasonWrongQueueType))

		e.SendToGroup(t, queue, "g", "accepted")
		e.WantMessages(t, queue, "accepted")
	})

	s.Action("SendMessageBatch").Portable("FailsEntryWithDeduplicationID", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		out, err := e.SQS.SendMessageBatch(t.Context(), &sqs.SendMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries:  []types.SendMessageBatchRequestEntry{{Id: new("a"), MessageBody: new("b"), MessageDeduplicationId: new("d")}},
		})
		e.WantSuccess(t, err)

		wantBatchResult(t, e, out, nil, entryFailure{id: "a", err: Error{Code: InvalidParameterValue}})
		e.WantCounts(t, queue, Counts{})
	})
}

func TestDifferenceNoisyGroupsServedOldestFirst(t *testing.T) {
	s := SQS(t, "ReceiveMessage").AlsoOnBinary()

	s.Run("IgnoresWhichGroupHasFewerInFlight", func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, hideForAnHour)
		sendEntries(t, e, queue, groupedEntries(queue, series("a", 50)...))
		for range 4 {
			e.Receive(t, queue, 10)
		}
		sendEntries(t, e, queue, groupedEntries(queue, series("b", 40)...))
		for range 3 {
			e.Receive(t, queue, 10)
		}

		// Group a has 40 messages in flight, and group b has 30.
		wantNext(t, e, queue, "a-41", "a-42")
	})
}
