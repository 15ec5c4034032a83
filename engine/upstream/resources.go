package upstream

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"time"

	"queues/engine"
)

// ResourceType is the type of a resource of the attached account.
type ResourceType string

// The types of resources.
const (
	QueueResource ResourceType = "queue"
	TopicResource ResourceType = "topic"
)

// ResourceName identifies a queue or a topic of the attached account.
type ResourceName struct {
	Type ResourceType `json:"type"`
	Name string       `json:"name"`
}

// String returns a phrase such as "queue orders".
func (n ResourceName) String() string { return string(n.Type) + " " + n.Name }

// key hashes the name, because a topic's name can be longer than a record's key.
func (n ResourceName) key() string {
	sum := sha256.Sum256([]byte(n.String()))
	return hex.EncodeToString(sum[:])
}

// Resource is the sync state of a queue or a topic, which need not exist locally. A resource that
// has only a name has no record.
type Resource struct {
	ResourceName
	// Changed is when a forwarded call last changed the resource. It is cleared once AWS's reads
	// can be trusted again.
	Changed time.Time `json:"changed,omitzero"`
	// Error is why the last sync of the resource failed.
	Error string `json:"error,omitempty"`
	// PolicyDiffersSince is when a sync first left the local copy with another policy than AWS reported. It is zero if the
	// policies were the same when they were last compared.
	PolicyDiffersSince time.Time `json:"policyDiffersSince,omitzero"`
	// IsOutdated is true once a stale read of AWS no longer explains that difference. Error has the reason. Without an Error,
	// frequent changes keep postponing the import.
	IsOutdated bool `json:"outdated,omitempty"`
	// DeadLetterQueues maps the name of a queue, or the names of a topic's subscribed queues, to the dead-letter queue that
	// the queue or the subscription has on AWS. It is set only if the last sync has not imported the resource,
	// or if WasInProxyAtDetach is true.
	DeadLetterQueues map[string]string `json:"deadLetterQueues,omitempty"`
	// WasInProxyAtDetach marks a queue whose owner may stay on AWS, even if the local queue is removed later.
	WasInProxyAtDetach bool `json:"inProxyAtDetach,omitempty"`
	// SourceQueues and SourceSubscriptions send their dead letters to this queue on AWS, although the imported configuration
	// does not show that. An attach, a check, a switch or a detach finds them.
	SourceQueues        []string             `json:"sourceQueues,omitempty"`
	SourceSubscriptions []SourceSubscription `json:"sourceSubscriptions,omitempty"`
	// Missing names what was removed on AWS and kept locally, such as "its policy".
	Missing []string `json:"missing,omitempty"`
	// CallError is why this server rejects message calls that AWS may accept, as of the last sync. It consists of sentences.
	CallError string `json:"callError,omitempty"`

	// The remaining fields apply only to topics.

	// IsLocal is true in the stage Local, and false in Proxy.
	IsLocal bool `json:"local,omitempty"`
	// Reverted is why the server moved the topic back to Proxy. A switch clears it.
	Reverted string `json:"reverted,omitempty"`
	// PublishError is why AWS denies the server's publishes. A forwarded publish or a check that succeeds clears it.
	PublishError string `json:"publishError,omitempty"`
	// ProtectionError is why the last sync could not read the topic's data protection policy.
	ProtectionError string `json:"protectionError,omitempty"`
	// AWSOnly lists the subscriptions and features that this server cannot take over.
	AWSOnly []AWSOnly `json:"awsOnly,omitempty"`
	// Unsubscribed has the IDs of the subscriptions that forwarded calls have ended recently, which
	// AWS may still list.
	Unsubscribed []string `json:"unsubscribed,omitempty"`
}

// SourceSubscription is a subscription on AWS that has a dead-letter queue. Exactly one field is set.
type SourceSubscription struct {
	// Queue names the subscriber if it is a queue of the attached account.
	Queue string `json:"queue,omitempty"`
	// Topic is set for any other subscriber. It is the topic's name, or the ARN of another account's topic.
	Topic string `json:"topic,omitempty"`
}

// AWSOnly is a subscription or a feature that keeps a topic in Proxy.
type AWSOnly struct {
	// SubscriptionID is empty for a feature, and for a subscription that is pending confirmation.
	SubscriptionID string `json:"subscriptionId,omitempty"`
	// Text is a sentence for operators. It contains no path or password of a URL.
	Text string `json:"text"`
	// DeadLetterQueue names the subscription's dead-letter queue in the attached account, or is empty.
	DeadLetterQueue string `json:"deadLetterQueue,omitempty"`
	// IsTemporary is true for a failed read, which the next successful sync clears.
	IsTemporary bool `json:"temporary,omitempty"`
}

var resources = engine.Records[Resource]{
	Kind: engine.UpstreamResourceRecord,
	Decode: func(record engine.Record) (r Resource) {
		if json.Unmarshal(record.Value, &r) != nil {
			return Resource{} // Proxy suits every subscriber, and the next sync restores the other fields
		}
		return r
	},
}

// Resource reads the stored sync state of a queue or topic in the attached AWS account. If no state is
// stored, the result has only its name set.
func (a *Attachment) Resource(ctx context.Context, name ResourceName) (Resource, error) {
	r, err := resources.Get(ctx, a.s.engine, name.key())
	if err != nil {
		return Resource{}, err
	}

	r.ResourceName = name
	return r, nil
}

// UpdateResource applies change to the stored sync state of a queue or topic in the attached AWS account,
// and returns the result. An empty state is deleted. change may run more than once.
func (a *Attachment) UpdateResource(ctx context.Context, name ResourceName, change func(*Resource)) (Resource, error) {
	updated, err := resources.Update(ctx, a.s.engine, name.key(), func(r Resource) (*Resource, error) {
		r.ResourceName = name
		change(&r)
		r.ResourceName = name
		if reflect.DeepEqual(r, Resource{ResourceName: name}) {
			return nil, nil
		}
		return &r, nil
	})
	if err != nil {
		return updated, err
	}

	updated.ResourceName = name
	return updated, a.resourceFollower.Refresh(ctx, name.key())
}

// CachedResources returns the resources that have a record, from memory, ordered by type and name.
func (a *Attachment) CachedResources() []Resource {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.SortedFunc(maps.Values(a.resources), func(x, y Resource) int { return cmp.Compare(x.String(), y.String()) })
}

// WithRemovals returns the queues and topics for which something, such as a policy, was removed on AWS but
// kept locally. The result comes from memory and is unordered.
func (a *Attachment) WithRemovals() (found []Resource) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, r := range a.resources {
		if len(r.Missing) > 0 {
			found = append(found, r)
		}
	}
	return found
}

func (a *Attachment) followResource(_ context.Context, record engine.Record) error {
	r := resources.Decode(record)
	a.mu.Lock()
	defer a.mu.Unlock()
	if r.Name == "" {
		delete(a.resources, record.Key)
	} else {
		a.resources[record.Key] = r
	}
	return nil
}
