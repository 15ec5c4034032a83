package integration

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
)

func TestConformanceMoveTasks(t *testing.T) {
	const start = "StartMessageMoveTask"
	runConformance(t, []conformanceCase{
		{action: start, name: "BackToEachSource", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			a := e.deadLettered(t, dlq, "a1", "a2")
			b := e.deadLettered(t, dlq, "b1", "b2")
			source := e.arn(t, dlq)
			e.move(t, args{"SourceArn": source})
			wantTask(t, e.awaitTask(t, source), task{Status: "COMPLETED", ApproximateNumberOfMessagesMoved: new(4), ApproximateNumberOfMessagesToMove: new(4)})
			e.wantCounts(t, dlq, counts{Visible: "0", InFlight: "0", Delayed: "0"})
			wantReceived(t, e.pull(t, a, allAttributes), "a1 a2")
			wantReceived(t, e.pull(t, b, allAttributes), "b1 b2")
		}},
		{action: start, name: "ToTheDestination", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			target := e.create(t, nil)
			e.deadLettered(t, dlq, "1", "2")
			e.send(t, dlq, "straight")
			source := e.arn(t, dlq)
			to := e.arn(t, target)
			e.move(t, args{"SourceArn": source, "DestinationArn": to, "MaxNumberOfMessagesPerSecond": 500})
			wantTask(t, e.awaitTask(t, source), task{Status: "COMPLETED", DestinationArn: to, MaxNumberOfMessagesPerSecond: 500, ApproximateNumberOfMessagesMoved: new(3), ApproximateNumberOfMessagesToMove: new(3)})
			wantReceived(t, e.pull(t, target, allAttributes), "1 2 straight")
		}},
		{action: start, name: "MovedMessagesAreNew", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			url := e.create(t, attrs{"VisibilityTimeout": "0", "MessageRetentionPeriod": "3600", "RedrivePolicy": redriveTo(e.arn(t, dlq), 1)})
			e.send(t, url, "b")
			was := e.pullOne(t, url, allAttributes)
			e.pull(t, url, allAttributes)
			time.Sleep(time.Hour)
			began := time.Now()
			e.move(t, args{"SourceArn": e.arn(t, dlq)})
			e.awaitTask(t, e.arn(t, dlq))
			m := e.pullOne(t, url, allAttributes)
			if m.MessageId == was.MessageId || m.Attributes["SentTimestamp"] < fmt.Sprint(began.UnixMilli()) || m.Attributes["ApproximateReceiveCount"] != "1" {
				t.Errorf("it was %v and came back as %v", was, m)
			}
			wantNames(t, m.Attributes, "ApproximateFirstReceiveTimestamp", "ApproximateReceiveCount", "SenderId", "SentTimestamp")
		}},
		{action: start, name: "FullRetentionAgain", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			target := e.create(t, attrs{"MessageRetentionPeriod": "3600"})
			e.deadLettered(t, dlq, "b")
			time.Sleep(2 * time.Hour)
			e.move(t, args{"SourceArn": e.arn(t, dlq), "DestinationArn": e.arn(t, target)})
			e.awaitTask(t, e.arn(t, dlq))
			time.Sleep(59 * time.Minute)
			e.wantCounts(t, target, counts{Visible: "1", InFlight: "0", Delayed: "0"})
			time.Sleep(time.Minute)
			e.wantCounts(t, target, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		}},
		{action: start, name: "OldestFirst", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			url := e.deadLettered(t, dlq, "1", "2", "3", "4", "5")
			e.move(t, args{"SourceArn": e.arn(t, dlq), "MaxNumberOfMessagesPerSecond": 1})
			time.Sleep(1500 * time.Millisecond)
			e.send(t, url, "new")
			e.awaitTask(t, e.arn(t, dlq))
			got := bodiesOf(e.pull(t, url, allAttributes))
			if got != "1 2 new 3 4 5" && got != "1 new 2 3 4 5" {
				t.Errorf("received [%s]", got)
			}
		}},
		{action: start, name: "HiddenMessagesAreMovedOnceVisible", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			target := e.create(t, nil)
			e.deadLettered(t, dlq, "held", "visible")
			e.send(t, dlq, "delayed", delayed(20))
			e.pull(t, dlq, receiveArgs(1, 10))
			e.move(t, args{"SourceArn": e.arn(t, dlq), "DestinationArn": e.arn(t, target)})
			got := e.awaitTask(t, e.arn(t, dlq))
			if got.Status != "COMPLETED" || *got.ApproximateNumberOfMessagesToMove != 3 || *got.ApproximateNumberOfMessagesMoved != 3 {
				t.Errorf("the task is %+v", got)
			}
			wantReceived(t, e.pull(t, target, allAttributes), "visible held delayed")
			e.wantCounts(t, dlq, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		}},
		{action: start, name: "TheRateIsKept", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			e.deadLettered(t, dlq, "1", "2", "3", "4")
			began := time.Now()
			e.move(t, args{"SourceArn": e.arn(t, dlq), "MaxNumberOfMessagesPerSecond": 1})
			got := e.awaitTask(t, e.arn(t, dlq))
			if took := time.Since(began); took < 3*time.Second || took > 5*time.Second {
				t.Errorf("four messages at one a second took %v", took)
			}
			wantTask(t, got, task{Status: "COMPLETED", MaxNumberOfMessagesPerSecond: 1, ApproximateNumberOfMessagesMoved: new(4), ApproximateNumberOfMessagesToMove: new(4)})
			e.wantCounts(t, dlq, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		}},
		{action: start, name: "WithoutASourceItFails", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			e.deadLettered(t, dlq)
			e.send(t, dlq, "straight")
			e.move(t, args{"SourceArn": e.arn(t, dlq)})
			if got := e.awaitTask(t, e.arn(t, dlq)); got.Status != "FAILED" || got.FailureReason != "CouldNotDetermineMessageSource" || got.TaskHandle != "" {
				t.Errorf("the task is %+v", got)
			}
			wantReceived(t, e.pull(t, dlq, allAttributes), "straight")
		}},
		{action: start, name: "ADeletedDestinationFailsIt", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			target := e.create(t, nil)
			e.deadLettered(t, dlq, "1", "2", "3", "4")
			source := e.arn(t, dlq)
			to := e.arn(t, target)
			e.move(t, args{"SourceArn": source, "DestinationArn": to, "MaxNumberOfMessagesPerSecond": 1})
			time.Sleep(1500 * time.Millisecond)
			began := time.Now()
			e.deleteQueue(t, target)
			got := e.awaitTask(t, source)
			if d := time.Since(began); d > 30*time.Second {
				t.Errorf("it failed after %v", d)
			}
			moved := *got.ApproximateNumberOfMessagesMoved
			wantTask(t, got, task{Status: "FAILED", FailureReason: "AWS.SimpleQueueService.NonExistentQueue", DestinationArn: to, MaxNumberOfMessagesPerSecond: 1, ApproximateNumberOfMessagesMoved: &moved, ApproximateNumberOfMessagesToMove: new(4)})
			if n := len(e.pull(t, dlq, allAttributes)); n != 4-moved || n == 0 {
				t.Errorf("%d are left after %d moved", n, moved)
			}
		}},
		{action: start, name: "FIFOQueuesKeepTheirOrder", run: func(t *testing.T, e *env) {
			url, dlq := e.fifoDeadLetters(t, 1)
			e.put(t, url, "g-1", "g-2", "g-3")
			e.pull(t, url, allAttributes)
			e.pull(t, url, allAttributes)
			e.move(t, args{"SourceArn": e.arn(t, dlq)})
			if got := e.awaitTask(t, e.arn(t, dlq)); got.Status != "COMPLETED" {
				t.Errorf("the task is %+v", got)
			}
			got := e.pull(t, url, allAttributes)
			wantReceived(t, got, "g-1 g-2 g-3")
			if got[0].Attributes["MessageGroupId"] != "g" {
				t.Errorf("it came with %v", got[0].Attributes)
			}
		}},
		{action: start, name: "FIFOGroupsAcrossARate", run: func(t *testing.T, e *env) {
			url, dlq := e.fifoDeadLetters(t, 1)
			e.put(t, url, "g-1", "h-1", "g-2", "h-2")
			for range 6 {
				e.pull(t, url, allAttributes)
			}
			e.setAttributes(t, url, attrs{"RedrivePolicy": redriveTo(e.arn(t, dlq), 100), "VisibilityTimeout": "60"})
			e.move(t, args{"SourceArn": e.arn(t, dlq), "MaxNumberOfMessagesPerSecond": 1})
			var got []string
			for len(got) < 4 {
				ms := e.pull(t, url, args{"WaitTimeSeconds": 20})
				if len(ms) == 0 {
					t.Fatalf("received %v and then nothing", got)
				}
				got = append(got, ms[0].Body)
				e.remove(t, url, ms[0].ReceiptHandle).wantOK(t)
			}
			if slices.Index(got, "g-1") > slices.Index(got, "g-2") || slices.Index(got, "h-1") > slices.Index(got, "h-2") {
				t.Errorf("received %v", got)
			}
		}},
		{action: start, name: "ALockedGroupTakesWhatIsMoved", run: func(t *testing.T, e *env) {
			url, dlq := e.fifoDeadLetters(t, 1)
			e.put(t, url, "g-1")
			e.pull(t, url, allAttributes)
			e.pull(t, url, allAttributes)
			e.put(t, url, "g-2")
			held := e.pullOne(t, url, receiveArgs(1, 3600))
			e.move(t, args{"SourceArn": e.arn(t, dlq)})
			if got := e.awaitTask(t, e.arn(t, dlq)); got.Status != "COMPLETED" {
				t.Errorf("the task is %+v", got)
			}
			wantReceived(t, e.pull(t, url, allAttributes), "")
			e.remove(t, url, held.ReceiptHandle).wantOK(t)
			wantReceived(t, e.pull(t, url, allAttributes), "g-1")
		}},
		{action: start, name: "OneTaskForEachSource", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			other := e.create(t, nil)
			e.deadLettered(t, dlq, "1", "2", "3", "4")
			e.deadLettered(t, other, "1")
			source := args{"SourceArn": e.arn(t, dlq), "MaxNumberOfMessagesPerSecond": 1}
			e.move(t, source)
			e.call(t, start, source).wantExactly(t, 400, "InvalidParameterValue", "There is already a task running. Only one active task is allowed for a source queue arn at a given time.")
			e.move(t, args{"SourceArn": e.arn(t, other)})
			e.awaitTask(t, e.arn(t, dlq))
			e.move(t, source)
		}},
		{action: start, name: "TheHandleHoldsTwoMembers", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			e.deadLettered(t, dlq, "1")
			handle := e.move(t, args{"SourceArn": e.arn(t, dlq)})
			raw, err := base64.StdEncoding.DecodeString(handle)
			var parts map[string]string
			if err != nil || json.Unmarshal(raw, &parts) != nil || len(parts) != 2 || parts["sourceArn"] != e.arn(t, dlq) || len(parts["taskId"]) != 36 {
				t.Errorf("the handle holds %q, %v", raw, err)
			}
		}},
		{action: "ListMessageMoveTasks", name: "ARunningTask", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			target := e.create(t, nil)
			e.deadLettered(t, dlq, "1", "2", "3", "4")
			source := e.arn(t, dlq)
			to := e.arn(t, target)
			began := time.Now().UnixMilli()
			handle := e.move(t, args{"SourceArn": source, "DestinationArn": to, "MaxNumberOfMessagesPerSecond": 1})
			time.Sleep(500 * time.Millisecond)
			wantTask(t, e.tasks(t, args{"SourceArn": source})[0], task{
				TaskHandle: handle, Status: "RUNNING", SourceArn: source, DestinationArn: to, MaxNumberOfMessagesPerSecond: 1,
				ApproximateNumberOfMessagesMoved: new(1), ApproximateNumberOfMessagesToMove: new(4), StartedTimestamp: began,
			})
		}},
		{action: "CancelMessageMoveTask", name: "TheRestStays", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			url := e.deadLettered(t, dlq, "1", "2", "3", "4", "5", "6", "7", "8", "9", "10")
			source := e.arn(t, dlq)
			handle := e.move(t, args{"SourceArn": source, "DestinationArn": e.arn(t, url), "MaxNumberOfMessagesPerSecond": 1})
			time.Sleep(2500 * time.Millisecond)
			r := e.call(t, "CancelMessageMoveTask", args{"TaskHandle": handle}).wantOK(t)
			want := `{"ApproximateNumberOfMessagesMoved":3}`
			if !e.wire.query && r.Body != want {
				t.Errorf("the answer is %s, want %s", r.Body, want)
			}
			got := e.awaitTask(t, source)
			moved := *got.ApproximateNumberOfMessagesMoved
			wantTask(t, got, task{Status: "CANCELLED", DestinationArn: e.arn(t, url), MaxNumberOfMessagesPerSecond: 1, ApproximateNumberOfMessagesMoved: &moved, ApproximateNumberOfMessagesToMove: new(10)})
			e.wantCounts(t, url, counts{Visible: fmt.Sprint(moved), InFlight: "0", Delayed: "0"})
			e.wantCounts(t, dlq, counts{Visible: fmt.Sprint(10 - moved), InFlight: "0", Delayed: "0"})
			if n := len(e.pull(t, dlq, allAttributes)); n != 10-moved || moved < 3 || moved > 8 {
				t.Errorf("%d can be received after %d moved", n, moved)
			}
			e.call(t, "CancelMessageMoveTask", args{"TaskHandle": handle}).wantExactly(t, 400, "InvalidParameterValue", "Only active tasks can be cancelled.")
		}},
	})
}

