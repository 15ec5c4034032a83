package engine

import (
	"errors"
	"log/slog"
	"sync"
	"time"
)

// Limit identifies a limit of the server that ordinary traffic can reach. The zero value is no limit.
type Limit uint8

// The limits. Those from LimitKeyRate on are quotas.
const (
	LimitConnections Limit = iota + 1
	LimitMemory
	LimitPendingWrites
	LimitUpstreamPolls
	LimitPushes
	LimitTopicWork
	LimitKeyRate
	LimitQueueRate
	LimitQueuesAPI
	LimitQueues
	LimitStoredBytes
	LimitInFlight
	LimitSubscriptions
	LimitWorkers
	// LimitEnd follows the last limit.
	LimitEnd
)

// limitTexts has each limit's name in logs and metrics, and the sentences for operators.
var limitTexts = [LimitEnd]struct {
	name   string
	advice string
}{
	LimitConnections: {"connections", "The server has reached its connection limit, so long polls end early and new connections wait. " +
		"Raise --max-connections, whose default follows the memory and the open file limit."},
	LimitMemory: {"memory", "The server has reached its memory limit for messages in transit, so large requests and deliveries must wait or retry. " +
		"Raise --max-request-memory."},
	LimitPendingWrites: {"pending_writes", "The server has reached its limit of pending writes, so sends and receives are throttled. " +
		"Use batches or faster storage."},
	LimitUpstreamPolls: {"upstream_polls", "The server has reached its limit of long polls of upstream queues, so further receives check the upstream once a second. " +
		"Switch queues to the stage pull, or add nodes."},
	LimitPushes: {"pushes", "The server has reached its limit of concurrent push requests, so deliveries wait. " +
		"Speed up the endpoints, or add nodes."},
	LimitTopicWork: {"topic_work", "The server has reached its limit of concurrent large publishes, filters and topic changes, so some are throttled. " +
		"Publish smaller messages, or add nodes."},
	LimitKeyRate:       {"key_rate", "A caller has reached its request rate limit, which --key-rate or the keys file sets."},
	LimitQueueRate:     {"queue_rate", "A queue has reached its request rate limit, which --standard-rate, --fifo-rate or --api-limits sets."},
	LimitQueuesAPI:     {"queues_api", "A caller has reached a quota of the Queues API, which --api-limits enables."},
	LimitQueues:        {"queues", "The server has reached its limit of queues, topics or subscriptions, which --max-queues, --max-request-memory or --api-limits sets."},
	LimitStoredBytes:   {"stored_bytes", "A queue or an account has reached its storage limit, which --max-queue-bytes or --max-account-bytes sets."},
	LimitInFlight:      {"in_flight", "A queue has reached its limit of messages in flight."},
	LimitSubscriptions: {"subscriptions", "A topic has reached its limit of subscriptions or filter policies."},
	LimitWorkers:       {"workers", "The admin port has reached its limit of workers. Use fewer workers with more concurrency each, or add nodes."},
}

// String returns the limit's name in logs and metrics, such as "connections".
func (l Limit) String() string { return limitTexts[l].name }

// Advice returns full sentences that name the limit and say what an operator can do.
func (l Limit) Advice() string { return limitTexts[l].advice }

// IsQuota reports whether the limit restricts one caller, queue or topic on purpose. The other limits are
// the capacity of the node, and affect every caller.
func (l Limit) IsQuota() bool { return l >= LimitKeyRate }

// LimitOf returns the limit that caused err, or zero if none did. err may be nil.
func LimitOf(err error) Limit {
	e, ok := errors.AsType[*Error](err)
	if !ok {
		return 0
	}

	switch e.Code {
	case TooManyQueues, MemoryLimit:
		return LimitQueues
	case QueueFull, AccountFull:
		return LimitStoredBytes
	case InFlightLimit:
		return LimitInFlight
	case TooManySubscriptions, TooManyFilters:
		return LimitSubscriptions
	default:
		return e.Limit
	}
}

// limitWindow is how long a limit counts as reached after it last affected a call.
const limitWindow = 5 * time.Minute

// LimitLog remembers which limits this node has reached recently, for the server's notice and the metrics.
// It is safe for concurrent use. A nil LimitLog records nothing.
type LimitLog struct {
	clock Clock
	log   *slog.Logger

	mu    sync.Mutex
	until [LimitEnd]time.Time
}

// LimitLog returns the node's record of the limits that it has reached.
func (e *Engine) LimitLog() *LimitLog { return &e.limitLog }

// Record notes that a limit has just delayed or rejected a call, and logs it unless the limit already
// counts as reached. It ignores the zero Limit.
func (ll *LimitLog) Record(l Limit) {
	if ll == nil || l == 0 {
		return
	}

	now := ll.clock.Now()
	ll.mu.Lock()
	isNew := !ll.until[l].After(now)
	ll.until[l] = now.Add(limitWindow)
	ll.mu.Unlock()

	switch {
	case isNew && l.IsQuota():
		ll.log.Info("a quota was reached", slog.String("limit", l.String()), slog.String("advice", l.Advice()))
	case isNew:
		ll.log.Warn("a limit was reached", slog.String("limit", l.String()), slog.String("advice", l.Advice()))
	}
}

// Reached returns the limits that were recorded in the last five minutes, with the quotas last.
func (ll *LimitLog) Reached() (limits []Limit) {
	now := ll.clock.Now()
	ll.mu.Lock()
	defer ll.mu.Unlock()
	for l := range LimitEnd {
		if ll.until[l].After(now) {
			limits = append(limits, l)
		}
	}
	return limits
}
