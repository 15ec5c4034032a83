package sqs_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

func TestListMessageMoveTasks(t *testing.T) {
	const action = "ListMessageMoveTasks"
	s := SQS(t, action)
	timed := s.SimulatedTime()
	xmlResult := func(entry string) string {
		return "<ListMessageMoveTasksResult><ListMessageMoveTasksResultEntry>" + entry + "</ListMessageMoveTasksResultEntry></ListMessageMoveTasksResult>"
	}

	s.Local("OmitsEmptyList", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		_, err := e.SQS.ListMessageMoveTasks(t.Context(), &sqs.ListMessageMoveTasksInput{SourceArn: &queue.ARN})

		e.WantSuccess(t, err)
		wantExactResponse(t, e, action, "{}", "<ListMessageMoveTasksResult/>")
	})

	timed.BugReport(BugMoveTasks).Local("ShowsProgressAndHandleWhileRunning", Inferred, func(t *testing.T, e *Env) {
		dlq, _ := createDeadLetterQueue(t, e, "1", "2", "3", "4")
		destination := e.CreateQueue(t, nil)
		handle := startMoveTask(t, e, sqs.StartMessageMoveTaskInput{SourceArn: &dlq.ARN, DestinationArn: &destination.ARN, MaxNumberOfMessagesPerSecond: onePerSecond})
		want := moveTask{
			TaskHandle:                        &handle,
			Status:                            new("RUNNING"),
			StartedTimestamp:                  time.Now().UnixMilli(),
			SourceArn:                         &dlq.ARN,
			DestinationArn:                    &destination.ARN,
			MaxNumberOfMessagesPerSecond:      onePerSecond,
			ApproximateNumberOfMessagesMoved:  1,
			ApproximateNumberOfMessagesToMove: new(int64(4)),
		}
		WantEqual(t, "TaskHandle", listMoveTasks(t, e, dlq)[0].TaskHandle, &handle)

		time.Sleep(500 * time.Millisecond)
		WantEqual(t, "the tasks", listMoveTasks(t, e, dlq), []moveTask{want})

		want.TaskHandle, want.Status, want.ApproximateNumberOfMessagesMoved = nil, new("COMPLETED"), 4
		WantEqual(t, "the completed task", awaitMoveTask(t, e, dlq, "COMPLETED"), want)
	})

	timed.Local("EncodesRunningTask", Inferred, func(t *testing.T, e *Env) {
		dlq, source := createDeadLetterQueue(t, e, "1", "2", "3")
		handle := startMoveTask(t, e, sqs.StartMessageMoveTaskInput{SourceArn: &dlq.ARN, DestinationArn: &source.ARN, MaxNumberOfMessagesPerSecond: onePerSecond})
		time.Sleep(1500 * time.Millisecond)

		listMoveTasks(t, e, dlq)

		wantJSON := `{"Results":[{"TaskHandle":"` + handle + `","Status":"RUNNING",` +
			`"SourceArn":"` + dlq.ARN + `","DestinationArn":"` + source.ARN + `","MaxNumberOfMessagesPerSecond":1,` +
			`"ApproximateNumberOfMessagesMoved":2,"ApproximateNumberOfMessagesToMove":3,"StartedTimestamp":946684800000}]}`
		wantXML := "<TaskHandle>" + handle + "</TaskHandle><Status>RUNNING</Status>" +
			"<SourceArn>" + dlq.ARN + "</SourceArn><DestinationArn>" + source.ARN + "</DestinationArn>" +
			"<MaxNumberOfMessagesPerSecond>1</MaxNumberOfMessagesPerSecond>" +
			"<ApproximateNumberOfMessagesMoved>2</ApproximateNumberOfMessagesMoved>" +
			"<ApproximateNumberOfMessagesToMove>3</ApproximateNumberOfMessagesToMove>" +
			"<StartedTimestamp>946684800000</StartedTimestamp>"
		wantExactResponse(t, e, action, wantJSON, xmlResult(wantXML))
	})

	timed.Local("EncodesCompletedTask", SQSReference(action).And(LocalStackRecording(
		"sqs/test_sqs_move_task.py", "test_move_task_workflow_with_default_destination",
	)), func(t *testing.T, e *Env) {
		dlq, _ := createDeadLetterQueue(t, e, "1", "2")
		wantMoved(t, e, dlq, 2, sqs.StartMessageMoveTaskInput{})

		listMoveTasks(t, e, dlq)

		wantJSON := `{"Results":[{"Status":"COMPLETED","SourceArn":"` + dlq.ARN + `",` +
			`"ApproximateNumberOfMessagesMoved":2,"ApproximateNumberOfMessagesToMove":2,"StartedTimestamp":946684800000}]}`
		wantXML := "<Status>COMPLETED</Status><SourceArn>" + dlq.ARN + "</SourceArn>" +
			"<ApproximateNumberOfMessagesMoved>2</ApproximateNumberOfMessagesMoved>" +
			"<ApproximateNumberOfMessagesToMove>2</ApproximateNumberOfMessagesToMove>" +
			"<StartedTimestamp>946684800000</StartedTimestamp>"
		wantExactResponse(t, e, action, wantJSON, xmlResult(wantXML))
	})

	timed.Local("ReturnsNewestTaskOrUpToTen", SQSReference(action), func(t *testing.T, e *Env) {
		dlq, _ := createDeadLetterQueue(t, e)
		var newestFirst []int64
		for range 12 {
			newestFirst = slices.Insert(newestFirst, 0, time.Now().UnixMilli())
			wantMoved(t, e, dlq, 0, sqs.StartMessageMoveTaskInput{})
			time.Sleep(time.Second)
		}

		tasks := listMoveTasks(t, e, dlq)
		var started []int64
		for _, task := range tasks {
			started = append(started, task.StartedTimestamp)
		}
		WantEqual(t, "the start times", started, newestFirst[:10])

		out, err := e.SQS.ListMessageMoveTasks(t.Context(), &sqs.ListMessageMoveTasksInput{SourceArn: &dlq.ARN})
		e.WantSuccess(t, err)
		WantEqual(t, "the tasks without MaxResults", out.Results, tasks[:1])
	})
}