// Each message goes back to where it came from, as a new message.
func TestMoveTaskBackToTheSources(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		dlq := e.create(t, nil)
		a := e.deadLettered(t, dlq, "a1", "a2")
		b := e.deadLettered(t, dlq, "b1", "b2")
		source := e.arn(t, dlq)
		if tasks := e.moveTasks(t, source); len(tasks) != 0 {
			t.Errorf("tasks before any: %v", tasks)
		}
		handle := e.startMove(t, &sqs.StartMessageMoveTaskInput{SourceArn: &source})
		var parts map[string]string
		if raw, err := base64.StdEncoding.DecodeString(handle); err != nil || json.Unmarshal(raw, &parts) != nil || len(parts) != 2 || parts["sourceArn"] != source {
			t.Errorf("the handle holds %q", raw)
		}
		task := e.awaitTaskWithSDK(t, source)
		if *task.Status != "COMPLETED" || task.ApproximateNumberOfMessagesMoved != 4 || aws.ToInt64(task.ApproximateNumberOfMessagesToMove) != 4 ||
			task.TaskHandle != nil || task.DestinationArn != nil || task.MaxNumberOfMessagesPerSecond != nil || task.FailureReason != nil || *task.SourceArn != source {
			t.Errorf("the task is %+v", task)
		}
		e.wantCounts(t, dlq, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		for url, want := range map[string]string{a: "a1 a2", b: "b1 b2"} {
			got := e.receive(t, url)
			wantList(t, bodies(got), want)
			for _, m := range got {
				if _, ok := m.Attributes["DeadLetterQueueSourceArn"]; ok || receiveCount(m) != "1" {
					t.Errorf("%s came back with %v", *m.Body, m.Attributes)
				}
			}
		}
	})
}

