package store

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// snapshots lets the calls that need the states of a queue's partitions share one read.
type snapshots struct {
	// reading is a lock. It guards last.
	reading chan struct{}
	// begun counts the reads that have begun.
	begun atomic.Int64
	last  *snapshot

	// mu guards receiving, chosen, and the promised field of each snapshot.
	mu sync.Mutex
	// receiving counts this node's receives that wait for each partition.
	receiving [engine.MaxPartitions]int
	// chosen is the partition that this node most recently chose for a receive.
	chosen int
}

// snapshot holds the states of all partitions of a queue, from a single read.
type snapshot struct {
	queueStates
	read int64
	now  rules.Time
	err  error
	// mayHaveNoisyGroup is true if any partition may have a noisy message group.
	mayHaveNoisyGroup bool
	// promised counts, for each partition, the messages that receives sharing this snapshot intend to
	// take.
	promised [engine.MaxPartitions]int64
}

// partitionSnapshot returns the states of a queue's partitions, including everything that was committed
// before the call. Concurrent callers share one read.
func (s *Store) partitionSnapshot(ctx context.Context, e *Entry) (*snapshot, error) {
	all := &s.registry.traffic(e.Number).snapshots
	before := all.begun.Load()
	select {
	case all.reading <- struct{}{}:
		defer func() { <-all.reading }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	if all.last == nil || all.last.read <= before {
		snap := &snapshot{read: all.begun.Add(1)}
		// Other callers share the result, so this caller must not cancel the read.
		snap.err = s.driver.View(context.WithoutCancel(ctx), ForStates, func(r Reader) (err error) {
			snap.queueStates, err = s.registry.readStatesOf(r, e)
			return err
		})
		snap.now = s.driver.Now().Now
		snap.mayHaveNoisyGroup = slices.ContainsFunc(snap.partitions, func(p QueueState) bool { return p.State.MayHaveNoisyGroup() })
		all.last = snap
	}

	return all.last, all.last.err
}

// mayOvercountInFlight reports whether a receive could hit the in-flight limit only because the snapshot still
// counts messages that have timed out or expired. Only a transaction updates those counts.
func (s *snapshot) mayOvercountInFlight(p *engine.ReceiveParams) bool {
	nearLimit := p.InFlightLimit > 0 && s.sumExcept(0, inFlightOf)+int64(p.Max) > p.InFlightLimit
	isBehind := func(p QueueState) bool {
		return p.State.HasDue(s.now) || p.State.Oldest <= s.now.Back(s.RetentionWith(p.State.Oldest.UTC()))
	}
	return nearLimit && slices.ContainsFunc(s.partitions, isBehind)
}

// settledSnapshot applies pending expirations and timeouts in each partition, and then returns a new
// snapshot.
func (s *Store) settledSnapshot(ctx context.Context, e *Entry) (*snapshot, error) {
	if _, err := s.Counts(ctx, e.ID); err != nil {
		return nil, err
	}
	return s.partitionSnapshot(ctx, e)
}

// inFlightRetryDelay is how soon a receive retries after hitting the in-flight limit. It must poll, because
// nothing wakes it when capacity is freed in a partition without visible messages.
const inFlightRetryDelay = time.Second

// partitionedReceive is one receive from a queue with several partitions.
type partitionedReceive struct {
	params   engine.ReceiveParams
	shared   *snapshots
	snapshot *snapshot
	tried    [engine.MaxPartitions]bool
	result   engine.ReceiveResult
}

// receiveFromPartitions takes messages from one partition after another until it has enough. It tries only
// partitions in which a snapshot shows messages, so an empty receive locks nothing.
func (s *Store) receiveFromPartitions(ctx context.Context, entry *Entry, params *engine.ReceiveParams) (engine.ReceiveResult, error) {
	snap, err := s.partitionSnapshot(ctx, entry)
	if err != nil {
		return engine.ReceiveResult{}, err
	}

	if snap.mayOvercountInFlight(params) {
		snap, err = s.settledSnapshot(ctx, entry)
		if err != nil {
			return engine.ReceiveResult{}, err
		}
	}
	if snap.Paused {
		return engine.ReceiveResult{}, nil
	}

	attempt := partitionedReceive{params: *params, shared: &s.registry.traffic(entry.Number).snapshots, snapshot: snap}
	for attempt.wanted() > 0 {
		index, found := attempt.choosePartition()
		if !found {
			break
		}

		part, err := attempt.receiveFrom(ctx, s, index)
		attempt.leavePartition(index)
		if err != nil {
			s.reportReady(entry) // other receives may have skipped the messages that this receive intended to take
			if len(attempt.result.Messages) == 0 {
				return engine.ReceiveResult{}, err
			}

			// Return the messages already claimed. A later receive reports the error.
			attempt.result.More = true
			break
		}

		attempt.add(part)
	}

	return attempt.finish(), nil
}

func (r *partitionedReceive) receiveFrom(ctx context.Context, s *Store, index int) (engine.ReceiveResult, error) {
	e := r.snapshot.Entry
	number := e.Number.Partition(index)
	part := newReceive(number, r.paramsFor(number))
	part.optional = len(r.result.Messages) > 0 // the visibility timeouts of those messages are already running
	if err := s.submit(ctx, &part.call); err != nil {
		return engine.ReceiveResult{}, err
	}
	return part.result(ctx, s, e)
}

// wanted returns how many more messages the receive may take.
func (r *partitionedReceive) wanted() int { return r.params.Max - len(r.result.Messages) }

// choosePartition chooses the next partition to receive from, among the untried partitions that have messages. It
// prefers the fewest waiting receives, so that partitions work in parallel, and then the lowest rank. If
// it finds a partition, the caller must call [partitionedReceive.leavePartition] afterwards.
func (r *partitionedReceive) choosePartition() (index int, found bool) {
	r.shared.mu.Lock()
	defer r.shared.mu.Unlock()

	waiting := &r.shared.receiving
	for i, p := range r.snapshot.partitions {
		messages, _ := p.State.Receivable(r.snapshot.now)
		if r.tried[i] || messages <= r.snapshot.promised[i] {
			continue
		}
		winsTie := waiting[i] == waiting[index] && r.rank(i) < r.rank(index)
		if !found || waiting[i] < waiting[index] || winsTie {
			index = i
			found = true
		}
	}
	if !found {
		return 0, false
	}

	r.tried[index] = true
	r.shared.chosen = index
	waiting[index]++
	if r.hides() {
		r.snapshot.promised[index] += int64(r.wanted())
	}
	return index, true
}

// rank returns a partition's priority, lowest first. Normally the partition with the oldest visible
// message comes first. While a group may be noisy, partitions take turns instead, so that the group's
// backlog does not delay quiet groups in other partitions.
func (r *partitionedReceive) rank(index int) int64 {
	if r.snapshot.mayHaveNoisyGroup {
		return int64((index + engine.MaxPartitions - r.shared.chosen - 1) % engine.MaxPartitions)
	}
	return int64(r.snapshot.partitions[index].State.Head(r.snapshot.now))
}

// hides reports whether the receive has a positive visibility timeout, which hides its messages from other
// receives.
func (r *partitionedReceive) hides() bool {
	if r.params.Visibility != nil {
		return *r.params.Visibility > 0
	}
	return r.snapshot.VisibilityTimeout > 0
}

// leavePartition records that the receive is no longer waiting for a partition.
func (r *partitionedReceive) leavePartition(index int) {
	r.shared.mu.Lock()
	defer r.shared.mu.Unlock()
	r.shared.receiving[index]--
}

// paramsFor returns the parameters for receiving from one partition. It reduces the maximum and the
// in-flight limit by what the other partitions have used.
func (r *partitionedReceive) paramsFor(number rules.Number) *engine.ReceiveParams {
	p := r.params
	p.Max = r.wanted()
	if p.InFlightLimit > 0 {
		p.InFlightLimit -= r.snapshot.sumExcept(number, inFlightOf) + int64(len(r.result.Messages))
		if p.InFlightLimit <= 0 {
			p.InFlightLimit = rules.InFlightUsedUp
		}
	}
	return &p
}

// add merges the result from one partition into the overall result.
func (r *partitionedReceive) add(part engine.ReceiveResult) {
	all := &r.result
	mixes := len(all.Messages) > 0 && len(part.Messages) > 0
	all.Messages = append(all.Messages, part.Messages...)
	if mixes {
		slices.SortFunc(all.Messages, func(a, b engine.Delivery) int { return cmp.Compare(a.Sequence, b.Sequence) })
	}

	all.More = all.More || part.More
	all.Limited = all.Limited || part.Limited
	all.Corrupt = append(all.Corrupt, part.Corrupt...)
	all.Sweep = all.Sweep || part.Sweep
	all.BlockingKey = max(all.BlockingKey, part.BlockingKey)
	all.NextDue = engine.Earliest(all.NextDue, part.NextDue)
}

// finish returns the overall result. It uses the snapshot to account for untried partitions in More and
// NextDue.
func (r *partitionedReceive) finish() engine.ReceiveResult {
	all := r.result
	now := r.snapshot.now
	full := r.wanted() == 0
	for i, p := range r.snapshot.partitions {
		if !r.tried[i] {
			messages, nextDue := p.State.Receivable(now)
			if full && messages > 0 {
				all.More = true
			}
			all.NextDue = engine.Earliest(all.NextDue, nextDue.UTC())
		}
	}

	empty := len(all.Messages) == 0
	all.Limited = all.Limited && empty
	if all.Limited {
		all.NextDue = engine.Earliest(all.NextDue, now.Add(inFlightRetryDelay).UTC())
	}
	if !empty || all.More || all.Limited {
		all.BlockingKey = 0
	}
	if full {
		all.NextDue = time.Time{}
	}
	return all
}
