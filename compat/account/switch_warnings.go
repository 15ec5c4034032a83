package account

import (
	"context"

	"queues/compat/effects"
	"queues/engine"
	"queues/engine/topic"
	"queues/engine/upstream"
)

// QueueWarnings returns the risks that an operator must accept before [Service.SwitchQueue]. It does not call AWS.
func (s *Service) QueueWarnings(ctx context.Context, who engine.Principal, name engine.QueueName, p upstream.SwitchParams) ([]effects.Effect, error) {
	u, err := s.options.Upstreams.StatusToOperate(ctx, who, name)
	if err != nil {
		return nil, err
	}

	var warnings []effects.Effect
	if s.engine.IsAttached(name.Namespace) {
		state, err := s.attachment.Resource(ctx, queueResource(name.Name))
		if err != nil {
			return nil, err
		}
		warnings = removalWarnings(state, u.Target, p)
	}

	switch {
	case p.To == upstream.Proxy:
		dead, err := s.deadLetterQueuesToRollBack(ctx, name)
		if err != nil {
			return nil, err
		}
		for _, q := range append([]upstream.Status{u}, dead...) {
			if q.Stage != upstream.Proxy && s.options.Upstreams.HasConsumer(q.Queue) {
				warnings = append(warnings, effects.Warning("consumer:"+q.Queue.Name,
					"The queue %s has a consumer that stops. %s", q.Queue.Name, upstream.ProxyConsumerWarning))
			}
		}
	case !p.To.IsTarget(): // the switch rejects it
	case p.SendersPaused:
		warnings = append(warnings, pauseWarning)
	case u.Stage == upstream.Proxy:
		warnings = append(warnings, effects.Warning(upstream.CodeConsumers, "%s", upstream.ConsumersWarning))
	}
	return warnings, nil
}

// TopicWarnings returns the risks that an operator must accept before [Service.SwitchTopic]. It does not call AWS.
func (s *Service) TopicWarnings(ctx context.Context, who engine.Principal, name topic.Name, p upstream.SwitchParams) ([]effects.Effect, error) {
	state, err := s.topicToSwitch(ctx, who, name, p.To)
	if err != nil {
		return nil, err
	}

	warnings := removalWarnings(state, stageOf(state), p)
	if p.SendersPaused {
		warnings = append(warnings, pauseWarning)
	}
	return warnings, nil
}

var pauseWarning = effects.Warning(upstream.CodeSendersPaused, "%s", upstream.PauseConditions)

// removalWarnings returns a warning for each removal on AWS that a switch applies, if it repeats the current target.
// Paused senders give a repeated switch another purpose.
func removalWarnings(state upstream.Resource, target upstream.Stage, p upstream.SwitchParams) (warnings []effects.Effect) {
	if p.To != target || p.SendersPaused {
		return nil
	}

	for _, removed := range state.Missing {
		warnings = append(warnings, effects.Loss(upstream.CodeRemoval+removed,
			"Repeating the switch of the %s removes from this server what was removed on AWS: %s.", state.ResourceName, removed))
	}
	return warnings
}
