package alarm_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/monitor"
	"queues/engine/monitor/alarm"
	"queues/engine/upstream"
)

// migrate creates the queue jobs with an upstream, and returns a function that sets its status.
func (f *fixture) migrate() (setStatus func(upstream.Status)) {
	f.create("jobs")
	q := f.open("jobs", engine.ActionInspect).Queue
	f.check(f.engine.Local(q).SetHasUpstream(f.t.Context(), true))

	var current atomic.Pointer[upstream.Status]
	setStatus = func(s upstream.Status) {
		s.QueueID = q.ID
		s.Queue = q.Name
		current.Store(&s)
	}
	setStatus(upstream.Status{Stage: upstream.Proxy, Backlog: &engine.Counts{}})
	f.monitor.Upstreams = func() []upstream.Status { return []upstream.Status{*current.Load()} }
	return setStatus
}

// wantShownState waits for an evaluation, and checks the only alarm's state and a part of its explanation.
func (f *fixture) wantShownState(want alarm.State, wantText string) {
	f.t.Helper()
	f.advance(25 * time.Second)
	alarms, err := f.alarms.Alarms(f.t.Context())
	f.check(err)
	view, err := f.monitor.Read(f.t.Context())
	f.check(err)

	got, text := alarms[0].ShownState(view, func(*monitor.Queue) bool { return true })
	if got != want || !strings.Contains(text, wantText) || (text == "") != (wantText == "") {
		f.t.Fatalf("ShownState = %s, %q; want %s, %q", got, text, want, wantText)
	}
}

func TestAlarmCountsTheMessagesOfBothSides(t *testing.T) {
	withFixture(t, nil, func(f *fixture) {
		setStatus := f.migrate()
		f.send("jobs", 6)
		f.alarm("long", alarm.Rule{Queues: "jobs", Metric: alarm.Visible, Above: new(int64(10))})
		f.wantShownState(alarm.OK, "")

		setStatus(upstream.Status{Stage: upstream.Proxy})
		f.wantShownState(alarm.NoData, "jobs is in the stage proxy, and its upstream does not report its counts")

		setStatus(upstream.Status{Stage: upstream.Proxy, Backlog: &engine.Counts{Visible: 6}})
		f.wantShownState(alarm.Firing, "")
		f.wantNotifications("team", "firing +jobs")

		setStatus(upstream.Status{Stage: upstream.Proxy})
		f.wantShownState(alarm.Firing, "does not report its counts")

		setStatus(upstream.Status{Stage: upstream.Local})
		f.wantShownState(alarm.OK, "")
		f.wantNotifications("team", "ok -jobs")
	})
}

func TestAlarmThatCannotBeMeasuredInProxyHasNoData(t *testing.T) {
	for name, rule := range map[string]alarm.Rule{
		"Age":         {Metric: alarm.Oldest, Above: new(int64(60))},
		"DeadLetters": {Metric: alarm.DeadLettered, Above: new(int64(0))},
		"FewDeletes":  {Metric: alarm.Deleted, Below: new(int64(5))},
		"Idle":        {Metric: alarm.Sent, Below: new(int64(1)), ForSeconds: 7200},
		"Notices":     {Notices: alarm.AllNotices},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, nil, func(f *fixture) {
				setStatus := f.migrate()
				rule.Queues = "*"
				f.alarm("a", rule)

				f.advance(3 * time.Hour)
				f.wantShownState(alarm.NoData, "jobs is in the stage proxy")

				// The time in proxy does not count as a time without traffic.
				setStatus(upstream.Status{Stage: upstream.Pull, LeftProxy: time.Now(), Backlog: &engine.Counts{}})
				f.wantShownState(alarm.OK, "")
				f.wantNoNotification("team")
			})
		})
	}
}

func TestAgeOfAPulledMessageCountsFromItsSend(t *testing.T) {
	withFixture(t, nil, func(f *fixture) {
		setStatus := f.migrate()
		setStatus(upstream.Status{Stage: upstream.Pull, LastPulled: time.Now(), Backlog: &engine.Counts{}})
		f.alarm("late", alarm.Rule{Queues: "jobs", Metric: alarm.Oldest, Above: new(int64(24 * 3600))})

		pulled := func(age time.Duration) engine.NewMessage {
			return engine.NewMessage{Message: engine.Message{Body: "m"}, UpstreamOrigin: &engine.UpstreamOrigin{Sent: time.Now().Add(-age)}}
		}
		local := f.engine.Local(f.open("jobs", engine.ActionSend).Queue)
		sent, err := local.Store(f.t.Context(), []engine.NewMessage{pulled(time.Second), pulled(72 * time.Hour)})
		f.check(err)
		f.wantShownState(alarm.Firing, "")

		_, err = f.open("jobs", engine.ActionEdit).Edit(f.t.Context(), engine.EditParams{Edits: []engine.Edit{{Op: engine.EditRemove, Sequence: sent[1].Sequence}}})
		f.check(err)
		f.wantShownState(alarm.OK, "")
	})
}
