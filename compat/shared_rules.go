package compat

import (
	"slices"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// Every API applies the rules in this file, so that anything stored through another API can be returned
// through SQS.

// ValidName reports whether name is valid for a queue of the given kind.
func ValidName(name string, kind engine.Kind) bool {
	return checkName(&name, kind == engine.FIFO) == nil
}

// CheckAttributes checks the attributes of a message and returns them ordered by name. Unlike SendMessage, it
// accepts the names of [IsPublishOption], so that a message from a topic can be edited or restored.
func CheckAttributes(given map[string]sqs.MessageAttributeValue) ([]engine.Attribute, *protocol.Error) {
	return checkMessageAttributes(given, attributeRules{operation: sqs.SendMessage, publishOptions: true})
}

// HighThroughput reports whether the queue's FifoThroughputLimit is perMessageGroupId.
func HighThroughput(q *engine.Queue) bool { return q.Extra[attrFifoThroughputLimit] == limitGroup }

// HasCustomerKey reports whether the queue names a KMS key other than AWS's own.
func HasCustomerKey(q *engine.Queue) bool {
	key := q.EncryptionKey()
	return key != "" && key != engine.ServerKey
}

// CheckedPolicy is a validated queue access policy.
type CheckedPolicy struct {
	// Set applies the policy to a queue's settings.
	Set func(*engine.Settings)
	// Warning describes an effect that may surprise an operator, or is empty.
	Warning string
	// Wildcard is true if an Allow statement uses a wildcard principal or NotPrincipal.
	Wildcard bool
}

// CheckPolicy validates a queue policy. An empty document means no policy. If enforcePolicies is true, the server
// enforces policies, so the document must also compile. AWS's error text does not say why a policy is
// malformed, so the reason is in the error's Cause.
func CheckPolicy(document string, enforcePolicies bool) (CheckedPolicy, *protocol.Error) {
	r := attributeReader{enforcePolicies: enforcePolicies}
	parsed, err := r.checkPolicy(document)

	// Wildcard is valid despite an error, so that callers can inspect a stored policy that exceeds a limit.
	checked := CheckedPolicy{Warning: r.warning, Wildcard: slices.ContainsFunc(parsed.statements, allowsWildcardPrincipal)}
	if err != nil {
		return checked, err
	}

	checked.Set = setExtra(attrPolicy, parsed.document)
	return checked, nil
}
