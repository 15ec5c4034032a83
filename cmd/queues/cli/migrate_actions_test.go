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

// attachAccount starts a server that stands for AWS, with the queue jobs and the topic news, and returns the command
// that attaches its account.
func attachAccount(t *testing.T) string {
	t.Helper()
	aws := newFixture(t, server.Config{TopicSignatures: new(false)}, "jobs")
	aws.mustRun("topic create news")
	cli.UseAWSProfile(t, "")
	return "migrate attach --profile work --endpoint http://" + aws.app.Load().Addr()
}

// inProduction returns a function that leaves development mode, which only proxies, and then runs commands.
func inProduction(commands ...string) func(*fixture) {
	return restartsWith(func(w *fixture) {
		w.config.Dev = false
		if w.config.EncryptionKeys == "" {
			w.config.EncryptionKeys = newKeyFile(w.t)
		}
		w.pollsUpstreams = true
	}, commands...)
}

// keepsClockRunning advances the server's clock until the test ends, because a return waits for the receives under way.
func keepsClockRunning(w *fixture) {
	go func() {
		for ticks := time.Tick(50 * time.Millisecond); w.t.Context().Err() == nil; <-ticks {
			w.clock.Advance(time.Second)
		}
	}()
}

const switchJobs = "migrate switch jobs --to local --force --yes"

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
	recreate := func(w *fixture) {
		w.mustRun("migrate detach jobs --force --yes", "delete jobs --yes")
		w.clock.Advance(time.Minute) // until then, the name cannot be reused
		w.mustRun("create jobs", attach)
	}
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
			change:     recreate,
			wantExit:   1,
			wantOutput: []string{"recreated"},
			check:      wantUpstream(true),
		},
		{
			name:       "SwitchRecreatedQueue",
			given:      inProduction("create jobs", attach),
			command:    switchJobs,
			change:     recreate,
			wantExit:   1,
			wantOutput: []string{"recreated"},
			check:      wantsOutput("migrate status", `"stage":"proxy"`),
		},
		{
			name:       "SwitchAsksAboutConsumersAfterARollback",
			given:      inProduction("create jobs", attach, "migrate switch jobs --to pull --force --yes"),
			command:    "migrate switch jobs --to local --force",
			change:     runsCommands("migrate switch jobs --to proxy"),
			wantExit:   2,
			wantOutput: []string{"Every consumer must use this server", "pass --yes"},
			check:      wantsOutput("migrate status", `"stage":"proxy"`),
		},
		{
			name:       "ResumeRecreatedQueue",
			given:      thenRestores(inProduction("create jobs", attach)),
			command:    "migrate resume jobs",
			change:     recreate,
			wantExit:   1,
			wantOutput: []string{"recreated"},
			check:      wantsOutput("migrate status", `"stage":"proxy"`),
		},
		{
			name:       "ReturnOfQueueThatBecameLocal",
			given:      inProduction("create jobs", attach),
			command:    "migrate return jobs --yes",
			change:     runsCommands(switchJobs, "send jobs kept"),
			wantExit:   1,
			wantOutput: []string{"may remain on this server"},
			check:      func(w *fixture) { w.wantVisible("jobs", 1) },
		},
	})
}

func TestInterruptedWritesOfUpstreams(t *testing.T) {
	attach := attachJobs(t)
	attachOther := attachJobs(t) // only the return sends messages to this upstream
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
		{name: "Switch", given: inProduction("create jobs", attach), command: switchJobs, happened: prints("migrate status", `"target":"local"`)},
		{
			name:     "RollBack",
			given:    inProduction("create jobs", attach, switchJobs),
			command:  "migrate switch jobs --to proxy",
			happened: prints("migrate status", `"target":"proxy"`),
		},
		{
			name:     "Resume",
			given:    thenRestores(inProduction("create jobs", attach, switchJobs)),
			command:  "migrate resume jobs",
			happened: omits("migrate status", `"paused":true`),
		},
		{
			name: "Return",
			given: func(w *fixture) {
				inProduction("create jobs", attachOther, switchJobs, "send jobs m", "migrate switch jobs --to proxy")(w)
				inProduction()(w) // the restart ends the pull's last polls
				w.clock.Advance(time.Minute)
				keepsClockRunning(w)
			},
			command:  "migrate return jobs --yes",
			happened: prints("migrate status", `"localMessages":0`),
			hasSteps: true,
		},
	})
}

func TestAccountChangesAfterPreview(t *testing.T) {
	attach := attachAccount(t)
	testChangesAfterPreview(t, []changeAfterPreview{
		{
			name:       "AttachToServerThatGotAQueue",
			given:      inProduction(),
			command:    attach,
			change:     runsCommands("create mine", "send mine kept"),
			wantExit:   1,
			wantOutput: []string{"must be empty"},
			check:      func(w *fixture) { w.wantQueues("mine") },
		},
		{
			name:       "SwitchRecreatedTopic",
			given:      inProduction(attach),
			command:    "migrate switch --topic news --to local",
			change:     runsCommands("migrate detach --force --yes", "migrate detach jobs --force --yes", "delete jobs --yes", attach),
			wantExit:   1,
			wantOutput: []string{"recreated"},
			check:      wantsOutput("migrate status", `"topic":"news","stage":"proxy"`),
		},
		{
			name:       "ResumeDetachedAccount",
			given:      thenRestores(inProduction(attach)),
			command:    "migrate resume",
			change:     runsCommands("migrate resume", "migrate detach --force --yes"),
			wantExit:   1,
			wantOutput: []string{"attached"},
			check:      wantUpstream(true),
		},
		{
			name:       "DetachKeepsATopicThatWasRolledBack",
			given:      inProduction(attach, switchJobs, "migrate switch --topic news --to local"),
			command:    "migrate detach --yes",
			change:     runsCommands("migrate switch --topic news --to proxy"),
			wantExit:   1,
			wantOutput: []string{"news"},
			check:      wantsOutput("migrate status", `"topic":"news","stage":"proxy"`),
		},
	})
}

func TestInterruptedWritesOfAccounts(t *testing.T) {
	attach := attachAccount(t)
	testInterruptedWrites(t, []interruptedWrite{
		{name: "Attach", given: inProduction(), command: attach, happened: hasUpstream},
		{
			name:     "SwitchTopic",
			given:    inProduction(attach),
			command:  "migrate switch --topic news --to local",
			happened: prints("migrate status", `"topic":"news","stage":"local"`),
		},
		{name: "Resume", given: thenRestores(inProduction(attach)), command: "migrate resume", happened: omits("migrate status", `"paused":true`)},
		{name: "Detach", given: inProduction(attach), command: "migrate detach --force --yes", happened: omits("migrate status", `"account":{`)},
	})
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

	m.run(piped(""), "migrate switch jobs --to local --yes --force").wantExit(2, "the queue itself", "add --accept-removals")
	m.run(typed(""), "migrate switch --queue * --to local --yes").wantExit(0, "Already in stage local")
	m.run(typed(""), "migrate switch --queue * --to local --yes --accept-removals").wantExit(1, "needs the name of one queue or topic")
	m.wantListed("jobs local")

	m.run(typed(""), "migrate switch jobs --to local --accept-removals").wantExit(0, "Removed jobs from this server")
	m.run(typed(""), "show jobs").wantExit(1)
}
