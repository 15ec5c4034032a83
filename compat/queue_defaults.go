package compat

import (
	"strings"

	"queues/engine"
	"queues/protocol"
)

// DefaultQueue returns an unstored queue with the given name and default settings. It is a FIFO queue if
// the name ends in ".fifo". Its ID is zero.
func DefaultQueue(name engine.QueueName) *engine.Queue {
	q := &engine.Queue{Name: name, Settings: DefaultSettings()}
	if strings.HasSuffix(name.Name, ".fifo") {
		q.Kind = engine.FIFO
	}
	return q
}

// AttributesOf returns a queue's writable attributes as GetQueueAttributes reports them, except that the
// policy stays as written, so that it still matches a configuration file.
func AttributesOf(q *engine.Queue) map[string]string {
	all := map[string]string{}
	for name, a := range attributes {
		if a.Parse == nil || name == attrPolicy {
			continue
		}
		if value, ok := a.Get(q, engine.Counts{}); ok {
			all[name] = value
		}
	}

	if policy := PolicyOf(q); policy != "" {
		all[attrPolicy] = policy
	}
	return all
}

// DefaultAttributes returns the values that reset a queue's attributes to their defaults. To reset an
// attribute that is not in the result, set it to the empty string.
func DefaultAttributes(name engine.QueueName) map[string]string {
	all := AttributesOf(DefaultQueue(name))
	for _, s := range Settings {
		if s.HiddenDefault != "" {
			all[s.Name] = s.HiddenDefault
		}
	}
	return all
}

// WithAttributes returns a copy of the queue with the given attributes applied. It stores nothing, and
// rejects RedrivePolicy because validating that attribute requires the store. enforcePolicies is true if the
// server enforces policies.
func WithAttributes(q *engine.Queue, given map[string]string, enforcePolicies bool) (*engine.Queue, *protocol.Error) {
	if _, ok := given[attrRedrivePolicy]; ok {
		return nil, badAttribute(attrRedrivePolicy)
	}

	reader := attributeReader{
		queue:           q.Name,
		kind:            q.Kind,
		existing:        q,
		enforcePolicies: enforcePolicies,
		extendsDelay:    extendsDelay(q.Tags),
		allowsReset:     true,
	}
	e, err := reader.read(given)
	if err != nil {
		return nil, err
	}

	changed := *q
	changed.Settings = q.Clone()
	if err := e.apply(&changed.Settings); err != nil {
		return nil, err
	}

	return &changed, nil
}
