package engine

import "iter"

// AllBytes is an exemption that covers any queue.
const AllBytes = 1 << 50

// Exempt returns how many of the queue's bytes count toward neither of the [ByteLimits], apart from what it inherits as
// a dead-letter queue.
func (q *Queue) Exempt() int64 {
	if q.IsArchive() { // it has its own size
		return AllBytes
	}
	return q.ExemptBytes
}

// Exemptions returns how many bytes count toward no limit, for each of the queues that has an exemption. A dead-letter
// queue inherits the ExemptBytes of its sources, because failing consumers can move those bytes into it. byName returns
// nil for a queue that does not exist.
func Exemptions(queues iter.Seq[*Queue], byName func(QueueName) *Queue) map[QueueID]int64 {
	all := map[QueueID]int64{}
	add := func(q *Queue, bytes int64) { all[q.ID] = min(all[q.ID]+bytes, AllBytes) }

	for source := range queues {
		if bytes := source.Exempt(); bytes > 0 {
			add(source, bytes)
		}
		if source.ExemptBytes > 0 {
			for dead := range source.DeadLetterQueues(byName) {
				add(dead, source.ExemptBytes)
			}
		}
	}
	return all
}

// DeadLetterQueues yields the queue's dead-letter queue, then the dead-letter queue of that queue, and so on. It ends
// before it would repeat a queue. byName returns nil for a queue that does not exist.
func (q *Queue) DeadLetterQueues(byName func(QueueName) *Queue) iter.Seq[*Queue] {
	return func(yield func(*Queue) bool) {
		seen := map[QueueID]bool{q.ID: true}
		for last := q; last.Redrive != nil; {
			last = byName(last.Redrive.Target)
			if last == nil || seen[last.ID] || !yield(last) {
				return
			}
			seen[last.ID] = true
		}
	}
}
