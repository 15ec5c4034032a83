package compat_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/store/storetest"
	"queues/protocol/sqs"
)

const (
	noSource    = "The resource that you specified for the SourceArn parameter doesn't exist."
	noTarget    = "The resource that you specified for the DestinationArn parameter doesn't exist."
	noResource  = "ResourceNotFoundException"
	noTask      = "Task does not exist."
	textFormat  = "You must use this format to specify the %s: arn:<partition>:<service>:<region>:<account-id>:<resource-id>"
	unknownTask = "10f57157-fb1b-4ac1-8b09-6d8e43fa5a7e"
)

// handleOf builds a task handle without calling the service.
func handleOf(task, source string) string {
	return base64.StdEncoding.EncodeToString([]byte(`{"taskId":"` + task + `","sourceArn":"` + source + `"}`))
}

// tasks lists a source's tasks, at most n.
func (e *env) tasks(source string, n int32) []sqs.ListMessageMoveTasksResultEntry {
	e.t.Helper()
	in := &sqs.ListMessageMoveTasksInput{SourceARN: &source, MaxResults: &n}
	return do[*sqs.ListMessageMoveTasksOutput](e, sqs.ListMessageMoveTasks, in).Results
}

// startMove starts a task and returns its handle.
func (e *env) startMove(in *sqs.StartMessageMoveTaskInput) *string {
	e.t.Helper()
	return do[*sqs.StartMessageMoveTaskOutput](e, sqs.StartMessageMoveTask, in).TaskHandle
}

// move runs the background work of move tasks that is due now.
func (e *env) move() {
	e.t.Helper()
	for {
		res, err := e.store.Move(e.t.Context())
		if err != nil {
			e.t.Fatal(err)
		}
		if !res.More {
			return
		}
	}
}

// deadLetters creates the queues q and p with the dead-letter queue dlq, and dead-letters messages from
// both.
func deadLetters(e *env, messages int) (dlq, q, p *string) {
	dlq = e.create("dlq")
	policy := redrive(arnOf("dlq"), "1")
	q = e.create("q", "VisibilityTimeout", "0", "RedrivePolicy", policy)
	p = e.create("p", "VisibilityTimeout", "0", "RedrivePolicy", policy)
	for _, url := range []*string{q, p} {
		for i := range messages {
			e.send(url, fmt.Sprint((*url)[len(*url)-1:], i))
		}
		e.receive(url)
		e.receive(url)
	}
	return dlq, q, p
}

func TestStartMessageMoveTaskErrors(t *testing.T) {
	t.Parallel()
	type in = sqs.StartMessageMoveTaskInput
	const rate = "Value for parameter MaxNumberOfMessagesPerSecond is invalid. Reason: You must enter a number that's between 1 and 500."
	dlq := new(arnOf("dlq"))
	tests := map[string]struct {
		in   in
		code string
		text string
	}{
		"NoSource":            {in{}, missingMember, "The request must contain the parameter SourceArn."},
		"EmptySource":         {in{SourceARN: new("")}, missingMember, "The request must contain the parameter SourceArn."},
		"SourceURL":           {in{SourceARN: new("http://localhost:9324/000000000000/dlq")}, badValue, fmt.Sprintf(textFormat, "SourceArn")},
		"SourceName":          {in{SourceARN: new("dlq")}, badValue, fmt.Sprintf(textFormat, "SourceArn")},
		"UnknownSource":       {in{SourceARN: new(arnOf("none"))}, noResource, noSource},
		"OtherService":        {in{SourceARN: new("arn:aws:sns:us-east-1:000000000000:dlq")}, noResource, noSource},
		"OtherRegion":         {in{SourceARN: new("arn:aws:sqs:eu-west-1:000000000000:dlq")}, noResource, noSource},
		"OtherAccount":        {in{SourceARN: new("arn:aws:sqs:us-east-1:111111111111:dlq")}, noResource, noSource},
		"NotADeadLetterQueue": {in{SourceARN: new(arnOf("plain"))}, badValue, "Source queue must be configured as a Dead Letter Queue."},
		"TargetName":          {in{SourceARN: dlq, DestinationARN: new("plain")}, badValue, fmt.Sprintf(textFormat, "DestinationArn")},
		"EmptyTarget":         {in{SourceARN: dlq, DestinationARN: new("")}, badValue, fmt.Sprintf(textFormat, "DestinationArn")},
		"SameQueue":           {in{SourceARN: dlq, DestinationARN: dlq}, badValue, "Source queue arn and destination queue arn cannot be the same."},
		"UnknownTarget":       {in{SourceARN: dlq, DestinationARN: new(arnOf("none"))}, noResource, noTarget},
		"OtherKind":           {in{SourceARN: dlq, DestinationARN: new(arnOf("f.fifo"))}, badValue, "The source queue and destination queue must be of the same queue type."},
		"RateZero":            {in{SourceARN: dlq, MaxNumberOfMessagesPerSecond: new(int32(0))}, badValue, rate},
		"RateNegative":        {in{SourceARN: dlq, MaxNumberOfMessagesPerSecond: new(int32(-1))}, badValue, rate},
		"RateTooHigh":         {in{SourceARN: dlq, MaxNumberOfMessagesPerSecond: new(int32(501))}, badValue, rate},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newStoredEnv(t, engine.Options{})
			url, _, _ := deadLetters(e, 1)
			e.create("plain")
			e.createFIFO("f")

			e.wantError(sqs.StartMessageMoveTask, &test.in, test.code, test.text)
			e.move()
			e.wantCounts(url, counts{Visible: 2})
			if got := e.tasks(*dlq, 10); len(got) != 0 {
				t.Errorf("ListMessageMoveTasks after a rejected start = %+v, want none", got)
			}
		})
	}
}

