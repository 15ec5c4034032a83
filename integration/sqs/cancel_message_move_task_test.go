package sqs_test

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
)

var moveTaskEnded = Error{Code: InvalidParameterValue, InferredText: "Only active tasks can be cancelled."}

// inventedTaskHandle returns a well-formed handle of a task that was never started.
func inventedTaskHandle(sourceARN string) *string {
	document := fmt.Sprintf(`{"taskId": "00000000-0000-0000-0000-000000000000", "sourceArn": %q}`, sourceARN)
	return new(base64.StdEncoding.EncodeToString([]byte(document)))
}

// wantCancelRejected checks that CancelMessageMoveTask fails, and changes no queue.
func wantCancelRejected(t *testing.T, e *Env, handle *string, want Error) {
	t.Helper()
	before := e.Snapshot(t)

	_, err := e.SQS.CancelMessageMoveTask(t.Context(), &sqs.CancelMessageMoveTaskInput{TaskHandle: handle})

	e.WantError(t, err, want)
	e.WantUnchanged(t, before)
}

func TestCancelMessageMoveTask(t *testing.T) {
	const action = "CancelMessageMoveTask"
	s := SQS(t, action).SimulatedTime()

	s.Portable("StopsTaskAndKeepsEveryMessage", AWSTest(
		"sqs/cancel_message_move_task_conserves_messages",
		"sqs/op_cancel_unknown_move_task_rejected",
	), func(t *testing.T, e *Env) {
		dlq, destination, handle := startSlowMoveTask(t, e)
		e.WantEventually(t, func() error {
			running := awaitMoveTask(t, e, dlq, "RUNNING")
			if toMove := aws.ToInt64(running.ApproximateNumberOfMessagesToMove); toMove < 1 || toMove > 40 {
				return fmt.Errorf("ApproximateNumberOfMessagesToMove = %d; want 1 to 40", toMove)
			}
			return Diff("TaskHandle", running.TaskHandle, &handle)
		})

		cancelMoveTask(t, e, handle)

		if moved := awaitMoveTask(t, e, dlq, "CANCELLED").ApproximateNumberOfMessagesMoved; moved >= 40 {
			t.Errorf("ApproximateNumberOfMessagesMoved = %d; want fewer than 40", moved)
		}
		e.WantSettled(t, func() error {
			left, _ := strconv.Atoi(e.QueueAttributes(t, dlq)["ApproximateNumberOfMessages"])
			moved, _ := strconv.Atoi(e.QueueAttributes(t, destination)["ApproximateNumberOfMessages"])
			if left == 0 || left+moved != 40 {
				return fmt.Errorf("%d messages are left and %d were moved; want some left, and 40 in total", left, moved)
			}
			return nil
		})
	})

	s.Local("ReportsMovedMessagesAndLeavesThemMoved", Inferred, func(t *testing.T, e *Env) {
		dlq, source := createDeadLetterQueue(t, e, series("m", 5)...)
		handle := startMoveTask(t, e, sqs.StartMessageMoveTaskInput{SourceArn: &dlq.ARN, MaxNumberOfMessagesPerSecond: onePerSecond})
		time.Sleep(1500 * time.Millisecond)

		cancelMoveTask(t, e, handle)
		wantExactResponse(t, e, action,
			`{"ApproximateNumberOfMessagesMoved":2}`,
			"<CancelMessageMoveTaskResult><ApproximateNumberOfMessagesMoved>2</ApproximateNumberOfMessagesMoved></CancelMessageMoveTaskResult>")

		task := awaitMoveTask(t, e, dlq, "CANCELLED")
		WantEqual(t, "TaskHandle", task.TaskHandle, nil)
		WantEqual(t, "ApproximateNumberOfMessagesMoved", task.ApproximateNumberOfMessagesMoved, 2)
		e.WantCounts(t, source, Counts{Visible: 2})
		e.WantCounts(t, dlq, Counts{Visible: 3})
	})

	s.Local("LeavesRestReceivableAndCannotBeRepeated", Inferred, func(t *testing.T, e *Env) {
		dlq, source := createDeadLetterQueue(t, e, series("m", 10)...)
		handle := startMoveTask(t, e, sqs.StartMessageMoveTaskInput{SourceArn: &dlq.ARN, DestinationArn: &source.ARN, MaxNumberOfMessagesPerSecond: onePerSecond})
		time.Sleep(2500 * time.Millisecond)

		WantEqual(t, "ApproximateNumberOfMessagesMoved", cancelMoveTask(t, e, handle), 3)

		wantMoveTask(t, e, dlq, moveTask{
			Status:                            new("CANCELLED"),
			DestinationArn:                    &source.ARN,
			MaxNumberOfMessagesPerSecond:      onePerSecond,
			ApproximateNumberOfMessagesMoved:  3,
			ApproximateNumberOfMessagesToMove: new(int64(10)),
		})
		e.WantCounts(t, source, Counts{Visible: 3})
		e.WantCounts(t, dlq, Counts{Visible: 7})
		e.Receive(t, dlq, 7)

		wantCancelRejected(t, e, &handle, moveTaskEnded)
	})

	s.BugReport(BugMoveTasks).Local("LosesNothingBesideProducerAndConsumer", Inferred, func(t *testing.T, e *Env) {
		old, arriving := series("old", 1000), series("new", 200)
		dlq, source := createDeadLetterQueue(t, e)
		sendEntries(t, e, source, groupedEntries(source, old...))
		for range 2 * len(old) / 10 {
			receiveUpTo(t, e, source, 10, 0)
		}
		e.WantCounts(t, dlq, Counts{Visible: len(old)})

		handle := startMoveTask(t, e, sqs.StartMessageMoveTaskInput{SourceArn: &dlq.ARN, MaxNumberOfMessagesPerSecond: new(int32(200))})
		time.Sleep(time.Second)
		sendEntries(t, e, dlq, groupedEntries(dlq, arriving...))
		var seen []string
		for range 5 {
			messages := e.Receive(t, dlq, 10)
			e.Delete(t, dlq, messages...)
			seen = append(seen, Bodies(messages)...)
		}

		time.Sleep(time.Second)
		movedAtCancel := int(cancelMoveTask(t, e, handle))
		task := awaitMoveTask(t, e, dlq, "CANCELLED")
		moved := int(task.ApproximateNumberOfMessagesMoved)
		WantEqual(t, "TaskHandle", task.TaskHandle, nil)
		if movedAtCancel == 0 || moved < movedAtCancel || moved == len(old) {
			t.Errorf("the task had moved %d messages when canceled, and %d in the end; want a growing part of %d", movedAtCancel, moved, len(old))
		}

		// Nothing may move any more.
		time.Sleep(5 * time.Second)
		for queue, count := range map[Queue]int{source: moved, dlq: len(old) + len(arriving) - moved - len(seen)} {
			e.WantCounts(t, queue, Counts{Visible: count})
			for ; count > 0; count -= 10 {
				messages := e.ReceiveWith(t, queue, min(count, 10), sqs.ReceiveMessageInput{MaxNumberOfMessages: 10, VisibilityTimeout: 600})
				seen = append(seen, Bodies(messages)...)
			}
			e.WantNoMessage(t, queue)
		}
		wantEachOnce(t, seen, slices.Concat(old, arriving))
	})
}

