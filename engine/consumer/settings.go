package consumer

import (
	"cmp"
	"context"
	"math/rand/v2"
	"net/url"
	"time"

	"queues/engine"
)

const (
	// MaxBatchSize bounds [Settings].BatchSize.
	MaxBatchSize = 10_000
	// MaxDelay is the longest wait for a retry.
	MaxDelay = 12 * time.Hour
	// ClaimMargin is how much longer than [Settings].RequestTimeout a batch is in flight.
	ClaimMargin = 15 * time.Second
	// firstRetryDelay is the default wait after a message's first failure.
	firstRetryDelay = time.Second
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
	Name, Address string
	Queue         engine.QueueName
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
	// FixedConcurrency disables the adaptive limit and always allows MaxConcurrency. It suits
	// targets that limit concurrency in Reserve.
	FixedConcurrency bool
	// RequestTimeout is how long the target has to respond; zero means 30 seconds.
	RequestTimeout time.Duration
	// Backlog includes the queue's message counts in each batch, as [Batch].Backlog.
	Backlog bool

	// MaxRetries ends the retries of a message after MaxRetries+1 receives; nil leaves
	// that to the queue's redrive. Exhausted says what happens then.
	MaxRetries *int
	Exhausted  Exhausted
	// RetryDelay is the delay before a retry. Nil means one second, which doubles with each
	// failure: up to a minute, or with Backoff up to MaxRetryDelay. RetryAfterVisibility uses
	// the queue's visibility timeout instead, counted from the receive as on AWS.
	RetryDelay           *time.Duration
	RetryAfterVisibility bool
	// Backoff doubles the delay with each failure, up to MaxRetryDelay; zero means
	// [MaxDelay].
	Backoff       bool
	MaxRetryDelay time.Duration
	// BlameMessages attributes Failed, TimedOut and Crashed to the messages, as AWS does for
	// functions. Each of them then counts a receive, and none slows the consumer.
	BlameMessages bool

	// Filter, if not nil, reports whether to deliver a message. Filtered applies to the
	// rejected ones. It must return soon after its context is done. After an error, the message is delivered.
	Filter   func(context.Context, *engine.Delivery) (bool, error)
	Filtered Filtered
}

// Exhausted selects what happens to a message that has no retries left.
type Exhausted uint8

const (
	// ExhaustedDeadLetter moves the message to the dead-letter queue. If there is none, retries continue.
	ExhaustedDeadLetter Exhausted = iota
	// ExhaustedStopGroup keeps the message at the head of its FIFO group, which is blocked until an
	// operator acts.
	ExhaustedStopGroup
)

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
	s.MaxRetryDelay = cmp.Or(s.MaxRetryDelay, MaxDelay)
	if s.Size == nil {
		s.Size = func(d *engine.Delivery) int { return d.Size() }
	}
	return s
}

// retryDelay returns the delay after a message's nth failure. elapsed is the time
// since its receive.
func (s *Settings) retryDelay(q *engine.Queue, n int, elapsed time.Duration, jitter float64) time.Duration {
	delay := firstRetryDelay
	switch {
	case s.RetryAfterVisibility:
		delay = max(q.VisibilityTimeout, firstRetryDelay)
	case s.RetryDelay != nil:
		delay = *s.RetryDelay
	case !s.Backoff:
		return backoff(delay, n-1, min(maxWait, s.MaxRetryDelay), jitter)
	}
	if s.Backoff {
		delay = backoff(delay, n-1, s.MaxRetryDelay, jitter)
	}
	if s.RetryAfterVisibility {
		// Always wait, or a bad message would use up its receives in milliseconds.
		return max(delay-elapsed, firstRetryDelay)
	}
	return delay
}

// jitter returns a factor from 0.8 to 1.2. It keeps batches that failed together from
// coming back together.
func jitter() float64 { return 0.8 + 0.4*rand.Float64() }

// backoff returns d doubled n times and multiplied by jitter, at most limit.
func backoff(d time.Duration, n int, limit time.Duration, jitter float64) time.Duration {
	return min(time.Duration(float64(doubled(d, n, limit))*jitter), limit)
}

// doubled returns d doubled n times, at most limit.
func doubled(d time.Duration, n int, limit time.Duration) time.Duration {
	for ; n > 0 && 0 < d && d < limit; n-- {
		d *= 2
	}
	return min(d, limit)
}
