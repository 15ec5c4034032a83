package alarm_test

import (
	"testing"
	"time"

	"queues/engine"
)

func TestAlarmCoversAnArchiveOnlyByItsName(t *testing.T) {
	withFixture(t, nil, func(f *fixture) {
		f.create("kept")
		f.check(f.open("kept", engine.ActionTag).Update(f.t.Context(), engine.KeepModified, func(q *engine.Queue) error {
			q.Tags = map[string]string{engine.TagArchiveSize: "1MiB"}
			return nil
		}))
		f.send("kept", 1)

		rule := backlog
		rule.Queues = "*"
		f.alarm("all", rule)
		f.advance(10 * time.Minute)
		f.wantNoNotification("team")

		rule.Queues = "kept"
		f.alarm("named", rule)
		f.advance(time.Minute)
		f.wantNotifications("team", "firing +kept")
	})
}
