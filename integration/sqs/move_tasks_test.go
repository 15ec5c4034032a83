package sqs_test

import (
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
)

func TestMoveTaskDestinations(t *testing.T) {
	s := SQS(t, "StartMessageMoveTask").SimulatedTime()

	s.AlsoOnBinary().Portable("ReturnsEachMessageToItsSource", LocalStackRecording(
		"sqs/test_sqs_move_task.py", "test_move_task_workflow_with_multiple_sources_as_default_destination",
	), func(t *testing.T, e *Env) {
		dlq, a := createDeadLetterQueue(t, e, "a-1", "a-2")
		b := deadLetterInto(t, e, dlq, "b-1", "b-2")
		e.WantCounts(t, dlq, Counts{Visible: 4})
		WantEqual(t, "the tasks", listMoveTasks(t, e, dlq), nil)

		wantMoved(t, e, dlq, 4, sqs.StartMessageMoveTaskInput{})

		e.WantMessages(t, a, "a-1", "a-2")
		e.WantMessages(t, b, "b-1", "b-2")
	})

	s.Portable("MovesToSourceNamedAsDestination", AWSTest(
		"sqs/e2e_dlq_redrive_full_cycle",
		"sqs/message_move_task_completes_and_drains_dlq",
	), func(t *testing.T, e *Env) {
		dlq, source := createDeadLetterQueue(t, e, "1", "2")
		e.Release(t, dlq, e.WantMessages(t, dlq, "1", "2")...)

		startMoveTask(t, e, sqs.StartMessageMoveTaskInput{SourceArn: &dlq.ARN, DestinationArn: &source.ARN})

		wantMoveTask(t, e, dlq, moveTask{
			Status:                            new("COMPLETED"),
			DestinationArn:                    &source.ARN,
			ApproximateNumberOfMessagesMoved:  2,
			ApproximateNumberOfMessagesToMove: new(int64(2)),
		})
		e.WantCounts(t, dlq, Counts{})
		e.WantMessages(t, source, "1", "2")
		e.WantNoMessage(t, dlq)
	})

	s.Portable("MovesToThirdQueue", AWSTest(
		"sqs/start_message_move_task_destination_arn_to_third_queue_bypasses_original_source",
		"sqs/list_message_move_tasks_max_results_out_of_range_rejected",
	), func(t *testing.T, e *Env) {
		dlq, source := createDeadLetterQueue(t, e, "1", "2")
		destination := e.CreateQueue(t, nil)
		e.Send(t, dlq, "direct")
		e.WantCounts(t, dlq, Counts{Visible: 3})

		wantMoved(t, e, dlq, 3, sqs.StartMessageMoveTaskInput{DestinationArn: &destination.ARN, MaxNumberOfMessagesPerSecond: new(int32(500))})

		WantEqual(t, "the number of tasks", len(listMoveTasks(t, e, dlq)), 1)
		e.WantMessages(t, destination, "1", "2", "direct")
		e.WantCounts(t, source, Counts{})
	})

	s.Portable("IgnoresRedriveAllowPolicy", AWSTest(
		"sqs/redrive_allow_policy_denyall_does_not_block_start_message_move_task",
	), func(t *testing.T, e *Env) {
		dlq, source := createDeadLetterQueue(t, e, "b")
		denyAll := Attributes{"RedriveAllowPolicy": denyAllSources}
		e.SetQueueAttributes(t, dlq, denyAll)
		e.WantQueueAttributes(t, dlq, denyAll)

		wantMoved(t, e, dlq, 1, sqs.StartMessageMoveTaskInput{DestinationArn: &source.ARN})
		e.WantMessages(t, source, "b")
	})

	s.Portable("NeedsDestinationForDirectlySentMessage", AWSTest(
		"sqs/start_message_move_task_on_directly_sent_message_fails_could_not_determine_source",
	), func(t *testing.T, e *Env) {
		dlq, _ := createDeadLetterQueue(t, e)
		e.Send(t, dlq, "direct")
		e.WantCounts(t, dlq, Counts{Visible: 1})

		startMoveTask(t, e, sqs.StartMessageMoveTaskInput{SourceArn: &dlq.ARN})
		failed := awaitMoveTask(t, e, dlq, "FAILED")
		WantEqual(t, "FailureReason", failed.FailureReason, new("CouldNotDetermineMessageSource"))
		WantEqual(t, "TaskHandle", failed.TaskHandle, nil)
		e.Release(t, dlq, e.WantMessages(t, dlq, "direct")...)

		destination := e.CreateQueue(t, nil)
		wantMoved(t, e, dlq, 1, sqs.StartMessageMoveTaskInput{DestinationArn: &destination.ARN})
		e.WantMessages(t, destination, "direct")
	})

	s.BugReport(BugMoveTasks).Local("MovesOlderMessagesBeforeFailing", Inferred, func(t *testing.T, e *Env) {
		dlq, a := createDeadLetterQueue(t, e, "a-1", "a-2")
		b := deadLetterInto(t, e, dlq, "b-1", "b-2")
		e.Send(t, dlq, "direct")

		startMoveTask(t, e, sqs.StartMessageMoveTaskInput{SourceArn: &dlq.ARN})

		wantMoveTask(t, e, dlq, moveTask{
			Status:                            new("FAILED"),
			FailureReason:                     new("CouldNotDetermineMessageSource"),
			ApproximateNumberOfMessagesMoved:  4,
			ApproximateNumberOfMessagesToMove: new(int64(5)),
		})
		e.WantMessages(t, a, "a-1", "a-2")
		e.WantMessages(t, b, "b-1", "b-2")
		e.WantMessages(t, dlq, "direct")
	})

	s.Local("FailsIfDestinationIsDeleted", LocalStackRecording(
		"sqs/test_sqs_move_task.py", "test_move_task_delete_destination_queue_while_running",
	), func(t *testing.T, e *Env) {
		dlq, _ := createDeadLetterQueue(t, e, "1", "2", "3", "4")
		destination := e.CreateQueue(t, nil)
		startMoveTask(t, e, sqs.StartMessageMoveTaskInput{SourceArn: &dlq.ARN, DestinationArn: &destination.ARN, MaxNumberOfMessagesPerSecond: onePerSecond})

		time.Sleep(1500 * time.Millisecond)
		e.DeleteQueue(t, destination)
		time.Sleep(30 * time.Second)

		WantEqual(t, "Status", listMoveTasks(t, e, dlq)[0].Status, new("FAILED"))
		wantMoveTask(t, e, dlq, moveTask{
			Status:                            new("FAILED"),
			FailureReason:                     new(NonExistentQueue),
			DestinationArn:                    &destination.ARN,
			MaxNumberOfMessagesPerSecond:      onePerSecond,
			ApproximateNumberOfMessagesMoved:  2,
			ApproximateNumberOfMessagesToMove: new(int64(4)),
		})
		e.WantMessages(t, dlq, "3", "4")
	})
}

