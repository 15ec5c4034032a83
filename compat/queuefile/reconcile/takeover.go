package reconcile

import (
	"slices"

	"queues/compat/effects"
)

// guardTakeovers states a loss for each difference that would end a grant of another owner, and returns the
// differences to resolve. A [Watcher] has nobody to ask, so it leaves such a grant alone and deletes it from declared.
func (p *planner) guardTakeovers(r *resource, diffs []Difference, declared settings) []Difference {
	if p.request.manualChanges == revertAll {
		return diffs
	}

	return slices.DeleteFunc(diffs, func(d Difference) bool {
		g, isGrant := p.records[r.id].Grants[d.Setting]
		if !isGrant || p.hasOwner(g.Owner, g.origin) || !g.isEndedBy(r, d) {
			return false
		}

		loss := effects.Loss("takeover:"+d.Setting, "the file would replace the %s that the owner %s declared.", d.Setting, g.Owner)
		if !p.isWatcher() {
			p.warn(r, loss)
			return false
		}

		p.keep(r, Kept{Subject: subjectOf(r, d.Setting)}, `%s Change the file, or run "queues config apply --force".`, loss.Text)
		delete(declared, d.Setting)
		return true
	})
}

// isEndedBy reports whether resolving a difference replaces the grant's push subscription, or removes one of its
// Allow statements.
func (g grant) isEndedBy(r *resource, d Difference) bool {
	if d.Setting == keySubscription {
		return d.Server != "" // the hidden query or a header can select the receiver
	}

	stays := statementsOf(d.File)
	return slices.ContainsFunc(g.statementsIn(r.name, d.Server, d.Server), func(statement string) bool { return !slices.Contains(stays, statement) })
}