// The guard lets a portable case cancel only a task that it has started.
func TestCancelMessageMoveTaskValidation(t *testing.T) {
	s := SQS(t, "CancelMessageMoveTask")
	noSuchTask := Error{Code: ResourceNotFoundException, Text: "Task does not exist."}

	s.Portable("RequiresHandle", Inferred, func(t *testing.T, e *Env) {
		e.CreateQueue(t, nil)
		wantCancelRejected(t, e, nil, Error{Code: MissingParameter, InferredText: "The request must contain the parameter TaskHandle."})
	})

	for _, tt := range []struct {
		name     string
		evidence Evidence
		handle   string
	}{
		{
			name:     "RejectsHandleWithoutJSON",
			evidence: LocalStackRecording("sqs/test_sqs_move_task.py", "test_cancel_with_invalid_task_handle"),
			handle:   "foobared",
		},
		{name: "RejectsHandleThatIsNotBase64", evidence: Inferred, handle: "%%%"},
		{name: "RejectsHandleWithOtherMembers", evidence: Inferred, handle: base64.StdEncoding.EncodeToString([]byte(`{"a":1}`))},
	} {
		s.AlsoOnBinary().Local(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			e.CreateQueue(t, nil)
			wantCancelRejected(t, e, &tt.handle, Error{Code: InvalidParameterValue, Text: "Value for parameter TaskHandle is invalid."})
		})
	}

	s.AlsoOnBinary().Local("RejectsUnknownQueue", LocalStackRecording(
		"sqs/test_sqs_move_task.py", "test_cancel_with_invalid_source_arn_in_task_handle",
	), func(t *testing.T, e *Env) {
		wantCancelRejected(t, e, inventedTaskHandle(e.MissingQueue().ARN), noSuchMoveSource)
	})

	s.Local("RejectsUnknownQueueOfAnotherAccount", Inferred, func(t *testing.T, e *Env) {
		wantCancelRejected(t, e, inventedTaskHandle(e.OtherAccount(t).MissingQueue().ARN), noSuchMoveSource)
	})

	s.SimulatedTime().Local("RejectsUnknownTask", AWSTest("sqs/op_cancel_unknown_move_task_rejected"), func(t *testing.T, e *Env) {
		dlq, _, handle := startSlowMoveTask(t, e)
		cancelMoveTask(t, e, handle)
		canceled := awaitMoveTask(t, e, dlq, "CANCELLED")

		wantCancelRejected(t, e, inventedTaskHandle(dlq.ARN), noSuchTask)
		WantEqual(t, "the tasks", listMoveTasks(t, e, dlq), []moveTask{canceled})
	})

	s.AlsoOnBinary().Local("RejectsUnknownTaskOfOrdinaryQueue", LocalStackRecording(
		"sqs/test_sqs_move_task.py", "test_cancel_with_invalid_task_id_in_task_handle",
	), func(t *testing.T, e *Env) {
		wantCancelRejected(t, e, inventedTaskHandle(e.CreateQueue(t, nil).ARN), noSuchTask)
	})

	s.Portable("RejectsCompletedTask", Inferred, func(t *testing.T, e *Env) {
		dlq, _ := createDeadLetterQueue(t, e, "b")
		handle := startMoveTask(t, e, sqs.StartMessageMoveTaskInput{SourceArn: &dlq.ARN})
		awaitMoveTask(t, e, dlq, "COMPLETED")

		wantCancelRejected(t, e, &handle, moveTaskEnded)
	})
}
