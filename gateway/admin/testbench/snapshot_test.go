package testbench_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"queues/cmd/queues/dev"
	"queues/engine/store/sqlite"
)

const (
	save     = "POST /test/snapshots/s"
	restore  = "POST /test/snapshots/s/restore"
	sendFIFO = `{"QueueUrl":"f.fifo","MessageBody":"once","MessageGroupId":"g","MessageDeduplicationId":"d"}`
)

func TestRestoreUnderARunningApplication(t *testing.T) {
	e := start(t)
	e.fill("q", "held", "free")
	e.fill("deleted", "a")
	handle := e.receive("q", 600)
	e.call(save, "").want(200, `"messages":3`, `"queues":2`)
	e.receive("q", 600)
	e.fill("later")
	e.call("GET /api/queues", "").want(200, `"later"`)
	e.sqs("DeleteQueue", `{"QueueUrl":"deleted"}`).want(200)
	stays := e.longPoll("q")
	ends := e.longPoll("later")

	e.call(restore, "").want(200)
	(<-stays).want(200, "free")
	(<-ends).want(400, "QueueDoesNotExist")
	e.ack("q", handle).want(200)
	e.wantCounts("q", "inFlight=2")
	e.call("GET /test/queues/q/history", "").want(200, `"sent":0,"received":1,"deleted":0`)
	if list := e.call("GET /api/queues", "").want(200, `"name":"deleted"`).body; strings.Contains(list, `"later"`) {
		t.Errorf("the console shows a queue from after the snapshot: %s", list)
	}
	e.call("GET /test/snapshots", "").want(200, `"name":"s"`)
	e.call("DELETE /test/snapshots/s", "").want(204)
	e.call(restore, "").want(404)
}

func TestRestoreAndResetUnderLoad(t *testing.T) {
	e := start(t)
	e.fill("q", "a")
	var stop atomic.Bool
	var clients sync.WaitGroup
	defer func() {
		stop.Store(true)
		clients.Wait()
	}()
	for _, action := range []string{"SendMessage", "ReceiveMessage", "GetQueueAttributes"} {
		clients.Go(func() {
			for !stop.Load() {
				if a := e.sqs(action, `{"QueueUrl":"q","MessageBody":"b","VisibilityTimeout":0,"AttributeNames":["All"]}`); a.status != 200 {
					t.Errorf("%s: %s", action, a.body)
				}
			}
		})
	}
	for range 10 {
		e.call(save, "").want(200)
		e.call("POST /test/reset", `{"keepQueues":true}`).want(204)
		e.call(restore, "").want(200)
	}
	backup := tempFile(t, "backup.db", e.call("POST /api/backup", "").want(200).body)
	if err := sqlite.CheckFile(t.Context(), backup); err != nil {
		t.Error(err)
	}
}

func TestSnapshotKeepsTheTimeLeft(t *testing.T) {
	clock, option := manualClock(10)
	e := start(t, option)
	e.fill("q", "held", "free")
	e.receive("q", 30)
	e.sqs("SendMessage", `{"QueueUrl":"q","MessageBody":"late","DelaySeconds":30}`).want(200)
	e.sqs("CreateQueue", `{"QueueName":"f.fifo","Attributes":{"FifoQueue":"true"}}`).want(200)
	e.sqs("SendMessage", sendFIFO).want(200)
	const attempt = `{"QueueUrl":"f.fifo","ReceiveRequestAttemptId":"r"}`
	e.sqs("ReceiveMessage", attempt).want(200, "once")
	e.call(save, "").want(200)

	clock.Advance(7 * 24 * time.Hour)
	e.call(restore, "").want(200)
	clock.Advance(30*time.Second - time.Millisecond)
	e.wantCounts("q", "visible=1&inFlight=1&delayed=1")
	e.sqs("ReceiveMessage", attempt).want(200, "once")
	clock.Advance(time.Millisecond)
	e.wantCounts("q", "visible=3")
	clock.Advance(269 * time.Second)
	e.sqs("SendMessage", sendFIFO).want(200)
	e.call("GET /test/queues/f.fifo/history", "").want(200, `"sent":0`, "deduplicated")
	clock.Advance(time.Second)
	e.sqs("SendMessage", sendFIFO).want(200)
	e.wantCounts("f.fifo", "visible=2")
}

func TestSnapshotKeepsAPendingDeduplicationScope(t *testing.T) {
	clock, option := manualClock(10)
	e := start(t, option)
	e.sqs("CreateQueue", `{"QueueName":"f.fifo","Attributes":{"FifoQueue":"true"}}`).want(200)
	e.sqs("SendMessage", sendFIFO).want(200)
	e.sqs("SetQueueAttributes", `{"QueueUrl":"f.fifo","Attributes":{"DeduplicationScope":"messageGroup"}}`).want(200)
	e.call(save, "").want(200)
	clock.Advance(time.Hour)
	e.call(restore, "").want(200)
	otherGroup := strings.Replace(sendFIFO, `"g"`, `"h"`, 1)
	e.sqs("SendMessage", "%s", otherGroup).want(200)
	e.wantCounts("f.fifo", "visible=1")
	clock.Advance(time.Minute)
	e.sqs("SendMessage", "%s", otherGroup).want(200)
	e.wantCounts("f.fifo", "visible=2")
}

