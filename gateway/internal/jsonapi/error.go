package jsonapi

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"queues/compat"
)

// ErrorBody is the body of every response with an error status.
type ErrorBody struct {
	Error Error `json:"error"`
}

// Error describes the failure of a request, or of one entry of a batch.
type Error struct {
	// Code is for programs, such as "queue_not_found". Message is for people, and may change.
	Code    string `json:"code"`
	Message string `json:"message"`
	// RequestID identifies the request in the server's log. It is empty for a batch entry.
	RequestID string  `json:"requestId,omitempty"`
	Details   Details `json:"details,omitzero"`

	// Status is the HTTP status.
	Status int `json:"-"`
	// RetryAfter is how long the caller should wait; zero if unknown.
	RetryAfter time.Duration `json:"-"`
	// Cause is logged but not sent to the client. It may be nil.
	Cause error `json:"-"`
}

// Details holds machine-readable information about an error.
type Details struct {
	// Index is the zero-based position of the entry that caused a whole batch to fail.
	Index *int `json:"index,omitempty"`
	// MaxSeconds is the longest visibility timeout that the message can still be given.
	MaxSeconds *int `json:"maxSeconds,omitempty"`
	// Sources are the IDs of the queues that use this queue as their dead-letter queue.
	Sources []string `json:"sources,omitempty"`
	// Field is the field of an edit that somebody else has changed, in the admin API.
	Field string `json:"field,omitempty"`
	// Conflicts are all such fields, with their new values.
	Conflicts any `json:"conflicts,omitempty"`
	// Effects are the effects of an action of the admin API that has a warning which was not accepted.
	Effects any `json:"effects,omitempty"`
	// Loaded is what a load of saved messages has done before it failed, in the admin API.
	Loaded any `json:"loaded,omitempty"`
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// Errorf returns an error with a formatted message.
func Errorf(status int, code, format string, args ...any) *Error {
	return &Error{Status: status, Code: code, Message: fmt.Sprintf(format, args...)}
}

// Invalid returns an invalid_request error with status 400 and a formatted message.
func Invalid(format string, args ...any) *Error {
	return Errorf(http.StatusBadRequest, "invalid_request", format, args...)
}

// defaultCodes maps HTTP statuses to their default error codes.
var defaultCodes = map[int]string{
	http.StatusUnauthorized:        "unauthenticated",
	http.StatusForbidden:           "access_denied",
	http.StatusNotFound:            "not_found",
	http.StatusMethodNotAllowed:    "method_not_allowed",
	http.StatusTooManyRequests:     "throttled",
	http.StatusInternalServerError: "internal",
	http.StatusNotImplemented:      "not_implemented",
	http.StatusServiceUnavailable:  "unavailable",
}

// StatusError returns an error with the default code for an HTTP status. A status without a default code
// becomes 400.
func StatusError(status int, text string) *Error {
	code, known := defaultCodes[status]
	if !known {
		return Invalid("%s", Sentence(text))
	}
	return &Error{Status: status, Code: code, Message: Sentence(text)}
}

// Sentence capitalizes text and ends it with a period.
func Sentence(text string) string {
	if text != "" && 'a' <= text[0] && text[0] <= 'z' {
		text = strings.ToUpper(text[:1]) + text[1:]
	}
	return strings.TrimSuffix(text, ".") + "."
}

// AtIndex converts err to an [*Error] whose details name batch entry i as the cause.
func AtIndex(i int, err error) error {
	e := Translate(err)
	e.Details.Index = &i
	return e
}

// CheckRange returns an invalid_request error about field if *n is outside the allowed range. A nil n is
// valid.
func CheckRange(field string, n *int, allowed compat.Range) error {
	if n == nil || (allowed.Min <= int64(*n) && int64(*n) <= allowed.Max) {
		return nil
	}
	return Invalid("%s must be from %d to %d.", field, allowed.Min, allowed.Max)
}
