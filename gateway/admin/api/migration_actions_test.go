package api_test

import (
	"testing"

	"queues/engine/upstream"
	"queues/engine/upstream/upstreamtest"
)

func TestUpstreamThatWouldFailEverySendIsNotAttached(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	const path = "/api/queues/q/upstream"

	for _, body := range []string{`{"url":"` + upstreamURL + `typo"}`, `{"url":"` + upstreamURL + `typo","dryRun":true}`} {
		e.do("PUT", path, body).wantError(400, "invalid_request").wantText("cannot be read")
	}
	e.do("PUT", path, e.aws.Create("q.fifo", nil)).wantError(400, "invalid_request").wantText("is a FIFO queue")

	e.do("GET", path, nil).wantError(404, "upstream_not_found")
	e.send("q", "a")
	e.get("/api/queues/q").wantFields("visible", 1)
}

func TestNewUpstreamCannotSkipTheChecksOfASwitch(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	e.aws.Create("q", nil)

	e.do("PUT", "/api/queues/q/upstream", `{"url":"`+upstreamURL+`q","stage":"local"}`).wantStatus(400)
	e.do("GET", "/api/queues/q/upstream", nil).wantError(404, "upstream_not_found")
}

func TestEditOfAnUpstreamKeepsAColleaguesProfile(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.createWithUpstream("q")
	const path = "/api/queues/q/upstream"
	e.do("PUT", path, `{"url":"`+upstreamURL+`q","profile":"theirs"}`).wantStatus(200)

	e.do("PUT", path, `{"url":"`+upstreamURL+`q","region":"eu-west-1","was":{"profile":"","region":""}}`).wantError(409, "changed_meanwhile")

	e.get(path).wantFields("profile", "theirs")
}

// switchWithDeadLetters makes the queue q and its dead-letter queue dlq local.
func (e *env) switchWithDeadLetters() {
	e.t.Helper()
	e.createWithUpstream("dlq")
	e.create("q", redrive("dlq", 5))
	e.do("PUT", "/api/queues/q/upstream", e.aws.Create("q", nil)).wantStatus(200)
	for _, name := range []string{"q", "dlq"} {
		e.do("POST", "/api/queues/"+name+"/upstream/switch", `{"to":"local","accept":["consumers"]}`).wantStatus(200)
	}
}

func TestRollbackIncludesTheDeadLetterQueue(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.switchWithDeadLetters()
	const path = "/api/queues/q/upstream/switch"

	e.do("POST", path, `{"to":"proxy","dryRun":true}`).wantStatus(200).wantText("The dead-letter queue dlq will return to proxy too.")
	e.get("/api/migration").wantFields("queues.*.stage", "[local local]")

	e.do("POST", path, `{"to":"proxy"}`).wantStatus(200).wantFields("deadLetterQueues.*.upstream.queue", "[dlq]")
	e.get("/api/migration").wantFields("queues.*.stage", "[proxy proxy]")
}

func TestRollbackFailsIfTheDeadLetterQueueCannotFollow(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.switchWithDeadLetters()
	e.aws.Delete("dlq")
	const path = "/api/queues/q/upstream/switch"

	e.do("POST", path, `{"to":"proxy","dryRun":true}`).wantStatus(200).wantFields("deadLetterQueues.0.findings.0.level", "stop")
	e.do("POST", path, `{"to":"proxy"}`).wantStatus(400).wantText("q is in the stage proxy, but its rollback is incomplete")
	e.get("/api/migration").wantFields("queues.*.stage", "[local proxy]")

	e.do("POST", path, `{"to":"proxy","force":true}`).wantStatus(200)
	e.get("/api/migration").wantFields("queues.*.stage", "[proxy proxy]")
}

func TestDryRunOfAReturnCountsTheMessagesWithoutCallingAWS(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.switchWithDeadLetters()
	e.send("q", "a", "b")
	const path = "/api/queues/q/upstream/return"
	e.do("POST", path, `{"dryRun":true}`).wantStatus(400).wantText("not in the stage proxy")
	e.do("POST", "/api/queues/q/upstream/switch", `{"to":"proxy"}`).wantStatus(200)
	e.aws.SetHook(func(upstream.Action, bool) error { return upstreamtest.ErrLost })

	e.do("POST", path, `{"dryRun":true}`).wantStatus(202).wantText("Local messages of q: 2.")
	e.do("POST", path, `{"sendersPaused":true}`).wantError(409, "not_accepted")
}

func TestDetachRemovesOnlyAcceptedTopics(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t).as("*", "queue:Operate")
	e.attachAccount()
	const path = "/api/migration/account?force=true&" + inAttachable

	e.do("DELETE", path, nil).wantError(409, "not_accepted").wantText("topic:news")
	e.get("/api/migration?"+inAttachable).wantFields("topics.*.topic", "[news]")

	e.do("DELETE", path+"&accept=topic:news&accept=queues_in_proxy", nil).wantStatus(200).wantFields("removedTopics", "[news]")
}
