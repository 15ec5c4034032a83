package reconcile

import (
	"slices"

	"queues/compat/effects"
)

// guardTakeovers states a loss for each difference that would end or change access of another file, and returns the
// differences to resolve. A [Watcher] has nobody to ask, so it deletes such a setting from declared and does
// not write it. The file's declarations still follow the file.
func (p *planner) guardTakeovers(r *resource, diffs []Difference, current, declared settings) []Difference {
	if p.request.manualChanges == revertAll {
		return diffs
	}

	return slices.DeleteFunc(diffs, func(d Difference) bool {
		if d.Setting == keySubscription && d.Server != current[d.Setting] {
			// The difference of a secret lacks the endpoint.
			d.Server = current[d.Setting]
			d.File = d.Server
		}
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
		if r.kind == ofSubscriber { // its record would otherwise say that the setting was removed
			r.heldBack = append(r.heldBack, d.Setting)
		}
		r.contested = append(r.contested, d)
		p.declareContested(r, d.Setting)
		if d.Setting == keyPolicy {
			p.declareContested(r, keyDeny)
		}
		return true
	})
}

// declareContested adds the declarations of a setting that is not written, so that no other file ends what this file
// declares too. [planner.revoke] withdraws the others.
func (p *planner) declareContested(r *resource, key string) {
	stored := p.records[r.id].Access.where(func(d declaration) bool { return d.Key == key })
	for _, piece := range piecesOf(r.name, key, r.contestedValue(key)) {
		if d := p.declarationOf(r, key, piece, stored); !slices.Contains(stored, d) {
			r.declares = append(r.declares, d)
			r.withdraws = append(r.withdraws, stored.where(func(last declaration) bool { return last.Owner == d.Owner && last.covers(piece) })...)
		}
	}
}

// contestedValue returns the file's value of a setting that [planner.guardTakeovers] has left alone, or "".
func (r *resource) contestedValue(key string) string {
	if key == keyDeny {
		key = keyPolicy
	}
	for _, d := range r.contested {
		if d.Setting == key {
			return d.File
		}
	}
	return ""
}

// takeoverLoss reports whether resolving a difference may end or change access that another file declares, and describes that.
// Every setting of a subscriber or a push subscription counts, because most decide who gets which messages, or in what form.
func (p *planner) takeoverLoss(r *resource, d Difference) (_ effects.Effect, isTakeover bool) {
	record := p.records[r.id]
	affected := record.inEffect(d.Setting, d.Server)
	switch {
	case r.kind == ofSubscriber:
		affected = record.Access
	case d.Setting == keyPolicy:
		affected = record.endedBy(d)
	}

	code := "takeover:" + d.Setting
	if others := affected.where(func(a declaration) bool { return !p.hasOwner(a.origin) }); len(others) > 0 {
		return effects.Loss(code, "the file would replace the %s that %s declared.", d.Setting, others[0].origin), true
	}

	// An edit of a file without an owner looks exactly like another file of the same name. So the settings of its
	// subscribers and consumers follow the last file, like the attributes of its queues, and only endings are guarded.
	movesConsumer := d.Setting == keySubscription && consumerPiece(r.name, d.Server) != consumerPiece(r.name, d.File)
	endsAccess := movesConsumer || d.Setting == keyPolicy
	isUnowned := slices.ContainsFunc(affected, func(a declaration) bool { return p.isUnowned(a.origin) })
	loss := effects.Loss(code, `the file would replace a %s that was declared without an owner, and so may be another file's. Give each file an "owner".`, d.Setting)
	return loss, endsAccess && isUnowned
}
