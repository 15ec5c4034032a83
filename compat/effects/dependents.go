package effects

import (
	"cmp"
	"slices"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/monitor"
	"queues/engine/monitor/alarm"
	"queues/engine/topic"
	"queues/engine/triage"
)

// Dependents returns what deleting a queue or a topic of the caller's namespace does to the resources
// that depend on it. The kind is [alarm.KindQueue] or [alarm.KindTopic].
//
// One warning stands for everything that the caller may not see. It returns nothing if the resource does not exist. The
// resource's own messages are not among the effects.
func (s Scope) Dependents(kind alarm.Kind, name string) ([]Effect, error) {
	v, err := s.View(0)
	if err != nil {
		return nil, err
	}

	return v.withHidden(name, func(v *View) ([]Effect, error) {
		if kind == alarm.KindQueue {
			return v.queueDependents(v.named(name))
		}
		return v.topicDependents(topic.Name(v.named(name)))
	})
}

// withHidden returns the dependents that list finds in the caller's view, and one warning if it finds more in the
// server's view. That warning names and counts nothing.
func (v *View) withHidden(name string, list func(*View) ([]Effect, error)) ([]Effect, error) {
	visible, err := list(v)
	if err != nil {
		return nil, err
	}
	if !v.Engine.HasAuthorizer() {
		return condense(visible), nil
	}

	all, err := list(v.as(ServerCaller(v.Home)))
	if err != nil {
		return nil, err
	}

	isVisible := map[string]bool{}
	for _, effect := range visible {
		isVisible[effect.Code] = true
	}
	if !slices.ContainsFunc(all, func(e Effect) bool { return e.Warning && !isVisible[e.Code] }) {
		return condense(visible), nil
	}
	return append(condense(visible), Warning("hidden",
		"Something that you may not see depends on %s, and will stop working or lose messages. An operator can see what it is.", name)), nil
}

func (v *View) queueDependents(name engine.QueueName) ([]Effect, error) {
	q := v.All.Find(name)
	if !v.Sees(q) {
		return nil, nil
	}

	var sources []Effect
	for _, source := range v.SeenAmong(q.Sources) {
		sources = append(sources, Warning("source:"+source,
			"The queue %s sends its dead letters to %s. Its failing messages will be redelivered until they expire.", source, name.Name))
	}

	users, err := v.usersOf(name)
	if err != nil {
		return nil, err
	}

	topics, err := v.TopicsSendingTo(name)
	if err != nil {
		return nil, err
	}

	declared, err := v.declaringFile(q.Queue.ID, "queue")
	if err != nil {
		return nil, err
	}
	return slices.Concat(sources, v.archivedQueues(q), consumersOf(q), topics, users.of(q), declared), nil
}

// queueUsers has the alarms and tasks that may depend on some queues. They are read once for all of these queues,
// because a file can delete thousands.
type queueUsers struct {
	// idleAlarms are the alarms that cover none of the other queues.
	idleAlarms []alarm.Alarm
	tasks      []triage.Task
}

// usersOf returns the users of some queues of the caller's namespace.
func (v *View) usersOf(names ...engine.QueueName) (*queueUsers, error) {
	tasks, err := v.Triage.Tasks(v.ctx, v.Who, v.Home, v.MoveSources(names...))
	if err != nil {
		return nil, err
	}

	alarms, err := v.alarmsCoveringOnly(names)
	if err != nil {
		return nil, err
	}
	return &queueUsers{idleAlarms: alarms, tasks: tasks}, nil
}

// maxMoveSources bounds the queues whose SQS move tasks a list reads, one read each.
const maxMoveSources = 100

