package adminclient

import (
	"cmp"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net/http"

	"queues/gateway/admin/apitypes"
)

// Error is an error response of the server. Code is empty for paths outside the API.
type Error struct {
	Code, Text string
	// Status is zero for the error of one entry in a batch.
	Status int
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

// isBusy reports whether the server did nothing because it has too much to do. A full queue
// and a second purge have the status 429 too, but last longer than a command should wait.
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
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return errors.Is(err, errNoResponse) && !untrusted || isBusy(err) || StatusOf(err) > http.StatusInternalServerError
}

// errNoResponse marks a request that may or may not have arrived.
var errNoResponse = errors.New("no server responds")

// errorOf reads an error response. The API sends a code and a message. The port's other
// paths, such as /backup, send only a reason.
func (c *Client) errorOf(resp *http.Response) *Error {
	var body struct {
		apitypes.ErrorBody
		Reason string
	}
	err := json.NewDecoder(io.LimitReader(resp.Body, maxResponseBytes)).Decode(&body)
	e := &Error{Code: body.Error.Code, Text: cmp.Or(body.Error.Message, body.Reason), Status: resp.StatusCode}
	if err != nil || e.Text == "" {
		e.Code = resp.Status
		e.Text = "The server at " + c.address + " is not an admin port of this version."
	}
	return e
}
