package cli_test

import (
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/cli"
	"queues/cmd/queues/server"
)

// attachJobs starts a server that stands for AWS, and returns the command that attaches its queue jobs.
func attachJobs(t *testing.T) string {
	t.Helper()
	aws := move{aws: newFixture(t, server.Config{}, "jobs")}
	cli.UseAWSProfile(t, "")
	return "migrate attach --yes --profile work --upstream-region us-east-1 jobs " + aws.urlOf("jobs")
}

func hasUpstream(w *fixture) bool {
	return strings.Contains(w.run(piped(""), "migrate status").wantExit(0).out.String(), `"queue":"jobs"`)
}

func wantUpstream(want bool) func(*fixture) {
	return func(w *fixture) {
		if got := hasUpstream(w); got != want {
			w.t.Errorf("jobs has an upstream: %t, want %t", got, want)
		}
	}
}

func TestUpstreamsChangeAfterPreview(t *testing.T) {
	attach := attachJobs(t)
	testChangesAfterPreview(t, []changeAfterPreview{
		{
			name:       "AttachToQueueThatGotAMessage",
			given:      runsCommands("create jobs"),
			command:    attach,
			change:     runsCommands("send jobs new"),
			wantExit:   1,
			wantOutput: []string{"must be empty"},
			check:      wantUpstream(false),
		},
		{
			name:       "DetachRecreatedQueue",
			given:      runsCommands("create jobs", attach),
			command:    "migrate detach jobs --force --yes",
			change:     runsCommands("migrate detach jobs --force --yes", "delete jobs --yes", "create jobs", attach),
			wantExit:   1,
			wantOutput: []string{"recreated"},
			check:      wantUpstream(true),
		},
	})
}

func TestInterruptedWritesOfUpstreams(t *testing.T) {
	attach := attachJobs(t)
	testInterruptedWrites(t, []interruptedWrite{
		{
			name:     "Attach",
			given:    runsCommands("create jobs"),
			command:  attach,
			happened: hasUpstream,
		},
		{
			name:     "Detach",
			given:    runsCommands("create jobs", attach),
			command:  "migrate detach jobs --force --yes",
			happened: func(w *fixture) bool { return !hasUpstream(w) },
		},
	})
}

func TestSwitchAsksAboutConsumersIfTheQueueWasRolledBackAfterItsPreview(t *testing.T) {
	m := newMove(t, "jobs")
	m.add("jobs")
	m.poll("jobs")
	m.mustRun("migrate switch jobs --to pull --yes")

	gate := newWriteGate(m.fixture)
	p := gate.client.run(piped(""), "migrate switch jobs --to local")
	gate.awaitWrite(p)
	m.mustRun("migrate switch jobs --to proxy")
	gate.answer <- forward

	p.wantExit(2, "Every consumer must use this server", "pass --yes")
	m.wantListed("jobs proxy")
}

func TestMistypedUpstreamIsRefusedByTheCommandAndInAFile(t *testing.T) {
	m := newMove(t)
	m.mustRun("create jobs")

	m.run(typed(""), "migrate attach --profile work --upstream-region us-east-1 jobs", m.urlOf("jobs")).wantExit(1, "cannot be read")
	m.declareUpstream("jobs").wantExit(1, "its upstream does not exist")

	m.mustRun("send jobs kept")
	m.wantVisible("jobs", 1)
}

func TestRepeatedSwitchAppliesARemovalOnlyWithItsFlag(t *testing.T) {
	m := newMoveWithKeys(t)
	m.aws.mustRun("create jobs")
	attach := "migrate attach --profile work --endpoint http://" + m.aws.app.Load().Addr()
	m.mustRun(attach, "migrate switch jobs --to local --yes --force")
	m.aws.sqs("DeleteQueue", `{"QueueUrl":"jobs"}`)
	m.clock.Advance(2 * time.Minute) // a sync does not overwrite a recent change
	m.mustRun(attach)

	m.run(typed(""), "migrate switch jobs --to local --yes").wantExit(1, "the queue itself", "add --accept-removals")
	m.run(typed(""), "migrate switch --queue * --to local --yes").wantExit(0, "Already in stage local")
	m.wantListed("jobs local")

	m.run(typed(""), "migrate switch jobs --to local --accept-removals").wantExit(0, "Removed jobs from this server")
	m.run(typed(""), "show jobs").wantExit(1)
}
