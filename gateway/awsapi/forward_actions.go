package awsapi

import (
	"bufio"
	"io"
	"net/http"
	"slices"
	"strings"

	"queues/gateway"
)

// This server and the bundled emulator share STS and SNS, so a call's action decides which of them serves it.

// asksForAccount reports whether a request is a GetCallerIdentity call without an assumed role.
// We handle that call ourselves, because many SQS and SNS clients need nothing else from the emulator.
func asksForAccount(r *http.Request) bool {
	const maxBodyBytes = 256
	if r.Header["X-Amz-Security-Token"] != nil {
		return false
	}

	action, _ := gateway.Param(peekBody(r, maxBodyBytes), "Action")
	return action == "GetCallerIdentity"
}

// mobilePushActions are the actions for platform applications and their endpoints that the bundled emulator implements.
var mobilePushActions = []string{
	"CreatePlatformApplication", "CreatePlatformEndpoint", "DeleteEndpoint", "DeletePlatformApplication", "GetEndpointAttributes",
	"GetPlatformApplicationAttributes", "ListPlatformApplications", "SetEndpointAttributes", "SetPlatformApplicationAttributes",
}

// isForPhone reports whether a request is an SNS call for SMS or mobile push that involves no topic.
func isForPhone(r *http.Request) bool {
	const maxBodyBytes = 64 << 10 // a push notification has a few KiB
	if signedService(r) != "sns" {
		return false
	}

	form := peekBody(r, maxBodyBytes)
	if action, _ := gateway.Param(form, "Action"); action != "Publish" {
		return slices.Contains(mobilePushActions, action)
	}

	topic, _ := gateway.Param(form, "TopicArn")
	target, _ := gateway.Param(form, "TargetArn")
	number, _ := gateway.Param(form, "PhoneNumber")
	isSMS := number != "" && target == ""
	isPush := strings.Contains(target, "/") // a topic's name has no slash
	return topic == "" && (isSMS || isPush)
}

// peekBody returns the body of r without consuming it, or nil if its length is unknown or above maxBytes.
func peekBody(r *http.Request, maxBytes int64) []byte {
	if r.ContentLength <= 0 || r.ContentLength > maxBytes {
		return nil
	}

	buffered := bufio.NewReaderSize(r.Body, int(r.ContentLength))
	r.Body = io.NopCloser(buffered)
	// If the body is incomplete, the handler that reads it next reports the error.
	body, _ := buffered.Peek(int(r.ContentLength))
	return body
}
