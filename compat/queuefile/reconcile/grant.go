package reconcile

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"queues/compat"
	"queues/engine"
	"queues/engine/consumer"
)

// grantKeys are the settings that give somebody access to messages. They end without pruning.
var grantKeys = []string{keyPolicy, keySubscription}

// grant records which file last declared a policy or a push subscription, and what it declared.
type grant struct {
	Owner string `json:"owner"`
	origin
	// Digests identify the policy's Allow statements, or the subscription's endpoint.
	Digests []string `json:"digests,omitempty"`
	// Policy is the digest of the whole policy.
	Policy string `json:"policy,omitempty"`
	// Unknown is true if a release of format 3 saw the setting leave the file, and so forgot its value.
	Unknown bool `json:"unknown,omitempty"`
	// Contents marks a grant of format 4. Decoding clears it.
	Contents string `json:"contents,omitempty"`
}

// newGrant returns the grant of a setting whose value has the form of [settings].
func newGrant(owner string, of engine.QueueName, key, value string) grant {
	g := grant{Owner: owner}
	if key == keySubscription {
		g.Digests = []string{digest(of, endpointIn(value))}
		return g
	}

	g.Policy = digest(of, value)
	for _, statement := range statementsOf(value) {
		if isAllow(statement) {
			g.Digests = append(g.Digests, digest(of, statement))
		}
	}
	return g
}

// digest returns the SHA-256 of a text, salted with the name of its queue or topic.
func digest(of engine.QueueName, text string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(compat.QueueARN(of)+" "+text)))
}

func (g grant) includes(of engine.QueueName, text string) bool {
	return g.Unknown || slices.Contains(g.Digests, digest(of, text))
}

// includesConsumer reports whether a push subscription, in the form of [settings], has the grant's endpoint.
func (g grant) includesConsumer(of engine.QueueName, value string) bool {
	return value != "" && g.includes(of, endpointIn(value))
}

// statementsIn returns the statements of a stored policy that belong to the grant. They are identified by
// setting, which is the same policy in the form of [settings].
func (g grant) statementsIn(of engine.QueueName, stored, setting string) (own []string) {
	written := statementsOf(stored)
	for i, statement := range statementsOf(setting) {
		if isAllow(statement) && g.includes(of, statement) {
			own = append(own, written[i])
		}
	}
	return own
}

func statementsOf(policy string) []string {
	document, ok := compat.SplitPolicy(policy)
	if !ok {
		return nil
	}
	return document.Statements()
}

func withoutStatements(policy string, statements ...string) string {
	document, ok := compat.SplitPolicy(policy)
	if !ok {
		return policy
	}

	document.RemoveStatements(statements...)
	return document.String()
}

func isAllow(statement string) bool {
	var elements struct{ Effect string }
	return json.Unmarshal([]byte(statement), &elements) == nil && elements.Effect == "Allow"
}

// endpointIn returns the URL of a push subscription that has the form of [settings].
func endpointIn(value string) string {
	var fields struct{ URL string }
	_ = json.Unmarshal([]byte(value), &fields) // an absent subscription has no URL
	return fields.URL
}

// withoutSecrets returns the settings as a record may store them. Records are not encrypted, and the path of a
// push subscription's URL may be a secret.
func (s settings) withoutSecrets() settings {
	var fields map[string]any
	if json.Unmarshal([]byte(s[keySubscription]), &fields) != nil {
		return s
	}

	fields["url"] = consumer.RedactURL(endpointIn(s[keySubscription]))
	redacted := maps.Clone(s)
	redacted[keySubscription] = jsonOf(fields)
	return redacted
}

// grantsAfter returns the grants to record for a resource. A grant that the file does not declare stays in the
// record until it has ended, because it may be another file's, or its end may be postponed or fail.
func (p *planner) grantsAfter(r *resource, declared settings) map[string]grant {
	grants := map[string]grant{}
	maps.Copy(grants, p.records[r.id].Grants)
	for _, key := range grantKeys {
		if value, isDeclared := declared[key]; isDeclared {
			g := newGrant(p.owner, r.name, key, value)
			g.origin = p.originAfter(r, grants[key].Owner, grants[key].origin)
			grants[key] = g
		}
	}
	return grants
}

// forgetGrant removes a grant from a resource's record, unless another file has declared it meanwhile.
func (p *planner) forgetGrant(ctx context.Context, r *resource, key string, g grant) error {
	return p.edit(ctx, r.id, func(stored *record) {
		if stored.Grants[key].Owner == g.Owner {
			delete(stored.Grants, key)
		}
	})
}

// forgetWholePolicy records that a part of a policy has ended, so that the part is restored if the file declares the
// policy again.
func (p *planner) forgetWholePolicy(ctx context.Context, r *resource) error {
	return p.edit(ctx, r.id, func(stored *record) {
		if g, ok := stored.Grants[keyPolicy]; ok {
			g.Policy = ""
			stored.Grants[keyPolicy] = g
		}
	})
}
