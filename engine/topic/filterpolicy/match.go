package filterpolicy

import (
	"strings"

	"queues/engine/base/jsontree"
)

// Match reports whether the policy lets the message through.
func (p *Policy) Match(m *Message) bool {
	if p == nil {
		return true
	}
	d := m.document(p.scope)
	return d.fault == "" && p.fewestFailures(matching(p.keys, d.root)) == 0
}

// fewestFailures returns the keys that fail where the message comes closest to the policy.
func (p *Policy) fewestFailures(matches keySets) keySet {
	fewest := allKeys
	for needed := range p.sufficient.all() {
		for matched := range matches.all() {
			if failed := needed &^ matched; failed.len() < fewest.len() {
				fewest = failed
			}
		}
	}
	return fewest
}

// matching returns the sets of keys that match together, with one element of each array.
func matching(keys []key, root any) keySets {
	var all, mayBeAbsent keySet
	for i := range keys {
		all |= setOf(i)
		if keys[i].mayBeAbsent {
			mayBeAbsent |= setOf(i)
		}
	}
	var matches keySets
	for changed := range changes(keys, root, all, 0).all() {
		matches |= only(mayBeAbsent ^ changed)
	}
	return matches
}

// changes returns the sets of keys whose result a value changes from that of an absent key.
// A key that must be there changes if it matches, and one that may be absent if it does not.
// So the changes of an object's members add up. The first offset bytes of the path of each
// key in here lead to the value.
func changes(keys []key, value any, here keySet, offset int) keySets {
	switch value := value.(type) {
	case jsontree.Object:
		together := only(0)
		for _, m := range value {
			if below := leadingTo(keys, m.Name, here, offset); below != 0 {
				together = together.and(changes(keys, m.Value, below, offset+len(m.Name)+1))
			}
		}
		return together
	case []any:
		if len(value) == 0 {
			return only(0)
		}
		var either keySets
		for _, element := range value {
			either |= changes(keys, element, here, offset)
		}
		return either
	}
	var changed keySet
	for i := range keys {
		k := &keys[i]
		endsHere := here.has(i) && len(k.path) == offset
		if endsHere && k.allow(value) != k.mayBeAbsent {
			changed |= setOf(i)
		}
	}
	return only(changed)
}

// leadingTo returns the keys in here whose path goes on with the name at the offset.
func leadingTo(keys []key, name string, here keySet, offset int) keySet {
	var below keySet
	end := offset + len(name)
	for i := range keys {
		path := keys[i].path
		dotFollows := end < len(path) && path[end] == '.'
		if dotFollows && here.has(i) && strings.HasPrefix(path[offset:], name) {
			below |= setOf(i)
		}
	}
	return below
}
