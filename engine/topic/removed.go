package topic

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"time"

	"github.com/google/uuid"

	"queues/engine"
)

// removal is what a backlog still needs to know about its subscription after the subscription has left its
// topic. It is stored in the endpoint record.
type removal struct {
	State State `json:"state"`
	// Attributes are the subscription's attributes that affect a delivery.
	Attributes map[string]string `json:"attributes,omitempty"`
	// TopicDeliveryPolicy is the topic's attribute DeliveryPolicy.
	TopicDeliveryPolicy string `json:"topicDeliveryPolicy,omitempty"`
}

// prepareRemoval saves the settings of subscriptions in their endpoint records. It must succeed before the
// subscriptions leave the topic. It has no effect for as long as they stay.
func (s *Service) prepareRemoval(ctx context.Context, t *Topic, subscriptions []*Subscription) error {
	for _, sub := range subscriptions {
		if !sub.Protocol.hasBacklog() {
			continue
		}

		r := &removal{State: sub.State, Attributes: map[string]string{}, TopicDeliveryPolicy: t.Attributes[DeliveryPolicy]}
		for _, name := range []string{RawMessageDelivery, DeliveryPolicy, RedrivePolicy} {
			r.Attributes[name] = sub.Attributes[name]
		}

		_, err := endpoints.Update(ctx, s.engine, sub.ID, func(e endpoint) (*endpoint, error) {
			if e.corrupt() {
				return nil, errCorruptEndpoint
			}
			e.Removal = r
			return &e, nil
		})
		if err != nil && !errors.Is(err, errCorruptEndpoint) { // see [Service.cleanUpBacklog]
			return err
		}
	}
	return nil
}

var errCorruptEndpoint = errors.New("the endpoint is missing or corrupt")

// subscriptionsMissingFrom returns the subscriptions of t that a later snapshot does not have.
func (t *Topic) subscriptionsMissingFrom(later *Topic) []*Subscription {
	return slices.DeleteFunc(t.subscriptionsNotSharedWith(later), func(sub *Subscription) bool {
		return later.subscription(sub.ID, time.Time{}) != nil
	})
}

// subscriptionOf returns the topic and the subscription whose settings apply to an endpoint's backlog. If
// the subscription was removed, they are rebuilt from the endpoint record.
func (s *Service) subscriptionOf(ctx context.Context, e endpoint) (*Topic, *Subscription, error) {
	t, sub, err := s.findSubscription(ctx, e.Topic, e.id)
	if err != nil || sub.State != Confirmed { // another node may have just made or confirmed it
		t, sub, err = s.currentSubscription(ctx, e.Topic, e.id)
	}
	if !engine.HasCode(err, engine.TopicSubscriptionNotFound) {
		return t, sub, err
	}

	if t, err := s.find(ctx, e.Topic); err == nil {
		if expired := t.subscription(e.id, time.Time{}); expired != nil {
			return t, expired.asRemoved(), nil
		}
	}

	r := e.Removal
	// Read the record again, because e may have been read before the removal was stored.
	if r == nil {
		stored, err := endpoints.Get(ctx, s.engine, e.id)
		if err != nil {
			return nil, nil, err
		}
		r = stored.Removal
	}
	if r == nil { // the topic was corrupt, or the subscription was never stored
		r = &removal{State: Confirmed}
	}

	t = s.formerTopic(ctx, e.Topic)
	t.Attributes = map[string]string{DeliveryPolicy: r.TopicDeliveryPolicy}
	sub = &Subscription{
		ID:         e.id,
		Protocol:   e.Protocol,
		Endpoint:   e.address(),
		State:      r.State,
		Attributes: r.Attributes,
		removed:    true,
	}

	topicErr := t.decodeAttributes()
	subscriptionErr := sub.setDerivedFields(t)
	return t, sub, errors.Join(topicErr, subscriptionErr)
}

// asRemoved returns a copy of the subscription whose outcomes are reported for its topic.
func (s *Subscription) asRemoved() *Subscription {
	removed := *s
	removed.removed = true
	return &removed
}

// formerTopic returns a stand-in for the topic of a removed subscription. Its outcomes count for the topic
// that has the name now, or else for [Service.DeletedTopics].
func (s *Service) formerTopic(ctx context.Context, name Name) *Topic {
	t := &Topic{Name: name, ARN: name.ARN(), counts: &s.deletedTopicCounts, deleted: true}
	if current, err := s.find(ctx, name); err == nil {
		t.counts = current.counts
		t.deleted = false
	}
	return t
}