// Each message goes back to where it came from, as a new one.
func TestMoveTaskReturnsMessagesToTheirSourceQueues(t *testing.T) {
	t.Parallel()
	e := newStoredEnv(t, engine.Options{})
	dlq, q, p := deadLetters(e, 2)
	source := arnOf("dlq")
	e.clock.Advance(time.Hour)

	handle := e.startMove(&sqs.StartMessageMoveTaskInput{SourceARN: &source})
	var content map[string]string
	raw, err := base64.StdEncoding.DecodeString(*handle)
	if err != nil || json.Unmarshal(raw, &content) != nil || len(content) != 2 || len(content["taskId"]) != 36 || content["sourceArn"] != source {
		t.Fatalf("the task handle decodes to %q, want JSON with only a UUID as taskId and the sourceArn %s", raw, source)
	}

	started := storetest.Epoch.Add(time.Hour).UnixMilli()
	want := []sqs.ListMessageMoveTasksResultEntry{{
		TaskHandle:                        handle,
		Status:                            new("RUNNING"),
		SourceARN:                         &source,
		StartedTimestamp:                  &started,
		ApproximateNumberOfMessagesMoved:  new(int64(0)),
		ApproximateNumberOfMessagesToMove: new(int64(4)),
	}}
	if diff := cmp.Diff(want, e.tasks(source, 10)); diff != "" {
		t.Errorf("the task running (-want +got):\n%s", diff)
	}
	e.wantError(sqs.StartMessageMoveTask, &sqs.StartMessageMoveTaskInput{SourceARN: &source}, badValue, "There is already a task running. Only one active task is allowed for a source queue arn at a given time.")

	e.move()
	want[0].TaskHandle = nil
	want[0].Status = new("COMPLETED")
	want[0].ApproximateNumberOfMessagesMoved = new(int64(4))
	if diff := cmp.Diff(want, e.tasks(source, 10)); diff != "" {
		t.Errorf("the task done (-want +got):\n%s", diff)
	}
	e.wantError(sqs.CancelMessageMoveTask, &sqs.CancelMessageMoveTaskInput{TaskHandle: handle}, badValue, "Only active tasks can be cancelled.")
	e.wantCounts(dlq, counts{})
	e.wantCounts(q, counts{Visible: 2})
	e.wantCounts(p, counts{Visible: 2})

	got := e.receiveAs(&sqs.ReceiveMessageInput{QueueURL: q, AttributeNames: []string{"ApproximateReceiveCount", "DeadLetterQueueSourceArn", "SentTimestamp"}})
	if diff := cmp.Diff(pairs("ApproximateReceiveCount", "1", "SentTimestamp", fmt.Sprint(started)), got[0].Attributes); diff != "" || *got[0].Body != "q0" {
		t.Errorf("received %q, want \"q0\"; attributes (-want +got):\n%s", *got[0].Body, diff)
	}
}

