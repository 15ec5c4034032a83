// Package sts serves GetCallerIdentity, the only AWS Security Token Service call that
// SQS clients such as Terraform make. It speaks the Query protocol.
package sts

import (
	"encoding/xml"
	"errors"
	"net/http"
	"strings"

	"queues/gateway"
	"queues/gateway/requestlog"
)

const (
	service = "sts"
	scope   = "/" + service + "/" // in the credential of a signature
	action  = "GetCallerIdentity"
)

// Owns reports whether a request is signed for this service.
func Owns(r *http.Request) bool {
	if len(r.Header["X-Amz-Target"]) > 0 {
		return false // fast path for SQS JSON calls
	}
	if strings.Contains(r.Header.Get("Authorization"), scope) {
		return true
	}
	if r.URL.RawQuery == "" {
		return false
	}
	credential, _ := gateway.Param([]byte(r.URL.RawQuery), "X-Amz-Credential")
	return strings.Contains(credential, scope)
}

// Door tells callers who they are. Any valid signer may ask, regardless of policies.
type Door struct{}

// identity is the answer.
type identity struct {
	XMLName   xml.Name `xml:"https://sts.amazonaws.com/doc/2011-06-15/ GetCallerIdentityResponse"`
	ARN       string   `xml:"GetCallerIdentityResult>Arn"`
	UserID    string   `xml:"GetCallerIdentityResult>UserId"`
	Account   string   `xml:"GetCallerIdentityResult>Account"`
	RequestID string   `xml:"ResponseMetadata>RequestId"`
}

// failure is an error response.
type failure struct {
	XMLName   xml.Name `xml:"https://sts.amazonaws.com/doc/2011-06-15/ ErrorResponse"`
	Type      string   `xml:"Error>Type"`
	Code      string   `xml:"Error>Code"`
	Message   string   `xml:"Error>Message"`
	RequestID string   `xml:"RequestId"`
}

// Serve answers GetCallerIdentity.
func (Door) Serve(x *gateway.Exchange) {
	form, refusal := x.Body()
	if refusal != nil {
		Door{}.Reject(x, refusal)
		return
	}
	asked, ok := gateway.Param([]byte(x.Request.URL.RawQuery), "Action")
	if !ok {
		asked, _ = gateway.Param(form, "Action")
	}
	if asked != action {
		fail(x, http.StatusBadRequest, "InvalidAction", "Could not find operation "+asked+" for version 2011-06-15: this server only has "+action+".")
		return
	}
	who := x.Caller
	switch {
	case !who.Signed:
		fail(x, http.StatusForbidden, "MissingAuthenticationToken", "Request is missing Authentication Token")
		return
	case !who.IsFor(service):
		x.Entry.Mistake = requestlog.WrongService
		fail(x, http.StatusForbidden, "SignatureDoesNotMatch", "Credential should be scoped to correct service: '"+service+"'. ")
		return
	}
	x.Entry.Action = action
	answer(x, http.StatusOK, identity{ARN: arnOf(&who), UserID: who.Principal, Account: who.Account, RequestID: x.ID})
}

// arnOf returns a caller's ARN. An unverified caller is the root user, or a user named
// by its id.
func arnOf(c *gateway.Caller) string {
	if id := c.Identity(); id != nil {
		return id.ARN
	}
	if c.Principal == c.Account {
		return "arn:aws:iam::" + c.Account + ":root"
	}
	return "arn:aws:iam::" + c.Account + ":user/" + c.Principal
}

// codes holds the error codes for refusals that clients distinguish.
var codes = map[gateway.Reason]string{
	gateway.ForeignPage: "AccessDenied", gateway.Busy: "Throttling",
	gateway.IncompleteSignature: "IncompleteSignature", gateway.WrongSignature: "SignatureDoesNotMatch",
	gateway.UnknownKey: "InvalidClientTokenId", gateway.ExpiredToken: "ExpiredToken", gateway.OutdatedSignature: "InvalidSecurity",
}

// Reject says why the front refused the request.
func (Door) Reject(x *gateway.Exchange, r *gateway.Rejection) {
	code := codes[r.Reason]
	switch {
	case code != "":
	case r.Status >= http.StatusInternalServerError:
		code = "ServiceUnavailable"
	default:
		code = "ValidationError"
	}
	if r.Detail != "" {
		x.Entry.Cause = errors.New(r.Detail)
	}
	fail(x, r.Status, code, r.Text)
}

func fail(x *gateway.Exchange, status int, code, message string) {
	x.Entry.Code, x.Entry.Text = code, message
	at := "Sender"
	if status >= http.StatusInternalServerError {
		at = "Receiver"
	}
	answer(x, status, failure{Type: at, Code: code, Message: message, RequestID: x.ID})
}

func answer(x *gateway.Exchange, status int, body any) {
	x.Entry.Protocol = "query"
	text, _ := xml.Marshal(body) // these types always marshal
	x.SetHeader("x-amzn-RequestId", x.ID)
	x.Write(gateway.Response{Status: status, ContentType: "text/xml", Body: text})
}
