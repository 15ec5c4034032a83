package auth

import (
	"queues/engine"
	"queues/engine/auth/policy"
)

// DeniedError explains a denial. It is the cause of an [engine.Error] with the
// code AccessDenied.
type DeniedError struct {
	Who policy.Principal
	// Permission is the first permission that the caller lacks.
	Permission policy.Actions
	Reason     policy.Reason
	// Resource is the ARN of the queue or topic.
	Resource string
	Service  policy.ServiceID
	// Foreign is true for a queue of another account, and for an anonymous caller.
	Foreign bool
	// IsTarget is true if the request names Resource as a dead-letter queue or a subscriber.
	IsTarget bool
	// Statement is the Deny statement that applied, or nil for an implicit denial.
	Statement *policy.Statement
	// MissingKey is the condition key without which the queue's policy rejects a service, if there is one.
	// It reveals that the queue exists.
	MissingKey policy.MissingKey
	// Hint describes a likely misconfiguration for the operator. It is usually empty.
	Hint string
}

// Error describes the denial for the operator.
func (d *DeniedError) Error() string {
	text := d.Permission.String() + " on " + d.Resource + ": " + d.Reason.StringFor(d.Service)
	if d.Statement != nil {
		text += " (" + d.Statement.String() + ")"
	}
	return text
}

// deny returns the AccessDenied error for a negative decision. The error reveals nothing about the queue
// to a caller from another account whom the queue's policy does not allow.
func deny(r *policy.Request, d policy.Decision) error {
	var missing policy.MissingKey
	if r.Principal.Kind == policy.Service {
		missing = policy.DependsOnMissingKey(r, d.Action)
	}

	foreign := r.Principal.Account == "" || r.Principal.Account != r.Resource.Account
	if foreign && !queuePolicyAllowsAny(r) {
		// This caller must not learn whether the queue exists, what its policy
		// denies, or its tags.
		unknown := *r
		unknown.Queue = nil
		unknown.Resource.Tags = nil
		d = policy.Decide(&unknown)
	}

	return &engine.Error{
		Code: engine.AccessDenied,
		Text: "the access is denied",
		Err: &DeniedError{
			Who:        r.Principal,
			Permission: d.Action,
			Reason:     d.Reason,
			Resource:   r.Resource.ARN(),
			Foreign:    foreign,
			Statement:  d.Statement,
			Service:    r.Resource.Service,
			MissingKey: missing,
			Hint:       regionHint(r, d),
		},
	}
}

// regionHint returns a hint if one of the caller's statements would have matched the queue in another
// region, and "" otherwise. Clients often use a different region than their operator expects.
func regionHint(r *policy.Request, d policy.Decision) string {
	if d.Reason != policy.NoIdentityAllows {
		return ""
	}
	_, all := policy.Explain(r)
	for _, j := range all {
		if j.Policy >= 0 && j.Verdict == policy.OtherRegion && !j.Statement.Deny {
			return j.Statement.String() + " of the caller's policy names this queue in another region, and the client is set to " + r.Resource.Region
		}
	}
	return ""
}

// queuePolicyAllowsAny reports whether the queue's policy would allow a required permission
// if no statement denied it.
func queuePolicyAllowsAny(r *policy.Request) bool {
	if r.Queue == nil {
		return false
	}
	_, all := policy.Explain(r)
	for _, j := range all {
		if j.Policy < 0 && j.Verdict == policy.Applies && !j.Statement.Deny {
			return true
		}
	}
	return false
}