// cleanUp carries over the drops of removed subscriptions, and removes their backlogs if they are empty. It
// only logs failures, because the removal is already committed and the supervisor removes leftovers.
func (s *Service) cleanUp(ctx context.Context, removed ...*Subscription) {
	ctx, cancel := engine.Detach(ctx)
	defer cancel()

	// Each step runs even if an earlier step fails.
	drops, err := s.drops.all(ctx)
	failures := []error{err}
	for _, sub := range removed {
		if _, has := drops[sub.ID]; has {
			failures = append(failures, s.drops.carryOver(ctx, sub.ID, sub.reportedTopic()))
		}
		if sub.Protocol.hasBacklog() {
			failures = append(failures, s.cleanUpBacklog(ctx, sub))
		}
	}

	if err := errors.Join(failures...); err != nil {
		s.options.Log.Info("cannot clean up after a deleted topic subscription; cleanup will be retried", slog.Any("error", err))
	}
}

// cleanUpBacklog removes the backlog of a removed subscription, unless it still has copies to deliver.
func (s *Service) cleanUpBacklog(ctx context.Context, sub *Subscription) error {
	e, err := endpoints.Get(ctx, s.engine, sub.ID)
	if err != nil {
		return err
	}
	if e.corrupt() {
		return s.endBacklog(ctx, s.formerTopic(ctx, sub.Topic), sub.asRemoved(), "the subscription was removed while its endpoint was missing or corrupt")
	}

	t, sub, err := s.subscriptionOf(ctx, e)
	if err != nil {
		return err
	}
	if sub.removed && sub.State != Confirmed {
		return s.endBacklog(ctx, t, sub, reasonUnsubscribed)
	}

	_, err = s.removeBacklogIfEmpty(ctx, sub.Topic, sub.ID)
	return err
}

// endBacklog gives up on all messages in the backlog of a removed subscription, and removes the backlog.
func (s *Service) endBacklog(ctx context.Context, t *Topic, sub *Subscription, reason string) (err error) {
	for more := true; more; {
		if more, err = s.evict(ctx, t, sub, anyAge, reason); err != nil {
			return err
		}
	}
	_, err = s.removeBacklogIfEmpty(ctx, sub.Topic, sub.ID)
	return err
}

