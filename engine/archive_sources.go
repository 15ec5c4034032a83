package engine

// An archive keeps the messages of a queue that is deleted or stops using it. So the archive remembers that queue, for
// the sake of its gaps, its Deny statements and erasures. A Deny protects the messages that were archived before its
// queue or policy was removed, until they have gone or a queue of that name gets another policy.

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"
)

// maxFormerGaps is how many gaps a former source keeps apart. Later gaps join the first gap of their cause.
const maxFormerGaps = 4

// FormerSource is a queue that was deleted or has stopped using an archive. It may use the archive again.
type FormerSource struct {
	ID        QueueID
	Name      string
	Left      time.Time
	IsDeleted bool
	// Gaps has the result of [QueueStats.GapsIn] at that time, with some gaps joined. It is never modified.
	Gaps []Gap
	// Policy is the last policy of a queue with the name, and Tags are the queue's last tags. Tags is never modified.
	Policy string
	Tags   map[string]string
}

// heldMessages says how old an archive's messages may be.
type heldMessages struct {
	oldest time.Time
	skew   Skew
}

func (e *Engine) heldBy(ctx context.Context, archive *Queue) (heldMessages, error) {
	counts, err := e.store.Counts(ctx, archive.ID)
	return heldMessages{oldest: counts.Oldest, skew: SkewOf(e.clock)}, err
}

// mayPredate reports whether a message may have been archived before an event.
func (h heldMessages) mayPredate(event time.Time) bool {
	const timeToLeave = time.Minute // an event is recorded before its change, and consumers keep deleting meanwhile

	// After a correction of the clock, all earlier messages have the time of the correction.
	return !h.oldest.IsZero() && h.oldest.Before(Latest(event, h.skew.RetainFrom()).Add(timeToLeave))
}

// sourceWith returns what an [Authorizer] needs to know about a source.
func sourceWith(name QueueName, document string, tags map[string]string) *Queue {
	return &Queue{Name: name, Settings: Settings{Extra: map[string]string{ExtraPolicy: document}}, Tags: tags}
}

// FormerSourcesAt returns the former sources of an archive whose messages have not all expired.
func (q *Queue) FormerSourcesAt(now time.Time, skew Skew) []FormerSource {
	return slices.DeleteFunc(slices.Clone(q.FormerSources), func(s FormerSource) bool { return q.hasOutlived(s, now, skew) })
}

func (q *Queue) hasOutlived(s FormerSource, now time.Time, skew Skew) bool {
	return now.Sub(Latest(s.Left, skew.RetainFrom())) > q.RetentionWith(s.Left)
}

// RemovedPolicy is a policy with a Deny that was removed from a queue. Terraform and CloudFormation remove a policy
// that is a resource of its own just before they delete its queue, and the archive must keep that Deny too.
type RemovedPolicy struct {
	Document string
	At       time.Time
}

// noteRemovedPolicy sets [Settings].RemovedPolicy for an update of the queue from old.
func (q *Queue) noteRemovedPolicy(old *Queue, now time.Time) {
	switch document := old.Extra[ExtraPolicy]; {
	case q.Extra[ExtraPolicy] != "":
		q.RemovedPolicy = RemovedPolicy{}
	case strings.Contains(document, "Deny"):
		q.RemovedPolicy = RemovedPolicy{Document: document, At: now}
	}
}

// keepAccessOf updates the archive's former sources that have a queue's name. Another queue of that name can only replace
// their policy, and not remove it.
func (q *Queue) keepAccessOf(source *Queue, held heldMessages) {
	document := source.Extra[ExtraPolicy]
	if document == "" && held.mayPredate(source.RemovedPolicy.At) {
		document = source.RemovedPolicy.Document
	}

	for i := range q.FormerSources {
		switch former := &q.FormerSources[i]; {
		case former.ID == source.ID:
			former.Policy = document
			former.Tags = source.Tags
		case former.Name == source.Name.Name:
			former.Policy = cmp.Or(document, former.Policy)
		}
	}
}

