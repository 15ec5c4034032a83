package integration

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"github.com/google/go-cmp/cmp"
)

var reportsOfGroups = []bugReport{
	{16, "TwoReceivesAtOnce", func(t *testing.T, e *env) {
		ten := list{}
		for i := 1; i <= 10; i++ {
			body := fmt.Sprint("g-", i)
			ten = append(ten, args{"Id": body, "MessageBody": body, "MessageGroupId": "g", "MessageDeduplicationId": body})
		}
		for round := range fullOrShort(100, 20) {
			u := e.createFIFO(t, nil)
			e.call(t, "SendMessageBatch", args{"QueueUrl": u, "Entries": ten}).wantOK(t)
			var got [2][]types.Message
			var wg sync.WaitGroup
			for i := range got {
				wg.Go(func() {
					out, err := e.sqs.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &u, MaxNumberOfMessages: 5})
					if err != nil {
						t.Error(err)
						return
					}
					got[i] = out.Messages
				})
			}
			wg.Wait()
			if len(got[0])+len(got[1]) != 5 || len(got[0]) != 0 && len(got[1]) != 0 {
				t.Fatalf("received %q and %q", bodies(got[0]), bodies(got[1]))
			}
			first := append(got[0], got[1]...)
			wantBodies(t, first, "g-1", "g-2", "g-3", "g-4", "g-5")
			if round%10 != 0 {
				continue
			}
			e.wantNothing(t, u)
			for _, m := range first[:4] {
				e.delete(t, u, m)
			}
			e.wantNothing(t, u)
			e.changeVisibility(t, u, first[4], 0)
			wantBodies(t, e.receive(t, u), "g-5", "g-6", "g-7", "g-8", "g-9", "g-10")
		}
	}, nil},
	{16, "SendToALockedGroup", func(t *testing.T, e *env) {
		u := e.createFIFO(t, nil)
		e.put(t, u, "g-1", "g-2")
		held := e.receive(t, u, hideFor(30))
		wantBodies(t, held, "g-1", "g-2")
		e.put(t, u, "g-3")
		e.wantNothing(t, u)
		e.put(t, u, "h-1")
		wantBodies(t, e.receive(t, u), "h-1")
		for _, m := range held {
			e.wantNothing(t, u)
			e.delete(t, u, m)
		}
		wantBodies(t, e.receive(t, u), "g-3")
	}, nil},
	{16, "ManyOfOneGroup", func(t *testing.T, e *env) {
		u := e.createFIFO(t, nil)
		e.put(t, u, "g-1", "g-2", "g-3", "h-1", "g-4", "g-5", "g-6", "g-7")
		first := e.receive(t, u, upTo(5))
		wantBodies(t, first, "g-1", "g-2", "g-3", "g-4", "g-5")
		for _, m := range first {
			e.delete(t, u, m)
		}
		e.put(t, u, "h-2")
		got := bodies(e.receive(t, u))
		if fmt.Sprint(got) != "[h-1 h-2 g-6 g-7]" && fmt.Sprint(got) != "[g-6 g-7 h-1 h-2]" {
			t.Errorf("received %q", got)
		}
	}, nil},
	{16, "DelayedBehindVisible", func(t *testing.T, e *env) {
		u := e.createFIFO(t, attrs{"DelaySeconds": "3"})
		e.put(t, u, "g-A")
		time.Sleep(3500 * time.Millisecond)
		start := time.Now()
		e.put(t, u, "g-B")
		a := e.receiveOne(t, u)
		wantBodies(t, []types.Message{a}, "g-A")
		e.delete(t, u, a)
		e.wantNothing(t, u)
		wantBodies(t, e.receive(t, u, waitFor(20)), "g-B")
		e.wantElapsed(t, start, 3*time.Second)
	}, nil},
	{16, "OrderAfterTimeouts", func(t *testing.T, e *env) {
		five := []string{"g-1", "g-2", "g-3", "g-4", "g-5"}
		u := e.createFIFO(t, attrs{"VisibilityTimeout": "1"})
		e.put(t, u, five[:4]...)
		wantBodies(t, e.receive(t, u), five[:4]...)
		e.put(t, u, "g-5")
		for range 20 {
			time.Sleep(2 * time.Second)
			wantBodies(t, e.receive(t, u), five...)
		}
		time.Sleep(2 * time.Second)
		held := e.receive(t, u, hideFor(600))
		wantBodies(t, held, five...)
		for _, i := range []int{2, 0, 3, 1, 4} {
			e.changeVisibility(t, u, held[i], 0)
		}
		wantBodies(t, e.receive(t, u), five...)
	}, nil},
	{16, "OneAfterTheOther", func(t *testing.T, e *env) {
		for name, remove := range map[string]func(u string, m types.Message){
			"delete": func(u string, m types.Message) { e.delete(t, u, m) },
			"batch": func(u string, m types.Message) {
				e.call(t, "DeleteMessageBatch", args{"QueueUrl": u, "Entries": list{args{"Id": "a", "ReceiptHandle": *m.ReceiptHandle}}}).wantOutcome(t, outcome{OK: []string{"a"}})
			},
			"purge": func(u string, _ types.Message) {
				time.Sleep(61 * time.Second)
				e.call(t, "PurgeQueue", args{"QueueUrl": u}).wantOK(t)
			},
		} {
			u := e.createFIFO(t, attrs{"VisibilityTimeout": "600"})
			for i := range fullOrShort(50, 10) {
				body := fmt.Sprint("g-", i)
				e.put(t, u, body)
				m := e.receiveOne(t, u, waitFor(1))
				if *m.Body != body {
					t.Fatalf("%s: received %s, want %s", name, *m.Body, body)
				}
				remove(u, m)
			}
			e.wantCounts(t, u, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		}
	}, nil},
	{16, "ReleasedInTheMiddle", func(t *testing.T, e *env) {
		five := []string{"g-1", "g-2", "g-3", "g-4", "g-5"}
		hold := func() (u string, held []types.Message) {
			t.Helper()
			u = e.createFIFO(t, nil)
			e.put(t, u, five...)
			held = e.receive(t, u)
			wantBodies(t, held, five...)
			e.delete(t, u, held[0])
			e.wantNothing(t, u) // the rest is in flight
			return u, held
		}
		u, held := hold()
		e.release(t, u, held[1:]...)
		wantBodies(t, e.receive(t, u), five[1:]...)

		u, held = hold()
		e.release(t, u, held[4], held[2], held[3], held[1])
		wantBodies(t, e.receive(t, u), five[1:]...)

		u, held = hold()
		for i := 4; i > 1; i-- {
			e.changeVisibility(t, u, held[i], 0)
			e.wantNothing(t, u)
		}
		e.changeVisibility(t, u, held[1], 0)
		wantBodies(t, e.receive(t, u), five[1:]...)
	}, nil},
}

