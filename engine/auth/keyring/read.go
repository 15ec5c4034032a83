package keyring

import (
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"

	"queues/engine/auth/policy"
)

// rootName is the name of the root user of each account.
const rootName = "root"

// weakSecret is the length below which a secret can be guessed.
const weakSecret = 16

// The forms of texts in the file. Names are those of IAM.
var (
	accountForm = regexp.MustCompile(`^[0-9]{12}$`)
	nameForm    = regexp.MustCompile(`^[\w+=,.@-]{1,64}$`)
	idForm      = regexp.MustCompile(`^[\w.-]{1,128}$`)
	secretForm  = regexp.MustCompile(`^[!-~]+$`)
	tokenIDForm = regexp.MustCompile(`^TOKN[A-Z2-7]{16}$`)
	hashForm    = regexp.MustCompile(`^[0-9a-f]{64}$`)
	dateForm    = regexp.MustCompile(`^[0-9]{4}-[0-9]{2}-[0-9]{2}(T[0-9:]{8}(Z|[+-][0-9:]{5}))?$`)
	flagForm    = regexp.MustCompile(`^(true|false)$`)
)

// reader parses a file of principals and collects all errors. An error names
// the line but never quotes it, since it may hold a misplaced secret.
type reader struct {
	path       string
	principals []*Principal
	warnings   []string
	faults     []error
	// taken holds the names and IDs seen so far, which must be unique.
	taken map[string]bool
}

func newReader(path string) *reader { return &reader{path: path, taken: make(map[string]bool)} }

// place returns a node's file and line as a message prefix.
func (r *reader) place(n *yaml.Node) string { return fmt.Sprintf("%s:%d: ", r.path, n.Line) }

func (r *reader) wrong(n *yaml.Node, format string, args ...any) {
	r.faults = append(r.faults, errors.New(r.place(n)+fmt.Sprintf(format, args...)))
}

func (r *reader) warn(n *yaml.Node, format string, args ...any) {
	r.warnings = append(r.warnings, r.place(n)+fmt.Sprintf(format, args...))
}

// read reads a file and returns it as a tree.
func (r *reader) read(data []byte) (*yaml.Node, error) {
	tree, err := parse(r.path, data)
	if err != nil {
		return nil, err
	}
	listed := false
	r.object(tree, "the file", map[string]func(*yaml.Node){
		"principals": func(v *yaml.Node) { listed = true; r.list(v, r.principal) },
	})
	if !listed && r.faults == nil { // half a file, perhaps
		r.wrong(tree, `there is no "principals:"`)
	}
	return tree, errors.Join(r.faults...)
}

// oddBreak matches what ends a line in YAML and not in an editor.
var oddBreak = regexp.MustCompile(`\r[^\n]|\r$|\x{85}|\x{2028}|\x{2029}`)

// parse reads YAML. Its errors do not quote it.
func parse(path string, data []byte) (*yaml.Node, error) {
	if oddBreak.Match(data) || !utf8.Valid(data) {
		return nil, fmt.Errorf("%s: not UTF-8 text with Unix or Windows line endings", path)
	}
	var document yaml.Node
	if err := yaml.Load(data, &document); err != nil {
		wrong, ok := errors.AsType[*yaml.LoadError](err)
		switch {
		case !ok:
			return nil, fmt.Errorf("%s: this is not YAML", path)
		case wrong.Mark.Line == 0:
			return nil, fmt.Errorf("%s: this is not YAML: %s", path, strings.TrimPrefix(wrong.Message, "yaml: "))
		case wrong.Stage == yaml.ComposerStage:
			return nil, fmt.Errorf("%s:%d: %s", path, wrong.Mark.Line, noAliases)
		}
		return nil, fmt.Errorf("%s:%d: this is not YAML: %s", path, wrong.Mark.Line, wrong.Message)
	}
	tree := document.Content[0]
	for n := range nodes(tree) {
		if n.Kind == yaml.AliasNode {
			return nil, fmt.Errorf("%s:%d: %s", path, n.Line, noAliases)
		}
	}
	return tree, nil
}

