package monitor

import (
	"fmt"
	"slices"
	"time"

	"queues/engine"
)

// linkArchives recomputes the queues that name each archive, and the faults of these links.
func (v *View) linkArchives() {
	sources := map[engine.QueueName][]string{}
	for _, q := range v.Queues {
		if q.Queue.HasArchive() {
			sources[q.Queue.ArchiveName()] = append(sources[q.Queue.ArchiveName()], q.Queue.Name.Name)
		}
	}

	for i, q := range v.Queues {
		names, fault := sources[q.Queue.Name], v.archiveFault(q)
		if !slices.Equal(names, q.ArchivedQueues) || fault != q.archiveFault {
			q = v.mutable(i)
			q.ArchivedQueues = names
			q.archiveFault = fault
			q.due = time.Time{}
		}
	}
}

// archiveFault returns the text of a queue's notice about an archive that cannot work, or "".
func (v *View) archiveFault(q *Queue) string {
	if !q.Queue.HasArchive() {
		return ""
	}

	name := q.Queue.ArchiveName()
	if archive := v.Find(name); archive != nil && q.Queue.ArchivesTo(archive.Queue) {
		return ""
	}
	return fmt.Sprintf(`The deleted messages of %s are not kept, because %s does not exist or is not an archive of the same type. `+
		`Run "queues update %[1]s --archive %[2]s", or remove the tag %s.`, q.Queue.Name.Name, name.Name, engine.TagArchive)
}

// ArchiveRange selects an archive's messages by the time of their delete and by their source. Zero values select all.
type ArchiveRange struct {
	engine.TimeRange
	Sources []string
}

// ArchiveGap covers the gaps of one cause that one queue has recorded.
type ArchiveGap struct {
	engine.Gap
	Queue string
}

// ArchiveGaps returns what an archive lacks in a range. A gap may extend beyond the range, and counts its messages
// outside the range too. The result is empty for a queue that is not an archive.
func (v *View) ArchiveGaps(name engine.QueueName, r ArchiveRange) (found []ArchiveGap) {
	archive := v.Find(name)
	if archive == nil || !archive.Queue.IsArchive() {
		return nil
	}

	add := func(q *Queue, gap engine.Gap) {
		isLater := !r.Before.IsZero() && !gap.First.Before(r.Before)
		if isLater || gap.Last.Before(r.From) {
			return
		}

		i := slices.IndexFunc(found, func(g ArchiveGap) bool { return g.Cause == gap.Cause && g.Queue == q.Queue.Name.Name })
		if i < 0 {
			found = append(found, ArchiveGap{Gap: gap, Queue: q.Queue.Name.Name})
			return
		}
		found[i].First = engine.Earliest(found[i].First, gap.First)
		found[i].Last = engine.Latest(found[i].Last, gap.Last)
		found[i].Messages += gap.Messages
	}

	for _, sourceName := range archive.ArchivedQueues {
		source := v.Find(engine.QueueName{Namespace: name.Namespace, Name: sourceName})
		if len(r.Sources) > 0 && !slices.Contains(r.Sources, sourceName) {
			continue
		}
		for _, gap := range source.Gaps {
			if gap.Cause.IsOfSource() {
				add(source, gap)
			}
		}

		// An earlier archive of the same name may have taken deletes that this archive has not seen.
		isNewer := archive.Queue.Created.After(source.Queue.Created)
		if isNewer && source.Totals.Deleted > 0 {
			add(source, engine.Gap{Cause: engine.GapNotSetUp, First: source.Queue.Created, Last: archive.Queue.Created})
		}
	}

	for _, gap := range archive.Gaps {
		if !gap.Cause.IsOfSource() {
			add(archive, gap)
		}
	}

	// Expired messages cannot be found even before a sweep has counted them.
	oldest := archive.Counts.Oldest
	if expiredUpTo := v.Now.Add(-archive.Queue.RetentionWith(oldest)); !oldest.IsZero() && !oldest.After(expiredUpTo) {
		add(archive, engine.Gap{Cause: engine.GapExpired, First: oldest, Last: expiredUpTo})
	}
	return found
}
