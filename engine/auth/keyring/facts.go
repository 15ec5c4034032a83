package keyring

import (
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/engine/auth/policy"
)

// The forms of an account's facts:
// https://docs.aws.amazon.com/IAM/latest/UserGuide/access_policies_last-accessed-view-data-orgs.html
var (
	organizationIDForm   = form(`o-[a-z0-9]+`, "an organization ID like o-a1b2c3d4e5")
	organizationPathForm = form(`o-[a-z0-9]+/r-[a-z0-9]+/(ou-[a-z0-9-]+/)*`, "a path like o-a1b2c3d4e5/r-ab12/ou-ab12-11111111/, with the last slash")
)

// Accounts returns the facts that the keys file states about accounts. The result must not be modified.
func (k *Keyring) Accounts() policy.Accounts { return k.snapshot.Load().accounts }

// ListAccounts reads a keys file and returns the facts that it states about accounts.
func ListAccounts(path string) (policy.Accounts, error) {
	r, err := readFile(path)
	return r.accounts, err
}

// account parses one entry of "accounts", and adds it to r.accounts.
func (r *reader) account(n *yaml.Node) {
	before := r.Failures()
	fields := r.Mapping(n, "an account", "account", "facts")
	account := r.Scalar(fields["account"], accountForm)
	facts := r.facts(fields["facts"])
	_, known := r.accounts[account]
	switch {
	case r.Failures() > before:
		return // an invalid field would also be reported as missing
	case account == "" || facts.OrganizationID == "":
		r.Fail(n, "an account needs account, and facts with an organization_id")
	case known:
		r.Fail(n, "the account %s appears twice", account)
	default:
		r.accounts[account] = facts
	}
}

// facts parses a "facts" field, which may be absent.
func (r *reader) facts(n *yaml.Node) policy.Facts {
	fields := r.Mapping(n, "a set of facts", "organization_id", "organization_path")
	facts := policy.Facts{
		OrganizationID:   r.Scalar(fields["organization_id"], organizationIDForm),
		OrganizationPath: r.Scalar(fields["organization_path"], organizationPathForm),
	}
	if facts.OrganizationPath != "" && !strings.HasPrefix(facts.OrganizationPath, facts.OrganizationID+"/") {
		r.Fail(fields["organization_path"], "the organization_path must start with the organization_id")
	}
	return facts
}