func TestListMessageMoveTasksValidation(t *testing.T) {
	s := SQS(t, "ListMessageMoveTasks")

	for _, tt := range []struct {
		name     string
		evidence Evidence
		source   *string
		want     Error
	}{
		{name: "RequiresSource", evidence: Inferred, want: sourceARNRequired},
		{name: "RejectsMalformedSource", evidence: Inferred, source: new("nonsense"), want: malformedMoveARN("SourceArn")},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			e.CreateQueue(t, nil)
			before := e.Snapshot(t)

			_, err := e.SQS.ListMessageMoveTasks(t.Context(), &sqs.ListMessageMoveTasksInput{SourceArn: tt.source})

			e.WantError(t, err, tt.want)
			e.WantUnchanged(t, before)
		})
	}

	s.AlsoOnBinary().Portable("RejectsUnknownSource", Inferred, func(t *testing.T, e *Env) {
		e.CreateQueue(t, nil)
		before := e.Snapshot(t)

		_, err := e.SQS.ListMessageMoveTasks(t.Context(), &sqs.ListMessageMoveTasksInput{SourceArn: new(e.MissingQueue().ARN)})

		e.WantError(t, err, noSuchMoveSource)
		if _, ok := errors.AsType[*types.ResourceNotFoundException](err); !ok {
			t.Errorf("ListMessageMoveTasks returned %v; want the SDK's ResourceNotFoundException", err)
		}
		e.WantUnchanged(t, before)
	})

	for _, tt := range []struct {
		name       string
		maxResults int32
	}{
		{name: "RejectsMaxResultsOfZero", maxResults: 0},
		{name: "RejectsMaxResultsOver10", maxResults: 11},
	} {
		s.Portable(tt.name, AWSTest("sqs/list_message_move_tasks_max_results_out_of_range_rejected"), func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			before := e.Snapshot(t)

			_, err := e.SQS.ListMessageMoveTasks(t.Context(), &sqs.ListMessageMoveTasksInput{SourceArn: &queue.ARN, MaxResults: &tt.maxResults})

			e.WantError(t, err, Error{
				Code: InvalidParameterValue,
				Text: "Value for parameter MaxResults is invalid. Reason: You must enter a number that's between 1 and 10.",
			})
			e.WantUnchanged(t, before)
		})
	}
}
