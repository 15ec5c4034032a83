package engine

// This file has the rules for archives, which every API and the configuration file use:
//
//   - A queue's archive is another queue of the same type that has a size, and whose redrive allow policy allows the queue.
//   - Naming a queue as an archive never makes it one.
//   - An archive has no archive, no upstream and no dead-letter queue, and is no larger than a queue may be.
//   - An archive drops its oldest messages, so it takes no dead letters and no redriven messages.
//   - A change of the size tag that would drop or expose stored messages needs the user's consent.

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"strings"
)

func sameArchiveTags(a, b *Queue) bool {
	return a.Tags[TagArchive] == b.Tags[TagArchive] && a.Tags[TagArchiveSize] == b.Tags[TagArchiveSize]
}

// withArchiveTagsOf returns a copy of q that has the archive tags of other.
func (q *Queue) withArchiveTagsOf(other *Queue) *Queue {
	copied := *q
	copied.Tags = maps.Collect(maps.All(q.Tags))
	for _, key := range [...]string{TagArchive, TagArchiveSize} {
		delete(copied.Tags, key)
		if value, has := other.Tags[key]; has {
			copied.Tags[key] = value
		}
	}
	return &copied
}

// checkArchiveTag returns InvalidLimit if [TagArchive] is new, and is misspelled or cannot be the name of a queue.
func (q *Queue) checkArchiveTag(old map[string]string) error {
	for key, name := range q.Tags {
		if oldName, had := old[key]; had && oldName == name {
			continue
		}

		switch {
		case key == TagArchive && !queueNamePattern.MatchString(name):
			return invalidLimit("The tag %s must be the name of a queue in the same account and region, such as orders-archive.", key)
		case key != TagArchive && letters(key) == archiveTagLetters:
			return invalidLimit("The tag %s would have no effect. Name it %s.", key, TagArchive)
		}
	}
	return nil
}

var (
	archiveTagLetters = letters(TagArchive)
	queueNamePattern  = regexp.MustCompile(`^[\w-]+(\.fifo)?$`)
)

// CheckArchiveChange checks a change of the grant's queue from before to after, if it changes the archive tags. That
// needs the same permissions as a new redrive policy, because the right to tag a queue must not be enough to read or
// drop its messages. [Grant.Update] makes the same check, so only dry runs need to call it.
func (g Grant) CheckArchiveChange(ctx context.Context, before, after *Queue) error {
	if sameArchiveTags(before, after) {
		return after.rejectRedriveOfArchive(before)
	}
	if g.updater != nil && g.action != ActionConfigure {
		if _, err := g.engine.Open(ctx, *g.updater, ActionConfigure, g.Name); err != nil {
			return err
		}
	}
	if err := g.engine.CheckArchiveTags(ctx, g.updater, before, after, nil); err != nil {
		return err
	}

	// The sources' Deny statements do not apply to an ordinary queue.
	if before.IsArchive() && !after.IsArchive() && g.updater != nil && g.engine.HasAuthorizer() {
		if err := g.engine.rejectIfSourceDenies(ctx, Access{Who: *g.updater, Action: ActionPeek, Queue: before}); err != nil {
			return err
		}
	}
	if g.archivesStored {
		return nil
	}

	loss, err := g.engine.ArchiveLoss(ctx, before, after)
	if err != nil || loss == "" {
		return err
	}

	keep, change := "Empty it first", "--untag "+TagArchiveSize
	if after.IsArchive() {
		change = "--tag " + TagArchiveSize + "=" + after.Tags[TagArchiveSize]
	}
	if before.IsArchive() {
		keep = "Keep the tag " + TagArchiveSize + " at " + before.Tags[TagArchiveSize]
	}
	return invalidLimit(`%s %s, or run "queues update %s %s --force".`, loss, keep, g.Name.Name, change)
}

