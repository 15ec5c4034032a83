package jsonapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/auth"
	"queues/gateway"
	"queues/protocol"
)

// translations maps the engine's error codes to API errors. If text is empty, the engine's text is used.
var translations = map[engine.Code]struct {
	status int
	code   string
	text   string
}{
	engine.Internal: {
		status: 500,
		code:   "internal",
		text:   "An internal error occurred. Search the server's log for this request ID to find the cause.",
	},
	engine.QueueNotFound: {status: 404, code: "queue_not_found", text: "The queue was deleted."},
	engine.QueueDeletedRecently: {
		status: 409,
		code:   "queue_deleted_recently",
		text:   "A queue of this name was deleted less than 60 seconds ago.",
	},
	engine.MemoryLimit:     {status: 409, code: "queue_limit_exceeded", text: ""},
	engine.TooManyQueues:   {status: 409, code: "queue_limit_exceeded", text: ""},
	engine.PurgeInProgress: {status: 429, code: "purge_too_soon", text: "The queue was purged less than 60 seconds ago."},
	engine.UnknownReceipt:  {status: 400, code: "receipt_handle_invalid", text: "This server did not issue the receipt handle."},
	engine.InvalidReceipt:  {status: 400, code: "receipt_handle_invalid", text: "The receipt handle belongs to another queue."},
	engine.MessageGone: {
		status: 409,
		code:   "receipt_handle_stale",
		text:   "The message was acknowledged, dead-lettered, purged or deleted, or it has expired.",
	},
	engine.StaleReceipt: {
		status: 409,
		code:   "receipt_handle_stale",
		text:   "The message was received again and has a new receipt handle.",
	},
	engine.VisibilityLimit: {
		status: 400,
		code:   "visibility_limit_exceeded",
		text:   "A message can be in flight for 12 hours after its receive, and no longer.",
	},
	engine.InFlightLimit: {status: 429, code: "in_flight_limit", text: ""},
	engine.AccessDenied:  {status: 403, code: "access_denied", text: ""},
	engine.NoGroup:       {status: 400, code: "missing_group_id", text: "A message of a FIFO queue needs a groupId."},
	engine.InvalidGroup: {
		status: 400,
		code:   "invalid_request",
		text:   "groupId must be 1 to 128 printable ASCII characters without spaces.",
	},
	engine.NoDedup: {
		status: 400,
		code:   "missing_dedup_id",
		text:   "Give the message a dedupId, or set contentBasedDedup on the queue.",
	},
	engine.InvalidDedup: {
		status: 400,
		code:   "invalid_request",
		text:   "dedupId must be 1 to 128 printable ASCII characters without spaces.",
	},
	engine.DedupNotAllowed:    {status: 400, code: "unsupported_for_queue_type", text: "Only FIFO queues take a dedupId."},
	engine.QueueFull:          {status: 429, code: "storage_limit", text: ""},
	engine.AccountFull:        {status: 429, code: "storage_limit", text: ""},
	engine.NoTarget:           {status: 400, code: "invalid_redrive", text: "The dead-letter queue does not exist."},
	engine.TargetKindMismatch: {status: 400, code: "invalid_redrive", text: "The dead-letter queue must be of the same type."},
	engine.TargetDeniesSource: {
		status: 400,
		code:   "invalid_redrive",
		text:   "The RedriveAllowPolicy of the dead-letter queue does not allow this queue.",
	},
	engine.MoveInProgress: {
		status: 409,
		code:   "redrive_in_progress",
		text:   "A redrive of this queue is running. Wait for it, or cancel it.",
	},
	engine.MoveNotFound:         {status: 404, code: "redrive_not_found", text: "None of the queue's last 10 redrives has this id."},
	engine.MoveEnded:            {status: 409, code: "redrive_ended", text: "The redrive is no longer running."},
	engine.SubscriptionNotFound: {status: 404, code: "subscription_not_found", text: ""},
	engine.SubscriptionExists:   {status: 409, code: "subscription_exists", text: ""},
	engine.InvalidSubscription:  {status: 400, code: "invalid_request", text: ""},
	engine.SettingNotAllowed:    {status: 400, code: "unsupported_for_queue_type", text: ""},
	engine.InvalidLimit:         {status: 400, code: "invalid_request", text: ""},
	engine.StrictViolation:      {status: 400, code: "invalid_request", text: ""},
	engine.RegionNotAllowed:     {status: 400, code: "invalid_request", text: ""},
	engine.InvalidEndpoint:      {status: 400, code: "invalid_endpoint", text: ""},
	engine.KeyDisabled:          {status: 403, code: "encryption_key_unavailable", text: ""},
	engine.KeyNotFound:          {status: 403, code: "encryption_key_unavailable", text: ""},
	engine.KeyInvalid:           {status: 403, code: "encryption_key_unavailable", text: ""},
	engine.KeyDenied:            {status: 403, code: "encryption_key_unavailable", text: ""},
	engine.Throttled:            {status: 429, code: "throttled", text: ""},
	engine.Overloaded:           {status: 503, code: "overloaded", text: "The server is overloaded. The request had no effect, so try again."},
	engine.Unavailable:          {status: 503, code: "unavailable", text: "The server cannot do this at the moment. Try again."},
	engine.OutcomeUnknown: {
		status: 503,
		code:   "unavailable",
		text:   "The server cannot tell whether this was done. Retrying a send can create a duplicate message.",
	},
	engine.MessageCorrupt: {status: 500, code: "internal", text: ""},
	engine.Closed:         {status: 503, code: "unavailable", text: "The server is shutting down."},

	engine.TopicNotFound:             {status: 404, code: "topic_not_found", text: ""},
	engine.TopicSubscriptionNotFound: {status: 404, code: "topic_subscription_not_found", text: ""},
	engine.InvalidTopic:              {status: 400, code: "invalid_request", text: ""},
	engine.TooManySubscriptions:      {status: 409, code: "topic_limit_exceeded", text: ""},
	engine.TooManyFilters:            {status: 409, code: "topic_limit_exceeded", text: ""},

	engine.AlarmNotFound:   {status: 404, code: "alarm_not_found", text: ""},
	engine.ChannelNotFound: {status: 404, code: "channel_not_found", text: ""},
	engine.InvalidAlarm:    {status: 400, code: "invalid_request", text: ""},

	engine.UpstreamNotFound: {status: 404, code: "upstream_not_found", text: ""},
	engine.InvalidUpstream:  {status: 400, code: "invalid_request", text: ""},
	engine.NotLocal:         {status: 409, code: "not_local", text: ""},
	engine.UpstreamRejected: {status: 400, code: "invalid_request", text: ""},
	engine.UpstreamFailed:   {status: 503, code: "unavailable", text: ""},
	// In the Queues API, only an upstream returns this code.
	engine.ExpiredReceipt: {status: 409, code: "receipt_handle_stale", text: "The visibility timeout of the receipt handle has expired."},

	// The Queues API either checks these conditions before the engine does, or cannot trigger them.
	engine.DelayNotAllowed: {status: 400, code: "unsupported_for_queue_type", text: ""},
	engine.MessageTooLong:  {status: 413, code: "message_too_large", text: ""},
	engine.BodyGone: {
		status: 404,
		code:   "message_gone",
		text:   "The message is not in this queue: it was deleted, moved, expired or purged.",
	},
	engine.MessageInFlight:    {status: 409, code: "in_flight", text: ""},
	engine.MessageNotInFlight: {status: 409, code: "not_in_flight", text: ""},
	engine.RecordChanged:      {status: 409, code: "changed_meanwhile", text: ""},
}

