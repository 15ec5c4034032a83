package compat

import (
	"context"
	"time"

	"queues/engine"
	"queues/protocol"
)

// Caller describes who sent a request and how it arrived. The gateway fills it in.
type Caller struct {
	// Account and Region are the request's default namespace. Both are always set.
	Account string
	Region  string
	// Principal identifies the caller. It becomes the SenderId attribute of the caller's messages.
	Principal string
	// Identity and Request go to the engine's authorizer. They may be nil when
	// authorization is off. Identity is also nil for an anonymous caller.
	Identity any
	Request  engine.RequestInfo
	// BaseURL is the prefix of queue URLs, such as "http://localhost:9324", with no
	// trailing slash.
	BaseURL string
	// TraceID is the request's X-Amzn-Trace-Id header, or empty if there is none.
	TraceID string
	// Receiver lets a receive reserve memory and report that it is waiting. It may be
	// nil.
	Receiver engine.Receiver
	// Lenient corrects input that other emulators accept but AWS rejects, with a warning (see
	// [RepairAttribute]). OneAccount ignores the account ID in queue URLs.
	Lenient    bool
	OneAccount bool
	// AnyPolicyAction accepts a queue policy whose actions SQS would reject by name, such as "sqs:Send*". It is
	// for policies that AWS has already accepted, or that may have been exported from a queue.
	AnyPolicyAction bool
	// IsFile is true if a configuration file makes the call, which is then no use of the SQS API for ListQueueTags.
	IsFile bool
}

// Who returns the principal that the engine uses to authorize the caller.
func (c Caller) Who() engine.Principal {
	return engine.Principal{
		Account:  c.Account,
		ID:       c.Principal,
		Identity: c.Identity,
		Request:  c.Request,
	}
}

// Trace returns the request's trace header, or "" if it is too long or contains characters that SQS does
// not allow.
func (c Caller) Trace() string {
	if len(c.TraceID) > MaxTraceHeader || !protocol.ValidText(c.TraceID) {
		return ""
	}
	return c.TraceID
}

// Result is a successful operation's output.
type Result struct {
	// Output points to the operation's typed output; nil for an operation
	// without one.
	Output any
	// Undo reverts the operation if the response never reached the caller. Messages
	// claimed by a receive become visible as if never received. Undo is nil if there is
	// nothing to revert.
	Undo func(context.Context)
	// DelayMargin is how long a server that replaces LocalStack waits before it responds to a receive.
	DelayMargin time.Duration
	// Created is true if CreateQueue or CreateTopic created the resource, and false if it already existed.
	Created bool
	// NoEffect is true if an unauthenticated call succeeded without changing anything.
	NoEffect bool
	// FirstFailed is the error of the first failed batch entry, including the cause that Output omits. It
	// is nil if no entry failed.
	FirstFailed *protocol.Error
	// Warning describes effects that may surprise an operator, if any.
	Warning string
}
