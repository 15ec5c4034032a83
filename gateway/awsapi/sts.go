package awsapi

import (
	"errors"
	"net/http"

	"queues/engine/base/arn"
	"queues/gateway"
	"queues/gateway/openid"
	"queues/gateway/requestlog"
	"queues/protocol"
	"queues/protocol/sts"
)

// stsAPI serves the supported STS actions. As on AWS, GetCallerIdentity needs a valid signature but no
// permission.
type stsAPI struct {
	openID *openid.Service
}

var stsCodec = protocol.Codec{Service: sts.Service, Format: protocol.Query}

// Serve handles AssumeRoleWithWebIdentity and GetCallerIdentity.
func (a stsAPI) Serve(x *gateway.Exchange) {
	body, rejection := x.Body()
	if rejection != nil {
		a.Reject(x, rejection)
		return
	}
	if len(body) > largeBody { // decoding it would use memory outside the budget
		a.fail(x, sts.ValidationError.New("The request is too long."))
		return
	}

	call, err := stsCodec.Decode(&protocol.Request{Method: x.Request.Method, RawQuery: x.Request.URL.RawQuery, Body: body})
	if err != nil {
		if err.Kind == protocol.MissingAction {
			err = sts.Service.RejectAction("")
		}
		a.fail(x, err)
		return
	}

	switch {
	case call.Operation == sts.AssumeRoleWithWebIdentity:
		a.assumeRole(x, call.Input.(*sts.AssumeRoleWithWebIdentityInput))
	case !x.Caller.Signed:
		a.fail(x, protocol.MissingAuthenticationToken.New("Request is missing Authentication Token"))
	case !x.Caller.IsValidForService(sts.Service.Name):
		x.Entry.Mistake = requestlog.WrongService
		a.fail(x, protocol.InvalidSignature.New(wrongScope(sts.Service)))
	default:
		x.Entry.Action = string(call.Operation)
		a.write(x, stsCodec.EncodeOutput(call.Operation, callerIdentity(&x.Caller), x.ID))
	}
}

// callerIdentity returns the GetCallerIdentity result for a caller. An unverified caller is reported as a
// user named after its ID, or as the root user if it has no access key.
func callerIdentity(c *gateway.Caller) *sts.GetCallerIdentityOutput {
	out := &sts.GetCallerIdentityOutput{UserID: &c.Principal, Account: &c.Account}
	id := c.Identity()
	switch {
	case id != nil:
		out.ARN = &id.ARN
	case c.Principal == c.Account:
		out.ARN = new(arn.Root(c.Account).String())
	default:
		out.ARN = new(arn.User(c.Account, c.Principal).String())
	}
	return out
}

// Reject writes the gateway's rejection as an STS error, with the gateway's status.
func (a stsAPI) Reject(x *gateway.Exchange, r *gateway.Rejection) {
	if r.Detail != "" {
		x.Entry.Cause = errors.New(r.Detail)
	}
	a.fail(x, stsKindOf(r).WithStatus(r.Status).New(r.Text))
}

func stsKindOf(r *gateway.Rejection) *protocol.Kind {
	switch {
	case signatureKinds[r.Reason] != nil:
		return signatureKinds[r.Reason]
	case r.Reason == gateway.CrossSite:
		return protocol.AccessDenied
	case r.Reason == gateway.Busy:
		return sts.Throttling
	case r.Status >= http.StatusInternalServerError:
		return protocol.ServiceUnavailable
	default:
		return sts.ValidationError
	}
}

func (a stsAPI) fail(x *gateway.Exchange, err *protocol.Error) {
	x.Entry.Code = err.Kind.QueryCode
	x.Entry.Text = err.Message
	a.write(x, stsCodec.EncodeError(err, x.ID))
}

func (stsAPI) write(x *gateway.Exchange, resp protocol.Response) {
	x.Entry.Protocol = stsCodec.Name()
	x.SetHeader("x-amzn-RequestId", x.ID)
	x.Write(gateway.Response{Status: resp.Status, ContentType: resp.ContentType, Body: resp.Body})
}
