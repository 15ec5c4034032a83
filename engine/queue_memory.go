package engine

import "fmt"

// ResidentBytes estimates how much memory every node needs for the queue and its settings. A topic is a
// hidden queue, so the estimate also covers topics and their subscriptions.
func (q *Queue) ResidentBytes() int64 {
	const (
		// queueBytes covers the entries in the registry and the monitor.
		queueBytes = 2 << 10
		entryBytes = 64
		// decodedFactor allows for the decoded subscriptions that a topic keeps beside their text.
		decodedFactor = 3
	)

	size := queueBytes + len(q.RemovedPolicy.Document)
	for key, value := range q.Tags {
		size += entryBytes + len(key) + len(value)
	}
	for _, value := range q.Extra {
		if q.Name.Hidden() {
			size += entryBytes + decodedFactor*len(value)
		} else {
			size += entryBytes + len(value)
		}
	}
	for _, former := range q.FormerSources {
		size += 4*entryBytes + len(former.Name) + len(former.Policy)
		for key, value := range former.Tags {
			size += entryBytes + len(key) + len(value)
		}
	}
	if q.RedriveAllow != nil {
		for _, source := range q.RedriveAllow.Sources {
			size += 2*entryBytes + len(source.Region) + len(source.Name)
		}
	}
	return int64(size)
}

// QueueMemoryLimit limits the sum of [Queue.ResidentBytes] over all queues, in bytes. Zero means no limit.
type QueueMemoryLimit int64

// Check returns MemoryLimit if replacing before with after would exceed the limit. before is nil for a new
// queue, and used is the current sum. A change that needs no more memory always passes. New queues leave an
// eighth of the limit unused, so that the existing queues and subscriptions can still be changed.
func (l QueueMemoryLimit) Check(used int64, before, after *Queue) error {
	limit := int64(l)
	growth := after.ResidentBytes()
	if before == nil {
		limit -= limit / 8
	} else {
		growth -= before.ResidentBytes()
	}
	if l == 0 || growth <= 0 || used+growth <= limit {
		return nil
	}

	const format = "the queues and topics, with their policies, tags and subscriptions, would take more than %d MiB of memory; " +
		"delete some, or give the server more memory and raise its --max-request-memory"
	return &Error{Code: MemoryLimit, Text: fmt.Sprintf(format, limit>>20)}
}
