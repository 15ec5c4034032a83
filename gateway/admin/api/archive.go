package api

import (
	"errors"
	"slices"

	"queues/compat"
	"queues/compat/effects"
	"queues/engine"
	"queues/engine/triage/search"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

// addArchive extends the change of a queue, so that it first creates the queue's archive unless that exists. source is the
// queue after the change.
func (r *request) addArchive(change *queueChange, source *engine.Queue) error {
	if !source.HasArchive() {
		return jsonapi.Invalid("The field createArchive needs the tag %s, which names the archive.", engine.TagArchive)
	}

	// The change itself has not checked the archive if the tag stays the same.
	if err := r.api.engine.CheckArchiveTags(r.ctx, &r.who, &engine.Queue{}, source, nil); err != nil {
		return err
	}

	name := source.ArchiveName()
	if _, err := r.api.engine.LookupName(r.ctx, name); !engine.HasCode(err, engine.QueueNotFound) {
		return err
	}

	sizer, err := r.api.engine.NewArchiveSizer(r.ctx)
	if err != nil {
		return err
	}
	size, isSmall := sizer.Next()
	archive := compat.DefaultQueue(name)
	archive.Tags = map[string]string{engine.TagArchiveSize: size}

	create := func(isDryRun bool) (bool, error) {
		created, err := r.api.sqs.Create(r.ctx, r.caller(), name, compat.Update{Tags: archive.Tags, DryRun: isDryRun})
		if err != nil {
			return false, withPrefix(err, "The archive cannot be created.")
		}
		return created, nil
	}
	if _, err := create(true); err != nil {
		return err
	}

	v, err := r.scope().View(0)
	if err != nil {
		return err
	}
	created := note("archive-queue", `The queue %s is created. To change its size, set its tag %s.`, name.Name, engine.TagArchiveSize)
	change.effects = slices.Concat(change.effects, []apitypes.Effect{created}, v.Archive(nil, archive))
	if isSmall {
		change.effects = append(change.effects, effects.SmallArchive(archive))
	}

	apply := change.apply
	change.apply = func() error {
		created, err := create(false)
		if err != nil {
			return err
		}
		if !created {
			return apply()
		}

		q, err := r.api.engine.LookupName(r.ctx, name)
		if err != nil {
			return err
		}
		if isSmall {
			err = r.api.engine.MarkSmallArchive(r.ctx, q)
		}
		if err == nil {
			err = apply()
		}
		if err != nil {
			return errors.Join(err, r.api.engine.UndoCreation(r.ctx, q))
		}
		return nil
	}
	return nil
}

// archiveGaps returns what the archives among the queues lack in the range of a filter.
func (r *request) archiveGaps(f *search.Filter, queues ...*engine.Queue) (gaps []apitypes.Gap, _ error) {
	if !slices.ContainsFunc(queues, (*engine.Queue).IsArchive) {
		return nil, nil
	}

	v, err := r.scope().View(0)
	if err != nil {
		return nil, err
	}
	for _, q := range queues {
		if !q.IsArchive() || !r.may(q, engine.ActionInspect) && !r.may(q, engine.ActionPeek) {
			continue
		}
		for _, gap := range v.All.ArchiveGaps(q.Name, effects.ArchiveRangeOf(f)) {
			gaps = append(gaps, apitypes.Gap{
				Cause:    gap.Cause.String(),
				Queue:    gap.Queue,
				First:    stamp(gap.First),
				Last:     stamp(gap.Last),
				Messages: gap.Messages,
				Text:     v.DescribeGap(q.Name, gap),
			})
		}
	}
	return gaps, nil
}
