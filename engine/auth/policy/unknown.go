package policy

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A fact is unknown if the keys file can state its value or its absence, and states neither. A statement whose
// verdict depends on an unknown fact counts against the caller: a Deny applies, and an Allow does not.

// unknownFact returns the key if it is an unknown fact for this request, and zero otherwise.
func (r *Request) unknownFact(k key) MissingKey {
	// Nothing is unknown about a service, because SNS drops the copy that a policy denies.
	if !k.needsFact() || k.trait == absent || r.Principal.Kind == Service {
		return MissingKey{}
	}

	missing := MissingKey{Name: k.name + k.tag}
	var isKnown bool
	if k.trait == ofAccount {
		missing.Account = r.accountOf(k)
		isKnown = missing.Account == "" || r.Accounts.knows(missing.Account, k.name)
	} else {
		_, isStated := findTag(r.Principal.Facts, missing.Name)
		isKnown = isStated || r.knowsMFA(k)
	}

	if isKnown {
		return MissingKey{}
	}
	return missing
}

// knowsMFA reports whether k is a key about MFA that needs no fact of its own.
func (r *Request) knowsMFA(k key) bool {
	if !k.isAboutMFA() {
		return false
	}
	if _, isSupplied := r.supplied(k.name); isSupplied {
		return true
	}

	// A request without MFA has no age.
	present, isStated := r.Principal.Facts[MFAPresentKey]
	return isStated && present != "true"
}

// assumption says which way the statements count whose verdict depends on an unknown fact.
type assumption uint8

const (
	worstCase   assumption = iota // every Deny applies, and no Allow. Only this assumption may admit a caller.
	noStatement                   // none applies
	bestCase                      // every Allow applies, and no Deny
)

// applies reports whether a statement that depends on an unknown fact is assumed to apply.
func (a assumption) applies(s *Statement) bool {
	if s.Deny {
		return a == worstCase
	}
	return a == bestCase
}

// decideAssuming decides a single action under another assumption than the request's.
func (r *Request) decideAssuming(assumed assumption, a Actions) Decision {
	other := *r
	other.assumed = assumed
	return other.decide(a)
}

// MayBeAllowed reports whether a single action is allowed, or might be once the unknown facts are stated.
func MayBeAllowed(r *Request, a Actions) bool { return r.decideAssuming(bestCase, a).Allowed }

// UnknownFact is a fact that a policy needs, and that the keys file does not state.
type UnknownFact struct {
	MissingKey
	// Policy is the index of the policy in Request.Identity, or -1 for the queue's policy.
	Policy int
}

// UnknownFacts returns the unknown facts because of which a single action is rejected. It returns nil if the action
// is allowed, or if no values of the facts would change the reason for its rejection.
func UnknownFacts(r *Request, a Actions) []UnknownFact {
	actual := r.decide(a)
	if actual.Allowed {
		return nil
	}

	best := r.decideAssuming(bestCase, a)
	if !best.Allowed && (best.isExplicitDenial() || !actual.isExplicitDenial()) {
		return nil
	}
	lacksAllow := best.Allowed && !r.decideAssuming(noStatement, a).Allowed

	var facts []UnknownFact
	for _, e := range r.evaluations(a) {
		if !e.Statement.Deny && !lacksAllow {
			continue
		}
		for _, key := range e.Unknown {
			if fact := (UnknownFact{MissingKey: key, Policy: e.Policy}); !slices.Contains(facts, fact) {
				facts = append(facts, fact)
			}
		}
	}
	return facts
}

// TestsFacts reports whether the policy has a condition key or a variable that could be an unknown fact.
func (p *Policy) TestsFacts() bool {
	return slices.ContainsFunc(p.statements, func(s Statement) bool { return s.testsFacts() })
}

func (s *Statement) testsFacts() bool {
	if s.unsupportedKeys != nil {
		return true
	}

	for i := range s.resources {
		if s.resources[i].name.hasFactVariable() {
			return true
		}
	}

	for i := range s.conditions {
		c := &s.conditions[i]
		if c.key.needsFact() || slices.ContainsFunc(c.values, hasFactVariable) {
			return true
		}
	}
	return false
}

func (p pattern) hasFactVariable() bool {
	return slices.ContainsFunc(p.variables, func(v placeholder) bool { return v.key.needsFact() })
}

func hasFactVariable(o operand) bool {
	switch o := o.(type) {
	case exact:
		return pattern(o).hasFactVariable()
	case folded:
		return pattern(o).hasFactVariable()
	case like:
		return pattern(o).hasFactVariable()
	case arnLike:
		return slices.ContainsFunc(o.parts, pattern.hasFactVariable)
	}
	return false
}

// plainKey matches the condition keys that YAML accepts without quotes.
var plainKey = regexp.MustCompile(`^\w+:[\w/.-]+$`)

// Explain returns sentences that name an unknown fact, and give the line of the keys file that states it for a caller.
func (k MissingKey) Explain(who *Principal) string {
	if k.IsUnsupported {
		return fmt.Sprintf("A policy depends on the condition key %.200q, which this server does not support. Remove it from the policy.", k.Name)
	}
	return "A policy depends on " + k.Name + ", which this server does not know. " + k.remedy(who)
}

func (k MissingKey) remedy(who *Principal) string {
	switch {
	case strings.HasSuffix(k.Name, "OrgPaths") && k.Account != "":
		const text = `In the keys file, add '- {account: "%s", facts: {organizationId: "ID", organizationPath: "PATH"}}' under "accounts:", ` +
			`or complete the account's entry. Use "" for both if the account is in no organization.`
		return fmt.Sprintf(text, k.Account)
	case k.Account != "":
		const text = `In the keys file, add '- {account: "%s", facts: {organizationId: "ID"}}' under "accounts:". Use "" if the account is in no organization.`
		return fmt.Sprintf(text, k.Account)
	}

	name := k.Name
	if !plainKey.MatchString(name) {
		name = strconv.Quote(name)
	}
	principal := who.Name
	if who.Kind == Root {
		principal = "root"
	}

	const text = `In the keys file, add '%s: "VALUE"' under "facts:" of the principal %s in account %s. Use "" if its requests to AWS lack this key.`
	return fmt.Sprintf(text, name, principal, who.Account)
}

// Advice returns sentences that name the first few of a caller's unknown facts, and say how to state them. It
// returns "" if there are none.
func Advice(who *Principal, facts []UnknownFact) string {
	const maxNamed = 5
	var sentences []string
	for _, fact := range facts {
		sentence := fact.Explain(who)
		if len(sentences) < maxNamed && !slices.Contains(sentences, sentence) {
			sentences = append(sentences, sentence)
		}
	}
	return strings.Join(sentences, " ")
}
