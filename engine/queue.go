package engine

import (
	"crypto/rand"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
)

// QueueID is the identity of one queue from its creation to its deletion. A
// queue that is deleted and created again under the same name is another
// queue with another id.
type QueueID uuid.UUID

// String returns the canonical form, 36 characters.
func (id QueueID) String() string { return uuid.UUID(id).String() }

// Namespace is where a queue's name is unique. Namespaces never see each
// other's queues.
type Namespace struct {
	// Account is a 12-digit account number.
	Account string
	// Region is a region name such as "us-east-1".
	Region string
}

// IsAccount reports whether text is a 12-digit account number.
func IsAccount(text string) bool {
	if len(text) != 12 {
		return false
	}
	for i := range len(text) {
		if text[i] < '0' || text[i] > '9' {
			return false
		}
	}
	return true
}

// QueueName names a queue that may or may not exist.
type QueueName struct {
	Namespace
	// Name is 1 to 80 characters. The caller validates them.
	Name string
}

// Kind is the type of a queue. It is fixed at creation.
type Kind uint8

// The kinds of queue.
const (
	// Standard delivers at least once, oldest send first as far as it can.
	Standard Kind = iota
	// FIFO keeps the order within each message group.
	FIFO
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
	// Extra holds protocol-specific settings. The engine only stores them.
	Extra map[string]string
}

// Dismissed says how much of a queue's trouble an operator has accepted. The zero value
// accepts none.
type Dismissed struct {
	// DeadLetters covers the dead letters that arrived until then.
	DeadLetters time.Time
	// NobodyReceives covers the absence of receivers, until one comes after that time.
	NobodyReceives time.Time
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
	if strings.HasPrefix(id, "arn:") && strings.Count(id, ":") == 5 && strings.Contains(id, ":kms:") {
		resource := id[strings.LastIndexByte(id, ':')+1:]
		if name, ok := strings.CutPrefix(resource, "key/"); ok && name != "" {
			return name
		} else if strings.HasPrefix(resource, "alias/") {
			return resource
		}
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

// Queue is a snapshot of one queue. Snapshots are shared and must not be
// modified.
type Queue struct {
	ID QueueID
	// Slug is "que_" and 12 characters of a-z and 0-9, unique like the id.
	Slug string
	Name QueueName
	Kind Kind
	// DedupPerGroup narrows the deduplication of a FIFO queue to each group. It
	// is fixed at creation.
	DedupPerGroup bool
	Settings
	Tags map[string]string
	// Created and Modified are when the queue was made and when its settings
	// last changed, to the millisecond.
	Created, Modified time.Time
}

// NewSlug makes "que_" and 12 random characters.
func NewSlug() string {
	const letters = "abcdefghijklmnopqrstuvwxyz0123456789"
	b := make([]byte, 0, 12)
	for len(b) < cap(b) {
		var random [16]byte
		_, _ = rand.Read(random[:]) // never fails
		for _, r := range random {
			// Reject high values to avoid modulo bias.
			if int(r) < 256/len(letters)*len(letters) && len(b) < cap(b) {
				b = append(b, letters[int(r)%len(letters)])
			}
		}
	}
	return "que_" + string(b)
}

// Counts are the sizes of a queue. The three numbers partition its messages.
type Counts struct {
	// Visible messages can be received now.
	Visible int64
	// InFlight messages are held by a receive.
	InFlight int64
	// Delayed messages have not become visible yet.
	Delayed int64
	// Oldest is when the oldest message was sent; zero when there is none.
	Oldest time.Time
}
