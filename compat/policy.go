package compat

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/auth/policy"
	"queues/protocol"
	"queues/protocol/sqs"
)

const textPolicyTooLarge = "Submitted policy is over max allowed size."

// parsePolicy checks that a value is an access policy and keeps it as it is,
// without the white space between its tokens. The empty value removes the
// policy.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/quotas-policies.html
func parsePolicy(r *attributeReader, value string) (setter, *protocol.Error) {
	if value == "" {
		return setExtra(attrPolicy, ""), nil
	}
	overLimit := sqs.OverLimit
	if r.creating { // CreateQueue has no such error
		overLimit = protocol.InvalidParameterValue
	}
	if len(value) > maxPolicy {
		return nil, overLimit.New(textPolicyTooLarge)
	}
	p, ok := readPolicy(value)
	if !ok {
		return nil, badAttribute(attrPolicy)
	}
	if err := p.checkLimits(overLimit); err != nil {
		return nil, err
	}
	// A policy must compile to be enforced.
	if r.guarded {
		compiled, err := policy.CompileQueue(p.document)
		if err != nil {
			rejected := badAttribute(attrPolicy)
			rejected.Cause = err
			return nil, rejected
		}
		r.warn(strings.Join(compiled.Warnings(), "; "))
	}
	return setExtra(attrPolicy, p.document), nil
}

// whyMalformed explains why readPolicy rejects a document.
func whyMalformed(document string) error {
	if _, err := policy.CompileQueue(document); err != nil {
		return err
	}
	return errors.New(`each statement needs an Effect and an Action, and each action is "*" or begins with "sqs:"`)
}

// PolicyOf returns the document of a queue's policy, or empty if there is none.
func PolicyOf(q *engine.Queue) string { return q.Extra[engine.ExtraPolicy] }

// policyForm holds what is needed to check a policy's syntax and size.
type policyForm struct {
	// document is the whole policy in compact JSON.
	document   string
	statements []statement
}

// statement holds the sizes of one policy statement.
type statement struct {
	actions, principals, conditions int
	// wildcard is true for an Allow that covers unnamed principals.
	wildcard bool
}

// checkLimits returns AWS's error for the first limit that the policy exceeds, or nil. All
// but that for principals are of the given kind.
func (p policyForm) checkLimits(overLimit *protocol.Kind) *protocol.Error {
	if n := len(p.statements); n > maxPolicyStatements {
		return overLimit.New(fmt.Sprintf("%d statements were found in the submitted policy, max allowed is %d", n, maxPolicyStatements))
	}
	const inStatement = "%d %s were found in a statement from the submitted policy, max allowed is %d"
	for _, s := range p.statements {
		switch {
		case s.actions > maxPolicyActions:
			return overLimit.New(fmt.Sprintf(inStatement, s.actions, "actions", maxPolicyActions))
		case s.principals > maxPolicyPrincipals:
			// AWS puts the sentence where the attribute's name belongs.
			return badAttribute(fmt.Sprintf(inStatement, s.principals, "principals", maxPolicyPrincipals))
		case s.conditions > maxPolicyConditions:
			return overLimit.New(fmt.Sprintf(inStatement, s.conditions, "conditions", maxPolicyConditions))
		}
	}
	return nil
}

// readPolicy parses a policy. It returns false if text is malformed or too long.
func readPolicy(text string) (policyForm, bool) {
	document, ok := CompactJSON(text, maxPolicy)
	if !ok || !protocol.ValidText(text) {
		return policyForm{}, false
	}
	top, ok := object(document, "Version", "Id", "Statement")
	if !ok || top["Statement"] == nil {
		return policyForm{}, false
	}
	if version, given := top["Version"]; given && string(version) != `"2012-10-17"` && string(version) != `"2008-10-17"` {
		return policyForm{}, false
	}
	if id, given := top["Id"]; given && !isString(id) {
		return policyForm{}, false
	}
	p := policyForm{document: string(document)}
	items, ok := oneOrMore(top["Statement"])
	if !ok {
		return policyForm{}, false
	}
	for _, item := range items {
		s, ok := readStatement(item)
		if !ok {
			return policyForm{}, false
		}
		p.statements = append(p.statements, s)
	}
	return p, true
}

// readStatement checks a statement's effect, principals and actions. Resources and
// conditions may have any value.
func readStatement(raw json.RawMessage) (statement, bool) {
	m, ok := object(raw, "Sid", "Effect", "Principal", "NotPrincipal", "Action", "NotAction", "Resource", "NotResource", "Condition")
	if !ok {
		return statement{}, false
	}
	if effect := string(m["Effect"]); effect != `"Allow"` && effect != `"Deny"` {
		return statement{}, false
	}
	if sid, given := m["Sid"]; given && !isString(sid) {
		return statement{}, false
	}
	var s statement
	// AWS stores a statement without principals. It applies to nobody.
	if m["Principal"] != nil || m["NotPrincipal"] != nil {
		who, ok := either(m, "Principal", "NotPrincipal")
		if !ok {
			return statement{}, false
		}
		if s.principals, ok = countPrincipals(who); !ok {
			return statement{}, false
		}
		s.wildcard = string(m["Effect"]) == `"Allow"` && (m["NotPrincipal"] != nil || hasWildcard(who))
	}
	what, ok := either(m, "Action", "NotAction")
	if !ok {
		return statement{}, false
	}
	actions, ok := stringOrStrings(what)
	if !ok || slices.ContainsFunc(actions, func(a string) bool { return !isAction(a) }) {
		return statement{}, false
	}
	s.actions = len(actions)
	if s.conditions, ok = countConditions(m["Condition"]); !ok {
		return statement{}, false
	}
	return s, true
}

// hasWildcard reports whether the principals contain a "*", escaped or not.
func hasWildcard(principals json.RawMessage) bool {
	var who any
	return json.Unmarshal(principals, &who) == nil && strings.Contains(fmt.Sprint(who), "*")
}

// isAction reports whether a is "*", an "sqs:" action, or one of our own "queue:"
// actions.
func isAction(a string) bool {
	service, name, _ := strings.Cut(a, ":")
	return a == "*" || name != "" && (strings.EqualFold(service, "sqs") || strings.EqualFold(service, "queue"))
}

// countPrincipals counts a statement's distinct principals: "*", or names grouped by kind.
func countPrincipals(raw json.RawMessage) (int, bool) {
	if string(raw) == `"*"` {
		return 1, true
	}
	kinds, ok := object(raw, "AWS", "Service", "Federated", "CanonicalUser")
	if !ok || len(kinds) == 0 {
		return 0, false
	}
	n := 0
	for _, names := range kinds {
		list, ok := stringOrStrings(names)
		if !ok {
			return 0, false
		}
		slices.Sort(list)
		n += len(slices.Compact(list))
	}
	return n, true
}

// countConditions counts the conditions of a statement: keys under operators.
func countConditions(raw json.RawMessage) (int, bool) {
	if raw == nil {
		return 0, true
	}
	var operators map[string]map[string]any
	if json.Unmarshal(raw, &operators) != nil {
		return 0, false
	}
	n := 0
	for _, keys := range operators {
		n += len(keys)
	}
	return n, true
}
