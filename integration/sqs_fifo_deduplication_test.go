package integration

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
)

// hashOf is the deduplication ID that a body gives.
func hashOf(body string) string {
	sum := sha256.Sum256([]byte(body))
	return hex.EncodeToString(sum[:])
}

// wantDuplicate checks that a send was a duplicate of an earlier one, with the
// MD5 of what it sent itself.
func wantDuplicate(t *testing.T, first, again sendResult, body string) {
	t.Helper()
	if again.MessageId != first.MessageId || again.SequenceNumber != first.SequenceNumber || again.MD5OfMessageBody != bodyDigest(body) {
		t.Errorf("the duplicate is %+v, the first %+v", again, first)
	}
}

func TestConformanceDeduplication(t *testing.T) {
	const send = "SendMessage"
	content := attrs{"ContentBasedDeduplication": "true"}
	ofContent := func(body, group string) args { return args{"MessageBody": body, "MessageGroupId": group} }
	runConformance(t, []conformanceCase{
		{action: send, name: "ADuplicateIsAnsweredWithTheFirst", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, nil)
			first := e.sendTo(t, url, grouped("1", "g", "d"))
			wantDuplicate(t, first, e.sendTo(t, url, grouped("1", "g", "d")), "1")
			wantDuplicate(t, first, e.sendTo(t, url, grouped("another body", "g", "d")), "another body")
			wantReceived(t, e.pull(t, url, allAttributes), "1")
		}},
		{action: send, name: "FiveMinutesFromTheFirst", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, nil)
			first := e.sendTo(t, url, grouped("1", "g", "d"))
			// What became of the first does not matter, nor how often it is repeated.
			e.remove(t, url, e.receiveHandle(t, url, 30)).wantOK(t)
			for range 2 {
				time.Sleep(149500 * time.Millisecond)
				wantDuplicate(t, first, e.sendTo(t, url, grouped("2", "g", "d")), "2")
			}
			wantReceived(t, e.pull(t, url, allAttributes), "")
			time.Sleep(time.Second)
			if third := e.sendTo(t, url, grouped("3", "g", "d")); third.MessageId == first.MessageId {
				t.Error("a duplicate after five minutes")
			}
			wantReceived(t, e.pull(t, url, allAttributes), "3")
		}},
		{action: send, name: "AcrossGroupsInTheScopeOfTheQueue", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, nil)
			first := e.sendTo(t, url, grouped("1", "g", "d"))
			wantDuplicate(t, first, e.sendTo(t, url, grouped("2", "h", "d")), "2")
			wantReceived(t, e.pull(t, url, allAttributes), "1")
		}},
		{action: send, name: "ByGroupInTheScopeOfTheGroup", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, attrs{"DeduplicationScope": "messageGroup"})
			first := e.sendTo(t, url, grouped("1", "g", "d"))
			e.sendTo(t, url, grouped("2", "h", "d"))
			wantDuplicate(t, first, e.sendTo(t, url, grouped("3", "g", "d")), "3")
			wantReceived(t, e.pull(t, url, allAttributes), "1 2")
		}},
		{action: send, name: "ByGroupAndContentInTheScopeOfTheGroup", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, attrs{"DeduplicationScope": "messageGroup", "FifoThroughputLimit": "perMessageGroupId", "ContentBasedDeduplication": "true"})
			first := e.sendTo(t, url, ofContent("b", "g"))
			e.sendTo(t, url, ofContent("b", "h"))
			wantDuplicate(t, first, e.sendTo(t, url, ofContent("b", "g")), "b")
			e.wantCounts(t, url, counts{Visible: "2", InFlight: "0", Delayed: "0"})
		}},
		{action: send, name: "ContentIsTheSHA256OfTheBody", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, content)
			first := e.sendTo(t, url, ofContent("same", "g"))
			withAttributes := ofContent("same", "h")
			withAttributes["MessageAttributes"] = map[string]args{"k": {"DataType": "String", "StringValue": "v"}}
			wantDuplicate(t, first, e.sendTo(t, url, withAttributes), "same")
			if m := e.pullOne(t, url, allAttributes); m.Attributes["MessageDeduplicationId"] != hashOf("same") {
				t.Errorf("it came with %v", m.Attributes)
			}
		}},
		{action: send, name: "AnExplicitIdCountsBeforeTheContent", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, content)
			e.sendTo(t, url, ofContent("same", "g"))
			e.sendTo(t, url, grouped("same", "g", "own"))
			got := e.pull(t, url, allAttributes)
			wantReceived(t, got, "same same")
			if got[1].Attributes["MessageDeduplicationId"] != "own" {
				t.Errorf("it came with %v", got[1].Attributes)
			}
		}},
		conformanceCase{action: send, name: "AnExplicitIdEqualToAHash", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, content)
			first := e.sendTo(t, url, ofContent("same", "g"))
			wantDuplicate(t, first, e.sendTo(t, url, grouped("other", "g", hashOf("same"))), "other")
		}}.reportedAs(17),
		{action: "SetQueueAttributes", name: "ContentBasedDeduplicationLater", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, nil)
			in := ofContent("b", "g")
			in["QueueUrl"] = url
			e.call(t, send, in).wantCode(t, "InvalidParameterValue")
			e.setAttributes(t, url, content)
			first := e.sendTo(t, url, ofContent("b", "g"))
			wantDuplicate(t, first, e.sendTo(t, url, ofContent("b", "g")), "b")
			wantReceived(t, e.pull(t, url, allAttributes), "b")
		}},
		{action: "DeleteQueue", name: "ForgetsDeduplicationIds", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, nil)
			e.sendTo(t, url, grouped("1", "g", "d"))
			e.deleteQueue(t, url)
			time.Sleep(61 * time.Second)
			e.createNamed(t, url[len(e.url+"/"+e.account+"/"):], attrs{"FifoQueue": "true"})
			e.sendTo(t, url, grouped("2", "g", "d"))
			wantReceived(t, e.pull(t, url, allAttributes), "2")
		}},
		{action: send, name: "TheWindowCountsFromTheSendNotTheDelay", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, attrs{"DelaySeconds": "200"})
			first := e.sendTo(t, url, grouped("1", "g", "d"))
			time.Sleep(299 * time.Second)
			wantDuplicate(t, first, e.sendTo(t, url, grouped("2", "g", "d")), "2")
			time.Sleep(2 * time.Second)
			if again := e.sendTo(t, url, grouped("3", "g", "d")); again.MessageId == first.MessageId {
				t.Error("a duplicate after five minutes")
			}
		}},
	})
}

