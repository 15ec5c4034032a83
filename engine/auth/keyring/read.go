package keyring

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"

	"queues/engine/auth/policy"
	"queues/engine/base/arn"
	"queues/engine/base/configfile"
)

// rootName is the name of the root user of each account.
const rootName = "root"

// The forms of a principal's fields. Names are those of IAM users:
// https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_iam-quotas.html
var (
	nameForm    = form(`[\w+=,.@-]{1,64}`, "1 to 64 letters, digits and +=,.@_-")
	accountForm = form(`[0-9]{12}`, "12 digits")
	idForm      = form(`[\w.-]{1,128}`, "an ID of letters and digits")
	dateForm    = form(`[0-9]{4}-[0-9]{2}-[0-9]{2}(T[0-9:]{8}(Z|[+-][0-9:]{5}))?`, "a date like 2027-01-31 or 2027-01-31T18:00:00Z")
)

// form returns a format that requires the whole value to match pattern. hint describes the format in
// errors.
func form(pattern, hint string) configfile.Form {
	// Large repeat counts are slow to compile, and most commands read no keys file.
	compiled := sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile("^(" + pattern + ")$") })
	return configfile.Form{Matches: func(value string) bool { return compiled().MatchString(value) }, Hint: hint}
}

// reader reads a keys file.
type reader struct {
	configfile.Reader
	principals []*Principal
	issuers    []*Issuer
	accounts   policy.Accounts
	warnings   []string
	// sessionSecret is the content of sessionSecretFile, once readNamedFiles has run.
	sessionSecretFile string
	sessionSecret     Secret
	// taken holds the ARNs and IDs seen so far, which must be unique.
	taken map[string]bool
}

func newReader(path string) *reader {
	return &reader{Reader: configfile.Reader{File: path}, accounts: policy.Accounts{}, taken: map[string]bool{}}
}

func (r *reader) warn(n *yaml.Node, format string, args ...any) {
	r.warnings = append(r.warnings, r.Problem(n, format, args...).String())
}

// hiddenBreak matches what ends a line in YAML but not in an editor. It could hide a key in a comment.
var hiddenBreak = regexp.MustCompile(`\r[^\n]|\r$|\x{85}|\x{2028}|\x{2029}`)

// load returns the YAML document of a keys file or a policy file.
func (r *reader) load(data []byte) (*yaml.Node, error) {
	if hiddenBreak.Match(data) || !utf8.Valid(data) {
		return nil, fmt.Errorf("%s: not UTF-8 text with Unix or Windows line endings", r.File)
	}
	document := r.Load(data)
	return document, r.Err()
}

// read collects the principals of a file, and returns its YAML document.
func (r *reader) read(data []byte) (*yaml.Node, error) {
	document, err := r.load(data)
	if err != nil {
		return nil, err
	}

	top := document.Content[0]
	fields := r.Mapping(top, "the file", "accounts", "issuers", "principals", "sessionSecretFile")
	list := fields["principals"]
	if list == nil && r.Failures() == 0 { // the file may be half-written
		r.Fail(top, `there is no "principals:"`)
	}

	r.sessionSecretFile = r.path(fields["sessionSecretFile"])
	for _, item := range r.List(fields["accounts"]) {
		r.account(item)
	}
	for _, item := range r.List(fields["issuers"]) {
		r.issuer(item)
	}
	if len(r.issuers) > 0 && fields["sessionSecretFile"] == nil {
		r.Fail(fields["issuers"], `issuers need a "sessionSecretFile:": make that file with "openssl rand -hex 32"`)
	}

	for _, item := range r.List(list) {
		r.principal(item)
	}
	return document, r.Err()
}

