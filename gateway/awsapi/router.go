package awsapi

import (
	"net/http"
	"strings"

	"queues/gateway"
	"queues/protocol/sqs"
	"queues/protocol/sts"
)

// Router chooses among the AWS endpoints, which share a port.
type Router struct {
	// SQS gets every request that no other endpoint claims.
	SQS    gateway.API
	Probes *Probes
}

// Choose returns the endpoint for a request. Services share the names of actions, so
// the scope of the signature tells them apart.
func (r *Router) Choose(x *gateway.Exchange) gateway.API {
	switch {
	case r.Probes.owns(x.Request.URL.Path) && !Owns(x):
		return r.Probes
	case len(x.Request.Header["X-Amz-Target"]) > 0:
		return r.SQS // no other service here speaks JSON
	case isSignedFor(x.Request, sts.Service):
		return stsAPI{}
	default:
		return r.SQS
	}
}

// Owns reports whether a request is a call of the SQS API, in either protocol and on
// whatever path. It is if it is signed for SQS, has an X-Amz-Target, or names an Action
// in its query or in a form. Owns may read the body to find out. A form that cannot be
// read counts as an SQS call.
func Owns(x *gateway.Exchange) bool {
	r := x.Request
	if r.Header.Get("X-Amz-Target") != "" || isSignedFor(r, sqs.Service) || namesAction([]byte(r.URL.RawQuery)) {
		return true
	}
	media, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";")
	if r.Method != http.MethodPost || !strings.EqualFold(strings.TrimSpace(media), "application/x-www-form-urlencoded") {
		return false
	}
	form, rejection := x.Peek()
	return rejection != nil || namesAction(form)
}

// namesAction reports whether form-encoded text has an Action.
func namesAction(encoded []byte) bool {
	_, ok := gateway.Param(encoded, "Action")
	return ok
}
