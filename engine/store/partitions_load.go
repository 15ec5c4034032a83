package store

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// Sends are spread over more partitions only while the active partitions are saturated; see [loadMeter].
const (
	// raiseAfter is how long all partitions must be saturated before the queue gets more. Partitions are
	// never removed.
	raiseAfter = 30 * time.Second
	// After quietAfter with only small batches, half as many partitions take sends.
	quietAfter = 10 * time.Second
	// raiseInterval is the minimum time between two attempts by a node to add partitions to a queue.
	raiseInterval = 10 * time.Second
)

// traffic holds this node's observations of the load on one queue, which it uses to choose partitions.
// Nodes need not agree, because any partition can take any send.
type traffic struct {
	snapshots snapshots
	load      loadMeter
	// sawCorruption is true once this node has seen a partition with a corrupt state.
	sawCorruption atomic.Bool
	// retryArchiveAt is when deletes try an archive again that has made one fail, in Unix nanoseconds, or zero.
	retryArchiveAt atomic.Int64

	mu sync.Mutex
	// active is how many partitions take sends, and sends is the round-robin counter.
	active int
	sends  int
	// lastID is the highest message ID that this node has seen in any partition.
	lastID rules.ID
	// busySince is when all partitions became saturated, or zero if they are not.
	busySince time.Time
	// quietSince is the time of the last batch that was not small, or of the last reduction of active.
	quietSince time.Time
	// raised is when this node last asked for more partitions.
	raised time.Time
}

func newTraffic() *traffic {
	return &traffic{snapshots: snapshots{reading: make(chan struct{}, 1)}, load: loadMeter{window: time.Second}, active: 1}
}

// destination is the partition that takes a send.
type destination struct {
	number rules.Number
	// bytesElsewhere is the size of the other partitions less the queue's exemption, if the queue's size has a limit.
	bytesElsewhere int64
}

// chooseDestination chooses the partition for a send. It fails if any partition is known to be corrupt,
// because all receives fail in that case and the message could not be delivered.
func (s *Store) chooseDestination(ctx context.Context, e *Entry, limits engine.ByteLimits) (destination, error) {
	to := destination{number: e.Number.Partition(s.nextPartition(e))}
	if limits.Queue != 0 {
		to.bytesElsewhere = -s.registry.exemptionOf(e)
	}
	if e.Partitions() == 1 {
		return to, nil
	}

	needsOthers := limits.Queue != 0 || s.registry.traffic(e.Number).sawCorruption.Load()
	if !needsOthers {
		return to, nil
	}

	snap, err := s.partitionSnapshot(ctx, e)
	if err != nil {
		return destination{}, err
	}

	to.bytesElsewhere += snap.sumExcept(to.number, bytesOf)
	return to, nil
}

// nextPartition returns the index of the partition for the next send. If the queue has fewer partitions
// than its configured minimum, it also starts adding them.
func (s *Store) nextPartition(entry *Entry) int {
	if !s.options.inCluster() || !mayPartition(entry.Queue) {
		return 0
	}

	minimum := max(entry.MinPartitions(), s.options.MinPartitions)
	if minimum == 1 && entry.Partitions() == 1 {
		return 0
	}

	queueTraffic := s.registry.traffic(entry.Number)
	now := realNow()
	if minimum > entry.Partitions() { // the queue was tagged before its data moved to PostgreSQL
		s.raisePartitions(entry, queueTraffic, minimum, now)
	}
	return queueTraffic.nextIndex(now, minimum, entry.Partitions())
}

// nextIndex returns the next active partition in round-robin order. It halves the number of active
// partitions after a quiet period, but keeps at least minimum active if the queue has that many.
func (t *traffic) nextIndex(now time.Time, minimum, partitions int) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now.Sub(t.quietSince) > quietAfter {
		t.active /= 2
		t.quietSince = now
		t.busySince = time.Time{}
	}
	t.active = min(max(t.active, minimum), partitions)
	t.sends++
	return t.sends % t.active
}

// notePartitionLoad records a worker's transaction in the load of each queue involved, and adds partitions
// to a queue whose locks have become the bottleneck.
func (s *Store) notePartitionLoad(now time.Time, calls []*call, took time.Duration) {
	if isSmall(float64(len(calls)), took) {
		return
	}

	batches := map[rules.Number]int{}
	for _, c := range calls {
		batches[c.queue]++
	}

	for number, size := range batches {
		if isSmall(float64(size), took) {
			continue
		}

		entry := s.registry.ByNumber(number)
		if entry == nil || !mayPartition(entry.Queue) {
			continue
		}

		queueTraffic := s.registry.traffic(number)
		needsMore := queueTraffic.noteBatch(now, size, took, entry.Partitions())
		// Partitions beyond the number of workers could not run concurrently.
		wanted := min(2*entry.Partitions(), len(s.workers.all), engine.MaxPartitions)
		if needsMore && wanted > entry.Partitions() {
			s.raisePartitions(entry, queueTraffic, wanted, now)
		}
	}
}

// noteBatch adds a transaction's call count and duration to a queue's measured load. If the partitions in
// use are saturated, it spreads sends over more of the existing partitions. It reports whether the queue
// needs new partitions. Callers omit transactions for which [isSmall] is true.
func (t *traffic) noteBatch(now time.Time, calls int, took time.Duration, partitions int) bool {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.quietSince = now
	decision, ended := t.load.add(now, calls, took, t.active)
	if !ended {
		return false
	}

	switch {
	case decision != scaleUp:
		t.busySince = time.Time{}
	case t.active < partitions:
		t.active = min(2*t.active, partitions)
		t.busySince = time.Time{}
	case t.busySince.IsZero():
		t.busySince = now
	default:
		return now.Sub(t.busySince) >= raiseAfter
	}
	return false
}

// raisePartitions increases a queue's partition count to wanted in the background, and logs the result. It
// does nothing if the previous attempt was too recent.
func (s *Store) raisePartitions(entry *Entry, queueTraffic *traffic, wanted int, now time.Time) {
	if !queueTraffic.mayRaise(now) {
		return
	}

	go func() {
		unchanged := engine.UpdateQueueParams{Queue: entry.ID, Change: func(*engine.Queue) error { return nil }}
		q, err := s.updateQueue(context.Background(), unchanged, wanted)
		if err != nil {
			if engine.ErrorCode(err) != engine.Closed {
				s.options.Log.Warn("cannot add partitions to a queue", slog.String("queue", entry.Name.Name), slog.Any("error", err))
			}
			return
		}

		if q.Partitions() > entry.Partitions() {
			s.options.Log.Info("added partitions to a queue", slog.String("queue", entry.Name.Name), slog.Int("partitions", q.Partitions()))
		}
	}()
}

// mayRaise rate-limits attempts to add partitions. It reports whether an attempt is allowed now, and if so
// records it.
func (t *traffic) mayRaise(now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if now.Sub(t.raised) < raiseInterval {
		return false
	}
	t.raised = now
	return true
}

// observeID records a message ID and returns the highest ID that this node has seen in the queue.
func (t *traffic) observeID(id rules.ID) rules.ID {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lastID = max(t.lastID, id)
	return t.lastID
}
