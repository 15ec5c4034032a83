package effects

import (
	"time"

	"queues/engine"
	"queues/engine/monitor/diagnose"
	"queues/engine/triage"
)

// Arrival describes what keeps consumers from getting the messages that a redrive sends to a queue with the
// given delay.
func (s Scope) Arrival(to *engine.Queue, delay time.Duration) (effects []Effect) {
	name := s.QueueLabel(to.Name)
	if delay >= to.Retention {
		effects = append(effects, expiryOnArrival(name, "the delay is at least as long as the retention period"))
	}
	if to.Paused && s.may(to, engine.ActionInspect) {
		effects = append(effects, Note("paused:"+name, "%s is paused, so its consumers get nothing until it is resumed. Messages still expire.", name))
	}
	return effects
}

// ArrivalInTargets returns the [Scope.Arrival] of each queue that a bulk redrive sends messages to.
func (v *View) ArrivalInTargets(plan *triage.Plan) (effects []Effect) {
	for _, target := range plan.Targets {
		// The permission is checked again, because a target can come from the caller's cursor.
		if to := v.All.Find(target.Queue); to != nil && v.may(to.Queue, engine.ActionSend) {
			effects = append(effects, v.Arrival(to.Queue, to.Queue.Delay)...)
		}
	}
	return effects
}

// DeadLetterExpiry warns if a message that was sent to from at the given time would expire sooner in the dead-letter queue.
func (s Scope) DeadLetterExpiry(from, to *engine.Queue, sent time.Time) []Effect {
	// A FIFO message's retention period restarts.
	if from.Kind == engine.FIFO {
		return nil
	}

	name := s.QueueLabel(to.Name)
	left := to.Retention - s.Engine.Clock().Now().Sub(sent)
	if left <= 0 {
		return []Effect{expiryOnArrival(name, "a dead letter keeps its original timestamp, and this message is older than the retention period")}
	}
	if to.Retention >= from.RetentionWith(sent) {
		return nil
	}

	effect := Warning("short_retention", "The message will expire sooner, because %s keeps messages for less time than %s does.", name, from.Name.Name)
	if s.may(to, engine.ActionInspect) && s.may(from, engine.ActionInspect) {
		effect.Text += " It has " + diagnose.Age(left) + " left after the move."
	}
	return []Effect{effect}
}

// expiryOnArrival warns that a move loses its messages. The text has no figures, because the caller may have no
// permission to see the queue's settings.
func expiryOnArrival(queue, reason string) Effect {
	return Loss("expires:"+queue, "What you move to %s will expire before anybody can receive it, because %s. Raise the retention period of %[1]s first.", queue, reason)
}
