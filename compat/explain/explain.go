// Package explain reports whether a principal may perform an action, and how each policy statement
// contributed to the decision. It is used by "queues key explain" and the admin API.
package explain

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"queues/compat/topics"
	"queues/engine"
	"queues/engine/auth/keyring"
	"queues/engine/auth/policy"
	"queues/engine/base/arn"
)

// Resource returns a queue or topic as policies see it.
func Resource(service policy.ServiceID, name engine.QueueName, tags map[string]string) policy.Resource {
	return policy.Resource{
		Service:   service,
		Partition: arn.Partition(name.Region),
		Region:    name.Region,
		Account:   name.Account,
		Name:      name.Name,
		Tags:      tags,
	}
}

// Question asks whether a principal may perform an action.
type Question struct {
	// Who is the name, ID or ARN of a known principal. Any other ARN, or "anonymous", has no
	// policies of its own. A topic's ARN stands for SNS sending that topic's messages.
	Who string `json:"who"`
	// Action is written like SendMessage, sqs:SendMessage, sns:Publish or queue:Peek.
	Action string `json:"action"`
	// With holds the values of the request's condition keys. The keys are case-insensitive.
	With map[string]string `json:"with,omitempty"`
}

// Request converts the question of whether q.Who may perform q.Action to a request for policy evaluation
// at the given time. It sets only the service of the resource, so the caller must fill in the rest. It
// returns an error if the action or the principal is unknown.
func (q Question) Request(known []*keyring.Principal, at time.Time) (*policy.Request, error) {
	actions, service, err := actionsOf(q.Action)
	if err != nil {
		return nil, err
	}

	values := conditionKeys{}
	// A topic sends as the SNS service principal, and only the condition keys identify the topic.
	if from, isTopic := topics.ParseTopicARN(q.Who); isTopic {
		values = conditionKeys{"aws:SourceArn": q.Who, "aws:SourceAccount": from.Account, "aws:SecureTransport": "true"}
		q.Who = "sns.amazonaws.com"
	}
	maps.Copy(values, q.With)

	r := &policy.Request{
		Actions:  actions,
		Resource: policy.Resource{Service: service},
		Time:     at,
		Values:   values,
	}
	for _, p := range known {
		if who, ok := matchPrincipal(p, q.Who); ok {
			r.Principal = who
			r.Identity = p.Policies
			return r, nil
		}
	}

	r.Principal, err = policy.ParsePrincipal(q.Who)
	if err != nil {
		return nil, fmt.Errorf("the key file has no principal %.200q, and it is not an ARN: \"queues key list\" shows the principals", q.Who)
	}
	return r, nil
}

// matchPrincipal returns p's identity for policy evaluation, and reports whether text is p's name, ID or one of its
// ARNs. If p has only trust rules or endpoint tokens, its bare name refers to its role.
func matchPrincipal(p *keyring.Principal, text string) (policy.Principal, bool) {
	isName := text == p.Name() || text == p.Who.ID
	hasBearerToken := slices.ContainsFunc(p.Tokens, func(t *keyring.Token) bool { return !t.IsForEndpoint() })
	isOnlyRole := len(p.Trust)+len(p.Tokens) > 0 && len(p.Keys) == 0 && !hasBearerToken
	isRoleName := isName && isOnlyRole

	if text == p.RoleARN() || isRoleName {
		return p.AsRole("explain"), true
	}
	if session := p.AsRole(path.Base(text)); text == session.ARN {
		return session, true
	}
	return p.Who, isName || text == p.Who.ARN
}

// actionsOf returns the permissions that the named action requires, and the service that it belongs to.
func actionsOf(name string) (policy.Actions, policy.ServiceID, error) {
	for _, action := range []policy.Actions{policy.Peek, policy.Edit, policy.Pause, policy.Operate, policy.ReadMetrics} {
		if strings.EqualFold(name, action.String()) {
			return action, policy.SQS, nil
		}
	}
	if need, ok := policy.NeedsOf(strings.TrimPrefix(name, "sqs:")); ok {
		return need.Queue, policy.SQS, nil
	}

	topicAction := strings.TrimPrefix(strings.TrimPrefix(name, "SNS:"), "sns:")
	if need, ok := policy.TopicAction(topicAction); ok {
		return need, policy.SNS, nil
	}
	return 0, policy.SQS, fmt.Errorf("there is no action %.80q: write it like SendMessage, sns:Publish or queue:Peek", name)
}

// conditionKeys maps condition keys to their values. Lookups are case-insensitive.
type conditionKeys map[string]string

// Value returns the value of a policy condition key, ignoring the key's case, and reports whether the key
// is set.
func (c conditionKeys) Value(key string) (string, bool) {
	for _, name := range slices.Sorted(maps.Keys(c)) {
		if strings.EqualFold(name, key) {
			return c[name], true
		}
	}
	return "", false
}

// Decision is a human-readable authorization decision.
type Decision struct {
	Allowed bool `json:"allowed"`
	// Action is the permission that was denied, or the last one that was allowed.
	Action     string      `json:"action"`
	Reason     string      `json:"reason"`
	Statements []Statement `json:"statements"`
}

// Statement describes how one policy statement was evaluated.
type Statement struct {
	// Policy identifies the statement's policy: "of the queue", "of the topic", or "N of the principal".
	Policy string `json:"policy"`
	// Name is the statement's number, and its Sid if it has one.
	Name string `json:"name"`
	// Effect is "allow" or "deny".
	Effect    string `json:"effect"`
	Judgement string `json:"judgement"`
}

// ResourceType returns "topic" for SNS and "queue" for any other service.
func ResourceType(service policy.ServiceID) string {
	if service == policy.SNS {
		return "topic"
	}
	return "queue"
}

// Decide evaluates the request against its policies, and returns the decision with the result of each
// statement.
func Decide(r *policy.Request) Decision {
	d, evaluations := policy.Explain(r)
	decision := Decision{
		Allowed:    d.Allowed,
		Action:     d.Action.String(),
		Reason:     d.Reason.StringFor(r.Resource.Service),
		Statements: []Statement{},
	}

	if advice := policy.Advice(&r.Principal, policy.UnknownFacts(r, d.Action)); advice != "" {
		decision.Reason += ". " + advice
	}

	for _, e := range evaluations {
		s := Statement{
			Policy:    "of the " + ResourceType(r.Resource.Service),
			Name:      strings.TrimPrefix(e.Statement.String(), "statement "),
			Effect:    "allow",
			Judgement: e.Verdict.String(),
		}
		if e.Policy >= 0 {
			s.Policy = fmt.Sprintf("%d of the principal", e.Policy+1)
		}
		if e.Statement.Deny {
			s.Effect = "deny"
		}
		if e.Verdict == policy.OtherResource || e.Verdict == policy.OtherRegion {
			s.Judgement += ": " + e.Statement.Resources()
		}
		if e.Condition != "" {
			s.Judgement += ": " + e.Condition
		}
		if e.Unknown != nil {
			s.Judgement += unknownReason(e.Unknown)
		}

		decision.Statements = append(decision.Statements, s)
	}
	return decision
}

// unknownReason returns the end of the judgement of a statement that depends on the keys.
func unknownReason(keys []policy.MissingKey) string {
	if keys[0].IsUnsupported { // such keys come first
		return fmt.Sprintf(", because this server does not support the condition key %.200q", keys[0].Name)
	}

	names := make([]string, len(keys))
	for i, key := range keys {
		names[i] = key.Name
	}
	slices.Sort(names)
	return ", because the keys file does not state " + strings.Join(slices.Compact(names), ", ")
}
