package topics

import (
	"context"
	"errors"
	"strings"

	"queues/compat"
	"queues/engine"
	"queues/engine/auth"
	"queues/engine/topic"
	"queues/protocol"
	"queues/protocol/sns"
)

// translation is the wire form of an engine error code.
type translation struct {
	kind *protocol.Kind
	// prefix is prepended to the engine's text. If it is empty, the kind's default text is used instead.
	prefix string
}

// SDKs retry both of these errors. Publishing fails for as long as a subscribed queue is full or its
// encryption key is unavailable.
var (
	unavailable = translation{protocol.ServiceUnavailable, "Nothing was done: "}
	throttled   = translation{protocol.Throttling, "Rate exceeded: "}
)

// translations has a row for each code that a caller can act on. Other codes are internal errors.
//
// https://docs.aws.amazon.com/sns/latest/api/CommonErrors.html
var translations = map[engine.Code]translation{
	engine.TopicNotFound:             {kind: sns.TopicNotFound},
	engine.TopicSubscriptionNotFound: {kind: sns.SubscriptionNotFound},
	engine.InvalidTopic:              {sns.InvalidParameter, "Invalid parameter: "},
	engine.InvalidLimit:              {sns.InvalidParameter, "Invalid parameter: "},
	engine.StrictViolation:           {sns.ValidationError, "Invalid parameter: "}, // as for [unsupported]
	engine.RegionNotAllowed:          {sns.InvalidParameter, "Invalid parameter: "},
	engine.MessageTooLong:            {sns.InvalidParameter, "Invalid parameter: Message too long: "},
	engine.TooManyQueues:             {sns.TopicLimitExceeded, "Topics and their HTTP and function subscriptions count as queues, and "},
	engine.MemoryLimit:               {sns.TopicLimitExceeded, "Could not complete request: "},
	engine.TooManySubscriptions:      {sns.SubscriptionLimitExceeded, "Could not complete request: "},
	engine.TooManyFilters:            {kind: sns.FilterPolicyLimitExceeded},
	engine.AccessDenied:              {sns.AuthorizationError, "Not authorized: "},
	engine.QueueFull:                 unavailable,
	engine.AccountFull:               unavailable,
	engine.NotLocal:                  unavailable,
	engine.UpstreamFailed:            {protocol.ServiceUnavailable, "Could not complete request: "},
	engine.KeyDisabled:               unavailable,
	engine.KeyNotFound:               unavailable,
	engine.KeyInvalid:                unavailable,
	engine.KeyDenied:                 unavailable,
	engine.Overloaded:                throttled,
	engine.Throttled:                 throttled,
}

// translate converts any error to a wire error. Wire errors pass through.
func translate(err error) *protocol.Error {
	if e, ok := errors.AsType[*protocol.Error](err); ok {
		return e
	}
	if d, ok := errors.AsType[*auth.DeniedError](err); ok {
		action := strings.Replace(d.Permission.String(), "sns:", "SNS:", 1)
		return &protocol.Error{
			Kind:    sns.AuthorizationError,
			Message: compat.DenialText(d, action),
			Cause:   d,
			Hint:    func() string { return d.Hint },
		}
	}

	e := wireErrorOf(err)
	e.Cause = err
	e.RetryAfter = engine.RetryAfter(err)
	return e
}

// wireErrorOf chooses the SNS error kind and text for an engine error. Unknown errors become
// InternalError.
func wireErrorOf(err error) *protocol.Error {
	cause, _ := errors.AsType[*engine.Error](err)
	code := engine.ErrorCode(err)
	t, known := translations[code]
	switch {
	case errors.Is(err, topic.ErrUnknownToken):
		return sns.Invalid("Token")
	case errors.Is(err, topic.ErrOtherRegion):
		return sns.Invalid("Topic")
	case errors.Is(err, topic.ErrPending):
		return sns.Invalid("SubscriptionArn Reason: Cannot unsubscribe a subscription that is pending confirmation")
	case errors.Is(err, engine.ErrAttached), errors.Is(err, engine.ErrRegionNotAttached):
		return sns.Invalid(cause.Text)
	case code == engine.InvalidEndpoint:
		return sns.AuthorizationError.New("Not authorized to subscribe internal endpoints")
	case known && t.prefix == "":
		return t.kind.New("")
	case known:
		return t.kind.New(t.prefix + cause.Text)
	case code == engine.OutcomeUnknown:
		return protocol.ServiceUnavailable.New("The server cannot tell whether this was done. Retry later.")
	case code == engine.Unavailable, code == engine.Closed, errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return protocol.ServiceUnavailable.New("The server cannot do this at the moment. Retry later.")
	}
	return sns.InternalError.New("")
}

// rejection is why a value is rejected: the text that follows "Invalid parameter: ".
type rejection string

func (r rejection) Error() string { return string(r) }

func rejectUnless(ok bool, text string) error {
	if ok {
		return nil
	}
	return rejection(text)
}

// rejectionToWireError converts a rejection to an InvalidParameter error with the given prefix. Other errors are
// returned unchanged.
func rejectionToWireError(prefix string, err error) error {
	if r, ok := errors.AsType[rejection](err); ok {
		return sns.Invalid(prefix + string(r))
	}
	return err
}

// unsupported returns the error for an attribute that AWS may accept, but this server does not. It is not an
// InvalidParameter, because Terraform retries that code of SetTopicAttributes for minutes.
func unsupported(text string) error { return sns.ValidationError.New("Invalid parameter: " + text) }

// attributesPrefix is the prefix of errors about a value in the Attributes parameter.
const attributesPrefix = "Attributes Reason: "

// clip truncates input that an error quotes.
func clip(text string) string { return protocol.Clip(text, 300) }
