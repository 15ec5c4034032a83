package api

import (
	"context"
	"errors"
	"net/http"
	"time"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
	"queues/engine/monitor"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

// manageActions lists the permissions needed to control and view a consumer. They cover reading
// and deleting messages, because the consumer does both.
var manageActions = [...]engine.Action{engine.ActionInspect, engine.ActionConfigure, engine.ActionReceive, engine.ActionAcknowledge}

// resumeActions lists the permissions needed to resume a consumer without changing it.
var resumeActions = [...]engine.Action{engine.ActionInspect, engine.ActionPause, engine.ActionReceive, engine.ActionAcknowledge}

const (
	// secretOverlap is how long deliveries are signed with both secrets after a rotation.
	secretOverlap = 24 * time.Hour
	// testTimeout is the timeout of a test delivery. It is shorter than the admin port's write timeout.
	testTimeout = 25 * time.Second
)

var errNoConsumer = jsonapi.Errorf(http.StatusNotFound, "consumer_not_found", "The queue has no such consumer.")

// requireAll checks that the caller may perform all actions on the queue in the path.
func requireAll(r *request, actions ...engine.Action) error {
	for _, action := range actions {
		if _, err := r.open(action); err != nil {
			return err
		}
	}
	return nil
}

// findConsumer checks that the caller may perform the actions on the queue, and looks up the consumer that
// the request path names. It returns the consumer's current status and its API representation, or
// errNoConsumer.
func findConsumer(r *request, actions ...engine.Action) (monitor.Consumer, apitypes.ConsumerDetail, error) {
	if err := requireAll(r, actions...); err != nil {
		return monitor.Consumer{}, apitypes.ConsumerDetail{}, err
	}

	if r.vars["consumer"] == string(consumer.KindSubscription) {
		// Get refreshes the subscription from the store, in case another node has just changed it.
		if _, err := r.api.options.Subscriptions.Get(r.ctx, r.who, r.queue()); err != nil {
			return monitor.Consumer{}, apitypes.ConsumerDetail{}, err
		}
	}

	s, err := viewFor(r, 0)
	if err != nil {
		return monitor.Consumer{}, apitypes.ConsumerDetail{}, err
	}
	if q := s.view.Find(r.queue()); q != nil {
		for _, c := range q.Consumers {
			if c.Label() == r.vars["consumer"] {
				return c, s.consumerDetail(q, c), nil
			}
		}
	}
	return monitor.Consumer{}, apitypes.ConsumerDetail{}, errNoConsumer
}

func getConsumer(r *request) (any, error) {
	_, d, err := findConsumer(r, engine.ActionInspect)
	return d, err
}

// changedConsumer returns the consumer in the request path after a change. Its error says that the change
// itself succeeded.
func changedConsumer(r *request) (apitypes.ConsumerDetail, error) {
	_, d, err := findConsumer(r)
	if err != nil {
		return apitypes.ConsumerDetail{}, errNotShown("consumer", err)
	}
	return d, nil
}

// withConsumer checks that the caller may perform the actions, and calls do with the ID of the consumer in
// the request path.
func withConsumer(r *request, do func(ctx context.Context, id string) error, actions ...engine.Action) error {
	r.audit("consumer %.100q", r.vars["consumer"])
	c, _, err := findConsumer(r, actions...)
	if err != nil {
		return err
	}

	err = do(r.ctx, c.ID)
	if errors.Is(err, consumer.ErrNotFound) {
		return errNoConsumer
	}
	return err
}

func pauseConsumer(r *request) (any, error) {
	if err := withConsumer(r, r.api.options.Consumers.Pause, engine.ActionInspect, engine.ActionPause); err != nil {
		return nil, err
	}
	return changedConsumer(r)
}

func resumeConsumer(r *request) (any, error) {
	if err := withConsumer(r, r.api.options.Consumers.Resume, resumeActions[:]...); err != nil {
		return nil, err
	}
	return changedConsumer(r)
}

func resumeRestored(r *request) (any, error) {
	if err := r.decode(&struct{}{}); err != nil {
		return nil, err
	}
	resumed, left, err := r.api.options.Consumers.ResumeRestored(r.ctx)
	r.audit("%d subscriptions", resumed) // some may have resumed before an error
	if err != nil {
		return nil, err
	}

	return apitypes.ResumedSubscriptions{Resumed: resumed, Left: left}, nil
}

func testConsumer(r *request) (any, error) {
	var record consumer.Record
	err := withConsumer(r, func(_ context.Context, id string) (err error) {
		ctx, cancel := r.waitContext(r.api.engine.Clock().Now().Add(testTimeout))
		defer cancel()
		record, err = r.api.options.Consumers.Test(ctx, id)
		return err
	}, manageActions[:]...)
	if err != nil {
		return nil, err
	}

	return deliveryOf(record), nil
}

func createSubscription(r *request) (any, error) {
	r.status = http.StatusCreated
	return subscribe(r, r.api.options.Subscriptions.Create)
}

func updateSubscription(r *request) (any, error) {
	return subscribe(r, r.api.options.Subscriptions.Update)
}

// subscribe authorizes and decodes a change to a push subscription, stores it with save, and returns the
// result.
func subscribe(
	r *request,
	save func(context.Context, engine.Principal, engine.QueueName, subscription.Change) (subscription.View, error),
) (any, error) {
	if err := requireAll(r, manageActions[:]...); err != nil {
		return nil, err
	}

	var in subscription.Change
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	saved, err := save(r.ctx, r.who, r.queue(), in)
	if err != nil {
		return nil, err
	}
	return changedSubscription(r, saved)
}

func rotateSecret(r *request) (any, error) {
	if err := requireAll(r, manageActions[:]...); err != nil {
		return nil, err
	}
	saved, err := r.api.options.Subscriptions.RotateSecret(r.ctx, r.who, r.queue(), secretOverlap)
	if err != nil {
		return nil, err
	}
	return changedSubscription(r, saved)
}

func deleteSubscription(r *request) (any, error) {
	return nil, r.api.options.Subscriptions.Delete(r.ctx, r.who, r.queue())
}

func changedSubscription(r *request, v subscription.View) (any, error) {
	r.audit("%s pushes to %s", v.Slug, consumer.RedactURL(v.Status.Address))
	r.vars["consumer"] = string(consumer.KindSubscription)
	d, err := changedConsumer(r)
	if err != nil {
		return nil, err
	}

	d.SigningSecret = v.SigningSecret
	return d, nil
}
