package topic

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"queues/engine"
	"queues/engine/topic/deliverypolicy"
	"queues/engine/topic/envelope"
)

// The attributes of a topic that have an effect. Others are only stored.
//
// https://docs.aws.amazon.com/sns/latest/api/API_SetTopicAttributes.html
const (
	Policy                    = engine.ExtraPolicy
	DeliveryPolicy            = "DeliveryPolicy"
	SignatureVersion          = "SignatureVersion"
	KMSMasterKeyID            = "KmsMasterKeyId"
	MaximumMessageSize        = "MaximumMessageSize"
	ContentBasedDeduplication = "ContentBasedDeduplication"
	FIFOThroughputScope       = engine.ExtraTopicDedupScope
)

// The limits of a topic. Sizes are in bytes.
const (
	// DefaultMessageBytes is the default of [MaximumMessageSize].
	DefaultMessageBytes = 256 << 10
	// MaxSubscriptions is the maximum number of subscriptions, including pending subscriptions.
	MaxSubscriptions = 1000
	// MaxFilters is how many subscriptions may have a filter policy.
	MaxFilters = 200
	// MaxSubscriptionBytes bounds all subscriptions together, with their attributes.
	MaxSubscriptionBytes = 2 << 20
	// maxLargeSubscriptions replaces MaxSubscriptions if MaximumMessageSize exceeds DefaultMessageBytes.
	maxLargeSubscriptions = 100
)

// Topic is a snapshot of one topic. Snapshots are shared and must not be modified.
type Topic struct {
	// ID changes if the topic is deleted and recreated.
	ID      engine.QueueID
	Name    Name
	ARN     string
	Created time.Time
	// Attributes holds the attributes that were set, keyed by their SNS names.
	Attributes map[string]string
	Tags       map[string]string
	// Delivery is the attribute DeliveryPolicy.
	Delivery deliverypolicy.Topic
	// MaxMessageBytes is the attribute MaximumMessageSize, or its default.
	MaxMessageBytes int
	// Unsubscribed is how many subscriptions [Grant.Unsubscribe] has deleted since the topic was created.
	Unsubscribed int
	// DecodeError is the error from decoding the stored topic, or nil. A corrupt topic can only be deleted.
	DecodeError error

	queue *engine.Queue
	// subscriptions are in the order of their creation. Some may have expired. Other snapshots may share them.
	subscriptions []*Subscription
	// subscriptionTexts has the part of the stored text that encodes each subscription.
	subscriptionTexts []string
	// filterBytes is the sum over all subscriptions.
	filterBytes int64
	// counts is the total over all current and former subscriptions.
	counts *counters
	// deleted is true for the stand-in of a topic that no longer exists.
	deleted bool
}

// Definition is the mutable part of a topic.
type Definition struct {
	// Attributes and Tags are never nil.
	Attributes map[string]string
	Tags       map[string]string
	// TagOrder optionally orders the keys of Tags. Repeated and unknown keys are dropped.
	TagOrder []string
	// Subscriptions may be shared with snapshots. To change a subscription, replace it.
	Subscriptions []*Subscription

	unsubscribed int
}

// These are the keys of a topic's subscriptions and of [Topic.Unsubscribed] in its queue's [engine.Settings].Extra.
// The other keys are [engine.ExtraVersion], extraTagOrder and the attributes.
const (
	extraSubscriptions = "subscriptions"
	extraUnsubscribed  = "unsubscribed"
)

// subscriptionsAt returns the subscriptions that have not expired.
func (t *Topic) subscriptionsAt(now time.Time) []*Subscription {
	return slices.DeleteFunc(slices.Clone(t.subscriptions), func(s *Subscription) bool { return s.expiredAt(now) })
}

// subscription returns the subscription with the given ID, or nil if it does not exist or has expired.
// Pass the zero time to ignore expiry.
func (t *Topic) subscription(id string, now time.Time) *Subscription {
	i := slices.IndexFunc(t.subscriptions, func(s *Subscription) bool { return s.ID == id && !s.expiredAt(now) })
	if i < 0 {
		return nil
	}
	return t.subscriptions[i]
}

func (t *Topic) signatureVersion() envelope.Version {
	if t.Attributes[SignatureVersion] == "2" {
		return envelope.Version2
	}
	return envelope.Version1
}

// definitionAt returns a modifiable copy of the topic's definition, without the subscriptions that have
// expired by now.
func (t *Topic) definitionAt(now time.Time) Definition {
	return Definition{
		Attributes:    cloned(t.Attributes),
		Tags:          cloned(t.Tags),
		TagOrder:      t.tagOrder(),
		Subscriptions: t.subscriptionsAt(now),
		unsubscribed:  t.Unsubscribed,
	}
}

// cloned is [maps.Clone] that never returns nil.
func cloned(m map[string]string) map[string]string {
	c := make(map[string]string, len(m))
	maps.Copy(c, m)
	return c
}