// Translate converts any error to an API error. An [*Error] is returned unchanged, and an unrecognized
// error gets the code "internal".
func Translate(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}

	domain, ok := errors.AsType[*engine.Error](err)
	if !ok {
		// Package compat checks some input for all APIs, and rejects it with an error of SQS.
		if rejected, ok := errors.AsType[*protocol.Error](err); ok && rejected.Kind.Status == http.StatusBadRequest {
			return Invalid("%s", cmp.Or(rejected.Message, rejected.Kind.Message))
		}

		domain = &engine.Error{}
		if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
			domain.Code = engine.Unavailable
		}
	}

	t, ok := translations[domain.Code]
	if !ok {
		t = translations[engine.Internal]
	}

	e := &Error{
		Status:     t.status,
		Code:       t.code,
		Message:    t.text,
		RetryAfter: domain.RetryAfter,
		Cause:      err,
	}
	if t.text == "" && domain.Text != "" {
		e.Message = Sentence(domain.Text)
	}
	if d, ok := errors.AsType[*auth.DeniedError](err); ok {
		e.Message = fmt.Sprintf("%s lacks the permission %s: %s.", d.Who.ARN, d.Permission, d.Reason.StringFor(d.Service))
		if d.IsTarget {
			e.Message = fmt.Sprintf("%s cannot direct messages to %s without the permission %s: %s.", d.Who.ARN, d.Resource, d.Permission, d.Reason.StringFor(d.Service))
		}
		e.Message = d.WithAdvice(e.Message)
	}
	if domain.Code == engine.InvalidSubscription || domain.Code == engine.InvalidLimit {
		e.Message = strings.TrimSuffix(domain.Text, ".") + "." // not capitalized, because it may begin with a field name
	}
	if domain.Code == engine.VisibilityLimit {
		e.Details.MaxSeconds = new(int(domain.MaxTimeout / time.Second))
	}
	return e
}

// FromRejection converts a gateway rejection to an API error.
func FromRejection(r *gateway.Rejection) *Error {
	as := func(status int, code string) *Error {
		return &Error{Status: status, Code: code, Message: r.Text, RetryAfter: r.RetryAfter}
	}

	switch r.Reason {
	case gateway.Internal:
		return as(r.Status, "internal")
	case gateway.Stopping, gateway.SlowBody, gateway.Unavailable:
		return as(r.Status, "unavailable")
	case gateway.NoMemory, gateway.Busy:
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
		// Signature errors quote the header, which may contain a token.
		e.Message = `The Authorization header must be "Bearer TOKEN".`
	}
	return e
}

// Throttled returns an error with status 429 and a formatted message. Its cause names the limit, so that the
// server and the request's queue report it.
func Throttled(limit engine.Limit, format string, args ...any) *Error {
	e := Errorf(http.StatusTooManyRequests, "throttled", format, args...)
	e.Cause = &engine.Error{Code: engine.Throttled, Limit: limit, Text: e.Message}
	return e
}
