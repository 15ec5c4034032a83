package compat

import (
	"slices"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// The rules in this file hold for every API, so that SQS can show whatever another
// API has stored.

// ValidName reports whether a new queue of the kind may have the name.
func ValidName(name string, kind engine.Kind) bool {
	return checkName(&name, kind == engine.FIFO) == nil
}

// CheckAttributes checks the attributes of a message and returns them ordered by name.
func CheckAttributes(given map[string]sqs.MessageAttributeValue) ([]engine.Attribute, *protocol.Error) {
	return checkMessageAttributes(given, sqs.SendMessage)
}

// HighThroughput reports whether a FIFO queue is set to count its throughput by group.
func HighThroughput(q *engine.Queue) bool { return q.Extra[attrFifoThroughputLimit] == limitGroup }

// HasCustomerKey reports whether the queue names a KMS key other than AWS's own.
func HasCustomerKey(q *engine.Queue) bool {
	key := q.EncryptionKey()
	return key != "" && key != engine.ServerKey
}

// CheckedPolicy is an access policy that a queue may have.
type CheckedPolicy struct {
	// Set applies the policy to a queue's settings.
	Set func(*engine.Settings)
	// Warning describes an effect that may surprise an operator, or is empty.
	Warning string
	// Wildcard is true if it allows something to principals that it does not name.
	Wildcard bool
}

// CheckPolicy checks a policy document; the empty one stands for no policy. A guarded
// server must also understand all of it. AWS's text for a malformed policy names no
// cause, so the error's Cause does.
func CheckPolicy(document string, guarded bool) (CheckedPolicy, *protocol.Error) {
	r := attributeReader{guarded: guarded}
	set, err := parsePolicy(&r, document)
	form, _ := readPolicy(document) // parsePolicy has reported any error
	return CheckedPolicy{Set: set, Warning: r.warning, Wildcard: slices.ContainsFunc(form.statements, allowsUnnamed)}, err
}
