package reconcile

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"queues/compat/queuefile"
	"queues/engine/topic"
)

// manualChanges says what an apply does with a setting that was changed on the server and not in the file.
type manualChanges uint8

const (
	// revertSafely reverts the change, but states a loss if the change protects messages.
	revertSafely manualChanges = iota
	// keepManual leaves the change in place, with a note.
	keepManual
	// revertAll treats the change like any other difference.
	revertAll
)

// changedByHand reports whether the file still declares a setting as it did at its last apply, so that a
// difference must come from a later change on the server. declared holds the settings as they are recorded.
func (p *planner) changedByHand(r *resource, key string, declared settings) bool {
	if p.request.manualChanges == revertAll {
		return false
	}
	last := p.records[r.id]
	if key == keyPolicy && last.LastPolicy == p.lastPolicyOf(r, declared[key]) {
		return true
	}

	applied, wasDeclared := last.Settings[key]
	wasDeclared = wasDeclared || last.coversSubscriber()
	return last.Owner == p.owner && !last.Dropped && wasDeclared && applied == declared[key]
}

// withoutManualChanges returns the differences that this apply resolves. If the server applies its own
// file, they exclude the settings that were changed by hand, because such a change may be what keeps
// messages from being lost, and nobody has asked to revert it. They also exclude what [Service.run] holds back,
// and a policy that may be half-written.
func (p *planner) withoutManualChanges(r *resource, diffs []Difference, declared settings) []Difference {
	if p.request.manualChanges == revertSafely {
		return diffs
	}

	return slices.DeleteFunc(diffs, func(d Difference) bool {
		// Consumers and upstreams are compared without their secrets, so the file may have changed unseen.
		if d.Setting == keySubscription || d.Setting == keyUpstream {
			return false
		}
		if p.changedByHand(r, d.Setting, declared) {
			p.noteManualChange(r, d.Setting)
			return true
		}

		if d.Setting == keyPolicy && p.postponesPolicy(r, d) {
			p.notePostponed(r, "a part of Policy")
			r.heldBack = append(r.heldBack, d.Setting)
			return true
		}

		if !p.request.holdsBack.includes(r, d.Setting) {
			return false
		}
		r.heldBack = append(r.heldBack, d.Setting)
		return true
	})
}

func (p *planner) noteManualChange(r *resource, setting string) {
	p.note(r, `%s was changed by hand, and is kept. Update the file, or run "queues config apply" to revert the change.`, setting)
}

func isFilter(setting string) bool {
	return setting == topic.FilterPolicy || setting == topic.FilterPolicyScope
}

// coversSubscriber reports whether the record has the result of [subscriberRecord]. A file owns a subscriber as a whole, so
// the record then also covers the attributes that it lacks.
func (r record) coversSubscriber() bool { return r.Settings[keyProtocol] != "" }

// unwritten is recorded for a subscriber's setting that is held back, and that no file has applied yet. It equals no
// declared value.
const unwritten = "unwritten"

// subscriberRecord returns the settings to record for a subscriber with the given attributes. They are
// hashed, because a filter policy can be as large as a whole record.
func subscriberRecord(protocol topic.Protocol, attributes settings) settings {
	recorded := settings{keyProtocol: string(protocol)}
	for _, name := range queuefile.SubscriberAttributes() {
		value := attributes[name]
		if isFilter(name) { // they only work as a pair
			value = attributes[topic.FilterPolicyScope] + attributes[topic.FilterPolicy]
		}
		if value != "" {
			recorded[name] = fmt.Sprintf("%x", sha256.Sum256([]byte(value)))
		}
	}
	return recorded
}
