package integration

import (
	"testing"
	"time"
)

func TestConformancePurgeQueue(t *testing.T) {
	const action = "PurgeQueue"
	runConformance(t, []conformanceCase{
		responds(action, "ItsAnswerIsEmpty", args{}, "", ""),
		{action: action, name: "MessagesInEveryStateAtOnceAndForGood", run: func(t *testing.T, e *env) {
			url := e.create(t, nil)
			e.sendBatch(t, url, "in flight", "visible")
			e.send(t, url, "delayed", delayed(5))
			e.receiveOne(t, url, upTo(1), hideFor(5))
			e.wantCounts(t, url, counts{Visible: "1", InFlight: "1", Delayed: "1"})
			e.purge(t, url)
			e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "0"})
			e.wantNothing(t, url)
			time.Sleep(10 * time.Second)
			e.wantCounts(t, url, counts{Visible: "0", InFlight: "0", Delayed: "0"})
			e.wantNothing(t, url)
		}},
		{action: action, name: "WhatIsSentAfterItIsKept", run: func(t *testing.T, e *env) {
			url := e.create(t, nil)
			e.send(t, url, "before")
			e.purge(t, url)
			e.send(t, url, "after")
			wantBodies(t, e.receive(t, url, hideFor(600)), "after")
			time.Sleep(10 * time.Second)
			e.wantCounts(t, url, counts{Visible: "0", InFlight: "1", Delayed: "0"})
		}},
		{action: action, name: "FIFOIdsAreForgotten", run: func(t *testing.T, e *env) {
			url := e.createFIFO(t, nil)
			e.put(t, url, "g-1")
			e.purge(t, url)
			e.put(t, url, "g-1")
			wantBodies(t, e.receive(t, url), "g-1")
		}},
		conformanceCase{action: action, name: "TwiceWithinAMinute", run: func(t *testing.T, e *env) {
			in := e.withFixtures(t, action, args{})
			e.call(t, action, in).wantOK(t)
			e.send(t, "q", "b")
			time.Sleep(59 * time.Second)
			e.call(t, action, in).wantRejection(t, e, batchPrefix+"PurgeQueueInProgress", "Only one PurgeQueue operation on q is allowed every 60 seconds.")
			e.wantCounts(t, "q", counts{Visible: "1", InFlight: "0", Delayed: "0"})
			time.Sleep(2 * time.Second)
			e.call(t, action, in).wantOK(t)
			e.wantCounts(t, "q", counts{Visible: "0", InFlight: "0", Delayed: "0"})
		}}.reportedAs(20),
	})
}