// leaveArchive makes a queue a former source of its archive. It runs before the change, so that a crash cannot lose the
// record.
func (e *Engine) leaveArchive(ctx context.Context, source *Queue, isDeleted bool) error {
	return e.leaveError(source, source.ArchiveName(), e.addFormerSource(ctx, source, isDeleted))
}

// leaveError returns the result of a change whose record in an archive has returned err. A broken archive prevents the
// change only if the server checks permissions, because a Deny would be lost.
func (e *Engine) leaveError(source *Queue, archive QueueName, err error) error {
	switch {
	case err == nil || HasCode(err, QueueNotFound):
		return nil
	case e.HasAuthorizer():
		const format = "the queue %s is unchanged, because the archive %s cannot record who may read its messages; " +
			"try again, or delete the archive if it is corrupt"
		return &Error{Code: Unavailable, Text: fmt.Sprintf(format, source.Name.Name, archive.Name), Err: err}
	}

	e.logUnrecordedLeave(err)
	return nil
}

func (e *Engine) logUnrecordedLeave(err error) {
	e.options.Log.Warn("cannot record that a queue leaves its archive", slog.Any("error", err))
}

func (e *Engine) addFormerSource(ctx context.Context, source *Queue, isDeleted bool) error {
	archive, err := e.store.FindQueue(ctx, source.ArchiveName())
	if err != nil {
		return err
	}

	held, err := e.heldBy(ctx, archive)
	if err != nil {
		return err
	}

	now := e.clock.Now()
	former := FormerSource{ID: source.ID, Name: source.Name.Name, Left: now, IsDeleted: isDeleted}
	former.Gaps, err = e.joinedGaps(ctx, source, archive, now)
	if err != nil && !HasCode(err, QueueNotFound) { // a corrupt queue must remain deletable
		e.logUnrecordedLeave(err)
	}

	_, err = e.store.UpdateQueue(ctx, UpdateQueueParams{
		Queue: archive.ID,
		Change: func(q *Queue) error {
			// Messages can outlast their retention period, as when the clock is not trusted.
			others := slices.DeleteFunc(q.FormerSources, func(s FormerSource) bool {
				isGone := q.hasOutlived(s, now, held.skew) && !held.mayPredate(s.Left)
				return isGone || s.ID == source.ID
			})
			q.FormerSources = append(others, former)
			q.keepAccessOf(source, held)
			return nil
		},
	})
	return err
}

// joinedGaps returns the value of [FormerSource].Gaps.
func (e *Engine) joinedGaps(ctx context.Context, source, archive *Queue, now time.Time) (joined []Gap, _ error) {
	stats, err := e.store.Stats(ctx, StatsParams{Queue: source.ID})
	if err != nil {
		return nil, err
	}

	for _, gap := range stats.Queues[0].GapsIn(archive, now) {
		joined = withGap(joined, gap)
	}
	return joined, nil
}

// withGap returns a copy of a former source's gaps that also covers gap.
func withGap(gaps []Gap, gap Gap) []Gap {
	gaps = slices.Clone(gaps)
	isFull := len(gaps) >= maxFormerGaps
	i := slices.IndexFunc(gaps, func(g Gap) bool { return g.Cause == gap.Cause && (isFull || g.Overlaps(gap)) })
	if i < 0 {
		return append(gaps, gap)
	}

	gaps[i].Join(gap)
	return gaps
}

// leaveAllArchives prepares the deletion of a queue. The archives that it has left earlier get its policy, tags and gap.
func (e *Engine) leaveAllArchives(ctx context.Context, source *Queue) error {
	if source.HasArchive() {
		if err := e.leaveArchive(ctx, source, true); err != nil {
			return err
		}
	}

	archives, err := allQueues(func(after string) (ListQueuesResult, error) {
		return e.store.ListQueues(ctx, ListQueuesParams{Namespace: source.Name.Namespace, OnlyArchives: true, After: after, Limit: queuePageSize})
	})
	if err != nil {
		return err
	}

	for _, archive := range archives {
		wasUsed := slices.ContainsFunc(archive.FormerSources, func(s FormerSource) bool { return s.Name == source.Name.Name })
		if !wasUsed || archive.Name == source.ArchiveName() || archive.ID == source.ID {
			continue
		}

		if err := e.leaveError(source, archive.Name, e.updateFormerSource(ctx, source, archive)); err != nil {
			return err
		}
	}
	return nil
}

