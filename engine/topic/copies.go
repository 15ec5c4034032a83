package topic

import (
	"context"
	"fmt"
	"time"

	"queues/engine"
	"queues/engine/topic/envelope"
)

const (
	// maxCopiesBytes bounds the copies of one call however much memory the server has, because they
	// share a commit. It fits [MaxSubscriptions] envelopes of [DefaultMessageBytes].
	maxCopiesBytes = 320 << 20
	// maxClusterCopiesBytes replaces maxCopiesBytes over PostgreSQL, where a commit needs about nine
	// times the size of its copies in memory, and a much larger commit times out.
	maxClusterCopiesBytes = 32 << 20
	// largeFanOutBytes is the estimated size of all copies above which a publish waits for a turn.
	largeFanOutBytes = 4 << 20
	// maxFanOutPause bounds the pause after a large fan-out.
	maxFanOutPause = time.Second
	// copyOverheadBytes is added to the size of each copy, because even an empty copy takes memory.
	copyOverheadBytes = 256
	// prereservedBytes is the size of copies that is already covered by the request's own memory reservation.
	prereservedBytes = 64 << 10
)

// isLargeFanOut reports whether storing a copy of each message for each of its recipients would noticeably
// delay other requests. It estimates the size, so that a publish need not build the copies before it waits
// for other large publishes.
func isLargeFanOut(messages []*outgoing) bool {
	total := 0
	for _, m := range messages {
		if len(m.recipients) > 0 {
			total += len(m.recipients) * envelope.EstimateSize(m.Body, m.Attributes)
		}
	}
	return total > largeFanOutBytes
}

// beginLargeFanOut waits until the account may run a publish that writes a large amount of data to its
// subscribers. The caller must call end after the commit. The next such publish then waits as long as this
// publish took, up to maxFanOutPause, which leaves the store time for other requests.
//
//nolint:forbidigo // the store takes real time, even if the engine's clock is frozen
func (s *Service) beginLargeFanOut(ctx context.Context, account string) (end func(), err error) {
	release, err := s.largeFanOuts.acquire(ctx, account)
	if err != nil {
		return nil, err
	}
	start := time.Now()
	return func() { time.AfterFunc(min(time.Since(start), maxFanOutPause), release) }, nil
}

// budget limits the total size of the copies of one publish, and reserves memory for them.
type budget struct {
	// memory is nil if the copies need no reservation.
	memory engine.Receiver
	// maxReserved is the maximum number of bytes to reserve.
	maxReserved int64
	limit       int64
	used        int64
	reserved    int64
	// limitedByMemory is true if a larger memory budget would raise limit.
	limitedByMemory bool
}

// newBudget returns the size budget for the per-subscription message copies of one publish, which is at
// most a quarter of the server's memory limit. A request reserves three times the size of the copies, so
// any publish within the budget succeeds on an idle server.
func (s *Service) newBudget(memory engine.Receiver) *budget {
	ceiling := int64(maxCopiesBytes)
	if !s.engine.Embedded() {
		ceiling = maxClusterCopiesBytes
	}
	limit := min(s.options.MaxRequestMemory/4, ceiling)
	return &budget{memory: memory, limit: limit, maxReserved: limit, limitedByMemory: limit < ceiling}
}

// add charges the size of one subscription's copy of a message to the publish's budget. It returns
// MessageTooLong if the budget is exceeded, or Overloaded if the memory cannot be reserved.
func (b *budget) add(bytes int) error {
	b.used += int64(bytes + copyOverheadBytes)
	if b.used > b.limit {
		text := fmt.Sprintf("the copies for all subscriptions together are larger than %d MiB; publish smaller messages or batches", b.limit>>20)
		if b.limitedByMemory {
			text += ", or raise the server's --max-request-memory"
		}
		return &engine.Error{Code: engine.MessageTooLong, Text: text}
	}

	lacking := min(b.used, b.maxReserved) - b.reserved
	if b.memory == nil || lacking <= prereservedBytes {
		return nil
	}
	if !b.memory.Take(lacking) {
		return &engine.Error{Code: engine.Overloaded, Text: "the server lacks the memory for the copies; try again, or raise its --max-request-memory"}
	}
	b.reserved += lacking
	return nil
}
