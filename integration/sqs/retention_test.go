package sqs_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
)

const day = 24 * time.Hour

// The cases are local, because the shortest retention period is a minute, and AWS can take minutes longer.
func TestRetention(t *testing.T) {
	s := SQS(t, "ReceiveMessage").SimulatedTime()
	oneMinute := Attributes{"MessageRetentionPeriod": "60"}

	s.Local("CountsFromEachSend", SQSReference("SetQueueAttributes"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, oneMinute)
		e.Send(t, queue, "old")
		time.Sleep(30 * time.Second)
		e.Send(t, queue, "young")

		time.Sleep(29 * time.Second)
		e.WantCounts(t, queue, Counts{Visible: 2})

		time.Sleep(2 * time.Second)
		e.WantCounts(t, queue, Counts{Visible: 1})
		e.WantMessages(t, queue, "young")

		time.Sleep(30 * time.Second)
		e.WantCounts(t, queue, Counts{})
		e.WantNoMessage(t, queue)
	})

	s.Local("ExpiresMessageThatWasReceivedBefore", AWSTest(
		"sqs/message_retention_period_expires_old_messages",
		"sqs/message_retention_period_expires_undeleted_message",
		"sqs/server_side_message_retention_auto_expunge",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, oneMinute)
		e.WantQueueAttributes(t, queue, oneMinute)
		e.Send(t, queue, "b")
		e.WantCounts(t, queue, Counts{Visible: 1})

		WantEqual(t, "the received bodies", peekBodies(t, e, queue, 1), []string{"b"})
		e.Release(t, queue, e.ReceiveOne(t, queue))

		time.Sleep(time.Minute)
		e.WantCounts(t, queue, Counts{})
		e.WantNoMessage(t, queue)
	})

	s.Local("ExpiresMessageInFlight", AWSTest("sqs/retention_expiry_discards_an_in_flight_message"), func(t *testing.T, e *Env) {
		brief, lasting := e.CreateQueue(t, oneMinute), e.CreateQueue(t, nil)
		for _, queue := range []Queue{brief, lasting} {
			e.Send(t, queue, "b")
			wantReceive(t, e, queue, sqs.ReceiveMessageInput{VisibilityTimeout: 90}, "b")
		}

		time.Sleep(90 * time.Second)
		e.WantMessages(t, lasting, "b")
		e.WantNoMessage(t, brief)
		e.WantCounts(t, brief, Counts{})
	})

	s.BugReport(BugCounts).Local("RemovesExpiredMessagesFromAllCounts", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, oneMinute)
		e.Send(t, queue, "held")
		held := wantReceive(t, e, queue, sqs.ReceiveMessageInput{VisibilityTimeout: 120}, "held")
		e.Send(t, queue, "visible")
		sendDelayed(t, e, queue, "delayed", 50)
		e.WantCounts(t, queue, Counts{Visible: 1, InFlight: 1, Delayed: 1})

		time.Sleep(61 * time.Second)
		e.WantCounts(t, queue, Counts{})
		e.WantNoMessage(t, queue)

		time.Sleep(69 * time.Second)
		e.WantNoMessage(t, queue)
		e.Delete(t, queue, held...)
	})

	s.Local("DefaultsToFourDays", SQSReference("CreateQueue").And(AWSTest(
		"sqs/message_retention_period_expires_undeleted_message",
	)), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		e.WantQueueAttributes(t, queue, Attributes{"MessageRetentionPeriod": "345600"})
		e.Send(t, queue, "b")

		time.Sleep(4*day - time.Second)
		wantReceive(t, e, queue, sqs.ReceiveMessageInput{VisibilityTimeout: 1}, "b")

		time.Sleep(time.Second)
		e.WantNoMessage(t, queue)
	})

	s.Action("SetQueueAttributes").Local("ChangeAppliesToExistingMessages", SQSReference("SetQueueAttributes"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "1"})
		e.Send(t, queue, "old")
		time.Sleep(100 * time.Second)
		e.Send(t, queue, "young")

		e.SetQueueAttributes(t, queue, oneMinute)
		e.WantMessages(t, queue, "young")
		e.WantCounts(t, queue, Counts{InFlight: 1})

		e.SetQueueAttributes(t, queue, Attributes{"MessageRetentionPeriod": "1209600"})
		time.Sleep(14*day - 2*time.Second)
		e.WantMessages(t, queue, "young")

		time.Sleep(2 * time.Second)
		e.WantNoMessage(t, queue)
	})
}

func TestRetentionOfDeadLetters(t *testing.T) {
	s := SQS(t, "ReceiveMessage").SimulatedTime()
	guide := SQSGuide("setting-up-dead-letter-queue-retention")
	observed := AWSTest("sqs/dlq_move_preserves_standard_enqueue_timestamp_and_resets_it_for_fifo")

	for _, tt := range []struct {
		name      string
		evidence  Evidence
		fifo      bool
		retention time.Duration
		ageAtMove time.Duration
		wantLeft  time.Duration
	}{
		{name: "StandardMessageKeepsItsAge", evidence: guide, retention: 4 * day, ageAtMove: day, wantLeft: 3 * day},
		{name: "FIFOMessageStartsAnew", evidence: guide, fifo: true, retention: 4 * day, ageAtMove: day, wantLeft: 4 * day},
		{
			name:      "StandardMessageKeepsItsAgeUnderShorterPeriod",
			evidence:  observed,
			retention: 100 * time.Second,
			ageAtMove: 80 * time.Second,
			wantLeft:  20 * time.Second,
		},
		{
			name:      "FIFOMessageGetsAllOfShorterPeriod",
			evidence:  observed,
			fifo:      true,
			retention: time.Minute,
			ageAtMove: 40 * time.Second,
			wantLeft:  time.Minute,
		},
	} {
		s.Local(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			dlq := createStandardOrFIFO(t, e, tt.fifo, Attributes{"MessageRetentionPeriod": strconv.Itoa(int(tt.retention.Seconds()))})
			source := createSourceQueue(t, e, dlq, 1)
			sendToEitherType(t, e, source, "g-1")

			time.Sleep(tt.ageAtMove)
			receiveAndFail(t, e, source, "g-1")
			wantAllDeadLettered(t, e, source)

			time.Sleep(tt.wantLeft - time.Second)
			e.WantCounts(t, dlq, Counts{Visible: 1})

			time.Sleep(time.Second)
			e.WantCounts(t, dlq, Counts{})
			e.WantNoMessage(t, dlq)
		})
	}
}