var reportsOfDuplicates = []bugReport{
	{17, "DuplicateOfADeleted", func(t *testing.T, e *env) {
		u := e.createFIFO(t, nil)
		first := e.send(t, u, "1", inGroup("g"), withDedupID("d1"))
		e.delete(t, u, e.receiveOne(t, u))
		for _, wait := range []time.Duration{time.Second, 289 * time.Second} {
			time.Sleep(wait)
			again := e.send(t, u, "2", inGroup("g"), withDedupID("d1"))
			if *again.MessageId != *first.MessageId || *again.SequenceNumber != *first.SequenceNumber {
				t.Errorf("it is %s %s, want the first's %s %s", *again.MessageId, *again.SequenceNumber, *first.MessageId, *first.SequenceNumber)
			}
			e.wantNothing(t, u)
		}
		time.Sleep(15 * time.Second)
		if later := e.send(t, u, "3", inGroup("g"), withDedupID("d1")); *later.MessageId == *first.MessageId || *later.SequenceNumber <= *first.SequenceNumber {
			t.Errorf("it is %s %s, as the first", *later.MessageId, *later.SequenceNumber)
		}
		wantBodies(t, e.receive(t, u), "3")
	}, nil},
	{17, "ScopeOfGroup", func(t *testing.T, e *env) {
		for want, a := range map[string]attrs{
			"[A]": nil, "[A B]": {"DeduplicationScope": "messageGroup", "FifoThroughputLimit": "perMessageGroupId"},
		} {
			u := e.createFIFO(t, a)
			first := e.send(t, u, "A", inGroup("g1"), withDedupID("d"))
			e.send(t, u, "B", inGroup("g2"), withDedupID("d"))
			if third := e.send(t, u, "C", inGroup("g1"), withDedupID("d")); *third.MessageId != *first.MessageId {
				t.Errorf("%v: the third is %s, want the first's %s", a, *third.MessageId, *first.MessageId)
			}
			if got := bodies(e.receive(t, u)); fmt.Sprint(got) != want {
				t.Errorf("%v: received %q, want %s", a, got, want)
			}
		}
	}, nil},
	{17, "PlainDuplicates", func(t *testing.T, e *env) {
		u := e.createFIFO(t, nil)
		ids := map[string]bool{}
		for _, body := range []string{"1", "2", "3"} {
			ids[*e.send(t, u, body, inGroup("g"), withDedupID("d1")).MessageId] = true
			time.Sleep(time.Second)
		}
		if len(ids) != 1 {
			t.Errorf("ids %v", ids)
		}
		ok, failed := e.call(t, "SendMessageBatch", args{"QueueUrl": u, "Entries": list{
			args{"Id": "a", "MessageBody": "4", "MessageGroupId": "g", "MessageDeduplicationId": "d2"},
			args{"Id": "b", "MessageBody": "5", "MessageGroupId": "g", "MessageDeduplicationId": "d2"},
		}}).entries(t)
		if len(ok) != 2 || len(failed) != 0 || ok[0].MessageId != ok[1].MessageId || ok[0].SequenceNumber != ok[1].SequenceNumber {
			t.Errorf("%+v %+v", ok, failed)
		}
		wantBodies(t, e.receive(t, u), "1", "4")
		race := e.createFIFO(t, nil)
		rounds := fullOrShort(200, 20)
		for i := range rounds {
			var got [2]*string
			var both sync.WaitGroup
			for j := range got {
				both.Go(func() { got[j] = e.trySendFIFO(t, race, fmt.Sprint(i, j), fmt.Sprint(i)) })
			}
			both.Wait()
			if got[0] == nil || got[1] == nil || *got[0] != *got[1] {
				t.Fatalf("round %d: two ids", i)
			}
		}
		e.wantCounts(t, race, counts{Visible: fmt.Sprint(rounds), InFlight: "0", Delayed: "0"})
	}, nil},
	{17, "PurgeForgets", func(t *testing.T, e *env) {
		u := e.createFIFO(t, nil)
		first := e.send(t, u, "message-1", inGroup("g"), withDedupID("d"))
		e.call(t, "PurgeQueue", args{"QueueUrl": u}).wantOK(t)
		if second := e.send(t, u, "message-2", inGroup("g"), withDedupID("d")); *second.MessageId == *first.MessageId {
			t.Error("it is the first's id")
		}
		wantBodies(t, e.receive(t, u), "message-2")
	}, nil},
	{17, "AttemptAfterADelete", func(t *testing.T, e *env) {
		u := e.createFIFO(t, nil)
		e.put(t, u, "g-1", "g-2")
		attempt := args{"QueueUrl": u, "MaxNumberOfMessages": 10, "ReceiveRequestAttemptId": "r1"}
		first := e.call(t, "ReceiveMessage", attempt).messages(t)
		again := e.call(t, "ReceiveMessage", attempt).messages(t)
		if len(first) != 2 || len(again) != 2 || first[0].ReceiptHandle != again[0].ReceiptHandle {
			t.Fatalf("the receive was not repeated: %v %v", first, again)
		}
		e.call(t, "DeleteMessage", args{"QueueUrl": u, "ReceiptHandle": first[0].ReceiptHandle}).wantOK(t)
		for _, m := range e.call(t, "ReceiveMessage", attempt).messages(t) {
			t.Errorf("received %s", m.Body)
		}
	}, nil},
	{17, "GroupsOnStandardQueues", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		e.call(t, "SendMessage", args{"QueueUrl": u, "MessageBody": "1", "MessageGroupId": "tenant-1"}).wantOK(t)
		ok, _ := e.call(t, "SendMessageBatch", args{"QueueUrl": u, "Entries": list{
			args{"Id": "a", "MessageBody": "2", "MessageGroupId": "tenant-1"}, args{"Id": "b", "MessageBody": "3", "MessageGroupId": "tenant-1"},
		}}).wantOutcome(t, outcome{OK: []string{"a", "b"}}).entries(t)
		if ok[0].SequenceNumber != "" {
			t.Errorf("a sequence number %s", ok[0].SequenceNumber)
		}
		for i := range 3 {
			m := e.receiveOne(t, u, upTo(1))
			_, numbered := m.Attributes["SequenceNumber"]
			if *m.Body != fmt.Sprint(i+1) || m.Attributes["MessageGroupId"] != "tenant-1" || numbered {
				t.Errorf("%s with %v", *m.Body, m.Attributes)
			}
		}
		e.call(t, "SendMessage", args{"QueueUrl": u, "MessageBody": "4", "MessageDeduplicationId": "d"}).wantStatus(t, 400).wantCode(t, "InvalidParameterValue")
		e.call(t, "SendMessageBatch", args{"QueueUrl": u, "Entries": list{args{"Id": "a", "MessageBody": "5", "MessageDeduplicationId": "d"}}}).
			wantOutcome(t, outcome{Failed: []string{"a InvalidParameterValue"}})
		e.wantCounts(t, u, counts{Visible: "0", InFlight: "3", Delayed: "0"})
	}, nil},
}

