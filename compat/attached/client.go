package attached

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

// Connect returns the client of an account, or why its address is invalid. It makes no call.
type Connect func(upstream.AccountAddress) (Client, error)

// Client calls an AWS account with the server's credentials, and retries nothing. It returns a
// [*DeniedError] for a missing permission, a [*protocol.Error] for any other error response, and
// UpstreamFailed if AWS cannot be reached or rejects the credentials.
type Client interface {
	// Do makes a call of [sqs.Service] or [sns.Service], and returns a pointer to the operation's
	// output, or nil if it has none. trace is the X-Amzn-Trace-Id header, or empty.
	Do(ctx context.Context, service *protocol.Service, call protocol.Call, trace string) (any, error)
	// AccountID returns the account of the credentials, or "" if the endpoint has no STS.
	AccountID(ctx context.Context) (string, error)
	// SQSEndpoint returns the start of the account's queue URLs, without a trailing slash.
	SQSEndpoint() string
}

// UnknownErrorCode is the code of a [Client]'s error for a response that has none.
const UnknownErrorCode = "UnknownError"

// DeniedError reports that the server's credentials lack a permission on AWS.
type DeniedError struct {
	// Permission is an IAM action such as "sqs:TagQueue". A [Client] leaves it empty if AWS names none.
	Permission string
}

// Error names the permission that AWS denied, and tells the user to add it to the server's IAM role.
func (e *DeniedError) Error() string {
	return "AWS denied " + e.Permission + " to this server's credentials; add that permission to the server's IAM role"
}

// IsPermanent reports whether repeating a call of a [Client] would return the same error.
func IsPermanent(err error) bool {
	const notImplemented = 501
	if e, ok := errors.AsType[*protocol.Error](err); ok {
		isRejected := e.Kind.Fault == protocol.Sender || e.Kind.Status == notImplemented
		return isRejected && !isThrottled(err)
	}
	_, isDenied := errors.AsType[*DeniedError](err)
	return isDenied
}

func isThrottled(err error) bool {
	const tooManyRequests = 429
	e, ok := errors.AsType[*protocol.Error](err)
	if !ok {
		return false
	}
	return e.Kind.Status == tooManyRequests || strings.Contains(e.Kind.QueryCode, "Throttl")
}

// isNotFound reports whether AWS has responded that a queue, topic or subscription does not exist.
func isNotFound(err error) bool {
	e, ok := errors.AsType[*protocol.Error](err)
	if !ok {
		return false
	}
	code := e.Kind.QueryCode
	return code == sqs.QueueDoesNotExist.QueryCode || code == sns.TopicNotFound.QueryCode || code == sns.ResourceNotFound.QueryCode
}

// textOf returns the message of err for embedding in another sentence. It omits the error code and the
// final period, and truncates long messages.
func textOf(err error) string {
	text := err.Error()
	if e, ok := errors.AsType[*protocol.Error](err); ok {
		text = cmp.Or(e.Message, e.Kind.Message)
	} else if e, ok := errors.AsType[*engine.Error](err); ok {
		text = e.Text
	}
	return strings.TrimSuffix(protocol.Clip(text, 1000), ".")
}

// do calls AWS once. If AWS denies the call, the [DeniedError] always names the missing permission.
func (c *connection) do(ctx context.Context, service *protocol.Service, call protocol.Call, trace string) (any, error) {
	output, err := c.aws.Do(ctx, service, call, trace)
	if denied, ok := errors.AsType[*DeniedError](err); ok {
		callPermission := service.Name + ":" + strings.TrimSuffix(string(call.Operation), "Batch")
		if denied.Permission == "" || strings.EqualFold(denied.Permission, callPermission) {
			return nil, &DeniedError{Permission: callPermission}
		}
	}
	return output, err
}

const (
	// readPause keeps the periodic sync under five calls per second.
	readPause = 200 * time.Millisecond
	// throttledPause is the period of AWS's rate limits.
	throttledPause = time.Second
	readAttempts   = 3
)

// read makes a read-only AWS call and returns its output, trying up to readAttempts times on temporary
// errors. It pauses before each retry, and also before the first attempt if c.isPaced is set.
func read[Output any](ctx context.Context, c *connection, service *protocol.Service, op protocol.Operation, input any) (*Output, error) {
	var pause time.Duration
	if c.isPaced {
		pause = readPause
	}

	for failures := 0; ; {
		readsBefore := c.successfulReads.Load()
		if pause > 0 && !c.attachment.Sleep(ctx, pause) {
			return nil, ctx.Err()
		}
		if wait := c.quotaWait(op); wait > 0 && !c.attachment.Sleep(ctx, wait) {
			return nil, ctx.Err()
		}

		output, err := c.do(ctx, service, protocol.Call{Operation: op, Input: input}, "")
		if err == nil {
			c.successfulReads.Add(1)
			return output.(*Output), nil
		}

		failures++
		pause = readPause
		if isThrottled(err) {
			pause = throttledPause
			// If other reads succeeded meanwhile, they used up the rate limit. This read's turn will come, so keep trying.
			if c.successfulReads.Load() > readsBefore {
				failures = 0
			}
		}
		if IsPermanent(err) || failures == readAttempts {
			return nil, err
		}
	}
}

// readQuotas has the calls per second that a parallel import may make, for the operations that AWS limits
// most. They leave some of the account's quota to other callers.
//
// https://docs.aws.amazon.com/general/latest/gr/sns.html
var readQuotas = map[protocol.Operation]int{sns.ListSubscriptions: 25, sns.ListSubscriptionsByTopic: 25, sns.ListTagsForResource: 9}

// quotaWait reserves a call of an operation, and returns how long to wait before making it.
func (c *connection) quotaWait(op protocol.Operation) time.Duration {
	quota := readQuotas[op]
	if quota == 0 {
		return 0
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	now := c.attachment.Now()
	at := now
	recent := c.recentReads[op]
	if len(recent) == quota {
		at = engine.Latest(now, recent[0].Add(time.Second))
		recent = recent[1:]
	}

	if c.recentReads == nil {
		c.recentReads = map[protocol.Operation][]time.Time{}
	}
	c.recentReads[op] = append(recent, at)
	return at.Sub(now)
}

// maxPages stops a list whose pages never end.
const maxPages = 10_000

// eachPage calls readPage with the token of the previous page until it returns none.
func eachPage(readPage func(token *string) (next *string, err error)) error {
	var token *string
	for range maxPages {
		next, err := readPage(token)
		if err != nil {
			return err
		}
		if deref(next) == "" {
			return nil
		}

		token = next
	}
	return unavailable("AWS returned a list of more than %d pages", maxPages)
}
