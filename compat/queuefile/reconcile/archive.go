package reconcile

import (
	"context"
	"slices"

	"queues/engine"
)

// checkArchiveSize rejects a new or smaller archive that would drop messages that the queue already holds.
func (p *planner) checkArchiveSize(ctx context.Context, s *queueStep) error {
	isNew := s.after.IsArchive() && !s.before.IsArchive()
	isSmaller := s.after.IsArchive() && s.after.ArchiveSize() < s.before.ArchiveSize()
	mayDrop := isNew || isSmaller
	if !s.exists || !mayDrop {
		return nil
	}

	g, err := p.open(ctx, engine.ActionInspect, s.before)
	if err != nil {
		return err
	}
	stats, err := g.Stats(ctx)
	if err != nil {
		return err
	}

	const force = `, or run "queues config apply --force"`
	switch {
	case isNew && stats.Messages() > 0:
		p.requireForce(s.resource, "archive", "it holds messages, which an archive would drop when it fills up", "name another archive"+force)
		s.update.ArchiveStored = true
	case isSmaller && stats.Bytes > s.after.ArchiveSize():
		p.requireForce(s.resource, "archive", "the smaller size would drop messages now", "raise the tag "+engine.TagArchiveSize+force)
	}
	return nil
}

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
