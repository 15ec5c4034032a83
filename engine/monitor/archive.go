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
	// Found names queues of which the range is known to have messages. It selects nothing.
	Found []string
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

	add := func(queue string, gap engine.Gap) {
		isLater := !r.Before.IsZero() && !gap.First.Before(r.Before)
		if isLater || gap.Last.Before(r.From) {
			return
		}

		i := slices.IndexFunc(found, func(g ArchiveGap) bool { return g.Cause == gap.Cause && g.Queue == queue })
		if i < 0 {
			found = append(found, ArchiveGap{Gap: gap, Queue: queue})
			return
		}
		found[i].First = engine.Earliest(found[i].First, gap.First)
		found[i].Last = engine.Latest(found[i].Last, gap.Last)
		found[i].Messages += gap.Messages
	}

	// Nothing records the deletes of a queue that has stopped using the archive.
	unknown := engine.Gap{Cause: engine.GapNotSetUp, First: archive.Queue.Created, Last: v.Now}
	if len(archive.ArchivedQueues) == 0 {
		add(name.Name, unknown)
	}
	for _, sourceName := range slices.Concat(r.Sources, r.Found) {
		if !slices.Contains(archive.ArchivedQueues, sourceName) {
			add(sourceName, unknown)
		}
	}

	for _, sourceName := range archive.ArchivedQueues {
		source := v.Find(engine.QueueName{Namespace: name.Namespace, Name: sourceName})
		if len(r.Sources) > 0 && !slices.Contains(r.Sources, sourceName) {
			continue
		}
		for _, gap := range source.Gaps {
			if gap.Cause.IsOfSource() {
				add(sourceName, gap)
			}
		}

		if source.Queue.HasUpstream { // the store records this gap when the upstream is removed
			add(sourceName, engine.Gap{Cause: engine.GapNotSetUp, First: source.Queue.Created, Last: v.Now})
		}

		// An earlier archive of the same name may have taken deletes that this archive has not seen.
		isNewer := archive.Queue.Created.After(source.Queue.Created)
		if isNewer && source.Totals.Deleted > 0 {
			add(sourceName, engine.Gap{Cause: engine.GapNotSetUp, First: source.Queue.Created, Last: archive.Queue.Created})
		}
	}

	for _, gap := range archive.Gaps {
		if !gap.Cause.IsOfSource() {
			add(name.Name, gap)
		}
	}

	// Expired messages cannot be found even before a sweep has counted them.
	oldest := archive.Counts.Oldest
	if expiredUpTo := v.Now.Add(-archive.Queue.RetentionWith(oldest)); !oldest.IsZero() && !oldest.After(expiredUpTo) {
		add(name.Name, engine.Gap{Cause: engine.GapExpired, First: oldest, Last: expiredUpTo})
	}
	return found
}
