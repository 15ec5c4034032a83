package effects

import (
	"time"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
	"queues/engine/monitor"
	"queues/engine/monitor/diagnose"
)

// PushSecret is the effect of replacing a push subscription's signing secret.
var PushSecret = Warning("secret", "The old signing secret stops at once, so the endpoint rejects requests until it has the new secret.")

// PushRetries returns a loss if a change of a queue or of its push subscription makes a failed message expire before
// its retry. Before and after are nil if the queue has no subscription then.
func (s Scope) PushRetries(was, is *engine.Queue, before, after *subscription.Subscription) []Effect {
	didAlready := before != nil && expiresBeforeRetry(was, before.ConsumerSettings())
	if after == nil || didAlready {
		return nil
	}
	return s.longRetryDelay(is, after.ConsumerSettings())
}

// consumerRetries is like [Scope.PushRetries], for an edit that changes only the queue.
func (v *View) consumerRetries(was, is *engine.Queue) (effects []Effect) {
	q := v.All.Find(is.Name)
	if q == nil {
		return nil
	}

	for _, c := range q.Consumers {
		if !expiresBeforeRetry(was, c.Settings) {
			effects = append(effects, v.longRetryDelay(is, c.Settings)...)
		}
	}
	return condense(effects)
}

func (s Scope) longRetryDelay(q *engine.Queue, c consumer.Settings) []Effect {
	if !expiresBeforeRetry(q, c) {
		return nil
	}

	name := s.QueueLabel(q.Name)
	return []Effect{Loss("retry_delay:"+name, "The consumer of %s retries after %s, and the queue keeps messages for %s, so a failed message expires before its retry.",
		name, diagnose.Period(*c.RetryDelay), diagnose.Period(q.Retention))}
}

func expiresBeforeRetry(q *engine.Queue, c consumer.Settings) bool {
	forbidsRetries := c.MaxRetries != nil && *c.MaxRetries == 0
	deadLettersAtOnce := q.Redrive != nil && (q.Redrive.MaxReceives == 1 || forbidsRetries)
	return c.RetryDelay != nil && *c.RetryDelay >= q.Retention && !deadLettersAtOnce
}

// longVisibility returns a loss if a queue's new settings make a received message expire before it returns. Was is nil
// for a new queue.
func (s Scope) longVisibility(was, is *engine.Queue) []Effect {
	didAlready := was != nil && was.VisibilityTimeout >= was.Retention
	if is.VisibilityTimeout < is.Retention || didAlready {
		return nil
	}

	name := s.QueueLabel(is.Name)
	return []Effect{Loss("long_visibility:"+name, "%s hides a received message for %s and keeps it for %s, so a failed message expires before its retry.",
		name, diagnose.Period(is.VisibilityTimeout), diagnose.Period(is.Retention))}
}

// OldDeadLetters returns a loss for each queue that stores a message which an action makes too old for its dead-letter
// queue. Changed is as for [View.Expiry]. The key of a loss is the queue whose change causes it.
func (v *View) OldDeadLetters(changed ...*engine.Queue) map[engine.QueueName][]Effect {
	next := v.after(changed)
	losses := map[engine.QueueName][]Effect{}
	for _, source := range next.sources(changed) {
		was := v.All.Find(source.Name)
		if was == nil || source.Redrive == nil {
			continue
		}
		target, seesTarget := next.find(source.Redrive.Target)
		if target == nil || !v.outgrows(was, target) {
			continue
		}

		cause := source.Name
		if was.Queue.Redrive != nil && was.Queue.Redrive.Target == target.Name {
			cause = target.Name
		}

		loss := Loss("old_dead_letters", "A source queue has messages that are older than its dead-letter queue keeps them, so they are deleted if they fail.")
		if _, seesSource := next.find(source.Name); seesSource && seesTarget {
			name := v.QueueLabel(source.Name)
			loss = Loss("old_dead_letters:"+name, "%s keeps messages for %s, and the oldest message of %s has been there for %s, so it is deleted if it fails.",
				v.QueueLabel(target.Name), diagnose.Period(target.Retention), name, diagnose.Age(v.oldestAge(was)))
		}
		losses[cause] = append(losses[cause], loss)
	}

	for cause, all := range losses {
		losses[cause] = condense(all)
	}
	return losses
}

// outgrows reports whether a queue's oldest message would expire on arrival in target, and that keeps messages for less
// time than the queue's current dead-letter queue does. A FIFO message's age is reset when it is dead-lettered.
func (v *View) outgrows(source *monitor.Queue, target *engine.Queue) bool {
	if old := v.All.Target(source); old != nil && old.Queue.Retention <= target.Retention {
		return false
	}
	return source.Queue.Kind == engine.Standard && v.oldestAge(source) >= target.Retention
}

// oldestAge returns the age of a queue's oldest message, or zero if the queue is empty.
func (v *View) oldestAge(q *monitor.Queue) time.Duration {
	if q.Counts.Oldest.IsZero() {
		return 0
	}
	return v.All.Now.Sub(q.Counts.Oldest)
}
