package api

import (
	"net/http"
	"slices"

	"queues/engine/monitor"
	"queues/engine/monitor/diagnose"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

func dismissServerNotice(r *request) (*action, error) {
	var in apitypes.Dismissal
	if err := r.decode(&in); err != nil {
		return nil, err
	}
	if in.Code != diagnose.CommitsLost && in.Code != diagnose.Replication {
		return nil, jsonapi.Invalid("Only the server notices commits_lost and replication can be dismissed. Other notices disappear when their cause is fixed.")
	}
	r.audit("notice %s", in.Code)

	if !slices.ContainsFunc(r.api.options.Status().Notices(), func(n monitor.ServerNotice) bool { return n.Code == in.Code }) {
		return nil, jsonapi.Errorf(http.StatusConflict, "no_notice", "The server does not have the notice %s now.", in.Code)
	}

	apply := func() (any, error) { return nil, r.api.options.Dismiss(r.ctx, in.Code) }
	return &action{effects: dismissalEffects(in), apply: apply}, nil
}
