package requestlog

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/monitor/diagnose"
)

// Call records one request. Empty receives by the same caller from the same queue are merged into a single
// Call.
type Call struct {
	// ID stays the same when more empty receives are merged into the call. Rev is the log's revision at
	// the call's last update.
	ID  uint64
	Rev uint64
	// At is when the call finished. For merged receives, First is when the earliest of them finished.
	At    time.Time
	First time.Time
	// Folded is the number of merged empty receives. It is zero for every other call.
	Folded int
	Who    Who
	// Action is the API's name for the request; empty if it named none.
	Action string
	// Queue is the queue that the request named, whether it exists or not.
	Queue engine.QueueName
	// Topic is the topic name of an SNS call.
	Topic  string
	Status int
	// Took is the server's working time. Waited is the additional time that a receive waited for messages.
	Took   time.Duration
	Waited time.Duration
	// Messages is the number of messages that were sent, published, received, deleted or changed.
	Messages int
	// Failure is nil for a success. It is shared and must not be changed.
	Failure *Failure
	// Injected is nil unless the test bench has injected a fault.
	Injected *Injected

	sns          bool
	engineAction engine.Action
	// span is the delay of a send, or the new timeout of a change of visibility.
	span time.Duration
	// held and late are set if a message was deleted or changed after its visibility timeout. They are the
	// time since its receive, and the time since the timeout expired.
	held time.Duration
	late time.Duration
}

// Failure describes the error of a call, or of the first failed entry of a batch.
type Failure struct {
	// Code is one of the API's fixed codes, never a caller's text.
	Code string
	// Text is the error sent to the caller. The log redacts any input that it quotes.
	Text string
	// Entries counts the failed entries of a batch; zero if the whole call failed.
	Entries int
	// Cause is the engine's error code, or Internal if there is none.
	Cause engine.Code
	// Mistake is zero unless the API has recognized one.
	Mistake Mistake
	// Limit is the limit that the call has exceeded, or zero.
	Limit engine.Limit
	// Advice is set when the server rejected the request. It names no caller.
	Advice string
	// Principal is the ARN of the caller, and Key is the ID of its key or token. Both may be empty. They are
	// only the caller's claim unless Authenticated is true, as [diagnose.FailingCall] defines it.
	Principal     string
	Key           string
	Authenticated bool
	// Stray is true if the request is no call of a client, such as a browser's request for an icon.
	Stray bool
}

// isNotFound reports whether the error says that the call's queue or topic does not exist.
func (f *Failure) isNotFound() bool {
	return f.Code == "QueueDoesNotExist" || f.Code == "queue_not_found" || f.Cause == engine.TopicNotFound
}

// resource returns the queue or topic that the call names. The name is empty if there is none.
func (c *Call) resource() (name engine.QueueName, isTopic bool) {
	name = c.Queue
	if c.sns {
		name.Name = c.Topic
	}
	name.Namespace = cmp.Or(name.Namespace, c.Who.Namespace)
	return name, c.sns
}

// namesResource reports whether the call names a queue or topic that could exist.
func (c *Call) namesResource() bool {
	r, _ := c.resource()
	return r.Name != "" && r.Name != InvalidName && r.Account != InvalidName && r.Region != InvalidName
}

// Mistake is a common mistake of clients that shares its error code with other errors.
type Mistake uint8

// These are the mistakes that APIs recognize.
const (
	// WrongClock is a signature that is too old, or from the future.
	WrongClock Mistake = iota + 1
	// WrongService is a signature for another service.
	WrongService
	// NoAction is a request that names no action, such as a health check.
	NoAction
	// OtherService is a call of a service that this server lacks, such as S3.
	OtherService
)

// Injected describes the faults that the test bench has injected into a call. Nil means none.
type Injected struct {
	Faults []string
	// Failed is true if any of the faults makes the call fail.
	Failed bool
}

// String returns the faults injected into a call as a comma-separated list, or "" if i is nil.
func (i *Injected) String() string {
	if i == nil {
		return ""
	}
	return strings.Join(i.Faults, ", ")
}

// ExplainsError reports whether the call's error, if it has one, was injected.
func (i *Injected) ExplainsError() bool { return i != nil && i.Failed }

// Failed reports whether the call has an error that was not injected.
func (c *Call) Failed() bool { return c.Failure != nil && !c.Injected.ExplainsError() }

// IsSlow reports whether the call took over 10 ms, in the whole microseconds that the admin API shows.
func (c *Call) IsSlow() bool { return c.Took.Truncate(time.Microsecond) > 10*time.Millisecond }

// Summary returns a short description of the call's result, such as "3 messages" or the error text. It
// returns "" if there is nothing to add to the action's name.
func (c *Call) Summary() string {
	switch {
	case c.Failure != nil && c.Failure.Entries > 0:
		return strconv.Itoa(c.Failure.Entries) + " of the entries failed. " + c.Failure.Text
	case c.Failure != nil:
		return c.Failure.Text
	case c.Folded > 0:
		return "empty"
	case c.Messages > 1:
		return strconv.Itoa(c.Messages) + " messages"
	case c.Messages == 0:
		return ""
	case c.engineAction == engine.ActionReceive:
		return "1 message"
	case c.engineAction == engine.ActionChangeVisibility:
		return "to " + diagnose.Age(c.span)
	case c.span > 0:
		return "delayed for " + diagnose.Age(c.span)
	}
	return ""
}
