package integration

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestConformanceRedrive(t *testing.T) {
	const receive = "ReceiveMessage"
	cases := []conformanceCase{
		{action: receive, name: "MovedWhenReceivedOnceTooOften", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			url := e.withDeadLetters(t, dlq, 3)
			e.send(t, url, "b")
			for _, count := range []string{"1", "2", "3"} {
				if m := e.pullOne(t, url, allAttributes); m.Attributes["ApproximateReceiveCount"] != count {
					t.Errorf("it came with %v", m.Attributes)
				}
				e.wantCounts(t, dlq, counts{Visible: "0", InFlight: "0", Delayed: "0"})
			}
			wantReceived(t, e.pull(t, url, allAttributes), "")
			e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "0"})
			e.wantCounts(t, dlq, counts{Visible: "1", InFlight: "0", Delayed: "0"})
		}},
		{action: receive, name: "WhatIsKeptOfADeadLetter", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			url := e.withDeadLetters(t, dlq, 1)
			e.call(t, "SendMessage", args{
				"QueueUrl": url, "MessageBody": "b", "MessageGroupId": "g",
				"MessageAttributes":       map[string]args{"color": {"DataType": "String", "StringValue": "blue"}},
				"MessageSystemAttributes": map[string]args{"AWSTraceHeader": {"DataType": "String", "StringValue": trace}},
			}).wantOK(t)
			last := e.pullOne(t, url, allAttributes)
			wantReceived(t, e.pull(t, url, allAttributes), "")
			time.Sleep(time.Minute)
			got := e.pullOne(t, dlq, allAttributes)
			want := last
			want.ReceiptHandle = got.ReceiptHandle
			want.Attributes["ApproximateReceiveCount"] = "2"
			want.Attributes["DeadLetterQueueSourceArn"] = e.arn(t, url)
			if diff := cmp.Diff(fmt.Sprint(want), fmt.Sprint(got)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			got.checkDigests(t)
		}},
		{action: receive, name: "ByTimeoutsToo", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			url := e.create(t, attrs{"VisibilityTimeout": "5", "RedrivePolicy": redriveTo(e.arn(t, dlq), 2)})
			e.send(t, url, "b")
			for range 2 {
				wantReceived(t, e.pull(t, url, allAttributes), "b")
				time.Sleep(5 * time.Second)
			}
			start := time.Now()
			wantReceived(t, e.pull(t, url, args{"WaitTimeSeconds": 3}), "")
			e.wantElapsed(t, start, 3*time.Second)
			wantReceived(t, e.pull(t, dlq, allAttributes), "b")
		}},
		{action: receive, name: "OthersAreReceivedBesideTheMoved", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			url := e.withDeadLetters(t, dlq, 1)
			e.send(t, url, "1")
			wantReceived(t, e.pull(t, url, allAttributes), "1")
			e.send(t, url, "2")
			wantReceived(t, e.pull(t, url, allAttributes), "2")
			wantReceived(t, e.pull(t, dlq, allAttributes), "1")
		}},
		{action: receive, name: "ANewPolicyCountsTheReceivesThatWere", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			url := e.create(t, attrs{"VisibilityTimeout": "0"})
			e.send(t, url, "b")
			for range 5 {
				wantReceived(t, e.pull(t, url, allAttributes), "b")
			}
			e.setAttributes(t, url, attrs{"RedrivePolicy": redriveTo(e.arn(t, dlq), 3)})
			wantReceived(t, e.pull(t, url, allAttributes), "")
			if m := e.pullOne(t, dlq, allAttributes); m.Attributes["ApproximateReceiveCount"] != "6" {
				t.Errorf("it came with %v", m.Attributes)
			}
		}},
		{action: receive, name: "NoPolicyNoMove", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			url := e.withDeadLetters(t, dlq, 1)
			e.send(t, url, "b")
			e.setAttributes(t, url, attrs{"RedrivePolicy": ""})
			for range 3 {
				wantReceived(t, e.pull(t, url, allAttributes), "b")
			}
			e.wantCounts(t, dlq, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		}},
		{action: receive, name: "DeadLettersHaveTheirSource", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			a := e.deadLettered(t, dlq, "a")
			b := e.deadLettered(t, dlq, "b")
			e.send(t, dlq, "straight")
			got := e.pull(t, dlq, args{"AttributeNames": list{"DeadLetterQueueSourceArn"}, "MaxNumberOfMessages": 10})
			wantReceived(t, got, "a b straight")
			for i, want := range []string{e.arn(t, a), e.arn(t, b), ""} {
				if got[i].Attributes["DeadLetterQueueSourceArn"] != want {
					t.Errorf("%s came with %v", got[i].Body, got[i].Attributes)
				}
			}
		}},
		{action: receive, name: "TheDelayOfTheDeadLetterQueueDoesNotCount", run: func(t *testing.T, e *env) {
			dlq := e.create(t, attrs{"DelaySeconds": "900"})
			e.deadLettered(t, dlq, "b")
			wantReceived(t, e.pull(t, dlq, allAttributes), "b")
		}},
		{action: receive, name: "ADeletedDeadLetterQueueHoldsNothingBack", run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			url := e.withDeadLetters(t, dlq, 1)
			e.send(t, url, "b")
			e.deleteQueue(t, dlq)
			for range 3 {
				wantReceived(t, e.pull(t, url, allAttributes), "b")
			}
		}},
		{action: receive, name: "DeadLetterQueuesOfDeadLetterQueues", run: func(t *testing.T, e *env) {
			last := e.create(t, nil)
			middle := e.withDeadLetters(t, last, 2)
			url := e.withDeadLetters(t, middle, 1)
			e.send(t, url, "b")
			wantReceived(t, e.pull(t, url, allAttributes), "b")
			wantReceived(t, e.pull(t, url, allAttributes), "")
			if m := e.pullOne(t, middle, allAttributes); m.Attributes["ApproximateReceiveCount"] != "2" || m.Attributes["DeadLetterQueueSourceArn"] != e.arn(t, url) {
				t.Errorf("in the middle it came with %v", m.Attributes)
			}
			for len(e.pull(t, middle, allAttributes)) > 0 {
			}
			if m := e.pullOne(t, last, allAttributes); m.Attributes["DeadLetterQueueSourceArn"] != e.arn(t, middle) {
				t.Errorf("in the last it came with %v", m.Attributes)
			}
		}},
		{action: receive, name: "AQueueCanBeItsOwnDeadLetterQueue", run: func(t *testing.T, e *env) {
			url := e.create(t, attrs{"VisibilityTimeout": "0"})
			e.call(t, "SetQueueAttributes", args{"QueueUrl": url, "Attributes": attrs{"RedrivePolicy": redriveTo(e.arn(t, url), 1)}}).wantVoid(t, "SetQueueAttributes")
			e.send(t, url, "b")
			wantReceived(t, e.pull(t, url, allAttributes), "b")
			wantReceived(t, e.pull(t, url, allAttributes), "")
			if m := e.pullOne(t, url, allAttributes); m.Attributes["ApproximateReceiveCount"] != "2" || m.Attributes["DeadLetterQueueSourceArn"] != e.arn(t, url) {
				t.Errorf("it came with %v", m.Attributes)
			}
		}},
		{action: receive, name: "RetentionOfStandardDeadLettersGoesOn", run: func(t *testing.T, e *env) {
			day := 24 * time.Hour
			dlq := e.create(t, nil)
			url := e.withDeadLetters(t, dlq, 1)
			e.send(t, url, "b")
			time.Sleep(day)
			e.pull(t, url, allAttributes)
			e.pull(t, url, allAttributes)
			time.Sleep(3*day - time.Second)
			e.wantCounts(t, dlq, counts{Visible: "1", InFlight: "0", Delayed: "0"})
			time.Sleep(time.Second)
			e.wantCounts(t, dlq, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		}},
		{action: receive, name: "RetentionOfFIFODeadLettersBeginsAnew", run: func(t *testing.T, e *env) {
			day := 24 * time.Hour
			url, dlq := e.fifoDeadLetters(t, 1)
			e.put(t, url, "g-1")
			time.Sleep(day)
			e.pull(t, url, allAttributes)
			e.pull(t, url, allAttributes)
			time.Sleep(4*day - time.Second)
			e.wantCounts(t, dlq, counts{Visible: "1", InFlight: "0", Delayed: "0"})
			time.Sleep(time.Second)
			e.wantCounts(t, dlq, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		}},
		{action: receive, name: "FIFODeadLettersAreDeduplicatedByTheirId", run: func(t *testing.T, e *env) {
			dlq := e.createFIFO(t, nil)
			policy := attrs{"VisibilityTimeout": "0", "RedrivePolicy": redriveTo(e.arn(t, dlq), 1)}
			var ids []string
			for range 2 {
				url := e.createFIFO(t, policy)
				ids = append(ids, e.sendTo(t, url, grouped("b", "g", "same")).MessageId)
				e.pull(t, url, allAttributes)
				wantReceived(t, e.pull(t, url, allAttributes), "")
			}
			got := e.pull(t, dlq, allAttributes)
			wantReceived(t, got, "b b")
			for i, m := range got {
				if m.MessageId != ids[i] || m.Attributes["MessageDeduplicationId"] != ids[i] || m.Attributes["MessageGroupId"] != "g" {
					t.Errorf("it came with %v, want the id %s", m.Attributes, ids[i])
				}
			}
		}},
		{action: receive, name: "FIFODeadLettersHaveNewSequenceNumbers", run: func(t *testing.T, e *env) {
			url, dlq := e.fifoDeadLetters(t, 1)
			e.put(t, url, "g-1", "g-2")
			was := e.pull(t, url, allAttributes)
			e.pull(t, url, allAttributes)
			got := e.pull(t, dlq, allAttributes)
			wantReceived(t, got, "g-1 g-2")
			a := got[0].Attributes["SequenceNumber"]
			b := got[1].Attributes["SequenceNumber"]
			if len(a) != 20 || a >= b || a == was[0].Attributes["SequenceNumber"] {
				t.Errorf("numbers %s and %s, were %s and %s", a, b, was[0].Attributes["SequenceNumber"], was[1].Attributes["SequenceNumber"])
			}
		}},
		{action: receive, name: "AllOfAFIFODeadLetter", run: func(t *testing.T, e *env) {
			url, dlq := e.fifoDeadLetters(t, 1)
			e.put(t, url, "g-1")
			e.pull(t, url, allAttributes)
			e.pull(t, url, allAttributes)
			m := e.pullOne(t, dlq, allAttributes)
			wantNames(t, m.Attributes, "ApproximateFirstReceiveTimestamp", "ApproximateReceiveCount", "DeadLetterQueueSourceArn", "MessageDeduplicationId",
				"MessageGroupId", "SenderId", "SentTimestamp", "SequenceNumber")
			if m.Attributes["ApproximateReceiveCount"] != "2" || m.Attributes["DeadLetterQueueSourceArn"] != e.arn(t, url) {
				t.Errorf("it came with %v", m.Attributes)
			}
		}},
		{action: receive, name: "AGroupKeepsItsOrderInTheDeadLetterQueue", run: func(t *testing.T, e *env) {
			url, dlq := e.fifoDeadLetters(t, 1)
			e.put(t, url, "g-1", "h-1", "g-2", "h-2", "g-3")
			for range 6 {
				e.pull(t, url, allAttributes)
			}
			var g, h []string
			for _, m := range e.pull(t, dlq, allAttributes) {
				if m.Attributes["MessageGroupId"] == "g" {
					g = append(g, m.Body)
				} else {
					h = append(h, m.Body)
				}
			}
			wantList(t, g, "g-1 g-2 g-3")
			wantList(t, h, "h-1 h-2")
		}},
		{action: receive, name: "AGroupGoesOnAfterItsDeadLetter", run: func(t *testing.T, e *env) {
			url, dlq := e.fifoDeadLetters(t, 1)
			e.put(t, url, "g-1", "g-2")
			wantReceived(t, e.pull(t, url, receiveArgs(1, 0)), "g-1")
			wantReceived(t, e.pull(t, url, receiveArgs(1, 30)), "g-2")
			wantReceived(t, e.pull(t, dlq, allAttributes), "g-1")
		}},
		{action: "SetQueueAttributes", name: "CyclesOfDeadLetterQueues", run: func(t *testing.T, e *env) {
			a := e.create(t, attrs{"VisibilityTimeout": "0"})
			b := e.withDeadLetters(t, a, 1)
			e.setAttributes(t, a, attrs{"RedrivePolicy": redriveTo(e.arn(t, b), 1)})
			e.send(t, a, "b")
			// Each queue counts only the receives since the message arrived in it.
			for range 2 {
				for _, url := range []string{a, b} {
					wantReceived(t, e.pull(t, url, allAttributes), "b")
					wantReceived(t, e.pull(t, url, allAttributes), "")
				}
			}
		}},
	}
	for _, n := range []int{2, 4, 10} {
		cases = append(cases, conformanceCase{action: receive, name: fmt.Sprintf("%dMessagesIn%dSingleReceives", n, 2*n), run: func(t *testing.T, e *env) {
			dlq := e.create(t, nil)
			url := e.withDeadLetters(t, dlq, 1)
			for i := range n {
				e.send(t, url, fmt.Sprint(i))
			}
			for range 2 * n {
				e.pull(t, url, receiveArgs(1, 0))
			}
			e.wantCounts(t, dlq, counts{Visible: fmt.Sprint(n), InFlight: "0", Delayed: "0"})
		}})
	}
	runConformance(t, cases)
}

