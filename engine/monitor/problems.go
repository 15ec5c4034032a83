package monitor

import (
	"slices"
	"time"

	"queues/engine"
	"queues/engine/monitor/diagnose"
)

// FiringAlarm is an alarm that is firing for one queue.
type FiringAlarm struct {
	Name string
	// Since is when the queue began to meet the alarm's condition.
	Since time.Time
	// Modified is when the alarm's rule last changed.
	Modified time.Time
	// Describe returns the text of the problem with the queue's current values. It returns ""
	// if the alarm would only repeat the queue's notices.
	Describe func(q *Queue, now time.Time) string
}

// FiringAlarms lists the firing alarms of each queue, ordered by name. It must not be modified.
type FiringAlarms map[engine.QueueName][]FiringAlarm

func sameAlarms(a, b []FiringAlarm) bool {
	return slices.EqualFunc(a, b, func(a, b FiringAlarm) bool {
		return a.Name == b.Name && a.Since.Equal(b.Since) && a.Modified.Equal(b.Modified)
	})
}

// Worst returns the queue's most severe problem, or nil if the queue is healthy. Use it to order queues, and
// Problems to describe a queue.
func (q *Queue) Worst() *diagnose.Notice {
	if len(q.Problems) == 0 {
		return nil
	}
	return q.Problems[0]
}

// problems combines the queue's notices and firing alarms, most severe first.
func (q *Queue) problems(now time.Time) []*diagnose.Notice {
	all := slices.Clone(q.Notices)
	for _, a := range q.alarms {
		if text := a.Describe(q, now); text != "" {
			all = append(all, &diagnose.Notice{
				Code:  diagnose.Alarm,
				Alarm: a.Name,
				Since: a.Since,
				Text:  text,
			})
		}
	}
	return diagnose.Sort(all)
}
