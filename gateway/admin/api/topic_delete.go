package api

import (
	"queues/engine"
	"queues/engine/monitor/alarm"
	"queues/gateway/admin/apitypes"
)

func deleteTopic(r *request) (*action, error) {
	g, err := r.openTopic(engine.ActionDelete)
	if err != nil {
		return nil, err
	}
	if r.query.Get("confirm") != g.Name.Name && !r.consent.DryRun {
		return nil, errNotConfirmed("topic")
	}
	if err := r.api.engine.CheckChange(r.ctx, r.space); err != nil {
		return nil, err
	}

	dependents, err := r.scope().Dependents(alarm.KindTopic, g.Name.Name)
	if err != nil {
		return nil, err
	}

	backlogs, err := r.scope().Backlogs(g.Topic, "")
	if err != nil {
		return nil, err
	}

	effects := []apitypes.Effect{note("topic", "The topic is deleted, which cannot be undone. Queues keep the messages that they already have.")}
	effects = append(effects, dependents...)
	effects = append(effects, backlogs...)
	apply := func() (any, error) { return nil, g.Delete(r.ctx) }
	return &action{effects: effects, resourceID: g.ID.String(), apply: apply}, nil
}

// unsubscribeFromTopic deletes a topic subscription. Unlike SNS, it also deletes subscriptions that are
// pending confirmation. With confirm, it instead stops the deliveries to a subscription that is already
// deleted, so that a repeated request loses no messages.
func unsubscribeFromTopic(r *request) (*action, error) {
	if r.query.Get("confirm") != "" {
		return stopDeliveries(r)
	}
	if err := r.authorizeSeeTopic(); err != nil {
		return nil, err
	}

	g, err := r.api.options.Topics.OpenSubscription(r.ctx, r.who, engine.ActionUnsubscribe, r.topic(), r.vars["subscription"])
	if err != nil {
		return nil, err
	}
	if err := r.api.engine.CheckChange(r.ctx, r.space); err != nil {
		return nil, err
	}

	sub := g.Subscription
	backlog, err := r.scope().Backlogs(g.Topic, sub.ID)
	if err != nil {
		return nil, err
	}

	apply := func() (any, error) {
		r.audit("subscription %s", sub.ID)
		return nil, g.Unsubscribe(r.ctx)
	}

	effect := note("subscription", "The topic sends no new messages to %s.", sub.Subscriber())
	return &action{effects: append([]apitypes.Effect{effect}, backlog...), resourceID: sub.ID, apply: apply}, nil
}

// stopDeliveries ends the backlog of a removed subscription.
func stopDeliveries(r *request) (*action, error) {
	if r.query.Get("confirm") != r.topic().Name {
		return nil, errNotConfirmed("topic")
	}

	id := r.vars["subscription"]
	sub, err := r.api.options.Topics.PreviewStopDeliveries(r.ctx, r.who, r.topic(), id)
	if err != nil {
		return nil, err
	}

	apply := func() (any, error) {
		r.audit("waiting messages of the subscription %s", id)
		return nil, r.api.options.Topics.StopDeliveries(r.ctx, r.who, r.topic(), id)
	}

	effect := warning("messages", "The waiting messages are dropped, because the subscription had no dead-letter queue.")
	if sub.DeadLetterQueue.Name != "" {
		effect = warning("messages", "The waiting messages go to the subscription's dead-letter queue, or are dropped if that queue cannot take them.")
	}
	return &action{effects: []apitypes.Effect{effect}, resourceID: id, apply: apply}, nil
}
