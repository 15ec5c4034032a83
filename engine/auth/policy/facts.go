package policy

import (
	"cmp"
	"iter"
	"slices"
	"strings"
)

// Facts are what AWS knows about an account by itself, but this server knows only if the operator states them in the keys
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

// HasFact reports whether any account has a value for a condition key.
func (all Accounts) HasFact(key string) bool {
	for _, facts := range all {
		if facts.value(key) != "" {
			return true
		}
	}
	return false
}

func (f Facts) value(key string) string {
	switch {
	case strings.HasPrefix(key, "aws:Vpce"): // the endpoint's organization is a fact of the principal
		return ""
	case strings.HasSuffix(key, "OrgPaths"):
		return f.OrganizationPath
	case strings.HasSuffix(key, "OrgID"):
		return f.OrganizationID
	}
	return ""
}

var (
	// changedKeys have other values in a request to this server than in the same caller's request to AWS.
	changedKeys = []string{"aws:SourceIp", "aws:TokenIssueTime", "aws:userid"}
	// nameKeys have the same values as on AWS if the principal has the name and the type of its IAM identity.
	nameKeys = []string{"aws:PrincipalArn", "aws:PrincipalType", "aws:username"}
)

// needsFact reports whether only the operator can supply the key.
func (k key) needsFact() bool {
	return k.trait == absent || k.trait == stated || k.name == "aws:PrincipalTag/"
}

// PrincipalKey returns AWS's spelling of a condition key, and reports whether [Principal].Facts may state it.
func PrincipalKey(name string) (string, bool) {
	k, err := findKey(name, 0)
	if err != nil {
		return "", false
	}

	isStatable := (k.needsFact() && k.trait != stated) || slices.Contains(changedKeys, k.name) || slices.Contains(nameKeys, k.name)
	return k.name + k.tag, isStatable
}

// IsNetworkKey reports whether a condition key, in AWS's spelling, describes the network that a request comes from.
func IsNetworkKey(name string) bool {
	return !strings.Contains(name, "/") && (strings.Contains(name, "Vpc") || name == "aws:SourceIp" || name == "aws:Ec2InstanceSourcePrivateIPv4")
}

// MissingKey is a condition key whose value on AWS the server does not know. The zero value means none.
type MissingKey struct {
	// Name is the key's name, such as "aws:SourceOrgID".
	Name string
	// Account is the account whose [Facts] would supply the value. It is empty if no account's would.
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
		if r.Principal.Kind != Service { // only a service acts for a source, on AWS too
			return "", false
		}
		account, _ = r.supplied("aws:SourceAccount")
	}

	value := r.Accounts[account].value(k.name)
	if value == "" && r.missed != nil {
		*r.missed = MissingKey{Name: k.name + k.tag, Account: account}
	}
	return value, value != ""
}

// statements yields the statements of the principal's policies, and of the queue's policy if it applies to the action.
func (r *Request) statements(a Actions) iter.Seq[*Statement] {
	policies := r.Identity
	if r.Queue != nil && a&withoutQueue == 0 {
		policies = append(slices.Clip(policies), r.Queue)
	}

	return func(yield func(*Statement) bool) {
		for _, p := range policies {
			for i := range p.statements {
				if !yield(&p.statements[i]) {
					return
				}
			}
		}
	}
}

// Values for the result parameter of [Statement.missingKey].
const (
	inHoldingCondition = true
	inFailingCondition = false
)

// DependsOnMissingKey returns a condition key without which the policies reject the action, although
// some values of the missing keys might make them allow it. It returns zero if they allow the
// action, or reject it whatever those values are. The principal must be a service, or belong to the queue's account.
func DependsOnMissingKey(r *Request, a Actions) MissingKey {
	var noKey, denying, allowing MissingKey
	allowed := r.Principal.Kind == Root
	for s := range r.statements(a) {
		switch v, _ := s.evaluate(r, a); {
		case v == Applies && s.Deny:
			if denying = s.missingKey(r, inHoldingCondition); denying == noKey {
				return noKey
			}
		case v == Applies:
			allowed = true
		case (v == ConditionFails || v == OtherResource) && !s.Deny:
			allowing = cmp.Or(allowing, s.missingKey(r, inFailingCondition))
		}
	}

	switch {
	case allowed:
		return denying
	case allowing == noKey:
		return noKey
	}
	return cmp.Or(denying, allowing)
}

// UnenforcedDenial returns a Deny statement that does not apply to the action only because a key is
// missing, and that key. It returns nil if there is none.
func UnenforcedDenial(r *Request, a Actions) (*Statement, MissingKey) {
	for s := range r.statements(a) {
		if v, _ := s.evaluate(r, a); (v == ConditionFails || v == OtherResource) && s.Deny {
			if key := s.missingKey(r, inFailingCondition); key.Name != "" {
				return s, key
			}
		}
	}
	return nil, MissingKey{}
}

