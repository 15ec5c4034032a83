package fakeaws

import (
	"math/rand/v2"
	"time"
)

// Behavior lists the ways in which the fake differs from an ideal server. A zero field turns its difference off.
// Rates are probabilities from 0 to 1.
type Behavior struct {
	// MinLatency and MaxLatency bound the time that is added to each round trip.
	MinLatency time.Duration
	MaxLatency time.Duration
	// MinBatch and MaxBatch bound a random limit on the messages of each receive, however long the backlog is.
	MinBatch int
	MaxBatch int
	// EmptyShortPollRate is how often a receive without WaitTimeSeconds returns nothing despite a backlog.
	EmptyShortPollRate float64
	// HidingRate is how often a receive starts a period of up to 700 ms in which all new polls return nothing.
	HidingRate float64
	// DuplicateRate is how often the next receive of a standard queue repeats a message. See [AWS.WasDuplicated].
	DuplicateRate float64
	// CountsLag is how long a queue's approximate counts keep a value that was read. AttributesLag is the same for
	// the other attributes of queues, topics and subscriptions, even if they are set meanwhile.
	CountsLag     time.Duration
	AttributesLag time.Duration
	// FanOutDelay is the minimum time from a publish until a receive returns its message. The fake delays the
	// receive's response, so the message is in flight meanwhile.
	FanOutDelay time.Duration
	// PageSize limits the results of ListQueues and of SNS's lists of topics and subscriptions. As on AWS,
	// ListQueues without MaxResults is truncated and has no NextToken.
	PageSize int

	// ThrottleRate is how often a call is throttled, without effect.
	ThrottleRate float64
	// InternalErrorRate and DisconnectRate are how often a call takes effect, and then returns 500 or no response.
	InternalErrorRate float64
	DisconnectRate    float64
	// FailedEntryRate is how often one entry of an SQS or SNS batch fails, without effect.
	FailedEntryRate float64
}

// Realistic returns the behavior of AWS on a good day, on which no call fails.
func Realistic() Behavior {
	return Behavior{
		MinLatency:         20 * time.Millisecond,
		MaxLatency:         80 * time.Millisecond,
		MinBatch:           1,
		MaxBatch:           10,
		EmptyShortPollRate: 0.3,
		DuplicateRate:      0.004,
		CountsLag:          time.Minute,
		AttributesLag:      5 * time.Second,
		FanOutDelay:        200 * time.Millisecond,
		PageSize:           3,
	}
}

// WithFaults adds throttling, internal errors, disconnects and failed batch entries, each at the given rate.
func (b Behavior) WithFaults(rate float64) Behavior {
	b.ThrottleRate = rate
	b.InternalErrorRate = rate
	b.DisconnectRate = rate
	b.FailedEntryRate = rate
	return b
}

func happens(rate float64) bool { return rand.Float64() < rate }

// between returns a random value from low to high, inclusive.
func between[T int | time.Duration](low, high T) T { return low + rand.N(high-low+1) }