// The errors of move tasks, as the SDK knows them.
func TestMoveTaskErrors(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		source := e.arn(t, e.create(t, nil))
		_, err := e.sqs.ListMessageMoveTasks(t.Context(), &sqs.ListMessageMoveTasksInput{SourceArn: aws.String(source + "-none")})
		if _, ok := errors.AsType[*types.ResourceNotFoundException](err); !ok {
			t.Errorf("an unknown source: %v", err)
		}
		if r := e.call(t, "StartMessageMoveTask", args{"SourceArn": source + "-none"}); r.Status != 404 || r.Code != "ResourceNotFoundException" {
			t.Errorf("an unknown source: %d %s", r.Status, r.Code)
		}
		e.call(t, "StartMessageMoveTask", args{"SourceArn": source}).wantCode(t, "InvalidParameterValue").wantText(t, "Source queue must be configured as a Dead Letter Queue.")
		e.call(t, "CancelMessageMoveTask", args{"TaskHandle": "foobared"}).wantCode(t, "InvalidParameterValue").wantText(t, "Value for parameter TaskHandle is invalid.")
		for text, arn := range map[string]string{"Task does not exist.": source, "SourceArn": source + "-none"} {
			handle := base64.StdEncoding.EncodeToString([]byte(`{"taskId":"10f57157-fb1b-4ac1-8b09-6d8e43fa5a7e","sourceArn":"` + arn + `"}`))
			if r := e.call(t, "CancelMessageMoveTask", args{"TaskHandle": handle}).wantText(t, text); r.Status != 404 || r.Code != "ResourceNotFoundException" {
				t.Errorf("%s: %d %s", text, r.Status, r.Code)
			}
		}
	})
}

