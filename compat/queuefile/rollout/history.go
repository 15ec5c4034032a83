package rollout

import (
	"encoding/json"
	"slices"

	"queues/engine"
)

// maxHistory is how many versions are remembered, besides those of running nodes.
const maxHistory = 100

// history has the versions that nodes have applied, of all files, in the order of their first applies.
type history struct {
	Versions []appliedVersion `json:"versions"`
	// Applies counts how often a version has replaced another.
	Applies int `json:"applies"`
}

type appliedVersion struct {
	version
	// LastApply is the value of history.Applies after the version last took effect.
	LastApply int `json:"lastApply"`
}

const historyKey = "applied"

var histories = engine.Records[history]{
	Kind: engine.FileHistoryRecord,
	Decode: func(r engine.Record) (h history) {
		_ = json.Unmarshal(r.Value, &h) // every version is new to a missing or corrupt history
		return h
	},
}

// index returns the position of v, or -1 if v is new.
func (h history) index(v version) int {
	return slices.IndexFunc(h.Versions, func(applied appliedVersion) bool { return applied.Digest == v.Digest })
}

// isInEffect reports whether v is the version of its file that was applied last.
func (h history) isInEffect(v version) bool {
	i := h.index(v)
	return i >= 0 && !slices.ContainsFunc(h.Versions, func(other appliedVersion) bool {
		return v.conflictsWith(other.version) && other.LastApply > h.Versions[i].LastApply
	})
}

// superseding returns the sorted names of the nodes whose version supersedes v.
func (h history) superseding(v version, nodes []member) (names []string) {
	own := h.index(v)
	for _, m := range nodes {
		if own >= 0 && v.conflictsWith(m.Version) && h.index(m.Version) > own {
			names = append(names, m.Node)
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// with returns the history after an apply of v.
func (h history) with(v version, nodes []member) history {
	after := history{Applies: h.Applies + 1}
	for _, applied := range h.Versions {
		if applied.Digest == v.Digest {
			applied.LastApply = after.Applies
		}

		isRecent := after.Applies-applied.LastApply < maxHistory
		isInUse := slices.ContainsFunc(nodes, func(m member) bool { return m.Version.Digest == applied.Digest })
		if isRecent || isInUse {
			after.Versions = append(after.Versions, applied)
		}
	}

	if h.index(v) < 0 {
		after.Versions = append(after.Versions, appliedVersion{version: v, LastApply: after.Applies})
	}
	return after
}
