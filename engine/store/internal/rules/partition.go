package rules

import "queues/engine"

// partitionShift is the bit position of the partition index in a [Number], so partition 0 has the queue's
// own number. Each partition is a separate [Queue] with its own state and epoch.
const partitionShift = 56

// Partition returns the identifier of the partition with the given zero-based index in n's queue.
func (n Number) Partition(index int) Number { return n.Queue() | Number(index)<<partitionShift }

// Queue returns the number of a partition's queue.
func (n Number) Queue() Number { return n & (1<<partitionShift - 1) }

// Index returns the zero-based index of the partition within its queue.
func (n Number) Index() int { return int(n >> partitionShift) }

// In a partitioned queue, a message ID consists of the time, a counter and the partition index. IDs are
// therefore unique and sort by arrival without a shared counter. Such IDs are at least firstTimedID, and
// the IDs of unpartitioned queues are far below it.
const (
	timedShift   = 20
	firstTimedID = 1 << 60
)

// timedID returns the lowest time-based message ID for t.
func timedID(t Time) ID { return max(firstTimedID, ID(t<<timedShift)) }

// PartitionOf returns the index of the partition that has a sequence number.
func PartitionOf(sequence uint64) int {
	if sequence < firstTimedID {
		return 0
	}
	return int(sequence % engine.MaxPartitions)
}

// nextID allocates the next message ID in a queue or partition.
func nextID(q *Queue) ID {
	id := q.State.LastID + 1
	if q.Partitions() > 1 {
		counter := max(q.State.LastID, q.LastIDElsewhere, timedID(q.now))/engine.MaxPartitions + 1
		id = counter*engine.MaxPartitions + ID(q.Number.Index())
	}
	q.State.LastID = id
	return id
}

// partitionAt returns the partition of q's queue with the given index, locking it if necessary.
func partitionAt(q *Queue, index int) *Queue {
	if index == q.Number.Index() {
		return q
	}
	other, err := q.tx.QueueByNumber(q.Number.Partition(index))
	Abort(err)
	return other
}

// partitionWith locks and returns the partition that a sequence number belongs to. It returns q if that
// partition does not exist.
func partitionWith(q *Queue, sequence uint64) *Queue {
	index := PartitionOf(sequence)
	if index >= q.Partitions() {
		return q
	}
	return partitionAt(q, index)
}

// AllPartitions locks all partitions of q's queue and returns them in order.
func AllPartitions(q *Queue) []*Queue {
	all := make([]*Queue, q.Partitions())
	for i := range all {
		all[i] = partitionAt(q, i)
	}
	return all
}

// AlignIDs raises each partition's LastID to the highest among them and returns that ID, so that all later
// messages get higher IDs.
func AlignIDs(partitions []*Queue) (last ID) {
	for _, p := range partitions {
		last = max(last, p.State.LastID)
	}
	for _, p := range partitions {
		p.State.LastID = last
	}
	return last
}

// HasMessageAfter reports whether any of the partitions stores a message with a higher sequence number.
func HasMessageAfter(partitions []*Queue, sequence uint64) bool {
	for _, p := range partitions {
		newest := p.rows.page(NewestList, Key{}, p.State.LastID, 1)
		if len(newest) > 0 && newest[0].ID > idOf(sequence) {
			return true
		}
	}
	return false
}

// HasDue reports whether the delay or the timeout of a hidden message may have ended.
func (s *State) HasDue(now Time) bool {
	hidden := s.Lists[DueList]
	return hidden.Size > 0 && Time(hidden.Floor) <= now
}

// Receivable returns an upper bound for the number of messages that can be received now, and the earliest
// time at which another may become visible. That time is [Never] if no message is hidden.
func (s *State) Receivable(now Time) (messages int64, nextDue Time) {
	hidden := s.Lists[DueList]
	switch {
	case hidden.Size == 0:
		return s.visible(), Never
	case s.HasDue(now):
		return s.visible() + hidden.Size, now + 1
	}
	return s.visible(), Time(hidden.Floor)
}

// MayHaveNoisyGroup reports whether any group has visible messages while the queue has enough messages
// for a group to be noisy or to flood it.
func (s *State) MayHaveNoisyGroup() bool {
	isBusy := s.Count[InFlight] >= noisyInFlight || s.Count[Ready] >= floodBacklog
	return isBusy && s.Lists[ReadyGroupList].Size > 0
}

// Head returns a lower bound for the ID of the next message to be received. It ignores parked messages.
// If only [Late] messages are left, it returns the ID of the first arrival that they may overtake, so that
// the backlog of other partitions does not starve them. It returns [Never] if there is no message.
func (s *State) Head(now Time) ID {
	head := int64(Never)
	for _, kind := range [...]QueryKind{FreshList, ReadyList, ReadyGroupList} {
		if list := s.Lists[kind]; list.Size > 0 {
			head = min(head, list.Floor)
		}
	}
	if s.HasDue(now) {
		head = min(head, s.Lists[AllList].Floor)
	}

	if head == Never && s.Lists[LateList].Size > 0 {
		return timedID(s.LateRounds.Quiet.Since.Add(lateYieldTime))
	}
	return ID(head)
}
