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
		loss, isTakeover := p.takeoverLoss(r, d)
		if !isTakeover {
			return false
		}
		if !p.isWatcher() {
			p.warn(r, loss)
			return false
		}

		p.keep(r, Kept{Subject: subjectOf(r, d.Setting)}, `%s Change the file, or run "queues config apply --force".`, loss.Text)
		delete(declared, d.Setting)
		return true
	})
}

// takeoverLoss reports whether resolving a difference may end a grant of another file, and describes that.
func (p *planner) takeoverLoss(r *resource, d Difference) (_ effects.Effect, isTakeover bool) {
	g, isGrant := p.records[r.id].Grants[d.Setting]
	if !isGrant {
		return effects.Effect{}, false
	}

	code := "takeover:" + d.Setting
	if !p.hasOwner(g.Owner, g.origin) {
		return effects.Loss(code, "the file would replace the %s that the owner %s declared.", d.Setting, g.Owner), g.isEndedBy(r, d)
	}

	movesConsumer := d.Setting == keySubscription && g.includesConsumer(r.name, d.Server) && endpointIn(d.Server) != endpointIn(d.File)
	loss := effects.Loss(code, `the file would replace a consumer that was declared without an owner, and so may be another file's. Give each file an "owner".`)
	return loss, movesConsumer && g.Unnamed && !p.isWatcher()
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
