package engine

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"queues/engine/base/arn"
)

// Settings are the properties of a queue that can change after its creation.
// The caller validates them; a store does not.
type Settings struct {
	// Delay hides a new message for this long when the message names no delay
	// of its own.
	Delay time.Duration
	// MaxMessageBytes bounds a message; see [Message.Size]. Zero for no limit.
	MaxMessageBytes int
	// Retention is how long after its send a message is kept. A change applies
	// to messages that are already there.
	Retention time.Duration
	// ReceiveWait is the default wait of a receive.
	ReceiveWait time.Duration
	// VisibilityTimeout is the default time for which a receive hides a message.
	VisibilityTimeout time.Duration
	// ContentDedup makes the deduplication id of a message that has none: the
	// SHA-256 of its body, in hexadecimal. For FIFO queues only.
	ContentDedup bool
	// OnHold makes every receive find nothing. Everything else continues, including
	// expiry.
	OnHold bool
	// HasUpstream makes the engine ask its [Upstreams] about each call.
	HasUpstream bool
	// Redrive says where messages go that were received too often; nil for
	// nowhere.
	Redrive *Redrive
	// RedriveAllow says which queues may name this one as the target of their
	// redrive; nil for all.
	RedriveAllow *RedriveAllow
	// Removals are the latest that [Grant.EditAndUnblock] recorded, oldest first.
	Removals []Removal
	// Dismissed says which notices somebody has dismissed. The engine only stores it.
	Dismissed Dismissed
	// Extra holds the settings of the APIs and of features. The engine acts only on the keys
	// that it has constants for, such as [ExtraPolicy].
	Extra map[string]string
}

// Dismissed says how much of a queue's failures an operator has accepted. The zero value
// accepts none.
type Dismissed struct {
	// DeadLetters covers the dead letters that arrived until then.
	DeadLetters time.Time
	// NoConsumer covers the absence of consumers, until one comes after that time.
	NoConsumer time.Time
	// Expired covers that many of [Totals].Expired.
	Expired int64
}

// The keys of [Settings].Extra that choose a queue's encryption key, and the alias of the
// server's own key.
const (
	ExtraKey        = "KmsMasterKeyId"
	ExtraManagedKey = "SqsManagedSseEnabled"
	ServerKey       = "alias/aws/sqs"
)

// EncryptionKey returns the name or alias of the key for new messages, without the first
// part of its ARN. It is empty if they are not to be encrypted.
func (s *Settings) EncryptionKey() string {
	id := s.Extra[ExtraKey]
	if id == "" && s.Extra[ExtraManagedKey] != "false" {
		return ServerKey
	}
	a, isARN := arn.ParseSimple(id)
	if !isARN || !strings.Contains(id, ":kms:") {
		return id
	}
	if name, ok := strings.CutPrefix(a.Resource, "key/"); ok && name != "" {
		return name
	}
	if strings.HasPrefix(a.Resource, "alias/") {
		return a.Resource
	}
	return id
}

// Redrive is a queue's rule for messages that were received too often.
type Redrive struct {
	// Target names the dead-letter queue. It is resolved when it is used, so a
	// target deleted and created again works again.
	Target QueueName
	// MaxReceives is how often a message is received before it moves. It does not
	// bound what one receive returns.
	MaxReceives int
}

// RedriveAllow is a queue's rule for who may redrive to it.
type RedriveAllow struct {
	Who AllowedSources
	// Sources are the queues of AllowListed.
	Sources []QueueName
}

// AllowedSources says which queues a [RedriveAllow] is about.
type AllowedSources uint8

// The sources that can be allowed.
const (
	AllowAll AllowedSources = iota
	AllowNone
	AllowListed
)

// Allows reports whether a queue of that name may redrive here.
func (r *RedriveAllow) Allows(source QueueName) bool {
	return r == nil || r.Who == AllowAll || r.Who == AllowListed && slices.Contains(r.Sources, source)
}

// Clone returns settings that share nothing with s.
func (s Settings) Clone() Settings {
	s.Extra = maps.Clone(s.Extra)
	s.Removals = slices.Clone(s.Removals)
	if s.Redrive != nil {
		redrive := *s.Redrive
		s.Redrive = &redrive
	}
	if s.RedriveAllow != nil {
		allow := *s.RedriveAllow
		allow.Sources = slices.Clone(allow.Sources)
		s.RedriveAllow = &allow
	}
	return s
}

// settingTexts returns a queue's settings under the names and in the units of SQS's
// attributes, and its tags as "tag:KEY".
func settingTexts(q *Queue) map[string]string {
	seconds := func(d time.Duration) string { return strconv.FormatInt(int64(d/time.Second), 10) }
	texts := map[string]string{
		"DelaySeconds":                  seconds(q.Delay),
		"MaximumMessageSize":            strconv.Itoa(q.MaxMessageBytes),
		"MessageRetentionPeriod":        seconds(q.Retention),
		"ReceiveMessageWaitTimeSeconds": seconds(q.ReceiveWait),
		"VisibilityTimeout":             seconds(q.VisibilityTimeout),
		"ContentBasedDeduplication":     strconv.FormatBool(q.ContentDedup),
		"OnHold":                        strconv.FormatBool(q.OnHold),
		"RedriveAllowPolicy":            redriveAllowText(q.RedriveAllow),
	}
	maps.Copy(texts, q.Extra)
	// It is on unless somebody has turned it off, so the stored text may be missing.
	texts[ExtraManagedKey] = strconv.FormatBool(q.Extra[ExtraKey] == "" && q.EncryptionKey() != "")
	if r := q.Redrive; r != nil {
		texts["RedrivePolicy"] = fmt.Sprintf("%s after %d receives", nameText(r.Target), r.MaxReceives)
	}
	for key, value := range q.Tags {
		texts["tag:"+key] = value
	}
	return texts
}

func redriveAllowText(r *RedriveAllow) string {
	switch {
	case r == nil || r.Who == AllowAll:
		return "allowAll"
	case r.Who == AllowNone:
		return "denyAll"
	}
	text := "byQueue"
	for _, source := range r.Sources {
		text += " " + nameText(source)
	}
	return text
}

// nameText returns the end of a queue's ARN.
func nameText(name QueueName) string { return name.Region + ":" + name.Account + ":" + name.Name }
