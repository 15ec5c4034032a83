package keyring

import (
	"fmt"

	"queues/engine/base/configfile"
)

// The environment variables for a key pair. With the suffix _FILE, each names a
// file that holds the value, as with Docker secrets.
const (
	idVariable     = "QUEUES_ACCESS_KEY_ID"
	secretVariable = "QUEUES_SECRET_ACCESS_KEY"
	fileSuffix     = "_FILE"
)

// Variables returns the names of the environment variables that this package reads.
func Variables() []string {
	return []string{idVariable, secretVariable, idVariable + fileSuffix, secretVariable + fileSuffix}
}

// inEnvironment reports whether any of the access key environment variables is set.
func (o *Options) inEnvironment() bool {
	if o.Getenv == nil {
		return false
	}
	for _, name := range Variables() {
		if o.Getenv(name) != "" {
			return true
		}
	}
	return false
}

// readEnvironment adds the access key from the environment to the account's root user, which it creates if
// necessary.
func (k *Keyring) readEnvironment(files *configfile.Watcher, r *reader) error {
	id, err := k.variable(files, r, idVariable)
	if err != nil {
		return err
	}

	secret, err := k.variable(files, r, secretVariable)
	if err != nil {
		return err
	}

	switch {
	case !idForm.Matches(id):
		return fmt.Errorf("%s must be letters and digits, such as %s", idVariable, newKeyID())
	case !secretForm.Matches(secret):
		return fmt.Errorf("%s must be text without spaces, ideally 40 random letters and digits", secretVariable)
	case r.taken[id]:
		return fmt.Errorf("the key %s of the environment is in %s too: remove it from one of them", id, r.File)
	case len(secret) < minSecretLength:
		r.warnings = append(r.warnings, secretVariable+" is short and can be guessed")
	}

	root := r.find(k.options.Account, rootName)
	if root == nil {
		root = &Principal{Who: identity(k.options.Account, rootName, "")}
		r.principals = append(r.principals, root)
	}
	root.Keys = append(root.Keys, &Key{Credential: Credential{ID: id, Owner: root}, Secret: NewSecret(secret)})
	return nil
}

// variable returns the value of an environment variable, or the content of the file that its _FILE variant
// names. Exactly one of the two must be set.
func (k *Keyring) variable(files *configfile.Watcher, r *reader, name string) (string, error) {
	value := k.options.Getenv(name)
	path := k.options.Getenv(name + fileSuffix)
	switch {
	case value != "" && path != "":
		return "", fmt.Errorf("%s and %s%s are both set: unset one", name, name, fileSuffix)
	case value == "" && path == "":
		return "", fmt.Errorf("%s is not set, and a key needs both %s and %s", name, idVariable, secretVariable)
	case path == "":
		return value, nil
	}

	secret, err := r.readSecret(files, path)
	if err != nil {
		return "", fmt.Errorf("%s%s: %w", name, fileSuffix, err)
	}
	return secret.Reveal(), nil
}

// find returns the principal of that name in an account, or nil.
func (r *reader) find(account, name string) *Principal {
	for _, p := range r.principals {
		if p.Who.Account == account && p.Name() == name {
			return p
		}
	}
	return nil
}