// ArchiveLoss returns a sentence that says how changing an existing queue's [TagArchiveSize] would drop or expose its
// stored messages, or "". It checks no permissions.
func (e *Engine) ArchiveLoss(ctx context.Context, before, after *Queue) (string, error) {
	// An empty archive is no exception, because a delete can commit before the change does.
	if before.IsArchive() && !after.IsArchive() && e.HasAuthorizer() {
		return fmt.Sprintf("Once %s is no archive, a Deny on the queues that its messages came from no longer protects them.", before.Name.Name), nil
	}

	mayDrop := after.IsArchive() && (!before.IsArchive() || after.ArchiveSize() < before.ArchiveSize())
	if !mayDrop {
		return "", nil
	}

	stats, err := e.store.Stats(ctx, StatsParams{Queue: before.ID})
	if err != nil {
		return "", err
	}

	switch stored, name := &stats.Queues[0], before.Name.Name; {
	case stored.Messages() == 0:
		return "", nil
	case !before.IsArchive():
		return fmt.Sprintf("The queue %s holds messages, which an archive would drop when it fills up.", name), nil
	case stored.Bytes > after.ArchiveSize():
		return fmt.Sprintf("The archive %s holds more than %s, so its oldest messages would be dropped at once.", name, after.Tags[TagArchiveSize]), nil
	}
	return "", nil
}

// ArchivingStored returns a grant whose [Grant.Update] accepts an [Engine.ArchiveLoss]. It is for callers that have
// warned their user.
func (g Grant) ArchivingStored() Grant {
	g.archivesStored = true
	return g
}

// CheckArchiveTags returns an error if the principal may not change a queue's archive tags from before to after, or if they
// would not work. before has no tags for a new queue, and who is nil for the server itself. planned is the queue's archive if
// the caller is about to create or change that too, and otherwise nil. [Engine.CreateQueue] and [Grant.Update] make the same
// check, so only plans need to call it.
func (e *Engine) CheckArchiveTags(ctx context.Context, who *Principal, before, after, planned *Queue) error {
	if err := after.rejectRedriveOfArchive(before); err != nil || sameArchiveTags(before, after) {
		return err
	}
	if after.IsArchive() {
		return e.checkNewArchive(ctx, before, after)
	}

	name := after.ArchiveName()
	if !after.HasArchive() || name == before.ArchiveName() {
		return nil
	}
	if who != nil {
		if err := e.AuthorizeDeadLetterQueue(ctx, *who, after.Name, name); err != nil {
			return err
		}
	}
	if planned != nil {
		return after.CheckArchive(planned)
	}

	archive, err := e.store.FindQueue(ctx, name)
	if HasCode(err, QueueNotFound) {
		return after.checkArchiveName(name) // deployment tools create queues in any order, and a notice reports the missing archive
	}
	if err != nil {
		return err
	}
	return after.CheckArchive(archive)
}

// checkArchiveName is the part of [Queue.CheckArchive] that holds for any queue of that name.
func (q *Queue) checkArchiveName(archive QueueName) error {
	switch {
	case archive == q.Name:
		return invalidLimit("The queue %s cannot be its own archive.", archive.Name)
	case q.IsArchive():
		return errArchiveOfArchive(q)
	case strings.HasSuffix(archive.Name, ".fifo") != (q.Kind == FIFO):
		return invalidLimit("The archive %s must have the same type (standard or FIFO) as %s.", archive.Name, q.Name.Name)
	}
	return nil
}

// CheckArchive returns InvalidLimit, with the reason, if the queue cannot have this archive.
func (q *Queue) CheckArchive(archive *Queue) error {
	if err := q.checkArchiveName(archive.Name); err != nil {
		return err
	}

	switch name := archive.Name.Name; {
	case !archive.IsArchive():
		return invalidLimit("The queue %s is not an archive. Give it the tag %s first, or name another queue.", name, TagArchiveSize)
	case !archive.RedriveAllow.Allows(q.Name):
		return invalidLimit("The redrive allow policy of the archive %s does not allow %s.", name, q.Name.Name)
	}
	return nil
}

