package compat

import (
	"strings"

	"queues/engine"
	"queues/protocol"
)

// DefaultQueue returns the queue that a name would make without attributes. It has no id.
func DefaultQueue(name engine.QueueName) *engine.Queue {
	q := &engine.Queue{Name: name, Settings: DefaultSettings()}
	if strings.HasSuffix(name.Name, ".fifo") {
		q.Kind = engine.FIFO
	}
	return q
}

// AttributesOf returns the attributes that a queue shows and that can be set.
func AttributesOf(q *engine.Queue) map[string]string {
	all := map[string]string{}
	for name, a := range attributes {
		if value, ok := a.Get(q, engine.Counts{}); ok && a.Parse != nil {
			all[name] = value
		}
	}
	return all
}

// DefaultAttributes returns the values that put a queue's attributes back to their defaults.
// An attribute that it lacks is reset by the empty value.
func DefaultAttributes(name engine.QueueName) map[string]string {
	all := AttributesOf(DefaultQueue(name))
	for _, s := range Settings {
		if s.UnshownDefault != "" {
			all[s.Name] = s.UnshownDefault
		}
	}
	return all
}

// WithAttributes returns a copy of the queue with the attributes set. It stores nothing,
// and rejects RedrivePolicy, whose check needs the store.
func WithAttributes(q *engine.Queue, given map[string]string, guarded bool) (*engine.Queue, *protocol.Error) {
	if _, ok := given[attrRedrivePolicy]; ok {
		return nil, badAttribute(attrRedrivePolicy)
	}
	reader := attributeReader{queue: q.Name, kind: q.Kind, guarded: guarded, extendsDelay: extendsDelay(q.Tags)}
	e, err := reader.read(given)
	if err != nil {
		return nil, err
	}
	changed := *q
	changed.Settings = q.Clone()
	err = e.apply(&changed.Settings)
	return &changed, err
}
