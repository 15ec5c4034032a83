package rules

import (
	"cmp"
	"slices"

	"queues/engine"
)

// ExpectArchive tells [Prefetch] that the messages of [Queue.ExpectRefs] will move to a partition of an archive.
func (q *Queue) ExpectArchive(to *Queue) { q.expected.archive = to }

// MayArchive reports whether the transaction's byte budget allows one more call that archives messages.
func (q *Queue) MayArchive() bool { return q.tx.movedBytes < maxMovedBytes }

// keepsForArchive reports whether the content of a hidden message stays in memory, so that its delete need not read it again.
func (q *Queue) keepsForArchive(m *Message) bool {
	const maxKeptBytes = 512 << 10 // leaves most of a queue's cache to the messages that are read ahead
	return m.Place == InFlight && q.rows.contentBytes <= maxKeptBytes && q.HasArchive()
}

// archive copies messages that were just deleted to a partition of the queue's archive, which is nil if it is
// unavailable. It records a gap for each message that it skips.
func (q *Queue) archive(deleted []*Message, to *Queue) {
	count := len(deleted)
	if to != nil && q.ArchivesTo(to.Queue) && q.tx.FreeSpace == SpaceForAll {
		size := to.ArchiveSize()
		deleted = slices.DeleteFunc(deleted, func(m *Message) bool { return m.Bytes() > size })
		q.copyTo(to, deleted)
		count -= len(deleted)
	}

	if count > 0 {
		q.State.addGaps(gap{cause: engine.GapSkipped, first: q.now, last: q.now, messages: int64(count)})
	}
}

// copyTo stores copies of deleted messages in an archive. A copy keeps the message's ID and send time, and its
// retention period starts now. The content is not decoded, so it keeps its encryption key and its checksum.
func (q *Queue) copyTo(archive *Queue, deleted []*Message) {
	slices.SortFunc(deleted, func(a, b *Message) int { return cmp.Compare(a.ID, b.ID) }) // a batch may list a group in any order
	loadMoving(q, archive, deleted)

	for _, m := range deleted {
		origin := m.history()
		origin.Source = q.Name
		origin.Sent = m.sentTimestamp()
		origin.IsPulled = false // an archive has its own size
		kept := &Message{
			Sent:       archive.now,
			Group:      m.Group,
			Origin:     &origin,
			DataKey:    m.DataKey,
			Large:      m.Large,
			Meta:       m.Meta,
			Body:       m.Body,
			SavedBytes: m.SavedBytes,
		}
		q.setOrphaned(m.Large, false)
		sender{archive}.insert(kept, 0, int(m.Bytes())-len(m.Meta))
		q.tx.movedBytes += m.Size
	}

	readyGroups{archive}.update()
	trimArchive(archive.intactPartitions()...)
}

// intactPartitions locks and returns the partitions of an archive, except for those that are corrupt or lost.
func (q *Queue) intactPartitions() (all []*Queue) {
	for index := range q.Partitions() {
		if partition, err := q.tx.QueueByNumber(q.Number.Partition(index)); err == nil {
			all = append(all, partition)
		}
	}
	return all
}

// isOverfullArchive reports whether the partitions belong to an archive, and together hold more than its size.
func isOverfullArchive(partitions ...*Queue) bool { return excessBytes(partitions) > 0 }

func excessBytes(partitions []*Queue) int64 {
	size := partitions[0].ArchiveSize()
	if size == 0 || partitions[0].Damage == engine.DamagedAccess {
		return 0
	}

	excess := -size
	for _, q := range partitions {
		excess += q.State.Bytes
	}
	return excess
}

// trimArchive takes one step toward an archive's size. It frees a little more than it must, so that most deletes need
// not read the archive.
func trimArchive(partitions ...*Queue) {
	if excess := excessBytes(partitions); excess > 0 {
		dropOldest(partitions, excess+min(partitions[0].ArchiveSize()/100, 1<<20))
	}
}

// DropOldest removes the oldest messages of an archive's partition until it has freed the given bytes, or has done one
// step's work. They count as expired. It reports whether it removed any.
func (q *Queue) DropOldest(bytes int64) bool {
	return q.IsArchive() && q.Damage != engine.DamagedAccess && dropOldest([]*Queue{q}, bytes)
}

func dropOldest(partitions []*Queue, bytes int64) bool {
	budget := partitions[0].tx.stepBudget()
	untilFreed := func() func(*Message) bool {
		left := min(bytes, maxExpiredBytes)
		return func(m *Message) bool {
			isNeeded := left > 0
			left -= m.Bytes()
			return isNeeded
		}
	}

	// Each partition offers enough messages for the whole step. IDs follow the order of arrival in all of them.
	offers := make([][]*Message, len(partitions))
	for i, q := range partitions {
		offers[i] = q.rows.leading(&q.rows.lists[AllList], budget, untilFreed())
	}
	merged := slices.Concat(offers...)
	slices.SortFunc(merged, func(a, b *Message) int { return cmp.Compare(a.ID, b.ID) })

	var last ID
	isNeeded := untilFreed()
	for _, m := range merged[:min(budget, len(merged))] {
		if isNeeded(m) {
			last = m.ID
		}
	}

	for i, q := range partitions {
		q.drop(slices.DeleteFunc(offers[i], func(m *Message) bool { return m.ID > last }))
	}
	return len(merged) > 0
}

func (q *Queue) drop(oldest []*Message) {
	q.rows.loadGroups(oldest)
	for _, m := range oldest {
		q.remove(m)
		m.leftBecause = engine.GapDropped
	}
	readyGroups{q}.update()

	q.totals.Expired += int64(len(oldest))
	q.tx.settled += len(oldest)
}
