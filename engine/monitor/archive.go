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
