package api_test

import (
	"net/url"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
	"queues/gateway/requestlog"
)

// called records a send in the request log.
func (e *env) called(by string, name engine.QueueName, took time.Duration) {
	trace := e.calls.Begin(requestlog.Who{Name: by, Address: "10.0.9.2", Client: "aws-cli/2", Namespace: name.Namespace})
	q, err := e.store.FindQueue(e.t.Context(), name)
	trace.Opened(engine.ActionSend, name, q)
	if err != nil {
		trace.End("SendMessage", 400, took, &requestlog.Failure{Code: "QueueDoesNotExist", Text: "No such queue."})
		return
	}
	trace.End("SendMessage", 200, took, nil)
}

func TestCallsIncludeStatisticsAndHints(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.get("/api/calls").wantFields("calls.#", 0, "rate", 0, "p99", 0)
	e.create("orders")
	e.called("early", named("orders"), time.Second)
	e.clock.Advance(time.Minute)
	for i := range 99 {
		e.called("shop", named("orders"), time.Duration(i+1)*100*time.Microsecond)
	}
	elsewhere := named("orders")
	elsewhere.Region = "eu-west-1"
	e.called("Jordan", elsewhere, 11*time.Millisecond)

	e.get("/api/calls?limit=2").wantFields("calls.*.caller", "[Jordan shop]", "rate", 100, "errors", 1, "slow", 1, "p50", 5, "p99", 9.9,
		"history.calls.539", 1, "history.calls.599", 100, "history.errors.599", 1)
	e.get("/api/calls?errors=true").wantFields("calls.#", 1, "calls.0.code", "QueueDoesNotExist", "calls.0.text", "No such queue.", "calls.0.ms", 11,
		"calls.0.region", "eu-west-1", "calls.0.hint", "The queue orders exists in us-east-1. This call was signed for eu-west-1, so correct the client's region.")
	e.get("/api/calls?slow=true").wantFields("calls.*.caller", "[Jordan early]")
	e.get("/api/calls?find=jORD").wantFields("calls.#", 1)
	for _, query := range []string{"after=x", "after=1", "after=1--1", "waitSeconds=26", "errors=maybe", "limit=0"} {
		e.do("GET", "/api/calls?"+query, nil).wantError(400, "invalid_request")
	}
}

func TestSlowCallIsCountedAfterOthersDisplaceIt(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("orders")
	e.called("shop", named("orders"), time.Second)
	for range requestlog.MaxCalls {
		e.called("shop", named("orders"), time.Millisecond)
	}
	e.get("/api/calls").wantFields("rate", requestlog.MaxCalls+1, "slow", 1, "p99", 1)
}

func TestLatenciesIncludeEveryMergedCall(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	for _, took := range []time.Duration{30 * time.Millisecond, 20 * time.Millisecond, time.Millisecond} {
		trace := e.calls.Begin(requestlog.Who{})
		trace.Opened(engine.ActionReceive, named("sms"), &engine.Queue{})
		trace.End("ReceiveMessage", 200, took, nil)
	}
	e.get("/api/calls").wantFields("calls.#", 1, "rate", 3, "slow", 2, "p50", 20, "p99", 30)
}

func TestMergedCallKeepsItsID(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	poll := func() {
		trace := e.calls.Begin(requestlog.Who{})
		trace.Opened(engine.ActionReceive, named("sms"), &engine.Queue{})
		e.clock.Advance(20 * time.Second)
		trace.End("ReceiveMessage", 200, 0, nil)
	}

	poll()
	first := e.get("/api/calls").wantFields("calls.0.text", "empty", "calls.0.waited", 20)
	poll()
	e.get("/api/calls?after="+first.at("next")).wantFields("calls.0.id", first.at("calls.0.id"), "calls.0.folded", 2, "calls.0.since", first.at("calls.0.at"))
}

func TestCallsAreForOperators(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	e.called("stranger", engine.QueueName{Namespace: engine.Namespace{Account: "111111111111", Region: home.Region}, Name: "theirs"}, 0)
	e.as("sqs:*", "queue:Peek", "queue:Edit").do("GET", "/api/calls", nil).wantError(403, "access_denied")
	e.as("queue:Operate").get("/api/calls").wantFields("calls.0.account", "111111111111")
}

func TestListCallsLongPolls(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		e := newEnv(t)
		next := e.get("/api/calls").at("next")
		// follow parks a request, which must wait through first and end with then.
		follow := func(first, then func()) response {
			got := make(chan response, 1)
			go func() { got <- e.do("GET", "/api/calls?waitSeconds=25&after="+next, nil) }()
			synctest.Wait()

			first()
			synctest.Wait()
			if len(got) > 0 {
				t.Error("want the request to wait, got an answer")
			}

			then()
			a := (<-got).wantStatus(200)
			next = a.at("next")
			return a
		}
		call := func(by string) func() { return func() { e.called(by, named("q"), 0) } }
		pass := func(d time.Duration) func() { return func() { e.clock.Advance(d) } }

		follow(pass(5*time.Second), call("a")).wantFields("calls.*.caller", "[a]")
		follow(call("b"), pass(time.Second)).wantFields("calls.*.caller", "[b]") // once a second at most
		follow(pass(24*time.Second), pass(time.Second)).wantFields("calls.#", 0)
		next = "18446744073709551615-9999999999999" // of a node whose clock is ahead
		follow(pass(0), pass(time.Second)).wantFields("calls.#", 2)
		follow(pass(0), func() { e.must(e.server.Shutdown(t.Context())) }).wantFields("calls.#", 0)
	})
}

func FuzzCallsCursor(f *testing.F) {
	f.Add("1-2")
	f.Add("-")
	f.Fuzz(func(t *testing.T, after string) {
		if got := newEnv(t).do("GET", "/api/calls?after="+url.QueryEscape(after), nil); got.Code >= 500 {
			t.Errorf("%s = %d %s, want a status below 500", got.call, got.Code, got.Body)
		}
	})
}
