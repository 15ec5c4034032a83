package sqs

import (
	"errors"

	"queues/gateway"
	"queues/protocol"
)

// errMethod refuses what is neither GET nor POST.
var errMethod = refusal(methodNotAllowed, "The method of the request must be GET or POST.")

// service is that of the API in the scope of signatures.
const service = "sqs"

// errService refuses what is signed for another service of this server.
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

// refusal is an error whose text is in the log too: its code alone does not say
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
	gateway.OutdatedSignature:   protocol.InvalidSecurity,
}

// errorOf says a refusal of the front in SQS's words. What may pass is a 503, or a
// throttled 403, which every SDK tries again; what cannot is another 4xx, which none
// does.
func errorOf(r *gateway.Refusal) *protocol.Error {
	if kind := signatureKinds[r.Reason]; kind != nil {
		return &protocol.Error{Kind: kind, Message: r.Text, Cause: errors.New(r.Detail)}
	}
	switch r.Reason {
	case gateway.Internal:
		return protocol.InternalFailure.New("")
	case gateway.ForeignPage:
		return protocol.AccessDenied.New(r.Text)
	case gateway.TooLarge, gateway.LongURL:
		// As AWS refuses a message that is too long, so that it reads like one to
		// whoever sent it: an HTTP 413 is nothing that an SQS client knows.
		return protocol.InvalidParameterValue.New("One or more parameters are invalid. Reason: " + r.Text)
	case gateway.BadHost:
		return refusal(protocol.InvalidParameterValue, r.Text)
	case gateway.BrokenBody:
		return refusal(protocol.Serialization, r.Text)
	case gateway.Exposed:
		return refusal(protocol.InvalidSecurity, r.Text)
	case gateway.Busy:
		e := refusal(protocol.RequestThrottled, r.Text)
		e.RetryAfter = r.RetryAfter
		return e
	default:
		return refusal(protocol.ServiceUnavailable, r.Text)
	}
}
