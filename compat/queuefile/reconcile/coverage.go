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
	if err != nil {
		return false, false, err
	}
	if !declared {
		return false, false, nil
	}

	sub, err := watcher.Service.readableSubscription(ctx, q)
	if err != nil {
		return false, false, err
	}

	plain := *q
	plain.Settings = compat.DefaultSettings()
	plain.Tags = nil
	defaults := settingsOf(&plain, nil)

	for key, value := range settingsOf(q, sub) {
		if _, inFile := r.Settings[key]; !inFile && value != defaults[key] {
			return true, false, nil
		}
	}
	return true, !q.Paused, nil
}

// CoversTopic reports whether the file declares a topic, and whether the topic has only the file's
// settings and subscribers, all of them confirmed.
func (watcher *Watcher) CoversTopic(ctx context.Context, name topic.Name) (declared, completely bool, err error) {
	t, err := watcher.Service.lookupTopic(ctx, name)
	if err != nil {
		return false, false, err
	}
	if t.Topic == nil {
		return false, false, nil
	}

	r, declared, err := watcher.recordOf(ctx, t.ID.String())
	if err != nil {
		return false, false, err
	}
	if !declared {
		return false, false, nil
	}

	maps.DeleteFunc(r.Settings, func(_, value string) bool { return value == "" })
	if t.Corrupt() || !maps.Equal(r.Settings, topicSettings(t.Attributes, t.Tags)) {
		return true, false, nil
	}

	for _, sub := range t.Subscriptions() {
		_, inFile, err := watcher.recordOf(ctx, sub.ID)
		if err != nil {
			return true, false, err
		}
		if !inFile || sub.State != topic.Confirmed {
			return true, false, nil
		}
	}
	return true, true, nil
}

// recordOf returns the ownership record of the resource with the given ID, and reports whether the watched
// file owns that resource.
func (watcher *Watcher) recordOf(ctx context.Context, id string) (r record, declared bool, err error) {
	r, err = declarations.Get(ctx, watcher.Service.Engine, id)
	if err != nil {
		return record{}, false, err
	}

	owner := watcher.owner.Load()
	return r, !r.Dropped && owner != nil && r.Owner == *owner, nil
}
