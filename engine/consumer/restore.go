package consumer

import (
	"context"
	"encoding/json"
	"errors"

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