// updateFormerSource prepares the deletion of a queue that does not use the archive, but has the name of a former source.
func (e *Engine) updateFormerSource(ctx context.Context, source, archive *Queue) error {
	held, err := e.heldBy(ctx, archive)
	if err != nil {
		return err
	}

	now := e.clock.Now()
	_, err = e.store.UpdateQueue(ctx, UpdateQueueParams{
		Queue: archive.ID,
		Change: func(q *Queue) error {
			q.keepAccessOf(source, held)

			// Until now, the queue's existence has shown this gap. The last record of the name expires last.
			for i, former := range slices.Backward(q.FormerSources) {
				if former.Name == source.Name.Name {
					q.FormerSources[i].Gaps = withGap(former.Gaps, Gap{Cause: GapNotSetUp, First: Latest(former.Left, source.Created), Last: now})
					break
				}
			}
			return nil
		},
	})
	return err
}

// sourceIndex has the names of the queues that name each archive of a namespace.
type sourceIndex struct {
	names map[QueueName][]string
	// exists has the names of all queues, because looking up a missing queue costs a query in a cluster.
	exists map[string]bool
	// changed is closed when the index is outdated.
	changed <-chan struct{}
}

// sourceIndexOf returns the index of a namespace. It lists the namespace only after a queue has changed, because every
// read of an archive needs the result.
func (e *Engine) sourceIndexOf(ctx context.Context, space Namespace) (sourceIndex, error) {
	changed := e.Notified(QueueChanges)
	if cached, ok := e.sourceIndexes.Load(space); ok && cached.(sourceIndex).changed == changed {
		return cached.(sourceIndex), nil
	}

	queues, err := e.queuesIn(ctx, space)
	if err != nil {
		return sourceIndex{}, err
	}

	index := sourceIndex{names: map[QueueName][]string{}, exists: map[string]bool{}, changed: changed}
	for _, q := range queues {
		index.exists[q.Name.Name] = true
		if q.HasArchive() {
			index.names[q.ArchiveName()] = append(index.names[q.ArchiveName()], q.Name.Name)
		}
	}
	e.sourceIndexes.Store(space, index)
	return index, nil
}

func (e *Engine) queuesIn(ctx context.Context, space Namespace) ([]*Queue, error) {
	return allQueues(func(after string) (ListQueuesResult, error) {
		return e.store.ListQueues(ctx, ListQueuesParams{Namespace: space, After: after, Limit: queuePageSize})
	})
}

// sourcesOf returns the existing queues that have the name of a current source of an archive, or of one of the given former
// sources.
func (e *Engine) sourcesOf(ctx context.Context, archive QueueName, formers []FormerSource) (sources []*Queue, _ error) {
	index, err := e.sourceIndexOf(ctx, archive.Namespace)
	if err != nil {
		return nil, err
	}

	names := slices.Clone(index.names[archive])
	for _, former := range formers {
		if index.exists[former.Name] {
			names = append(names, former.Name)
		}
	}
	slices.Sort(names)

	for _, name := range slices.Compact(names) {
		q, err := e.store.FindQueue(ctx, QueueName{Namespace: archive.Namespace, Name: name})
		if err == nil {
			sources = append(sources, q)
		} else if !HasCode(err, QueueNotFound) {
			return nil, err
		}
	}
	return sources, nil
}

