package awsapi

import (
	"net/http"
	"strings"

	"queues/gateway"
)

// Owns reports whether a request is a call of the SQS API, in either protocol and on
// whatever path. It is if it is signed for SQS, has an X-Amz-Target, or names an Action
// in its query or in a form. Owns may read the body to find out. A form that cannot be
// read counts as an SQS call.
func Owns(x *gateway.Exchange) bool {
	r := x.Request
	const scope = "/sqs/" // in the credential of a signature
	if r.Header.Get("X-Amz-Target") != "" || strings.Contains(r.Header.Get("Authorization"), scope) {
		return true
	}
	query := []byte(r.URL.RawQuery)
	if credential, _ := gateway.Param(query, "X-Amz-Credential"); strings.Contains(credential, scope) || namesAction(query) {
		return true
	}
	media, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";")
	if r.Method != http.MethodPost || !strings.EqualFold(strings.TrimSpace(media), "application/x-www-form-urlencoded") {
		return false
	}
	form, refusal := x.Peek()
	return refusal != nil || namesAction(form)
}

// namesAction reports whether form-encoded text has an Action.
func namesAction(encoded []byte) bool {
	_, ok := gateway.Param(encoded, "Action")
	return ok
}
