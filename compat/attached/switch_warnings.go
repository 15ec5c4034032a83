package attached

import (
	"context"

	"queues/compat/effects"
	"queues/engine"
	"queues/engine/topic"
	"queues/engine/upstream"
)

// QueueEffects returns the warnings that an operator must accept, and other effects of [Service.SwitchQueue]. It does not call AWS.
func (s *Service) QueueEffects(ctx context.Context, who engine.Principal, name engine.QueueName, p upstream.SwitchParams) ([]effects.Effect, error) {
	u, err := s.options.Upstreams.StatusToOperate(ctx, who, name)
	if err != nil {
		return nil, err
	}

	if err := checkRemovalsName(name.Name, p); err != nil {
		return nil, err
	}

	var warnings []effects.Effect
	if s.engine.IsAttached(name.Namespace) {
		state, err := s.attachment.Resource(ctx, queueResource(name.Name))
		if err != nil {
			return nil, err
		}
		warnings = removalEffects(state, u.Target, p)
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

// TopicEffects returns the warnings that an operator must accept, and other effects of [Service.SwitchTopic]. It does not call AWS.
func (s *Service) TopicEffects(ctx context.Context, who engine.Principal, name topic.Name, p upstream.SwitchParams) ([]effects.Effect, error) {
	state, err := s.topicToSwitch(ctx, who, name, p.To)
	if err != nil {
		return nil, err
	}

	if err := checkRemovalsName(name.Name, p); err != nil {
		return nil, err
	}

	warnings := removalEffects(state, stageOf(state), p)
	if p.SendersPaused {
		warnings = append(warnings, pauseWarning)
	}
	return warnings, nil
}

var pauseWarning = effects.Warning(upstream.CodeSendersPaused, "%s", upstream.PauseConditions)

// checkRemovalsName returns InvalidUpstream if a switch accepts removals under another name than its resource's, as a pattern would.
func checkRemovalsName(name string, p upstream.SwitchParams) error {
	if p.AcceptRemovals == "" || p.AcceptRemovals == name {
		return nil
	}
	return invalid("%s needs the name of one queue or topic, because it can delete that queue or topic, but got %.100q", AcceptRemovalsFlag, p.AcceptRemovals)
}

// removalEffects says what a switch that repeats the current target does about each removal on AWS.
func removalEffects(state upstream.Resource, target upstream.Stage, p upstream.SwitchParams) (all []effects.Effect) {
	if p.To != target {
		return nil
	}

	for _, removed := range state.Missing {
		switch {
		case p.AcceptRemovals == state.Name:
			all = append(all, effects.Loss(upstream.CodeRemoval+removed,
				"Repeating the switch of the %s removes from this server what was removed on AWS: %s.", state.ResourceName, removed))
		case !p.SendersPaused: // paused senders give a repeated switch another purpose
			all = append(all, effects.Note(upstream.CodeRemovalKept,
				"The %s keeps what was removed on AWS: %s. To remove that from this server, add %s.", state.ResourceName, removed, AcceptRemovalsFlag))
		}
	}
	return all
}
