package reconcile

import (
	"queues/compat/effects"
	"queues/engine"
	"queues/engine/consumer/subscription"
	"queues/engine/topic"
)

// Updates returns what the plan does to the file's resources, so that its effects can be stated.
func (p *Prepared) Updates() (f effects.File) {
	for _, s := range p.planner.steps {
		u := effects.Update[*engine.Queue]{Subject: s.label(), After: s.after}
		if s.exists {
			u.Before = s.before
		}
		f.Queues = append(f.Queues, u)

		if s.pushBefore != nil && s.pushAfter != nil {
			f.Pushes = append(f.Pushes, effects.Update[*subscription.Subscription]{Subject: s.label(), Before: s.pushBefore, After: s.pushAfter})
		}
	}

	for _, t := range p.planner.topicSteps {
		if t.exists {
			f.Topics = append(f.Topics, effects.Update[map[string]string]{Subject: t.label(), Before: t.before.Attributes, After: t.after.Attributes})
		}
		for _, s := range t.subscribers {
			if s.configures {
				after := &topic.Subscription{Attributes: s.wanted.Attributes}
				f.Subscribers = append(f.Subscribers, effects.Update[*topic.Subscription]{Subject: s.label(), Before: s.existing, After: after})
			}
		}
	}

	for _, d := range p.planner.pruned {
		if d.kind == ofQueue {
			f.Pruned = append(f.Pruned, d.name)
		}
	}
	for _, c := range p.Changes {
		if c.Alarm != "" {
			f.Alarms = append(f.Alarms, c.Alarm)
		}
	}
	return f
}
