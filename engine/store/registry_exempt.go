package store

import (
	"maps"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// updateExemptions derives the exemptions from the queues that have their own. The caller must hold r.mu.
func (r *Registry) updateExemptions() {
	r.exemptions = nil
	if len(r.exempt) == 0 {
		return
	}

	byName := func(name engine.QueueName) *engine.Queue {
		sorted := r.namespaces[name.Namespace]
		if i, found := indexOf(sorted, name.Name); found {
			return sorted[i].Queue
		}
		return nil
	}

	r.exemptions = map[string]map[*Entry]int64{}
	for id, bytes := range engine.Exemptions(maps.Values(r.exempt), byName) {
		e := r.ids[id]
		if r.exemptions[e.Name.Account] == nil {
			r.exemptions[e.Name.Account] = map[*Entry]int64{}
		}
		r.exemptions[e.Name.Account][e] = bytes
	}
}

// exemptionOf returns by how many bytes a queue may exceed its limit.
func (r *Registry) exemptionOf(e *Entry) int64 {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.exemptions[e.Name.Account][r.numbers[e.Number]]
}

// ExemptBytes returns how many of an account's bytes do not count toward its limit. sizeOf returns the size of a partition.
func (r *Registry) ExemptBytes(account string, sizeOf func(rules.Number) int64) (sum int64) {
	r.mu.RLock()
	defer r.mu.RUnlock()

	for e, exemption := range r.exemptions[account] {
		var size int64
		for index := range e.Partitions() {
			size += sizeOf(e.Number.Partition(index))
		}
		sum += min(size, exemption)
	}
	return sum
}