// deadLetterUnsubscribed moves the backlog of a subscription in the state Deleted to its dead-letter queue, if it
// has one. A new subscription of the same endpoint inherits the backlog, but not the dead-letter queue.
func (s *Service) deadLetterUnsubscribed(ctx context.Context, known *Subscription) error {
	for more := known.Protocol.IsHTTP(); more; {
		t, sub, err := s.currentSubscription(ctx, known.Topic, known.ID) // a token may restore it at any time
		if engine.HasCode(err, engine.TopicSubscriptionNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		if sub.State != Deleted || sub.Attributes[RedrivePolicy] == "" {
			return nil
		}

		if more, err = s.evict(ctx, t, sub.asRemoved(), anyAge, reasonUnsubscribed); err != nil {
			return err
		}
	}
	return nil
}

// StopDeliveries dead-letters or drops the copies that wait for a removed subscription. The principal needs
// permission to unsubscribe in the topic's account, and the topic may have been deleted. It returns
// TopicSubscriptionNotFound unless the subscription was removed and still has a backlog.
func (s *Service) StopDeliveries(ctx context.Context, who engine.Principal, topic Name, id string) error {
	t, sub, err := s.openRemoved(ctx, who, topic, id)
	if err != nil {
		return err
	}

	defer s.supervisor.wake()
	return s.endBacklog(ctx, t, sub, "an operator stopped the deliveries to "+sub.Subscriber())
}

// openRemoved authorizes the principal to stop the deliveries to a removed subscription, and looks it up.
func (s *Service) openRemoved(ctx context.Context, who engine.Principal, topic Name, id string) (*Topic, *Subscription, error) {
	_, err := s.OpenWith(ctx, engine.Access{
		Who:    who,
		Action: engine.ActionUnsubscribe,
		Name:   engine.QueueName(topic),
		Owner:  topic.Account,
	})
	if err != nil && !engine.HasCode(err, engine.TopicNotFound) {
		return nil, nil, err
	}

	if uuid.Validate(id) != nil {
		return nil, nil, errNoSubscription()
	}

	e, err := endpoints.Get(ctx, s.engine, id)
	if err != nil {
		return nil, nil, err
	}
	if e.Topic != topic {
		return nil, nil, errNoSubscription()
	}

	t, sub, err := s.subscriptionOf(ctx, e)
	if err != nil {
		return nil, nil, err
	}
	if !sub.removed {
		return nil, nil, errNoSubscription()
	}
	return t, sub, nil
}

// DeadLetterQueuesOfRemoved returns the dead-letter queues of the removed subscriptions that still have a
// backlog, each with the topics of those subscriptions. It checks no permissions.
func (s *Service) DeadLetterQueuesOfRemoved(ctx context.Context) (map[engine.QueueName][]Name, error) {
	stored, err := endpoints.List(ctx, s.engine)
	if err != nil {
		return nil, err
	}

	queues := map[engine.QueueName][]Name{}
	for _, e := range stored {
		if e.Removal == nil {
			continue
		}
		// The subscription still exists if its removal failed. Any error of the lookup counts as removed.
		_, _, findErr := s.findSubscription(ctx, e.Topic, e.id)
		queue, _ := deadLetterQueueOf(e.Removal.Attributes[RedrivePolicy]) // an invalid policy is never stored
		if findErr != nil && queue != (engine.QueueName{}) && !slices.Contains(queues[queue], e.Topic) {
			queues[queue] = append(queues[queue], e.Topic)
		}
	}
	return queues, nil
}

// stopAdvice names the subscribers of the first few removed subscriptions, and says how to end their backlogs.
func stopAdvice(removed []*Subscription) (advice string) {
	const maxNamed = 3
	for _, sub := range sortedByARN(slices.Clone(removed))[:min(len(removed), maxNamed)] {
		const format = ` To dead-letter or drop those for %s, run "queues topic unsubscribe %s --id %s".`
		advice += fmt.Sprintf(format, sub.Subscriber(), sub.Topic.ARN(), sub.ID)
	}
	return advice
}

// anyAge makes [Service.evict] take all messages, including those in flight.
const anyAge = time.Duration(math.MinInt64)

// evict gives up on one page of a backlog's visible messages that have at least the given age, and reports
// whether it found any.
func (s *Service) evict(ctx context.Context, t *Topic, sub *Subscription, age time.Duration, reason string) (found bool, _ error) {
	err := s.withBacklog(ctx, backlogOf(t.Name, sub.ID), func(q *engine.Queue) error {
		g, err := s.engine.Reopen(ctx, engine.ActionPeek, q.Name, q.ID)
		if err != nil {
			return err
		}

		// Reading the bodies bounds the bytes that one commit moves.
		p := engine.PeekParams{State: engine.StateVisible, Limit: engine.MaxEdits, BodyBytes: engine.WholeBody}
		if age == anyAge {
			p.State = engine.AnyState
		}

		page, err := g.Peek(ctx, p)
		if err != nil {
			return err
		}

		now := s.now()
		old := slices.DeleteFunc(page.Messages, func(m engine.Peeked) bool { return now.Sub(m.Sent) < age })
		found = len(old) > 0
		return s.giveUp(ctx, t, sub, giveUpParams{messages: old, reason: reason, inFlight: age == anyAge})
	})
	return found, err
}

// DeletedTopics describes the copies that were still in a backlog when their topic was deleted.
type DeletedTopics struct {
	// Counts has their outcomes on this node since it started.
	Counts Counts
	// Waiting is how many are still in a backlog. It may lag on nodes that do not deliver them.
	Waiting int64
	// Advice has sentences that name their subscribers and say how to end them, each after a space.
	Advice string
	// Drops has the copies that were dropped or dead-lettered, until a topic has had none for 24 hours. Its
	// Topic and reasons describe the topic with the most recent drop.
	Drops Drops
}

// DeletedTopics reports on the topics that no longer exist. It reads only memory, and checks no permissions.
func (s *Service) DeletedTopics() DeletedTopics {
	d := s.supervisor.leftovers.Load().deleted
	d.Counts = s.deletedTopicCounts.load()
	return d
}

// resetRemoved discards the backlogs and the drops of the matching topics' removed subscriptions.
func (s *Service) resetRemoved(ctx context.Context, matches func(Name) bool) error {
	defer s.supervisor.wake()
	stored, err := endpoints.List(ctx, s.engine)
	if err != nil {
		return err
	}

	for _, e := range stored {
		if e.Removal == nil || !matches(e.Topic) {
			continue
		}

		_, sub, err := s.subscriptionOf(ctx, e)
		if err != nil {
			return err
		}
		if !sub.removed {
			continue
		}

		err = s.withBacklog(ctx, backlogOf(e.Topic, e.id), func(q *engine.Queue) error { return s.hidden.Delete(ctx, q.ID) })
		if err != nil {
			return err
		}
		if err := engine.DeleteRecord(ctx, s.engine, endpoints.Kind, e.id); err != nil {
			return err
		}
	}

	// The buffered drops are discarded even if the stored drops cannot be read.
	drops, err := s.drops.all(ctx)
	var keys []string
	for key, d := range drops {
		if isRemovedKey(key) && matches(d.Topic) {
			keys = append(keys, key)
		}
	}
	forgetErr := s.drops.forget(ctx, keys)
	return errors.Join(err, forgetErr)
}
