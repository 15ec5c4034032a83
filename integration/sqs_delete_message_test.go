package integration

import (
	"strings"
	"testing"
	"time"
)

func TestConformanceDeleteMessage(t *testing.T) {
	const action = "DeleteMessage"
	handled := func(url, handle string) args { return args{"QueueUrl": url, "ReceiptHandle": handle} }
	// forged returns a case in which an altered receipt handle is rejected.
	forged := func(name string, change func(string) string) conformanceCase {
		return conformanceCase{action: action, name: name, run: func(t *testing.T, e *env) {
			in := e.withFixtures(t, action, args{"ReceiptHandle": "%HANDLE"})
			e.call(t, action, handled("q", change(in["ReceiptHandle"].(string)))).wantRejection(t, e, badHandle, anyText)
			e.wantCounts(t, "q", counts{Visible: "0", InFlight: "1", Delayed: "0"})
		}}
	}
	runConformance(t, []conformanceCase{
		responds(action, "ItsAnswerIsEmpty", args{"ReceiptHandle": "%HANDLE"}, "", ""),
		rejected(action, "WithoutAHandle", args{}, noParam, "The request must contain the parameter ReceiptHandle."),
		rejected(action, "AnEmptyHandle", args{"ReceiptHandle": ""}, noParam, "The request must contain the parameter ReceiptHandle."),
		rejected(action, "AMalformedHandle", args{"ReceiptHandle": "garbage"}, badHandle, `The input receipt handle "garbage" is not a valid receipt handle.`),
		rejected(action, "FIFOAMalformedHandle", args{"QueueUrl": "q.fifo", "ReceiptHandle": "garbage"}, badHandle, `The input receipt handle "garbage" is not a valid receipt handle.`),
		rejected(action, "AHandleLongerThan1024", args{"ReceiptHandle": strings.Repeat("h", 1025)}, badHandle, anyText),
		forged("AHandleWithOneCharacterChanged", tampered),
		forged("AHandleCutOff", func(h string) string { return h[:len(h)-1] }),
		forged("AHandleWithMoreAfterIt", func(h string) string { return h + "AAAA" }),
		{action: action, name: "AHandleOfAnotherQueue", run: func(t *testing.T, e *env) {
			e.withFixtures(t, action, args{})
			other := e.create(t, nil)
			e.send(t, other, "b")
			handle := *e.receiveOne(t, other).ReceiptHandle
			e.call(t, action, handled("q", handle)).wantRejection(t, e, badHandle, `The receipt handle "`+handle+`" is not valid for this queue.`)
			e.wantCounts(t, other, counts{Visible: "0", InFlight: "1", Delayed: "0"})
		}},
		conformanceCase{action: action, name: "AMessageMayBeDeletedManyTimes", run: func(t *testing.T, e *env) {
			in := e.withFixtures(t, action, args{"ReceiptHandle": "%HANDLE"})
			for range 4 {
				e.call(t, action, in).wantOK(t)
			}
			e.wantCounts(t, "q", counts{Visible: "0", InFlight: "0", Delayed: "0"})
		}}.reportedAs(13),
		{action: action, name: "AMessageThatHasExpired", run: func(t *testing.T, e *env) {
			url := e.create(t, attrs{"MessageRetentionPeriod": "60"})
			e.send(t, url, "b")
			m := e.receiveOne(t, url)
			time.Sleep(61 * time.Second)
			e.call(t, action, handled(url, *m.ReceiptHandle)).wantOK(t)
		}},
		{action: action, name: "AfterTheTimeout", run: func(t *testing.T, e *env) {
			url := e.create(t, attrs{"VisibilityTimeout": "1"})
			e.send(t, url, "b")
			m := e.receiveOne(t, url)
			time.Sleep(2 * time.Second)
			e.call(t, action, handled(url, *m.ReceiptHandle)).wantOK(t)
			e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		}},
		{action: action, name: "AHandleFromBeforeTheLastReceive", run: func(t *testing.T, e *env) {
			url := e.create(t, attrs{"VisibilityTimeout": "1"})
			e.send(t, url, "b")
			first := e.receiveOne(t, url)
			time.Sleep(2 * time.Second)
			e.receiveOne(t, url, hideFor(30))
			e.call(t, action, handled(url, *first.ReceiptHandle)).wantOK(t)
			e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		}},
		conformanceCase{action: action, name: "FIFOAfterTheTimeout", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, attrs{"VisibilityTimeout": "1"})
			e.put(t, url, "g-1")
			handle := *e.receiveOne(t, url).ReceiptHandle
			time.Sleep(2 * time.Second)
			e.call(t, action, handled(url, handle)).wantRejection(t, e, badParam, "Value "+handle+" for parameter ReceiptHandle is invalid. Reason: The receipt handle has expired.")
			e.wantCounts(t, url, counts{Visible: "1", InFlight: "0", Delayed: "0"})
		}}.reportedAs(13),
		{action: action, name: "FIFOWithinAnExtendedTimeout", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, attrs{"VisibilityTimeout": "1"})
			e.put(t, url, "g-1")
			m := e.receiveOne(t, url)
			e.changeVisibility(t, url, m, 30)
			time.Sleep(20 * time.Second)
			e.call(t, action, handled(url, *m.ReceiptHandle)).wantOK(t)
			e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		}},
		{action: action, name: "AHandleFromBeforeAPurge", run: func(t *testing.T, e *env) {
			in := e.withFixtures(t, action, args{"ReceiptHandle": "%HANDLE"})
			e.purge(t, "q")
			e.call(t, action, in).wantOK(t)
		}},
	})
}

