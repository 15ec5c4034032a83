package reconcile

import (
	"cmp"
	"context"
	"slices"

	"queues/compat/effects"
	"queues/engine/consumer/subscription"
	"queues/engine/upstream"
)

// stateConsumerEffects adds the warnings about a queue's push subscription.
func (p *planner) stateConsumerEffects(ctx context.Context, s *queueStep) error {
	after := s.pushBefore
	if s.setsSubscription {
		after = s.pushAfter
	} else if p.endsConsumer(s) {
		after = nil
	}

	if loss := p.rules.PushRetries(s.before, p.written(s), s.pushBefore, after); loss != nil {
		p.state(s.resource, loss...)
		p.holdBackRetryDelay(s)
	}

	startsInProxy := s.setsUpstream && s.Upstream != nil && !s.before.HasUpstream && cmp.Or(s.Upstream.Stage, upstream.Proxy) == upstream.Proxy
	if startsInProxy && s.pushAfter != nil {
		p.warn(s.resource, effects.Warning("upstream", "it starts in stage proxy. %s", upstream.ProxyConsumerWarning))
	}

	if !s.setsSubscription || s.pushBefore == nil || s.pushAfter == nil {
		return nil
	}
	p.warn(s.resource, effects.PushUpdate(s.pushBefore, s.pushAfter)...)

	replacesSecret, err := p.Subscriptions.ReplacesSecret(ctx, s.before, s.Subscription.AsChange())
	if err != nil {
		return err
	}
	if replacesSecret {
		p.warn(s.resource, effects.PushSecret)
	}
	return nil
}

// endsConsumer reports whether the plan lists the end of a queue's push subscription.
func (p *planner) endsConsumer(s *queueStep) bool {
	i, isListed := p.listed[s.resource]
	return isListed && slices.ContainsFunc(p.result.Changes[i].Differences, func(d Difference) bool {
		return d.Setting == keySubscription && d.File == ""
	})
}

// holdBackRetryDelay makes a [Watcher] apply the rest of a declared push subscription. The retry delay stays if it is
// shorter than the retention period, and otherwise becomes the default, which always is.
func (p *planner) holdBackRetryDelay(s *queueStep) {
	if !s.exists || s.Subscription == nil {
		return
	}

	declared := new(*s.Subscription)
	declared.RetryDelaySeconds = subscription.NullableInt{}
	if s.pushBefore != nil {
		if old := s.pushBefore.RetryDelaySeconds; old != nil && float64(*old) < s.before.Retention.Seconds() {
			declared.RetryDelaySeconds = subscription.NullableInt{Given: true, Value: old}
		}
	}
	p.substitute(s).Subscription = declared
}
