package requestlog_test

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
	"queues/gateway/gatewaytest"
	"queues/gateway/requestlog"
)

const body = `"MessageBody":"hello"`

func TestCallsSayWhoDidWhat(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{})
	e.create("q", "")
	e.do("shop", "SendMessage", "q", body, `"DelaySeconds":60`)
	e.do("shop", "SendMessageBatch", "q", `"Entries":[{"Id":"a",`+body+`},{"Id":"b",`+body+`}]`)
	_, handle := e.receive("worker", "q")
	e.do("worker", "ChangeMessageVisibility", "q", handle, `"VisibilityTimeout":600`)
	e.do("worker", "DeleteMessageBatch", "q", `"Entries":[{"Id":"a",`+handle+`},{"Id":"b","ReceiptHandle":"x"}]`)
	e.do("jordan", "SendMessage", "none", body)
	e.do("jordan", "Dance", "q")

	var got []string
	for _, c := range e.Recent() {
		got = append(got, fmt.Sprintf("%s %s %s %d: %s", c.Who.Name, c.Action, c.Queue.Name, c.Status, c.Summary()))
	}
	wantEqual(t, "calls", got, []string{
		"jordan   400: The action Dance is not valid for this endpoint.",
		"jordan SendMessage none 400: The specified queue does not exist.",
		`worker DeleteMessageBatch q 200: 1 of the entries failed. The input receipt handle "…" is not a valid receipt handle.`,
		"worker ChangeMessageVisibility q 200: to 10 min",
		"worker ReceiveMessage q 200: 1 message",
		"shop SendMessageBatch q 200: 2 messages",
		"shop SendMessage q 200: delayed for 1 min",
		"admin CreateQueue q 200: ",
	})
	who := e.Recent()[0].Who
	wantEqual(t, "caller", who.Address+" "+who.Client, "192.0.2.1 Boto3/1.40.0")
	wantEqual(t, "the Errors of SendMessage in Actions()", e.Actions()["SendMessage"].Errors, map[requestlog.ErrorKind]uint64{{Code: "QueueDoesNotExist", Status: 400}: 1})
	wantEqual(t, "failed entries", e.Actions()["DeleteMessageBatch"].FailedEntries, 1)

	then := e.clock.Now().Add((requestlog.HistorySeconds - 1) * time.Second)
	first := e.History(then)[0]
	wantEqual(t, "calls and errors", []int64{first.Calls, first.Errors}, []int64{8, 3})
	e.clock.Advance(requestlog.HistorySeconds * time.Second)
	e.do("shop", "SendMessage", "q", body)
	wantEqual(t, "calls ten minutes later", e.History(e.clock.Now())[requestlog.HistorySeconds-1].Calls, 1)
}

func TestEmptyReceivesAreMergedAndOldCallsEvicted(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{})
	q := e.create("q", "")
	first := e.clock.Now()
	for range 12 {
		e.do("a", "ReceiveMessage", "q")
		e.do("b", "ReceiveMessage", "q")
		e.clock.Advance(time.Second)
	}
	e.do("a", "ReceiveMessage", "q")

	got := e.Recent()
	wantEqual(t, "calls, and the folded of each caller", []int{len(got), got[0].Folded, got[1].Folded}, []int{3, 13, 12})
	wantEqual(t, "times", []time.Time{got[0].First, got[0].At}, []time.Time{first, e.clock.Now()})
	wantEqual(t, "empty receives", e.Actions()["ReceiveMessage"].Empty, 25)

	for range requestlog.MaxCalls {
		e.trace("c", engine.ActionFind, q).End("GetQueueUrl", 200, 0, nil)
	}
	e.do("a", "ReceiveMessage", "q")
	got = e.Recent()
	wantEqual(t, "calls, and the folded", []int{len(got), got[0].Folded}, []int{requestlog.MaxCalls, 1})
	wantEqual(t, "the difference between the first and last IDs", got[0].ID-got[requestlog.MaxCalls-1].ID, requestlog.MaxCalls-1)
}

func TestLongPollCountsAsActiveButNotSlow(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		e := newEnv(t, gatewaytest.Options{})
		q := e.create("q", "")
		changed := e.Changed(e.Recent()[0].Rev)
		go e.do("worker", "ReceiveMessage", "q", `"WaitTimeSeconds":20`)
		synctest.Wait()
		wantEqual(t, "last asked", e.LastReceive(q), e.clock.Now())
		wantEqual(t, "caller", e.Receivers(q).List[0].Name, "worker")

		time.Sleep(20 * time.Second)
		e.clock.Advance(20 * time.Second)
		<-changed
		c := e.Recent()[0]
		totals := e.Actions()["ReceiveMessage"]
		wantEqual(t, "took and waited", []time.Duration{c.Took, c.Waited}, []time.Duration{0, 20 * time.Second})
		wantEqual(t, "calls within 0.1 ms", totals.Buckets()[0.0001], 1)
	})
}

func TestConcurrentCallsAreAllCounted(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{})
	q := e.create("q", "")
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for range 10 {
				e.do("a", "SendMessage", "q", body)
				e.do("a", "ReceiveMessage", "q")
				_ = e.Recent()
				_ = e.Actions()
				_ = e.Receivers(q)
				_ = e.Receives(idOf(1))
			}
		})
	}
	wg.Wait()
	wantEqual(t, "the sender's total", e.Senders(q).List[0].Total.Messages, 40)
	wantEqual(t, "the receiver's total", e.Receivers(q).List[0].Total.Messages, 40)
}
