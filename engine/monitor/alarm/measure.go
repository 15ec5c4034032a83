package alarm

import (
	"slices"
	"time"

	"queues/engine"
	"queues/engine/monitor"
)

// measurement is the result of evaluating a metric rule for one queue.
type measurement struct {
	value    int64
	breached bool
	// isComplete is true if value is a sum over a window that ended when the current clock minute began.
	isComplete bool
	// since is when the breach began at the latest; zero if the statistics do not tell.
	since time.Time
	// next is when breached may change even if the queue does not, or zero if it cannot.
	next time.Time
}

func (r Rule) measure(q *monitor.Queue, now time.Time) measurement {
	counts, _ := q.TotalCounts() // see [Rule.whyUnknown]
	var level int64
	switch r.Metric {
	case Oldest:
		return r.measureAge(q, now)
	case Visible:
		level = counts.Visible
	case InFlight:
		level = counts.InFlight
	case Delayed:
		level = counts.Delayed
	default:
		return r.measureSum(q, now)
	}
	return measurement{value: level, breached: r.breachedBy(level)}
}

// measureAge compares the age of the queue's oldest message, in seconds, with the threshold.
func (r Rule) measureAge(q *monitor.Queue, now time.Time) measurement {
	start := q.WaitsSince(now)
	if start.IsZero() {
		return measurement{}
	}
	crosses := start.Add(time.Duration(*r.Above) * time.Second)
	age := int64(now.Sub(start) / time.Second)
	if !now.After(crosses) {
		return measurement{value: age, next: crosses.Add(time.Millisecond)}
	}
	return measurement{value: age, breached: true, since: crosses}
}

// measureSum sums a counter over the rule's window. It uses the larger of two windows, ending with the
// last complete minute and with the current minute, so that events count immediately and a steady rate
// gives a steady value.
func (r Rule) measureSum(q *monitor.Queue, now time.Time) measurement {
	window := r.window()
	if window > maxWindow {
		return r.measureIdleTime(q, now)
	}

	minutes := int(window / time.Minute)
	sum := func(end time.Time) int64 {
		n := q.Sum(sums[r.Metric], minutes, end)
		if r.countsArrivals(q) {
			n += q.Sum(monitor.DeadArrived, minutes, end)
		}
		return n
	}

	complete := sum(now.Add(-time.Minute))
	value := max(sum(now), complete)
	thisMinute := now.Truncate(time.Minute)
	// A new queue has had no time to reach its threshold.
	tooNew := r.Below != nil && q.CountedSince().After(thisMinute.Add(-window))

	m := measurement{value: value, breached: r.breachedBy(value) && !tooNew, isComplete: value == complete}
	if value > 0 || tooNew {
		m.next = thisMinute.Add(time.Minute)
	}
	return m
}

// measureIdleTime evaluates a "below 1" rule from the time of the last send or receive. It is used for
// windows longer than the one hour of history that the monitor keeps.
func (r Rule) measureIdleTime(q *monitor.Queue, now time.Time) measurement {
	last := q.LastSend
	if r.Metric == Received {
		last = q.LastReceive
	}
	last = engine.Latest(last, q.CountedSince())

	if due := last.Add(r.window()); now.Before(due) {
		return measurement{next: due}
	}
	return measurement{breached: true, since: last}
}

// estimateBreachStart estimates from the last hour's history when a gauge began to breach the threshold, for use
// after a restart or failover. It returns zero if the history shows no breach or does not include the
// metric.
func (r Rule) estimateBreachStart(q *monitor.Queue, now time.Time) (since time.Time) {
	var ends [engine.KeptMinutes + 1]int64
	switch r.Metric {
	case Visible:
		q.Series(monitor.Visible, now, ends[:])
	case InFlight:
		q.Series(monitor.InFlight, now, ends[:])
	default:
		return since
	}

	end := now.Truncate(time.Minute)
	for i := len(ends) - 2; i >= 0 && r.breachedBy(ends[i]) && end.After(q.Queue.Created); i-- {
		since = end
		end = end.Add(-time.Minute)
	}
	return since
}

// breaches returns a cause for each queue or other resource that currently meets the alarm's condition,
// regardless of how long it has done so. next is the earliest time at which the result may change without
// queue activity.
func (e *evaluator) breaches(a Alarm, view *monitor.View, isFirstEvaluation bool) (found []Cause, next time.Time) {
	if a.Rule.Notices != "" {
		return e.notices(a, view), view.Now.Add(noticeInterval)
	}
	for _, q := range view.In(a.Name.Namespace) {
		subject := Subject{Kind: KindQueue, Name: q.Queue.Name.Name}
		isExempt := q.Queue.IsArchive() && a.Rule.Queues != subject.Name // its messages are meant to wait
		if !a.Rule.Covers(subject.Name) || isExempt {
			continue
		}

		m := a.Rule.measure(q, view.Now)
		isFiring := func(c Cause) bool { return c.Subject == subject }
		switch {
		case q.Corrupt, a.Rule.Metric == Oldest && q.AwaitsAgeProbe(): // the value is unknown, so the state stays
			m = measurement{breached: slices.ContainsFunc(a.Causes, isFiring)}
		case a.Rule.lacksData(q, m): // only an empty queue is evidence of a recovery
			m = measurement{breached: slices.ContainsFunc(a.Causes, isFiring) && !isEmpty(q)}
		}
		if q.Queue.HasUpstream { // its counts and its stage change without a commit
			next = engine.Earliest(next, view.Now.Add(time.Millisecond))
		}
		if m.breached && m.since.IsZero() && isFirstEvaluation {
			m.since = a.Rule.estimateBreachStart(q, view.Now)
		}

		if m.breached {
			found = append(found, Cause{Subject: subject, Since: m.since, Value: m.value, Text: a.Rule.describe(m)})
		}
		next = engine.Earliest(next, m.next)
	}
	return found, next
}

// countsArrivals reports whether the metric includes the dead letters that arrive in q. If the rule
// covers all of q's source queues, it already counts those dead letters when they leave.
func (r Rule) countsArrivals(q *monitor.Queue) bool {
	return r.Metric == DeadLettered && slices.ContainsFunc(q.Sources, func(source string) bool { return !r.Covers(source) })
}
