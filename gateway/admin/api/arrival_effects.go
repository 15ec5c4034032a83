package api

import (
	"time"

	"queues/engine"
	"queues/engine/monitor/diagnose"
	"queues/engine/triage"
	"queues/gateway/admin/apitypes"
)

// arrivalEffects describes what keeps consumers from getting the messages that a redrive sends to a queue with the
// given delay.
func (r *request) arrivalEffects(to *engine.Queue, delay time.Duration) (effects []apitypes.Effect) {
	name := r.queueLabel(to.Name)
	if delay >= to.Retention {
		effects = append(effects, expiryOnArrival(name, "the delay is at least as long as the retention period"))
	}
	if to.Paused && r.may(to, engine.ActionInspect) {
		effects = append(effects, note("paused:"+name, "%s is paused, so its consumers get nothing until it is resumed. Messages still expire.", name))
	}
	return effects
}

// effectsInTargets returns the [request.arrivalEffects] of each queue that a bulk redrive sends messages to.
func (v *callerView) effectsInTargets(plan *triage.Plan) (effects []apitypes.Effect) {
	for _, target := range plan.Targets {
		// The permission is checked again, because a target can come from the caller's cursor.
		if to := v.view.Find(target.Queue); to != nil && v.may(to.Queue, engine.ActionSend) {
			effects = append(effects, v.arrivalEffects(to.Queue, to.Queue.Delay)...)
		}
	}
	return effects
}

// deadLetterExpiry warns if the message would expire sooner in the dead-letter queue than in its own queue.
func (m *messageEdit) deadLetterExpiry(to *engine.Queue) []apitypes.Effect {
	// A FIFO message's retention period restarts.
	if m.queue.Kind == engine.FIFO || m.head == nil {
		return nil
	}

	name := m.queueLabel(to.Name)
	left := to.Retention - m.api.engine.Clock().Now().Sub(m.head.Sent)
	if left <= 0 {
		return []apitypes.Effect{expiryOnArrival(name, "a dead letter keeps its original timestamp, and this message is older than the retention period")}
	}
	if to.Retention >= m.queue.RetentionWith(m.head.Sent) {
		return nil
	}

	effect := warning("short_retention", "The message will expire sooner, because %s keeps messages for less time than %s does.", name, m.queue.Name.Name)
	if m.may(to, engine.ActionInspect) && m.may(m.queue.Queue, engine.ActionInspect) {
		effect.Text += " It has " + diagnose.Age(left) + " left after the move."
	}
	return []apitypes.Effect{effect}
}

// expiryOnArrival warns that a move loses its messages. The text has no figures, because the caller may have no
// permission to see the queue's settings.
func expiryOnArrival(queue, reason string) apitypes.Effect {
	return warning("expires:"+queue, "What you move to %s will expire before anybody can receive it, because %s. Raise the retention period of %[1]s first.", queue, reason)
}
