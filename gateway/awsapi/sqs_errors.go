package awsapi

import (
	"errors"

	"queues/gateway"
	"queues/protocol"
	"queues/protocol/sqs"
)

// errMethod refuses methods other than GET and POST.
var errMethod = refusal(methodNotAllowed, "The method of the request must be GET or POST.")

// service is the API's name in a signature's scope.
const service = "sqs"

// errService refuses a request signed for another service of this server.
var errService = refusal(protocol.InvalidSignature, "Credential should be scoped to correct service: '"+service+"'. ")

// errNoAction is why a request that names no action was refused, for the log.
var errNoAction = errors.New("the request names no action")

// methodNotAllowed has the shape of an unknown operation and a status of its
// own. AWS's form of it is not known.
var methodNotAllowed = func() *protocol.Kind {
	k := *protocol.UnknownOperation
	k.Status = 405
	return &k
}()

// refusal returns an error whose text is in the log too: its code alone does not say
// which limit was met.
func refusal(k *protocol.Kind, text string) *protocol.Error {
	return &protocol.Error{Kind: k, Message: text, Cause: errors.New(text)}
}

// signatureKinds are the errors for signatures that are not accepted.
var signatureKinds = map[gateway.Reason]*protocol.Kind{
	gateway.IncompleteSignature: protocol.IncompleteSignature,
	gateway.WrongSignature:      protocol.InvalidSignature,
	gateway.UnknownKey:          protocol.UnrecognizedClient,
	gateway.ExpiredToken:        protocol.ExpiredToken,
	gateway.OutdatedSignature:   sqs.InvalidSecurity,
}

// errorOf converts a refusal to an SQS error. Temporary ones become a 503 or a
// throttling 403, which all SDKs retry. Permanent ones become a 4xx that none retries.
func errorOf(r *gateway.Rejection) *protocol.Error {
	if kind := signatureKinds[r.Reason]; kind != nil {
		return &protocol.Error{Kind: kind, Message: r.Text, Cause: errors.New(r.Detail)}
	}
	switch r.Reason {
	case gateway.Internal:
		return protocol.InternalFailure.New("")
	case gateway.ForeignPage:
		return protocol.AccessDenied.New(r.Text)
	case gateway.TooLarge, gateway.LongURL:
		// Mimic AWS's error for an oversized message. SQS clients do not expect a 413.
		return protocol.InvalidParameterValue.New("One or more parameters are invalid. Reason: " + r.Text)
	case gateway.BadHost:
		return refusal(protocol.InvalidParameterValue, r.Text)
	case gateway.BrokenBody:
		return refusal(protocol.Serialization, r.Text)
	case gateway.Exposed:
		return refusal(sqs.InvalidSecurity, r.Text)
	case gateway.Busy:
		e := refusal(sqs.RequestThrottled, r.Text)
		e.RetryAfter = r.RetryAfter
		return e
	default:
		return refusal(protocol.ServiceUnavailable, r.Text)
	}
}
