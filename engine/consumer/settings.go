package consumer

import (
	"cmp"
	"math/rand/v2"
	"time"

	"queues/engine"
)

const (
	// MaxBatchSize bounds [Settings].BatchSize.
	MaxBatchSize = 10_000
	// MaxDelay is the longest wait for a retry.
	MaxDelay = 12 * time.Hour
	// ClaimMargin is how much longer than [Settings].Timeout a batch is hidden.
	ClaimMargin = 15 * time.Second
)

// Kind tells people what a consumer is. Nothing in this package depends on it.
type Kind string

// The kinds of consumer.
const (
	KindSubscription Kind = "subscription"
	KindFunction     Kind = "function"
	KindListener     Kind = "listener"
)

// Spec describes a consumer.
type Spec struct {
	// ID is unique among all consumers and the same on every node: printable ASCII, at
	// most 100 characters.
	ID   string
	Kind Kind
	// Name and Address are for people. Address says where batches go, without secrets.
	Name, Address string
	Queue         engine.QueueName
	// QueueID ties the consumer to one queue. With a zero id it consumes whichever queue
	// has the name, and waits while there is none.
	QueueID  engine.QueueID
	Settings Settings
	Target   Target
	// Temporary consumers are this node's alone: they take no lease and store nothing.
	Temporary bool
}

// Settings say how a consumer batches and retries. Ranges are the caller's to check.
type Settings struct {
	// BatchSize is the most messages of a batch; zero means 10.
	BatchSize int
	// BatchBytes bounds the sum of their sizes; zero means 1 MiB. A larger message goes
	// alone. Size measures a message; nil means [engine.Message.Size].
	BatchBytes int
	Size       func(*engine.Delivery) int
	// Window is how long a message waits for its batch to fill.
	Window time.Duration
	// MaxConcurrency bounds the batches that are out at once; zero means 250.
	MaxConcurrency int
	// FixedConcurrency allows MaxConcurrency from the start, whatever the answers are. It
	// is for targets whose Reserve sets the pace.
	FixedConcurrency bool
	// Timeout is how long the other side has for a batch; zero means 30 seconds.
	Timeout time.Duration
	// Backlog fills [Batch].Backlog.
	Backlog bool

	// MaxRetries ends the retries of a message after MaxRetries+1 receives; nil leaves
	// that to the queue's redrive. Exhausted says what happens then.
	MaxRetries *int
	Exhausted  Exhausted
	// RetryDelay hides a message before its retry. With RetryAfterVisibility the queue's
	// visibility timeout does, counted from the receive as AWS does.
	RetryDelay           time.Duration
	RetryAfterVisibility bool
	// Backoff doubles the delay with each receive, up to MaxRetryDelay; zero means
	// [MaxDelay].
	Backoff       bool
	MaxRetryDelay time.Duration
	// BlameMessages takes Failed, TimedOut and Crashed for the fault of the messages, as
	// AWS does for functions: they neither slow the consumer nor open its breaker.
	BlameMessages bool

	// Filter, unless nil, reports whether to deliver a message. Filtered says what
	// becomes of the others.
	Filter   func(*engine.Delivery) bool
	Filtered Filtered
}

// Exhausted says what happens to a message whose retries have ended.
type Exhausted uint8

const (
	// ExhaustedDeadLetter moves it to the dead-letter queue. Without one retries go on.
	ExhaustedDeadLetter Exhausted = iota
	// ExhaustedStopGroup keeps it at the head of its FIFO group, which waits for an operator.
	ExhaustedStopGroup
)

// Filtered says what happens to a message that the filter refuses.
type Filtered uint8

const (
	// FilteredDelete deletes it, as AWS does.
	FilteredDelete Filtered = iota
	// FilteredDeadLetter moves it to the dead-letter queue, or else leaves it.
	FilteredDeadLetter
	// FilteredLeave hides it for the queue's visibility timeout. That counts a receive.
	FilteredLeave
)

func (s Settings) withDefaults() Settings {
	s.BatchSize = min(cmp.Or(s.BatchSize, 10), MaxBatchSize)
	s.BatchBytes = cmp.Or(s.BatchBytes, 1<<20)
	s.MaxConcurrency = cmp.Or(s.MaxConcurrency, 250)
	s.Timeout = cmp.Or(s.Timeout, 30*time.Second)
	s.MaxRetryDelay = cmp.Or(s.MaxRetryDelay, MaxDelay)
	if s.Size == nil {
		s.Size = func(d *engine.Delivery) int { return d.Size() }
	}
	return s
}

// retryDelay returns the wait after a message's nth receive, which was so long ago.
func (s *Settings) retryDelay(q *engine.Queue, n int, ago time.Duration) time.Duration {
	delay := s.RetryDelay
	if s.RetryAfterVisibility {
		delay = q.VisibilityTimeout
	}
	if s.Backoff {
		delay = doubled(cmp.Or(delay, time.Second), n-1, s.MaxRetryDelay)
		// Jitter keeps messages that failed together from coming back together.
		delay = min(time.Duration(float64(delay)*(0.8+0.4*rand.Float64())), s.MaxRetryDelay)
	}
	if s.RetryAfterVisibility {
		// Never at once: a bad message would use up its receives in milliseconds.
		return max(delay-ago, time.Second)
	}
	return delay
}

// doubled returns d doubled n times, at most limit.
func doubled(d time.Duration, n int, limit time.Duration) time.Duration {
	for ; n > 0 && d < limit; n-- {
		d *= 2
	}
	return min(d, limit)
}
