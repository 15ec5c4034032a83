package reconcile

import (
	"errors"
	"fmt"
	"maps"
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
	// Waiting is true if an apply ends it once the topic's declared subscribers can get messages.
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

// removedAccess returns the declarations that the file answers for, of a setting that it lacks or cannot write.
func (p *planner) removedAccess(r *resource, key string) access {
	record := p.records[r.id]
	answered := record.Access.where(func(d declaration) bool { return d.Key == key && p.answersFor(record, d.origin) })
	if value := r.contestedValue(key); value != "" {
		return answered.without(record.inEffect(key, value))
	}
	return answered
}

// hasRemoved reports whether a setting has access that the file has removed, and that no new value replaces.
func (p *planner) hasRemoved(r *resource, key string, isDeclared bool) bool {
	isReplaced := isDeclared && r.contestedValue(key) == ""
	return !isReplaced && len(p.removedAccess(r, key)) > 0
}

// revoke decides about the access of a setting that the file lacks, and returns the pieces that may end. value is the
// setting on the server. A piece that another file declares stays, and only this file's declaration is withdrawn.
// Any other piece ends with the caller's consent, or is reported as kept.
func (p *planner) revoke(r *resource, key, value string) (ending []string) {
	record := p.records[r.id]
	removed := p.removedAccess(r, key)
	if gone := removed.without(record.inEffect(key, value)); len(gone) > 0 && r.mayConfigure() {
		p.withdraw(r, gone)
	}

	// A statement that cannot be written may be the new version of a removed statement.
	awaitsWrite := key == keyPolicy && slices.ContainsFunc(piecesOf(r.name, key, r.contestedValue(key)), func(piece string) bool {
		return !slices.Contains(piecesOf(r.name, key, value), piece)
	})

	for _, piece := range piecesOf(r.name, key, value) {
		if len(removed.of(key, piece)) == 0 {
			continue
		}

		all := record.Access.of(key, piece)
		others := all.where(func(d declaration) bool { return !p.mayBeOwn(d.origin) || p.isOfOtherRun(record, d.origin) })
		if len(others) > 0 {
			p.leaveToOthers(r, key, removed.of(key, piece), others)
		} else if !awaitsWrite && p.mayEnd(r, key, all) {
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
	p.disown(r, key, removed)
}

// disown withdraws those of the removed declarations that are this file's, and changes no access.
func (p *planner) disown(r *resource, key string, removed access) {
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
	switch {
	case !p.isWatcher():
		return p.hasConsent(r, key, doubtful)
	case len(doubtful) == len(all): // the server has not read it
		p.noteOnce("%s: the server's file does not declare %s. It is kept until %s.", r.label(), phraseOf(key), revokeCommand(all[0].Unnamed))
	case len(doubtful) > 0:
		p.keepUnowned(r, Kept{Subject: subjectOf(r, key)}, key, doubtful[0].origin)
	}
	return len(doubtful) == 0
}

// hasConsent is [planner.mayEnd] for a command. doubtful has the declarations that may be another file's.
func (p *planner) hasConsent(r *resource, key string, doubtful access) bool {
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
		p.keepUnowned(r, k, key, doubtful[0].origin)
	} else {
		p.keep(r, k, "the file no longer declares %s. It is kept until %s.", phraseOf(key), revokeCommand(false))
	}
	return false
}

func (p *planner) keepUnowned(r *resource, k Kept, key string, o origin) {
	p.keep(r, k, `%s is kept, because %s declared it. If that is another file, give that file an "owner" `+
		`(after "queues config convert" for a template) and apply it. Otherwise run %s.`, phraseOf(key), o, revokeCommand(true))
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
		hasThisName := !p.isWatcher() && !d.Watched && d.Unnamed && d.Owner == p.request.Name
		switch {
		case p.answersFor(r, d.origin):
			continue
		case revokes && p.hasOwner(d.origin) && p.declaresResourceOf(r):
			p.noteOnce("The topic %s keeps the subscribers that this owner declared with the default account %s and region %s. "+
				"To end them, apply the file with those defaults.", r.Queue.Name, d.Home.Account, d.Home.Region)
		case (revokes || p.unnamed) && hasThisName && d.Home == p.home:
			p.noteOnce("Queues or topics that the file lacks keep the access that %s gave. If that was this file, "+
				"declare them without that access, and run %s.", d.origin, revokeCommand(true))
		}
	}
}

// noteOtherWatchedFiles warns a server of the access that was read under another owner. The server cannot tell whether its
// file was renamed, or another node has that file.
func (p *planner) noteOtherWatchedFiles() {
	adopted := map[string]access{}
	for _, r := range p.declared {
		adopted[r.id] = r.withdraws
	}

	owners := map[string]bool{}
	for id, r := range p.records {
		for _, d := range r.Access.without(adopted[id]) {
			if d.Watched && !p.hasOwner(d.origin) {
				owners[d.Owner] = true
			}
		}
	}

	for _, owner := range slices.Sorted(maps.Keys(owners)) {
		p.noteOnce(`This file does not end the access that a server has read under the owner %s. If you have renamed that owner or its file, `+
			`run %s with a file that has "owner: %[1]s", the old account and region, and no resources.`, owner, revokeCommand(false))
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
