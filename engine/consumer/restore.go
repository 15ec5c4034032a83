package consumer

import (
	"context"
	"errors"
	"maps"
	"time"

	"queues/engine"
)

// restorePauseKey is the key of a state that belongs to no consumer. It exists from a restore
// until [Registry.ResumeRestored], and is the state of each subscription that has none.
const restorePauseKey = "restore"

// stateOf returns the state that applies to a consumer.
func stateOf(states map[string]storedState, spec *Spec) storedState {
	s, hasOwn := states[spec.ID]
	reachesOut := spec.Kind == KindSubscription || spec.Kind == KindTopic || spec.Kind == KindAlarm
	if !hasOwn && reachesOut {
		return states[restorePauseKey]
	}
	return s
}

// Suspend runs replace, which may change all records, while no consumer claims. Each consumer
// then continues in its stored state.
func (r *Registry) Suspend(ctx context.Context, replace func() error) error {
	return r.recordLock.With(ctx, func() error {
		before := map[*consumer]storedState{}
		r.mu.Lock()
		for _, c := range r.consumers {
			paused := c.stored // written only under the record lock
			before[c] = paused
			paused.State = Paused
			c.setStored(paused)
		}
		r.mu.Unlock()
		err := errors.Join(replace(), r.load(ctx))
		for c, s := range before {
			if !c.spec.Load().Temporary {
				s = stateOf(r.states, c.spec.Load())
			}
			c.mu.Lock()
			c.limiter.inherit(s.health)
			c.mu.Unlock()
			c.setStored(s)
		}
		return err
	})
}

// PauseRestored stores the state Paused with ReasonRestored for some consumers, and returns
// for how many. Otherwise they would deliver again what was delivered after the backup.
// One that is paused for another reason keeps that. Running nodes follow.
// Subscriptions that are made before [Registry.ResumeRestored] start in the same state.
func PauseRestored(ctx context.Context, store engine.RecordStore, ids []string, now time.Time) (paused int, err error) {
	for _, id := range append([]string{restorePauseKey}, ids...) {
		s, err := stateRecords.Update(ctx, store, id, func(s storedState) (*storedState, error) {
			if s.State != Paused || s.Reason == ReasonRestored {
				s.health = health{State: Paused, Reason: ReasonRestored, Since: now}
			}
			return &s, nil
		})
		if err != nil {
			return paused, err
		}
		if s.Reason == ReasonRestored && id != restorePauseKey {
			paused++
		}
	}
	return paused, nil
}

// IsRestored reports whether the store is between [PauseRestored] and [Registry.ResumeRestored].
func IsRestored(ctx context.Context, store engine.RecordStore) (bool, error) {
	pause, err := store.Record(ctx, RecordKind, restorePauseKey)
	return pause.Version != 0, err
}

// ResumeRestored resumes the consumers that are paused with ReasonRestored. It returns how
// many it resumed, and how many stay paused because this node cannot run them. After an
// error it can be called again.
func (r *Registry) ResumeRestored(ctx context.Context) (resumed, stillPaused int, err error) {
	if err := r.Refresh(ctx); err != nil {
		return 0, 0, err
	}
	r.mu.Lock()
	states := maps.Clone(r.states)
	for id, c := range r.consumers {
		states[id] = stateOf(r.states, c.spec.Load())
	}
	r.mu.Unlock()
	for id, s := range states {
		if s.Reason != ReasonRestored || id == restorePauseKey {
			continue
		}
		err := r.Resume(ctx, id)
		switch {
		case errors.Is(err, ErrNotFound):
			stillPaused++
		case err != nil:
			return resumed, stillPaused, err
		default:
			resumed++
		}
	}
	return resumed, stillPaused, r.endRestorePause(ctx)
}

// endRestorePause lets new subscriptions start active again.
func (r *Registry) endRestorePause(ctx context.Context) error {
	return r.recordLock.With(ctx, func() error {
		pause, exists := r.states[restorePauseKey]
		if !exists {
			return nil
		}
		_, err := r.engine.PutRecord(ctx, engine.Record{Kind: RecordKind, Key: restorePauseKey, Version: pause.version})
		if err != nil && !engine.HasCode(err, engine.RecordChanged) { // another node may be faster
			return err
		}
		return r.load(ctx)
	})
}
