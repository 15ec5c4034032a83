package api_test

import (
	"testing"
	"time"

	"queues/gateway/requestlog"
)

func TestSuccessesDoNotDisplaceAFailedCall(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("orders")
	e.called("lost", named("missing"), time.Millisecond)
	for range requestlog.MaxCalls + 100 {
		e.called("shop", named("orders"), time.Millisecond)
	}
	e.get("/api/calls?errors=true").wantFields("errors", 1, "calls.*.caller", "[lost]")

	for range requestlog.MaxCalls + requestlog.MaxOlderFailures {
		e.called("shop", named("missing"), time.Millisecond)
	}
	e.get("/api/calls?find=lost").wantFields("calls.#", 0)
}

func TestCallsAreFoundByBothNamesOfAnError(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.called("shop", named("missing"), time.Millisecond)
	for _, code := range []string{"QueueDoesNotExist", "AWS.SimpleQueueService.NonExistentQueue"} {
		e.get("/api/calls?find="+code).wantFields("calls.#", 1)
	}
}

func TestErrorStaysListedAfterTheMinuteThatCountsIt(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.called("lost", named("missing"), time.Millisecond)

	e.clock.Advance(59 * time.Second)
	e.get("/api/calls?errors=true").wantFields("rate", 1, "errors", 1, "calls.#", 1)

	e.clock.Advance(time.Second)
	e.get("/api/calls?errors=true").wantFields("rate", 0, "errors", 0, "calls.#", 1)
}
