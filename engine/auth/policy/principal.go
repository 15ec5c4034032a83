package policy

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"queues/engine/base/arn"
)

// Kind is the type of a principal.
type Kind uint8

// The kinds of principals.
const (
	Anonymous Kind = iota // the sender of an unsigned request
	Root                  // the root user of an account
	User
	Session   // an assumed-role session
	Federated // an STS federated user
	Service   // such as sns.amazonaws.com, on behalf of a resource
)

// Principal is the caller of a request. The zero value is an anonymous caller.
type Principal struct {
	Kind Kind
	// Account is empty for services and anonymous callers.
	Account string
	// ARN identifies the principal in policies and error messages. For a session it is the assumed-role
	// ARN.
	ARN string
	// Name is the user name without its path, the session's role name, or the service name.
	Name string
	// Role is the ARN of a session's role, with its path.
	Role string
	// ID is stable and never reused.
	ID string
	// Facts maps condition keys to the values that the operator has stated for this principal. An empty
	// value states that its requests lack the key on AWS too. See [PrincipalKey] for the keys.
	Facts map[string]string
}

// ParsePrincipal parses an ARN, a service name or "anonymous". The result has
// no ID and no facts, and a role has no path: a session's ARN does not include
// it.
func ParsePrincipal(text string) (Principal, error) {
	if text == "anonymous" {
		return Principal{}, nil
	}
	if !strings.Contains(text, ":") && strings.HasSuffix(text, ".amazonaws.com") {
		return Principal{Kind: Service, Name: text}, nil
	}

	a, ok := arn.ParseSimple(text)
	if !ok || !isAccount(a.Account) {
		return Principal{}, fmt.Errorf("%q is not the ARN of a user, a session or an account", text)
	}

	p := Principal{Account: a.Account, ARN: text}
	kind, name, _ := strings.Cut(a.Resource, "/")
	switch a.Service + " " + kind {
	case "iam root":
		p.Kind = Root
		return p, nil
	case "iam user":
		p.Kind = User
		p.Name = baseName(name)
	case "sts federated-user":
		p.Kind = Federated
		p.Name = name
	case "sts assumed-role":
		p.Kind = Session
		p.Name, _, _ = strings.Cut(name, "/")
		p.Role = arn.ARN{
			Partition: a.Partition,
			Service:   "iam",
			Account:   a.Account,
			Resource:  "role/" + p.Name,
		}.String()
	}

	if p.Name == "" {
		return Principal{}, fmt.Errorf("%q is not the ARN of a user, a session or an account", text)
	}
	return p, nil
}

// serviceNames returns the names of the calling service, or nil if the caller is no service. Besides its
// global name, a service has a regional name such as sns.af-south-1.amazonaws.com. Between regions, AWS uses
// the name in whichever is an opt-in region, so the names for both the source and the resource count.
//
// https://docs.aws.amazon.com/sns/latest/dg/sns-cross-region-delivery.html
func (r *Request) serviceNames() []string {
	if r.Principal.Kind != Service {
		return nil
	}

	service, _, _ := strings.Cut(r.Principal.Name, ".")
	sourceARN, _ := r.supplied("aws:SourceArn")
	source, _ := arn.Parse(sourceARN)

	names := []string{r.Principal.Name}
	for _, region := range []string{source.Region, r.Resource.Region} {
		if region != "" {
			names = append(names, service+"."+region+".amazonaws.com")
		}
	}
	return names
}

var snsName = regexp.MustCompile(`^sns\.([^.]+\.)?amazonaws\.com$`)

// IsSNS reports whether name is the global or a regional service principal of SNS, with which the topics of
// every account send to queues.
func IsSNS(name string) bool { return snsName.MatchString(name) }

// baseName returns the part of s after the last slash.
func baseName(s string) string { return s[strings.LastIndexByte(s, '/')+1:] }

// isAccount reports whether s is a 12-digit account ID.
func isAccount(s string) bool { return len(s) == 12 && strings.Trim(s, "0123456789") == "" }

// principalMatch is how a policy's Principal element matches a caller.
type principalMatch uint8

const (
	notNamed principalMatch = iota
	// accountNamed matches through the caller's account. The queue then delegates
	// the decision to that account.
	accountNamed
	named
)

// principalPattern is one entry of a policy's element Principal.
//
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_principal.html
type principalPattern struct {
	kind    patternKind
	account string // of accounts, roles and users
	name    string
}

type patternKind uint8

const (
	anybody patternKind = iota
	anAccount
	aRole // every session of it
	aService
	onePrincipal // by ARN or ID
	nobody
)

// parsePrincipalPattern parses one "AWS" entry of a Principal element. An ARN that contains a wildcard
// matches nobody, because principal names cannot contain wildcards.
func parsePrincipalPattern(text string) principalPattern {
	// The first part is not checked, so that a stored denial with "ARN:" still applies.
	_, rest, _ := strings.Cut(text, ":")
	a, ok := arn.ParseSimple("arn:" + rest)
	ofIAM := ok && a.Service == "iam" && isAccount(a.Account)

	switch {
	case text == "*":
		return principalPattern{kind: anybody}
	case isAccount(text):
		return principalPattern{kind: anAccount, account: text}
	case text == "" || strings.ContainsAny(text, "*?"):
		return principalPattern{kind: nobody}
	case ofIAM && a.Resource == "root":
		return principalPattern{kind: anAccount, account: a.Account}
	case ofIAM && strings.HasPrefix(a.Resource, "role/"):
		return principalPattern{kind: aRole, account: a.Account, name: baseName(a.Resource)}
	case ofIAM && strings.HasPrefix(a.Resource, "user/"):
		return principalPattern{kind: onePrincipal, account: a.Account, name: text}
	}
	return principalPattern{kind: onePrincipal, name: text}
}

// sharesName reports whether the entry is a user or a role with the account and the final name of the caller, or of
// its stated aws:PrincipalArn. One principal of the keys file is a user or a role depending on its credentials, and
// has no path, so neither says which IAM identity it stands for.
func (pp *principalPattern) sharesName(p *Principal) bool {
	if pp.account == "" || pp.name == "" {
		return false
	}

	name := baseName(pp.name)
	if p.Account == pp.account && p.Name == name {
		return true
	}

	text, isStated := p.Facts["aws:PrincipalArn"]
	if !isStated {
		return false
	}
	stated, _ := arn.ParseSimple(text)
	return stated.Account == pp.account && baseName(stated.Resource) == name
}

// match reports whether the entry names the caller itself, only its account, or neither.
func (pp *principalPattern) match(r *Request) principalMatch {
	p := &r.Principal
	var is bool
	switch pp.kind {
	case anybody:
		is = true
	case anAccount:
		if p.Account == pp.account && p.Kind != Root {
			return accountNamed
		}
		is = p.Account == pp.account
	case aRole:
		is = p.Kind == Session && p.Account == pp.account && p.Name == pp.name
	case aService:
		is = p.Kind == Service && (p.Name == pp.name || slices.Contains(r.serviceNames(), pp.name))
	case onePrincipal:
		id, _, _ := strings.Cut(p.ID, ":") // a session's ID begins with the role's
		is = p.Account != "" && (p.ARN == pp.name || id == pp.name)
	}

	if is {
		return named
	}
	return notNamed
}
