package compat

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/policy"
	"queues/protocol"
	"queues/protocol/sqs"
)

const (
	textPolicyTooLarge = "Submitted policy is over max allowed size."
	textUnknownAction  = "Please refer to the appropriate WSDL for a list of valid actions."
)

// parsePolicy validates the Policy attribute and returns a setter that stores it as compact JSON. An empty
// value removes the policy.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/quotas-policies.html
func parsePolicy(r *attributeReader, value string) (setter, *protocol.Error) {
	parsed, err := r.checkPolicy(value)
	if err != nil {
		return nil, err
	}
	return setExtra(attrPolicy, parsed.document), nil
}

// checkPolicy validates the Policy attribute. It returns a well-formed policy even with an error.
func (r *attributeReader) checkPolicy(value string) (parsedPolicy, *protocol.Error) {
	if value == "" {
		return parsedPolicy{}, nil
	}

	overLimit := sqs.OverLimit
	// OverLimit is not among the errors of CreateQueue.
	if r.creating {
		overLimit = protocol.InvalidParameterValue
	}
	if len(value) > maxPolicy {
		return parsedPolicy{}, overLimit.New(textPolicyTooLarge)
	}

	parsed, err := readPolicy(value)
	if err != nil {
		return parsedPolicy{}, causedBy(err, badAttribute(attrPolicy))
	}
	if err := parsed.checkLimits(overLimit); err != nil {
		return parsed, err
	}

	// A policy must compile to be enforced. Terraform would retry the text of badAttribute for minutes.
	if r.enforcePolicies {
		compiled, err := policy.CompileQueue(parsed.document)
		if err != nil {
			return parsed, sqs.InvalidAttributeValue.New("This server cannot enforce the policy: " + clip(err.Error()))
		}
		if r.service != nil { // an import reports no warnings
			warnings := compiled.Warnings(auth.StatedKeys(r.service.engine))
			r.warn(strings.Join(warnings, "; "))
		}
	}
	return parsed, nil
}

// PolicyOf returns the document of a queue's policy, or empty if there is none.
func PolicyOf(q *engine.Queue) string { return q.Extra[engine.ExtraPolicy] }

// parsedPolicy holds what is needed to check a policy's syntax and size.
type parsedPolicy struct {
	// document is the whole policy in compact JSON.
	document   string
	statements []*policy.Elements
}

// checkLimits returns AWS's error for the first limit that the policy exceeds, or nil. The error has the
// kind overLimit, except that too many principals result in InvalidAttributeValue.
func (p parsedPolicy) checkLimits(overLimit *protocol.Kind) *protocol.Error {
	if n := len(p.statements); n > maxPolicyStatements {
		return overLimit.New(fmt.Sprintf("%d statements were found in the submitted policy, max allowed is %d", n, maxPolicyStatements))
	}

	const inStatement = "%d %s were found in a statement from the submitted policy, max allowed is %d"
	for _, s := range p.statements {
		actions := len(s.Action) + len(s.NotAction)
		principals := s.Principal.Count() + s.NotPrincipal.Count()
		switch {
		case actions > maxPolicyActions:
			return overLimit.New(fmt.Sprintf(inStatement, actions, "actions", maxPolicyActions))
		case principals > maxPolicyPrincipals:
			// AWS puts the sentence where the attribute's name belongs.
			return badAttribute(fmt.Sprintf(inStatement, principals, "principals", maxPolicyPrincipals))
		case len(s.Conditions) > maxPolicyConditions:
			return overLimit.New(fmt.Sprintf(inStatement, len(s.Conditions), "conditions", maxPolicyConditions))
		}
	}
	return nil
}

