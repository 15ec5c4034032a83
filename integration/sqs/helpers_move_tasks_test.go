package sqs_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

type moveTask = types.ListMessageMoveTasksResultEntry

// onePerSecond is a rate that keeps a task running for as many seconds as it has messages.
var onePerSecond = new(int32(1))

var (
	sourceARNRequired = Error{Code: MissingParameter, InferredText: "The request must contain the parameter SourceArn."}
	noSuchMoveSource  = Error{Code: ResourceNotFoundException, Text: "The resource that you specified for the SourceArn parameter doesn't exist."}
	moveTaskRunning   = Error{Code: InvalidParameterValue, Text: "There is already a task running. Only one active task is allowed for a source queue arn at a given time."}
)

func malformedMoveARN(parameter string) Error {
	const format = "You must use this format to specify the %s: arn:<partition>:<service>:<region>:<account-id>:<resource-id>"
	return Error{Code: InvalidParameterValue, InferredText: fmt.Sprintf(format, parameter)}
}

// createDeadLetterQueue creates a standard dead-letter queue with up to ten messages that failed in its source
// queue. It waits until a move task would find the source and the messages.
func createDeadLetterQueue(t *testing.T, e *Env, bodies ...string) (dlq, source Queue) {
	t.Helper()
	dlq = e.CreateQueue(t, hideForAnHour)
	source = deadLetterInto(t, e, dlq, bodies...)

	if e.Remote() {
		wantSources(t, e, dlq, source)
		e.WantCounts(t, dlq, Counts{Visible: len(bodies)})
	}
	return dlq, source
}

// startMoveTask starts a task and returns its handle. A remote run retries, because AWS takes a while to
// recognize a new dead-letter queue.
func startMoveTask(t *testing.T, e *Env, in sqs.StartMessageMoveTaskInput) (handle string) {
	t.Helper()
	e.WantSettled(t, func() error {
		out, err := e.SQS.StartMessageMoveTask(t.Context(), &in)
		if err == nil {
			handle = aws.ToString(out.TaskHandle)
		}
		return err
	})

	WantMatch(t, "TaskHandle", handle, ".+")
	return handle
}

// listMoveTasks returns the ten newest tasks of a queue.
func listMoveTasks(t *testing.T, e *Env, dlq Queue) []moveTask {
	t.Helper()
	out, err := e.SQS.ListMessageMoveTasks(t.Context(), &sqs.ListMessageMoveTasksInput{SourceArn: &dlq.ARN, MaxResults: new(int32(10))})
	e.WantSuccess(t, err)
	return out.Results
}

// awaitMoveTask waits until a queue's newest task has a status, and returns the task.
func awaitMoveTask(t *testing.T, e *Env, dlq Queue, status string) (newest moveTask) {
	t.Helper()
	e.WantEventually(t, func() error {
		if tasks := listMoveTasks(t, e, dlq); len(tasks) > 0 {
			newest = tasks[0]
		}

		err := Diff("the status of the newest task", aws.ToString(newest.Status), status)
		if err != nil && e.SimulatedTime() {
			time.Sleep(100 * time.Millisecond) // long tasks would cost thousands of calls
		}
		return err
	})
	return newest
}

// wantMoveTask waits for the status in want, and compares the whole task. It fills in SourceArn, and accepts any
// StartedTimestamp but zero.
func wantMoveTask(t *testing.T, e *Env, dlq Queue, want moveTask) {
	t.Helper()

	// On AWS, the counts lag behind the status.
	e.WantSettled(t, func() error {
		got := awaitMoveTask(t, e, dlq, *want.Status)
		want.SourceArn, want.StartedTimestamp = &dlq.ARN, max(got.StartedTimestamp, 1)
		return Diff("the newest task", got, want)
	})
}

// wantMoved runs a task, which must complete after moving n messages, and leave its queue empty.
func wantMoved(t *testing.T, e *Env, dlq Queue, n int64, in sqs.StartMessageMoveTaskInput) {
	t.Helper()
	in.SourceArn = &dlq.ARN
	startMoveTask(t, e, in)

	WantEqual(t, "DestinationArn", awaitMoveTask(t, e, dlq, "COMPLETED").DestinationArn, in.DestinationArn)
	e.WantCounts(t, dlq, Counts{})
	if e.Remote() {
		return // the task's counts are approximate on AWS
	}

	wantMoveTask(t, e, dlq, moveTask{
		Status:                            new("COMPLETED"),
		DestinationArn:                    in.DestinationArn,
		MaxNumberOfMessagesPerSecond:      in.MaxNumberOfMessagesPerSecond,
		ApproximateNumberOfMessagesMoved:  n,
		ApproximateNumberOfMessagesToMove: &n,
	})
}

// cancelMoveTask cancels a running task, and returns the number of messages that it has moved so far.
func cancelMoveTask(t *testing.T, e *Env, handle string) int64 {
	t.Helper()
	out, err := e.SQS.CancelMessageMoveTask(t.Context(), &sqs.CancelMessageMoveTaskInput{TaskHandle: &handle})
	e.WantSuccess(t, err)
	return out.ApproximateNumberOfMessagesMoved
}

// startSlowMoveTask starts a task that takes 40 seconds to move 40 messages.
func startSlowMoveTask(t *testing.T, e *Env) (dlq, destination Queue, handle string) {
	t.Helper()
	dlq, destination = createDeadLetterQueue(t, e)
	sendInBatches(t, e, dlq, series("m", 40)...)
	e.WantCounts(t, dlq, Counts{Visible: 40})

	handle = startMoveTask(t, e, sqs.StartMessageMoveTaskInput{SourceArn: &dlq.ARN, DestinationArn: &destination.ARN, MaxNumberOfMessagesPerSecond: onePerSecond})
	awaitMoveTask(t, e, dlq, "RUNNING")
	return dlq, destination, handle
}