// ArchivedQueues returns the queues of which the grant's queue, an archive, may have messages.
func (g Grant) ArchivedQueues(ctx context.Context) ([]*Queue, error) {
	if err := g.requireAction(ActionListSources); err != nil {
		return nil, err
	}
	return g.engine.sourcesOf(ctx, g.Name, g.FormerSourcesAt(g.engine.clock.Now(), SkewOf(g.engine.clock)))
}

// rejectIfSourceDenies returns AccessDenied if a policy explicitly denies an access to an archive, a.Queue, for a current
// source, or for a former source whose messages it may still have. Otherwise the archive would be a way around that Deny.
func (e *Engine) rejectIfSourceDenies(ctx context.Context, a Access) error {
	a.Name = a.Queue.Name
	sources, err := e.sourcesOf(ctx, a.Name, a.Queue.FormerSources)
	if err != nil {
		return err
	}

	// A source that was deleted a moment ago is missing from both the sources and a.Queue.
	archive, err := e.store.FindQueue(ctx, a.Name)
	if err != nil {
		return err
	}
	if archive.Damage != NoDamage { // the former sources may be wrong
		if err := e.checkDamagedAccess(ctx, a); err != nil {
			return err
		}
	}

	a.UnlessDenied, a.IsSource = true, true
	readHeld := sync.OnceValues(func() (heldMessages, error) { return e.heldBy(ctx, archive) })
	for _, p := range archive.protections(sources) {
		a.Name, a.Queue = p.source.Name, p.source
		denial := e.options.Authorizer.Authorize(ctx, a)
		if denial == nil {
			continue
		}
		if p.until.IsZero() {
			return denial
		}

		held, err := readHeld()
		if err != nil {
			return err
		}
		if held.mayPredate(p.until) {
			return denial
		}
	}
	return nil
}

// protection is a source as it is or was. Its Deny statements protect the messages that were archived until some time,
// which is zero for all messages.
type protection struct {
	source *Queue
	until  time.Time
}

// protections returns all protections of an archive, given the result of [Engine.sourcesOf].
func (q *Queue) protections(sources []*Queue) (all []protection) {
	add := func(source *Queue, until time.Time) {
		all = append(all, protection{source: source, until: until})
		if removed := source.RemovedPolicy; removed.Document != "" {
			all = append(all, protection{source: sourceWith(source.Name, removed.Document, source.Tags), until: Earliest(until, removed.At)})
		}
	}

	existing := map[string]*Queue{}
	for _, source := range sources {
		existing[source.Name.Name] = source
		if source.ArchiveName() == q.Name {
			add(source, time.Time{})
		}
	}

	for _, former := range q.FormerSources {
		document := former.Policy
		if namesake := existing[former.Name]; namesake != nil {
			add(namesake, former.Left)
			if namesake.ID == former.ID {
				continue
			}
			document = cmp.Or(namesake.Extra[ExtraPolicy], document)
		}
		add(sourceWith(QueueName{Namespace: q.Name.Namespace, Name: former.Name}, document, former.Tags), former.Left)
	}
	return all
}

// WithArchives adds the current and former archives to queues of one namespace. It checks no permissions.
func (e *Engine) WithArchives(ctx context.Context, space Namespace, queues []*Queue) ([]*Queue, error) {
	all, err := e.queuesIn(ctx, space)
	if err != nil {
		return nil, err
	}

	isGiven, isNamed := map[string]bool{}, map[QueueName]bool{}
	for _, q := range queues {
		isGiven[q.Name.Name] = true
		isNamed[q.ArchiveName()] = true
	}

	now, skew := e.clock.Now(), SkewOf(e.clock)
	wasUsed := func(q *Queue) bool {
		return slices.ContainsFunc(q.FormerSourcesAt(now, skew), func(s FormerSource) bool { return isGiven[s.Name] })
	}
	archives := slices.DeleteFunc(all, func(q *Queue) bool {
		return isGiven[q.Name.Name] || !q.IsArchive() || !isNamed[q.Name] && !wasUsed(q)
	})
	return slices.Concat(queues, archives), nil
}
