package awsapi

import (
	"cmp"
	"net/http"
	"strings"

	"queues/gateway"
	"queues/gateway/openid"
	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
	"queues/protocol/sts"
)

// Router chooses among the AWS endpoints, which share a port.
type Router struct {
	// SQS gets every request that no other endpoint claims.
	SQS    gateway.API
	SNS    gateway.API
	Probes *Probes
	// OpenID verifies web identity tokens; nil without access keys.
	OpenID *openid.Service
	// CanForward is true if the server's command has --forward, which errors then suggest.
	CanForward bool
}

// Choose returns the API that should handle a request. Services share action names, so it relies mainly on
// the service in the signature's scope.
func (r *Router) Choose(x *gateway.Exchange) gateway.API {
	other := otherService(x.Request)
	switch {
	case r.Probes.isProbe(x.Request) && !IsAWSCall(x):
		return r.Probes
	case other != "":
		return otherServiceAPI{service: other, canForward: r.CanForward}
	case isRPCv2CBOR(x.Request):
		return cborAPI{}
	case len(x.Request.Header["X-Amz-Target"]) > 0:
		return r.SQS // no other service here speaks JSON
	case x.HasEndpointToken() && isForSTS(x):
		return otherServiceAPI{service: sts.Service.Name}
	case isForSTS(x):
		return stsAPI{openID: r.OpenID}
	case isCertificate(x.Request), isForSNS(x):
		return r.SNS
	default:
		return r.SQS
	}
}

// isForSTS reports whether a Query request is signed for STS, or is the one call of STS that needs no signature.
func isForSTS(x *gateway.Exchange) bool {
	if isSignedFor(x.Request, sts.Service) {
		return true
	}
	return x.Request.Header.Get("Authorization") == "" && param(x, "Action") == string(sts.AssumeRoleWithWebIdentity)
}

// isForSNS reports whether a Query request is for SNS. It checks the signature's scope, then whether the
// action is unique to SQS or SNS, and finally the API version. Confirmation and unsubscribe links have
// only an action.
func isForSNS(x *gateway.Exchange) bool {
	r := x.Request
	if isSignedFor(r, sqs.Service) {
		return false
	}
	if isSignedFor(r, sns.Service) {
		return true
	}

	action := param(x, "Action")
	ofSQS := sqs.Service.NewInput(protocol.Operation(action)) != nil
	ofSNS := sns.IsAction(action)
	if ofSQS != ofSNS {
		return ofSNS
	}
	return param(x, "Version") == sns.Service.Version
}

// param returns a parameter from the form body or else the query string, or "" if it is absent.
func param(x *gateway.Exchange, name string) string {
	var form []byte
	if gateway.HasForm(x.Request) {
		form, _ = x.PeekBody() // SQS reports a form that cannot be read
	}
	inURL, _ := gateway.Param([]byte(x.Request.URL.RawQuery), name)
	inForm, _ := gateway.Param(form, name)
	return cmp.Or(inForm, inURL)
}

// IsAWSCall reports whether a request is an SQS or SNS call, regardless of its path. That is the case if it is
// signed for SQS, has an X-Amz-Target, or has an Action in its query string or form. It may read the body,
// and an unreadable form counts as an SQS call.
func IsAWSCall(x *gateway.Exchange) bool {
	r := x.Request
	if r.Header.Get("X-Amz-Target") != "" || isSignedFor(r, sqs.Service) || namesAction([]byte(r.URL.RawQuery)) {
		return true
	}
	if !gateway.HasForm(r) {
		return false
	}
	form, rejection := x.PeekBody()
	return rejection != nil || namesAction(form)
}

// Settles reports whether a request is an SQS call that deletes received messages or changes their visibility.
func Settles(r *http.Request, body []byte) bool {
	action, isJSON := strings.CutPrefix(r.Header.Get("X-Amz-Target"), sqs.Service.TargetPrefix)
	if !isJSON {
		inURL, _ := gateway.Param([]byte(r.URL.RawQuery), "Action")
		inForm, _ := gateway.Param(body, "Action")
		action = cmp.Or(inForm, inURL)
	}

	switch protocol.Operation(action) {
	case sqs.DeleteMessage, sqs.DeleteMessageBatch, sqs.ChangeMessageVisibility, sqs.ChangeMessageVisibilityBatch:
		return true
	default:
		return false
	}
}

// namesAction reports whether form-encoded text has an Action.
func namesAction(encoded []byte) bool {
	_, ok := gateway.Param(encoded, "Action")
	return ok
}
