package requestlog

import (
	"strconv"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/monitor/diagnose"
)

// Call is one request, or the empty receives of one caller from one queue.
type Call struct {
	// ID stays the same when further receives fold into the call. Rev grows with every
	// request.
	ID, Rev uint64
	// At is when the call ended, and First when the first of the folded ones did.
	At, First time.Time
	// Folded counts empty receives. It is zero for every other call.
	Folded int
	Who    Who
	// Action is the API's name for the request; empty if it named none.
	Action string
	// Queue is the queue that the request named, whether it exists or not.
	Queue engine.QueueName
	// Topic is the name of the topic that a call of SNS named.
	Topic  string
	Status int
	// Took is how long the server worked, and Waited how long a receive waited for
	// messages beside that.
	Took, Waited time.Duration
	// Messages counts those that were sent, published, received, deleted or changed.
	Messages int
	// Failure is nil for a success. It is shared and must not be changed.
	Failure *Failure
	// Injected is nil unless the test bench has injected a fault.
	Injected *Injected

	sns bool
	did engine.Action
	// span is the delay of a send, or the new timeout of a change of visibility.
	span time.Duration
	// held and late are set for a message that was settled after its deadline: the
	// time since its receive, and since that deadline.
	held, late time.Duration
}

// Failure is the error of a call, or that of the first failed entry of a batch.
type Failure struct {
	// Code is one of the API's fixed codes, never a caller's text.
	Code string
	// Text is the error sent to the caller. The log redacts any input that it quotes.
	Text string
	// Entries counts the failed entries of a batch; zero if the whole call failed.
	Entries int
	// Cause is the engine's code; Internal for none.
	Cause engine.Code
	// Mistake is zero unless the API has recognized one.
	Mistake Mistake
	// Advice is set when the server rejected the request.
	Advice string
}

// Mistake is a common mistake of clients that shares its error code with other errors.
type Mistake uint8

// The mistakes.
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
	// Failed is true if one of them causes errors.
	Failed bool
}

// String lists the faults.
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

// Answer briefly describes a call's outcome, if its action alone does not.
func (c *Call) Answer() string {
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
	case c.did == engine.ActionReceive:
		return "1 message"
	case c.did == engine.ActionChangeVisibility:
		return "to " + diagnose.Age(c.span)
	case c.span > 0:
		return "delayed for " + diagnose.Age(c.span)
	}
	return ""
}
