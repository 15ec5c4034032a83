package sqs_test

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

var highThroughputMode = Attributes{"DeduplicationScope": "messageGroup", "FifoThroughputLimit": "perMessageGroupId"}

func TestDeduplicationScope(t *testing.T) {
	s := SQS(t, "SendMessage")
	bothScopes := AWSTest("sqs/fifo_dedup_scope_message_group_allows_same_dedup_id_in_different_groups")

	s.BugReport(BugDeduplication).Portable("CoversAllGroupsByDefault", bothScopes, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		e.WantQueueAttributes(t, queue, Attributes{"DeduplicationScope": "queue"})
		first := sendFIFO(t, e, queue, "1", "g", "d")

		wantDuplicateOf(t, first, sendFIFO(t, e, queue, "2", "h", "d"))
		wantDuplicateOf(t, first, sendFIFO(t, e, queue, "3", "g", "d"))
		e.WantMessages(t, queue, "1")
	})

	for _, tt := range []struct {
		name       string
		evidence   Evidence
		attributes Attributes
	}{
		{name: "CoversOneGroupInHighThroughputMode", evidence: bothScopes, attributes: highThroughputMode},
		{
			name:       "CoversOneGroupWithoutHighThroughput",
			evidence:   SQSReference("CreateQueue"),
			attributes: Attributes{"DeduplicationScope": "messageGroup"},
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateFIFOQueue(t, tt.attributes)
			e.WantQueueAttributes(t, queue, tt.attributes)
			first := sendFIFO(t, e, queue, "1", "g", "d")

			sendFIFO(t, e, queue, "2", "h", "d")
			wantDuplicateOf(t, first, sendFIFO(t, e, queue, "3", "g", "d"))

			messages := e.WantMessages(t, queue, "1", "2")
			wantSystemAttributes(t, messages[0], Attributes{"MessageGroupId": "g"})
			wantSystemAttributes(t, messages[1], Attributes{"MessageGroupId": "h"})
		})
	}

	s.Portable("AppliesToContent", LocalStackRecording("sqs/test_sqs.py", "test_sqs_fifo_message_group_scope_no_throughput_setting").And(bothScopes), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{
			"DeduplicationScope":        "messageGroup",
			"FifoThroughputLimit":       "perMessageGroupId",
			"ContentBasedDeduplication": "true",
		})
		first := sendByContent(t, e, queue, "b", "g")

		sendByContent(t, e, queue, "b", "h")
		wantDuplicateOf(t, first, sendByContent(t, e, queue, "b", "g"))
		e.WantCounts(t, queue, Counts{Visible: 2})
	})
}

func TestDeduplicationScopeChange(t *testing.T) {
	s := SQS(t, "SetQueueAttributes")
	combinations := AWSTest("sqs/fifo_throughput_limit_per_message_group_requires_message_group_scope_rejected")
	needsGroupScope := Error{
		Code: InvalidAttributeValue,
		Text: "Invalid value for the parameter FifoThroughputLimit. Reason: To set FifoThroughputLimit to perMessageGroupId, the DeduplicationScope must be messageGroup.",
	}

	s.Action("CreateQueue").Portable("RejectsQueueScopeForNewHighThroughputQueue", combinations, func(t *testing.T, e *Env) {
		name := e.NewName() + ".fifo"

		_, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{
			QueueName:  &name,
			Attributes: Attributes{"FifoQueue": "true", "DeduplicationScope": "queue", "FifoThroughputLimit": "perMessageGroupId"},
		})
		e.WantError(t, err, needsGroupScope)

		_, err = e.SQS.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: &name})
		e.WantError(t, err, e.NoSuchQueue())
	})

	s.AlsoOnBinary().Portable("RejectsQueueScopeInHighThroughputMode", combinations, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, highThroughputMode)

		_, err := e.SQS.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: &queue.URL, Attributes: Attributes{"DeduplicationScope": "queue"}})
		e.WantError(t, err, needsGroupScope)

		out, err := e.SQS.GetQueueAttributes(t.Context(), &sqs.GetQueueAttributesInput{
			QueueUrl:       &queue.URL,
			AttributeNames: []types.QueueAttributeName{"DeduplicationScope", "FifoThroughputLimit"},
		})
		e.WantSuccess(t, err)
		WantEqual(t, "the queue's attributes", out.Attributes, highThroughputMode)

		sendFIFO(t, e, queue, "1", "g", "d")
		sendFIFO(t, e, queue, "2", "h", "d")
		e.WantMessages(t, queue, "1", "2")
	})

	s.SimulatedTime().Portable("CanLeaveHighThroughputMode", combinations, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, highThroughputMode)
		normalMode := Attributes{"DeduplicationScope": "queue", "FifoThroughputLimit": "perQueue"}

		e.SetQueueAttributes(t, queue, normalMode)
		e.WantQueueAttributes(t, queue, normalMode)

		time.Sleep(10 * time.Second)
		e.WantSettled(t, func() error {
			id := e.NewName()
			first := sendFIFO(t, e, queue, "1", "g", id)
			again := sendFIFO(t, e, queue, "2", "h", id)

			err := Diff("the MessageId of a duplicate in another group", again.MessageId, first.MessageId)
			if err != nil {
				e.Delete(t, queue, e.Receive(t, queue, 2)...)
			}
			return err
		})
		e.WantMessages(t, queue, "1")
	})

	// These cases are local, because AWS does not say how long the old scope lasts.
	for _, tt := range []struct {
		name      string
		evidence  Evidence
		from      string
		to        string
		wantPerID int
	}{
		{
			name:      "QueueScopeLastsBrieflyAfterChange",
			evidence:  LocalStackRecording("sqs/test_sqs.py", "test_fifo_change_to_high_throughput_after_creation"),
			from:      "queue",
			to:        "messageGroup",
			wantPerID: 1,
		},
		{name: "GroupScopeLastsBrieflyAfterChange", evidence: Inferred, from: "messageGroup", to: "queue", wantPerID: 2},
	} {
		s.SimulatedTime().AlsoOnBinary().Local(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateFIFOQueue(t, Attributes{"DeduplicationScope": tt.from})

			for range 2 {
				sendFIFO(t, e, queue, "A", "g", "d")
				sendFIFO(t, e, queue, "B", "h", "d")
				e.WantCounts(t, queue, Counts{Visible: tt.wantPerID})
				e.SetQueueAttributes(t, queue, Attributes{"DeduplicationScope": tt.to})
			}

			sendFIFO(t, e, queue, "C", "g", "new")
			sendFIFO(t, e, queue, "D", "h", "new")
			e.WantCounts(t, queue, Counts{Visible: 2 * tt.wantPerID})
		})
	}

	s.SimulatedTime().Run("AppliesAfterTenSeconds", func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		sendFIFO(t, e, queue, "A", "g", "d")

		e.SetQueueAttributes(t, queue, Attributes{"DeduplicationScope": "messageGroup"})
		time.Sleep(10 * time.Second)

		sendFIFO(t, e, queue, "retry of A", "g", "d")
		sendFIFO(t, e, queue, "B", "h", "d")
		e.WantMessages(t, queue, "A", "B")
	})
}
