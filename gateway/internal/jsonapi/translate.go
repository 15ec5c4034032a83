package jsonapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/auth"
	"queues/gateway"
)

// translations has a row for each of the engine's codes that a caller can act on. A row
// without a text uses the engine's.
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

	// The Queues API checks for these before the engine does, or has no call that meets them.
	engine.DelayNotTaken:      {400, "unsupported_for_queue_type", ""},
	engine.MessageTooLong:     {413, "message_too_large", ""},
	engine.BodyGone:           {404, "message_gone", "The message is not in this queue: it was deleted, moved, expired or purged."},
	engine.MessageInFlight:    {409, "in_flight", ""},
	engine.MessageNotInFlight: {409, "not_in_flight", ""},
	engine.RecordChanged:      {409, "changed_meanwhile", ""},
}

// Translate converts any error. It returns an [*Error] as it is, and "internal" for an
// error that the caller cannot act on.
func Translate(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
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
	e := &Error{Status: t.status, Code: t.code, Message: t.text, RetryAfter: domain.RetryAfter, Cause: err}
	if t.text == "" && domain.Text != "" {
		e.Message = Sentence(domain.Text)
	}
	if d, ok := errors.AsType[*auth.DeniedError](err); ok {
		e.Message = fmt.Sprintf("%s lacks the permission %s: %s.", d.Who.ARN, d.Permission, d.Reason)
	}
	if domain.Code == engine.InvalidSubscription || domain.Code == engine.InvalidLimit {
		e.Message = strings.TrimSuffix(domain.Text, ".") + "." // it may begin with the name of a field
	}
	if domain.Code == engine.VisibilityLimit {
		e.Details.MaxSeconds = new(int(domain.MaxTimeout / time.Second))
	}
	return e
}

// Rejected converts the server's rejection of a request.
func Rejected(r *gateway.Rejection) *Error {
	as := func(status int, code string) *Error {
		return &Error{Status: status, Code: code, Message: r.Text, RetryAfter: r.RetryAfter}
	}
	switch r.Reason {
	case gateway.Internal:
		return as(r.Status, "internal")
	case gateway.Stopping, gateway.SlowBody, gateway.Unavailable:
		return as(r.Status, "unavailable")
	case gateway.TooManyConnections, gateway.NoMemory, gateway.Busy:
		if r.RetryAfter > 0 { // only rate limits set it
			return as(r.Status, "throttled")
		}
		return as(http.StatusServiceUnavailable, "overloaded")
	case gateway.TooLarge:
		return as(r.Status, "batch_too_large")
	case gateway.CrossSite, gateway.TLSRequired:
		return as(r.Status, "access_denied")
	case gateway.BrokenBody, gateway.LongURL, gateway.BadHost:
		return as(http.StatusBadRequest, "invalid_request")
	}
	e := as(http.StatusUnauthorized, "unauthenticated")
	if r.Status != e.Status {
		// The text about a signature repeats the header, which may be a token.
		e.Message = `The Authorization header must be "Bearer TOKEN".`
	}
	return e
}
