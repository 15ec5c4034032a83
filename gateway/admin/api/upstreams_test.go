package api_test

import (
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/upstream"
	"queues/engine/upstream/upstreamtest"
	"queues/gateway/admin/apitypes"
)

// upstreamURL lacks the name of a queue.
const upstreamURL = "https://sqs.eu-west-1.amazonaws.com/111111111111/"

// createWithUpstream makes a queue on both sides, in the stage proxy.
func (e *env) createWithUpstream(name string) response {
	e.t.Helper()
	e.create(name)
	in := apitypes.NewUpstream{Consent: apitypes.Consent{Accept: []string{"policy"}}, Address: e.aws.Create(name, nil)}
	return e.do("PUT", "/api/queues/"+name+"/upstream", in).wantStatus(200)
}

func TestUpstreamIsAddedSwitchedAndRemoved(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	const path = "/api/queues/q/upstream"
	e.get("/api/migration").wantFields("queues", "[]")
	e.createWithUpstream("q").wantFields("url", upstreamURL+"q", "stage", "proxy", "target", "proxy", "upstreamMessages", 0)
	e.send("q", "a", "b")
	e.clock.Advance(time.Minute)
	e.get("/api/migration").wantFields("queues.*.queue", "[q]", "queues.0.localMessages", 0, "queues.0.upstreamMessages", 2)
	e.do("POST", path+"/check", "{}").wantStatus(200).wantFields("findings.0.level", "ok", "findings.0.text", "Messages upstream: 2.")

	e.do("POST", path+"/switch", `{"to":"local","dryRun":true}`).wantStatus(200).wantFields("upstream.stage", "proxy", "findings.0.level", "ok")
	e.do("POST", path+"/switch", `{"to":"local"}`).wantError(409, "not_accepted")
	e.do("POST", path+"/switch", `{"to":"local","accept":["consumers"]}`).wantStatus(200).wantFields("upstream.stage", "local")
	e.wantLogged("force false")
	e.do("POST", path+"/switch", `{"to":"pull","was":{"to":"proxy"}}`).wantError(409, "changed_meanwhile")
	e.send("q", "c")
	e.clock.Advance(time.Minute)
	e.get(path).wantFields("localMessages", 1, "upstreamMessages", 2)
	e.get("/api/queues").wantFields("queues.0.stage", "local")

	e.do("DELETE", path, nil).wantError(400, "invalid_request").wantText("still exists")
	e.do("DELETE", path+"?force=true&dryRun=true", nil).wantStatus(202)
	e.do("DELETE", path+"?force=true&accept=upstream_messages", nil).wantStatus(204)
	e.do("GET", path, nil).wantError(404, "upstream_not_found")
	e.get("/api/queues").wantFields("queues.0.stage", nil)
}

func TestWorkerLearnsThatItsQueueIsInProxy(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.createWithUpstream("q")

	e.do("PUT", "/api/workers/w", joinQ).wantStatus(200).wantFields("proxied", true)
}

func TestFailingUpstreamIsShown(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	var calls atomic.Int32
	e.aws.SetHook(func(upstream.Action, bool) error {
		if calls.Add(1) <= 2 { // the request and the response of the check before the attach
			return nil
		}
		return upstreamtest.ErrLost
	})
	e.createWithUpstream("q").wantFields("upstreamMessages", nil, "error", "the upstream cannot be reached")
	e.do("POST", "/api/queues/q/messages", `{"messages":[{"body":"m"}]}`).wantError(503, "unavailable").wantText("cannot be reached")
	e.do("POST", "/api/queues/q/upstream/switch", `{"to":"pull","accept":["consumers"]}`).wantError(400, "invalid_request").wantText("cannot leave the stage proxy")
	e.get("/api/queues").wantFields("queues.0.notice", nil)
	e.clock.Advance(time.Minute)
	e.get("/api/queues").wantFields("queues.0.notice.code", "upstream_failing")

	e.aws.SetHook(nil)
	e.clock.Advance(upstream.CountsTTL)
	e.get("/api/queues/q/upstream").wantFields("upstreamMessages", 0, "error", nil)
	e.get("/api/queues").wantFields("queues.0.notice", nil)
}

func TestOutdatedCountsOfAnUpstreamAreOmitted(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.createWithUpstream("q").wantFields("upstreamMessages", 0)

	e.aws.SetHook(func(upstream.Action, bool) error { return upstreamtest.ErrLost })
	e.clock.Advance(2 * time.Minute)
	e.get("/api/queues/q/upstream").wantFields("upstreamMessages", nil)
}

