package keyring

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"go.yaml.in/yaml/v4"

	"queues/engine/base/configfile"
	"queues/engine/base/textfile"
)

// newKeyID, newPrincipalID and newTokenID return random IDs in AWS's format.
func newKeyID() string                { return "AKIA" + rand.Text()[:16] }
func newPrincipalID() string          { return "AIDA" + rand.Text()[:17] }
func newTokenID(prefix string) string { return prefix + rand.Text()[:tokenIDLength-len(prefix)] }

// newSecret returns 200 random bits as 40 characters, the length that AWS uses.
func newSecret() string { return (rand.Text() + rand.Text())[:40] }

// newToken returns a token that consists of its ID and 32 random bytes.
func newToken(id string) string {
	var random [32]byte
	_, _ = rand.Read(random[:]) // never fails
	return id + "_" + base64.RawURLEncoding.EncodeToString(random[:])
}

// Request describes the key or token to issue.
type Request struct {
	Account string
	Name    string
	// Token asks for a token in place of an access key.
	Token bool
	// EndpointToken asks for an endpoint token instead. From has its source networks, in CIDR notation.
	EndpointToken bool
	From          []string
	// Roles and PolicyFile optionally give a new principal its permissions. PolicyFile is the path of a
	// JSON or YAML policy.
	Roles      Roles
	PolicyFile string
	// Expires is when the key or token expires; zero for never.
	Expires time.Time
	Now     time.Time
}

// Validate checks the request's name, account, roles and source networks.
func (r *Request) Validate() error {
	_, networksErr := sourceNetworks(r.Name, r.EndpointToken, r.From)
	errs := []error{r.Roles.validate(r.Name), networksErr}
	if !nameForm.Matches(r.Name) {
		errs = append(errs, fmt.Errorf("%q cannot be the name of a principal: use %s", r.Name, nameForm.Hint))
	}
	if !accountForm.Matches(r.Account) {
		errs = append(errs, fmt.Errorf("%q is not an account: use %s", r.Account, accountForm.Hint))
	}
	return errors.Join(errs...)
}

// Issued is a new key or token. This is the only time that its secret is shown.
type Issued struct {
	Owner  *Principal
	ID     string
	Secret Secret
	// Warnings are about its policy.
	Warnings []string
}

// Issue adds a key or a token to a file. It creates the file and the principal if needed.
func Issue(path string, request Request) (Issued, error) {
	if err := request.Validate(); err != nil {
		return Issued{}, err
	}

	policy, warnings, err := request.readPolicy(path)
	if err != nil {
		return Issued{}, err
	}

	issued, credential := request.newCredential()
	after, err := change(path, template, func(e *editor) error { return e.add(request, policy, credential) })
	if err != nil {
		return Issued{}, err
	}

	issued.Owner = after.find(request.Account, request.Name)
	issued.Warnings = warnings
	return issued, nil
}

// add adds a credential to the requested principal, which it creates with the optional policy if
// necessary. It fails if the request would change an existing principal's roles or policies.
func (e *editor) add(request Request, policy, credential *yaml.Node) error {
	list := "keys"
	if request.Token || request.EndpointToken {
		list = "tokens"
	}

	p := e.find(request.Account, request.Name)
	if p == nil {
		principal := request.newPrincipal(policy)
		configfile.Append(principal, list, credential)
		configfile.Append(e.top, "principals", principal)
		return nil
	}

	changesRoles := len(request.Roles.Names) > 0 && !request.Roles.equal(p.Roles)
	if policy != nil || changesRoles {
		return fmt.Errorf("%s is in %s already: change its role and policies there", request.Name, e.File)
	}
	configfile.Append(e.node(p), list, credential)
	return nil
}

// newCredential creates a key or token, and its entry in the file.
func (r *Request) newCredential() (Issued, *yaml.Node) {
	id := newKeyID()
	switch {
	case r.EndpointToken:
		id = newTokenID(endpointPrefix)
	case r.Token:
		id = newTokenID(bearerPrefix)
	}

	n := configfile.NewMapping()
	configfile.Set(n, "id", configfile.NewString(id))
	configfile.Set(n, "created", configfile.NewPlain(r.Now.UTC().Format(time.DateOnly)))
	if !r.Expires.IsZero() {
		configfile.Set(n, "expires", configfile.NewPlain(r.Expires.UTC().Format(time.RFC3339)))
	}
	for _, network := range r.From {
		configfile.Append(n, "from", configfile.NewString(network))
	}

	if r.Token || r.EndpointToken {
		token := newToken(id)
		hash := sha256.Sum256([]byte(token))
		configfile.Set(n, "sha256", configfile.NewString(hex.EncodeToString(hash[:])))
		return Issued{ID: id, Secret: NewSecret(token)}, n
	}

	secret := newSecret()
	configfile.Set(n, "secret", configfile.NewString(secret))
	return Issued{ID: id, Secret: NewSecret(secret)}, n
}

// newPrincipal returns the entry of a principal without credentials.
func (r *Request) newPrincipal(policy *yaml.Node) *yaml.Node {
	n := configfile.NewMapping()
	configfile.Set(n, "name", configfile.NewString(r.Name))
	configfile.Set(n, "account", configfile.NewString(r.Account))
	if r.Name != rootName {
		configfile.Set(n, "id", configfile.NewString(newPrincipalID()))
	}

	r.Roles.writeTo(n)
	switch {
	case policy != nil:
		configfile.Append(n, "policies", policy)
	case r.Name != rootName && len(r.Roles.Names) == 0:
		configfile.Set(n, "policies", configfile.NewNull()) // shows where to write one
	}
	return n
}

// readPolicy checks the policy file, and returns it in block style. Without a file it returns nil.
func (r *Request) readPolicy(keysFile string) (policy *yaml.Node, warnings []string, err error) {
	if r.PolicyFile == "" {
		return nil, nil, nil
	}

	data, err := textfile.Read(r.PolicyFile, textfile.MaxBytes)
	if err != nil {
		return nil, nil, err
	}

	file := newReader(r.PolicyFile)
	file.accounts, _ = ListAccounts(keysFile) // only for warnings, and the keys file may not exist yet
	document, err := file.load(data)
	if err != nil {
		return nil, nil, err
	}

	policy = document.Content[0]
	file.policy(policy, &Principal{Who: identity(r.Account, r.Name, "")})
	for n := range configfile.Nodes(policy) {
		n.Style = 0
	}
	return policy, file.warnings, file.Err()
}
