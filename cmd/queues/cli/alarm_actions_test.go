package cli_test

import (
	"strings"
	"testing"
)

const (
	createBacklogAlarm = "alarm create backlog --queue jobs --metric ApproximateNumberOfMessagesVisible --above 0"
	createTopicChannel = "alarm channel create team --topic ops"
)

// listsText reports whether the JSON output of a command contains the text.
func (f *fixture) listsText(command, text string) bool {
	f.t.Helper()
	return strings.Contains(f.run(piped(""), command).wantExit(0).out.String(), text)
}

// wantListedText returns a check that the JSON output of a command contains the texts.
func wantListedText(command string, texts ...string) func(*fixture) {
	return func(w *fixture) { w.run(piped(""), command).wantExit(0, texts...) }
}

func TestAlarmChangesAfterPreview(t *testing.T) {
	t.Parallel()
	withChannel := runsCommands("topic create ops", "topic create oncall", "topic create other", createTopicChannel)
	testChangesAfterPreview(t, []changeAfterPreview{
		{
			name:       "CreateKeepsNewAlarm",
			given:      runsCommands(),
			command:    "alarm create backlog --notices",
			change:     runsCommands(createBacklogAlarm),
			wantExit:   1,
			wantOutput: []string{"already exists"},
			check:      wantListedText("alarm list", `"queues":"jobs"`),
		},
		{
			name:    "UpdateMergesWithOtherField",
			given:   runsCommands(createBacklogAlarm),
			command: "alarm update backlog --above 5",
			change:  runsCommands("alarm update backlog --queue mail"),
			check:   wantListedText("alarm list", `"queues":"mail"`, `"above":5`),
		},
		{
			name:       "ThresholdKeepsNewMetric",
			given:      runsCommands(createBacklogAlarm),
			command:    "alarm update backlog --above 5",
			change:     runsCommands("alarm update backlog --metric NumberOfMessagesSent --above 0"),
			wantExit:   1,
			wantOutput: []string{"somebody has changed trigger"},
			check:      wantListedText("alarm list", `"metric":"NumberOfMessagesSent","above":0`),
		},
		{
			name:       "DeleteKeepsRecreatedAlarm",
			given:      runsCommands(createBacklogAlarm),
			command:    "alarm delete backlog --yes",
			change:     runsCommands("alarm delete backlog --yes", "alarm create backlog --notices"),
			wantExit:   1,
			wantOutput: []string{"recreated"},
			check:      wantListedText("alarm list", `"notices":"all"`),
		},
		{
			name:       "SilenceNamesNewSilence",
			given:      runsCommands(createBacklogAlarm),
			command:    "alarm silence backlog --for 1h",
			change:     runsCommands("alarm silence backlog --for 2d"),
			wantOutput: []string{"replaces the current silence"},
			check:      wantListedText("alarm list", `"silence":`),
		},
		{
			name:       "ChannelUpdateKeepsNewDestination",
			given:      withChannel,
			command:    "alarm channel update team --topic other",
			change:     runsCommands("alarm channel update team --topic oncall"),
			wantExit:   1,
			wantOutput: []string{"somebody has changed destination"},
			check:      wantListedText("alarm channel list", `"topic":"oncall"`),
		},
		{
			name:       "ChannelDeleteKeepsChannelOfNewAlarm",
			given:      withChannel,
			command:    "alarm channel delete team --yes",
			change:     runsCommands(createBacklogAlarm + " --notify team"),
			wantExit:   1,
			wantOutput: []string{"backlog notifies"},
			check:      wantListedText("alarm channel list", `"name":"team"`),
		},
	})
}

func TestInterruptedAlarmWrites(t *testing.T) {
	t.Parallel()
	withChannel := runsCommands("topic create ops", "topic create oncall", createTopicChannel)
	testInterruptedWrites(t, []interruptedWrite{
		{
			name:     "Create",
			given:    runsCommands(),
			command:  createBacklogAlarm,
			happened: func(w *fixture) bool { return w.listsText("alarm list", "backlog") },
		},
		{
			name:     "Update",
			given:    runsCommands(createBacklogAlarm),
			command:  "alarm update backlog --above 5",
			happened: func(w *fixture) bool { return w.listsText("alarm list", `"above":5`) },
		},
		{
			name:     "Delete",
			given:    runsCommands(createBacklogAlarm),
			command:  "alarm delete backlog --yes",
			happened: func(w *fixture) bool { return !w.listsText("alarm list", "backlog") },
			denial:   `"deleted":false`,
		},
		{
			name:     "Silence",
			given:    runsCommands(createBacklogAlarm),
			command:  "alarm silence backlog --for 1h",
			happened: func(w *fixture) bool { return w.listsText("alarm list", `"silence":`) },
		},
		{
			name:     "Unsilence",
			given:    runsCommands(createBacklogAlarm, "alarm silence backlog --for 1h"),
			command:  "alarm silence backlog --end",
			happened: func(w *fixture) bool { return !w.listsText("alarm list", `"silence":`) },
		},
		{
			name:     "CreateChannel",
			given:    runsCommands("topic create ops"),
			command:  createTopicChannel,
			happened: func(w *fixture) bool { return w.listsText("alarm channel list", "team") },
		},
		{
			name:     "UpdateChannel",
			given:    withChannel,
			command:  "alarm channel update team --topic oncall",
			happened: func(w *fixture) bool { return w.listsText("alarm channel list", "oncall") },
		},
		{
			name:     "DeleteChannel",
			given:    withChannel,
			command:  "alarm channel delete team --yes",
			happened: func(w *fixture) bool { return !w.listsText("alarm channel list", "team") },
			denial:   `"deleted":false`,
		},
	})
}
