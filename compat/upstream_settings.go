package compat

import (
	"slices"

	"queues/engine"
	"queues/protocol"
)

// UnsetAttributes names the settings that a queue takes from a new upstream: those that have their default value, and that no
// configuration file declares.
func UnsetAttributes(q *engine.Queue, declared []string) (names []string) {
	defaults := DefaultQueue(q.Name)
	for _, s := range Settings {
		if s.JSONName == "" || slices.Contains(declared, s.Name) {
			continue
		}

		value, applies := s.formatScalar(q, engine.Counts{})
		defaultValue, _ := s.formatScalar(defaults, engine.Counts{})
		if applies && value == defaultValue {
			names = append(names, s.Name)
		}
	}
	return names
}

// stoppingAwait returns a parser whose result also keeps a queue from taking the setting from its upstream, even if the
// value does not change.
func (s Setting) stoppingAwait(parse parser) parser {
	return func(r *attributeReader, text string) (setter, *protocol.Error) {
		set, err := parse(r, text)
		if err != nil {
			return nil, err
		}
		return func(to *engine.Settings) {
			set(to)
			to.StopAwaiting(s.Name)
		}, nil
	}
}
