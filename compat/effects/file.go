package effects

import (
	"slices"

	"queues/engine"
	"queues/engine/monitor/alarm"
)

// About returns the warnings among the effects as a file states them: each code ends with the resource, and each text
// begins with it.
func About(resource string, effects ...Effect) (warnings []Effect) {
	for _, effect := range effects {
		if effect.Warning {
			effect.Code += ":" + resource
			effect.Text = resource + ": " + effect.Text
			warnings = append(warnings, effect.of(""))
		}
	}
	return warnings
}

// Pruned describes what stops working if a file deletes the queues, and changes or deletes the alarms. It omits source
// queues and topics, because a file that would leave them behind is rejected.
func (v *View) Pruned(queues []engine.QueueName, alarms []string) (warnings []Effect, _ error) {
	// Dependents are listed for the caller and for the server, in each namespace.
	type viewer struct {
		identity any
		home     engine.Namespace
	}
	users := map[viewer]*queueUsers{}

	dependents := func(v *View, name engine.QueueName) (_ []Effect, err error) {
		q := v.All.Find(name)
		if !v.Sees(q) {
			return nil, nil
		}

		key := viewer{identity: v.Who.Identity, home: v.Home}
		if users[key] == nil {
			isElsewhere := func(other engine.QueueName) bool { return other.Namespace != v.Home }
			if users[key], err = v.usersOf(slices.DeleteFunc(slices.Clone(queues), isElsewhere)...); err != nil {
				return nil, err
			}

			isChanged := func(a alarm.Alarm) bool { return slices.Contains(alarms, a.Name.Name) }
			users[key].idleAlarms = slices.DeleteFunc(users[key].idleAlarms, isChanged)
		}
		return append(consumersOf(q), users[key].of(q)...), nil
	}

	for _, name := range queues {
		caller := v.Caller
		caller.Home = name.Namespace
		effects, err := v.as(caller).withHidden(name.Name, func(v *View) ([]Effect, error) { return dependents(v, name) })
		if err != nil {
			return nil, err
		}
		warnings = append(warnings, About(name.Name, effects...)...)
	}
	return warnings, nil
}
