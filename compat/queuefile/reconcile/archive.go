package reconcile

import (
	"slices"

	"queues/engine"
)

// changesArchive reports whether the plan changes the archive that a queue has, or its size as an archive.
func (s *queueStep) changesArchive() bool {
	return s.before.ArchiveName() != s.after.ArchiveName() || s.before.ArchiveSize() != s.after.ArchiveSize()
}

// archivesFirst returns the steps of the archives and the other steps. A queue can name only an archive that has its size.
func (p *planner) archivesFirst() (archives, others []*queueStep) {
	archives = slices.DeleteFunc(slices.Clone(p.steps), func(s *queueStep) bool { return !s.after.IsArchive() })
	return archives, slices.DeleteFunc(slices.Clone(p.steps), func(s *queueStep) bool { return s.after.IsArchive() })
}

func archiveReferences(q *engine.Queue) []reference {
	if !q.HasArchive() {
		return nil
	}
	return []reference{{
		from:   queueKey(q.Name),
		to:     queueKey(q.ArchiveName()),
		reason: q.Name.Name + " keeps its deleted messages in it",
	}}
}
