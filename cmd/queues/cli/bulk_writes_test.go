package cli_test

import (
	"fmt"
	"strings"
	"testing"

	"queues/cmd/queues/server"
	"queues/engine"
)

func withThreeJobs(w *fixture) {
	w.mustRun("create jobs", "create other")
	w.run(piped("job-1\njob-2\njob-3\n"), "send jobs --lines").wantExit(0)
}

func TestBulkActionsAfterAChange(t *testing.T) {
	t.Parallel()
	testChangesAfterPreview(t, []changeAfterPreview{
		{
			name:       "PurgeByIDSparesARecreatedQueue",
			given:      withThreeJobs,
			command:    "purge jobs --id 1 --yes",
			change:     runsCommands("delete jobs --yes", "create jobs", "send jobs new"),
			wantExit:   1,
			wantOutput: []string{"recreated"},
			check:      func(w *fixture) { w.wantVisible("jobs", 1) },
		},
		{
			name:       "PurgeKeepsLaterMatches",
			given:      withThreeJobs,
			command:    "purge jobs --find job --yes",
			change:     runsCommands("send jobs job-4"),
			wantOutput: []string{`"messages":3,"purged":true`},
			check:      func(w *fixture) { w.wantVisible("jobs", 1) },
		},
		{
			name:       "PurgeByIDWarnsOfANewReceive",
			given:      withThreeJobs,
			command:    "purge jobs --id 1 --yes",
			change:     runsCommands("receive jobs"),
			wantOutput: []string{"new warning", "1 message is in flight"},
			check:      func(w *fixture) { w.run(piped(""), "show jobs 1").wantExit(1) },
		},
		{
			name:       "RedriveFailsIfMessagesHaveLeft",
			given:      withThreeJobs,
			command:    "redrive jobs --to other --yes",
			change:     runsCommands("purge jobs --id 2 --yes"),
			wantExit:   1,
			wantOutput: []string{"moved only 2 of 3 messages", `"moved":2`},
			check:      func(w *fixture) { w.wantVisible("other", 2) },
		},
	})
}

func TestInterruptedBulkActions(t *testing.T) {
	t.Parallel()
	isEmpty := func(w *fixture) bool { return w.visible("jobs") == 0 }
	testInterruptedWrites(t, []interruptedWrite{
		{name: "Purge", given: withThreeJobs, command: "purge jobs --find job --yes", happened: isEmpty, denial: `"purged":false`},
		{name: "Redrive", given: withThreeJobs, command: "redrive jobs --to other --yes", happened: isEmpty, denial: `"moved":0`},
	})
}

func TestInterruptedPurgeReportsWhatItDeleted(t *testing.T) {
	t.Parallel()
	const all = 30 * engine.MaxEdits
	w := newFixture(t, server.Config{}, "jobs")
	w.run(piped(strings.Repeat("job\n", all)), "send jobs --lines").wantExit(0)

	gate := newWriteGate(w)
	p := gate.client.run(piped(""), "purge jobs --find job --yes")
	gate.awaitWrite(p)
	p.interrupt()
	gate.answer <- forward
	<-p.exit

	// The count is right whether the command has stopped the task, or the task was faster.
	if want := fmt.Sprintf(`"messages":%d,`, all-w.visible("jobs")); !strings.Contains(p.out.String(), want) {
		t.Errorf("the command printed %s, want %s", p.out.String(), want)
	}
}

func TestPurgeFailsIfAMatchIsInFlight(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	w.mustRun("send jobs job-1")
	w.receive("jobs")
	w.mustRun("send jobs job-2")
	w.run(piped(""), "purge jobs --find job --yes").wantExit(1, `"messages":1,"purged":true`, "1 selected message remains in jobs")
}

func TestRedriveReordersAGroupOnlyWithTheFlag(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{})
	w.mustRun("create jobs.fifo --dead-letter-queue dead.fifo --max-receive-count 1")
	for _, body := range []string{"poison", "second"} {
		w.sqs("SendMessage", `{"QueueUrl":"jobs.fifo","MessageBody":%q,"MessageGroupId":"g","MessageDeduplicationId":%[1]q}`, body)
	}
	for w.visible("dead.fifo") < 2 {
		w.sqs("ReceiveMessage", `{"QueueUrl":"jobs.fifo","MaxNumberOfMessages":10,"VisibilityTimeout":0}`)
	}

	w.run(piped(""), "redrive jobs.fifo --region us-east-1").wantExit(0, `Run "queues redrive dead.fifo --region us-east-1"`)
	w.run(piped(""), "redrive dead.fifo --first").wantExit(1, "no message can be tried first")
	w.run(piped(""), "redrive dead.fifo --find second --yes").wantExit(1, "would overtake", "pass --reorder")
	w.wantVisible("jobs.fifo", 0)
	w.run(piped(""), "redrive dead.fifo --find second --yes --reorder").wantExit(0, "out of the order", `"moved":1`)
	w.wantVisible("jobs.fifo", 1)
}
