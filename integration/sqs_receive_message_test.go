package integration

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// The semantics of receives are elsewhere; this is what a request may say.
func TestConformanceReceiveMessage(t *testing.T) {
	const action = "ReceiveMessage"
	const (
		most   = " for parameter MaxNumberOfMessages is invalid. Reason: Must be between 1 and 10, if provided."
		wait   = " for parameter WaitTimeSeconds is invalid. Reason: Must be >= 0 and <= 20, if provided."
		hidden = " for parameter VisibilityTimeout is invalid. Reason: Must be >= 0 and <= 43200, if provided."
	)
	// received returns a case that checks how many of eleven messages one call returns.
	received := func(name string, in args, want int) conformanceCase {
		return conformanceCase{action: action, name: name, timeless: true, run: func(t *testing.T, e *env) {
			in := e.withFixtures(t, action, in)
			e.sendBatch(t, "q", "1", "2", "3", "4", "5", "6", "7", "8", "9", "10")
			e.send(t, "q", "11")
			if n := len(e.call(t, action, in).messages(t)); n != want {
				t.Errorf("received %d, want %d", n, want)
			}
		}}
	}
	// plain returns a case in which a message comes without any attribute.
	plain := func(name string, in args) conformanceCase {
		return conformanceCase{action: action, name: name, timeless: true, run: func(t *testing.T, e *env) {
			in := e.withFixtures(t, action, in)
			sent := e.send(t, "q", "b")
			r := e.call(t, action, in)
			m := r.messages(t)[0]
			r.wantResponse(t, e, action,
				`{"Messages":[{"MessageId":"`+*sent.MessageId+`","ReceiptHandle":"`+m.ReceiptHandle+`","MD5OfBody":"92eb5ffee6ae2fec3ad71c777531578f","Body":"b"}]}`,
				"<ReceiveMessageResult><Message><MessageId>"+*sent.MessageId+"</MessageId><ReceiptHandle>"+m.ReceiptHandle+"</ReceiptHandle><MD5OfBody>92eb5ffee6ae2fec3ad71c777531578f</MD5OfBody><Body>b</Body></Message></ReceiveMessageResult>")
		}}
	}
	runConformance(t, []conformanceCase{
		responds(action, "AnEmptyQueue", args{}, "{}", "<ReceiveMessageResult/>"),
		plain("WithoutNamesNoAttributes", args{}),
		plain("UnknownSystemAttributesAreIgnored", args{"MessageSystemAttributeNames": list{"not-a-real-name"}}),
		plain("UnknownNamesInTheOlderListAreIgnored", args{"AttributeNames": list{"not-a-real-name", "Policy"}}),
		plain("UnknownMessageAttributesAreIgnored", args{"MessageAttributeNames": list{"AWS.", "..x", "nothing"}}),
		plain("SystemAttributesThatTheMessageHasNot", args{"MessageSystemAttributeNames": list{"SequenceNumber", "DeadLetterQueueSourceArn", "MessageGroupId"}}),
		received("OneUnlessToldOtherwise", args{}, 1),
		received("TenAtMost", args{"MaxNumberOfMessages": 10}, 10),
		rejected(action, "NoMessages", args{"MaxNumberOfMessages": 0}, badParam, "Value 0"+most),
		rejected(action, "MinusOneMessage", args{"MaxNumberOfMessages": -1}, badParam, "Value -1"+most),
		rejected(action, "ElevenMessages", args{"MaxNumberOfMessages": 11}, badParam, "Value 11"+most),
		rejected(action, "AWaitOf21", args{"WaitTimeSeconds": 21}, badParam, "Value 21"+wait),
		rejected(action, "ANegativeWait", args{"WaitTimeSeconds": -1}, badParam, "Value -1"+wait),
		rejected(action, "ATimeoutOf43201", args{"VisibilityTimeout": 43201}, badParam, "Value 43201"+hidden),
		rejected(action, "ANegativeTimeout", args{"VisibilityTimeout": -1}, badParam, "Value -1"+hidden),
		accepted(action, "ATimeoutOf43200", args{"VisibilityTimeout": 43200}),
		accepted(action, "ATimeoutOfZero", args{"VisibilityTimeout": 0}),
		accepted(action, "AWaitOf20", args{"WaitTimeSeconds": 20}).needsClock(),
		{action: action, name: "AnAttemptIdOnAStandardQueueIsIgnored", run: func(t *testing.T, e *env) {
			url := e.create(t, nil)
			e.sendBatch(t, url, "1", "2")
			for range 2 {
				e.pullOne(t, url, args{"ReceiveRequestAttemptId": "a"})
			}
			wantReceived(t, e.pull(t, url, args{"ReceiveRequestAttemptId": "no id at all"}), "")
		}},
		accepted(action, "FIFOAnAttemptId", args{"QueueUrl": "q.fifo", "ReceiveRequestAttemptId": "aZ0!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~"}),
		rejected(action, "FIFOAnAttemptIdWithABlank", args{"QueueUrl": "q.fifo", "ReceiveRequestAttemptId": "a b"}, badParam, anyText),
		rejected(action, "FIFOAnAttemptIdOf129", args{"QueueUrl": "q.fifo", "ReceiveRequestAttemptId": strings.Repeat("a", 129)}, badParam, anyText),
	})
}