// writeTo encodes the definition into the settings and tags of a topic's hidden queue, and increments the
// version if anything changed. earlier is the snapshot that d came from, or nil.
func (d *Definition) writeTo(q *engine.Queue, earlier *Topic) {
	version := q.Extra[engine.ExtraVersion]
	extra := cloned(d.Attributes)
	extra[engine.ExtraVersion] = version
	if len(d.Subscriptions) > 0 {
		extra[extraSubscriptions] = encodeSubscriptions(d.Subscriptions, earlier)
	}
	if d.unsubscribed > 0 {
		extra[extraUnsubscribed] = strconv.Itoa(d.unsubscribed)
	}
	if order := distinctKeys(d.Tags, d.TagOrder); len(order) > 0 {
		text, _ := json.Marshal(order) // strings always encode
		extra[extraTagOrder] = string(text)
	}

	if !maps.Equal(extra, q.Extra) || !maps.Equal(d.Tags, q.Tags) {
		n, _ := strconv.ParseUint(version, 10, 64) // a new topic has none
		extra[engine.ExtraVersion] = strconv.FormatUint(n+1, 10)
	}

	q.Extra = extra
	q.Tags = d.Tags
	q.ContentDedup = d.Attributes[ContentBasedDeduplication] == "true"
}

// decode builds a topic snapshot from its hidden queue, and records any error in the snapshot. It reuses
// the counters, and the unchanged subscriptions and filters, of an earlier snapshot, which may be nil.
func decode(q *engine.Queue, earlier *Topic) *Topic {
	if earlier == nil {
		earlier = &Topic{counts: new(counters)}
	}

	name := nameOf(q)
	t := &Topic{
		ID:         q.ID,
		Name:       name,
		ARN:        name.ARN(),
		Created:    q.CreatedTimestamp(),
		Attributes: cloned(q.Extra),
		Tags:       q.Tags,
		queue:      q,
		counts:     earlier.counts,
	}
	delete(t.Attributes, engine.ExtraVersion)
	delete(t.Attributes, extraSubscriptions)
	delete(t.Attributes, extraTagOrder)
	delete(t.Attributes, extraUnsubscribed)

	t.Unsubscribed, _ = strconv.Atoi(q.Extra[extraUnsubscribed]) // zero is not stored
	attributesErr := t.decodeAttributes()
	subscriptionsErr := t.decodeSubscriptions(q.Extra[extraSubscriptions], earlier)
	t.DecodeError = errors.Join(attributesErr, subscriptionsErr)
	if q.Damage == engine.DamagedAccess {
		t.DecodeError = errors.New("the stored attributes, subscriptions or tags have failed their check")
	}
	if t.DecodeError != nil {
		t.subscriptions = nil
		t.subscriptionTexts = nil
	}
	return t
}

func (t *Topic) decodeAttributes() (err error) {
	t.MaxMessageBytes = DefaultMessageBytes
	if text, set := t.Attributes[MaximumMessageSize]; set {
		if t.MaxMessageBytes, err = strconv.Atoi(text); err != nil || t.MaxMessageBytes > engine.ChunkBytes {
			return fmt.Errorf("%s: %.20q is not a valid size", MaximumMessageSize, text)
		}
	}
	t.Delivery, err = deliverypolicy.ParseTopic(t.Attributes[DeliveryPolicy])
	return err
}

// errCorrupt returns the error of a call on a topic that cannot be read.
func (t *Topic) errCorrupt() error {
	text := "the topic " + t.Name.Name + " is corrupt or from a newer version: upgrade the server, or delete the topic and create it again"
	return &engine.Error{Code: engine.Unavailable, Text: text, Err: t.DecodeError}
}

// Corrupt reports whether the stored topic is corrupt or was written by a newer version.
func (t *Topic) Corrupt() bool { return t.DecodeError != nil }

// check returns an error if the topic failed to decode, exceeds a limit, or has a subscription with a
// protocol that it does not support.
func (t *Topic) check() error {
	if t.Corrupt() {
		return invalid("%v", t.DecodeError)
	}

	filters := 0
	large := t.MaxMessageBytes > DefaultMessageBytes
	for _, s := range t.subscriptions {
		if s.filter != nil {
			filters++
		}
		if t.Name.FIFO() && s.Protocol != SQS {
			return invalid("Invalid protocol type: %.20s", s.Protocol)
		}
		if large && !slices.Contains([]Protocol{SQS, Lambda, Firehose}, s.Protocol) {
			return invalid("MaximumMessageSize greater than 262144 bytes is not supported for the following protocol: [%s]", s.Protocol)
		}
	}

	switch {
	case large && len(t.subscriptions) > maxLargeSubscriptions:
		return invalid("A topic with MaximumMessageSize greater than 262144 bytes supports a maximum of 100 subscriptions")
	case filters > MaxFilters:
		return &engine.Error{Code: engine.TooManyFilters, Text: "at most 200 subscriptions of a topic can have a filter policy"}
	case len(t.subscriptions) > MaxSubscriptions:
		return &engine.Error{Code: engine.TooManySubscriptions, Text: "a topic can have at most 1,000 subscriptions"}
	case len(t.queue.Extra[extraSubscriptions]) > MaxSubscriptionBytes:
		return &engine.Error{Code: engine.TooManySubscriptions, Text: "the subscriptions of a topic can have at most 2 MiB together"}
	}
	return nil
}

// invalid returns an InvalidTopic error with a formatted text.
func invalid(format string, args ...any) error {
	return &engine.Error{Code: engine.InvalidTopic, Text: fmt.Sprintf(format, args...)}
}