func TestResetEndsAMoveTaskAndRestoreResumesIt(t *testing.T) {
	clock, option := manualClock(1)
	e := start(t, option)
	e.deadLetters()
	const task = `{"SourceArn":"arn:aws:sqs:us-east-1:000000000000:dead","MaxNumberOfMessagesPerSecond":1}`
	e.sqs("StartMessageMoveTask", task).want(200)
	e.awaitCounts("source", "visible=1")
	e.call(save, "").want(200)
	e.call("POST /test/reset", `{"keepQueues":true}`).want(204)
	e.sqs("ListMessageMoveTasks", task).want(200, "CANCELLED")
	clock.Advance(time.Hour)
	e.call(restore, "").want(200)
	e.wantCounts("dead", "visible=1")
	clock.Advance(time.Second)
	e.awaitCounts("source", "visible=2")
}

func TestNumberOfSnapshotsIsLimited(t *testing.T) {
	e := start(t)
	e.call(save, "").want(200)
	for i := range 99 {
		e.call(fmt.Sprint(save, i), "").want(200)
	}
	e.call(save+"-more", "").want(409)
	e.call(save, "").want(200)
}

func TestSnapshotsAndSubscriptions(t *testing.T) {
	tokens := make(chan string, 10)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { tokens <- r.Header.Get("X-Token") }))
	defer hook.Close()
	const consumer = " /api/queues/q/consumers/subscription"
	e := start(t, func(c *dev.Config) { c.PushTo = []string{"127.0.0.0/8"} })
	e.fill("q", "a")
	e.call("POST /test/snapshots/before", "").want(200)
	e.call("POST /api/queues/q/subscription", `{"endpoint":"`+hook.URL+`/?k=hush","headers":{"X-Token":"hush"},"batchSize":1}`).want(201, "whsec_")
	e.awaitCounts("q", "deleted=1")
	e.call(save, "").want(200)

	e.call("POST /test/snapshots/before/restore", "").want(200)
	e.call("GET"+consumer, "").want(404)
	e.wantCounts("q", "visible=1")
	e.call(restore, "").want(200)
	e.fill("q", "b")
	e.awaitCounts("q", "deleted=1")
	if len(tokens) != 2 || <-tokens+<-tokens != "hushhush" {
		t.Fatal("want two pushes with their header")
	}
}

func TestRestoreAndAFunction(t *testing.T) {
	e := start(t, func(c *dev.Config) { c.Declare = "queues: {q: {functions: {f: {}}}}" })
	e.fill("q", "a")
	const consumer = " /api/queues/q/consumers/f"
	address := regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(e.call("GET"+consumer, "").want(200).body)
	e.call(save, "").want(200)
	for range 2 {
		w := httptest.NewRecorder()
		r := e.request(http.MethodGet, "/2018-06-01/runtime/invocation/next", "", "")
		port(address).ServeHTTP(w, r)
		response{t: t, status: w.Code, body: w.Body.String()}.want(200, `"body":"a"`)
		e.call("POST"+consumer+"/pause", "").want(200)
		e.call(restore, "").want(200)
		path := "/2018-06-01/runtime/invocation/" + w.Header().Get("Lambda-Runtime-Aws-Request-Id") + "/response"
		port(address).ServeHTTP(httptest.NewRecorder(), e.request(http.MethodPost, path, "", "{}"))
		e.wantCounts("q", "visible=1")
	}
}

func TestRestoreAppliesTheConfigFile(t *testing.T) {
	file := tempFile(t, "queues.yaml", "queues:\n  q: {attributes: {VisibilityTimeout: 7}}\n  declared: {}\n")
	e := start(t, func(c *dev.Config) { c.ConfigFile = file })
	e.sqs("SetQueueAttributes", `{"QueueUrl":"q","Attributes":{"VisibilityTimeout":"1"}}`).want(200)
	e.sqs("DeleteQueue", `{"QueueUrl":"declared"}`).want(200)
	e.fill("q", "a")
	e.fill("undeclared", "b")
	e.call(save, "").want(200)
	e.receive("q", 600)

	e.call(restore, "").want(200)
	e.sqs("GetQueueAttributes", `{"QueueUrl":"q","AttributeNames":["All"]}`).want(200, `"VisibilityTimeout":"7"`)
	e.wantCounts("q", "visible=1")
	e.wantCounts("undeclared", "visible=1")
	e.wantCounts("declared", "visible=0")
}

// BenchmarkSnapshot saves and restores 10,000 messages over HTTP.
func BenchmarkSnapshot(b *testing.B) {
	for _, size := range []int{100, 1024} {
		e := start(b)
		e.fill("q")
		var entries []string
		for i := range 10 {
			entries = append(entries, fmt.Sprintf(`{"Id":"%d","MessageBody":%q}`, i, strings.Repeat("x", size)))
		}
		for range 1000 {
			e.sqs("SendMessageBatch", `{"QueueUrl":"q","Entries":[%s]}`, strings.Join(entries, ",")).want(200)
		}
		e.call(save, "").want(200)
		for name, line := range map[string]string{"Save": save, "Restore": restore} {
			b.Run(fmt.Sprintf("%s/%dB", name, size), func(b *testing.B) {
				for b.Loop() {
					e.call(line, "").want(200, `"messages":10000`)
				}
			})
		}
	}
}
