package engine

import (
	"slices"
	"time"
)

// GapCause says why an archive lacks deleted messages. The values are stored.
type GapCause uint8

// The causes of gaps. The first two are recorded with the source queue, and the others with the archive.
const (
	// GapNotSetUp covers the time in which the queue did not use its archive, or had an upstream, whose deletes are not
	// archived. Its messages are not counted.
	GapNotSetUp GapCause = iota
	// GapSkipped means that messages were deleted without a copy, because the archive was missing, unavailable or
	// smaller than the message, or the disk was full.
	GapSkipped
	// GapDropped means that the archive dropped its oldest messages, to stay within its size or to free disk space.
	GapDropped
	// GapExpired means that the archive's retention period has ended.
	GapExpired
	// GapRemoved means that somebody has deleted or purged the messages in the archive. Before format 5, it also covered
	// GapReplayed.
	GapRemoved
	// GapReplayed means that somebody has redriven the messages out of the archive.
	GapReplayed
	// GapRestored covers the time from the archive's last commit to a restore or failover, which may have undone later
	// commits. Its messages are not counted.
	GapRestored
)

// String returns the name of the cause in the admin API.
func (c GapCause) String() string {
	return [...]string{"not_set_up", "skipped", "dropped", "expired", "removed", "replayed", "restored"}[min(c, GapRestored)]
}

// IsOfSource reports whether the source queue records the gaps with this cause.
func (c GapCause) IsOfSource() bool { return c <= GapSkipped }

// EndsUnarchivedPeriod reports whether a store must record a [GapNotSetUp] when it changes a queue from old to q.
// deleted is the number of messages that have been deleted from the queue.
func (q *Queue) EndsUnarchivedPeriod(old *Queue, deleted int64) bool {
	startsLate := q.ArchiveName() != old.ArchiveName() && deleted > 0
	losesUpstream := old.HasUpstream && !q.HasUpstream
	return q.HasArchive() && (startsLate || losesUpstream)
}

// Gap is a period for which an archive lacks some or all of the deleted messages. A store keeps only a few gaps of each
// cause. It joins the others, so a gap may be longer than necessary, but every missing message is in one.
type Gap struct {
	Cause GapCause
	// First and Last are the times at which the first and the last of the missing messages were deleted from their queue.
	First    time.Time
	Last     time.Time
	Messages int64
}

// Join extends a gap to cover another gap.
func (g *Gap) Join(other Gap) {
	g.First = Earliest(g.First, other.First)
	g.Last = Latest(g.Last, other.Last)
	g.Messages += other.Messages
}

// Overlaps reports whether two gaps have a time in common.
func (g *Gap) Overlaps(other Gap) bool {
	return !g.First.After(other.Last) && !other.First.After(g.Last)
}

// GapsIn returns the gaps that the queue has caused in its archive. They may overlap.
func (q *QueueStats) GapsIn(archive *Queue, now time.Time) []Gap {
	gaps := slices.DeleteFunc(slices.Clone(q.Gaps), func(gap Gap) bool { return !gap.Cause.IsOfSource() })
	if i := slices.IndexFunc(archive.FormerSources, func(s FormerSource) bool { return s.ID == q.Queue.ID }); i >= 0 {
		gaps = archive.FormerSources[i].narrow(gaps)
	}
	if q.Queue.HasUpstream { // the store records this gap when the upstream is removed
		gaps = append(gaps, Gap{Cause: GapNotSetUp, First: q.Queue.Created, Last: now})
	}

	// An earlier archive of the same name may have taken deletes that this archive has not seen.
	if archive.Created.After(Latest(q.Queue.Created, q.Queue.ArchiveNamed)) && q.Totals.Deleted > 0 {
		gaps = append(gaps, Gap{Cause: GapNotSetUp, First: q.Queue.Created, Last: archive.Created})
	}
	return gaps
}

// narrow corrects the gaps of a source that has returned to the archive. The store begins each [GapNotSetUp] at the
// queue's creation, because only the archive knows what it lacked when the source left.
func (s FormerSource) narrow(stored []Gap) (gaps []Gap) {
	for _, gap := range s.Gaps {
		if gap.Cause == GapNotSetUp {
			gaps = append(gaps, gap)
		}
	}

	for _, gap := range stored {
		if gap.Cause == GapNotSetUp {
			gap.First = s.Left
		}
		if !gap.Last.Before(gap.First) {
			gaps = append(gaps, gap)
		}
	}
	return gaps
}

// Missing returns the number of messages in the queue's gaps with the given cause. It never decreases.
func (q *QueueStats) Missing(cause GapCause) (messages int64) {
	for _, gap := range q.Gaps {
		if gap.Cause == cause {
			messages += gap.Messages
		}
	}
	return messages
}
