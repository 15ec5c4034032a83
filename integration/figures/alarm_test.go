package figures

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"queues/engine/base/polltest"
)

// alarm is the ledger of an alarm that covers all queues.
type alarm struct {
	name   string
	metric string
	above  int64
	// series is the name of the metric in the ledger.
	series string
	// minutes is the window of a sum, or zero for a gauge.
	minutes int
	// text describes a cause, given its value.
	text string
}

type incident struct {
	Alarm      string
	Queue      string
	StartedAt  time.Time
	ResolvedAt time.Time
}

type alarmList struct {
	Alarms    []alarmRow
	Incidents []incident
}

type alarmRow struct {
	Name   string
	State  string
	Firing int
	Causes []cause
}

type cause struct {
	Name string
	Text string
}

// createAlarms creates alarms on a gauge and on two sums. They are in alphabetical order.
func (c *cluster) createAlarms() {
	c.ledger.alarms = []alarm{{
		name:   "backlog",
		metric: "ApproximateNumberOfMessagesVisible",
		above:  1,
		series: "visible",
		text:   "%d messages are available.",
	}, {
		name:    "busy",
		metric:  "NumberOfMessagesSent",
		above:   3,
		series:  "sent",
		minutes: 2,
		text:    "%d messages were sent in the 2 minutes before the current clock minute.",
	}, {
		name:    "dying",
		metric:  "NumberOfMessagesDeadLettered",
		above:   1,
		series:  "deadLettered",
		minutes: 5,
		text:    "%d messages were moved to the dead-letter queue in the 5 minutes before the current clock minute.",
	}}

	for _, a := range c.ledger.alarms {
		rule := fmt.Sprintf(`{"queues":"*","metric":%q,"above":%d,"forSeconds":%d}`, a.metric, a.above, 60*a.minutes)
		c.callAdmin(c.next(), http.MethodPut, "/api/alarms/"+a.name, rule, new(any))
	}
}

// valueOf returns the alarm's metric for q. A sum is the larger of the windows with and without the current minute.
func (l *ledger) valueOf(a alarm, q *queue) int64 {
	if a.minutes == 0 {
		return q.gauges(l.now)[a.series]
	}

	var withCurrent, complete int64
	for age := range a.minutes {
		withCurrent += q.minute(minuteNumber(l.now) - age).sums[a.series]
		complete += q.minute(minuteNumber(l.now) - age - 1).sums[a.series]
	}
	return max(withCurrent, complete)
}

// evaluateAlarms starts and resolves incidents, and reports whether it has changed any.
func (l *ledger) evaluateAlarms() (changed bool) {
	for _, a := range l.alarms {
		for _, q := range l.queues {
			open := slices.IndexFunc(l.incidents, func(in incident) bool {
				return in.Alarm == a.name && in.Queue == q.name && in.ResolvedAt.IsZero()
			})

			isBreached := l.valueOf(a, q) > a.above
			switch {
			case isBreached && open < 0:
				l.incidents = append(l.incidents, incident{Alarm: a.name, Queue: q.name, StartedAt: l.now})
				changed = true
			case !isBreached && open >= 0:
				l.incidents[open].ResolvedAt = l.now
				changed = true
			}
		}
	}
	return changed
}

var incidentOrder = cmpopts.SortSlices(func(a, b incident) bool { return fmt.Sprint(a) < fmt.Sprint(b) })

// awaitAlarms evaluates the ledger's alarms, and waits until the servers have stored the same incidents.
func (c *cluster) awaitAlarms() {
	c.t.Helper()
	if !c.ledger.evaluateAlarms() {
		return
	}

	c.clock.Set(c.ledger.now)
	polltest.Succeeds(c.t, func() error {
		c.wakeEvaluators()

		var got alarmList
		c.get(c.nodes[0], "/api/alarms", &got)
		if diff := cmp.Diff(c.ledger.incidents, got.Incidents, incidentOrder); diff != "" {
			return fmt.Errorf("after %s, the incidents differ (-ledger +server):\n%s", c.ledger.now.Sub(start), diff)
		}
		return nil
	})
}

// wakeEvaluators makes each node read and evaluate the alarms, by an edit that changes nothing. A node would otherwise
// wait for up to 10 seconds of the stopped clock.
func (c *cluster) wakeEvaluators() {
	for _, n := range c.nodes {
		c.callAdmin(n, http.MethodPatch, "/api/alarms/"+c.ledger.alarms[0].name, `{}`, new(any))
	}
}

// alarmMarks returns the annotations that the incidents of q put on its charts.
func (l *ledger) alarmMarks(q *queue) (marks []mark) {
	for _, in := range l.incidents {
		if in.Queue != q.name {
			continue
		}

		marks = append(marks, mark{At: in.StartedAt, Kind: "alarm_fired", Alarm: in.Alarm})
		if !in.ResolvedAt.IsZero() {
			marks = append(marks, mark{At: in.ResolvedAt, Kind: "alarm_ended", Alarm: in.Alarm})
		}
	}
	return marks
}

// wantAlarmFigures compares the list of alarms, and the firing alarms in the list of queues.
func (c *cluster) wantAlarmFigures() {
	c.t.Helper()
	l := c.ledger
	list := alarmList{Incidents: l.incidents}
	firing := firingAlarms{ByQueue: map[string]int{}}
	for _, a := range l.alarms {
		row := alarmRow{Name: a.name, State: "ok"}
		for _, name := range slices.Sorted(maps.Keys(l.queues)) {
			if value := l.valueOf(a, l.queues[name]); value > a.above {
				row.Causes = append(row.Causes, cause{Name: name, Text: fmt.Sprintf(a.text, value)})
				firing.ByQueue[name]++
			}
		}

		row.Firing = len(row.Causes)
		if row.Firing > 0 {
			row.State = "firing"
			firing.Total++
		}
		list.Alarms = append(list.Alarms, row)
	}
	wantResponse(c, "/api/alarms", list)

	// The list of queues shows the alarms that a node has last read.
	c.wakeEvaluators()
	for i, n := range c.nodes {
		polltest.Succeeds(c.t, func() error {
			if diff := cmp.Diff(firing, c.firingIn(n)); diff != "" {
				return fmt.Errorf("after %s, the alarms in the list of queues on node %d differ (-ledger +server):\n%s", l.now.Sub(start), i, diff)
			}
			return nil
		})
	}
}

// firingAlarms counts the firing alarms in all, and for each queue that has any.
type firingAlarms struct {
	Total   int
	ByQueue map[string]int
}

// firingIn counts the firing alarms in a node's list of queues.
func (c *cluster) firingIn(n *node) firingAlarms {
	var list struct {
		Summary struct{ AlarmsFiring int }
		Queues  []struct {
			Name     string
			Problems []struct{ Code string }
		}
	}
	c.get(n, "/api/queues", &list)

	firing := firingAlarms{Total: list.Summary.AlarmsFiring, ByQueue: map[string]int{}}
	for _, q := range list.Queues {
		for _, problem := range q.Problems {
			if problem.Code == "alarm" {
				firing.ByQueue[q.Name]++
			}
		}
	}
	return firing
}
