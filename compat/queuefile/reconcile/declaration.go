package reconcile

import (
	"cmp"
	"context"
	"slices"
	"strings"
)

// declaration says that one file declares one piece of access: a policy's statement, a consumer's endpoint or a
// subscriber.
type declaration struct {
	// Key is one of [grantKeys], keyDeny or keySubscriber.
	Key string `json:"key"`
	// Piece is a result of [piecesOf].
	Piece string `json:"piece,omitempty"`
	// Unknown is true if a release of format 3 saw the setting leave the file, and so forgot its value.
	Unknown bool `json:"unknown,omitempty"`
	origin
}

// covers reports whether d names a piece. An older declaration of a consumer covers every query: see [consumerPiece].
func (d declaration) covers(piece string) bool {
	withoutQuery, _, _ := strings.Cut(piece, "/")
	return d.Piece == piece || d.Piece == withoutQuery
}

// access lists the declarations of a queue, a topic or a subscriber.
type access []declaration

// where returns the declarations that satisfy a condition.
func (a access) where(is func(declaration) bool) access {
	return slices.DeleteFunc(slices.Clone(a), func(d declaration) bool { return !is(d) })
}

// of returns the declarations that cover any of the pieces of a setting.
func (a access) of(key string, pieces ...string) access {
	return a.where(func(d declaration) bool {
		return d.Key == key && len(pieces) > 0 && (d.Unknown || slices.ContainsFunc(pieces, d.covers))
	})
}

func (a access) without(others access) access {
	return a.where(func(d declaration) bool { return !slices.Contains(others, d) })
}

// inEffect returns the declarations of a setting that its value, in the form of [settings], still has.
func (r record) inEffect(key, value string) access {
	return r.Access.of(key, piecesOf(r.Queue, key, value)...)
}

// endedBy returns the declarations that a setting has on the server, and would lack with the file's value.
func (r record) endedBy(d Difference) access {
	ended := func(key string) access {
		stay := piecesOf(r.Queue, key, d.File)
		return r.Access.of(key, slices.DeleteFunc(piecesOf(r.Queue, key, d.Server), func(piece string) bool { return slices.Contains(stay, piece) })...)
	}
	if d.Setting == keyPolicy {
		return slices.Concat(ended(keyPolicy), ended(keyDeny))
	}
	return ended(d.Setting)
}

// declareAccess plans the declarations of the access that the file gives with a setting. They replace the file's
// earlier declarations of that setting, and leave those of other files.
func (p *planner) declareAccess(r *resource, key, value string) {
	stored := p.records[r.id].Access.where(func(d declaration) bool { return d.Key == key })
	var wanted access
	for _, piece := range piecesOf(r.name, key, value) {
		wanted = append(wanted, p.declarationOf(r, key, piece, stored))
	}

	replaced := stored.where(func(d declaration) bool { return d.Unknown || p.hasOwner(d.origin) || p.adopts(d.origin) })
	r.declares = append(r.declares, wanted.without(stored)...)
	r.withdraws = append(r.withdraws, replaced.without(wanted)...)

	for _, d := range stored.without(replaced).of(key, piecesOf(r.name, key, value)...) {
		if !p.unnamed && !p.isWatcher() && p.mayBeOwn(d.origin) {
			p.noteOnce(`Some of the file's access was also declared by %s. If that was this file, first give all other files an "owner" and apply them. `+
				"Then run %s once, which takes over or ends all access without an owner on this file's queues and topics.", d.origin, revokeCommand(true))
		}
	}
}

// pinConsumer narrows other files' declarations that cover every query to the consumer that the server has, before this
// file changes it, or withdraws them if that consumer has gone. Otherwise they would keep this file's endpoint from ending.
func (p *planner) pinConsumer(r *resource, current string) {
	piece := consumerPiece(r.name, current)
	for _, d := range p.records[r.id].Access {
		coversEveryQuery := d.Key == keySubscription && !d.Unknown && !strings.Contains(d.Piece, "/")
		if !coversEveryQuery || p.hasOwner(d.origin) || p.adopts(d.origin) {
			continue
		}

		r.withdraws = append(r.withdraws, d)
		if d.covers(piece) {
			d.Piece = piece
			r.declares = append(r.declares, d)
		}
	}
}

// declarationOf returns this file's declaration of a piece of access, given the stored declarations of its setting.
func (p *planner) declarationOf(r *resource, key, piece string, stored access) declaration {
	d := declaration{Key: key, Piece: piece, origin: p.origin}
	i := slices.IndexFunc(stored, func(last declaration) bool { return last.Owner == p.owner && last.covers(piece) })
	if i < 0 || d == stored[i] {
		return d
	}

	// A command leaves what a server has read, and adding a queue must not need a permission for all other resources.
	wasRead := stored[i].Watched && !d.Watched
	isInDispute := stored[i].Unnamed && len(r.contested) > 0
	if wasRead || isInDispute || !r.mayConfigure() {
		return stored[i]
	}
	return d
}

// otherDeclarer returns a file other than this file that declares a part of a setting's value.
func (p *planner) otherDeclarer(r *resource, key, value string) (_ origin, ok bool) {
	for _, d := range p.records[r.id].endedBy(Difference{Setting: key, Server: value}) {
		if !p.hasOwner(d.origin) && !p.adopts(d.origin) {
			return d.origin, true
		}
	}
	return origin{}, false
}

// recordAccess stores a resource's new declarations before the access is given, so that the access can be revoked even if
// the apply fails or the server is killed.
func (p *planner) recordAccess(ctx context.Context, r *resource) error {
	if len(r.declares) == 0 {
		return nil
	}

	declared := p.emptyRecord(r)
	declared.Access = r.declares
	return p.addAccess(ctx, cmp.Or(r.id, r.provisionalKey()), declared)
}

// addAccess adds the declarations of a record to the record that is stored under key, or else stores the whole record.
func (p *planner) addAccess(ctx context.Context, key string, declared record) error {
	_, err := declarations.Update(ctx, p.Engine, key, func(stored record) (*record, error) {
		if stored.Owner == "" {
			return &declared, nil
		}
		added := declared.Access.without(stored.Access)
		stored.Access = slices.Concat(stored.Access, added)

		// If the apply fails, the new statements must not pass for a manual change of the recorded policy.
		if slices.ContainsFunc(added, func(d declaration) bool { return d.Key == keyPolicy }) {
			stored.LastPolicy = lastPolicy{}
			if _, isRecorded := stored.Settings[keyPolicy]; isRecorded {
				stored.Settings[keyPolicy] = ""
			}
		}
		return &stored, nil
	})
	return err
}

// withdraw schedules the removal of declarations of one setting, whose access does not change.
func (p *planner) withdraw(r *resource, withdrawn access) {
	if len(withdrawn) == 0 {
		return
	}

	p.endings = append(p.endings, writeOf(r, func(ctx context.Context) error {
		return p.edit(ctx, r.id, func(stored *record) {
			stored.Access = stored.Access.without(withdrawn)
			if withdrawn[0].Key == keyPolicy && !p.request.postpones && stored.LastPolicy.Owner == p.owner {
				stored.LastPolicy = lastPolicy{}
			}
		})
	}))
}
