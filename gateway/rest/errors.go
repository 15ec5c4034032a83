package rest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/auth"
	"queues/gateway"
)

// apiError is an error in the API's format.
type apiError struct {
	Code      string  `json:"code"`
	Message   string  `json:"message"`
	RequestID string  `json:"requestId,omitempty"`
	Details   details `json:"details,omitzero"`

	status     int
	retryAfter time.Duration
	// cause is for the log alone.
	cause error
}

// details are what a program needs to act on an error.
type details struct {
	Index      *int     `json:"index,omitempty"`
	MaxSeconds *int     `json:"maxSeconds,omitempty"`
	Sources    []string `json:"sources,omitempty"`
}

func (e *apiError) Error() string { return e.Message }

func errorf(status int, code, format string, args ...any) *apiError {
	return &apiError{status: status, Code: code, Message: fmt.Sprintf(format, args...)}
}

func invalid(format string, args ...any) *apiError {
	return errorf(http.StatusBadRequest, "invalid_request", format, args...)
}

// atIndex blames one entry for the failure of a whole request.
func atIndex(i int, err error) *apiError {
	e := translate(err)
	e.Details.Index = &i
	return e
}

// translations has a row for each code that a caller can act on. A row without a text uses
// the engine's.
var translations = map[engine.Code]struct {
	status     int
	code, text string
}{
	engine.Internal:             {500, "internal", "The server has failed. Its log has the cause under this request id."},
	engine.QueueNotFound:        {404, "queue_not_found", "The queue was deleted."},
	engine.QueueDeletedRecently: {409, "queue_deleted_recently", "A queue of this name was deleted less than 60 seconds ago."},
	engine.TooManyQueues:        {409, "queue_limit_exceeded", ""},
	engine.PurgeInProgress:      {429, "purge_too_soon", "The queue was purged less than 60 seconds ago."},
	engine.UnknownReceipt:       {400, "receipt_handle_invalid", "This server did not issue the receipt handle."},
	engine.InvalidReceipt:       {400, "receipt_handle_invalid", "The receipt handle belongs to another queue."},
	engine.MessageGone:          {409, "receipt_handle_stale", "The message was acknowledged, dead-lettered, purged or deleted, or it has expired."},
	engine.StaleReceipt:         {409, "receipt_handle_stale", "The message was received again and has a new receipt handle."},
	engine.VisibilityLimit:      {400, "visibility_limit_exceeded", "A message can be hidden for 12 hours after its receive, and no longer."},
	engine.InFlightLimit:        {429, "in_flight_limit", ""},
	engine.AccessDenied:         {403, "access_denied", ""},
	engine.NoGroup:              {400, "missing_group_id", "A message of a FIFO queue needs a groupId."},
	engine.InvalidGroup:         {400, "invalid_request", "groupId must be 1 to 128 printable ASCII characters without spaces."},
	engine.NoDedup:              {400, "missing_dedup_id", "Give the message a dedupId, or set contentBasedDedup on the queue."},
	engine.InvalidDedup:         {400, "invalid_request", "dedupId must be 1 to 128 printable ASCII characters without spaces."},
	engine.DedupNotTaken:        {400, "unsupported_for_queue_type", "Only FIFO queues take a dedupId."},
	engine.QueueFull:            {429, "storage_limit", ""},
	engine.AccountFull:          {429, "storage_limit", ""},
	engine.NoTarget:             {400, "invalid_redrive", "The dead-letter queue does not exist."},
	engine.TargetOfOtherKind:    {400, "invalid_redrive", "The dead-letter queue must be of the same type."},
	engine.TargetRefuses:        {400, "invalid_redrive", "The RedriveAllowPolicy of the dead-letter queue does not allow this queue."},
	engine.MoveInProgress:       {409, "redrive_in_progress", "A redrive of this queue is running. Wait for it, or cancel it."},
	engine.MoveNotFound:         {404, "redrive_not_found", "None of the queue's last 10 redrives has this id."},
	engine.MoveEnded:            {409, "redrive_ended", "The redrive is no longer running."},
	engine.SubscriptionNotFound: {404, "subscription_not_found", ""},
	engine.SubscriptionExists:   {409, "subscription_exists", ""},
	engine.InvalidSubscription:  {400, "invalid_request", ""},
	engine.SettingNotTaken:      {400, "unsupported_for_queue_type", ""},
	engine.InvalidLimit:         {400, "invalid_request", ""},
	engine.InvalidEndpoint:      {400, "invalid_endpoint", ""},
	engine.KeyDisabled:          {403, "encryption_key_unavailable", ""},
	engine.KeyNotFound:          {403, "encryption_key_unavailable", ""},
	engine.KeyInvalid:           {403, "encryption_key_unavailable", ""},
	engine.KeyDenied:            {403, "encryption_key_unavailable", ""},
	engine.Throttled:            {429, "throttled", ""},
	engine.Overloaded:           {503, "overloaded", "Too much work is waiting. Nothing was done; try again."},
	engine.Unavailable:          {503, "unavailable", "The server cannot do this at the moment. Try again."},
	engine.OutcomeUnknown:       {503, "unavailable", "The server cannot tell whether this was done. A retry of a send may make a duplicate."},
	engine.Closed:               {503, "unavailable", "The server is shutting down."},
}

