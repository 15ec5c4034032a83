package api

import (
	"queues/compat"
	"queues/compat/topics"
	"queues/engine"
	"queues/gateway/admin/apitypes"
)

// admitTopics returns the policy that a new queue needs for the subscriptions that use its name already, which is
// empty if there are none. Without the policy, a server with access keys would drop their messages.
func (r *request) admitTopics(name engine.QueueName, tags map[string]string) (policy string, effects []apitypes.Effect, _ error) {
	service := r.api.options.Topics
	if !service.NeedsPermissions() {
		return "", nil, nil
	}

	senders, err := service.Senders(r.ctx)
	if err != nil {
		return "", nil, err
	}

	q := compat.DefaultQueue(name)
	q.Tags = tags
	admission := topics.Admit(r.ctx, r.api.engine, service, topics.NewQueue{Queue: q, Creator: r.caller().Who(), Senders: senders[name]})
	return compat.PolicyOf(admission.Queue), r.scope().Admission(admission), nil
}
