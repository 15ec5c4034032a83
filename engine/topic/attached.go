package topic

import (
	"context"
	"errors"
	"maps"

	"queues/engine"
	"queues/engine/auth"
)

// Upstream routes the publishes to the topics of an attached AWS account.
type Upstream interface {
	// RequireLocal returns NotLocal if the topic's publishes go to AWS.
	RequireLocal(ctx context.Context, name Name) error
	// Publish sends a message to AWS, after a local publish has returned NotLocal.
	Publish(ctx context.Context, who engine.Principal, name Name, m Message) (engine.Sent, error)
}

// SetUpstream sets the router for the topics of an attached account. It must be called before the first
// request if an account can be attached.
func (s *Service) SetUpstream(u Upstream) { s.upstream = u }

// errMustForward leaves the decision about a copy to AWS, which may deliver what this server cannot: it knows
// more condition keys and encryption keys, and its configuration may be newer.
var errMustForward error = &engine.Error{Code: engine.NotLocal, Text: "a subscribed queue cannot take the message on this server"}

// isUsable reports whether a destination admits the topic, and can store messages.
func (s *Service) isUsable(to destination) bool {
	if to.rejection != "" {
		return false
	}
	_, err := s.engine.Encrypts(to.Queue)
	return err == nil
}

// Forwarded is a message that AWS has accepted for a topic of an attached account.
type Forwarded struct {
	Message
	// ID and Sequence are AWS's. Sequence is zero for a standard topic.
	ID       engine.MessageID
	Sequence uint64
}

// CopyForwarded gives a forwarded message to the subscriptions of some queues, because AWS no longer
// delivers to them. It checks no permission of the publisher. queues maps each queue to whether it still
// exists on AWS. If it does, the copy goes where the queue's stage directs any other send, which keeps FIFO order.
//
// Unlike a publish, it is not atomic, so some queues may have their copy after an error.
func (s *Service) CopyForwarded(ctx context.Context, t *Topic, m Forwarded, queues map[engine.QueueName]bool) error {
	recipients, err := s.recipients(ctx, t, &m.Message)
	if err != nil {
		return err
	}

	out := &outgoing{Message: &m.Message, id: m.ID, at: s.now()}
	r := router{service: s, topic: t}
	for _, sub := range recipients {
		existsOnAWS, needsCopy := queues[sub.Queue]
		if !needsCopy {
			continue
		}

		c, outcome, err := r.copyFor(ctx, out, sub)
		if err != nil {
			return err
		}

		if c.Queue != nil {
			if err := s.sendCopy(ctx, c.Queue, c.Final(m.Sequence), existsOnAWS); err != nil {
				return err
			}
		}
		s.recordOutcome(t, outcome)
	}
	return nil
}

func (s *Service) sendCopy(ctx context.Context, q *engine.Queue, m engine.NewMessage, existsOnAWS bool) error {
	if !existsOnAWS {
		_, err := s.engine.Local(q).Store(ctx, []engine.NewMessage{m})
		return engine.RejectedBy(q, err)
	}

	g, err := s.engine.Reopen(ctx, engine.ActionSend, q.Name, q.ID)
	if err != nil {
		return engine.RejectedBy(q, err)
	}

	_, err = g.WithoutSizeLimit().Send(ctx, []engine.NewMessage{m})
	return engine.RejectedBy(q, err)
}

// ErrImportOutdated reports that a topic has changed since the caller of [Service.Import] read it.
var ErrImportOutdated = errors.New("the topic was changed during its import")

// Import changes a topic of an attached account to match AWS, and checks no permissions. before is
// the topic as the caller has read it, or nil to create the topic. change may run more than once,
// and may add only queue subscriptions.
func (s *Service) Import(ctx context.Context, name Name, before *Topic, change func(*Definition)) error {
	ctx = engine.Mirroring(ctx)
	if before == nil {
		// A new topic needs its policy from the start, because the policy may deny callers.
		initial := Definition{Attributes: map[string]string{}, Tags: map[string]string{}}
		change(&initial)
		t, created, err := s.Create(ctx, engine.Principal{Identity: auth.Server{}}, name, initial)
		if err != nil {
			return err
		}
		if !created {
			return ErrImportOutdated
		}
		before = t
	}

	wanted := before.definitionAt(s.now())
	change(&wanted)
	if wanted.describes(before) {
		return nil
	}

	_, err := s.update(ctx, before.ID, func(d *Definition) error {
		if !d.describes(before) {
			return ErrImportOutdated
		}
		*d = wanted
		return nil
	})
	return err
}

// SameVersion reports whether two snapshots show the same state of a topic. Nil stands for a topic
// that does not exist.
func SameVersion(a, b *Topic) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.ID == b.ID && a.queue.Extra[engine.ExtraVersion] == b.queue.Extra[engine.ExtraVersion]
}

// describes reports whether the definition has the same content as a topic.
func (d *Definition) describes(t *Topic) bool {
	// Both sides are encoded anew, so that the result does not depend on how the topic was stored.
	var ours, theirs engine.Queue
	d.writeTo(&ours, nil)
	(&Definition{
		Attributes:    t.Attributes,
		Tags:          t.Tags,
		Subscriptions: t.subscriptions,
		unsubscribed:  t.Unsubscribed,
	}).writeTo(&theirs, nil)
	return maps.Equal(ours.Extra, theirs.Extra) && maps.Equal(ours.Tags, theirs.Tags)
}

// checkAttached returns [engine.ErrAttached] if next changes a topic that mirrors an attached AWS account,
// and the change must be made on AWS first. If that change also violates strict mode, it returns the
// violation instead.
func (s *Service) checkAttached(ctx context.Context, old *Topic, next *engine.Queue) error {
	attachedErr := s.engine.CheckChange(ctx, old.Name.Namespace)
	if attachedErr == nil || next.Extra[engine.ExtraVersion] == old.queue.Extra[engine.ExtraVersion] {
		return nil
	}
	if err := s.engine.CheckSecurity(&old.queue.Settings, next); err != nil {
		return err
	}
	return attachedErr
}

// rejectAttached returns the error for subscribing to a topic that mirrors an attached AWS account:
// AccessDenied if the caller is not authorized, and otherwise [engine.ErrAttached], which means that AWS
// must make the change first. AWS delivers to URLs and functions, so this server's rules for them do not
// apply.
func (subscriber Subscriber) rejectAttached(ctx context.Context, p SubscribeParams) error {
	if subscriber.access.Who.Account != subscriber.Name.Account {
		const text = "this topic belongs to an attached AWS account, so other accounts must subscribe directly on AWS"
		return &engine.Error{Code: engine.AccessDenied, Text: text}
	}

	wanted := &Subscription{
		Topic:      subscriber.Name,
		Protocol:   subscriber.protocol,
		Endpoint:   subscriber.endpoint,
		Attributes: p.Attributes,
	}
	if err := subscriber.service.AuthorizeTargets(ctx, subscriber.access.Who, nil, wanted); err != nil {
		return err
	}
	return engine.ErrAttached
}