func TestConformanceReceive(t *testing.T) {
	runConformance(t, []conformanceCase{
		{action: "ReceiveMessage", name: "NeverMoreThanAsked", run: func(t *testing.T, e *env) {
			url := e.create(t, nil)
			e.flood(t, url, "g", 30)
			for n := 1; n <= 7; n++ {
				if got := e.pull(t, url, args{"MaxNumberOfMessages": n}); len(got) != n {
					t.Errorf("asked for %d, got %d", n, len(got))
				}
			}
		}},
		{action: "ReceiveMessage", name: "InTheOrderOfTheSends", run: func(t *testing.T, e *env) {
			url := e.create(t, nil)
			var want []string
			for i := range 100 {
				e.send(t, url, fmt.Sprint(i))
				want = append(want, fmt.Sprint(i))
			}
			var got []string
			for range 10 {
				got = append(got, strings.Fields(bodiesOf(e.pull(t, url, allAttributes)))...)
			}
			wantList(t, got, strings.Join(want, " "))
		}},
		{action: "ReceiveMessage", name: "BackAtItsPlaceAfterTheTimeout", run: func(t *testing.T, e *env) {
			url := e.create(t, nil)
			e.send(t, url, "1")
			e.pull(t, url, args{"VisibilityTimeout": 1})
			e.send(t, url, "2")
			time.Sleep(time.Second)
			wantReceived(t, e.pull(t, url, allAttributes), "1 2")
		}},
		{action: "ReceiveMessage", name: "DelayOfTheMessageElseOfTheQueue", run: func(t *testing.T, e *env) {
			url := e.create(t, attrs{"DelaySeconds": "5"})
			for body, delay := range map[string]any{"own": 2, "none": 0, "queue's": nil} {
				e.call(t, "SendMessage", args{"QueueUrl": url, "MessageBody": body, "DelaySeconds": delay}).wantOK(t)
			}
			wantReceived(t, e.pull(t, url, allAttributes), "none")
			time.Sleep(2 * time.Second)
			wantReceived(t, e.pull(t, url, allAttributes), "own")
			time.Sleep(3 * time.Second)
			wantReceived(t, e.pull(t, url, allAttributes), "queue's")
		}},
		{action: "ReceiveMessage", name: "ExpiredMessagesAreGone", run: func(t *testing.T, e *env) {
			url := e.create(t, attrs{"MessageRetentionPeriod": "60"})
			e.send(t, url, "waiting")
			held := e.pullOne(t, url, args{"VisibilityTimeout": 600})
			e.send(t, url, "visible")
			e.send(t, url, "delayed", delayed(90))
			time.Sleep(61 * time.Second)
			e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "0"})
			wantReceived(t, e.pull(t, url, allAttributes), "")
			e.call(t, "DeleteMessage", args{"QueueUrl": url, "ReceiptHandle": held.ReceiptHandle}).wantVoid(t, "DeleteMessage")
		}},
		{action: "ReceiveMessage", name: "TheRetentionCountsFromTheSend", run: func(t *testing.T, e *env) {
			url := e.create(t, attrs{"MessageRetentionPeriod": "60"})
			e.send(t, url, "b")
			time.Sleep(59 * time.Second)
			wantReceived(t, e.pull(t, url, args{"VisibilityTimeout": 0}), "b")
			time.Sleep(time.Second)
			wantReceived(t, e.pull(t, url, nil), "")
		}},
		{action: "ReceiveMessage", name: "AHandleForEachReceive", run: func(t *testing.T, e *env) {
			url := e.create(t, attrs{"VisibilityTimeout": "0"})
			e.send(t, url, "b")
			seen := map[string]string{}
			for i := range 5 {
				m := e.pullOne(t, url, allAttributes)
				if was, ok := seen[m.ReceiptHandle]; ok || m.Attributes["ApproximateReceiveCount"] != fmt.Sprint(i+1) || len(m.ReceiptHandle) > 1024 || len(m.MessageId) > 100 {
					t.Errorf("receive %d is %+v, seen %q", i, m, was)
				}
				seen[m.ReceiptHandle] = m.MessageId
			}
		}},
		{action: "ReceiveMessage", name: "TheCountRisesWithTheReceiveNotTheTimeout", run: func(t *testing.T, e *env) {
			url := e.create(t, attrs{"VisibilityTimeout": "1"})
			e.send(t, url, "b")
			e.pull(t, url, nil)
			time.Sleep(10 * time.Second)
			if m := e.pullOne(t, url, allAttributes); m.Attributes["ApproximateReceiveCount"] != "2" {
				t.Errorf("it came with %v", m.Attributes)
			}
		}},
		{action: "GetQueueAttributes", name: "CountersFollowTheStates", run: func(t *testing.T, e *env) {
			url := e.create(t, attrs{"DelaySeconds": "1", "VisibilityTimeout": "1"})
			e.send(t, url, "b")
			e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "1"})
			time.Sleep(time.Second)
			e.wantCounts(t, url, counts{Visible: "1", InFlight: "0", Delayed: "0"})
			m := e.receiveOne(t, url)
			e.wantCounts(t, url, counts{Visible: "0", InFlight: "1", Delayed: "0"})
			time.Sleep(time.Second)
			e.wantCounts(t, url, counts{Visible: "1", InFlight: "0", Delayed: "0"})
			e.delete(t, url, m)
			e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		}},
		conformanceCase{action: "GetQueueAttributes", name: "MessagesOfALockedGroupCountAsVisible", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, nil)
			e.put(t, url, "g-1", "g-2", "g-3")
			wantReceived(t, e.pull(t, url, nil), "g-1")
			e.wantCounts(t, url, counts{Visible: "2", InFlight: "1", Delayed: "0"})
			wantReceived(t, e.pull(t, url, allAttributes), "")
		}}.reportedAs(20),
	})
}

// Known difference: a standard queue returns messages in the order they were sent,
// a short poll finds whatever is there, and nothing comes twice without a
// timeout. AWS promises none of that.
func TestDiff08StandardQueuesAreStricterThanPromised(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		url := e.create(t, nil)
		var want []string
		for i := range 10 {
			var batch []string
			for j := range 10 {
				batch = append(batch, fmt.Sprint(i*10+j))
			}
			e.sendBatch(t, url, batch...)
			want = append(want, batch...)
		}
		for i := range 10 {
			wantBodies(t, e.receive(t, url), want[i*10:i*10+10]...)
		}
		e.wantNothing(t, url)
	})
}
