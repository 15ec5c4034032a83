package reconcile

import (
	"errors"
	"fmt"
	"slices"
	"strings"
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
	// The statements of a policy are decided one by one.
	if r.kind != ofSubscriber && slices.Contains(p.result.Kept, k) {
		return
	}

	p.result.Kept = append(p.result.Kept, k)
	p.result.refusal = errors.Join(p.result.refusal, errors.New(k.Reason))
}

// subjectOf names a resource's setting, or the resource itself if key is empty or keySubscriber.
func subjectOf(r *resource, key string) string {
	if key == "" || key == keySubscriber {
		return r.subject.Subject()
	}
	return key + " of " + r.subject.Subject()
}

// phraseOf names a setting or a subscriber in a message that begins with its resource.
func phraseOf(key string) string {
	if key == keySubscriber {
		return "this subscriber"
	}
	return key
}

// hasRemoved reports whether the file answers for a declaration of a setting that it lacks.
func (p *planner) hasRemoved(r *resource, key string) bool {
	record := p.records[r.id]
	return slices.ContainsFunc(record.Access, func(d declaration) bool { return d.Key == key && p.answersFor(record, d.origin) })
}

// revoke decides about the access of a setting that the file lacks, and returns the pieces that may end. value is the
// setting on the server. A piece that another file declares stays, and only this file's declaration is withdrawn.
// Any other piece ends with the caller's consent, or is reported as kept.
func (p *planner) revoke(r *resource, key, value string) (ending []string) {
	record := p.records[r.id]
	removed := record.Access.where(func(d declaration) bool { return d.Key == key && p.answersFor(record, d.origin) })
	if gone := removed.without(record.inEffect(key, value)); len(gone) > 0 && r.mayConfigure() {
		p.withdraw(r, gone)
	}

	for _, piece := range piecesOf(r.name, key, value) {
		if len(removed.of(key, piece)) == 0 {
			continue
		}

		all := record.Access.of(key, piece)
		others := all.where(func(d declaration) bool { return !p.mayBeOwn(d.origin) || p.isOfOtherRun(record, d.origin) })
		if len(others) > 0 {
			p.leaveToOthers(r, key, removed.of(key, piece), others)
		} else if p.mayEnd(r, key, all) {
			ending = append(ending, piece)
		}
	}
	return ending
}

// leaveToOthers withdraws the file's declarations of a piece of access that other files still declare.
func (p *planner) leaveToOthers(r *resource, key string, removed, others access) {
	if slices.ContainsFunc(removed, func(d declaration) bool { return p.hasOwner(d.origin) }) {
		var owners []string
		for _, d := range others {
			owners = append(owners, d.Owner)
		}
		p.noteOnce("%s: the file no longer declares %s. It is still declared by %s.", r.label(), phraseOf(key), strings.Join(owners, ", "))
	}

	withdrawn := removed.where(func(d declaration) bool {
		return !d.Unknown && (p.isCertainlyOwn(d.origin) || p.request.revokesUnowned())
	})
	switch {
	case len(withdrawn) == 0:
		return
	case p.request.postpones:
		p.result.hasPostponed = true
	case r.mayConfigure():
		p.withdraw(r, withdrawn)
	default:
		p.keep(r, Kept{Subject: subjectOf(r, key)}, "%s still counts as this file's, because you may not change the %s.", phraseOf(key), r.kind)
	}
}

