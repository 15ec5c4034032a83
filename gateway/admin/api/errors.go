package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"queues/engine"
	"queues/engine/auth"
	"queues/gateway"
	"queues/protocol"
	"queues/protocol/sqs"
)

// Error is the one form of all errors of the API.
type Error struct {
	Status int    `json:"-"`
	Code   string `json:"code"`
	Text   string `json:"text"`
}

// Error returns the text.
func (e *Error) Error() string { return e.Text }

// Write answers a request with the error.
func (e *Error) Write(x *gateway.Exchange) {
	if e.Status == http.StatusUnauthorized {
		x.SetHeader("Www-Authenticate", "Bearer")
	}
	e.Record(&x.Entry)
	body, _ := json.Marshal(e) // two strings always encode
	WriteJSON(x, e.Status, body)
}

// Record puts the error into a request's log entry. It makes sure that a denial (401 or
// 403) is logged, with its text unless the entry has a cause.
func (e *Error) Record(entry *gateway.Entry) {
	entry.Code = e.Code
	if e.Status != http.StatusUnauthorized && e.Status != http.StatusForbidden {
		return
	}
	entry.Unlogged = false
	if entry.Cause == nil {
		entry.Cause = e
	}
}

func errorf(status int, code, format string, args ...any) *Error {
	return &Error{status, code, fmt.Sprintf(format, args...)}
}

// invalid returns the error for a bad request.
func invalid(format string, args ...any) *Error {
	return errorf(http.StatusBadRequest, "invalid", format, args...)
}

var errNoMemory = NewError(http.StatusServiceUnavailable, "The server has no room for this answer. Retry, or ask for less.")

// plainCodes holds the default error code for each status.
var plainCodes = map[int]string{
	401: "unauthorized", 403: "forbidden", 405: "method_not_allowed", 413: "too_large", 429: "throttled", 500: "internal", 503: "unavailable",
}

// NewError returns an error whose code follows from its status.
func NewError(status int, text string) *Error {
	if plainCodes[status] == "" {
		return invalid("%s", sentence(text))
	}
	return &Error{status, plainCodes[status], sentence(text)}
}

// Refused returns a refusal of the front as an error of the API.
func Refused(r *gateway.Rejection) *Error { return NewError(r.Status, r.Text) }

// translations lists the engine codes that a caller can act on. A row without a text
// uses the error's own.
var translations = map[engine.Code]Error{
	engine.QueueNotFound:        {404, "queue_not_found", "There is no such queue in this region and account."},
	engine.QueueDeletedRecently: {409, "queue_deleted_recently", ""},
	engine.TooManyQueues:        {409, "too_many_queues", ""},
	engine.QueueFull:            {409, "queue_full", ""},
	engine.AccountFull:          {409, "account_full", ""},
	engine.PurgeInProgress:      {409, "purged_recently", "Nothing was purged: a queue can be purged only once in 60 seconds."},
	engine.AccessDenied:         {403, "forbidden", ""},
	engine.MessageGone:          {404, "message_gone", "The message is not in this queue: it was deleted, moved, expired or purged."},
	engine.BodyGone:             {404, "message_gone", "The message is not in this queue: it was deleted, moved, expired or purged."},
	engine.MessageInFlight:      {409, "in_flight", ""},
	engine.MessageNotInFlight:   {409, "not_in_flight", ""},
	engine.NoGroup:              {400, "invalid", ""},
	engine.InvalidGroup:         {400, "invalid", ""},
	engine.NoDedup:              {400, "invalid", ""},
	engine.InvalidDedup:         {400, "invalid", ""},
	engine.DedupNotTaken:        {400, "invalid", ""},
	engine.DelayNotTaken:        {400, "invalid", ""},
	engine.MessageTooLong:       {400, "invalid", ""},
	engine.NoTarget:             {400, "no_target", "The target queue does not exist."},
	engine.TargetOfOtherKind:    {400, "target_of_other_kind", "Both queues must be FIFO queues, or neither."},
	engine.TargetRefuses:        {400, "target_refuses", "The target's redrive allow policy does not allow this queue."},
	engine.MoveInProgress:       {409, "task_running", ""},
	engine.MoveNotFound:         {404, "task_not_found", ""},
	engine.MoveEnded:            {409, "task_ended", ""},
	engine.SubscriptionNotFound: {404, "consumer_not_found", ""},
	engine.SubscriptionExists:   {409, "subscription_exists", ""},
	engine.InvalidSubscription:  {400, "invalid", ""},
	engine.SettingNotTaken:      {400, "invalid", ""},
	engine.InvalidLimit:         {400, "invalid", ""},
	engine.InvalidEndpoint:      {400, "invalid_endpoint", ""},
	engine.RecordChanged:        {409, "changed_meanwhile", ""},
	engine.KeyDisabled:          {409, "key_unavailable", ""},
	engine.KeyNotFound:          {409, "key_unavailable", ""},
	engine.KeyInvalid:           {409, "key_unavailable", ""},
	engine.KeyDenied:            {409, "key_unavailable", ""},
	engine.Throttled:            {429, "throttled", ""},
	engine.Overloaded:           {429, "throttled", ""},
	engine.Unavailable:          {503, "unavailable", ""},
	engine.OutcomeUnknown:       {503, "outcome_unknown", "The server cannot tell whether this was done. Look before you retry."},
	engine.Closed:               {503, "unavailable", "The server is shutting down."},
}

// Translate turns an error of the engine or of SQS's rules into one of the API.
func Translate(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	if d, ok := errors.AsType[*auth.DeniedError](err); ok {
		return errorf(http.StatusForbidden, "forbidden", "This needs %s on %.200s: %s.", d.Permission, d.Resource, d.Reason)
	}
	if e, ok := errors.AsType[*engine.Error](err); ok {
		if t, ok := translations[e.Code]; ok {
			t.Text = cmp.Or(t.Text, sentence(e.Text))
			return &t
		}
	}
	if e, ok := errors.AsType[*protocol.Error](err); ok && e.Kind.Status < http.StatusInternalServerError {
		if e.Kind == sqs.QueueDoesNotExist {
			return new(translations[engine.QueueNotFound])
		}
		return NewError(e.Kind.Status, cmp.Or(e.Message, e.Kind.Message))
	}
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return NewError(http.StatusServiceUnavailable, "The request was cut short. Retry.")
	}
	return NewError(http.StatusInternalServerError, "The server has failed. Its log has the cause.")
}

// sentence capitalizes text and ends it with a period.
func sentence(text string) string {
	if text != "" && 'a' <= text[0] && text[0] <= 'z' {
		text = strings.ToUpper(text[:1]) + text[1:]
	}
	return strings.TrimSuffix(text, ".") + "."
}

// fail answers with an error. Denials and the server's own failures are logged. The
// texts of other errors may quote a message, so they are not.
func (r *request) fail(err error) {
	e := Translate(err)
	if r.ctx.Err() == nil && (e.Status >= http.StatusInternalServerError || e.Status == http.StatusForbidden) {
		r.x.Entry.Unlogged, r.x.Entry.Cause = false, err
		if p, ok := errors.AsType[*protocol.Error](err); ok {
			r.x.Entry.Cause = p.Cause
		}
	}
	if r.streaming {
		r.x.Entry.Code = e.Code
		panic(http.ErrAbortHandler)
	}
	if wait := engine.RetryAfter(err); wait > 0 {
		r.x.RetryAfter(gateway.Busy, wait)
	}
	e.Write(r.x)
}
