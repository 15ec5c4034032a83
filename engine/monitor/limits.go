package monitor

import "queues/engine"

// CountedBytes returns how many of the queue's bytes would count toward the storage limits if it grew by added bytes,
// which may be negative.
func (q *Queue) CountedBytes(added int64) int64 { return max(0, q.Bytes+added-q.exemption) }

// AccountBytes returns how many bytes count toward an account's storage limit now, and how many would if the named
// queues grew by the given bytes.
func (v *View) AccountBytes(account string, added map[engine.QueueName]int64) (now, then int64) {
	for _, q := range v.Queues {
		if q.Queue.Name.Account == account {
			now += q.CountedBytes(0)
			then += q.CountedBytes(added[q.Queue.Name])
		}
	}
	return now, then
}