// A task with a target and a rate shows both for as long as it is listed, and
// one that is cancelled leaves the rest where it is.
func TestMoveTaskCancelled(t *testing.T) {
	t.Parallel()
	e := newStoredEnv(t, engine.Options{})
	dlq, _, _ := deadLetters(e, 3)
	target := e.create("target")
	source := arnOf("dlq")
	to := arnOf("target")

	handle := e.startMove(&sqs.StartMessageMoveTaskInput{SourceARN: &source, DestinationARN: &to, MaxNumberOfMessagesPerSecond: new(int32(1))})
	e.move()
	running := e.tasks(source, 1)[0]
	moved := *running.ApproximateNumberOfMessagesMoved
	if moved == 6 || *running.Status != "RUNNING" {
		t.Fatalf("at one message per second, the task moved %d at once and is %s; want fewer than 6 and RUNNING", moved, *running.Status)
	}

	// Anyone can construct the handle from its two parts.
	raw, _ := base64.StdEncoding.DecodeString(*handle)
	var parts map[string]string
	if err := json.Unmarshal(raw, &parts); err != nil {
		t.Fatal(err)
	}
	own := handleOf(parts["taskId"], source)
	out := do[*sqs.CancelMessageMoveTaskOutput](e, sqs.CancelMessageMoveTask, &sqs.CancelMessageMoveTaskInput{TaskHandle: &own})
	if *out.ApproximateNumberOfMessagesMoved != moved {
		t.Errorf("CancelMessageMoveTask reports %d moved messages, want %d", *out.ApproximateNumberOfMessagesMoved, moved)
	}

	e.move()
	want := []sqs.ListMessageMoveTasksResultEntry{{
		Status:                            new("CANCELLED"),
		SourceARN:                         &source,
		DestinationARN:                    &to,
		MaxNumberOfMessagesPerSecond:      new(int32(1)),
		ApproximateNumberOfMessagesMoved:  running.ApproximateNumberOfMessagesMoved,
		ApproximateNumberOfMessagesToMove: new(int64(6)),
		StartedTimestamp:                  running.StartedTimestamp,
	}}
	if diff := cmp.Diff(want, e.tasks(source, 10)); diff != "" {
		t.Errorf("the task cancelled (-want +got):\n%s", diff)
	}
	e.wantCounts(target, counts{Visible: moved})
	e.wantCounts(dlq, counts{Visible: 6 - moved})
}

func TestMoveTaskFails(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		target *string
		before func(e *env, dlq *string)
		reason string
		moved  int64
		left   counts
	}{
		"TargetGone": {new(arnOf("target")), func(e *env, _ *string) {
			e.run(sqs.DeleteQueue, &sqs.DeleteQueueInput{QueueURL: new("target")})
		}, "AWS.SimpleQueueService.NonExistentQueue", 0, counts{Visible: 2}},
		"OriginGone": {nil, func(e *env, _ *string) {
			e.run(sqs.DeleteQueue, &sqs.DeleteQueueInput{QueueURL: new("p")})
		}, "AWS.SimpleQueueService.NonExistentQueue", 1, counts{Visible: 1}},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newStoredEnv(t, engine.Options{})
			dlq, _, _ := deadLetters(e, 1)
			e.create("target")
			source := arnOf("dlq")

			e.startMove(&sqs.StartMessageMoveTaskInput{SourceARN: &source, DestinationARN: test.target})
			test.before(e, dlq)
			e.move()

			task := e.tasks(source, 1)[0]
			want := sqs.ListMessageMoveTasksResultEntry{
				Status:                            new("FAILED"),
				FailureReason:                     &test.reason,
				SourceARN:                         &source,
				DestinationARN:                    test.target,
				ApproximateNumberOfMessagesMoved:  &test.moved,
				ApproximateNumberOfMessagesToMove: new(int64(2)),
				StartedTimestamp:                  task.StartedTimestamp,
			}
			if diff := cmp.Diff(want, task); diff != "" {
				t.Errorf("the task (-want +got):\n%s", diff)
			}
			e.wantCounts(dlq, test.left)
		})
	}

	// A message that was sent to the dead-letter queue came from no queue.
	e := newStoredEnv(t, engine.Options{})
	dlq, _, _ := deadLetters(e, 0)
	e.send(dlq, "straight")

	source := arnOf("dlq")
	e.startMove(&sqs.StartMessageMoveTaskInput{SourceARN: &source})
	e.move()

	task := e.tasks(source, 1)[0]
	want := []*string{new("FAILED"), new("CouldNotDetermineMessageSource")}
	if diff := cmp.Diff(want, []*string{task.Status, task.FailureReason}); diff != "" {
		t.Errorf("the task's status and failure reason (-want +got):\n%s", diff)
	}
	e.wantCounts(dlq, counts{Visible: 1})
}

