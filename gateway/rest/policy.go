package rest

import (
	"encoding/json"
	"errors"
	"net/http"

	"queues/compat"
	"queues/engine"
	"queues/gateway/internal/jsonapi"
)

const textNoPolicy = "The body must be an SQS policy of at most 8,192 bytes."

func invalidPolicy(text string) error {
	return jsonapi.Errorf(http.StatusBadRequest, "invalid_policy", "%.400s", text)
}

func (*API) getPolicy(r *request) (any, error) {
	g, err := r.open(engine.ActionInspect)
	if err != nil {
		return nil, err
	}
	document := compat.PolicyOf(g.Queue)
	if document == "" {
		return nil, jsonapi.Errorf(http.StatusNotFound, "policy_not_found", "The queue has no policy.")
	}
	return json.RawMessage(document), nil
}

func (*API) putPolicy(r *request) (any, error) {
	if len(r.body) == 0 {
		return nil, invalidPolicy(textNoPolicy)
	}
	return json.RawMessage(r.body), r.setPolicy(string(r.body))
}

func (*API) deletePolicy(r *request) (any, error) { return nil, r.setPolicy("") }

// setPolicy validates and stores the queue's access policy. An empty document removes the policy.
func (r *request) setPolicy(document string) error {
	g, err := r.open(engine.ActionConfigure)
	if err != nil {
		return err
	}

	policy, wrong := compat.CheckPolicy(document, r.engine.HasAuthorizer())
	if wrong != nil {
		if wrong.Cause != nil {
			return invalidPolicy("The policy is invalid: " + wrong.Cause.Error() + ".")
		}
		return invalidPolicy(wrong.Message)
	}
	if policy.Warning != "" {
		r.exchange.Entry.Cause = errors.New(policy.Warning)
	}

	return g.Update(r.ctx, engine.SetModified, func(q *engine.Queue) error {
		if policy.Wildcard && compat.HasCustomerKey(q) {
			return invalidPolicy(textWildcard)
		}
		policy.Set(&q.Settings)
		return nil
	})
}

const textWildcard = "The policy of a queue with a customer key must name each principal that it allows."
