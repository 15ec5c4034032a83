package subscription

import (
	"slices"

	"queues/engine/consumer"
)

// unknownAddress stands for the endpoint of a subscription whose record cannot be read.
const unknownAddress = "(unknown)"

// View is a subscription as callers see it: without Secrets, and with [Hidden] for the
// value of each header.
type View struct {
	Subscription
	Status consumer.Status
	// Warning describes a problem for an operator to fix, or is empty.
	Warning string
	// SigningSecret is set only in the result of the call that created the secret.
	SigningSecret string
}

func (s *Service) view(e entry) View {
	v := View{Subscription: e.Subscription, Warning: e.warning()}
	v.Secrets = nil
	v.Headers = hideValues(v.Headers)

	var runs bool
	v.Status, runs = s.options.Consumers.Status(e.ConsumerID())
	if e.unreadable {
		v.Status.State = consumer.Paused
		v.Status.Reason = consumer.ReasonUnreadable
	} else if !runs {
		v.Status.State = consumer.Standby
	}
	return v
}

// Consumers returns the status of all consumers except those of hidden queues. It appends a paused entry
// for each subscription that this node cannot read, so that operators see it although it has no consumer.
func (s *Service) Consumers() []consumer.Status {
	all := slices.DeleteFunc(s.options.Consumers.List(), func(c consumer.Status) bool { return c.Queue.Hidden() })

	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, e := range s.known {
		if e.unreadable {
			all = append(all, consumer.Status{
				ID:       e.ConsumerID(),
				Kind:     consumer.KindSubscription,
				Address:  unknownAddress,
				Queue:    e.QueueName,
				QueueID:  e.Queue,
				Settings: e.ConsumerSettings(),
				State:    consumer.Paused,
				Reason:   consumer.ReasonUnreadable,
			})
		}
	}
	return all
}
