package reconcile

import (
	"context"
	"maps"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
)

// Covers reports whether the file declares a queue, and whether applying the file undoes
// every change to its settings.
func (watcher *Watcher) Covers(ctx context.Context, q *engine.Queue) (declared, completely bool, err error) {
	r, declared, err := watcher.recordOf(ctx, q.ID.String())
	if !declared {
		return false, false, err
	}

	sub, err := watcher.Service.readableSubscription(ctx, q)
	plain := *q
	plain.Settings = compat.DefaultSettings()
	plain.Tags = nil
	defaults := settingsOf(&plain, nil)

	for key, value := range settingsOf(q, sub) {
		if _, named := r.Settings[key]; !named && value != defaults[key] {
			return true, false, err
		}
	}
	return true, !q.Paused, err
}

// CoversTopic reports whether the file declares a topic, and whether the topic has only the file's
// settings and subscribers, all of them confirmed.
func (watcher *Watcher) CoversTopic(ctx context.Context, name topic.Name) (declared, completely bool, err error) {
	t, err := watcher.Service.lookupTopic(ctx, name)
	if t.Topic == nil {
		return false, false, err
	}
	r, declared, err := watcher.recordOf(ctx, t.ID.String())
	if !declared {
		return false, false, err
	}

	maps.DeleteFunc(r.Settings, func(_, value string) bool { return value == "" })
	if t.Corrupt() || !maps.Equal(r.Settings, topicSettings(t.Attributes, t.Tags)) {
		return true, false, nil
	}

	for _, sub := range t.Subscriptions() {
		if _, named, err := watcher.recordOf(ctx, sub.ID); !named || sub.State != topic.Confirmed {
			return true, false, err
		}
	}
	return true, true, nil
}

// recordOf returns the ownership record of the resource with the given ID, and reports whether the watched
// file owns that resource.
func (watcher *Watcher) recordOf(ctx context.Context, id string) (r record, declared bool, err error) {
	r, err = declarations.Get(ctx, watcher.Service.Engine, id)
	owner := watcher.owner.Load()
	return r, err == nil && !r.Dropped && owner != nil && r.Owner == *owner, err
}
