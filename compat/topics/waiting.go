package topics

import (
	"context"
	"slices"

	"queues/engine"
	"queues/engine/topic"
)

// NewQueue is a queue that is about to be created, and whose name topics may have subscribed already.
type NewQueue struct {
	Queue   *engine.Queue
	Creator engine.Principal
	// Senders are the subscriptions that use the queue's name.
	Senders []topic.Sender
	// FixedPolicy is true if the queue's policy must get no statements.
	FixedPolicy bool
}

// Admission says which of the topics that have subscribed a new queue's name can send to the queue.
type Admission struct {
	// Queue is the new queue, with a statement in its policy for each topic in Allowed.
	Queue   *engine.Queue
	Allowed []topic.Name
	// Rejected are the topics whose messages the queue will reject, as far as the creator may see them.
	// RejectsHidden is true if there are others.
	Rejected      []topic.Name
	RejectsHidden bool
}

// Admit plans the statements that a new queue needs for the subscriptions that exist already. Anybody can subscribe
// a name in advance, so a topic is allowed only if the queue's creator could have made its subscription.
func Admit(ctx context.Context, e *engine.Engine, service *topic.Service, n NewQueue) Admission {
	a := Admission{Queue: n.Queue}
	if e.IsAttached(n.Queue.Name.Namespace) { // AWS delivers what this server cannot
		return a
	}

	mayGrant := !n.FixedPolicy && e.May(ctx, n.Creator, engine.ActionConfigure, n.Queue)
	for _, s := range n.Senders {
		from := s.Topic.Name
		if !mayGrant || service.QueueAllowsWithKeys(ctx, from, a.Queue) || !n.couldSubscribe(ctx, service, s) {
			continue
		}
		if extended, ok := WithPermission(ctx, service, from, a.Queue); ok {
			a.Queue = extended
			a.Allowed = append(a.Allowed, from)
		}
	}

	for _, s := range n.Senders {
		from := s.Topic.Name
		if slices.Contains(a.Rejected, from) || service.QueueAllows(ctx, from, a.Queue) {
			continue
		}
		if n.sees(ctx, service, s.Topic) {
			a.Rejected = append(a.Rejected, from)
		} else {
			a.RejectsHidden = true
		}
	}
	return a
}

func (n NewQueue) sees(ctx context.Context, service *topic.Service, t *topic.Topic) bool {
	return service.May(ctx, n.Creator, engine.ActionInspect, t) && service.May(ctx, n.Creator, engine.ActionListSubscriptions, t)
}

func (n NewQueue) couldSubscribe(ctx context.Context, service *topic.Service, s topic.Sender) bool {
	account := n.Queue.Name.Account
	if s.Topic.Name.Account != account || s.Subscription.Owner != account || !n.sees(ctx, service, s.Topic) {
		return false
	}

	_, err := service.OpenToSubscribe(ctx, n.Creator, s.Topic.Name, s.Subscription.Protocol, s.Subscription.Endpoint)
	return err == nil
}
