package consumer

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"time"

	"queues/engine"
)

// Suspend runs replace, which may change all records, while no consumer claims. Each then
// goes on in the state that is stored for it.
func (r *Registry) Suspend(ctx context.Context, replace func() error) error {
	return r.withRecordLock(ctx, func() error {
		before := map[*consumer]stored{}
		r.mu.Lock()
		for _, c := range r.consumers {
			paused := c.stored // written only under the record lock
			before[c], paused.State = paused, Paused
			c.setStored(paused)
		}
		r.mu.Unlock()
		err := errors.Join(replace(), r.load(ctx))
		for c, s := range before {
			if !c.spec.Load().Temporary {
				s = r.states[c.id]
			}
			c.mu.Lock()
			c.limiter.inherit(s.health)
			c.mu.Unlock()
			c.setStored(s)
		}
		return err
	})
}

// PausedRecord returns the record of a paused consumer. Of an earlier state it keeps only
// the stopped groups, so that a resume frees them.
func PausedRecord(id string, earlier []byte) engine.Record {
	var s stored
	if s.parse(earlier) != nil || len(s.Groups) > maxStoppedGroups {
		s = stored{}
	}
	s.health = health{State: Paused, Reason: ReasonManual, Since: s.Since}
	value, _ := json.Marshal(s) // parse has tried it
	return engine.Record{Kind: RecordKind, Key: id, Value: value}
}

// PauseRestored stores the state Paused with ReasonRestored for some consumers, and returns
// for how many. One that is paused for another reason keeps that. Running nodes follow.
func PauseRestored(ctx context.Context, store engine.RecordStore, ids []string, now time.Time) (paused int, err error) {
	records, err := engine.AllRecords(ctx, store, RecordKind)
	if err != nil {
		return 0, err
	}
	byID := map[string]engine.Record{}
	for _, rec := range records {
		byID[rec.Key] = rec
	}
	for _, id := range ids {
		old := byID[id]
		var s stored
		// A state that cannot be read counts as paused.
		unreadable := old.Version != 0 && s.parse(old.Value) != nil
		if unreadable || s.State == Paused && s.Reason != ReasonRestored {
			continue
		}
		s.health = health{State: Paused, Reason: ReasonRestored, Since: now}
		value, err := json.Marshal(s)
		if err != nil {
			return paused, err
		}
		_, err = store.PutRecord(ctx, engine.Record{Kind: RecordKind, Key: id, Version: old.Version, Value: value})
		if err != nil {
			return paused, err
		}
		paused++
	}
	return paused, nil
}

// ResumeRestored resumes the consumers that are paused with ReasonRestored. It returns how
// many it resumed, and how many stay paused because this node cannot run them. After an
// error it can be called again.
func (r *Registry) ResumeRestored(ctx context.Context) (resumed, left int, err error) {
	if err := r.Refresh(ctx); err != nil {
		return 0, 0, err
	}
	r.mu.Lock()
	states := maps.Clone(r.states)
	r.mu.Unlock()
	for id, s := range states {
		if s.Reason != ReasonRestored {
			continue
		}
		switch err := r.Resume(ctx, id); {
		case errors.Is(err, ErrNotFound):
			left++
		case err != nil:
			return resumed, left, err
		default:
			resumed++
		}
	}
	return resumed, left, nil
}
