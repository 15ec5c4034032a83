package topic

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"queues/engine"
	"queues/engine/consumer"
)

const (
	// retryDelay is the wait after the store has failed, and between two writes of drops.
	retryDelay = time.Second
	// orphanAge is how long a Subscribe may take from its backlog to its subscription.
	orphanAge = 10 * time.Minute
	// pausePerHundred is the pause after a reconciliation, per hundred endpoints. Without it,
	// subscribing n endpoints would read all of them n times.
	pausePerHundred = 20 * time.Millisecond
)

// backlogs has the version of each endpoint's record for which this node runs a consumer, and
// zero for one that it cannot read.
type backlogs struct {
	// lock orders the reading and applying of records, and guards versions.
	lock     lock
	versions map[string]int64
}

// Start gives each backlog a consumer, and follows changes until [Service.Close]. If the store
// fails it keeps trying in the background.
func (s *Service) Start() {
	first := make(chan struct{})
	s.once.Do(func() {
		s.engine.Clock().Begin()
		s.running.Go(func() { supervisor{s}.supervise(first) })
		s.engine.Clock().Begin()
		s.running.Go(supervisor{s}.keepStoringDrops)
		<-first
	})
}

// Close stops following changes. It does not stop the consumers: their registry does. Call it
// after the last publish, since it stores the last drops.
func (s *Service) Close() {
	s.cancel()
	s.once.Do(func() {}) // prevent a later Start
	s.running.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), 2*retryDelay)
	defer cancel()
	_ = s.storeDrops(ctx) // the log has them
}

// supervisor does the background work of a service.
type supervisor struct{ *Service }

// supervise reconciles after each change, and when an endpoint becomes an orphan. It closes first
// after the first reconciliation.
func (s supervisor) supervise(first chan<- struct{}) {
	defer s.engine.Clock().End()
	closeFirst := sync.OnceFunc(func() { close(first) })
	defer closeFirst() // Close may come before the first round, and waits for Start
	for warned := false; s.lifetime.Err() == nil; {
		records := endpoints.Watch(s.engine)
		topics := s.engine.Notified(engine.QueueChanges)
		found, err := s.reconcile(s.lifetime)
		closeFirst()
		switch {
		case err == nil:
			s.awaitChange(found, records, topics)
		case s.lifetime.Err() == nil && !warned:
			s.o.Log.Warn("topic subscriptions could not be brought up to date", slog.Any("error", err))
		}
		warned = err != nil
		if err != nil {
			s.rest(retryDelay)
		}
	}
}

// reconciliation is what one pass over the records has found.
type reconciliation struct {
	endpoints int
	// nextOrphan is when the first of them becomes an orphan, if nothing changes; zero for never.
	nextOrphan time.Time
}

// awaitChange waits for a reason to reconcile again, or for the end of the service.
func (s supervisor) awaitChange(found reconciliation, records, topics <-chan struct{}) {
	clock := s.engine.Clock()
	if found.endpoints == 0 {
		topics = nil
	} else if found.endpoints >= 100 {
		s.rest(time.Duration(found.endpoints/100) * pausePerHundred)
	}
	var due <-chan struct{}
	if !found.nextOrphan.IsZero() {
		timer := clock.NewTimer(found.nextOrphan)
		defer timer.Stop()
		due = timer.C()
	}
	clock.Select(engine.Signals{s.lifetime.Done(), records, topics, due})
}

// rest waits for a while, or for the end of the service.
func (s supervisor) rest(d time.Duration) {
	clock := s.engine.Clock()
	timer := clock.NewTimeout(clock.Now().Add(d))
	defer timer.Stop()
	clock.Select(engine.Signals{s.lifetime.Done(), timer.C()})
}

// reconcile makes the consumers match the records, and removes orphans. One failure does not
// block the others.
func (s supervisor) reconcile(ctx context.Context) (found reconciliation, err error) {
	err = s.backlogs.lock.with(ctx, func() error {
		stored, err := endpoints.List(ctx, s.engine)
		if err == nil && len(stored) > 0 {
			err = s.refresh(ctx)
		}
		if err != nil {
			return err
		}
		found.endpoints = len(stored)
		versions := map[string]int64{}
		for _, e := range stored {
			orphanAt, failure := s.orphanAt(ctx, e)
			if !orphanAt.IsZero() && !s.now().Before(orphanAt) {
				err = cmp.Or(err, s.removeBacklog(ctx, e.Topic, e.id))
				continue
			}
			if found.nextOrphan.IsZero() || !orphanAt.IsZero() && orphanAt.Before(found.nextOrphan) {
				found.nextOrphan = orphanAt
			}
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
	return found, err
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
	replaced := s.backlogs.lock.with(ctx, func() error {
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
	spec.Address = originOf(e.URL)
	spec.Settings.RequestTimeout = httpTimeout
	spec.Target = target{Target: s.o.Pusher.Subscriber(e.id, e.URL, e.Trusted), service: s, endpoint: e}
	return spec
}
