package alarm

import (
	"slices"
	"time"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/monitor"
	"queues/engine/monitor/diagnose"
)

// A queue with a backlog has recovered if its consumers deleted messages both in the last
// recoveryMinutes and in the earlierMinutes before them. The two periods together are shorter than
// an hour, so the previous run of an hourly consumer does not count.
const (
	recoveryMinutes = 10
	earlierMinutes  = 40
)

// notices returns a cause for each resource that the alarm watches and that has a diagnosed problem. It
// includes queues that have not yet recovered from the problem for which the alarm fired.
func (s *Service) notices(a Alarm, view *monitor.View) (found []Cause) {
	firing := a.causesBySubject()
	for _, q := range view.In(a.Name.Namespace) {
		subject := Subject{Kind: KindQueue, Name: q.Queue.Name.Name}
		old := firing[subject]
		isHealthy := old == nil && q.Notice == nil
		if isHealthy || !a.Rule.Covers(subject.Name) {
			continue
		}
		if old != nil && old.continuesIn(q, view.Now) {
			found = append(found, Cause{Subject: subject, Notice: old.Notice, Text: s.Current(a, *old, view).Text})
		} else if q.Notice != nil {
			found = append(found, Cause{Subject: subject, Notice: q.Notice.Code, Text: q.Notice.Text})
		}
	}
	if a.Rule.coversServer() {
		found = append(found, s.otherNotices(a.Name.Namespace, view)...)
	}
	return found
}

// continuesIn reports whether the alarm should keep firing for c at its original severity, although q now
// has a milder diagnosed problem or none. The problems of a consumer that fails periodically come and go,
// and every recurrence would otherwise send a notification.
func (c Cause) continuesIn(q *monitor.Queue, now time.Time) bool {
	if c.Notice == "" { // the rule watched a metric when it fired
		return false
	}
	if q.Notice == nil {
		return c.Notice.Severity() == diagnose.Degraded && !hasRecovered(q, now)
	}
	succeeds := q.DeadLetteredLastHour == 0 && q.Sum(monitor.Deleted, recoveryMinutes, now) > 0 && hasRecovered(q, now)
	return q.Notice.Code.Severity() < c.Notice.Severity() && !succeeds
}

// hasRecovered reports whether the queue's consumers are working again, have nothing to do, or are
// stopped on purpose. It needs no memory of earlier evaluations, so any node can take over.
func hasRecovered(q *monitor.Queue, now time.Time) bool {
	waitsSince := q.WaitsSince(now)
	isPaused := func(c monitor.Consumer) bool { return c.State == consumer.Paused }
	isStopped := q.Queue.Paused || q.Queue.Dismissed.NoConsumer.After(q.LastReceive) || slices.ContainsFunc(q.Consumers, isPaused)
	if waitsSince.IsZero() || isStopped {
		return true
	}
	deleted := q.Sum(monitor.Deleted, recoveryMinutes, now)
	returned := q.Sum(monitor.Returned, recoveryMinutes, now)
	if now.Sub(waitsSince) < diagnose.LongWait {
		return deleted >= returned
	}
	return deleted > returned && q.Sum(monitor.Deleted, earlierMinutes, now.Add(-recoveryMinutes*time.Minute)) > 0
}

// otherNotices returns an alarm cause for each topic or notification channel in the namespace that has a
// diagnosed problem, and for each function whose queue is missing.
func (s *Service) otherNotices(space engine.Namespace, view *monitor.View) (found []Cause) {
	add := func(kind Kind, name engine.QueueName, n *diagnose.Notice) {
		if n != nil && name.Namespace == space {
			found = append(found, Cause{Subject: Subject{Kind: kind, Name: name.Name}, Notice: n.Code, Text: n.Text})
		}
	}
	for _, t := range view.Topics {
		add(KindTopic, engine.QueueName(t.Name), t.Overview())
	}
	for _, f := range view.Orphaned() {
		add(KindFunction, engine.QueueName{Namespace: f.Queue.Namespace, Name: f.Name}, f.Notice)
	}
	for _, c := range s.known.Load().channels {
		_, notice := s.StatusOf(c)
		add(KindChannel, engine.QueueName(c.Name), notice)
	}
	return found
}
