package topic

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/internal/background"
)

const (
	// orphanAge is how long a Subscribe may take from its backlog to its subscription.
	orphanAge = 10 * time.Minute
	// closeGrace is how long Close waits for the last drops to be stored.
	closeGrace = 2 * time.Second
)

// backlogs has the version of each endpoint's record for which this node runs a consumer, and
// zero for one that it cannot read.
type backlogs struct {
	// lock orders the reading and applying of records, and guards versions.
	lock     background.Semaphore
	versions map[string]int64
}

// Start gives each backlog a consumer, and follows changes until [Service.Close]. If the store
// fails it keeps trying in the background.
func (s *Service) Start() {
	s.group.GoActor(supervisor{s}.keepStoringDrops)
	warn := func(err error) {
		s.o.Log.Warn("topic subscriptions could not be brought up to date", slog.Any("error", err))
	}
	firstPass := background.Reconciler{Engine: s.engine, Kind: endpoints.Kind, Reconcile: supervisor{s}.reconcile, OnFailure: warn}.Start(s.group)
	<-firstPass
}

// Close stops following changes. It does not stop the consumers: their registry does. Call it
// after the last publish, since it stores the last drops.
func (s *Service) Close() {
	s.group.Close()
	ctx, cancel := context.WithTimeout(context.Background(), closeGrace)
	defer cancel()
	_ = s.storeDrops(ctx) // the log has them
}

// supervisor does the background work of a service.
type supervisor struct{ *Service }

// reconcile makes the consumers match the records, and removes orphans. One failure does not
// block the others. The next pass is due when the first endpoint becomes an orphan.
func (s supervisor) reconcile(ctx context.Context) (pass background.Pass, err error) {
	err = s.backlogs.lock.With(ctx, func() error {
		stored, err := endpoints.List(ctx, s.engine)
		if err == nil && len(stored) > 0 {
			err = s.refresh(ctx)
		}
		if err != nil {
			return err
		}
		pass.Records = len(stored)
		versions := map[string]int64{}
		for _, e := range stored {
			orphanAt, failure := s.orphanAt(ctx, e)
			if !orphanAt.IsZero() && !s.now().Before(orphanAt) {
				err = cmp.Or(err, s.removeBacklog(ctx, e.Topic, e.id))
				continue
			}
			pass.Due = engine.Earliest(pass.Due, orphanAt)
			versions[e.id] = s.runConsumer(e)
			err = cmp.Or(err, failure)
		}
		for id := range s.backlogs.versions {
			if _, stays := versions[id]; stays {
				continue
			}
			if failure := s.o.Consumers.Delete(ctx, consumerID(id)); failure != nil {
				versions[id] = 0 // to try again
				err = cmp.Or(err, failure)
			}
		}
		s.backlogs.versions = versions
		return cmp.Or(err, s.forgetOrphanedDrops(ctx))
	})
	return pass, err
}

// runConsumer makes an endpoint's consumer match its record, and returns its entry for [backlogs].
func (s supervisor) runConsumer(e endpoint) (version int64) {
	if e.URL == "" { // its notice says so
		s.o.Consumers.Remove(consumerID(e.id))
		return 0
	}
	if s.backlogs.versions[e.id] != e.version {
		s.o.Consumers.Put(s.consumerOf(e))
	}
	return e.version
}

// orphanAt returns when an endpoint is to be removed, because its subscription has expired, has
// ended or never came to be. It returns zero for one that stays. Either time leaves room for a
// Subscribe or a Confirm that is under way.
func (s supervisor) orphanAt(ctx context.Context, e endpoint) (never time.Time, _ error) {
	if e.Created.IsZero() { // the record is damaged
		return never, nil
	}
	t, err := s.findByID(ctx, engine.QueueID(e.TopicID))
	switch {
	case engine.HasCode(err, engine.TopicNotFound):
		return e.Created.Add(orphanAge), nil
	case err != nil || t.Damaged():
		return never, err
	}
	sub := t.subscription(e.id, time.Time{})
	switch {
	case sub == nil:
		return e.Created.Add(orphanAge), nil
	case sub.Expires.IsZero():
		return never, nil
	}
	return sub.Expires.Add(orphanAge), nil
}

func consumerID(subscriptionID string) string { return "topic/" + subscriptionID }

// RestoredConsumers returns the ids of the consumers that must pause in a store that was restored
// from a backup. It needs no running engine, and no encryption key.
func RestoredConsumers(ctx context.Context, store engine.RecordStore) (ids []string, err error) {
	stored, err := endpoints.List(ctx, store)
	for _, e := range stored {
		ids = append(ids, consumerID(e.id))
	}
	return ids, err
}

// Suspend runs replace, which may change all topics and records. When it returns, exactly the
// stored backlogs have consumers. The caller must then notify [Changes].
func (s *Service) Suspend(ctx context.Context, replace func() error) error {
	replaced := s.backlogs.lock.With(ctx, func() error {
		for id := range s.backlogs.versions {
			s.o.Consumers.Remove(consumerID(id))
		}
		s.backlogs.versions = nil
		if err := s.storeDrops(ctx); err != nil {
			return err
		}
		return replace()
	})
	s.signing.last.Store(nil)
	s.recent.forgetAll()
	_, err := supervisor{s}.reconcile(ctx)
	return errors.Join(replaced, err)
}

// Reset deletes the topics that match. With keep it only empties them: they forget their
// deduplication ids, backlogs, drops and recent messages.
func (s *Service) Reset(ctx context.Context, matches func(Name) bool, keep bool) error {
	topics, err := s.All(ctx)
	for _, t := range topics {
		switch {
		case err != nil || !matches(t.Name):
		case keep:
			err = s.empty(ctx, t)
		default:
			err = s.delete(ctx, t)
		}
		if engine.HasCode(aboutTopic(err), engine.TopicNotFound) {
			err = nil
		}
	}
	return err
}

func (s *Service) empty(ctx context.Context, t *Topic) error {
	s.recent.forget(t.ID)
	purge := func(q *engine.Queue) error { return s.hidden.Purge(ctx, q.ID) }
	return cmp.Or(purge(t.queue), s.eachBacklog(ctx, t, purge), s.dismiss(ctx, t, t.subscriptions...))
}

// consumerOf describes the consumer that empties an endpoint's backlog.
func (s *Service) consumerOf(e endpoint) consumer.Spec {
	spec := consumer.Spec{
		ID: consumerID(e.id), Kind: consumer.KindTopic, Name: e.Topic.Name, Queue: backlogOf(e.Topic, e.id),
		Settings: consumer.Settings{BatchSize: 1, MaxConcurrency: maxDeliveries, FixedConcurrency: true, BlameMessages: true},
	}
	if e.Protocol == Lambda {
		spec.Address = FunctionOf(e.URL)
		spec.Settings.MaxConcurrency = maxInvocations
		workers := s.o.Functions.Workers(spec.Address)
		spec.Target = workerTarget{target: target{Target: workers, service: s, endpoint: e}, WorkerTarget: workers}
		return spec
	}
	spec.Address = consumer.Origin(e.URL)
	spec.Settings.RequestTimeout = httpTimeout
	subscriber := s.o.Pusher.Subscriber(e.Topic.Account, e.id, e.URL, e.Trusted)
	spec.Target = &throttledTarget{target: target{Target: subscriber, service: s, endpoint: e}}
	return spec
}