// principal parses one entry of "principals", and adds it to r.principals if its basic fields are valid.
func (r *reader) principal(n *yaml.Node) {
	before := r.Failures()
	fields := r.Mapping(n, "a principal",
		"account", "expires", "facts", "id", "keys", "limit", "maxSessionDuration", "name", "policies", "queues", "role", "tokens", "topics", "trust")
	name := r.Scalar(fields["name"], nameForm)
	account := r.Scalar(fields["account"], accountForm)
	id := r.Scalar(fields["id"], idForm)
	policies := r.List(fields["policies"])
	p := &Principal{Who: identity(account, name, id), Expires: r.date(fields["expires"]), Limit: r.limit(fields["limit"])}
	p.Who.Facts = r.principalFacts(fields["facts"])

	for _, item := range r.List(fields["keys"]) {
		r.key(item, p)
	}
	for _, item := range r.List(fields["tokens"]) {
		r.token(item, p)
	}
	r.federation(fields, p)
	if r.Failures() > before {
		return // an invalid field would also be reported as missing
	}

	switch {
	case name == "":
		r.Fail(n, "this principal has no name")
	case account == "":
		r.Fail(n, `%s has no account: add one, such as account: "000000000000"`, name)
	case name == rootName && id != "":
		r.Fail(n, "%s needs no id: remove it", name)
	case name != rootName && id == "":
		r.Fail(n, "%s has no id, which stays when its keys change: add id: %s", name, newPrincipalID())
	default:
		r.unique(n, "the ARN", p.Who.ARN)
		r.unique(n, "the id", p.Who.ID)
		for _, item := range policies {
			r.policy(item, p)
		}
		r.roles(n, fields, p)
		r.principals = append(r.principals, p)
	}
}

// identity returns the IAM identity that policies are evaluated against: the account's root user if name
// is rootName, and an IAM user otherwise.
func identity(account, name, id string) policy.Principal {
	if name == rootName {
		return policy.Principal{
			Kind:    policy.Root,
			Account: account,
			ARN:     arn.Root(account).String(),
			ID:      account,
		}
	}
	return policy.Principal{
		Kind:    policy.User,
		Account: account,
		ARN:     arn.User(account, name).String(),
		Name:    name,
		ID:      id,
	}
}

// unique records text as used, and reports a problem at n if it was used before. what names the value in
// the problem, as in "the id".
func (r *reader) unique(n *yaml.Node, what, text string) {
	if r.taken[text] {
		r.Fail(n, "%s %s is already in use", what, text)
	}
	r.taken[text] = true
}

// policy compiles a policy, and adds it to p.
func (r *reader) policy(n *yaml.Node, p *Principal) {
	if n.Kind != yaml.MappingNode {
		r.Fail(n, "expected a policy, with Version and Statement")
		return
	}

	compiled, err := policy.CompileIdentity(configfile.JSON(n))
	if err != nil {
		r.Fail(n, "policy of %s: %s", p.Name(), strings.ReplaceAll(err.Error(), "\n", "; "))
		return
	}

	for _, warning := range compiled.Warnings(func(key string) bool { return states(key, r.accounts, p) }) {
		r.warn(n, "policy of %s: %s", p.Name(), warning)
	}
	p.Policies = append(p.Policies, compiled)
}

// date parses a date field. It returns the zero time if the field is absent or invalid.
func (r *reader) date(n *yaml.Node) time.Time {
	text := r.Scalar(n, dateForm)
	if text == "" {
		return time.Time{}
	}
	date, err := ParseDate(text)
	if err != nil {
		r.Fail(n, "expected %s", dateForm.Hint)
	}
	return date
}

// ParseDate parses an RFC 3339 time, or a date such as 2027-01-31, which means midnight UTC.
func ParseDate(text string) (time.Time, error) {
	for _, layout := range []string{time.DateOnly, time.RFC3339} {
		if t, err := time.Parse(layout, text); err == nil {
			return t, nil
		}
	}
	return time.Time{}, errors.New("write " + dateForm.Hint)
}

// List reads a keys file and returns its principals and any warnings.
func List(path string) ([]*Principal, []string, error) {
	r, err := readFile(path)
	if err != nil {
		return nil, nil, err
	}
	return r.principals, r.warnings, nil
}

// readFile reads a keys file, but not the files that it names.
func readFile(path string) (*reader, error) {
	data, warnings, err := configfile.Read(path)
	if err != nil {
		return nil, err
	}

	r := newReader(path)
	r.warnings = warnings
	if _, err := r.read(data); err != nil {
		return nil, err
	}
	return r, nil
}
