package cli_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/server"
	"queues/engine/base/polltest"
)

func TestCommandsThatCannotReachTheUpstreamNameTheStage(t *testing.T) {
	m := newMove(t, "jobs")
	m.add("jobs")
	m.aws.run(piped(""), "send jobs", `{"kind":"bad"}`).wantExit(0)

	for _, command := range []string{"purge jobs --yes", "purge jobs --where kind=bad --yes", "show jobs --find bad", "redrive jobs --yes", "tail jobs"} {
		m.run(piped(""), command).wantExit(1, "proxy", "upstream")
	}
	m.run(typed(""), "show jobs").wantExit(0, "in stage proxy, and the messages in its upstream cannot be listed")
	m.run(piped(""), "show jobs --since 1h").wantExit(0, "jobs is in stage proxy")
	m.run(typed(""), "pause jobs").wantExit(0, "jobs is in stage proxy")
}

func TestPurgeInPullFailsWhileMessagesAreDelayedUpstream(t *testing.T) {
	m := newMove(t, "jobs")
	m.add("jobs")
	m.poll("jobs")
	m.aws.run(piped(""), "send jobs --delay 10m", `{"kind":"bad"}`).wantExit(0)
	m.run(piped(""), "migrate switch jobs --to pull --yes").wantExit(0)

	m.run(piped(""), "purge jobs --yes").wantExit(1, "in the stage pull")
	m.run(piped(""), "purge jobs --where kind=bad --yes").wantExit(1, "in stage pull")
	m.run(typed(""), "purge jobs --dry-run").wantExit(1, "in the stage pull")
	m.run(piped(""), "purge jobs --yes", "--save", t.TempDir()+"/saved").wantExit(1, "does not reach 1 message", `"purged":true`)
}

func TestAlarmsOfAQueueInProxy(t *testing.T) {
	m := newMove(t, "jobs")
	m.aws.run(piped(""), "send jobs a").wantExit(0)
	m.add("jobs")

	m.run(piped(""), "alarm create late --queue jobs --metric ApproximateAgeOfOldestMessage --above 1m").wantExit(0)
	m.run(piped(""), "alarm create long --queue jobs --metric ApproximateNumberOfMessagesVisible --above 0").wantExit(0)

	polltest.Until(t, "the alarm fires", func() bool {
		m.clock.Advance(10 * time.Second)
		return strings.Contains(m.run(typed(""), "alarm list").wantExit(0).out.String(), "long is firing")
	})
	m.run(typed(""), "alarm list").wantExit(0, "jobs is in the stage proxy", "1 message is available").wantRow("late no_data")
}

func TestSwitchOfAnEncryptedQueueNeedsAKeyFile(t *testing.T) {
	m := newMove(t)
	m.fixture = startFixture(t, server.Config{Sync: "off"}, "jobs")
	m.aws.run(piped(""), "create jobs").wantExit(0)
	m.add("jobs")
	m.poll("jobs")

	refused := m.run(piped(""), "migrate switch jobs --to local --yes").wantExit(1, "queues admin encryption create")
	if said := refused.err.String(); strings.Contains(said, "--force") {
		t.Errorf("the switch printed %q, want no advice to force it", said)
	}
}

func TestErasureDoesNotTrustAnEarlierEmptyUpstream(t *testing.T) {
	m := newMove(t, "jobs")
	m.add("jobs")
	m.poll("jobs")
	m.run(piped(""), "migrate switch jobs --to pull --yes").wantExit(0)
	m.run(piped(""), "purge jobs* --where kind=bad --yes").wantExit(0)

	m.aws.run(piped(""), "send jobs --delay 10m", `{"kind":"bad"}`).wantExit(0)

	m.run(piped(""), "purge jobs* --where kind=bad --yes").wantExit(1, "The upstream still has messages")
}

func TestDeletionsFailIfTheUpstreamCannotBeRead(t *testing.T) {
	m := newMove(t, "jobs")
	m.add("jobs")
	m.poll("jobs")
	m.run(piped(""), "migrate switch jobs --to pull --yes").wantExit(0)
	m.run(piped(""), "purge jobs --where kind=bad --yes").wantExit(0)

	m.aws.pollsUpstreams = true // the pull has a poll open there
	m.aws.stop()

	m.run(piped(""), "purge jobs --where kind=bad --yes").wantExit(1, "its upstream cannot be read")
	m.run(piped(""), "purge jobs --yes", "--save", t.TempDir()+"/saved").wantExit(1, "its upstream cannot be read")
	m.run(piped(""), "purge jobs* --where kind=bad --yes").wantExit(1, "may still have messages")
}

func TestErasurePromisesNoDeletionInProxy(t *testing.T) {
	m := newMove(t, "jobs")
	m.add("jobs")
	m.poll("jobs")
	m.run(piped(""), "migrate switch jobs --to local --yes").wantExit(0)
	m.run(piped(""), "send jobs", `{"kind":"bad"}`).wantExit(0)
	m.run(piped(""), "migrate switch jobs --to proxy").wantExit(0)

	m.run(piped(""), "purge jobs* --where kind=bad --dry-run").wantExit(0, "0 messages in 0 queues", "in the stage proxy")
}