// ExemptsByName reports whether the statement is a Deny that spares the callers that it names.
func (s *Statement) ExemptsByName() bool {
	if !s.Deny {
		return false
	}

	excludesNames := func(c condition) bool { return c.negated && slices.Contains(nameKeys, c.key.name) }
	return s.exceptPrincipals || slices.ContainsFunc(s.conditions, excludesNames)
}

// missingKey returns the first missing key whose condition has the given result, where the statement's resources
// count as a condition. It returns zero if there is none, or if a condition fails although its keys are known.
func (s *Statement) missingKey(r *Request, result bool) (first MissingKey) {
	if s.resources != nil {
		covers, missed := s.probeResources(*r)
		holds := covers != s.exceptResources
		if !holds && missed.Name == "" {
			return MissingKey{}
		}
		if holds == result {
			first = missed
		}
	}

	for i := range s.conditions {
		var missed MissingKey
		probe := *r
		probe.missed = &missed
		probe.comparedBytes = 0
		holds := s.conditions[i].holds(&probe)
		if !holds && s.conditions[i].mayHoldOnAWS(&probe) {
			missed = MissingKey{Name: s.conditions[i].key.name}
		}

		if !holds && missed.Name == "" {
			return MissingKey{}
		}
		if holds == result {
			first = cmp.Or(first, missed)
		}
	}
	return first
}

// anyValue widens a pattern so that it matches whatever its variables are. It also replaces each ?, which is
// allowed between two * only in short patterns.
var anyValue = strings.NewReplacer(variable, anyText, anyOne, anyText)

// probeResources reports whether one of the statement's resources covers the request's. If not, it returns a missing
// key whose value in a policy variable could change that.
func (s *Statement) probeResources(r Request) (covers bool, first MissingKey) {
	r.comparedBytes = 0
	for _, p := range s.resources {
		var missed MissingKey
		r.missed = &missed
		if p.covers(&r) {
			return true, MissingKey{}
		}

		if r.Principal.Kind == Session && p.covers(r.inOtherForm()) {
			first = cmp.Or(first, MissingKey{Name: "aws:username"})
		}

		p.name = pattern{text: anyValue.Replace(p.name.text)}
		if missed.Name != "" && p.covers(&r) {
			first = cmp.Or(first, missed)
		}
	}
	return false, first
}

// inOtherForm returns the request as it would be if a user were the role of the same name, or the reverse. A principal
// of the keys file is a user or a role depending on its credentials, so it may stand for either IAM identity.
func (r *Request) inOtherForm() *Request {
	other := *r
	other.missed = nil

	switch who := &other.Principal; who.Kind {
	case User:
		who.Kind = Session
		who.Role = strings.Replace(who.ARN, ":user/", ":role/", 1)
	case Session:
		who.Kind = User
		who.ARN = strings.Replace(who.Role, ":role/", ":user/", 1)
	default: // other principals have one form
	}
	return &other
}

// mayHoldOnAWS reports whether a condition on one of the nameKeys would hold if the principal had its other form, or an
// IAM path. The server knows the value on AWS only if the key is stated.
func (c *condition) mayHoldOnAWS(r *Request) bool {
	if _, isStated := findTag(r.Principal.Facts, c.key.name); isStated || c.negated || !slices.Contains(nameKeys, c.key.name) {
		return false
	}
	if c.key.name != "aws:PrincipalArn" {
		return c.holds(r.inOtherForm())
	}
	return c.holdsWithPath(r) || c.holdsWithPath(r.inOtherForm())
}

// holdsWithPath reports whether a condition on aws:PrincipalArn would hold if the principal had the IAM path that the
// condition names, such as /service-role/.
func (c *condition) holdsWithPath(r *Request) bool {
	callerARN, _ := r.value(c.key)
	prefix, _, hasName := strings.Cut(callerARN, "/")
	return hasName && slices.ContainsFunc(c.values, func(v operand) bool {
		var text string
		switch v := v.(type) {
		case exact:
			text = v.text
		case folded:
			text = v.text
		case like:
			text = v.text
		case arnLike:
			if v.parts != nil {
				text = v.parts[len(v.parts)-1].text
			}
		}

		_, name, _ := strings.Cut(text, "/")
		withPath := prefix + "/" + strings.TrimSuffix(name, baseName(name)) + baseName(callerARN)
		return matchesOperand(r, v, callerARN) || matchesOperand(r, v, withPath)
	})
}
