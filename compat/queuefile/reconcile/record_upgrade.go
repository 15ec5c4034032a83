package reconcile

import (
	"encoding/json"
	"slices"
	"strings"
)

// olderRecord has the fields in which the records of formats 3 and 4 differ from a [record].
type olderRecord struct {
	// Access is absent in both formats.
	Access json.RawMessage `json:"access"`
	// File and Watched describe the last file that declared a subscriber.
	File    string `json:"file"`
	Watched bool   `json:"watched"`
	// Grants is absent in format 3.
	Grants map[string]olderGrant `json:"grants"`
}

// olderGrant is the last declaration of a policy or a push subscription.
type olderGrant struct {
	origin
	Digests []string `json:"digests"`
	Policy  string   `json:"policy"`
	Unknown bool     `json:"unknown"`
}

// upgrade converts a record of format 3 or 4.
func (r *record) upgrade(old olderRecord) {
	if old.Grants == nil {
		old.Grants = r.grantsOfFormat3()
		r.StoresSecret = r.Settings[keySubscription] != ""
		r.Settings = r.Settings.withoutSecrets()
	}

	if r.Kind == ofSubscriber {
		last := origin{Owner: r.Owner, Home: r.Home, File: old.File, Unnamed: r.Unnamed, Watched: old.Watched}
		r.Access = access{{Key: keySubscriber, origin: last}}
		for _, owner := range r.Sharers {
			r.Access = append(r.Access, declaration{Key: keySubscriber, origin: origin{Owner: owner, Home: r.Home}})
		}
	}

	for _, key := range grantKeys {
		g := old.Grants[key]
		g.Home = r.Home
		g.Unnamed = g.Owner == g.File || (r.Unnamed && g.Owner == r.Owner)
		for _, piece := range g.Digests {
			piece, _, _ = strings.Cut(piece, "/") // neither format knew a consumer's query
			r.Access = append(r.Access, declaration{Key: key, Piece: piece, origin: g.origin})
		}
		if g.Unknown {
			r.Access = append(r.Access, declaration{Key: key, Unknown: true, origin: g.origin})
		}
		if g.Policy != "" {
			r.LastPolicy = lastPolicy{Owner: g.Owner, Digest: g.Policy}
			for _, piece := range piecesOf(r.Queue, keyDeny, r.Settings[keyPolicy]) {
				r.Access = append(r.Access, declaration{Key: keyDeny, Piece: piece, origin: g.origin})
			}
		}
	}
}

// grantsOfFormat3 derives the grants from the settings that a record's owner declares or has removed.
func (r *record) grantsOfFormat3() map[string]olderGrant {
	grants := map[string]olderGrant{}
	for _, key := range grantKeys {
		value, isDeclared := r.Settings[key]
		g := olderGrant{
			origin:  origin{Owner: r.Owner},
			Digests: piecesOf(r.Queue, key, value),
			Unknown: !isDeclared && slices.Contains(r.Left, key),
		}
		if isDeclared && key == keyPolicy {
			g.Policy = digest(r.Queue, value)
		}
		grants[key] = g
	}
	return grants
}