func TestUpstreamsOfHiddenQueuesAreNeitherListedNorCalled(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	operator := e.as("*", "queue:Operate")
	operator.createWithUpstream("mine")
	operator.createWithUpstream("theirs")
	e.clock.Advance(time.Minute)
	e.as("sqs:ListQueues", "sqs:GetQueueAttributes@mine").get("/api/migration").wantFields("queues.*.queue", "[mine]")

	describes := upstream.Request{Action: upstream.ActionDescribe, Outcome: "ok"}
	all := e.upstreams.All()
	mine := all[0].Requests[describes]
	theirs := all[1].Requests[describes]
	if mine != 2 || theirs != 1 {
		t.Errorf("got %d and %d requests for sizes, want 2 and 1", mine, theirs)
	}
}

func TestPublishFailsUntilEachSubscribedQueueIsLocal(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("plain")
	e.createWithUpstream("moved")
	e.topic("t", `"queue":"plain"`, `"queue":"moved"`)

	e.do("POST", "/api/queues/moved/upstream/check", "{}").wantText("Publish fails on the local topics that deliver to it: t.")
	e.do("POST", "/api/topics/t/messages", `{"body":"m"}`).wantError(409, "not_local").wantText("until it is switched to the stage local")
	e.do("POST", "/api/queues/moved/upstream/switch", `{"to":"local","accept":["consumers"]}`).wantStatus(200)
	e.do("POST", "/api/queues/moved/upstream/switch", `{"to":"pull"}`).wantStatus(400).wantText("every publish would fail on the topics that deliver to it: t.")
	e.publish("t", `"body":"m"`)

	for _, name := range []string{"plain", "moved"} {
		counts, err := e.open(name, engine.ActionInspect).Counts(t.Context())
		e.must(err)
		if counts.Visible != 1 {
			t.Errorf("%s has %d copies, want only that of the second Publish", name, counts.Visible)
		}
	}
}

func TestEditOfCredentialsDoesNotAttachADetachedQueue(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	const path = "/api/queues/q/upstream"
	const edit = `{"url":"` + upstreamURL + `q","profile":"prod","accept":["policy"],"was":{"url":"` + upstreamURL + `q","profile":"","region":""}}`
	e.createWithUpstream("q")
	e.do("DELETE", path+"?force=true&accept=upstream_messages", nil).wantStatus(204)

	e.do("PUT", path, edit).wantError(409, "changed_meanwhile")

	e.do("GET", path, nil).wantError(404, "upstream_not_found")
}

func TestDeadLetterListAdmitsThatItOmitsTheUpstream(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.aws.Create("dead", nil)
	address := e.aws.Create("q", func(s *engine.Settings) {
		s.Redrive = &engine.Redrive{Target: engine.QueueName{Namespace: upstreamtest.Home, Name: "dead"}, MaxReceives: 3}
	})
	e.create("q")
	e.do("PUT", "/api/queues/q/upstream", apitypes.NewUpstream{Consent: apitypes.Consent{Accept: []string{"policy"}}, Address: address}).wantStatus(200)
	e.createWithUpstream("plain")

	e.clock.Advance(time.Minute)
	e.get("/api/dead-letters").wantFields("count", 0, "unattached", 1, "uncounted", nil)
	e.get("/api/queues/q").wantFields("upstreamDeadLetterQueue", "dead")

	e.aws.SetHook(func(upstream.Action, bool) error { return upstreamtest.ErrLost })
	e.clock.Advance(time.Hour)
	e.get("/api/dead-letters").wantFields("unattached", 1, "uncounted", 1)
}

func TestCountsIncludeTheUpstream(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.createWithUpstream("q")
	e.send("q", "a", "b")

	e.clock.Advance(time.Minute)
	e.get("/api/queues").wantFields("queues.0.visible", 2, "queues.0.upstreamMessages", 2, "queues.0.trend.state", "unknown")
	e.get("/api/topology").wantFields("queues.0.visible", 2)

	e.send("q", "c")
	e.clock.Advance(upstream.CountsTTL)
	e.get("/api/queues/q").wantFields("visible", 3, "upstreamUncounted", nil)

	e.aws.SetHook(func(upstream.Action, bool) error { return upstreamtest.ErrLost })
	e.clock.Advance(time.Hour)
	e.get("/api/queues/q").wantFields("visible", 0, "upstreamUncounted", true)
}