const noAliases = "aliases, which begin with *, are not known here: write the text itself, in quotes if it begins so"

// object reads a mapping, each field by its function.
func (r *reader) object(n *yaml.Node, what string, fields map[string]func(*yaml.Node)) {
	if n.Kind != yaml.MappingNode {
		r.wrong(n, "%s has to be lines of \"field: value\"", what)
		return
	}
	seen := make(map[string]bool)
	for i := 0; i < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		switch read := fields[key.Value]; {
		case read == nil || key.Kind != yaml.ScalarNode:
			r.wrong(key, "this field is not known: %s has %s", what, strings.Join(slices.Sorted(maps.Keys(fields)), ", "))
		case seen[key.Value]:
			r.wrong(key, "%s is there twice", key.Value)
		default:
			seen[key.Value] = true
			read(value)
		}
	}
}

// list reads a list. A field without a value is an empty one.
func (r *reader) list(n *yaml.Node, read func(*yaml.Node)) {
	switch {
	case n.Kind == yaml.SequenceNode:
		for _, item := range n.Content {
			read(item)
		}
	case !isNull(n):
		r.wrong(n, `there has to be a list here, each item of which begins with "- "`)
	}
}

// text returns a function that reads a string matching form into a variable.
func (r *reader) text(into *string, form *regexp.Regexp, hint string) func(*yaml.Node) {
	return func(n *yaml.Node) {
		if n.Kind != yaml.ScalarNode || !form.MatchString(n.Value) {
			r.wrong(n, "there has to be %s here", hint)
			return
		}
		*into = n.Value
	}
}

// date returns a function that reads a day or a time.
func (r *reader) date(into *time.Time) func(*yaml.Node) {
	return func(n *yaml.Node) {
		var text string
		r.text(&text, dateForm, dateHint)(n)
		if text == "" {
			return
		}
		var err error
		if *into, err = ParseDate(text); err != nil {
			r.wrong(n, "there has to be %s here", dateHint)
		}
	}
}

// Hints that describe the expected form of a value.
const (
	nameHint    = "1 to 64 letters, digits and +=,.@_-"
	accountHint = "12 digits"
	dateHint    = "a date like 2027-01-31 or 2027-01-31T18:00:00Z"
)

// ParseDate reads a day, which means its beginning in UTC, or a time.
func ParseDate(text string) (time.Time, error) {
	for _, layout := range []string{time.DateOnly, time.RFC3339} {
		if t, err := time.Parse(layout, text); err == nil {
			return t, nil
		}
	}
	return time.Time{}, errors.New("write " + dateHint)
}

// principal reads an item of the list of principals.
func (r *reader) principal(n *yaml.Node) {
	p := &Principal{}
	var name, account, id string
	var policies []*yaml.Node
	before := len(r.faults)
	r.object(n, "a principal", map[string]func(*yaml.Node){
		"name":     r.text(&name, nameForm, nameHint),
		"account":  r.text(&account, accountForm, accountHint),
		"id":       r.text(&id, idForm, "an ID of letters and digits"),
		"expires":  r.date(&p.Expires),
		"limit":    r.limit(&p.Limit),
		"policies": func(v *yaml.Node) { r.list(v, func(item *yaml.Node) { policies = append(policies, item) }) },
		"keys":     func(v *yaml.Node) { r.list(v, func(item *yaml.Node) { r.key(item, p) }) },
		"tokens":   func(v *yaml.Node) { r.list(v, func(item *yaml.Node) { r.token(item, p) }) },
	})
	switch {
	case len(r.faults) > before:
		return // more would confuse
	case name == "":
		r.wrong(n, "this principal has no name")
		return
	case account == "":
		r.wrong(n, `%s has no account: add one, such as account: "000000000000"`, name)
		return
	case name == rootName && id != "":
		r.wrong(n, "%s needs no id: remove it", name)
		return
	case name != rootName && id == "":
		r.wrong(n, "%s has no id, which stays when its keys change: add id: %s", name, newPrincipalID())
		return
	}
	p.Who = whoIs(account, name, id)
	r.once(n, "the ARN", p.Who.ARN)
	r.once(n, "the id", p.Who.ID)
	for _, item := range policies {
		r.policy(item, p)
	}
	r.principals = append(r.principals, p)
}