func TestAttachedQueueTakesTheSettingsOfItsUpstream(t *testing.T) {
	m := newMove(t)
	const onAWS = `{"QueueName":%q,"Attributes":{"VisibilityTimeout":"900","DelaySeconds":"600","MessageRetentionPeriod":"1209600"}}`
	m.aws.sqs("CreateQueue", onAWS, "jobs")
	m.aws.sqs("CreateQueue", onAWS, "declared")
	m.mustRun("create jobs")
	wantSettings := func(queue string, visibility float64) {
		t.Helper()
		var shown struct {
			Queue struct{ Settings map[string]any }
		}
		m.run(piped(""), "show "+queue).wantExit(0).decode(&shown)
		for name, want := range map[string]float64{"visibilityTimeoutSeconds": visibility, "delaySeconds": 600, "retentionSeconds": 1209600} {
			if got := shown.Queue.Settings[name]; got != want {
				t.Errorf("%s has the %s %v, want %v", queue, name, got, want)
			}
		}
	}

	m.run(typed(""), "migrate attach --profile work --upstream-region us-east-1 jobs", m.urlOf("jobs")).
		wantExit(0, "VisibilityTimeout changes from 30 to 900", "DelaySeconds changes from 0 to 600")
	wantSettings("jobs", 900)

	file := "queues: {declared: {attributes: {VisibilityTimeout: 60}, upstream: {profile: work, region: us-east-1, url: '" + m.urlOf("declared") + "'}}}"
	for range 2 {
		m.applyConfig(file).wantExit(0)
		wantSettings("declared", 60)
	}
}

func TestRedriveFailsWhileDeadLettersRemainUpstream(t *testing.T) {
	m := newMove(t, "dead", "jobs")
	m.add("dead")
	m.poll("dead")
	m.aws.mustRun("send dead --delay 10m later")
	m.mustRun("migrate switch dead --to local --yes", "send dead here")

	m.run(piped(""), "redrive dead --to jobs --yes").wantExit(1, "the upstream of dead had 1 more")

	m.wantVisible("jobs", 1)
}

func TestSwitchReturnsIfTheQueueHasNoRoom(t *testing.T) {
	m := newMove(t)
	m.fixture = startFixture(t, server.Config{Sync: "off", EncryptionKeys: newKeyFile(t), MaxQueueBytes: 4000}, "jobs")
	m.pollsUpstreams = true
	m.aws.mustRun("create jobs")
	m.add("jobs")
	m.poll("jobs")
	m.aws.mustRun("send jobs " + strings.Repeat("x", 5000))
	m.mustRun("migrate switch jobs --to pull --yes")
	polltest.Until(t, "the message is pulled", func() bool {
		return strings.Contains(m.run(piped(""), "migrate status").wantExit(0).out.String(), `"localMessages":1`)
	})

	m.run(piped(""), "migrate switch jobs --to local --yes").wantExit(1, "stays in the stage pull", "--max-queue-bytes")

	// A pattern repeats the pending switch, which no longer waits once the upstream fails.
	m.aws.mustRun("delete jobs --yes")
	m.run(typed(""), "migrate switch --queue * --to local --yes").wantExit(0, "To undo")
}

func TestPullStopsAtItsLimit(t *testing.T) {
	m := newMove(t)
	m.fixture = startFixture(t, server.Config{Sync: "off", EncryptionKeys: newKeyFile(t), MaxPullBytes: 4000}, "jobs")
	m.pollsUpstreams = true

	m.aws.mustRun("create jobs")
	m.add("jobs")
	m.aws.mustRun(slices.Repeat([]string{"send jobs " + strings.Repeat("x", 5000)}, 11)...)
	m.clock.Advance(time.Second)
	m.mustRun("migrate switch jobs --to pull --yes --force")

	polltest.Until(t, "the status reports that the pull has stopped", func() bool {
		m.clock.Advance(time.Second)
		return strings.Contains(m.run(piped(""), "migrate status").wantExit(0).out.String(), "--max-pull-bytes")
	})
	m.aws.wantVisible("jobs", 1) // the first batch has reached the limit
}

func TestMissingKeyDoesNotFailTheSendsOfAQueueInProxy(t *testing.T) {
	m := newMoveWithKeys(t)
	m.aws.sqs("CreateQueue", `{"QueueName":"jobs","Attributes":{"KmsMasterKeyId":"arn:aws:kms:us-east-1:000000000000:key/1234abcd"}}`)
	m.mustRun("migrate attach --profile work --endpoint http://"+m.aws.app.Load().Addr(), "send jobs a")

	if said := m.run(typed(""), "status").wantExit(0).out.String(); strings.Contains(said, "Sends fail") {
		t.Errorf("the status is %q, want no claim that sends fail", said)
	}
	m.run(piped(""), "migrate check").wantExit(1, "queues admin encryption create 1234abcd")
	m.run(piped(""), "migrate detach --yes").wantExit(0, "still in proxy: jobs")
}

func TestListCountsTheMessagesInTheUpstream(t *testing.T) {
	m := newMove(t, "jobs")
	m.aws.run(piped(""), "send jobs a").wantExit(0)
	m.add("jobs")

	m.run(piped(""), "list").wantExit(0, `"visible":1`, `"upstreamMessages":1`)
	m.run(typed(""), "list").wantExit(0, "unknown")
}
