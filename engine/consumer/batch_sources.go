package consumer

import "queues/engine"

// sourcesOf returns [Batch].Sources for claimed messages. It ignores a failed lookup, because the messages are
// already in flight and must be delivered anyway.
func (a *attempt) sourcesOf(messages []engine.Delivery) (sources map[engine.QueueName]*engine.Queue) {
	for i := range messages {
		name := messages[i].Source
		if _, isKnown := sources[name]; isKnown || name.Name == "" {
			continue
		}

		if sources == nil {
			sources = map[engine.QueueName]*engine.Queue{}
		}
		sources[name], _ = a.registry.engine.LookupName(a.registry.delivering.ctx, name)
	}
	return sources
}