// MoveSources returns the queues whose SQS move tasks may concern the given queues: these queues, their dead-letter
// queues, and the largest dead-letter queues.
func (v *View) MoveSources(queues ...engine.QueueName) (names []string) {
	for _, name := range queues {
		if q := v.All.Find(name); v.Sees(q) {
			names = append(names, name.Name)
			if q.Queue.Redrive != nil {
				names = append(names, q.Queue.Redrive.Target.Name)
			}
		}
	}

	var dead []*monitor.Queue
	for _, q := range v.All.In(v.Home) {
		if len(q.Sources) > 0 && q.Totals.Sent+q.Totals.DeadArrived+q.Messages() > 0 {
			dead = append(dead, q)
		}
	}
	slices.SortStableFunc(dead, func(a, b *monitor.Queue) int { return cmp.Compare(b.Messages(), a.Messages()) })
	for _, q := range dead[:min(len(dead), maxMoveSources)] {
		names = append(names, q.Queue.Name.Name)
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// consumersOf describes what happens to the consumers and the upstream of a deleted queue.
func consumersOf(q *monitor.Queue) (effects []Effect) {
	for _, c := range q.Consumers {
		switch c.Kind {
		case consumer.KindSubscription:
			effects = append(effects, Warning("push", "The queue's push subscription is deleted, so its endpoint gets no more messages."))
		case consumer.KindFunction:
			effects = append(effects, Warning("function:"+c.Name, "The function %s gets no more messages.", c.Name))
		default:
			effects = append(effects, Warning("command:"+c.Name, "The command %s gets no more messages.", c.Name))
		}
	}

	if stage := q.Stage(); stage != "" {
		effects = append(effects, Warning("upstream",
			"The queue has an upstream, in stage %s. The messages in the upstream are kept, but this server will no longer receive them.", stage))
	}
	return effects
}

// TopicsSendingTo describes what deleting a queue does to the subscriptions that have it as their queue or
// dead-letter queue. It omits the topics that the caller may not see.
func (s Scope) TopicsSendingTo(name engine.QueueName) (effects []Effect, _ error) {
	senders, err := s.Topics.Senders(s.ctx)
	if err != nil {
		return nil, err
	}

	for _, sender := range senders[name] {
		if !s.SeesTopic(sender.Topic) {
			continue
		}

		from := s.TopicLabel(sender.Topic.Name)
		fallback := sender.Subscription.DeadLetterQueue
		switch {
		case sender.Subscription.Queue != name:
			effects = append(effects, Warning("topic-dead-letters:"+from,
				"A subscription of the topic %s uses %s as its dead-letter queue. Messages that it cannot deliver will be dropped.", from, name.Name))
		case fallback != name && s.exists(fallback):
			effects = append(effects, Warning("topic:"+from,
				"The topic %s delivers to %s. These messages will go to the subscription's dead-letter queue %s.", from, name.Name, fallback.Name))
		default:
			effects = append(effects, Warning("topic:"+from, "The topic %s delivers to %s. These messages will be dropped.", from, name.Name))
		}
	}

	removedFrom, err := s.Topics.DeadLetterQueuesOfRemoved(s.ctx)
	if err != nil {
		return nil, err
	}
	for _, from := range removedFrom[name] {
		if !s.SeesTopic(&topic.Topic{Name: from}) {
			continue
		}
		effects = append(effects, Warning("topic-dead-letters:"+s.TopicLabel(from),
			"A removed subscription of the topic %s still has messages to deliver. Those that fail will be dropped instead of going to %s.",
			s.TopicLabel(from), name.Name))
	}
	return effects, nil
}

// exists reports whether a queue is known to exist.
func (s Scope) exists(name engine.QueueName) bool {
	_, err := s.Engine.LookupName(s.ctx, name)
	return err == nil
}

// alarmsCoveringOnly returns the alarms that cover no queue except these. An alarm on all queues does not depend on
// any of them.
func (v *View) alarmsCoveringOnly(names []engine.QueueName) ([]alarm.Alarm, error) {
	alarms, err := v.Alarms.Alarms(v.ctx)
	if err != nil {
		return nil, err
	}

	isNamed := map[engine.QueueName]bool{}
	for _, name := range names {
		isNamed[name] = true
	}

	var only []alarm.Alarm
	for _, a := range alarms {
		coversAll := cmp.Or(a.Rule.Queues, "*") == "*"
		isOther := func(q *monitor.Queue) bool { return !isNamed[q.Queue.Name] && a.Rule.Covers(q.Queue.Name.Name) }
		if !coversAll && v.SeesAlarm(a) && !slices.ContainsFunc(v.Queues(), isOther) {
			only = append(only, a)
		}
	}
	return only, nil
}

// of describes the alarms that have no queue left without q, and the running tasks that move messages from or to q.
func (u *queueUsers) of(q *monitor.Queue) (effects []Effect) {
	name := q.Queue.Name
	for _, a := range u.idleAlarms {
		if a.Rule.Covers(name.Name) {
			effects = append(effects, Warning("alarm:"+a.Name.Name, "The alarm %s watches no queue that remains, so it can no longer fire.", a.Name.Name))
		}
	}

	for _, t := range u.tasks {
		if t.State != triage.Running || !TaskUses(&t, name, q) {
			continue
		}

		kind := "redrive"
		if t.Kind == triage.Delete {
			kind = "delete"
		}
		effects = append(effects, Warning("task:"+t.ID, "A %s of messages in %s is running, and cannot finish.", kind, t.Queue.Name))
	}
	return effects
}

// TaskUses reports whether a task takes messages from the named queue, or moves messages to it. Q is that queue, or nil
// if it is deleted or hidden.
func TaskUses(t *triage.Task, name engine.QueueName, q *monitor.Queue) bool {
	isTarget := slices.ContainsFunc(t.Targets, func(target triage.PinnedQueue) bool { return target.Name == name })
	hasItsDeadLetters := q != nil && q.Queue.Redrive != nil && t.Queue == q.Queue.Redrive.Target
	movesBack := t.Kind == triage.Move && t.To.Name == "" && hasItsDeadLetters
	return t.Queue == name || t.To == name || isTarget || movesBack
}

func (v *View) topicDependents(name topic.Name) ([]Effect, error) {
	t := v.All.FindTopic(name)
	if t == nil {
		return nil, nil
	}

	var effects []Effect
	if v.SeesTopic(t.Topic) {
		for _, sub := range t.Subscriptions {
			if sub.State == topic.Confirmed {
				effects = append(effects, Warning("subscription:"+sub.ID, "The subscription of %s is deleted.", sub.Subscriber()))
			}
		}
		slices.SortFunc(effects, func(a, b Effect) int {
			return cmp.Or(cmp.Compare(a.Text, b.Text), cmp.Compare(a.Code, b.Code))
		})

		declared, err := v.declaringFile(t.ID, "topic")
		if err != nil {
			return nil, err
		}
		effects = append(effects, declared...)
	}

	channels, err := v.Alarms.Channels(v.ctx)
	if err != nil {
		return nil, err
	}
	for _, c := range channels {
		if c.Name.Namespace == name.Namespace && c.Topic == name.Name && v.AlarmEditor().AuthorizeChannel(v.ctx, c) == nil {
			effects = append(effects, Warning("channel:"+c.Name.Name,
				"The channel %s publishes to %s. The notifications of its alarms will no longer arrive.", c.Name.Name, name.Name))
		}
	}
	return effects, nil
}

// declaringFile describes the configuration file that declares a queue or a topic, if there is one.
func (s Scope) declaringFile(id engine.QueueID, what string) ([]Effect, error) {
	if s.OwnerOf == nil {
		return nil, nil
	}

	owner, err := s.OwnerOf(s.ctx, id)
	if err != nil || owner == "" {
		return nil, err
	}
	return []Effect{DeclaredBy(owner, what)}, nil
}

// DeclaredBy says that a configuration file creates a deleted resource again.
func DeclaredBy(owner, what string) Effect {
	return Note("file", "The configuration file %s declares this %s, and creates it again when the file is next applied.", owner, what)
}
