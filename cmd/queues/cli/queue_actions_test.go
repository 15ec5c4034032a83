package cli_test

import (
	"strings"
	"testing"

	"queues/cmd/queues/server"
)

// queueExists reports whether the server has a queue.
func (f *fixture) queueExists(queue string) bool {
	f.t.Helper()
	return strings.Contains(f.run(piped(""), "list").wantExit(0).out.String(), `{"name":"`+queue+`"`)
}

func TestQueueChangesAfterPreview(t *testing.T) {
	t.Parallel()
	recreate := runsCommands("delete jobs --yes", "create jobs", "send jobs new")
	testChangesAfterPreview(t, []changeAfterPreview{
		{
			name:       "CreateFindsItsNameTaken",
			given:      runsCommands(),
			command:    "create jobs --dead-letter-queue dead",
			change:     runsCommands("create jobs"),
			wantExit:   1,
			wantOutput: []string{"already exists"},
			check:      func(w *fixture) { w.wantQueues("jobs") },
		},
		{
			name:    "UpdateKeepsANewDeadLetterQueue",
			given:   runsCommands("create jobs --dead-letter-queue old"),
			command: "update jobs --max-receive-count 7",
			change:  runsCommands("update jobs --dead-letter-queue new"),
			check: func(w *fixture) {
				w.run(piped(""), "show -n0 jobs").wantExit(0, `"redrive":{"deadLetterQueue":"new","maxReceiveCount":7}`)
			},
		},
		{
			name:       "UpdateDoesNotOverwriteTheSameSetting",
			given:      runsCommands("create jobs"),
			command:    "update jobs --delay 5 --dead-letter-queue dead",
			change:     runsCommands("update jobs --delay 9"),
			wantExit:   1,
			wantOutput: []string{"somebody has changed settings.delaySeconds"},
			check: func(w *fixture) {
				w.run(piped(""), "show -n0 jobs").wantExit(0, `"delaySeconds":9`)
				w.wantQueues("jobs")
			},
		},
		{
			name:       "PauseSparesARecreatedQueue",
			given:      runsCommands("create jobs"),
			command:    "pause jobs",
			change:     recreate,
			wantExit:   1,
			wantOutput: []string{"recreated"},
			check:      func(w *fixture) { w.run(piped(""), "receive jobs").wantExit(0, `"body":"new"`) },
		},
		{
			name:       "DeleteAsksAgainAboutNewMessages",
			given:      runsCommands("create jobs"),
			command:    "delete jobs",
			input:      "jobs\nn\n\n",
			change:     runsCommands("send jobs new"),
			wantExit:   1,
			wantOutput: []string{"new warning", "deletes 1 message permanently", "nothing was deleted"},
			check:      func(w *fixture) { w.wantVisible("jobs", 1) },
		},
		{
			name:       "DeleteAsksAgainAboutANewSubscription",
			given:      runsCommands("create jobs", "topic create orders"),
			command:    "delete jobs",
			input:      "jobs\n\n",
			change:     runsCommands("topic subscribe orders jobs"),
			wantExit:   1,
			wantOutput: []string{"The topic orders delivers to jobs"},
			check:      func(w *fixture) { w.wantQueues("jobs") },
		},
		{
			name:       "PurgeAsksAgainAboutNewMessages",
			given:      runsCommands("create jobs"),
			command:    "purge jobs",
			input:      "jobs\nn\n\n",
			change:     runsCommands("send jobs new"),
			wantExit:   1,
			wantOutput: []string{"deletes 1 message permanently", "nothing was purged"},
			check:      func(w *fixture) { w.wantVisible("jobs", 1) },
		},
		{
			name:       "PurgeOfABusyQueueNeedsOneConfirmation",
			given:      runsCommands("create jobs", "send jobs old"),
			command:    "purge jobs",
			input:      "n\njobs\n",
			change:     runsCommands("send jobs new"),
			wantOutput: []string{"Purged jobs."},
			check:      func(w *fixture) { w.wantVisible("jobs", 0) },
		},
		{
			name:       "PurgeSparesARecreatedQueue",
			given:      runsCommands("create jobs", "send jobs old"),
			command:    "purge jobs --yes",
			change:     recreate,
			wantExit:   1,
			wantOutput: []string{"recreated", `"purged":false`},
			check:      func(w *fixture) { w.wantVisible("jobs", 1) },
		},
		{
			name:       "UpdateDoesNotOverwriteTheSameTag",
			given:      runsCommands("create jobs --tag team=old"),
			command:    "update jobs --untag team",
			change:     runsCommands("update jobs --tag team=theirs"),
			wantExit:   1,
			wantOutput: []string{"somebody has changed tags.team"},
			check:      wantsOutput("show -n0 jobs", `"team":"theirs"`),
		},
	})
}

func TestInterruptedQueueWrites(t *testing.T) {
	t.Parallel()
	withMessage := runsCommands("create jobs", "send jobs m")
	testInterruptedWrites(t, []interruptedWrite{
		{
			name:     "Create",
			given:    runsCommands(),
			command:  "create jobs --dead-letter-queue dead",
			happened: func(w *fixture) bool { return w.queueExists("jobs") || w.queueExists("dead") },
		},
		{
			name:     "Update",
			given:    withMessage,
			command:  "update jobs --delay 5",
			happened: func(w *fixture) bool { return *w.detail("jobs").Settings.DelaySeconds == 5 },
		},
		{name: "Pause", given: withMessage, command: "pause jobs", happened: func(w *fixture) bool { return w.detail("jobs").Paused }},
		{
			name:     "Purge",
			given:    withMessage,
			command:  "purge jobs --yes",
			happened: func(w *fixture) bool { return w.visible("jobs") == 0 },
			denial:   `"purged":false`,
		},
		{
			name:     "Delete",
			given:    withMessage,
			command:  "delete jobs --yes",
			happened: func(w *fixture) bool { return !w.queueExists("jobs") },
			denial:   `"deleted":false`,
		},
		{name: "Tag", given: withMessage, command: "update jobs --tag team=shop", happened: prints("show -n0 jobs", `"team":"shop"`)},
	})
}

func TestUpdateCreatesADeletedDeadLetterQueueAgain(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{})
	w.mustRun("create jobs --dead-letter-queue dead", "delete dead --yes")
	w.run(typed(""), "update jobs --dead-letter-queue dead").wantExit(0, "The dead-letter queue dead is created")
	w.wantQueues("dead jobs")
}

func TestUpdateOfTheReceiveCountNeedsADeadLetterQueue(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	w.run(typed(""), "update jobs --max-receive-count 2").wantExit(1, "has no dead-letter queue")
}

func TestListOfIdleQueuesShowsTheirLastUse(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "unused")
	w.run(typed(""), "list --only idle").wantExit(0, "last send", "last receive", "unused")
}

// Deleting a corrupt queue is the documented repair, so its preview must not depend on the queue's data.
func TestCorruptQueueCanBeDeleted(t *testing.T) {
	t.Parallel()
	w := startFixture(t, server.Config{}, "jobs", "other")
	w.sendAll("jobs", "lost")
	w.damage("UPDATE states SET data = x'01' WHERE queue = (SELECT number FROM queues WHERE name = 'jobs')")

	w.run(piped(""), "delete jobs --yes").wantExit(0, "Any messages in the queue are deleted", `"deleted":true`)
	w.wantQueues("other")
}