func TestMovedMessages(t *testing.T) {
	s := SQS(t, "StartMessageMoveTask").SimulatedTime()

	s.Portable("GetNewIDAndTimestamp", AWSTest("sqs/message_move_task_redrive_assigns_new_message_id_and_sent_timestamp"), func(t *testing.T, e *Env) {
		dlq, source := createDeadLetterQueue(t, e, "b")
		old := e.ReceiveOne(t, dlq)
		e.Release(t, dlq, old)
		time.Sleep(time.Second)

		wantMoved(t, e, dlq, 1, sqs.StartMessageMoveTaskInput{DestinationArn: &source.ARN})

		moved := e.WantMessages(t, source, "b")[0]
		if aws.ToString(moved.MessageId) == aws.ToString(old.MessageId) {
			t.Errorf("MessageId is still %s; want a new ID", aws.ToString(old.MessageId))
		}
		if got := moved.Attributes["SentTimestamp"]; got <= old.Attributes["SentTimestamp"] {
			t.Errorf("SentTimestamp = %s; want a time after %s", got, old.Attributes["SentTimestamp"])
		}
	})

	s.Portable("RestartReceiveCountAndCanFailAgain", AWSTest(
		"sqs/redriven_message_restarts_its_receive_count_and_dead_letters_again_at_maxreceivecount",
	), func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)
		source := createSourceQueue(t, e, dlq, 2)
		failTwice := func() {
			for _, count := range []string{"1", "2"} {
				wantSystemAttributes(t, receiveAndFail(t, e, source, "b")[0], Attributes{"ApproximateReceiveCount": count})
				e.WantNoMessage(t, dlq)
			}
			wantAllDeadLettered(t, e, source)
			e.WantCounts(t, dlq, Counts{Visible: 1})
		}

		e.Send(t, source, "b")
		failTwice()

		wantMoved(t, e, dlq, 1, sqs.StartMessageMoveTaskInput{})
		failTwice()
		e.WantMessages(t, dlq, "b")
	})

	s.AlsoOnBinary().Portable("NoLongerNameTheirSource", Inferred, func(t *testing.T, e *Env) {
		dlq, source := createDeadLetterQueue(t, e, "b")

		wantMoved(t, e, dlq, 1, sqs.StartMessageMoveTaskInput{})

		moved := e.ReceiveOne(t, source)
		wantSystemAttributes(t, moved, Attributes{"ApproximateReceiveCount": "1"})
		WantEqual(t, "the names of the system attributes", slices.Sorted(maps.Keys(moved.Attributes)), []string{
			"ApproximateFirstReceiveTimestamp", "ApproximateReceiveCount", "SenderId", "SentTimestamp",
		})
	})

	s.Local("MayBeOlderThanRetentionOfSource", SQSGuide("sqs-configure-dead-letter-queue-redrive"), func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)
		source := e.CreateQueue(t, Attributes{"VisibilityTimeout": "0", "MessageRetentionPeriod": "3600", "RedrivePolicy": RedrivePolicy(dlq, 1)})
		sent := e.Send(t, source, "b")
		receiveAndFail(t, e, source, "b")
		wantAllDeadLettered(t, e, source)
		time.Sleep(time.Hour)

		start := strconv.FormatInt(time.Now().UnixMilli(), 10)
		wantMoved(t, e, dlq, 1, sqs.StartMessageMoveTaskInput{})

		moved := e.ReceiveOne(t, source)
		if *moved.MessageId == *sent.MessageId {
			t.Errorf("MessageId is still %s; want a new ID", *sent.MessageId)
		}
		if got := moved.Attributes["SentTimestamp"]; got < start {
			t.Errorf("SentTimestamp = %s; want at least %s", got, start)
		}
	})

	s.Local("GetWholeRetentionOfDestination", SQSGuide("sqs-configure-dead-letter-queue-redrive"), func(t *testing.T, e *Env) {
		dlq, _ := createDeadLetterQueue(t, e, "b")
		destination := e.CreateQueue(t, Attributes{"MessageRetentionPeriod": "3600"})
		time.Sleep(2 * time.Hour)

		wantMoved(t, e, dlq, 1, sqs.StartMessageMoveTaskInput{DestinationArn: &destination.ARN})

		time.Sleep(59 * time.Minute)
		e.WantCounts(t, destination, Counts{Visible: 1})
		time.Sleep(time.Minute)
		e.WantCounts(t, destination, Counts{})
	})
}

