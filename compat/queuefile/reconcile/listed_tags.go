package reconcile

import (
	"maps"
	"slices"

	"queues/compat"
)

// listedTags returns a difference for each declared setting's tag that has its value, but that ListQueueTags shows.
// Setting it again hides it from tools that would remove it.
func (p *planner) listedTags(s *queueStep, have settings) (diffs []Difference) {
	if p.Engine.IsAttached(s.Name.Namespace) { // its queues get their tags from AWS
		return nil
	}

	for _, tag := range slices.Sorted(maps.Keys(s.Tags)) {
		if key := tagPrefix + tag; s.before.Tags[tag] == s.Tags[tag] && compat.IsListedSetting(s.before, tag) {
			diffs = append(diffs, Difference{Setting: key, Server: have[key] + " (shown by ListQueueTags)", File: have[key]})
		}
	}
	return diffs
}
