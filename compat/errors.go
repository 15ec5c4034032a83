package compat

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/auth"
	"queues/protocol"
	"queues/protocol/sqs"
)

// errorContext holds the request values that error texts quote.
type errorContext struct {
	// Queue is the queue's name. URL identifies the queue or other requested resource.
	Queue string
	URL   string
	// Handle is the receipt handle, as given.
	Handle string
	// IsStandardChange is true for a change of visibility on a standard queue.
	IsStandardChange bool
	// AttemptID is the ID of the receive attempt.
	AttemptID string
	// Timeout is the requested visibility timeout, in seconds.
	Timeout int32
	// Redrive is the redrive policy, as given.
	Redrive string
}

// translation is the wire form of an engine error code.
type translation struct {
	Kind *protocol.Kind
	// Text is nil to use the kind's default text.
	Text func(errorContext) string
}

// text returns an error message builder that ignores its context and always returns s.
func text(s string) func(errorContext) string { return func(errorContext) string { return s } }

// translations has a row for each code that a caller can act on. Other codes are
// internal errors.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/CommonErrors.html
var translations = map[engine.Code]translation{
	engine.QueueNotFound:        {sqs.QueueDoesNotExist, nil},
	engine.QueueDeletedRecently: {sqs.QueueDeletedRecently, text("You must wait 60 seconds after deleting a queue before you can create another with the same name.")},
	engine.TooManyQueues:        {sqs.OverLimit, text("The server has reached its maximum number of queues. Delete unused queues, or raise the server's --max-queues.")},
	engine.MemoryLimit:          {sqs.OverLimit, nil},
	engine.QueueFull: {sqs.OverLimit, func(details errorContext) string {
		return fmt.Sprintf("The queue %s would hold more bytes than its quota allows. Receive and delete its messages, purge it, or raise the server's --max-queue-bytes.", details.Queue)
	}},
	engine.AccountFull: {sqs.OverLimit, text("The queues of this account would hold more bytes than the account's quota allows. Receive and delete their messages, purge one, or raise the server's --max-account-bytes.")},
	engine.PurgeInProgress: {sqs.PurgeQueueInProgress, func(details errorContext) string {
		return fmt.Sprintf("Only one PurgeQueue operation on %s is allowed every 60 seconds.", details.Queue)
	}},
	engine.UnknownReceipt: {sqs.ReceiptHandleIsInvalid, unknownHandle},
	engine.InvalidReceipt: {sqs.ReceiptHandleIsInvalid, func(details errorContext) string {
		return `The receipt handle "` + clip(details.Handle) + `" is not valid for this queue.`
	}},
	engine.MessageGone:    {protocol.InvalidParameterValue, notAvailable},
	engine.StaleReceipt:   {protocol.InvalidParameterValue, handleExpired},
	engine.ExpiredReceipt: {protocol.InvalidParameterValue, handleExpired},
	engine.VisibilityLimit: {protocol.InvalidParameterValue, func(details errorContext) string {
		return badValue(details.Timeout, "VisibilityTimeout", "Total VisibilityTimeout for the message is beyond the limit [43200 seconds].")
	}},
	engine.AttemptChanged: {protocol.InvalidParameterValue, func(details errorContext) string {
		return badValue(details.AttemptID, "ReceiveRequestAttemptId", "The receiveRequestAttemptId is not valid anymore since the receive call is not retryable.")
	}},
	engine.InFlightLimit:      {sqs.OverLimit, text("Too many messages have been received without being deleted.\nPlease delete your received messages or let them timeout before receiving more.")},
	engine.AccessDenied:       {sqs.QueueDoesNotExist, text(textNoAccess)},
	engine.NoTarget:           {protocol.InvalidParameterValue, badTarget(textNoTarget)},
	engine.TargetKindMismatch: {protocol.InvalidParameterValue, badTarget("Dead-letter queue must be same type of queue as the source..")},
	engine.TargetDeniesSource: {protocol.InvalidParameterValue, sourceDenied},
	engine.MoveInProgress:     {protocol.InvalidParameterValue, text("There is already a task running. Only one active task is allowed for a source queue arn at a given time.")},
	engine.MoveNotFound:       {sqs.ResourceNotFound, text("Task does not exist.")},
	engine.MoveEnded:          {protocol.InvalidParameterValue, text("Only active tasks can be cancelled.")},
	engine.NotLocal:           {sqs.UnsupportedOperation, nil},
	engine.RegionNotAllowed:   {sqs.UnsupportedOperation, nil},
	engine.UpstreamRejected:   {protocol.InvalidParameterValue, nil},
	engine.UpstreamFailed:     {protocol.ServiceUnavailable, nil},
	engine.KeyDisabled:        {sqs.KmsDisabled, nil},
	engine.KeyNotFound:        {sqs.KmsNotFound, nil},
	engine.KeyInvalid:         {sqs.KmsInvalidState, nil},
	engine.KeyDenied:          {sqs.KmsAccessDenied, nil},
	engine.Overloaded:         {sqs.RequestThrottled, text("The server has too much work waiting. Wait a short while and then retry the operation.")},
	engine.Throttled:          {sqs.RequestThrottled, text("The queue is over its limit of requests per second. Wait a short while and then retry the operation.")},
	engine.Unavailable:        {protocol.ServiceUnavailable, text("The server cannot do this at the moment. Retry later.")},
	engine.OutcomeUnknown:     {protocol.ServiceUnavailable, text("The server cannot tell whether this was done. Retry later.")},
	engine.Closed:             {protocol.ServiceUnavailable, text("The server is shutting down.")},
}

