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
		size := to.archiveShare()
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
	archive.trimArchive()
}

// archiveShare returns how many bytes this partition of an archive keeps, or zero if the queue is not an archive.
func (q *Queue) archiveShare() int64 { return q.ArchiveSize() / int64(q.Partitions()) }

// isOverfullArchive reports whether the queue is an archive that holds more than its size.
func (q *Queue) isOverfullArchive() bool {
	size := q.archiveShare()
	return size > 0 && q.State.Bytes > size && q.Damage != engine.DamagedAccess
}

// trimArchive takes one step toward an archive's size. It frees a little more than it must, so that most deletes need
// not read the archive.
func (q *Queue) trimArchive() {
	if q.isOverfullArchive() {
		size := q.archiveShare()
		q.DropOldest(q.State.Bytes - size + min(size/100, 1<<20))
	}
}

// DropOldest removes the oldest messages of an archive until it has freed the given bytes, or has done one step's work.
// They count as expired. It reports whether it removed any.
func (q *Queue) DropOldest(bytes int64) bool {
	if !q.IsArchive() || q.Damage == engine.DamagedAccess {
		return false
	}

	bytes = min(bytes, maxExpiredBytes)
	oldest := q.rows.leading(&q.rows.lists[AllList], q.tx.stepBudget(), func(m *Message) bool {
		isNeeded := bytes > 0
		bytes -= m.Bytes()
		return isNeeded
	})
	q.rows.loadGroups(oldest)
	for _, m := range oldest {
		q.remove(m)
		m.leftBecause = engine.GapDropped
	}
	readyGroups{q}.update()

	q.totals.Expired += int64(len(oldest))
	q.tx.settled += len(oldest)
	return len(oldest) > 0
}