var reportsOfDeadLetters = []bugReport{
	{18, "ExactCount", func(t *testing.T, e *env) {
		for _, times := range []int{1, 3} {
			dlq := e.create(t, nil)
			u := e.withDeadLetters(t, dlq, times)
			e.send(t, u, "m")
			for i := range times {
				if m := e.receiveOne(t, u); receiveCount(m) != fmt.Sprint(i+1) {
					t.Errorf("receive count %s, want %d", receiveCount(m), i+1)
				}
				e.wantCounts(t, u, counts{Visible: "1", InFlight: "0", Delayed: "0"})
			}
			e.wantNothing(t, u)
			e.wantCounts(t, u, counts{Visible: "0", InFlight: "0", Delayed: "0"})
			wantBodies(t, e.receive(t, dlq), "m")
		}
	}, nil},
	{18, "MoveOnTheNextReceive", func(t *testing.T, e *env) {
		dlq := e.create(t, nil)
		u := e.create(t, attrs{"VisibilityTimeout": "1", "RedrivePolicy": redriveTo(e.arn(t, dlq), 1)})
		e.send(t, u, "m")
		e.receiveOne(t, u)
		time.Sleep(5 * time.Second)
		e.wantCounts(t, u, counts{Visible: "1", InFlight: "0", Delayed: "0"})
		e.wantCounts(t, dlq, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		e.wantNothing(t, u)
		e.wantCounts(t, u, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		e.wantCounts(t, dlq, counts{Visible: "1", InFlight: "0", Delayed: "0"})
		wantBodies(t, e.receive(t, dlq), "m")
	}, nil},
	{18, "NoDeadLetterQueue", func(t *testing.T, e *env) {
		dlq := e.create(t, nil)
		arn := e.arn(t, dlq)
		u := e.create(t, attrs{"VisibilityTimeout": "0"})
		for _, policy := range []string{
			redriveTo(arn+"-none", 1), redriveTo("not-an-arn", 1), `{"deadLetterTargetArn":"` + arn + `"}`, redriveTo(arn, 0), redriveTo(arn, 1001),
			`{"deadLetterTargetArn":"` + arn + `","maxReceiveCount":"abc"}`, redriveTo(e.arn(t, e.createFIFO(t, nil)), 1),
		} {
			e.call(t, "SetQueueAttributes", args{"QueueUrl": u, "Attributes": attrs{"RedrivePolicy": policy}}).wantStatus(t, 400).wantCode(t, "InvalidParameterValue").
				wantShape(t, coralShape+"InvalidParameterValueException")
			e.wantAttributes(t, u, attrs{"RedrivePolicy": ""})
		}
		e.setAttributes(t, u, attrs{"RedrivePolicy": redriveTo(arn, 1)})
		e.send(t, u, "m")
		e.deleteQueue(t, dlq)
		for range 5 {
			wantBodies(t, e.receive(t, u), "m")
		}
		e.wantCounts(t, u, counts{Visible: "1", InFlight: "0", Delayed: "0"})
	}, nil},
	// The reports would keep the deduplication IDs; AWS documents that a moved
	// message has its own ID for one.
	{18, "EqualBodiesIntoFIFO", func(t *testing.T, e *env) {
		dlq := e.createFIFO(t, nil)
		u := e.createFIFO(t, attrs{"ContentBasedDeduplication": "true", "VisibilityTimeout": "0", "RedrivePolicy": redriveTo(e.arn(t, dlq), 1)})
		e.send(t, u, "same", inGroup("g"), withDedupID("d1"))
		e.send(t, u, "same", inGroup("g"), withDedupID("d2"))
		// Messages sent directly to the dead-letter queue do not deduplicate moved
		// ones.
		e.send(t, dlq, "its own", inGroup("h"), withDedupID("d1"))
		e.delete(t, dlq, e.receiveOne(t, dlq))
		sent := e.receive(t, u)
		wantBodies(t, sent, "same", "same")
		e.wantNothing(t, u)
		e.wantCounts(t, u, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		got := e.receive(t, dlq)
		wantBodies(t, got, "same", "same")
		for i, m := range got {
			if *m.MessageId != *sent[i].MessageId || m.Attributes["MessageGroupId"] != "g" || m.Attributes["MessageDeduplicationId"] != *m.MessageId ||
				m.Attributes["DeadLetterQueueSourceArn"] != e.arn(t, u) {
				t.Errorf("message %d is %s with %v", i, *m.MessageId, m.Attributes)
			}
		}
	}, nil},
	{18, "OldHandleAfterTheMove", func(t *testing.T, e *env) {
		dlq := e.create(t, nil)
		u := e.create(t, attrs{"VisibilityTimeout": "2", "RedrivePolicy": redriveTo(e.arn(t, dlq), 1)})
		e.send(t, u, "m")
		m := e.receiveOne(t, u)
		time.Sleep(4 * time.Second)
		e.wantNothing(t, u)
		e.call(t, "DeleteMessage", args{"QueueUrl": u, "ReceiptHandle": *m.ReceiptHandle}).wantOK(t)
		e.call(t, "ChangeMessageVisibility", args{"QueueUrl": u, "ReceiptHandle": *m.ReceiptHandle, "VisibilityTimeout": 0}).wantCode(t, "InvalidParameterValue")
		e.call(t, "DeleteMessage", args{"QueueUrl": dlq, "ReceiptHandle": *m.ReceiptHandle}).wantCode(t, "ReceiptHandleIsInvalid")
		wantBodies(t, e.receive(t, dlq), "m")
	}, nil},
}

// A dead-lettered message is unchanged, and also names its source queue.
func TestDeadLetter(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		dlq := e.create(t, nil)
		url := e.withDeadLetters(t, dlq, 2)
		e.call(t, "SendMessage", args{
			"QueueUrl": url, "MessageBody": "b", "MessageAttributes": map[string]args{"color": {"DataType": "String", "StringValue": "blue"}},
			"MessageSystemAttributes": map[string]args{"AWSTraceHeader": {"DataType": "String", "StringValue": "Root=1"}},
		}).wantOK(t)
		e.receiveOne(t, url)
		last := e.receiveOne(t, url)
		e.wantNothing(t, url)
		got := e.receiveOne(t, dlq)
		want := last.Attributes
		want["ApproximateReceiveCount"] = "3"
		want["DeadLetterQueueSourceArn"] = e.arn(t, url)
		if diff := cmp.Diff(want, got.Attributes); diff != "" {
			t.Errorf("attributes (-want +got):\n%s", diff)
		}
		if *got.MessageId != *last.MessageId || *got.Body != "b" || *got.MD5OfMessageAttributes != "da1b33cc3cbfe8b1630921e78e6b9880" {
			t.Errorf("it came as %+v", got)
		}
		e.delete(t, dlq, got)
		e.wantCounts(t, dlq, counts{Visible: "0", InFlight: "0", Delayed: "0"})
	})
}

// Known difference: a dead letter has arrived when the receive that moved it is
// answered.
func TestDiff19DeadLettersMoveImmediately(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		dlq := e.create(t, nil)
		url := e.withDeadLetters(t, dlq, 1)
		e.send(t, url, "b")
		e.receiveOne(t, url)
		e.wantNothing(t, url)
		wantBodies(t, e.receive(t, dlq), "b")
	})
}