// The scope of a queue says where an ID is unique: the previous scope still
// applies right after a change, as recorded on AWS.
func TestDeduplicationScope(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		for scope, other := range map[string]string{"queue": "messageGroup", "messageGroup": "queue"} {
			url := e.createFIFO(t, attrs{"DeduplicationScope": scope})
			want := counts{Visible: "1", InFlight: "0", Delayed: "0"}
			if scope == "messageGroup" {
				want.Visible = "2"
			}
			for range 2 {
				e.send(t, url, "A", inGroup("g1"), withDedupID("d"))
				e.send(t, url, "B", inGroup("g2"), withDedupID("d"))
				e.wantCounts(t, url, want)
				e.setAttributes(t, url, attrs{"DeduplicationScope": other})
			}
			e.send(t, url, "C", inGroup("g1"), withDedupID("new"))
			e.send(t, url, "D", inGroup("g2"), withDedupID("new"))
			if scope == "queue" {
				want.Visible = "2"
			} else {
				want.Visible = "4"
			}
			e.wantCounts(t, url, want)
		}
	})
}

// Of many sends of one ID at the same time one is stored, and all get its ID.
func TestConcurrentDuplicates(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		url := e.createFIFO(t, nil)
		const (
			rounds  = 20
			senders = 4
		)
		for round := range rounds {
			var ids [senders]string
			var wg sync.WaitGroup
			for i := range senders {
				wg.Go(func() {
					r := e.trySendFIFO(t, url, fmt.Sprint(i), fmt.Sprint("d", round))
					ids[i] = aws.ToString(r)
				})
			}
			wg.Wait()
			for _, id := range ids {
				if id == "" || id != ids[0] {
					t.Fatalf("round %d: ids %v", round, ids)
				}
			}
		}
		e.wantCounts(t, url, counts{Visible: fmt.Sprint(rounds), InFlight: "0", Delayed: "0"})
	})
}

func TestNewDeduplicationScopeAppliesAfterTenSeconds(t *testing.T) {
	forEachInBubble(t, func(t *testing.T, e *env) {
		url := e.createFIFO(t, nil)
		e.send(t, url, "A", inGroup("g1"), withDedupID("d"))
		e.setAttributes(t, url, attrs{"DeduplicationScope": "messageGroup"})
		time.Sleep(10 * time.Second)
		e.send(t, url, "retry of A", inGroup("g1"), withDedupID("d"))
		e.send(t, url, "B", inGroup("g2"), withDedupID("d"))
		wantBodies(t, e.receive(t, url), "A", "B")
	})
}
