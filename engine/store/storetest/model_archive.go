package storetest

import (
	"cmp"
	"slices"
	"time"

	"queues/engine"
)

const (
	// gapDistance is how close two gaps of one cause must be to be joined.
	gapDistance = time.Minute
	// maxGaps is how many gaps of each cause a queue keeps.
	maxGaps = 6
)

// missingMessage is a deleted message that an archive lacks.
type missingMessage struct {
	body      string
	deletedAt time.Time
}

// archive copies the messages that a consumer has just deleted from q to its archive, and returns the archive's report.
func (m *Model) archive(q *modelQueue, deleted []*modelMessage, now time.Time) engine.Report {
	archive := m.data.named(q.ArchiveName())
	if archive == nil || !q.ArchivesTo(archive.Queue) {
		for _, msg := range deleted {
			q.recordMissing(engine.GapSkipped, msg, now)
		}
		return engine.Report{}
	}

	report := m.settleAndReport(archive, now)
	begin := archive.turn(now)
	var batch uint64
	if slices.ContainsFunc(deleted, func(msg *modelMessage) bool { return msg.batch != 0 }) {
		batch = archive.sequence + 1
	}

	slices.SortFunc(deleted, func(a, b *modelMessage) int { return cmp.Compare(a.sequence, b.sequence) })
	for _, msg := range deleted {
		if msg.size > archive.ArchiveSize() {
			q.recordMissing(engine.GapSkipped, msg, now)
			continue
		}

		kept := m.data.arrive(archive, msg.Message, now)
		kept.size = msg.size
		kept.sentShown = cmp.Or(msg.sentShown, msg.sent)
		kept.due = now
		kept.receives = msg.receives
		kept.first = msg.first
		kept.source = q.Name
		kept.lastError = msg.lastError
		kept.batch = batch
		if archive.Kind == engine.FIFO {
			kept.Dedup = kept.ID.String()
		}

		archive.uncommitted.Sent++
		archive.uncommitted.SentBytes += int64(msg.BodySize())
		report.Ready++
	}

	m.reorderAndReport(archive, &report, begin, now)
	m.trim(archive, &report, now)
	return report
}

// isOverfull reports whether the queue is an archive that holds more than its size.
func (q *modelQueue) isOverfull() bool {
	_, bytes := q.measure()
	return q.IsArchive() && bytes > q.ArchiveSize()
}

// trim drops the oldest messages of an overfull archive, until a hundredth of its size or 1 MiB is free.
func (m *Model) trim(q *modelQueue, report *engine.Report, now time.Time) {
	if !q.isOverfull() {
		return
	}

	begin := q.turn(now)
	size := q.ArchiveSize()
	before := slices.Clone(q.messages)
	var oldest *modelMessage
	for _, bytes := q.measure(); bytes > size-min(size/100, 1<<20); {
		oldest = q.messages[0]
		bytes -= oldest.size
		q.removeBecause(engine.GapDropped, oldest)
		q.uncommitted.Expired++
		if oldest.place == inFlight {
			report.Ready++
		}
	}

	q.trimmedUnordered = q.trimmedUnordered || slices.ContainsFunc(before, func(msg *modelMessage) bool {
		return msg != oldest && msg.batch != 0 && msg.batch == oldest.batch && (q.Kind != engine.FIFO || msg.Group != oldest.Group)
	})
	m.reorderAndReport(q, report, begin, now)
}

// recordDeparture records a message that leaves the queue, if the queue is an archive.
func (q *modelQueue) recordDeparture(cause engine.GapCause, msg *modelMessage) {
	if q.IsArchive() {
		q.recordMissing(cause, msg, msg.arrived)
	}
}

func (q *modelQueue) recordMissing(cause engine.GapCause, msg *modelMessage, deletedAt time.Time) {
	q.missing = append(q.missing, missingMessage{body: msg.Body, deletedAt: deletedAt})
	q.addGap(engine.Gap{Cause: cause, First: deletedAt, Last: deletedAt, Messages: 1})
}

// recordPurge records the messages that a purge is about to remove, if the queue is an archive.
func (q *modelQueue) recordPurge(now time.Time) {
	if !q.IsArchive() || len(q.messages) == 0 {
		return
	}

	for _, msg := range q.messages {
		q.recordDeparture(engine.GapRemoved, msg)
	}
	counts, _ := q.measure()
	q.addGap(engine.Gap{Cause: engine.GapRemoved, First: counts.Oldest, Last: now})
}

// addGap adds a gap to the queue's statistics, and joins it with its neighbors.
func (q *modelQueue) addGap(added engine.Gap) {
	join := func(a, b engine.Gap) engine.Gap {
		return engine.Gap{
			Cause:    a.Cause,
			First:    earlier(a.First, b.First),
			Last:     engine.Latest(a.Last, b.Last),
			Messages: a.Messages + b.Messages,
		}
	}

	var others, same []engine.Gap
	for _, gap := range q.stats.Gaps {
		switch {
		case gap.Cause != added.Cause:
			others = append(others, gap)
		case gap.First.Sub(added.Last) > gapDistance || added.First.Sub(gap.Last) > gapDistance:
			same = append(same, gap)
		default:
			added = join(added, gap)
		}
	}

	same = append(same, added)
	slices.SortFunc(same, func(a, b engine.Gap) int { return a.First.Compare(b.First) })
	if len(same) > maxGaps {
		same[1] = join(same[0], same[1])
		same = same[1:]
	}
	q.stats.Gaps = append(others, same...)
}

// checkArchiveSizes rejects a larger archive if its account's archives would exceed the limit together.
func (d *modelData) checkArchiveSizes(limits engine.ByteLimits, before, after *engine.Queue) error {
	total := after.ArchiveSize()
	if total <= before.ArchiveSize() {
		return nil
	}

	for _, q := range d.queues {
		if q.Name.Account == after.Name.Account && q.Name != after.Name {
			total += q.ArchiveSize()
		}
	}
	return limits.CheckArchives(total)
}