func TestConformanceDeleteMessageBatch(t *testing.T) {
	const action = "DeleteMessageBatch"
	runConformance(t, []conformanceCase{
		responds(action, "TheFormOfItsAnswer", args{"Entries": list{args{"Id": "a", "ReceiptHandle": "%HANDLE"}}},
			`{"Successful":[{"Id":"a"}]}`, `<DeleteMessageBatchResult><DeleteMessageBatchResultEntry><Id>a</Id></DeleteMessageBatchResultEntry></DeleteMessageBatchResult>`),
		responds(action, "NoSuccessesAreNoList", args{"Entries": list{args{"Id": "a", "ReceiptHandle": "x"}}},
			`{"Failed":[{"Code":"ReceiptHandleIsInvalid","Id":"a","Message":"The input receipt handle \"x\" is not a valid receipt handle.","SenderFault":true}]}`,
			`<DeleteMessageBatchResult><BatchResultErrorEntry><Id>a</Id><Code>ReceiptHandleIsInvalid</Code><Message>The input receipt handle &quot;x&quot; is not a valid receipt handle.</Message><SenderFault>true</SenderFault></BatchResultErrorEntry></DeleteMessageBatchResult>`),
		entryFails(action, "AMalformedHandle", args{"ReceiptHandle": "garbage"}, badHandle, `The input receipt handle "garbage" is not a valid receipt handle.`),
		entryFails(action, "WithoutAHandle", args{}, noParam, "The request must contain the parameter ReceiptHandle."),
		entryFails(action, "AnEmptyHandle", args{"ReceiptHandle": ""}, noParam, "The request must contain the parameter ReceiptHandle."),
		{action: action, name: "TheSameHandleTwice", run: func(t *testing.T, e *env) {
			in := e.withFixtures(t, action, args{"Entries": list{args{"Id": "a", "ReceiptHandle": "%HANDLE"}, args{"Id": "b", "ReceiptHandle": "%HANDLE"}}})
			ok, failed := e.call(t, action, in).batch(t, e, action)
			wantList(t, ok, "a b")
			wantFailedEntries(t, failed)
		}},
		{action: action, name: "FIFOAfterTheTimeout", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, attrs{"VisibilityTimeout": "1"})
			e.put(t, url, "g-1")
			handle := *e.receiveOne(t, url).ReceiptHandle
			time.Sleep(2 * time.Second)
			ok, failed := e.call(t, action, args{"QueueUrl": url, "Entries": list{args{"Id": "a", "ReceiptHandle": handle}}}).batch(t, e, action)
			wantList(t, ok, "")
			wantFailedEntries(t, failed, batchEntry{
				ID:          "a",
				Code:        badParam,
				Message:     "Value " + handle + " for parameter ReceiptHandle is invalid. Reason: The receipt handle has expired.",
				SenderFault: true,
			})
			e.wantCounts(t, url, counts{Visible: "1", InFlight: "0", Delayed: "0"})
		}},
		{action: action, name: "HandlesOfAnotherQueueFailAlone", run: func(t *testing.T, e *env) {
			url := e.create(t, nil)
			elsewhere := e.create(t, nil)
			e.sendBatch(t, url, "1", "2", "3")
			e.send(t, elsewhere, "4")
			ms := e.receive(t, url)
			foreign := *e.receiveOne(t, elsewhere).ReceiptHandle
			ok, failed := e.call(t, action, args{"QueueUrl": url, "Entries": list{
				args{"Id": "msg-id-1", "ReceiptHandle": *ms[0].ReceiptHandle}, args{"Id": "foreign", "ReceiptHandle": foreign}, args{"Id": "_", "ReceiptHandle": *ms[1].ReceiptHandle},
			}}).batch(t, e, action)
			wantList(t, ok, "msg-id-1 _")
			wantFailedEntries(t, failed, batchEntry{
				ID:          "foreign",
				Code:        badHandle,
				Message:     `The receipt handle "` + foreign + `" is not valid for this queue.`,
				SenderFault: true,
			})
			e.wantCounts(t, url, counts{Visible: "0", InFlight: "1", Delayed: "0"})
			e.wantCounts(t, elsewhere, counts{Visible: "0", InFlight: "1", Delayed: "0"})
		}},
	})
}

