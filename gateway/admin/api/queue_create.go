package api

import (
	"net/http"
	"slices"
	"time"

	"queues/compat"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

func createQueue(r *request) (*action, error) {
	var in apitypes.NewQueue
	if err := r.decode(&in); err != nil {
		return nil, err
	}
	r.vars["name"] = in.Name

	u, err := updateOf(in.Settings, r.space, nil)
	if err != nil {
		return nil, err
	}
	u.Tags = in.Tags

	policy, admitted, err := r.admitTopics(r.queue(), in.Tags)
	if err != nil {
		return nil, err
	}
	u.InitialPolicy = policy

	create := func(u compat.Update) error {
		created, err := r.api.sqs.Create(r.ctx, r.caller(), r.queue(), u)
		if err == nil && !created {
			return jsonapi.Errorf(http.StatusConflict, "queue_name_taken", "A queue named %s already exists.", in.Name)
		}
		return err
	}

	change, err := r.planQueueChange(u, in.CreateDeadLetterQueue, create)
	if err != nil {
		return nil, err
	}

	q := compat.DefaultQueue(r.queue())
	q.Tags = in.Tags
	if in.CreateArchive {
		if err := r.addArchive(change, q); err != nil {
			return nil, err
		}
	}

	effects := slices.Concat(admitted, change.effects)
	if in.Settings != (apitypes.Settings{}) || q.IsArchive() || q.HasArchive() {
		u.Apply(&q.Settings)
		v, err := r.scope().View(0)
		if err != nil {
			return nil, err
		}
		effects = slices.Concat(effects, v.Archive(nil, q), v.LongDelay(nil, q), v.Expiry(q))
	}

	// Other queues may already name this dead-letter queue. A creation must be fast, and work without statistics.
	if v, err := r.scope().View(time.Minute); err == nil {
		effects = append(effects, v.OldDeadLetters(q)[q.Name]...)
	}
	if to := u.Redrive; to != nil {
		effects = append(effects, note("redrive", "A message moves to %s when its receive count exceeds %d.", to.Target.Name, to.MaxReceives))
	}

	apply := func() (any, error) {
		if err := change.apply(); err != nil {
			return nil, err
		}
		r.status = http.StatusCreated
		return changedQueue(r)
	}
	return &action{effects: effects, apply: apply}, nil
}
