package subscription

import (
	"context"
	"errors"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/consumer"
)

// Suspend runs replace, which may change all records, while no consumer claims. When it
// returns, exactly the stored subscriptions run.
func (s *Service) Suspend(ctx context.Context, replace func() error) error {
	if err := s.takeTurn(ctx); err != nil {
		return err
	}
	s.mu.Lock()
	for queue, e := range s.known {
		s.o.Consumers.Remove(e.consumerID())
		delete(s.known, queue)
	}
	s.mu.Unlock()
	replaced := s.o.Consumers.Suspend(ctx, replace)
	<-s.turn
	_, err := s.pass(ctx)
	return errors.Join(replaced, err)
}

// Topic is the topic of changes to subscriptions.
func Topic() engine.Topic { return engine.RecordsOf(recordKind) }

// Disarm returns the subscriptions among some records in a form that is safe to give to
// a stranger, and to take from one. Each is paused and untrusted, has a new secret, and
// has lost its headers and its endpoint's query. All other records are left out.
func Disarm(records []engine.Record) (safe []engine.Record) {
	states := map[string][]byte{}
	for _, r := range records {
		if r.Kind == consumer.RecordKind {
			states[r.Key] = r.Value
		}
	}
	for _, r := range records {
		id, err := uuid.Parse(r.Key)
		if r.Kind != recordKind || err != nil {
			continue
		}
		if e := decode(r).of(&engine.Queue{ID: engine.QueueID(id)}); e.usable() == nil {
			e.Endpoint, e.Headers, e.Secrets, e.Trusted = e.address(), nil, []Secret{NewSecret()}, false
			r.Key, r.Value = id.String(), e.encode()
			safe = append(safe, r, consumer.PausedRecord(e.consumerID(), states[e.consumerID()]))
		}
	}
	return safe
}