func errArchiveOfArchive(q *Queue) error {
	return invalidLimit("The queue %s cannot both be an archive and have an archive. Remove the tag %s or %s.", q.Name.Name, TagArchive, TagArchiveSize)
}

// checkNewArchive returns an error if a queue cannot be an archive, or not of that size.
func (e *Engine) checkNewArchive(ctx context.Context, before, after *Queue) error {
	name := after.Name.Name
	limit := e.options.MaxBytes.Queue
	switch {
	case after.HasArchive():
		return errArchiveOfArchive(after)
	case after.HasUpstream || e.IsAttached(after.Name.Namespace):
		return after.RejectUpstreamOfArchive()
	case limit > 0 && after.ArchiveSize() > limit:
		return invalidLimit("The archive %s cannot be larger than a queue, which is limited to %d bytes. Choose a smaller size, or raise --max-queue-bytes.", name, limit)
	case before.IsArchive():
		return nil
	}

	sources, err := e.store.ListSources(ctx, ListSourcesParams{Target: after.Name, Limit: 1})
	if err != nil {
		return err
	}

	isDeadLetterQueue := len(sources.Queues) > 0
	if !isDeadLetterQueue && e.takesDeadLetters != nil {
		if isDeadLetterQueue, err = e.takesDeadLetters(ctx, after.Name); err != nil {
			return err
		}
	}
	if isDeadLetterQueue {
		return after.RejectDeadLettersInArchive()
	}
	return nil
}

// SetDeadLetterCheck installs a function that reports whether a queue is the dead-letter queue of something other than a
// queue, and so cannot become an archive. It must be called before the first request.
func (e *Engine) SetDeadLetterCheck(check func(context.Context, QueueName) (bool, error)) {
	e.takesDeadLetters = check
}

// RejectDeadLettersInArchive returns InvalidLimit if the queue is an archive, which must not be a dead-letter queue.
func (q *Queue) RejectDeadLettersInArchive() error {
	if !q.IsArchive() {
		return nil
	}
	return invalidLimit("The queue %s cannot be both an archive and a dead-letter queue, because an archive drops its oldest messages. Use two queues.", q.Name.Name)
}

// rejectRedriveOfArchive returns InvalidLimit if a change from before gives an archive a dead-letter queue, where its
// sources' Deny statements would not apply. An archive that has one from an earlier release does not use it.
func (q *Queue) rejectRedriveOfArchive(before *Queue) error {
	if q.Redrive == nil || !q.IsArchive() {
		return nil
	}
	if before.IsArchive() && before.Redrive != nil && before.Redrive.Target == q.Redrive.Target {
		return nil
	}
	return invalidLimit("The queue %s cannot both be an archive and have a dead-letter queue, because an archive keeps its messages for a replay. "+
		"Remove its redrive policy.", q.Name.Name)
}

// rejectMoveIntoArchive returns InvalidLimit if the queue is an archive, which must not be the destination of a redrive.
func (q *Queue) rejectMoveIntoArchive() error {
	if !q.IsArchive() {
		return nil
	}
	return invalidLimit("Messages cannot be moved to %s, because it is an archive, which drops its oldest messages. Choose another destination.", q.Name.Name)
}

// RejectUpstreamOfArchive returns InvalidLimit if the queue is an archive, which must not have an upstream.
func (q *Queue) RejectUpstreamOfArchive() error {
	if !q.IsArchive() {
		return nil
	}
	return invalidLimit("The queue %s cannot both be an archive and have an upstream or belong to an attached account, "+
		"because deleted messages would go to AWS. Set up the archive after the migration.", q.Name.Name)
}

// CheckArchives returns InvalidLimit if an account's archives, whose sizes add up to total bytes, exceed its limit.
func (l ByteLimits) CheckArchives(total int64) error {
	if l.Account == 0 || total <= l.Account {
		return nil
	}
	return invalidLimit("The account's archives would have %d bytes together, but are limited to %d. Choose a smaller size, or raise --max-account-bytes.", total, l.Account)
}
