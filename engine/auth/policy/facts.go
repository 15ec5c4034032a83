package policy

import (
	"cmp"
	"strings"
)

// Facts are what AWS knows by itself, but this server knows only if the operator states them in the keys
// file. They never come from a request. An empty field is unknown.
type Facts struct {
	// OrganizationID is the ID of an organization in AWS Organizations, such as "o-a1b2c3d4e5".
	OrganizationID string
	// OrganizationPath leads from the organization to the account's organizational unit, such as
	// "o-a1b2c3d4e5/r-ab12/ou-ab12-11111111/".
	OrganizationPath string
}

// Accounts maps 12-digit account IDs to their facts.
type Accounts map[string]Facts

// MissingKey is a condition key for which the server has no value. The zero value means none.
type MissingKey struct {
	// Name is the key's name, such as "aws:SourceOrgID".
	Name string
	// Account is the account whose [Facts] would supply the value. It is empty if no facts would.
	Account string
}

// fact returns the value of a key that only the operator could state, and reports whether it has one.
func (r *Request) fact(k key) (string, bool) {
	var account string
	switch k.name {
	case "aws:PrincipalOrgID", "aws:PrincipalOrgPaths":
		account = r.Principal.Account
	case "aws:ResourceOrgID", "aws:ResourceOrgPaths":
		account = r.Resource.Account
	case "aws:SourceOrgID", "aws:SourceOrgPaths":
		account, _ = r.supplied("aws:SourceAccount")
	}
	value := r.Accounts[account].OrganizationID
	if strings.HasSuffix(k.name, "Paths") {
		value = r.Accounts[account].OrganizationPath
	}
	if value == "" && r.missed != nil {
		*r.missed = MissingKey{Name: k.name + k.tag, Account: account}
	}
	return value, value != ""
}

// DependsOnMissingKey returns a condition key without which the queue's policy rejects the action, although
// some values of the missing keys might make the policy allow it. It returns zero if the policy allows the
// action, or rejects it whatever those values are.
func DependsOnMissingKey(r *Request, a Actions) MissingKey {
	if r.Queue == nil {
		return MissingKey{}
	}
	var none, denying, allowing MissingKey
	allowed := false
	for i := range r.Queue.statements {
		s := &r.Queue.statements[i]
		switch v, _ := s.evaluate(r, a); {
		case v == Applies && s.Deny:
			if denying = s.missingKey(r); denying == none {
				return none
			}
		case v == Applies:
			allowed = true
		case v == ConditionFails && !s.Deny:
			allowing = cmp.Or(allowing, s.missingKey(r))
		}
	}
	switch {
	case allowed:
		return denying
	case allowing == none:
		return none
	}
	return cmp.Or(denying, allowing)
}

// missingKey returns the first missing key that works against the caller: its condition holds in a Deny, or
// fails in an Allow. It returns zero if there is none, or if a condition fails although its keys are known.
func (s *Statement) missingKey(r *Request) (first MissingKey) {
	for i := range s.conditions {
		var missed MissingKey
		probe := *r
		probe.missed = &missed
		holds := s.conditions[i].holds(&probe)
		if !holds && missed.Name == "" {
			return MissingKey{}
		}
		if holds == s.Deny {
			first = cmp.Or(first, missed)
		}
	}
	return first
}
