package effects

import (
	"slices"

	"queues/engine"
	"queues/engine/consumer/subscription"
	"queues/engine/monitor/alarm"
	"queues/engine/topic"
)

// Update is a resource before and after a configuration file is applied. Subject names it as the file's plan does.
type Update[T any] struct {
	Subject string
	Before  T
	After   T
}

// File is what a configuration file does to the resources that it declares.
type File struct {
	// Queues also has the new queues, whose Before is nil.
	Queues []Update[*engine.Queue]
	Pushes []Update[*subscription.Subscription]
	// Topics has the attributes of topics.
	Topics      []Update[map[string]string]
	Subscribers []Update[*topic.Subscription]
	Pruned      []engine.QueueName
	// Alarms names the alarms that the file changes or deletes.
	Alarms []string
}

// File returns the warnings that a file's changes would get as separate actions. Each code ends with its resource.
func (v *View) File(f File) (warnings []Effect, _ error) {
	add := func(subject string, effects []Effect) {
		for _, effect := range effects {
			if effect.Warning {
				effect.Code += ":" + subject
				effect.Text = subject + ": " + effect.Text
				warnings = append(warnings, effect.of(""))
			}
		}
	}

	var queues []*engine.Queue
	for _, u := range f.Queues {
		queues = append(queues, u.After)
		add(u.Subject, slices.DeleteFunc(v.Archive(u.Before, u.After), func(e Effect) bool { return e.Loss })) // the plan has refused or reported a loss
		if u.Before != nil {
			add(u.Subject, settingEffects(u.Before, u.After))
			add(u.Subject, attributeEffects(v.Engine, u.Before, u.After))
		}
	}
	for _, u := range f.Pushes {
		add(u.Subject, PushUpdate(u.Before, u.After))
	}
	for _, u := range f.Topics {
		add(u.Subject, TopicUpdate(u.Before, u.After))
	}
	for _, u := range f.Subscribers {
		add(u.Subject, subscriptionWarnings(u.Before, u.After.Attributes))
	}
	warnings = append(warnings, v.Expiry(queues...)...)

	pruned := prunedQueues{File: f, users: map[viewer]*queueUsers{}}
	for _, name := range f.Pruned {
		caller := v.Caller
		caller.Home = name.Namespace
		dependents, err := v.as(caller).withHidden(name.Name, func(v *View) ([]Effect, error) { return pruned.dependents(v, name) })
		if err != nil {
			return nil, err
		}
		add(name.Name, dependents)
	}
	return warnings, nil
}

// prunedQueues finds what depends on the queues that a file deletes.
type prunedQueues struct {
	File
	users map[viewer]*queueUsers
}

// viewer tells apart the views in which a file's dependents are listed: the caller's and the server's, in each namespace.
type viewer struct {
	identity any
	home     engine.Namespace
}

// dependents omits source queues and topics, because a file that would leave them behind has been rejected.
func (p prunedQueues) dependents(v *View, name engine.QueueName) ([]Effect, error) {
	q := v.All.Find(name)
	if !v.Sees(q) {
		return nil, nil
	}

	key := viewer{identity: v.Who.Identity, home: v.Home}
	if p.users[key] == nil {
		users, err := v.usersOf(slices.DeleteFunc(slices.Clone(p.Pruned), func(n engine.QueueName) bool { return n.Namespace != v.Home })...)
		if err != nil {
			return nil, err
		}

		users.idleAlarms = slices.DeleteFunc(users.idleAlarms, func(a alarm.Alarm) bool { return slices.Contains(p.Alarms, a.Name.Name) })
		p.users[key] = users
	}
	return append(consumersOf(q), p.users[key].of(q)...), nil
}
