package upstream

import (
	"cmp"
	"fmt"
	"strings"

	"queues/engine"
	"queues/engine/auth/policy"
	"queues/engine/base/arn"
)

// PolicyWarning is for an operator who attaches a single queue to a server with access keys.
const PolicyWarning = "The upstream's policy does not apply to this server's callers, because AWS sees only the server's credentials. " +
	"Restrict them in the local queue's policy or the keys file."

// PolicyRisks returns a sentence with a remedy if the policy of q's upstream has a Deny that q lacks, judging by the
// upstream's last description. A switch out of Proxy must be forced to accept that. It does not call the upstream.
func (s *Service) PolicyRisks(q *engine.Queue) []string {
	l := s.knownLink(q.ID)
	if l == nil {
		return nil
	}

	// The error of the last refresh is ignored because the upstream's status reports it.
	d, _ := l.counts.last()
	if d == nil {
		return nil
	}

	return policyRisks(d, Subject{
		Queue:            q,
		IsAttached:       s.engine.IsAttached(q.Name.Namespace),
		EnforcesPolicies: s.engine.HasAuthorizer(),
	})
}

func policyRisks(d *Description, s Subject) []string {
	if s.IsAttached || !s.EnforcesPolicies || d.Policy == "" {
		return nil
	}

	// The callers in the upstream's account become principals of the local queue's account. A policy
	// compiles even if it has errors, and its Deny statements then only become broader.
	name := s.Queue.Name
	remoteAccount := cmp.Or(d.Account, name.Account)
	remoteDocument := strings.ReplaceAll(d.Policy, remoteAccount, name.Account)
	remote, _ := policy.CompileQueue(remoteDocument)
	var local *policy.Policy
	if document := s.Queue.Extra[engine.ExtraPolicy]; document != "" {
		local, _ = policy.CompileQueue(document)
	}

	queue := policy.Resource{
		Service:   policy.SQS,
		Partition: arn.Partition(name.Region),
		Region:    name.Region,
		Account:   name.Account,
		Name:      name.Name,
	}
	var missing []string
	for _, statement := range local.MissingDenials(remote, queue) {
		missing = append(missing, statement.String())
	}
	if missing == nil {
		return nil
	}

	const text = "The upstream's policy has a Deny that does not apply to this server's callers (%s). Repeat it in the local queue's policy, with that queue's ARN and account ID."
	return []string{fmt.Sprintf(text, strings.Join(missing, ", "))}
}
