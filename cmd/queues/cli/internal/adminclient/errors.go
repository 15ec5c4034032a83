package adminclient

import (
	"cmp"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"queues/engine/base/system"
	"queues/gateway/admin/apitypes"
)

// Error is an error response of the server. Code is empty for a failed health check.
type Error struct {
	Code   string
	Text   string
	Status int
	// index is the entry that caused a batch to be rejected, or nil.
	index *int
	// effects are the effects of an action that was refused because of a warning.
	effects []apitypes.Effect
	// loaded is what a failed load has done, or nil.
	loaded *apitypes.Loaded
	// isForeign is true if the response did not come from an admin port.
	isForeign bool
}

// Error returns the text and the code.
func (e *Error) Error() string {
	if e.Code == "" {
		return e.Text
	}
	return e.Text + " (" + e.Code + ")"
}

// StatusOf returns the HTTP status of an error, or zero if there is none.
func StatusOf(err error) int {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Status
	}
	return 0
}

// CodeOf returns the API's code of an error, or empty if there is none.
func CodeOf(err error) string {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}
	return ""
}

// IndexOf returns the zero-based index of the entry that caused the server to reject a batch.
func IndexOf(err error) (index int, ok bool) {
	if e, ok := errors.AsType[*Error](err); ok && e.index != nil && *e.index >= 0 {
		return *e.index, true
	}
	return 0, false
}

// EffectsOf returns the effects of an action that the server refused because a warning was not accepted.
func EffectsOf(err error) []apitypes.Effect {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.effects
	}
	return nil
}

// isBusy reports whether the server rejected a request because of overload or throttling. A full queue and
// a repeated purge also have status 429, but last too long to wait for.
func isBusy(err error) bool {
	switch CodeOf(err) {
	case "overloaded":
		return true
	case "storage_limit", "purge_too_soon":
		return false
	}
	return StatusOf(err) == http.StatusTooManyRequests
}

// IsTemporary reports whether a retry may succeed.
func IsTemporary(err error) bool {
	return isUnanswered(err) || isBusy(err) || StatusOf(err) > http.StatusInternalServerError
}

// IsForeignNotFound reports whether err is a response with status 404 from a program other than Queues.
func IsForeignNotFound(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.isForeign && e.Status == http.StatusNotFound
}

// noResponseError is the error of a request that may or may not have arrived.
type noResponseError struct{ error }

func (e noResponseError) Unwrap() error { return e.error }

func isUnanswered(err error) bool {
	_, ok := errors.AsType[noResponseError](err)
	return ok
}

// connectionError adds an explanation to a transport error. The result is a noResponseError unless a retry
// would fail too, as after a failed TLS handshake.
func (c *Client) connectionError(err error) error {
	if input, ok := errors.AsType[inputError](err); ok {
		return fmt.Errorf("the body cannot be read: %w", input.error)
	}
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		return fmt.Errorf("cannot verify the certificate of the server at %s: %w", c.address, err)
	}
	if _, plain := errors.AsType[tls.RecordHeaderError](err); plain {
		return fmt.Errorf("the server at %s does not use TLS; remove https:// from the address", c.address)
	}
	if e, ok := errors.AsType[net.Error](err); ok && e.Timeout() {
		// %.0w wraps a cause without printing it, because the text explains that cause.
		return noResponseError{fmt.Errorf("timed out waiting for the server at %s; check its load and the network, and try again%.0w", c.address, err)}
	}

	text := fmt.Sprintf(`cannot reach the server at %s; start it with "queues dev" or "queues serve", or select another server with --server`, c.address)

	// Docker accepts and closes the connections to a container's port while nothing listens there.
	if errors.Is(err, system.ErrConnectionRefused) || errors.Is(err, system.ErrConnectionReset) || errors.Is(err, io.EOF) {
		return noResponseError{fmt.Errorf("%s%.0w", text, err)}
	}
	return noResponseError{fmt.Errorf("%s: %w", text, err)}
}

// incompleteResponse explains an error while reading a response's body.
func (c *Client) incompleteResponse(err error) error {
	return noResponseError{fmt.Errorf("the response of the server at %s is incomplete: %w", c.address, err)}
}

const textOtherVersion = "The server runs another version of Queues, which does not support this command. Use the queues binary of the server's version."

// errorOf converts the response to a failed admin API call or health check to an [*Error]. If the body has
// an unknown format, the error names the likely sender.
func (c *Client) errorOf(resp *http.Response) *Error {
	var body struct {
		apitypes.ErrorBody
		Reason string
	}
	var effects []apitypes.Effect
	body.Error.Details.Effects = &effects
	var loaded *apitypes.Loaded
	body.Error.Details.Loaded = &loaded
	err := json.NewDecoder(io.LimitReader(resp.Body, maxResponseBytes)).Decode(&body)

	e := &Error{
		Code:    body.Error.Code,
		Text:    cmp.Or(body.Error.Message, body.Reason),
		Status:  resp.StatusCode,
		index:   body.Error.Details.Index,
		effects: effects,
		loaded:  loaded,
	}
	if strings.HasPrefix(e.Text, "There is no such path.") { // the code is also used for other things that are missing
		e.Text = textOtherVersion
	}
	if err == nil && e.Text != "" {
		return e
	}

	e.isForeign = true
	e.Code = resp.Status
	e.Text = c.explainForeign(resp)
	return e
}

// explainForeign explains an error response that did not come from an admin port.
func (c *Client) explainForeign(resp *http.Response) string {
	contentType := resp.Header.Get("Content-Type")
	if contentType == "text/xml" || strings.HasPrefix(contentType, "application/x-amz-json") {
		return c.address + " is the SQS endpoint, not an admin port. Set --server to the console's address, which is 127.0.0.1:9325 by default."
	}

	switch resp.StatusCode {
	case http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return "The proxy at " + c.address + " got no response from the server. Check that the server is running, and check the proxy's target and timeout."
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusRequestEntityTooLarge, http.StatusTooManyRequests:
		return "A proxy or another program at " + c.address + " refused the request. Check its limits and access rules, and that --server is the console's address."
	}
	return "The server at " + c.address + " is not an admin port of this version of Queues. Set --server to the console's address."
}
