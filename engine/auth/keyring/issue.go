package keyring

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"queues/engine/configfile"

	"go.yaml.in/yaml/v4"
)

// newKeyID, newPrincipalID and newTokenID make IDs in the form of AWS.
func newKeyID() string       { return "AKIA" + rand.Text()[:16] }
func newPrincipalID() string { return "AIDA" + rand.Text()[:17] }
func newTokenID() string     { return "TOKN" + rand.Text()[:tokenIDLength-4] }

// newSecret returns 200 random bits as 40 characters, the length that AWS uses.
func newSecret() string { return (rand.Text() + rand.Text())[:40] }

// newToken makes a token of 32 random bytes, which begins with its ID.
func newToken(id string) string {
	var random [32]byte
	_, _ = rand.Read(random[:]) // never fails
	return id + "_" + base64.RawURLEncoding.EncodeToString(random[:])
}

// Order describes the key or token to issue.
type Order struct {
	Account, Name string
	// Token asks for a token in place of an access key.
	Token bool
	// PolicyFile names the JSON or YAML policy of a new principal, and Expires is
	// its expiry. Both are optional.
	PolicyFile string
	Expires    time.Time
	Now        time.Time
}

// Validate returns what is wrong with the name or the account.
func (o *Order) Validate() error {
	var errs []error
	if !nameForm.MatchString(o.Name) {
		errs = append(errs, fmt.Errorf("%q cannot be the name of a principal: use %s", o.Name, nameHint))
	}
	if !accountForm.MatchString(o.Account) {
		errs = append(errs, fmt.Errorf("%q is not an account: use %s", o.Account, accountHint))
	}
	return errors.Join(errs...)
}

// Issued is a new key or token. Its secret is nowhere else.
type Issued struct {
	Owner  *Principal
	ID     string
	Secret Secret
	// Warnings are about its policy.
	Warnings []string
}

// Issue adds a key or a token to a file. It creates the principal if needed.
func Issue(path string, o Order) (Issued, error) {
	var issued Issued
	if err := o.Validate(); err != nil {
		return issued, err
	}
	field, entry := issued.entry(o)
	policy, err := issued.readPolicy(o)
	if err != nil {
		return issued, err
	}
	after, err := change(path, true, func(d *document) error {
		p := d.find(o.Account, o.Name)
		if p == nil {
			return d.add(d.tree, "principals", item(o.describe(policy)+field+":\n"+indent(entry, 2)))
		}
		if o.PolicyFile != "" || !o.Expires.IsZero() {
			return fmt.Errorf("%s is in %s already: change its policies and expiry there", o.Name, path)
		}
		return d.add(d.node(p), field, entry)
	})
	if err != nil {
		return Issued{}, err
	}
	issued.Owner = after.find(o.Account, o.Name)
	return issued, nil
}

// entry creates a key or token, and returns the name of its list and its YAML
// text.
func (i *Issued) entry(o Order) (field, text string) {
	created := "\ncreated: " + o.Now.UTC().Format(time.DateOnly)
	if o.Token {
		i.ID = newTokenID()
		token := newToken(i.ID)
		i.Secret = NewSecret(token)
		hash := sha256.Sum256([]byte(token))
		return "tokens", item("id: " + i.ID + created + "\nsha256: " + hex.EncodeToString(hash[:]) + "\n")
	}
	i.ID = newKeyID()
	secret := newSecret()
	i.Secret = NewSecret(secret)
	return "keys", item("id: " + i.ID + created + "\nsecret: " + secret + "\n")
}

// plainForm matches names that need no quotes in YAML.
var plainForm = regexp.MustCompile(`^[A-Za-z][\w.@-]*$`)

// describe writes all fields of a new principal but its keys.
func (o *Order) describe(policy string) string {
	name := o.Name
	if !plainForm.MatchString(name) {
		name = strconv.Quote(name)
	}
	text := "name: " + name + "\naccount: " + strconv.Quote(o.Account) + "\n"
	if o.Name != rootName {
		text += "id: " + newPrincipalID() + "\n"
	}
	if !o.Expires.IsZero() {
		text += "expires: " + o.Expires.UTC().Format(time.RFC3339) + "\n"
	}
	switch {
	case policy != "":
		text += "policies:\n" + indent(item(policy), 2)
	case o.Name != rootName:
		text += "policies:\n"
	}
	return text
}

// readPolicy returns an order's policy, formatted for the keys file.
func (i *Issued) readPolicy(o Order) (string, error) {
	if o.PolicyFile == "" {
		return "", nil
	}
	data, err := os.ReadFile(o.PolicyFile)
	if err != nil {
		return "", err
	}
	tree, err := parse(o.PolicyFile, data)
	if err != nil {
		return "", err
	}
	r := newReader(o.PolicyFile)
	r.policy(tree, &Principal{Who: whoIs(o.Account, o.Name, "")})
	if r.faults != nil {
		return "", errors.Join(r.faults...)
	}
	i.Warnings = r.warnings
	for n := range nodes(tree) {
		n.Style = 0 // not that of JSON
	}
	text, err := yaml.Dump(tree, yaml.WithCompactSeqIndent(false), yaml.WithQuotePreference(yaml.QuoteDouble))
	return string(text), err
}

// SetDisabled disables a key or token in a file, or enables it.
func SetDisabled(path, id string, disabled bool) error {
	_, err := change(path, false, func(d *document) error {
		list, i := d.credential(id)
		if list == nil {
			return fmt.Errorf("%s has no key or token %s: \"queues keys list\" shows them", path, id)
		}
		d.setDisabled(list.Content[i], disabled)
		return nil
	})
	return err
}

// Remove removes a key or token from a file, given its ID, or a principal with
// all its keys, given its name, ID or ARN.
func Remove(path, what string) error {
	_, err := change(path, false, func(d *document) error {
		if list, i := d.credential(what); list != nil {
			d.cut(list, i)
			return nil
		}
		var found []int
		var arns []string
		for i, p := range d.principals {
			if what == p.Name() || what == p.Who.ID || what == p.Who.ARN {
				found, arns = append(found, i), append(arns, p.Who.ARN)
			}
		}
		switch len(found) {
		case 0:
			return fmt.Errorf("%s has no key, token or principal %s: \"queues keys list\" shows them", path, what)
		case 1:
			d.cut(field(d.tree, "principals"), found[0])
			return nil
		}
		return fmt.Errorf("%s is ambiguous: use one of %s", what, strings.Join(arns, ", "))
	})
	return err
}

// List reads the principals of a file, with warnings about it.
func List(path string) ([]*Principal, []string, error) {
	t, err := configfile.Follow(path)
	if err != nil {
		return nil, nil, err
	}
	data, warnings, err := t.Read(path)
	if err != nil {
		return nil, nil, err
	}
	r := newReader(path)
	r.warnings = warnings
	_, err = r.read(data)
	return r.principals, r.warnings, err
}