// A task takes nothing from behind a message that a consumer of the dead-letter
// queue holds, so that a group is in order wherever its messages go.
func TestMoveTaskKeepsGroupsInOrder(t *testing.T) {
	forEachInBubble(t, func(t *testing.T, e *env) {
		dlq := e.createFIFO(t, nil)
		target := e.createFIFO(t, nil)
		source := e.arn(t, dlq)
		destination := e.arn(t, target)
		e.createFIFO(t, attrs{"RedrivePolicy": redriveTo(source, 1)})
		e.put(t, dlq, "a-1", "a-2", "b-1", "b-2")
		move := func(want int64, rate int32) {
			t.Helper()
			in := &sqs.StartMessageMoveTaskInput{SourceArn: &source, DestinationArn: &destination}
			if rate > 0 {
				in.MaxNumberOfMessagesPerSecond = &rate
			}
			e.startMove(t, in)
			if task := e.awaitTaskWithSDK(t, source); *task.Status != "COMPLETED" || task.ApproximateNumberOfMessagesMoved != want {
				t.Errorf("the task is %s and has moved %d, want %d", *task.Status, task.ApproximateNumberOfMessagesMoved, want)
			}
		}
		held := e.receiveOne(t, dlq, upTo(1))
		e.startMove(t, &sqs.StartMessageMoveTaskInput{SourceArn: &source, DestinationArn: &destination})
		time.Sleep(time.Second)
		e.wantCounts(t, dlq, counts{Visible: "1", InFlight: "1", Delayed: "0"})
		wantList(t, e.peek(t, target, 10), "b-1 b-2")
		e.changeVisibility(t, dlq, held, 0)
		wantTask(t, e.awaitTask(t, source), task{
			Status: "COMPLETED", DestinationArn: destination, ApproximateNumberOfMessagesMoved: new(4), ApproximateNumberOfMessagesToMove: new(4),
		})
		e.wantCounts(t, dlq, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		wantList(t, e.peek(t, target, 10), "b-1 b-2 a-1 a-2")

		// A group that is freed while a task runs moves whole.
		e.call(t, "PurgeQueue", args{"QueueUrl": target})
		e.put(t, dlq, "c-1", "c-2", "d-1", "d-2", "d-3")
		e.receiveOne(t, dlq, upTo(1), hideFor(1))
		move(5, 1)
		var c []string
		for _, body := range e.peek(t, target, 10) {
			if body[0] == 'c' {
				c = append(c, body)
			}
		}
		wantList(t, c, "c-1 c-2")
	})
}
