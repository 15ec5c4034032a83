package alarm_test

import (
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/monitor"
	"queues/engine/monitor/alarm"
)

func (w *fixture) viewOf(n *node) *monitor.View {
	view, err := n.monitor.Read(w.t.Context())
	w.must(err)
	return view
}

func (w *fixture) receive(queue string) []engine.Delivery {
	got, err := w.open(queue, engine.ActionReceive).Receive(w.t.Context(), engine.ReceiveParams{Max: 10})
	w.must(err)
	return got.Messages
}

func TestEveryNodeReportsAFiringAlarmWithItsCurrentValue(t *testing.T) {
	withFixture(t, twoNodes, func(w *fixture) {
		w.create("q")
		w.alarm("backlog", backlog)
		nodes := []*node{w.node, w.start()}
		w.send("q", 2)
		w.after(time.Minute, "firing +q")
		w.send("q", 5)
		for i, n := range nodes {
			const want = "Alarm backlog is firing. 7 messages are available."
			if got := w.viewOf(n).Queues[0].Worst(); got == nil || got.Text != want {
				t.Errorf("node %d reports %+v, want %q", i, got, want)
			}
		}
		w.purge("q")
		w.after(time.Minute, "ok -q")
		for i, n := range nodes {
			incidents := n.alarms.Incidents()
			if got := w.viewOf(n).Queues[0].Worst(); got != nil || len(incidents) != 1 || incidents[0].Resolved.IsZero() {
				t.Errorf("node %d reports %+v and %+v, want only a resolved incident", i, got, incidents)
			}
		}
	})
}

func TestDeadLettersCountOnceForTheSourceOrTheDeadLetterQueue(t *testing.T) {
	for pattern, want := range map[string]string{"*-dlq": "firing +jobs-dlq", "*": "firing +jobs"} {
		t.Run(pattern, func(t *testing.T) {
			withFixture(t, nil, func(w *fixture) {
				w.create("jobs")
				w.create("jobs-dlq")
				w.alarm("dead", alarm.Rule{Queues: pattern, Metric: alarm.DeadLettered, Above: new(int64(0))})
				alarms, _ := w.alarms.Known()
				if got := alarms[0].Warning(w.viewOf(w.node)); !strings.Contains(got, string(alarm.Visible)) {
					t.Errorf("got the warning %q without a redrive policy, want another metric to be suggested", got)
				}
				w.must(w.open("jobs", engine.ActionConfigure).Update(t.Context(), false, func(q *engine.Queue) error {
					q.Redrive = &engine.Redrive{Target: engine.QueueName(named("jobs-dlq")), MaxReceives: 1}
					return nil
				}))
				w.send("jobs", 1)
				w.receive("jobs")
				w.after(time.Minute)
				w.receive("jobs")
				w.after(step, want)
			})
		})
	}
}

func TestIncidentIsNotifiedAgainOnlyForANewNotice(t *testing.T) {
	withFixture(t, nil, func(w *fixture) {
		w.create("q")
		w.must(w.open("q", engine.ActionConfigure).Update(t.Context(), false, func(q *engine.Queue) error {
			q.Retention = 8 * time.Hour
			return nil
		}))
		w.alarm("problems", alarm.Rule{Notices: alarm.AllNotices})
		w.send("q", 10)
		w.after(90*time.Minute, "firing +q")
		for range 4 {
			w.receive("q")
			w.kill()
			w.start()
			w.after(time.Hour)
		}
		if got := w.after(time.Hour, "firing +q")[0].Fired[0].Notice; got != "expiring" {
			t.Errorf("got the notice %s, want expiring", got)
		}
	})
}

func TestIncidentIsResolvedWhileABacklogDrains(t *testing.T) {
	withFixture(t, nil, func(w *fixture) {
		w.create("q")
		w.alarm("problems", alarm.Rule{Notices: alarm.AllNotices})
		w.send("q", 100)
		w.after(90*time.Minute, "firing +q")
		for range 4 {
			w.wantNotifications("team")
			for _, d := range w.receive("q") {
				_, err := w.open("q", engine.ActionAcknowledge).Acknowledge(t.Context(), engine.AcknowledgeHandlesParams{Handles: []string{d.Handle}})
				w.must(err)
			}
			time.Sleep(3 * time.Minute)
		}
		w.wantNotifications("team", "ok -q")
	})
}

func TestPauseResolvesNoIncident(t *testing.T) {
	withFixture(t, nil, func(w *fixture) {
		w.create("q")
		w.alarm("problems", alarm.Rule{Notices: alarm.AllNotices})
		w.send("q", 1)
		w.after(90*time.Minute, "firing +q")
		w.must(w.open("q", engine.ActionConfigure).Update(t.Context(), false, func(q *engine.Queue) error {
			q.Paused = true
			return nil
		}))
		if got := w.after(time.Hour, "firing +q")[0].Fired[0].Notice; got != "paused" {
			t.Errorf("got the notice %s, want paused", got)
		}
	})
}