func TestMoveTaskProgress(t *testing.T) {
	s := SQS(t, "StartMessageMoveTask").SimulatedTime()

	s.Portable("KeepsToRate", LocalStackRecording("sqs/test_sqs_move_task.py", "test_move_task_with_throughput_limit"), func(t *testing.T, e *Env) {
		dlq, _ := createDeadLetterQueue(t, e, "1", "2", "3", "4")

		start := time.Now()
		wantMoved(t, e, dlq, 4, sqs.StartMessageMoveTaskInput{MaxNumberOfMessagesPerSecond: onePerSecond})

		elapsed := time.Since(start)
		tooSlow := e.SimulatedTime() && elapsed > 5*time.Second
		if elapsed < 3*time.Second || tooSlow {
			t.Errorf("moving four messages took %v; want 3 to 5 seconds", elapsed)
		}
	})

	s.Local("MovesOldestFirstBetweenNewMessages", Inferred, func(t *testing.T, e *Env) {
		dlq, source := createDeadLetterQueue(t, e, "1", "2", "3", "4", "5")

		startMoveTask(t, e, sqs.StartMessageMoveTaskInput{SourceArn: &dlq.ARN, MaxNumberOfMessagesPerSecond: onePerSecond})
		time.Sleep(1500 * time.Millisecond)
		e.Send(t, source, "new")

		awaitMoveTask(t, e, dlq, "COMPLETED")
		wantOneOfOrders(t, e.Receive(t, source, 6), "1 2 new 3 4 5", "1 new 2 3 4 5")
	})

	s.Portable("WaitsForMessageInFlight", AWSTest("sqs/message_move_task_redrives_dlq_back_to_source"), func(t *testing.T, e *Env) {
		dlq, source := createDeadLetterQueue(t, e, "b")
		wantReceive(t, e, dlq, sqs.ReceiveMessageInput{VisibilityTimeout: 5}, "b")

		startMoveTask(t, e, sqs.StartMessageMoveTaskInput{SourceArn: &dlq.ARN})

		awaitMoveTask(t, e, dlq, "COMPLETED")
		e.WantMessages(t, source, "b")
		e.WantCounts(t, dlq, Counts{})
	})

	s.Local("MovesHiddenMessagesAsTheyAppear", Inferred, func(t *testing.T, e *Env) {
		dlq, _ := createDeadLetterQueue(t, e, "held", "visible")
		destination := e.CreateQueue(t, nil)
		sendDelayed(t, e, dlq, "delayed", 20)
		wantReceive(t, e, dlq, sqs.ReceiveMessageInput{VisibilityTimeout: 10}, "held")

		wantMoved(t, e, dlq, 3, sqs.StartMessageMoveTaskInput{DestinationArn: &destination.ARN})
		e.WantMessages(t, destination, "visible", "held", "delayed")
	})
}