// mayEnd reports whether this apply may end a piece of access, all of whose declarations satisfy [planner.mayBeOwn].
// Otherwise it says why the piece is kept.
func (p *planner) mayEnd(r *resource, key string, all access) bool {
	doubtful := all.where(func(d declaration) bool { return !p.isCertainlyOwn(d.origin) })
	if p.isWatcher() {
		if len(doubtful) > 0 {
			p.keepFromWatcher(r, key, doubtful[0].origin, len(doubtful) < len(all))
		}
		return len(doubtful) == 0
	}

	k := Kept{Subject: subjectOf(r, key), Unowned: len(doubtful) > 0}
	k.ID = keptID(r.id, key, k.Unowned)
	isRevoked := p.request.Revoke || p.request.Prune
	if k.Unowned {
		isRevoked = p.request.revokesUnowned()
	}
	if isRevoked || slices.Contains(p.request.End, k.ID) {
		return true
	}

	if k.Unowned {
		p.keep(r, k, `%s is kept, because %s declared it. If that is another file, give that file an "owner" `+
			`(after "queues config convert" for a template) and apply it. Otherwise run %s.`, phraseOf(key), doubtful[0].origin, revokeCommand(true))
	} else {
		p.keep(r, k, "the file no longer declares %s. It is kept until %s.", phraseOf(key), revokeCommand(false))
	}
	return false
}

// keepFromWatcher says why the server does not end access that another origin declared. wasRead is true if the server has
// also read the access from its own file.
func (p *planner) keepFromWatcher(r *resource, key string, o origin, wasRead bool) {
	k := Kept{Subject: subjectOf(r, key)}
	switch {
	case o.Watched:
		p.keep(r, k, "%s is kept, because a server read it under the owner %s. "+
			"To end it, restore that owner until it has ended, or remove it by hand.", phraseOf(key), o.Owner)
	case wasRead:
		p.keep(r, k, `%s is kept, because %s declared it too. If that is another file, give that file an "owner" and apply it. `+
			"Otherwise run %s.", phraseOf(key), o, revokeCommand(true))
	default:
		p.noteOnce("%s: the server's file does not declare %s. It is kept until %s.", r.label(), phraseOf(key), revokeCommand(o.Unnamed))
	}
}

func revokeCommand(isUnowned bool) string {
	if isUnowned {
		return `"queues config apply --revoke --force"`
	}
	return `"queues config apply --revoke"`
}

// keepUnreadable reports the file's access to a removed resource that the caller may not see, without naming it.
func (p *planner) keepUnreadable(r record) {
	if slices.ContainsFunc(r.Access, func(d declaration) bool { return p.answersFor(r, d.origin) && p.isCertainlyOwn(d.origin) }) {
		hidden := &resource{subject: Change{Queue: "a removed queue or topic"}}
		p.keep(hidden, Kept{Subject: hidden.label()}, "the access that the file gave is kept, because you may not read its attributes.")
	}
}

// noteOutOfReach tells the caller about a record's access that counts as another file's, but may be meant.
func (p *planner) noteOutOfReach(r record) {
	revokes := p.request.Revoke || p.request.Prune
	for _, d := range r.Access {
		switch {
		case p.answersFor(r, d.origin):
			continue
		case revokes && p.hasOwner(d.origin) && p.declaresResourceOf(r):
			p.noteOnce("The topic %s keeps the subscribers that this owner declared with the default account %s and region %s. "+
				"To end them, apply the file with those defaults.", r.Queue.Name, d.Home.Account, d.Home.Region)
		case (revokes || p.unnamed) && p.hasNameOf(d.origin) && d.Home == p.home:
			p.noteOnce("Queues or topics that the file lacks keep the access that %s gave. If that was this file, "+
				"declare them without that access, and run %s.", d.origin, revokeCommand(true))
		}
	}
}

// lacksConsent returns the entry of a removed subscriber that stays only because the caller has not revoked it.
func (p *planner) lacksConsent(subscriptionID string) (_ Kept, ok bool) {
	i := slices.IndexFunc(p.result.Kept, func(k Kept) bool { return k.ID == keptID(subscriptionID, keySubscriber, k.Unowned) })
	if i < 0 {
		return Kept{}, false
	}
	return p.result.Kept[i], true
}

func keptID(record, key string, isUnowned bool) string {
	if isUnowned {
		return record + "/" + key + "/unowned"
	}
	return record + "/" + key
}
