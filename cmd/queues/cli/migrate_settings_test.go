package cli_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"queues/engine/base/polltest"
	"queues/engine/upstream"
)

// wantSetting checks a setting of a queue, by its name in the admin API.
func (m move) wantSetting(queue, name string, want any) {
	m.t.Helper()
	var shown struct {
		Queue struct{ Settings map[string]any }
	}
	m.run(piped(""), "show "+queue).wantExit(0).decode(&shown)
	if got := shown.Queue.Settings[name]; fmt.Sprint(got) != fmt.Sprint(want) {
		m.t.Errorf("%s has the %s %v, want %v", queue, name, got, want)
	}
}

// newMoveWithDeadLettersOnAWS attaches the queue jobs, which has the dead-letter queue dead only on AWS.
func newMoveWithDeadLettersOnAWS(t *testing.T) move {
	t.Helper()
	m := newMove(t, "jobs")
	m.aws.mustRun("create dead", "update jobs --dead-letter-queue dead --max-receive-count 3")
	m.add("jobs")
	m.poll("jobs")
	return m
}

func TestSwitchThatEndsDeadLetteringNeedsForce(t *testing.T) {
	m := newMoveWithDeadLettersOnAWS(t)

	m.run(piped(""), "migrate check jobs").wantExit(1, "Only the upstream has a dead-letter queue")
	m.run(typed(""), "migrate status").wantExit(0, "Only the upstream has a dead-letter queue")
	for _, stage := range []string{"pull", "local"} {
		m.run(piped(""), "migrate switch jobs --yes --to "+stage).wantExit(1, "Only the upstream has a dead-letter queue", "--force")
	}

	m.mustRun("migrate switch jobs --to pull --yes --force", "migrate check jobs", "migrate switch jobs --to local --yes",
		"migrate switch jobs --to pull --yes", "migrate switch jobs --to proxy")
}

func TestAdviceKeepsDeadLetteringThroughASwitch(t *testing.T) {
	m := newMoveWithDeadLettersOnAWS(t)
	m.aws.mustRun("send dead old")

	refused := m.run(piped(""), "migrate switch jobs --to local --yes").wantExit(1)
	said := strings.ReplaceAll(refused.err.String(), `\"`, `"`)
	for _, command := range regexp.MustCompile(`"queues ([^"]+)"`).FindAllStringSubmatch(said, -1) {
		m.mustRun(command[1])
	}
	m.mustRun("migrate switch jobs --to local --yes", "send jobs failing")
	for range 4 {
		m.poll("jobs")
	}

	m.wantVisible("jobs", 0)
	m.wantVisible("dead", 2)
}

func TestRedrivePolicyInProxyMustMatchTheUpstream(t *testing.T) {
	m := newMoveWithDeadLettersOnAWS(t)
	m.mustRun("create dead", "create other", "create plain")
	m.aws.mustRun("create plain")
	m.add("plain")

	m.run(piped(""), "update jobs --dead-letter-queue dead --max-receive-count 4").wantExit(1, "maxReceiveCount of 3")
	m.run(piped(""), "update jobs --dead-letter-queue other --max-receive-count 3").wantExit(1, "the dead-letter queue dead")
	m.run(piped(""), "update plain --dead-letter-queue dead").wantExit(1, "has no dead-letter queue")

	// A queue with another name stands for the dead-letter queue to which it is attached.
	m.run(piped(""), "migrate attach --profile work --upstream-region us-east-1 other", m.urlOf("dead")).wantExit(0)
	m.mustRun("update jobs --dead-letter-queue other --max-receive-count 3")
	m.run(piped(""), "update jobs --no-dead-letter-queue").wantExit(1, "match its upstream")
}

func TestRollbackToAnUpstreamWithoutDeadLetteringNeedsNoForce(t *testing.T) {
	m := newMove(t, "jobs")
	m.add("jobs")
	m.poll("jobs")
	m.mustRun("migrate switch jobs --to local --yes", "update jobs --dead-letter-queue dead")

	m.run(typed(""), "migrate switch jobs --to proxy").wantExit(0, "Rolled back jobs")
}

func TestAttachIgnoresAttributesThatTheUpstreamOmits(t *testing.T) {
	m := newMove(t)
	sparse := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprint(w, `{"Attributes":{"DelaySeconds":"5","ReceiveMessageWaitTimeSeconds":"-1"}}`)
	}))
	defer sparse.Close()
	m.mustRun("create jobs")

	m.run(piped(""), "migrate attach --profile work --upstream-region us-east-1 jobs", sparse.URL+"/000000000000/jobs").wantExit(0)

	m.wantSetting("jobs", "visibilityTimeoutSeconds", 30)
	m.wantSetting("jobs", "receiveWaitSeconds", 0)
	m.wantSetting("jobs", "delaySeconds", 5)
}

func TestAttachKeepsDeclaredAndEditedSettings(t *testing.T) {
	m := newMove(t)
	m.aws.sqs("CreateQueue", `{"QueueName":%q,"Attributes":{"VisibilityTimeout":"900","DelaySeconds":"600","ReceiveMessageWaitTimeSeconds":"7"}}`, "jobs")
	m.applyConfig("queues: {jobs: {attributes: {DelaySeconds: 0}}}").wantExit(0)
	m.sqs("SetQueueAttributes", `{"QueueUrl":%q,"Attributes":{"VisibilityTimeout":"120"}}`, "jobs")

	m.run(typed(""), "migrate attach --profile work --upstream-region us-east-1 jobs", m.urlOf("jobs")).
		wantExit(0, "VisibilityTimeout stays 120", "DelaySeconds stays 0", "ReceiveMessageWaitTimeSeconds changes from 0 to 7")

	m.wantSetting("jobs", "visibilityTimeoutSeconds", 120)
	m.wantSetting("jobs", "delaySeconds", 0)
	m.wantSetting("jobs", "receiveWaitSeconds", 7)
	m.run(piped(""), "migrate check jobs").wantExit(1, "VisibilityTimeout is 120 instead of 900, DelaySeconds is 0 instead of 600")
}

func TestRedriveSucceedsRightAfterThePull(t *testing.T) {
	m := newMove(t, "dead", "jobs")
	m.add("dead")
	m.poll("dead")
	m.aws.sendAll("dead", "a", "b", "c")
	m.clock.Advance(upstream.CountsTTL)
	m.wantListed("dead proxy") // this caches the count
	m.mustRun("migrate switch dead --to pull --yes")
	polltest.Until(t, "the upstream is empty", func() bool {
		left := m.aws.detail("dead")
		return left.Visible+left.InFlight == 0
	})

	m.run(piped(""), "redrive dead --to jobs --yes").wantExit(0)

	m.wantVisible("jobs", 3)
}
