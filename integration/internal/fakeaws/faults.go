package fakeaws

import (
	"fmt"
	"net/http"
	"slices"
)

// Fault is a way for a call to fail.
type Fault struct {
	status  int
	sqsCode string
	snsCode string
}

// The faults that an [Interceptor] can return. Each has the error code of the service that was called.
var (
	AccessDenied  = &Fault{status: http.StatusForbidden, sqsCode: "AccessDenied", snsCode: "AuthorizationError"}
	Throttle      = &Fault{status: http.StatusBadRequest, sqsCode: "RequestThrottled", snsCode: "Throttling"}
	InternalError = &Fault{status: http.StatusInternalServerError, sqsCode: "InternalFailure", snsCode: "InternalError"}
	// Disconnect closes the connection without a response.
	Disconnect = &Fault{}

	expiredToken = &Fault{status: http.StatusForbidden, sqsCode: "ExpiredToken", snsCode: "ExpiredToken"}
	invalidToken = &Fault{status: http.StatusForbidden, sqsCode: "InvalidClientTokenId", snsCode: "InvalidClientTokenId"}
)

func (f *Fault) responseTo(c *call) response {
	const message = "The fake has failed this call."
	if c.isJSON {
		header := http.Header{"Content-Type": {jsonType}}
		return response{
			status: f.status,
			header: header,
			body:   encode(object{"__type": "com.amazonaws.sqs#" + f.sqsCode, "message": message}),
		}
	}
	body := fmt.Appendf(nil, "<ErrorResponse><Error><Code>%s</Code><Message>%s</Message></Error></ErrorResponse>", f.snsCode, message)
	return response{status: f.status, header: http.Header{"Content-Type": {"text/xml"}}, body: body}
}

// Call is a request of the server under test.
type Call struct {
	// Service is "sqs", "sns" or "sts". Action is the API's name, such as "DeleteMessageBatch".
	Service string
	Action  string
	Header  http.Header
	// Body is JSON for SQS, and a form for the other services.
	Body []byte
	// IsDone is false before the call takes effect. Afterwards it is true, and Response has the response's body.
	IsDone   bool
	Response []byte
}

// Interceptor sees each call of the server under test twice: before and after the call takes effect.
// It returns nil to let the call continue. It may block, and runs on many goroutines at once.
type Interceptor func(Call) *Fault

// Intercept replaces the interceptor. Nil removes it.
func (a *AWS) Intercept(i Interceptor) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.interceptor = i
}

// FailWith returns an interceptor that fails the given actions, or all if none is given, before they take effect.
func FailWith(fault *Fault, actions ...string) Interceptor {
	return func(c Call) *Fault {
		matches := len(actions) == 0 || slices.Contains(actions, c.Action)
		if matches && !c.IsDone {
			return fault
		}
		return nil
	}
}

// faultOf returns the interceptor's fault, a random fault, or nil.
func (a *AWS) faultOf(c *call) *Fault {
	a.mu.Lock()
	intercept := a.interceptor
	a.mu.Unlock()
	if intercept != nil && c.key == serverKey {
		if fault := intercept(c.Call); fault != nil {
			return fault
		}
	}

	switch {
	case !c.IsDone && happens(c.ThrottleRate):
		return Throttle
	case c.IsDone && happens(c.InternalErrorRate):
		return InternalError
	case c.IsDone && happens(c.DisconnectRate):
		return Disconnect
	}
	return nil
}