// readPolicy parses a policy and checks that SQS would accept its principals and actions.
func readPolicy(text string) (parsedPolicy, error) {
	document, ok := CompactJSON(text, maxPolicy)
	if !ok {
		return parsedPolicy{}, errors.New("the policy is not valid JSON")
	}
	if !protocol.ValidText(text) {
		return parsedPolicy{}, errors.New("the policy contains a character that SQS does not allow")
	}

	statements, err := policy.Parse(string(document))
	if err != nil {
		return parsedPolicy{}, err
	}
	for i, s := range statements {
		if err := checkPrincipals(s); err != nil {
			return parsedPolicy{}, fmt.Errorf("statement %d: %w", i+1, err)
		}
		if err := checkActions(s); err != nil {
			return parsedPolicy{}, fmt.Errorf("statement %d: %w", i+1, err)
		}
	}
	return parsedPolicy{document: string(document), statements: statements}, nil
}

// checkPrincipals rejects a statement with an empty principal list, or with both Principal and
// NotPrincipal. Like AWS, it accepts a statement with neither element, which applies to nobody.
func checkPrincipals(s *policy.Elements) error {
	if s.Principal != nil && s.NotPrincipal != nil {
		return errors.New("there are both Principal and NotPrincipal")
	}

	for _, principals := range []policy.Principals{s.Principal, s.NotPrincipal} {
		if principals != nil && len(principals) == 0 {
			return errors.New("the Principal is empty")
		}
		for kind, names := range principals {
			if len(names) == 0 {
				return fmt.Errorf("the list of %s principals is empty", kind)
			}
		}
	}
	return nil
}

func checkActions(s *policy.Elements) error {
	if s.Action != nil && s.NotAction != nil {
		return errors.New("there are both Action and NotAction")
	}

	actions := slices.Concat(s.Action, s.NotAction)
	if len(actions) == 0 {
		return errors.New("there is no Action")
	}
	for _, action := range actions {
		if !isAction(action) {
			return fmt.Errorf(`the action %.80q must be "*" or begin with "sqs:"`, action)
		}
	}
	return nil
}

// checkActionNames rejects a well-formed policy if an Action is neither "sqs:*" nor the full name of a permission,
// as SQS does. It accepts the actions that the existing queue's policy already has, because clients add a statement
// by writing the whole policy back. existing may be nil.
func checkActionNames(c Caller, document string, existing *engine.Queue) *protocol.Error {
	if document == "" || c.Lenient || c.AnyPolicyAction {
		return nil
	}

	var stored []string
	if existing != nil {
		stored = actionsOf(PolicyOf(existing))
	}

	for _, action := range actionsOf(document) {
		if !isKnownAction(action) && !slices.Contains(stored, action) {
			return invalid(action, "ActionName", textUnknownAction)
		}
	}
	return nil
}

// actionsOf returns the entries of a policy's Action elements. An empty or invalid document has none.
func actionsOf(document string) (actions []string) {
	p, _ := readPolicy(document)
	for _, s := range p.statements {
		actions = append(actions, s.Action...)
	}
	return actions
}

// isKnownAction reports whether SQS knows an action that [isAction] accepts, or the action is one of our own.
func isKnownAction(action string) bool {
	service, name, _ := strings.Cut(action, ":")
	hasName := func(op protocol.Operation) bool { return strings.EqualFold(string(op), name) }
	return strings.EqualFold(service, "queue") || slices.ContainsFunc(grantable, hasName) || slices.ContainsFunc(ownersOnly, hasName)
}

// allowsWildcardPrincipal reports whether s is an Allow statement with a wildcard principal or NotPrincipal.
func allowsWildcardPrincipal(s *policy.Elements) bool {
	unnamed := s.NotPrincipal != nil
	for _, names := range s.Principal {
		unnamed = unnamed || slices.ContainsFunc(names, func(name string) bool { return strings.Contains(name, "*") })
	}
	return s.Allow && unnamed
}

// isAction reports whether a is "*", an "sqs:" action, or one of our own "queue:"
// actions.
func isAction(a string) bool {
	if a == "*" {
		return true
	}
	service, name, _ := strings.Cut(a, ":")
	knownService := strings.EqualFold(service, "sqs") || strings.EqualFold(service, "queue")
	return knownService && name != ""
}