func TestCancelMessageMoveTaskErrors(t *testing.T) {
	t.Parallel()
	const invalid = "Value for parameter TaskHandle is invalid."
	encoded := func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }
	e := newStoredEnv(t, engine.Options{})
	deadLetters(e, 0)
	e.create("plain")

	for name, test := range map[string]struct {
		handle string
		code   string
		text   string
	}{
		"NotBase64":    {"foobared!", badValue, invalid},
		"NotJSON":      {"foobared", badValue, invalid},
		"Array":        {encoded(`["a","b"]`), badValue, invalid},
		"Null":         {encoded(`null`), badValue, invalid},
		"NoTask":       {encoded(`{"sourceArn":"` + ownARN + `"}`), badValue, invalid},
		"NoSource":     {encoded(`{"taskId":"` + unknownTask + `"}`), badValue, invalid},
		"NumberTask":   {encoded(`{"taskId":1,"sourceArn":"` + ownARN + `"}`), badValue, invalid},
		"ThreeMembers": {encoded(`{"taskId":"` + unknownTask + `","sourceArn":"` + ownARN + `","x":1}`), badValue, invalid},
		"TooLong":      {encoded(`{"taskId":"` + strings.Repeat("x", 2000) + `","sourceArn":"` + ownARN + `"}`), badValue, invalid},
		"UnknownQueue": {handleOf(unknownTask, arnOf("none")), noResource, noSource},
		"OtherAccount": {handleOf(unknownTask, "arn:aws:sqs:us-east-1:111111111111:dlq"), noResource, noSource},
		"OtherRegion":  {handleOf(unknownTask, "arn:aws:sqs:eu-west-1:000000000000:dlq"), noResource, noSource},
		"NotAnARN":     {handleOf(unknownTask, "dlq"), noResource, noSource},
		"UnknownTask":  {handleOf(unknownTask, arnOf("dlq")), noResource, noTask},
		"NoUUID":       {handleOf("task", arnOf("dlq")), noResource, noTask},
		"CapitalUUID":  {handleOf(strings.ToUpper(unknownTask), arnOf("dlq")), noResource, noTask},
		"NoDeadLetter": {handleOf(unknownTask, arnOf("plain")), noResource, noTask},
	} {
		t.Run(name, func(t *testing.T) {
			e := *e
			e.t = t
			e.wantError(sqs.CancelMessageMoveTask, &sqs.CancelMessageMoveTaskInput{TaskHandle: &test.handle}, test.code, test.text)
		})
	}

	for _, handle := range []*string{nil, new("")} {
		e.wantError(sqs.CancelMessageMoveTask, &sqs.CancelMessageMoveTaskInput{TaskHandle: handle}, missingMember, "The request must contain the parameter TaskHandle.")
	}
}

func TestListMessageMoveTasks(t *testing.T) {
	t.Parallel()
	type in = sqs.ListMessageMoveTasksInput
	e := newStoredEnv(t, engine.Options{})
	deadLetters(e, 0)
	source := arnOf("dlq")
	if got := e.tasks(source, 10); got != nil {
		t.Errorf("ListMessageMoveTasks before the first task = %+v, want nil", got)
	}

	for range 12 {
		e.clock.Advance(time.Second)
		e.startMove(&sqs.StartMessageMoveTaskInput{SourceARN: &source})
		e.move()
	}

	got := e.tasks(source, 10)
	if len(got) != 10 {
		t.Fatalf("%d tasks are listed, want 10", len(got))
	}
	for i, task := range got {
		if want := storetest.Epoch.Add(time.Duration(12-i) * time.Second).UnixMilli(); *task.StartedTimestamp != want || *task.Status != "COMPLETED" {
			t.Errorf("task %d is %s and started at %d, want COMPLETED and %d", i, *task.Status, *task.StartedTimestamp, want)
		}
	}

	newest := do[*sqs.ListMessageMoveTasksOutput](e, sqs.ListMessageMoveTasks, &in{SourceARN: &source}).Results
	if diff := cmp.Diff(got[:1], newest); diff != "" {
		t.Errorf("ListMessageMoveTasks without MaxResults (-want +got):\n%s", diff)
	}

	for _, n := range []int32{0, -1, 11} {
		e.wantError(sqs.ListMessageMoveTasks, &in{SourceARN: &source, MaxResults: &n}, badValue, "Value for parameter MaxResults is invalid. Reason: You must enter a number that's between 1 and 10.")
	}
	e.wantError(sqs.ListMessageMoveTasks, &in{}, missingMember, "The request must contain the parameter SourceArn.")
	e.wantError(sqs.ListMessageMoveTasks, &in{SourceARN: new("dlq")}, badValue, fmt.Sprintf(textFormat, "SourceArn"))
	e.wantError(sqs.ListMessageMoveTasks, &in{SourceARN: new(arnOf("none"))}, noResource, noSource)

	e.create("plain")
	if got := e.tasks(arnOf("plain"), 10); got != nil {
		t.Errorf("ListMessageMoveTasks of another queue = %+v, want nil", got)
	}
}

// With separated accounts, another account's queue appears not to exist.
func TestMoveTasksOfOtherAccounts(t *testing.T) {
	t.Parallel()
	for name, separate := range map[string]bool{"Open": false, "Separate": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newStoredEnv(t, separateAccountOptions(separate))
			deadLetters(e, 0)
			e.caller.Account = "111111111111"
			source := arnOf("dlq")
			if separate {
				e.wantError(sqs.StartMessageMoveTask, &sqs.StartMessageMoveTaskInput{SourceARN: &source}, noResource, noSource)
				return
			}
			e.startMove(&sqs.StartMessageMoveTaskInput{SourceARN: &source})
		})
	}
}
