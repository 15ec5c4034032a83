package reconcile

import (
	"context"

	"queues/compat"
	"queues/engine"
)

// Covers reports whether the file declares a queue, and whether applying the file undoes
// every change to its settings.
func (f *Watcher) Covers(ctx context.Context, q *engine.Queue) (declared, completely bool, err error) {
	r, err := declarations.Get(ctx, f.Service.Engine, q.ID.String())
	owner := f.owner.Load()
	if err != nil || r.Dropped || owner == nil || r.Owner != *owner {
		return false, false, err
	}
	sub, err := f.Service.readableSubscription(ctx, q)
	plain := *q
	plain.Settings = compat.DefaultSettings()
	plain.Tags = nil
	defaults := settingsOf(&plain, nil)
	for key, value := range settingsOf(q, sub) {
		if _, named := r.Settings[key]; !named && value != defaults[key] {
			return true, false, err
		}
	}
	return true, !q.OnHold, err
}
