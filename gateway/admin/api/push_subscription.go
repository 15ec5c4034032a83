package api

import (
	"net/http"
	"strings"

	"queues/compat/effects"
	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

var (
	rotationEffect = note("secret",
		"For the next 24 hours, requests are signed with both the old and the new secret. Update your endpoint within that time.")
	errRotatesGivenSecret = jsonapi.Invalid("The field rotateSecret applies only to an existing subscription, and cannot be combined with signingSecret.")
)

func createSubscription(r *request) (*action, error) {
	in := &apitypes.PushSubscriptionChange{}
	if _, err := r.openAndDecode(in, manageActions...); err != nil {
		return nil, err
	}
	if in.RotateSecret {
		return nil, errRotatesGivenSecret
	}

	plan, err := r.api.options.Subscriptions.PlanCreate(r.ctx, r.who, r.queue(), in.Change)
	if err != nil {
		return nil, err
	}

	v, err := r.scope().View(0)
	if err != nil {
		return nil, err
	}

	effects := v.NewConsumer(plan.Queue)
	if effects == nil {
		effects = append(effects, note("push",
			"The endpoint gets the queue's messages, including those that are already there. A message is deleted when the endpoint returns a 2xx status."))
	}
	if plan.Queue.Redrive == nil {
		effects = append(effects, note("retries", "The queue has no dead-letter queue, so a message that fails is retried until it expires."))
	}
	effects = append(effects, v.PushRetries(plan.Queue, plan.Queue, nil, plan.After)...)

	r.status = http.StatusCreated
	return &action{effects: effects, resourceID: plan.Queue.ID.String(), apply: func() (any, error) { return savePush(r, plan) }}, nil
}

func updateSubscription(r *request) (*action, error) {
	in := &apitypes.PushSubscriptionChange{}
	if _, err := r.openAndDecode(in, manageActions...); err != nil {
		return nil, err
	}
	if in.RotateSecret && in.SigningSecret != nil {
		return nil, errRotatesGivenSecret
	}

	plan, err := r.api.options.Subscriptions.PlanEdit(r.ctx, r.who, r.queue(), subscription.Edit{
		Change:        in.Change,
		RotatesSecret: in.RotateSecret,
		Precondition: func(stored *subscription.Subscription) error {
			return r.requireUnchanged(r.pushEdit(in.Change, stored), shownPushSettings(stored))
		},
	})
	if err != nil {
		return nil, err
	}

	return &action{effects: r.pushEffects(plan, in), resourceID: plan.Before.ConsumerID(), apply: func() (any, error) { return savePush(r, plan) }}, nil
}

func rotateSecret(r *request) (*action, error) {
	if _, err := r.open(manageActions...); err != nil {
		return nil, err
	}

	plan, err := r.api.options.Subscriptions.PlanEdit(r.ctx, r.who, r.queue(), subscription.Edit{RotatesSecret: true})
	if err != nil {
		return nil, err
	}

	return &action{effects: []apitypes.Effect{rotationEffect}, resourceID: plan.Before.ConsumerID(), apply: func() (any, error) { return savePush(r, plan) }}, nil
}

func deleteSubscription(r *request) (*action, error) {
	plan, err := r.api.options.Subscriptions.PlanDelete(r.ctx, r.who, r.queue())
	if err != nil {
		return nil, err
	}

	apply := func() (any, error) {
		_, err := plan.Apply(r.ctx)
		return nil, err
	}

	effect := note("push", "The endpoint gets no more messages, and the signing secret is lost. The messages stay in the queue until they expire.")
	return &action{effects: []apitypes.Effect{effect}, resourceID: plan.Before.ConsumerID(), apply: apply}, nil
}

// pushEdit returns the fields that a change replaces. The revision stands in for the header values and the URL's query,
// which no response may show. A caller that names other old values need not name the revision.
func (r *request) pushEdit(change subscription.Change, stored *subscription.Subscription) any {
	_, namesRevision := r.consent.Was["revision"]
	replacesSecrets := change.Endpoint != nil || change.Headers != nil
	if !replacesSecrets || (r.consent.Was != nil && !namesRevision) {
		return change
	}

	return struct {
		subscription.Change
		Revision int64 `json:"revision"`
	}{Change: change, Revision: stored.Revision + 1}
}

// shownPushSettings describes a subscription without secrets in the shape of a change, as its details show it.
func shownPushSettings(sub *subscription.Subscription) any {
	settings := sub.Settings
	if sub.Format == subscription.FormatSQSD {
		settings.BatchTimeoutSeconds = 0
	}

	address, _, _ := strings.Cut(sub.Endpoint, "?")
	return struct {
		subscription.Settings
		Endpoint string              `json:"endpoint"`
		Format   subscription.Format `json:"format"`
		Headers  map[string]string   `json:"headers"`
		Revision int64               `json:"revision"`
	}{Settings: settings, Endpoint: address, Format: sub.Format, Headers: sub.Headers, Revision: sub.Revision}
}

// pushEffects describes the edit of a push subscription.
func (r *request) pushEffects(plan *subscription.Plan, in *apitypes.PushSubscriptionChange) []apitypes.Effect {
	stated := []apitypes.Effect{note("push", "Requests that are in progress finish with the old settings.")}
	stated = append(stated, effects.PushUpdate(plan.Before, plan.After)...)
	stated = append(stated, r.scope().PushRetries(plan.Queue, plan.Queue, plan.Before, plan.After)...)

	if in.SigningSecret != nil {
		stated = append(stated, effects.PushSecret)
	}
	if in.RotateSecret {
		stated = append(stated, rotationEffect)
	}
	return stated
}

// savePush applies a plan, and returns the subscription with its signing secret if that is new.
func savePush(r *request, plan *subscription.Plan) (any, error) {
	saved, err := plan.Apply(r.ctx)
	if err != nil {
		return nil, err
	}

	r.audit("%s pushes to %s", saved.Slug, consumer.RedactURL(saved.Status.Address))
	r.vars["consumer"] = string(consumer.KindSubscription)
	d, err := changedConsumer(r)
	if err != nil {
		return nil, err
	}

	d.SigningSecret = saved.SigningSecret
	return d, nil
}
