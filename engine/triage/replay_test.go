package triage

import (
	"strings"
	"testing"
	"time"

	"queues/engine"
)

func TestReplayFailsIfItsMessagesLeaveTheArchiveFirst(t *testing.T) {
	for name, test := range map[string]struct {
		expect   int64
		isPurged bool
		want     string
	}{
		"Whole":            {expect: 5, want: "done, 5 of 5"},
		"WithAPreview":     {expect: 5, isPurged: true, want: "failed, 2 of 5"},
		"WithoutAnyExpect": {isPurged: true, want: "failed, 2 of 5"},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, func(f *fixture) {
				settings := engine.Settings{Retention: 24 * time.Hour, MaxMessageBytes: 100}
				archive := engine.CreateQueueParams{Name: named("kept"), Settings: settings}
				archive.Tags = map[string]string{engine.TagArchiveSize: "1MiB"}
				_, err := f.engine.CreateQueue(f.t.Context(), root, archive)
				f.check(err)

				source := engine.CreateQueueParams{Name: named("jobs"), Settings: settings}
				source.Tags = map[string]string{engine.TagArchive: "kept"}
				_, err = f.engine.CreateQueue(f.t.Context(), root, source)
				f.check(err)

				replay := Request{Kind: Redrive, Queue: named("kept"), Rate: 1}
				replay.Filter.ArrivedFrom = time.Now()
				for _, body := range numbered("%d", 5) {
					f.send("jobs", body)
					f.consume("jobs")
				}
				time.Sleep(time.Minute)
				replay.Filter.ArrivedBefore = time.Now()

				_, started, err := f.Do(f.t.Context(), operator, replay, Approval{Count: test.expect})
				f.check(err)
				f.wantTask(f.taskAfter(1500*time.Millisecond, started.ID), "running, 2 of 5")
				if test.isPurged {
					f.check(f.open(engine.ActionPurge, "kept").Purge(f.t.Context()))
				}

				task := f.taskAfter(time.Minute, started.ID)
				f.wantTask(task, test.want)
				f.wantEqual("the failure says that the replay is incomplete", strings.Contains(task.Failure, "incomplete"), test.isPurged)
			})
		})
	}
}