// whoIs is the principal as policies see it.
func whoIs(account, name, id string) policy.Principal {
	if name == rootName {
		return policy.Principal{Kind: policy.Root, Account: account, ARN: "arn:aws:iam::" + account + ":root", ID: account}
	}
	return policy.Principal{Kind: policy.User, Account: account, ARN: "arn:aws:iam::" + account + ":user/" + name, Name: name, ID: id}
}

// once rejects duplicates.
func (r *reader) once(n *yaml.Node, what, text string) {
	if r.taken[text] {
		r.wrong(n, "%s %s is already in use", what, text)
	}
	r.taken[text] = true
}

// policy compiles a policy of a principal.
func (r *reader) policy(n *yaml.Node, p *Principal) {
	if n.Kind != yaml.MappingNode {
		r.wrong(n, "there has to be a policy here, with Version and Statement")
		return
	}
	compiled, err := policy.CompileIdentity(string(appendJSON(nil, n)))
	if err != nil {
		r.wrong(n, "policy of %s: %s", p.Name(), strings.ReplaceAll(err.Error(), "\n", "; "))
		return
	}
	for _, warning := range compiled.Warnings() {
		r.warn(n, "policy of %s: %s", p.Name(), warning)
	}
	p.Policies = append(p.Policies, compiled)
}

// credential returns the fields that keys and tokens have in common, beside one
// of their own.
func (r *reader) credential(c *Credential, id *regexp.Regexp, field string, read func(*yaml.Node)) map[string]func(*yaml.Node) {
	return map[string]func(*yaml.Node){
		"id":      r.text(&c.ID, id, `an ID as "queues keys new" makes it`),
		"created": r.date(&c.Created),
		"disabled": func(n *yaml.Node) {
			var flag string
			r.text(&flag, flagForm, "true or false")(n)
			c.Disabled = flag != "false"
		},
		field: read,
	}
}

// key reads an access key.
func (r *reader) key(n *yaml.Node, p *Principal) {
	var secret, session string
	k := &Key{Credential: Credential{Owner: p}}
	before := len(r.faults)
	fields := r.credential(&k.Credential, idForm, "secret", r.text(&secret, secretForm, "a secret without spaces"))
	fields["limit"] = r.limit(&k.Limit)
	fields["session_token"] = r.text(&session, secretForm, "a session token without spaces")
	r.object(n, "a key", fields)
	switch {
	case len(r.faults) > before:
		return
	case k.ID == "" || secret == "":
		r.wrong(n, "a key needs id and secret")
		return
	case len(secret) < weakSecret:
		r.warn(n, "the secret of %s is short and can be guessed", k.ID)
	}
	r.once(n, "the id", k.ID)
	k.Secret, k.SessionToken = NewSecret(secret), NewSecret(session)
	p.Keys = append(p.Keys, k)
}

// token reads the hash of a token.
func (r *reader) token(n *yaml.Node, p *Principal) {
	var hash string
	t := &Token{Credential: Credential{Owner: p}}
	before := len(r.faults)
	r.object(n, "a token", r.credential(&t.Credential, tokenIDForm, "sha256", r.text(&hash, hashForm, "the SHA-256 of the token, 64 digits")))
	if len(r.faults) > before {
		return
	}
	if t.ID == "" || hash == "" {
		r.wrong(n, "a token needs id and sha256")
		return
	}
	r.once(n, "the id", t.ID)
	_, _ = hex.Decode(t.hash[:], []byte(hash)) // its form is right
	p.Tokens = append(p.Tokens, t)
}
