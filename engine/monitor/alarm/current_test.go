package alarm_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/monitor"
	"queues/engine/monitor/alarm"
)

func (f *fixture) viewOf(n *node) *monitor.View {
	view, err := n.monitor.Read(f.t.Context())
	f.check(err)
	return view
}

func (f *fixture) receive(queue string) []engine.Delivery {
	got, err := f.open(queue, engine.ActionReceive).Receive(f.t.Context(), engine.ReceiveParams{Max: 10})
	f.check(err)
	return got.Messages
}

func TestEveryNodeReportsAFiringAlarmWithItsCurrentValue(t *testing.T) {
	withFixture(t, twoNodes, func(f *fixture) {
		f.create("q")
		f.alarm("backlog", backlog)
		nodes := []*node{f.node, f.start()}

		f.send("q", 2)
		f.advance(time.Minute)
		f.wantNotifications("team", "firing +q")

		f.send("q", 5)
		for i, n := range nodes {
			const want = "Alarm backlog is firing. 7 messages are available."
			if got := f.viewOf(n).Queues[0].Worst(); got == nil || got.Text != want {
				t.Errorf("node %d reports %+v, want %q", i, got, want)
			}
		}

		f.purge("q")
		f.advance(time.Minute)
		f.wantNotifications("team", "ok -q")

		for i, n := range nodes {
			incidents := n.alarms.Incidents()
			if got := f.viewOf(n).Queues[0].Worst(); got != nil {
				t.Errorf("Worst() on node %d = %+v, want nil", i, got)
			}
			if len(incidents) != 1 || incidents[0].Resolved.IsZero() {
				t.Errorf("the incidents on node %d = %+v, want one that is resolved", i, incidents)
			}
		}
	})
}

func TestDeadLettersCountOnceForTheSourceOrTheDeadLetterQueue(t *testing.T) {
	for pattern, want := range map[string]string{"*-dlq": "firing +jobs-dlq", "*": "firing +jobs"} {
		t.Run(pattern, func(t *testing.T) {
			withFixture(t, nil, func(f *fixture) {
				f.create("jobs")
				f.create("jobs-dlq")
				f.alarm("dead", alarm.Rule{Queues: pattern, Metric: alarm.DeadLettered, Above: new(int64(0))})
				alarms, _ := f.alarms.Known()
				if got := alarms[0].Warning(f.viewOf(f.node)); !strings.Contains(got, string(alarm.Visible)) {
					t.Errorf("got the warning %q without a redrive policy, want another metric to be suggested", got)
				}

				f.check(f.open("jobs", engine.ActionConfigure).Update(t.Context(), false, func(q *engine.Queue) error {
					q.Redrive = &engine.Redrive{Target: engine.QueueName(named("jobs-dlq")), MaxReceives: 1}
					return nil
				}))

				f.send("jobs", 1)
				f.receive("jobs")
				f.advance(time.Minute)
				f.wantNoNotification("team")

				f.receive("jobs")
				f.advance(step)
				f.wantNotifications("team", want)
			})
		})
	}
}

func TestIncidentIsNotifiedAgainOnlyForANewNotice(t *testing.T) {
	withFixture(t, nil, func(f *fixture) {
		f.create("q")
		f.check(f.open("q", engine.ActionConfigure).Update(t.Context(), false, func(q *engine.Queue) error {
			q.Retention = 8 * time.Hour
			return nil
		}))
		f.alarm("problems", alarm.Rule{Notices: alarm.AllNotices})

		f.send("q", 10)
		f.advance(90 * time.Minute)
		f.wantNotifications("team", "firing +q")

		for range 4 {
			f.receive("q")
			f.kill()
			f.start()
			f.advance(time.Hour)
			f.wantNoNotification("team")
		}

		f.advance(time.Hour)
		if got := f.wantNotifications("team", "firing +q")[0].Fired[0].Notice; got != "expiring" {
			t.Errorf("got the notice %s, want expiring", got)
		}
	})
}

func TestRestartResolvesNoDeadLettersOfQueuesThatAwaitTheirProbe(t *testing.T) {
	withFixture(t, nil, func(f *fixture) {
		const queues = 140 // more than the monitor probes at once
		f.create("dlq")
		for i := range queues {
			name := fmt.Sprintf("q%03d", i)
			f.create(name)
			f.check(f.open(name, engine.ActionConfigure).Update(t.Context(), false, func(q *engine.Queue) error {
				q.Redrive = &engine.Redrive{Target: engine.QueueName(named("dlq")), MaxReceives: 1}
				return nil
			}))
			f.send(name, 1)
			f.receive(name)
		}

		f.advance(time.Minute)
		for i := range queues {
			f.receive(fmt.Sprintf("q%03d", i))
		}

		// The notifications of the first causes are not of interest, so the alarm gets its channel later.
		f.channel("early")
		f.alarm("problems", alarm.Rule{Notices: alarm.AllNotices, Notify: []string{"early"}})
		f.advance(time.Hour)
		f.alarm("problems", alarm.Rule{Notices: alarm.AllNotices})
		f.wantNotifications("team", "firing +q000 +q001 +q002")

		f.kill()
		f.start()
		f.advance(time.Hour)
		f.wantNoNotification("team")

		alarms, _ := f.alarms.Known()
		if got := len(alarms[0].Causes); got != queues {
			t.Errorf("the alarm has %d causes, want %d", got, queues)
		}
	})
}

func TestIncidentIsResolvedWhileABacklogDrains(t *testing.T) {
	withFixture(t, nil, func(f *fixture) {
		f.create("q")
		f.alarm("problems", alarm.Rule{Notices: alarm.AllNotices})
		f.send("q", 100)
		f.advance(90 * time.Minute)
		f.wantNotifications("team", "firing +q")

		for range 4 {
			f.wantNoNotification("team")

			for _, d := range f.receive("q") {
				_, err := f.open("q", engine.ActionAcknowledge).Acknowledge(t.Context(), engine.AcknowledgeHandlesParams{Handles: []string{d.Handle}})
				f.check(err)
			}
			time.Sleep(3 * time.Minute)
		}
		f.wantNotifications("team", "ok -q")
	})
}

func TestPauseResolvesNoIncident(t *testing.T) {
	withFixture(t, nil, func(f *fixture) {
		f.create("q")
		f.alarm("problems", alarm.Rule{Notices: alarm.AllNotices})
		f.send("q", 1)
		f.advance(90 * time.Minute)
		f.wantNotifications("team", "firing +q")

		f.check(f.open("q", engine.ActionConfigure).Update(t.Context(), false, func(q *engine.Queue) error {
			q.Paused = true
			return nil
		}))
		f.advance(time.Hour)
		if got := f.wantNotifications("team", "firing +q")[0].Fired[0].Notice; got != "paused" {
			t.Errorf("got the notice %s, want paused", got)
		}
	})
}
