package consumer

import (
	"cmp"
	"context"
	"net/url"
	"time"

	"queues/engine"
)

const (
	// MaxBatchSize bounds [Settings].BatchSize.
	MaxBatchSize = 10_000
	// MaxDelay is the longest wait for a retry.
	MaxDelay = 12 * time.Hour
	// MaxRetryAfter bounds [Result].RetryAfter.
	MaxRetryAfter = time.Hour
	// ClaimMargin is how much longer than [Settings].RequestTimeout a batch is in flight.
	ClaimMargin = 15 * time.Second
)

// Kind is the type of a consumer. It is used for display, and determines whether a restore pauses the
// consumer.
type Kind string

// The kinds of consumer.
const (
	KindSubscription Kind = "subscription"
	KindFunction     Kind = "function"
	KindListener     Kind = "listener"
	// KindTopic delivers for a topic subscription, from a hidden queue.
	KindTopic Kind = "topic"
	// KindAlarm delivers the notifications of alarms, from a hidden queue.
	KindAlarm Kind = "alarm"
)

// Spec describes a consumer.
type Spec struct {
	// ID is unique among all consumers and the same on every node: printable ASCII, at
	// most 100 characters.
	ID   string
	Kind Kind
	// Name and Address are for display. Address is the destination. A URL has no query, but its
	// path may still be secret: see [RedactURL].
	Name    string
	Address string
	Queue   engine.QueueName
	// QueueID ties the consumer to one queue. With a zero ID it consumes whichever queue
	// has the name, and waits while there is none.
	QueueID  engine.QueueID
	Settings Settings
	Target   Target
	// Temporary consumers are local to this node: they take no lease and store nothing.
	Temporary bool
}

// Origin returns the scheme, host and port of a URL, which hold no secret. It is empty if the URL
// lacks a scheme or a host.
func Origin(text string) string {
	u, err := url.Parse(text)
	if err != nil || u.Scheme == "" || u.Host == "" {
		return ""
	}
	return u.Scheme + "://" + u.Host
}

// requestTimeout returns how long the target has to respond to a batch. A worker pool's timeout overrides
// the consumer's setting.
func (s *Spec) requestTimeout() time.Duration {
	if t, usesWorkers := s.Target.(WorkerTarget); usesWorkers {
		return cmp.Or(t.pool().Limits().RequestTimeout, s.Settings.RequestTimeout)
	}
	return s.Settings.RequestTimeout
}

// Settings control how a consumer batches and retries. The caller validates the ranges.
type Settings struct {
	// BatchSize limits the number of messages in a batch; zero means 10.
	BatchSize int
	// BatchBytes bounds the sum of their sizes; zero means 1 MiB. A larger message is
	// delivered alone. Size measures a message; nil means [engine.Message.Size].
	BatchBytes int
	Size       func(*engine.Delivery) int
	// MaxBytes limits the size of one message; zero for no limit. A message over it carries a
	// pointer in place of its large body.
	MaxBytes int
	// AcceptsBinary is true for a target that takes small binary bodies; see [engine.BodyOptions].
	AcceptsBinary bool
	// BatchTimeout is how long a message waits for its batch to fill.
	BatchTimeout time.Duration
	// MaxConcurrency limits the batches in flight; zero means 250.
	MaxConcurrency int
	// RequestTimeout is how long the target has to respond; zero means 30 seconds.
	RequestTimeout time.Duration
	// Backlog includes the queue's message counts in each batch, as [Batch].Backlog.
	Backlog bool

	// MaxRetries ends the retries of a message after MaxRetries+1 receives; nil leaves
	// that to the queue's redrive.
	MaxRetries *int
	// RetryDelay is the delay before a retry. Nil means 10 seconds, 1 minute, and then 5 minutes.
	// RetryAfterVisibility uses the queue's visibility timeout instead, counted from the receive as on AWS.
	RetryDelay           *time.Duration
	RetryAfterVisibility bool
	// PlainRetries handles failures as AWS does for functions, instead of by the rules in the package comment:
	// every failure counts a receive, batches are neither repeated nor split, and only
	// the queue's redrive policy ends the retries.
	PlainRetries bool

	// Filter, if not nil, reports whether to deliver a message. Filtered applies to the
	// rejected ones. It must return soon after its context is done. After an error, the message is delivered.
	Filter   func(context.Context, *engine.Delivery) (bool, error)
	Filtered Filtered
}

// Filtered selects what happens to a message that the filter rejects.
type Filtered uint8

const (
	// FilteredDelete deletes the message, as AWS does.
	FilteredDelete Filtered = iota
	// FilteredDeadLetter moves the message to the dead-letter queue. If there is none, it acts like
	// FilteredLeave.
	FilteredDeadLetter
	// FilteredLeave hides the message for the queue's visibility timeout, without counting a receive.
	FilteredLeave
)

func (s Settings) withDefaults() Settings {
	s.BatchSize = min(cmp.Or(s.BatchSize, 10), MaxBatchSize)
	s.BatchBytes = cmp.Or(s.BatchBytes, 1<<20)
	s.MaxConcurrency = cmp.Or(s.MaxConcurrency, 250)
	s.RequestTimeout = cmp.Or(s.RequestTimeout, 30*time.Second)
	if s.Size == nil {
		s.Size = func(d *engine.Delivery) int { return d.Size() }
	}
	return s
}