// A FIFO queue through the SDK: made, sent to, received in order, deleted.
func TestFIFO(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		url := e.createFIFO(t, nil)
		var numbers []string
		for _, body := range []string{"g-1", "g-2", "g-3"} {
			out := e.send(t, url, body, inGroup("g"), withDedupID(body))
			numbers = append(numbers, aws.ToString(out.SequenceNumber))
		}
		if !slices.IsSorted(numbers) || len(numbers[0]) != 20 || numbers[0] == numbers[1] {
			t.Errorf("the numbers are %v, want 20 digits that grow", numbers)
		}
		e.wantCounts(t, url, counts{Visible: "3", InFlight: "0", Delayed: "0"})
		got := e.receive(t, url)
		wantBodies(t, got, "g-1", "g-2", "g-3")
		want := []string{
			"ApproximateFirstReceiveTimestamp", "ApproximateReceiveCount", "MessageDeduplicationId", "MessageGroupId",
			"SenderId", "SentTimestamp", "SequenceNumber",
		}
		for i, m := range got {
			if diff := cmp.Diff(want, names(m.Attributes)); diff != "" {
				t.Errorf("attributes (-want +got):\n%s", diff)
			}
			if m.Attributes["SequenceNumber"] != numbers[i] || m.Attributes["MessageGroupId"] != "g" || m.Attributes["MessageDeduplicationId"] != *m.Body {
				t.Errorf("message %d has %v", i, m.Attributes)
			}
			e.delete(t, url, m)
		}
		e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "0"})
	})
}

// All of a fresh FIFO queue: what a standard queue has, and four more.
func TestFIFOAttributes(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		standard := e.attributes(t, e.create(t, nil), "All")
		fifo := e.attributes(t, e.createFIFO(t, nil), "All")
		want := append(names(standard), "ContentBasedDeduplication", "DeduplicationScope", "FifoQueue", "FifoThroughputLimit")
		slices.Sort(want)
		if diff := cmp.Diff(want, names(fifo)); diff != "" {
			t.Errorf("names (-want +got):\n%s", diff)
		}
		defaults := attrs{"ContentBasedDeduplication": "false", "DeduplicationScope": "queue", "FifoQueue": "true", "FifoThroughputLimit": "perQueue"}
		for name, value := range defaults {
			if fifo[name] != value {
				t.Errorf("%s is %q, want %q", name, fifo[name], value)
			}
		}
		high := attrs{"DeduplicationScope": "messageGroup", "FifoThroughputLimit": "perMessageGroupId"}
		url := e.createFIFO(t, high)
		if diff := cmp.Diff(high, e.attributes(t, url, "DeduplicationScope", "FifoThroughputLimit")); diff != "" {
			t.Errorf("high throughput (-want +got):\n%s", diff)
		}
		e.call(t, "SetQueueAttributes", args{"QueueUrl": url, "Attributes": attrs{"DeduplicationScope": "queue"}}).wantCode(t, "InvalidAttributeValue")
		e.call(t, "SetQueueAttributes", args{"QueueUrl": url, "Attributes": attrs{"FifoQueue": "false"}}).
			wantCode(t, "InvalidAttributeValue").wantText(t, "Modifying queue type is not supported.")
	})
}

// Being served puts a group at the end of the line, also when it was served in
// part, and with a timeout of zero.
func TestFIFOGroupsTakeTurns(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		url := e.createFIFO(t, nil)
		e.put(t, url, "g1-m1", "g2-m1", "g2-m2", "g3-m1", "g1-m2")
		wantList(t, e.peek(t, url, 3), "g1-m1 g1-m2 g2-m1")
		wantList(t, e.peek(t, url, 10), "g3-m1 g1-m1 g1-m2 g2-m1 g2-m2")
	})
}

// Known difference: a FIFO queue takes as much as it can, not 300 calls a second.
func TestDiff16NoThroughputQuota(t *testing.T) {
	forEachInBubble(t, func(t *testing.T, e *env) {
		url := e.createFIFO(t, attrs{"FifoThroughputLimit": "perQueue"})
		for range fullOrShort(1000, 301) { // in one second of the bubble's time, which stands still
			e.wantNothing(t, url)
		}
	})
}
