package reconcile

import (
	"errors"
	"fmt"
	"slices"
)

// Kept is a subscriber, a push subscription or a policy that the file lacks, and that stays in effect.
type Kept struct {
	// Subject names it, as in "consumer of jobs".
	Subject string `json:"subject"`
	// Reason says why it stays, and how to end it.
	Reason string `json:"reason"`
	// ID is set if only the caller's consent is missing. See [Request].End.
	ID string `json:"id,omitempty"`
	// Unowned is true if a file without an owner declared it, so that it may belong to any file.
	Unowned bool `json:"unowned,omitempty"`
	// Waiting is true if an apply ends it once the topic's declared subscribers have confirmed.
	Waiting bool `json:"waiting,omitempty"`
}

// keep reports access that stays in effect. The rest of the file is applied, and then the command fails, or the
// [Watcher] reports an error.
func (p *planner) keep(r *resource, k Kept, format string, args ...any) {
	k.Reason = r.label() + ": " + fmt.Sprintf(format, args...)
	p.result.Kept = append(p.result.Kept, k)
	p.result.refusal = errors.Join(p.result.refusal, errors.New(k.Reason))
}

// subjectOf names a resource's grant, or the resource itself if key is empty.
func subjectOf(r *resource, key string) string {
	if key == "" {
		return r.subject.Subject()
	}
	return key + " of " + r.subject.Subject()
}

// mayEnd reports whether this apply may end a removed grant, or a removed subscriber if key is empty. Otherwise it
// says why that is kept. The declaration must satisfy [planner.mayBeOwn].
func (p *planner) mayEnd(r *resource, key, owner string, o origin) bool {
	what := key
	if key == "" {
		what = "this subscriber"
	}
	if p.isWatcher() {
		return p.watcherMayEnd(r, key, what, owner, o)
	}

	k := Kept{Subject: subjectOf(r, key), ID: keptID(r.id, key), Unowned: o.Unnamed}
	isRevoked := p.request.Revoke || p.request.Prune
	if k.Unowned {
		isRevoked = p.request.Revoke && p.request.DeleteMessages
	}
	if isRevoked || slices.Contains(p.request.End, k.ID) {
		return true
	}

	if k.Unowned {
		p.keep(r, k, `%s is kept, because a file without an owner (%s) declared it. If that is another file, give that file an "owner" and apply it. `+
			`Otherwise run %s.`, what, owner, revokeCommand(o))
	} else {
		p.keep(r, k, "the file no longer declares %s. It is kept until %s.", what, revokeCommand(o))
	}
	return false
}

// watcherMayEnd is [planner.mayEnd] for a server's own file, which ends only what a server has read from it.
func (p *planner) watcherMayEnd(r *resource, key, what, owner string, o origin) bool {
	switch {
	case !o.Watched:
		p.note(r, "the server's file does not declare %s. It is kept until %s.", what, revokeCommand(o))
	case !p.hasOwner(owner, o):
		p.keep(r, Kept{Subject: subjectOf(r, key)}, "%s is kept, because a server read it under the owner %s. "+
			"To end it, restore that owner until it has ended, or remove it by hand.", what, owner)
	default:
		return true
	}
	return false
}

func revokeCommand(o origin) string {
	if o.Unnamed {
		return `"queues config apply --revoke --force"`
	}
	return `"queues config apply --revoke"`
}

// keepUntilPruned reports a resource that has left the file and stays on the server. It counts as kept access if it is
// a subscriber or has a grant, unless the file cannot prune.
func (p *planner) keepUntilPruned(r *resource) {
	hasGrant := slices.ContainsFunc(grantKeys, func(key string) bool {
		g := p.records[r.id].Grants[key]
		return g.Owner == p.owner && len(g.Digests) > 0
	})

	k := Kept{Subject: subjectOf(r, "")}
	const text = `the file no longer declares %s. It is kept%s until "queues config apply --prune".`
	switch mayPrune := !p.unnamed && !p.isWatcher(); {
	case mayPrune && r.kind == ofSubscriber:
		p.keep(r, k, text, "this subscriber", "")
	case mayPrune && hasGrant:
		p.keep(r, k, text, r.kind.phrase("this"), ", with the access that the file gave,")
	default:
		p.noteLeft(r, r.kind.phrase("this"))
	}
}

// lacksConsent reports whether a removed subscriber stays only because the caller has not revoked it.
func (p *planner) lacksConsent(subscriber resourceKey) bool {
	return slices.ContainsFunc(p.result.Kept, func(k Kept) bool { return k.ID == keptID(subscriber.subscriptionID, "") })
}

func keptID(record, key string) string { return record + "/" + key }
