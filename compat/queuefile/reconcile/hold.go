package reconcile

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"queues/compat"
	"queues/compat/effects"
	"queues/compat/queuefile"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/topic"
)

// holds are the parts of a file that a [Watcher] does not apply, because messages would be lost. A first plan collects
// them, and a later plan applies the rest.
type holds struct {
	// resources keep their settings.
	resources []resourceKey
	// substitutes replace the declarations of queues.
	substitutes map[engine.QueueName]*queuefile.Queue
}

// includes reports whether a setting of a resource is held back. The policies are not, because they may end a grant,
// or allow a new source queue.
func (h holds) includes(r *resource, setting string) bool {
	return setting != keyPolicy && setting != keyRedriveAllow && slices.Contains(h.resources, r.resourceKey)
}

func (p *planner) holdBack(r *resource) { p.holds.resources = append(p.holds.resources, r.resourceKey) }

// holdBackFilters makes a [Watcher] set no filter of a topic until all its declared subscribers can receive, because an edit
// may move messages from one subscriber to another. A removed subscriber waits for the same reason.
func (p *planner) holdBackFilters(t *topicStep) {
	if !p.isWatcher() || p.notReceiving[t.name] == "" {
		return
	}

	for _, s := range t.subscribers {
		if s.setsFilter {
			p.warn(s.resource, effects.Loss("filter", "its filter stays as it is until the topic's subscribers in the file %s.", p.awaited(t.name)))
		}
	}
}

// substitute returns the copy of a queue's declaration that the later plans use.
func (p *planner) substitute(s *queueStep) *queuefile.Queue {
	if p.holds.substitutes[s.Name] == nil {
		q := new(*s.Queue)
		q.Tags = maps.Clone(q.Tags)
		p.holds.substitutes[s.Name] = q
	}
	return p.holds.substitutes[s.Name]
}

// holdBackLockOut adds a statement for each topic that a queue's new policy would shut out, so that the policy still
// ends the other grants. If the policy is full or denies a topic explicitly, the stored policy stays, without the Allow
// statements that the new policy lacks. That ends the same grants, and cannot widen access.
func (p *planner) holdBackLockOut(ctx context.Context, s *queueStep, lockedOut []topic.Name, isPruned map[resourceKey]bool) {
	if len(lockedOut) == 0 {
		return
	}

	q := s.after
	for _, from := range lockedOut {
		extended, ok := topics.WithPermission(ctx, p.Topics, from, q)
		if !ok {
			stays := func(statement string) bool { return !isAllow(statement) || hasStatement(s.after, statement) }
			q, _ = p.narrowPolicy(ctx, s.before, slices.DeleteFunc(statementsOf(compat.PolicyOf(s.before)), stays), isPruned, lockedOut...)
			break
		}
		q = extended
	}
	p.substitute(s).Policy = json.RawMessage(compat.PolicyOf(q))
}

// holdBackArchiveUsers keeps queues from naming a held-back queue that is not an archive yet, which would fail the apply.
func (p *planner) holdBackArchiveUsers() {
	for _, s := range p.steps {
		archive := p.named[s.after.ArchiveName()]
		if archive != nil && !archive.before.IsArchive() && p.holds.includes(archive.resource, tagPrefix+engine.TagArchiveSize) {
			delete(p.substitute(s).Tags, engine.TagArchive)
		}
	}
}
