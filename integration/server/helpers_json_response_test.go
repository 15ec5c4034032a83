package server_test

import (
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"queues/engine/base/jsontest"
)

// Outcomes that many tests expect.
const (
	noError        = "ok"
	invalidRequest = "400 invalid_request"
	accessDenied   = "403 access_denied"
	queueNotFound  = "404 queue_not_found"
	staleHandle    = "409 receipt_handle_stale"
)

// jsonResponse is a response of either API, or a value within that response.
// Its methods take paths such as "messages.0.body", which [jsontest] describes.
type jsonResponse struct {
	// call is the route or action, for failure messages.
	call    string
	fromSQS bool
	status  int
	header  http.Header
	body    []byte
	// outcome is noError, an SQS error code, or the status and code of a Queues API error.
	outcome string
}

func (r jsonResponse) wantOK(t *testing.T) {
	t.Helper()
	r.wantError(t, noError)
}

func (r jsonResponse) wantError(t *testing.T, want string) {
	t.Helper()
	if r.outcome != want {
		t.Fatalf("%s returned %q, want %q: %.300s", r.call, r.outcome, want, r.body)
	}
}

// wantOutcomeByAPI checks an outcome that differs between the APIs.
func (r jsonResponse) wantOutcomeByAPI(t *testing.T, native, sqs string) {
	t.Helper()
	if r.fromSQS {
		r.wantError(t, sqs)
	} else {
		r.wantError(t, native)
	}
}

func (r jsonResponse) wantStatus(t *testing.T, want int) {
	t.Helper()
	if r.status != want {
		t.Errorf("%s returned status %d, want %d: %.300s", r.call, r.status, want, r.body)
	}
}

func (r jsonResponse) wantRetryAfter(t *testing.T, least, most int) {
	t.Helper()
	seconds, err := strconv.Atoi(r.header.Get("Retry-After"))
	if err != nil {
		t.Fatalf("%s: reading Retry-After: %v", r.call, err)
	}
	if seconds < least || seconds > most {
		t.Errorf("%s: Retry-After is %d, want %d to %d", r.call, seconds, least, most)
	}
}

// wantFields checks pairs of a path and its expected value.
func (r jsonResponse) wantFields(t *testing.T, pairs ...any) {
	t.Helper()
	if err := jsontest.Check(r.body, pairs...); err != nil {
		t.Errorf("%s: %v\nin %.1000s", r.call, err, r.body)
	}
}

func (r jsonResponse) wantMatch(t *testing.T, path, pattern string) {
	t.Helper()
	if got := r.text(t, path); !regexp.MustCompile(pattern).MatchString(got) {
		t.Errorf("%s: %s is %q, want a match of %s", r.call, path, got, pattern)
	}
}

// text returns the string at path, which must not be empty.
func (r jsonResponse) text(t *testing.T, path string) string {
	t.Helper()
	s, _ := jsontest.At(t, r.body, path).(string)
	if s == "" {
		t.Fatalf("%s: got %.1000s, want a string at %s", r.call, r.body, path)
	}
	return s
}

// member returns the name that the responding API has for a member of the Queues API.
func (r jsonResponse) member(name string) string {
	if r.fromSQS {
		return sqsName(name)
	}
	return name
}

// messages returns each element of the response's list of messages.
func (r jsonResponse) messages(t *testing.T) []jsonResponse {
	t.Helper()
	elements, _ := jsontest.At(t, r.body, r.member("messages")).([]any)

	var messages []jsonResponse
	for _, element := range elements {
		m := r
		m.body = encodeJSON(t, element)
		messages = append(messages, m)
	}
	return messages
}

// wantBodies checks that a receive returned these bodies in order.
func (r jsonResponse) wantBodies(t *testing.T, want ...string) {
	t.Helper()
	r.wantOK(t)

	var got []string
	for _, m := range r.messages(t) {
		got = append(got, m.text(t, m.member("body")))
	}
	if !slices.Equal(got, want) {
		t.Fatalf("%s: got the messages %q, want %q", r.call, got, want)
	}
}

// wantEmpty checks that a receive succeeded without messages.
func (r jsonResponse) wantEmpty(t *testing.T) {
	t.Helper()
	r.wantBodies(t)
}
