package reconcile

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"queues/compat"
	"queues/compat/queuefile"
	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
)

// grantKeys are the settings that give somebody access to messages. They end without pruning.
var grantKeys = []string{keyPolicy, keySubscription}

// keySubscriber is the key of a subscriber's declarations.
const keySubscriber = "subscriber"

// keyDeny is the key of the declarations of a policy's Deny statements. They keep other files from removing those
// statements, and end nothing.
const keyDeny = "Deny"

// lastPolicy identifies the whole policy that a file has applied last.
type lastPolicy struct {
	Owner  string `json:"owner"`
	Digest string `json:"digest"`
}

// piecesOf identifies the access that a setting gives, whose value has the form of [settings]: it returns the digest of
// each Allow statement, or of a push subscription's endpoint. A subscriber is a single piece without a digest. The value
// of keyDeny is the policy, and its pieces are the Deny statements.
func piecesOf(of engine.QueueName, key, value string) (pieces []string) {
	switch {
	case key == keySubscriber:
		return []string{""}
	case key == keySubscription && value != "":
		return []string{consumerPiece(of, value)}
	case key == keyPolicy || key == keyDeny:
		for _, statement := range statementsOf(value) {
			if isAllow(statement) == (key == keyPolicy) {
				pieces = append(pieces, digest(of, statement))
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(pieces)))
}

// digest returns the SHA-256 of a text, salted with the name of its queue or topic.
func digest(of engine.QueueName, text string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(compat.QueueARN(of)+" "+text)))
}

// statementsIn returns the statements of a stored policy that are among the pieces. They are identified by
// setting, which is the same policy in the form of [settings].
func statementsIn(of engine.QueueName, stored, setting string, pieces []string) (found []string) {
	written := statementsOf(stored)
	for i, statement := range statementsOf(setting) {
		if slices.Contains(pieces, digest(of, statement)) {
			found = append(found, written[i])
		}
	}
	return found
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

// consumerSetting returns a redacted push subscription in the form of [settings]. The digest of an endpoint whose query
// is hidden follows on a second line.
func consumerSetting(sub *subscription.Subscription) string {
	return strings.TrimSuffix(jsonOf(queuefile.FromSubscription(sub))+"\n"+sub.EndpointDigest, "\n")
}

// splitConsumer separates the two lines of a [consumerSetting].
func splitConsumer(value string) (redacted, endpointDigest string) {
	redacted, endpointDigest, _ = strings.Cut(value, "\n")
	return redacted, endpointDigest
}

// consumerPiece identifies the whole endpoint of a [consumerSetting]. Formats 3 and 4 recorded only the part before the
// slash, which ignores the query.
func consumerPiece(of engine.QueueName, value string) string {
	redacted, endpointDigest := splitConsumer(value)
	return digest(of, endpointIn(redacted)) + "/" + digest(of, endpointDigest)
}

// endpointIn returns the URL in the first line of a [consumerSetting].
func endpointIn(redacted string) string {
	var fields struct{ URL string }
	_ = json.Unmarshal([]byte(redacted), &fields) // an absent subscription has no URL
	return fields.URL
}

// withoutSecrets returns the settings as a record may store them. Records are not encrypted, and the path of a
// push subscription's URL may be a secret.
func (s settings) withoutSecrets() settings {
	value, _ := splitConsumer(s[keySubscription])
	var fields map[string]any
	if json.Unmarshal([]byte(value), &fields) != nil {
		return s
	}

	fields["url"] = consumer.RedactURL(endpointIn(value))
	redacted := maps.Clone(s)
	redacted[keySubscription] = jsonOf(fields)
	return redacted
}
