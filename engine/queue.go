package engine

import (
	"crypto/rand"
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

// Queue is a snapshot of one queue. Snapshots are shared and must not be
// modified.
type Queue struct {
	ID QueueID
	// Slug is "que_" and 12 characters of a-z and 0-9, unique like the id.
	Slug string
	Name QueueName
	Kind Kind
	// DedupPerGroup is true if a FIFO queue was created with deduplication per message group.
	// [ExtraDedupScope] overrides it, so use [Queue.DedupPerGroupAt] for the scope in effect.
	DedupPerGroup bool
	// DedupScopeChange is set by the store when an update changes [ExtraDedupScope].
	DedupScopeChange DedupScopeChange
	// AddedPartitions counts the partitions beside the first. Only the store changes it.
	AddedPartitions int
	Settings
	Tags map[string]string
	// Created and Modified are when the queue was made and when its settings
	// last changed, to the millisecond.
	Created, Modified time.Time
}

// The random part of a slug.
const (
	slugLetters = "abcdefghijklmnopqrstuvwxyz0123456789"
	slugLength  = 12
)

// NewSlug makes "que_" and 12 random characters.
func NewSlug() string { return "que_" + strings.ToLower(rand.Text()[:slugLength]) }

// IsSlug reports whether text has the form of [Queue].Slug.
func IsSlug(text string) bool {
	random, ok := strings.CutPrefix(text, "que_")
	return ok && len(random) == slugLength && strings.Trim(random, slugLetters) == ""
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