func TestMoveTaskFIFO(t *testing.T) {
	s := SQS(t, "StartMessageMoveTask").SimulatedTime()

	s.Portable("KeepsGroupAndOrder", Inferred, func(t *testing.T, e *Env) {
		dlq := e.CreateFIFOQueue(t, nil)
		source := deadLetterInto(t, e, dlq, "g-1", "g-2", "g-3")
		e.WantCounts(t, dlq, Counts{Visible: 3})

		wantMoved(t, e, dlq, 3, sqs.StartMessageMoveTaskInput{})

		messages := e.WantMessages(t, source, "g-1", "g-2", "g-3")
		wantSystemAttributes(t, messages[0], Attributes{"MessageGroupId": "g"})
	})

	s.Portable("KeepsOrderForConsumerDuringMove", Inferred, func(t *testing.T, e *Env) {
		dlq := e.CreateFIFOQueue(t, nil)
		source := createSourceQueue(t, e, dlq, 1)
		sendInGroups(t, e, source, "a-1", "b-1", "a-2", "b-2")
		receiveAndFail(t, e, source, "a-1", "a-2", "b-1", "b-2")
		wantAllDeadLettered(t, e, source)
		e.WantCounts(t, dlq, Counts{Visible: 4})

		startMoveTask(t, e, sqs.StartMessageMoveTaskInput{SourceArn: &dlq.ARN, MaxNumberOfMessagesPerSecond: onePerSecond})

		var received []string
		for range 4 {
			messages := e.ReceiveWith(t, source, 1, sqs.ReceiveMessageInput{WaitTimeSeconds: 20, VisibilityTimeout: 60})
			received = append(received, Bodies(messages)...)
			e.Delete(t, source, messages...)
		}
		WantEqual(t, "the bodies by group", byGroup(received), map[string][]string{"a": {"a-1", "a-2"}, "b": {"b-1", "b-2"}})
	})

	s.Portable("AppendsToLockedGroup", Inferred, func(t *testing.T, e *Env) {
		dlq := e.CreateFIFOQueue(t, nil)
		source := deadLetterInto(t, e, dlq, "g-1")
		e.WantCounts(t, dlq, Counts{Visible: 1})
		sendInGroups(t, e, source, "g-2")
		held := wantReceive(t, e, source, sqs.ReceiveMessageInput{VisibilityTimeout: 3600}, "g-2")

		wantMoved(t, e, dlq, 1, sqs.StartMessageMoveTaskInput{})
		e.WantNoMessage(t, source)

		e.Delete(t, source, held...)
		e.WantMessages(t, source, "g-1")
	})

	s.Local("TakesNothingFromBehindMessageInFlight", Inferred, func(t *testing.T, e *Env) {
		dlq, destination := e.CreateFIFOQueue(t, nil), e.CreateFIFOQueue(t, nil)
		createSourceQueue(t, e, dlq, 1)
		sendInGroups(t, e, dlq, "a-1", "a-2", "b-1", "b-2")
		held := wantNext(t, e, dlq, "a-1")

		startMoveTask(t, e, sqs.StartMessageMoveTaskInput{SourceArn: &dlq.ARN, DestinationArn: &destination.ARN})
		time.Sleep(time.Second)
		e.WantCounts(t, dlq, Counts{Visible: 1, InFlight: 1})
		WantEqual(t, "the moved bodies", peekBodies(t, e, destination, 10), []string{"b-1", "b-2"})

		e.Release(t, dlq, held...)
		wantMoveTask(t, e, dlq, moveTask{
			Status:                            new("COMPLETED"),
			DestinationArn:                    &destination.ARN,
			ApproximateNumberOfMessagesMoved:  4,
			ApproximateNumberOfMessagesToMove: new(int64(4)),
		})
		e.WantCounts(t, dlq, Counts{})
		e.WantMessages(t, destination, "b-1", "b-2", "a-1", "a-2")
	})

	s.Local("MovesGroupThatUnlocksDuringTaskInOrder", Inferred, func(t *testing.T, e *Env) {
		dlq, destination := e.CreateFIFOQueue(t, nil), e.CreateFIFOQueue(t, nil)
		createSourceQueue(t, e, dlq, 1)
		bodies := []string{"a-1", "a-2", "b-1", "b-2", "b-3"}
		sendInGroups(t, e, dlq, bodies...)
		wantReceive(t, e, dlq, sqs.ReceiveMessageInput{VisibilityTimeout: 1}, "a-1")

		wantMoved(t, e, dlq, 5, sqs.StartMessageMoveTaskInput{DestinationArn: &destination.ARN, MaxNumberOfMessagesPerSecond: onePerSecond})

		WantEqual(t, "the bodies by group", byGroup(Bodies(e.Receive(t, destination, 5))), byGroup(bodies))
	})
}
