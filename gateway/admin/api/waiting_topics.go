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

	for _, from := range admission.Allowed {
		effects = append(effects, note(apitypes.EffectAllowTopic+":"+r.scope().TopicLabel(from)+":"+name.Name,
			"The topic %s already has a subscription that uses %s, so the queue's policy gets a statement that allows the topic.", r.scope().TopicLabel(from), name.Name))
	}

	const rejection = "%s already has a subscription that uses %s, but the queue will reject its messages until its policy allows the topic."
	for _, from := range admission.Rejected {
		effects = append(effects, warning("policy:"+r.scope().TopicLabel(from)+":"+name.Name, rejection, "The topic "+r.scope().TopicLabel(from), name.Name))
	}
	if admission.RejectsHidden {
		effects = append(effects, warning("policy:"+name.Name, rejection, "A topic", name.Name))
	}
	return compat.PolicyOf(admission.Queue), effects, nil
}
