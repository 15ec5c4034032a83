package effects

import (
	"slices"
	"time"

	"queues/engine"
	"queues/engine/monitor"
	"queues/engine/monitor/diagnose"
)

// LongDelay returns a loss if a queue's new settings make every message expire before it becomes visible, at first or
// after a receive. Was is nil for a new queue.
func (s Scope) LongDelay(was, is *engine.Queue) []Effect {
	didAlready := was != nil && outlastsRetention(was)
	if !outlastsRetention(is) || didAlready {
		return s.longVisibility(was, is)
	}

	name := s.QueueLabel(is.Name)
	return []Effect{Loss("long_delay:"+name, "%s delays messages for %s and keeps them for %s, so they expire before they become visible.",
		name, diagnose.Period(is.Delay), diagnose.Period(is.Retention))}
}

// Expiry warns of new settings that hide stored messages, or give dead letters less time. Changed has the queues that
// an action creates or updates, as they will be afterwards. A risk that the action does not increase has no warning.
func (v *View) Expiry(changed ...*engine.Queue) []Effect {
	var effects []Effect
	for _, q := range changed {
		if was := v.All.Find(q.Name); was != nil && delaysStored(was, q) {
			effects = append(effects, Warning("stored_delay:"+v.QueueLabel(q.Name),
				"%s is a FIFO queue, so the longer delay also hides the messages that are waiting in it, until %s after each was sent.",
				v.QueueLabel(q.Name), diagnose.Period(q.Delay)))
		}
	}

	next := v.after(changed)
	for _, source := range next.sources(changed) {
		effects = append(effects, next.shortRetention(source)...)
	}
	return condense(effects)
}

func outlastsRetention(q *engine.Queue) bool { return q.Delay >= q.Retention }

// delaysStored reports whether an update lengthens the delay of messages that are already in the queue.
func delaysStored(was *monitor.Queue, is *engine.Queue) bool {
	return is.Kind == engine.FIFO && is.Delay > was.Queue.Delay && was.Counts.Visible+was.Counts.Delayed > 0
}

// nextSettings is the caller's view, together with the queues that an action creates or updates.
type nextSettings struct {
	*View
	changed map[engine.QueueName]*engine.Queue
}

func (v *View) after(changed []*engine.Queue) nextSettings {
	next := nextSettings{View: v, changed: map[engine.QueueName]*engine.Queue{}}
	for _, q := range changed {
		next.changed[q.Name] = q
	}
	return next
}

// sources returns the changed queues, followed by the other queues that send their dead letters to them.
func (n nextSettings) sources(changed []*engine.Queue) []*engine.Queue {
	sources := slices.Clone(changed)
	for _, q := range n.All.Queues {
		if to := q.Queue.Redrive; to != nil && n.changed[to.Target] != nil && n.changed[q.Queue.Name] == nil {
			sources = append(sources, q.Queue)
		}
	}
	return sources
}

// find returns a queue as it will be after the action, or nil, and whether the caller may see its settings.
func (n nextSettings) find(name engine.QueueName) (q *engine.Queue, isVisible bool) {
	if q := n.changed[name]; q != nil {
		return q, true
	}
	if q := n.All.Find(name); q != nil {
		return q.Queue, n.Sees(q)
	}
	return nil, false
}

// shortRetention warns if the action makes the dead letters of source expire sooner than they would in source.
func (n nextSettings) shortRetention(source *engine.Queue) []Effect {
	if source.Redrive == nil {
		return nil
	}
	target, seesTarget := n.find(source.Redrive.Target)
	if target == nil {
		return nil
	}

	var oldest time.Time
	var oldTarget *monitor.Queue
	was := n.All.Find(source.Name)
	if was != nil {
		oldest = was.Counts.Oldest
		oldTarget = n.All.Target(was)
	}

	// Equal periods are SQS's defaults.
	shortfall, isShort := monitor.RetentionShortfall(source, oldest, target)
	if !isShort || shortfall == 0 {
		return nil
	}

	// The risk grows with a shorter period in the dead-letter queue, and with a wider gap between the periods.
	if oldTarget != nil && oldTarget.Queue.Retention <= target.Retention {
		if before, _ := monitor.RetentionShortfall(was.Queue, oldest, oldTarget.Queue); shortfall <= before {
			return nil
		}
	}

	if _, seesSource := n.find(source.Name); !seesSource || !seesTarget {
		return []Effect{Warning("short_retention",
			"The dead-letter queue keeps messages for less time than a source queue does. %s", monitor.ShortRetentionRisk)}
	}
	return []Effect{Warning("short_retention:"+n.QueueLabel(source.Name),
		"%s keeps messages for %s, which is less than its source queue %s does. %s",
		n.QueueLabel(target.Name), diagnose.Period(target.Retention), n.QueueLabel(source.Name), monitor.ShortRetentionRisk)}
}
