package auth

import (
	"cmp"
	"strings"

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
	// IsSource is true if the request reads an archive, and Resource is or was one of its sources.
	IsSource bool
	// Statement is the Deny statement that applied, or nil for an implicit denial.
	Statement *policy.Statement
	// MissingKey is the condition key without which the queue's policy rejects a service, if there is one.
	// It reveals that the queue exists.
	MissingKey policy.MissingKey
	// Advice names the unknown facts or the source that cause the denial, and says what to do. The caller may see it.
	// It is usually empty.
	Advice string
	// Hint describes a likely misconfiguration for the operator. It is usually empty.
	Hint string
}

// blameSource explains that the denial is for the named source of an archive.
func (d *DeniedError) blameSource(name string) {
	advice := "The archive may hold messages of the queue " + name + ", which the caller may not read."
	if d.Reason == policy.QueueDenies {
		advice += " That Deny outlasts the queue and its policy. To lift it, give " + name + " another policy, and create the queue first if it was deleted."
	}

	d.IsSource = true
	d.Advice = strings.TrimSpace(advice + " " + d.Advice)
}

// Error describes the denial for the operator.
func (d *DeniedError) Error() string {
	text := d.Permission.String() + " on " + d.Resource + ": " + d.Reason.StringFor(d.Service)
	if d.Statement != nil {
		text += " (" + d.Statement.String() + ")"
	}
	return text
}

// WithAdvice returns a message for the caller, followed by the advice if there is any.
func (d *DeniedError) WithAdvice(message string) string {
	if d.Advice == "" {
		return message
	}
	return strings.TrimSuffix(message, ".") + ". " + d.Advice
}

// deny returns the AccessDenied error for a negative decision. The error reveals nothing about the queue
// to a caller from another account whom the queue's policy does not allow.
func deny(r *policy.Request, d policy.Decision) error {
	var missing policy.MissingKey
	if r.Principal.Kind == policy.Service {
		missing = policy.DependsOnMissingKey(r, d.Action)
	}

	fullAdvice := adviceFor(r, d.Action)
	advice := fullAdvice

	foreign := r.Principal.Account == "" || r.Principal.Account != r.Resource.Account
	if foreign && !queuePolicyAllowsAny(r) {
		// This caller must not learn whether the queue exists, what its policy
		// denies, or its tags.
		unknown := *r
		unknown.Queue = nil
		unknown.Resource.Tags = nil
		d = policy.Decide(&unknown)

		if !r.EveryAccount {
			unknown.EveryAccount = true // leaves the decision to the caller's own policies
			advice = adviceFor(&unknown, d.Action)
		}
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
			Advice:     advice,
			Hint:       cmp.Or(fullAdvice, regionHint(r, d)),
		},
	}
}

func adviceFor(r *policy.Request, action policy.Actions) string {
	return policy.Advice(&r.Principal, policy.UnknownFacts(r, action))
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