// translate converts any error to an apiError.
func translate(err error) *apiError {
	if e, ok := errors.AsType[*apiError](err); ok {
		return e
	}
	domain, ok := errors.AsType[*engine.Error](err)
	if !ok {
		domain = &engine.Error{}
		if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
			domain.Code = engine.Unavailable
		}
	}
	t, ok := translations[domain.Code]
	if !ok {
		t = translations[engine.Internal]
	}
	e := &apiError{status: t.status, Code: t.code, Message: t.text, retryAfter: domain.RetryAfter, cause: err}
	if text := domain.Text; t.text == "" && text != "" {
		e.Message = strings.ToUpper(text[:1]) + strings.TrimSuffix(text[1:], ".") + "."
	}
	if d, ok := errors.AsType[*auth.DeniedError](err); ok {
		e.Message = fmt.Sprintf("%s lacks the permission %s: %s.", d.Who.ARN, d.Permission, d.Reason)
	}
	if domain.Code == engine.InvalidSubscription {
		e.Message = domain.Text + "." // it begins with the name of a field
	}
	if domain.Code == engine.VisibilityLimit {
		e.Details.MaxSeconds = new(seconds(domain.MaxTimeout))
	}
	return e
}

// refused converts a refusal by the front to an apiError.
func refused(r *gateway.Rejection) *apiError {
	e := &apiError{status: r.Status, Message: r.Text, retryAfter: r.RetryAfter}
	switch r.Reason {
	case gateway.Internal:
		e.Code = "internal"
	case gateway.Stopping, gateway.SlowBody, gateway.Unavailable:
		e.Code = "unavailable"
	case gateway.TooManyConnections, gateway.NoMemory, gateway.Busy:
		if e.Code = "throttled"; r.RetryAfter == 0 { // only rate limits set RetryAfter
			e.status, e.Code = http.StatusServiceUnavailable, "overloaded"
		}
	case gateway.TooLarge:
		e.Code = "batch_too_large"
	case gateway.CrossSite, gateway.TLSRequired:
		e.Code = "access_denied"
	case gateway.BrokenBody, gateway.LongURL, gateway.BadHost:
		e.status, e.Code = http.StatusBadRequest, "invalid_request"
	default:
		if e.status, e.Code = http.StatusUnauthorized, "unauthenticated"; r.Status != e.status {
			// The text about a signature repeats the header, which may be a token.
			e.Message = `The Authorization header must be "Bearer TOKEN".`
		}
	}
	return e
}

// failure returns the answer for an error, and keeps the error for the log.
func failure(x *gateway.Exchange, err error) gateway.Response {
	e := *translate(err)
	e.RequestID = x.ID
	x.Entry.Code, x.Entry.Text, x.Entry.Cause = e.Code, e.Message, e.cause
	if e.retryAfter > 0 || e.Code == "overloaded" {
		x.RetryAfter(gateway.Busy, e.retryAfter)
	}
	if e.status == http.StatusUnauthorized {
		x.SetHeader("Www-Authenticate", "Bearer")
	}
	body, _ := json.Marshal(map[string]apiError{"error": e}) // texts and numbers cannot fail
	return jsonAnswer(e.status, body)
}