func TestConformanceDeletes(t *testing.T) {
	const del = "DeleteMessage"
	runConformance(t, []conformanceCase{
		{action: del, name: "OlderHandleDeletesAMessageThatNobodyHolds", run: func(t *testing.T, e *env) {
			url := e.create(t, nil)
			e.send(t, url, "b")
			first := e.receiveHandle(t, url, 0)
			e.receiveHandle(t, url, 0)
			e.remove(t, url, first).wantVoid(t, del)
			e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "0"})
		}},
		{action: del, name: "OlderHandleOnAFIFOQueue", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, nil)
			e.put(t, url, "g-1")
			first := e.receiveHandle(t, url, 1)
			time.Sleep(2 * time.Second)
			second := e.receiveHandle(t, url, 30)
			e.remove(t, url, first).wantHandleRejected(t, first, expiredText)
			e.wantCounts(t, url, counts{Visible: "0", InFlight: "1", Delayed: "0"})
			e.remove(t, url, second).wantVoid(t, del)
		}},
		{action: del, name: "DeletedOnAFIFOQueue", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, nil)
			e.put(t, url, "g-1")
			handle := e.receiveHandle(t, url, 30)
			e.remove(t, url, handle).wantOK(t)
			e.remove(t, url, handle).wantVoid(t, del)
		}},
		{action: "ChangeMessageVisibilityBatch", name: "EntryByEntryOnAFIFOQueue", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, nil)
			e.put(t, url, "g-1", "h-1")
			ms := e.pull(t, url, allAttributes)
			e.remove(t, url, ms[0].ReceiptHandle).wantOK(t)
			ok, failed := callBatch(t, e, "ChangeMessageVisibilityBatch", url,
				args{"Id": "gone", "ReceiptHandle": ms[0].ReceiptHandle, "VisibilityTimeout": 0}, args{"Id": "free", "ReceiptHandle": ms[1].ReceiptHandle, "VisibilityTimeout": 0})
			wantList(t, ok, "free")
			if len(failed) != 1 || failed[0].Id != "gone" || !failed[0].SenderFault {
				t.Errorf("failed: %+v", failed)
			}
			wantReceived(t, e.pull(t, url, allAttributes), "h-1")
		}},
	})
}