// upstreamErrorCodes lists the codes whose engine text is sent to the caller, because it explains a problem
// with the queue's upstream.
var upstreamErrorCodes = []engine.Code{engine.NotLocal, engine.UpstreamRejected, engine.UpstreamFailed}

// badTarget returns a function that builds the error text for a redrive policy with an unusable
// dead-letter queue.
func badTarget(reason string) func(errorContext) string {
	return func(details errorContext) string { return badValue(details.Redrive, attrRedrivePolicy, reason) }
}

// sourceDenied returns the error text for a redrive policy that the dead-letter queue does not allow. AWS quotes the
// parsed policy here, instead of the JSON.
func sourceDenied(details errorContext) string {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal([]byte(details.Redrive), &fields) // the policy has been validated
	policy := fmt.Sprintf("RedrivePolicy(maxReceiveCount=%s, deadLetterTargetArn=%s)", jsonText(fields[keyMaxReceiveCount]), jsonText(fields[keyDeadLetterARN]))

	return badValue(policy, attrRedrivePolicy, "The value for the dead-letter queue's RedriveAllowPolicy attribute prevents you from completing this request.")
}

// unknownHandle returns the error text for a handle that the server did not issue. AWS quotes the handle "garbage"
// but no handle with a hyphen, so it presumably has one text for what it cannot decode as base64.
func unknownHandle(details errorContext) string {
	const base64Characters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/="
	if strings.Trim(details.Handle, base64Characters) != "" {
		return "The input receipt handle is invalid."
	}
	return `The input receipt handle "` + clip(details.Handle) + `" is not a valid receipt handle.`
}

// notAvailable returns the error text for a message whose visibility cannot be changed.
func notAvailable(details errorContext) string {
	return badValue(details.Handle, "ReceiptHandle", "Message does not exist or is not available for visibility timeout change.")
}

// handleExpired returns the error text for an expired handle. AWS reports expiry only for FIFO queues, but an
// upstream or a fault rule can also reject a change on a standard queue.
func handleExpired(details errorContext) string {
	if details.IsStandardChange {
		return notAvailable(details)
	}
	return badValue(details.Handle, "ReceiptHandle", "The receipt handle has expired.")
}

// translate converts an engine error to a wire error. Wire errors pass through.
func translate(err error, details errorContext) *protocol.Error {
	if e, ok := errors.AsType[*protocol.Error](err); ok {
		return e
	}
	if d, ok := errors.AsType[*auth.DeniedError](err); ok {
		return denied(d, details)
	}
	if e, ok := errors.AsType[*engine.Error](err); ok && e.Code == engine.StrictViolation {
		return &protocol.Error{Kind: sqs.InvalidAttributeValue, Message: e.Text, Cause: err}
	}
	if e, ok := errors.AsType[*engine.Error](err); ok && e.Code == engine.InvalidLimit {
		return &protocol.Error{Kind: protocol.InvalidParameterValue, Message: e.Text, Cause: err}
	}

	mapped, ok := translations[engine.ErrorCode(err)]
	contextDone := errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
	if !ok && contextDone {
		mapped = translations[engine.Unavailable]
		ok = true
	}
	if !ok {
		return internal(err)
	}

	e := &protocol.Error{Kind: mapped.Kind, Cause: err, RetryAfter: engine.RetryAfter(err)}
	if mapped.Text != nil {
		e.Message = mapped.Text(details)
	}
	if cause, ok := errors.AsType[*engine.Error](err); ok && (engine.IsKeyError(err) || cause.Code == engine.RegionNotAllowed) {
		e.Message = cause.Text // it names the key or the regions
	} else if ok && (cause.Code == engine.MemoryLimit || slices.Contains(upstreamErrorCodes, cause.Code)) {
		e.Message = strings.ToUpper(cause.Text[:1]) + cause.Text[1:] + "."
	}
	return e
}

// internal returns an InternalFailure. The cause is not sent to the caller.
func internal(cause error) *protocol.Error {
	return &protocol.Error{Kind: protocol.InternalFailure, Cause: cause}
}

// causedBy attaches the engine's error to e, whose wire code is less specific.
func causedBy(cause error, e *protocol.Error) *protocol.Error {
	e.Cause = cause
	return e
}

// missing returns the error for an absent required member.
func missing(member string) *protocol.Error {
	return protocol.MissingParameter.New(fmt.Sprintf("The request must contain the parameter %s.", member))
}

// badValue returns the error text for an invalid value. reason includes its period.
func badValue(value any, member, reason string) string {
	return fmt.Sprintf("Value %s for parameter %s is invalid. Reason: %s", clip(fmt.Sprint(value)), member, reason)
}

// invalid returns the error for an invalid member value.
func invalid(value any, member, reason string) *protocol.Error {
	return protocol.InvalidParameterValue.New(badValue(value, member, reason))
}

// clip truncates input that an error quotes.
func clip(text string) string { return protocol.Clip(text, maxEchoed) }
