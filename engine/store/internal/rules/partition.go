package rules

import "queues/engine"

// The rules treat each partition of a queue as a [Queue], with a number, a state and an epoch
// of its own. The first partition has the queue's number. The others have their index in the
// bits above it.
const partitionShift = 56

// Partition returns the number of a partition of the same queue.
func (n Number) Partition(index int) Number { return n.Queue() | Number(index)<<partitionShift }

// Queue returns the number of a partition's queue.
func (n Number) Queue() Number { return n & (1<<partitionShift - 1) }

// Index returns which partition of its queue a number is, from zero.
func (n Number) Index() int { return int(n >> partitionShift) }

// In a queue with several partitions an id is made of the time, a counter and the partition's
// index. So ids are unique in the queue, and sort by arrival without a counter that the
// partitions share. All such ids are at least firstTimedID, and all others are far below it.
const (
	timedShift   = 20
	firstTimedID = 1 << 60
)

func timedID(t Time) ID { return max(firstTimedID, ID(t<<timedShift)) }

// PartitionOf returns the index of the partition that has a sequence number.
func PartitionOf(sequence uint64) int {
	if sequence < firstTimedID {
		return 0
	}
	return int(sequence % engine.MaxPartitions)
}

// nextID uses up an id.
func nextID(q *Queue) ID {
	id := q.State.LastID + 1
	if q.Partitions() > 1 {
		counter := max(q.State.LastID, q.LastIDElsewhere, timedID(q.now))/engine.MaxPartitions + 1
		id = counter*engine.MaxPartitions + ID(q.Number.Index())
	}
	q.State.LastID = id
	return id
}

// partitionAt returns a partition of the same queue, which joins the transaction.
func partitionAt(q *Queue, index int) *Queue {
	if index == q.Number.Index() {
		return q
	}
	other, err := q.tx.Numbered(q.Number.Partition(index))
	Abort(err)
	return other
}

// partitionWith returns the partition that has a message, if any has.
func partitionWith(q *Queue, sequence uint64) *Queue {
	index := PartitionOf(sequence)
	if index >= q.Partitions() {
		return q
	}
	return partitionAt(q, index)
}

// AllPartitions returns the partitions of a queue in their order. They join the transaction.
func AllPartitions(q *Queue) []*Queue {
	all := make([]*Queue, q.Partitions())
	for i := range all {
		all[i] = partitionAt(q, i)
	}
	return all
}

// AlignIDs returns the highest id that any of the partitions has used. All their new ids will be higher.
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

// Receivable returns the most messages that a receive could get at a time, and when the next
// one falls due at the earliest; [Never] for none.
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

// MayHaveNoisyGroup reports whether groups have visible messages, and enough are in flight for one to be noisy.
func (s *State) MayHaveNoisyGroup() bool {
	return s.Lists[LineList].Size > 0 && s.Count[InFlight] >= noisyInFlight
}

// Head returns a low estimate of the id that a receive would get first; [Never] if it would get a
// message that has returned too often, or none.
func (s *State) Head(now Time) ID {
	head := int64(Never)
	for _, kind := range [...]QueryKind{FreshList, ReadyList, LineList} {
		if list := s.Lists[kind]; list.Size > 0 {
			head = min(head, list.Floor)
		}
	}
	if s.HasDue(now) {
		head = min(head, s.Lists[AllList].Floor)
	}
	return ID(head)
}
