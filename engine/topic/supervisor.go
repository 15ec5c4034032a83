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

// Start gives each backlog a consumer, and follows changes until [Service.Close]. If the store
// fails it keeps trying in the background.
func (s *Service) Start() {
	s.group.GoActor(s.drops.keepStoring)
	<-s.supervisor.reconciler.Start(s.group)
}

// Close stops following changes. It does not stop the consumers: their registry does. Call it
// after the last publish, since it stores the last drops.
func (s *Service) Close() {
	s.group.Close()
	ctx, cancel := context.WithTimeout(context.Background(), closeGrace)
	defer cancel()
	_ = s.drops.store(ctx) // the log has them
}

// supervisor runs a consumer for the backlog of each stored endpoint, and removes orphaned backlogs.
type supervisor struct {
	service    *Service
	consumers  *consumer.Registry
	reconciler *background.Reconciler
	// backlogs is keyed by subscription ID. Only functions that the reconciler calls use it.
	backlogs map[string]backlogState
}

type backlogState struct {
	// version is the version of the endpoint record that the consumer uses; zero without a consumer.
	version int64
	// orphanAt is when the backlog is to be removed; zero for never.
	orphanAt time.Time
}

func newSupervisor(service *Service) *supervisor {
	s := &supervisor{service: service, consumers: service.o.Consumers, backlogs: map[string]backlogState{}}
	s.reconciler = background.NewReconciler(service.engine, background.ReconcilerOptions{
		Kind: endpoints.Kind, BeforePass: service.refresh, Apply: s.apply, AfterPass: s.afterPass,
		OnFailure: func(err error) {
			service.o.Log.Warn("topic subscriptions could not be brought up to date", slog.Any("error", err))
		},
	})
	return s
}

// apply makes an endpoint's consumer match its record, or removes the endpoint if it is an orphan.
func (s *supervisor) apply(ctx context.Context, r engine.Record) error {
	if r.Version == 0 {
		return s.deleteConsumer(ctx, r.Key)
	}
	e := endpoints.Decode(r)
	orphanAt, err := s.orphanAt(ctx, e)
	if !orphanAt.IsZero() && !s.service.now().Before(orphanAt) {
		return errors.Join(s.service.removeBacklog(ctx, e.Topic, e.id), s.deleteConsumer(ctx, e.id))
	}
	s.backlogs[e.id] = backlogState{version: s.runConsumer(e), orphanAt: orphanAt}
	return err
}

// afterPass removes orphaned drops, and returns when the next endpoint becomes an orphan.
func (s *supervisor) afterPass(ctx context.Context) (due time.Time, err error) {
	for _, b := range s.backlogs {
		due = engine.Earliest(due, b.orphanAt)
	}
	return due, s.service.forgetOrphanedDrops(ctx)
}

// runConsumer makes an endpoint's consumer match its record, and returns the version for [backlogState].
func (s *supervisor) runConsumer(e endpoint) (version int64) {
	if e.URL == "" { // its notice says so
		s.consumers.Remove(consumerID(e.id))
		return 0
	}
	if s.backlogs[e.id].version != e.version {
		s.consumers.Put(s.service.consumerOf(e))
	}
	return e.version
}

// deleteConsumer stops the consumer of a known backlog and deletes its stored state.
func (s *supervisor) deleteConsumer(ctx context.Context, id string) error {
	if _, isKnown := s.backlogs[id]; !isKnown {
		return nil
	}
	if err := s.consumers.Delete(ctx, consumerID(id)); err != nil {
		s.backlogs[id] = backlogState{} // the consumer has stopped, and the next pass deletes its state
		return err
	}
	delete(s.backlogs, id)
	return nil
}

// suspend stops all consumers, runs replace, and starts the consumers of the records stored then.
func (s *supervisor) suspend(ctx context.Context, replace func() error) error {
	return s.reconciler.Suspend(ctx, func() error {
		for id := range s.backlogs {
			s.consumers.Remove(consumerID(id))
		}
		clear(s.backlogs)
		return replace()
	})
}

// orphanAt returns when an endpoint is to be removed, because its subscription has expired, has
// ended or never came to be. It returns zero for one that stays. Either time leaves room for a
// Subscribe or a Confirm that is under way.
func (s *supervisor) orphanAt(ctx context.Context, e endpoint) (never time.Time, _ error) {
	if e.Created.IsZero() { // the record is damaged
		return never, nil
	}
	t, err := s.service.findByID(ctx, engine.QueueID(e.TopicID))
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
	return s.supervisor.suspend(ctx, func() error {
		if err := s.drops.store(ctx); err != nil {
			return err
		}
		err := replace()
		s.signing.last.Store(nil)
		s.recent.forgetAll()
		return err
	})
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
