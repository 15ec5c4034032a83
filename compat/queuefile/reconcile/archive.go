package reconcile

import (
	"context"
	"slices"

	"queues/compat/effects"
	"queues/compat/queuefile"
	"queues/engine"
)

// archiveSizes decides the sizes of a file's archives that the file does not state.
type archiveSizes struct {
	engine  *engine.Engine
	entries []queuefile.Entry
	// sizer is nil until the first new archive needs it.
	sizer *engine.ArchiveSizer
}

// resolve replaces the implied size in a queue's declaration. An existing queue keeps what it has, so naming a queue as
// an archive never makes it one.
func (a *archiveSizes) resolve(ctx context.Context, s *queueStep) error {
	if !s.HasImpliedSize() {
		return nil
	}

	size := s.before.Tags[engine.TagArchiveSize]
	if !s.exists {
		if err := a.prepare(ctx); err != nil {
			return err
		}
		size, s.isSmallArchive = a.sizer.Next()
	}
	s.Queue = s.WithArchiveSize(size)
	return nil
}

// prepare creates the sizer, and reserves the sizes that the file states.
func (a *archiveSizes) prepare(ctx context.Context) (err error) {
	if a.sizer != nil {
		return nil
	}
	if a.sizer, err = a.engine.NewArchiveSizer(ctx); err != nil {
		return err
	}

	for _, e := range a.entries {
		growth := (&engine.Queue{Name: e.Name, Tags: e.Tags}).ArchiveSize()
		if growth == 0 || e.HasImpliedSize() {
			continue
		}

		stored, err := a.engine.LookupName(ctx, e.Name)
		if err == nil {
			growth -= stored.ArchiveSize()
		} else if !engine.HasCode(err, engine.QueueNotFound) {
			return err
		}
		a.sizer.Reserve(growth)
	}
	return nil
}

// markSmallArchives states which new archives get a small size, and schedules their notices after their creation.
func (p *planner) markSmallArchives() {
	for _, s := range p.steps {
		if s.isSmallArchive {
			p.warn(s.resource, effects.SmallArchive(s.after))
			p.addInOrder(writeOf(s.resource, func(ctx context.Context) error { return p.Engine.MarkSmallArchive(ctx, s.after) }))
		}
	}
}

// checkArchive makes the plan fail if the engine would refuse a queue's changes because of an archive.
func (p *planner) checkArchive(ctx context.Context, s *queueStep) error {
	before, after := s.before, p.written(s)
	var archive *engine.Queue
	if step := p.named[after.ArchiveName()]; step != nil {
		archive = p.written(step)
	}

	// A name that stays is checked too, because the apply would otherwise succeed although nothing is archived. A server
	// must still start with its file, and has a notice instead.
	isBroken := s.Tags[engine.TagArchive] != "" && archive != nil && !archive.IsArchive()
	if isBroken && !p.isWatcher() {
		before = &engine.Queue{}
	}

	refusals := []error{p.Engine.CheckArchiveTags(ctx, &p.caller.Who, before, after, archive)}
	if s.setsUpstream && s.Upstream != nil {
		refusals = append(refusals, after.RejectUpstreamOfArchive())
	}
	if s.setsRedrive && after.Redrive != nil && p.named[after.Redrive.Target] != nil {
		refusals = append(refusals, p.written(p.named[after.Redrive.Target]).RejectDeadLettersInArchive())
	}

	for _, err := range refusals {
		if engine.HasCode(err, engine.InvalidLimit) {
			p.reject(s.resource, "%v", err)
		} else if ignoreCode(err, engine.AccessDenied) != nil { // only the apply needs the permission
			return err
		}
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
