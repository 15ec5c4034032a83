package api

import (
	"errors"
	"net/http"

	"queues/gateway"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

// AuditRead is [gateway.Exchange.AuditRead] with the error of the admin port.
func AuditRead(x *gateway.Exchange) error {
	rejection := x.AuditRead()
	if rejection == nil {
		return nil
	}
	return errors.Join(jsonapi.Errorf(rejection.Status, "audit_log_failing", "%s", rejection.Text), errors.New(rejection.Detail))
}

// auditResponse records a response that may have bodies, before it is sent. Other methods than GET
// are changes and repairs, which must work without the log. Like a stream, they call
// [AuditRead] themselves if they show a body.
func (r *request) auditResponse(response any) error {
	if !r.x.Entry.ReadsBodies || r.x.Request.Method != http.MethodGet || r.streaming {
		return nil
	}
	switch response := response.(type) {
	case apitypes.MessageDetail:
		r.x.AuditMessage(response.MessageID)
	case apitypes.MessageList:
		for _, m := range response.Messages {
			r.x.AuditMessage(m.MessageID)
		}
	case apitypes.TailPage:
		for _, m := range response.Messages {
			r.x.AuditMessage(m.MessageID)
		}
	case apitypes.RecentList:
		for _, m := range response.Messages {
			r.x.AuditMessage(m.MessageID)
		}
	case apitypes.RecentMessages:
		for _, m := range response.Messages {
			r.x.AuditMessage(m.MessageID)
		}
	}
	return AuditRead(r.x)
}

// auditExample takes the example out of a plan unless its read can be recorded. It is a part of a body.
func (r *request) auditExample(plan *apitypes.Plan) {
	if plan.Example != nil && AuditRead(r.x) != nil {
		plan.Example = nil
	}
}
