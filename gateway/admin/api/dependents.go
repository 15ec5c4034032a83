package api

import (
	"cmp"
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/monitor"
	"queues/engine/monitor/alarm"
	"queues/engine/monitor/diagnose"
	"queues/engine/topic"
	"queues/engine/triage"
	"queues/gateway/admin/apitypes"
)

// dependents returns what deleting a queue, a topic or a channel of the request's namespace does to the resources
// that depend on it. The kind is [alarm.KindQueue], [alarm.KindTopic] or [alarm.KindChannel].
//
// One warning stands for everything that the caller may not see. It returns nothing if the resource does not exist. The
// resource's own messages are not among the effects.
func (r *request) dependents(kind alarm.Kind, name string) ([]apitypes.Effect, error) {
	v, err := viewFor(r, 0)
	if err != nil {
		return nil, err
	}

	effects, err := v.dependentsOf(kind, name)
	if err != nil {
		return nil, err
	}

	hidden, err := v.hiddenDependents(name, effects, func(server *callerView) ([]apitypes.Effect, error) {
		return server.dependentsOf(kind, name)
	})
	if err != nil {
		return nil, err
	}
	return append(condense(effects), hidden...), nil
}

// dependentsOf returns the dependents that the caller may see.
func (v *callerView) dependentsOf(kind alarm.Kind, name string) ([]apitypes.Effect, error) {
	switch kind {
	case alarm.KindQueue:
		return v.dependentsOfQueue(v.named(name))
	case alarm.KindTopic:
		return v.topicDependents(topic.Name(v.named(name)))
	default:
		return v.channelDependents(alarm.Name(v.named(name)))
	}
}

func (v *callerView) dependentsOfQueue(name engine.QueueName) ([]apitypes.Effect, error) {
	users, err := v.usersOfQueues(name)
	if err != nil {
		return nil, err
	}
	return users.queueDependents(name)
}

// queueUsers has the resources that may depend on some queues of the request's namespace. They are read once for all
// of these queues, because a file can delete thousands.
type queueUsers struct {
	*callerView
	names []engine.QueueName
	// idleAlarms are the alarms that cover none of the other queues.
	idleAlarms []alarm.Alarm
	tasks      []triage.Task
	// removedFrom maps the dead-letter queues of removed subscriptions to their topics.
	removedFrom map[engine.QueueName]topic.Name
	// ofServer is the same as the server sees it. It is read on first use.
	ofServer *queueUsers
}

func (v *callerView) usersOfQueues(names ...engine.QueueName) (*queueUsers, error) {
	sources, _, err := moveSources(v.request, names[0].Name)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if q := v.view.Find(name); v.sees(q) {
			sources = append(sources, name.Name)
			if q.Queue.Redrive != nil {
				sources = append(sources, q.Queue.Redrive.Target.Name)
			}
		}
	}
	slices.Sort(sources)

	users := &queueUsers{callerView: v, names: names}
	if users.tasks, err = v.api.options.Triage.Tasks(v.ctx, v.who, v.space, slices.Compact(sources)); err != nil {
		return nil, err
	}
	if users.idleAlarms, err = v.alarmsCoveringOnly(names); err != nil {
		return nil, err
	}
	if users.removedFrom, err = v.api.options.Topics.DeadLetterQueuesOfRemoved(v.ctx); err != nil {
		return nil, err
	}
	return users, nil
}

// allDependents is [request.dependents] for one of the queues that were passed to [callerView.usersOfQueues].
func (v *queueUsers) allDependents(name engine.QueueName) ([]apitypes.Effect, error) {
	effects, err := v.queueDependents(name)
	if err != nil {
		return nil, err
	}

	hidden, err := v.hiddenDependents(name.Name, effects, func(server *callerView) (_ []apitypes.Effect, err error) {
		if v.ofServer == nil {
			if v.ofServer, err = server.usersOfQueues(v.names...); err != nil {
				return nil, err
			}
		}
		return v.ofServer.queueDependents(name)
	})
	if err != nil {
		return nil, err
	}
	return append(condense(effects), hidden...), nil
}

// queueDependents returns the dependents of one of the queues that the caller may see.
func (v *queueUsers) queueDependents(name engine.QueueName) ([]apitypes.Effect, error) {
	q := v.view.Find(name)
	if !v.sees(q) {
		return nil, nil
	}

	var effects []apitypes.Effect
	for _, source := range q.Sources {
		if v.sees(v.view.Find(v.named(source))) {
			effects = append(effects, warning("source:"+source,
				"The queue %s sends its dead letters to %s. Its failing messages will be redelivered until they expire.", source, name.Name))
		}
	}

	for _, c := range q.Consumers {
		effects = append(effects, consumerLoss(c))
	}
	if stage := q.Stage(); stage != "" {
		effects = append(effects, warning("upstream",
			"The queue has an upstream, in stage %s. The messages in the upstream are kept, but this server will no longer receive them.", stage))
	}

	effects = slices.Concat(effects, v.topicsSendingTo(q), v.alarmsWatching(q), v.tasksUsing(q))

	declared, err := v.declaringFile(q.Queue.ID, "queue")
	if err != nil {
		return nil, err
	}
	return append(effects, declared...), nil
}

// consumerLoss describes what happens to a push subscription, a function or a command that loses its queue.
func consumerLoss(c monitor.Consumer) apitypes.Effect {
	switch c.Kind {
	case consumer.KindSubscription:
		return warning("push", "The queue's push subscription is deleted, so its endpoint gets no more messages.")
	case consumer.KindFunction:
		return warning("function:"+c.Name, "The function %s gets no more messages.", c.Name)
	default:
		return warning("command:"+c.Name, "The command %s gets no more messages.", c.Name)
	}
}

// topicsSendingTo describes the subscriptions whose queue or dead-letter queue is q.
func (v *queueUsers) topicsSendingTo(q *monitor.Queue) (effects []apitypes.Effect) {
	name := q.Queue.Name
	for _, f := range v.view.Feeds(name) {
		if f.Subscription.State != topic.Confirmed || !v.seesTopic(f.Topic.Topic) {
			continue
		}

		from := v.topicLabel(f.Topic.Name)
		switch fallback := f.Subscription.DeadLetterQueue; {
		case f.DeadLetters:
			effects = append(effects, warning("topic-dead-letters:"+from,
				"A subscription of the topic %s uses %s as its dead-letter queue. Messages that it cannot deliver will be dropped.", from, name.Name))
		case fallback != name && v.view.Find(fallback) != nil:
			effects = append(effects, warning("topic:"+from,
				"The topic %s delivers to %s. These messages will go to the subscription's dead-letter queue %s.", from, name.Name, fallback.Name))
		default:
			effects = append(effects, warning("topic:"+from, "The topic %s delivers to %s. These messages will be dropped.", from, name.Name))
		}
	}

	if from, ok := v.removedFrom[name]; ok && v.seesTopic(&topic.Topic{Name: from}) {
		effects = append(effects, warning("topic-dead-letters:"+v.topicLabel(from),
			"A removed subscription of the topic %s still has messages to deliver. Those that fail will be dropped instead of going to %s.",
			v.topicLabel(from), name.Name))
	}
	return effects
}

// topicLabel returns a topic's name, or its ARN if it is not in the request's namespace.
func (r *request) topicLabel(name topic.Name) string {
	if name.Namespace != r.space {
		return name.ARN()
	}
	return name.Name
}

// alarmsCoveringOnly returns the alarms that cover no queue except these. An alarm on all queues does not depend on
// any of them.
func (v *callerView) alarmsCoveringOnly(names []engine.QueueName) ([]alarm.Alarm, error) {
	alarms, err := v.api.options.Alarms.Alarms(v.ctx)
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
		if !coversAll && v.seesAlarm(a) && !slices.ContainsFunc(v.queues(), isOther) {
			only = append(only, a)
		}
	}
	return only, nil
}

// alarmsWatching describes the alarms that cover q, and have no queue left after the deletion.
func (v *queueUsers) alarmsWatching(q *monitor.Queue) (effects []apitypes.Effect) {
	for _, a := range v.idleAlarms {
		if a.Rule.Covers(q.Queue.Name.Name) {
			effects = append(effects, warning("alarm:"+a.Name.Name, "The alarm %s watches no queue that remains, so it can no longer fire.", a.Name.Name))
		}
	}
	return effects
}

// tasksUsing describes the running tasks that take messages from q or move messages to it.
func (v *queueUsers) tasksUsing(q *monitor.Queue) (effects []apitypes.Effect) {
	name := q.Queue.Name
	var deadLetterQueue string
	if q.Queue.Redrive != nil {
		deadLetterQueue = q.Queue.Redrive.Target.Name
	}

	for _, t := range v.tasks {
		isTarget := slices.ContainsFunc(t.Targets, func(target triage.PinnedQueue) bool { return target.Name == name })
		movesBack := t.Kind == triage.Move && t.To.Name == "" && t.Queue.Name == deadLetterQueue
		if t.State == triage.Running && (t.Queue == name || t.To == name || isTarget || movesBack) {
			effects = append(effects, warning("task:"+t.ID, "A %s of messages in %s is running, and cannot finish.", taskKinds[t.Kind], t.Queue.Name))
		}
	}
	return effects
}

func (v *callerView) topicDependents(name topic.Name) ([]apitypes.Effect, error) {
	t := v.view.FindTopic(name)
	if t == nil {
		return nil, nil
	}

	var effects []apitypes.Effect
	if v.seesTopic(t.Topic) {
		for _, sub := range t.Subscriptions {
			if sub.State == topic.Confirmed {
				effects = append(effects, warning("subscription:"+sub.ID, "The subscription of %s is deleted.", sub.Subscriber()))
			}
		}
		slices.SortFunc(effects, func(a, b apitypes.Effect) int {
			return cmp.Or(cmp.Compare(a.Text, b.Text), cmp.Compare(a.Code, b.Code))
		})

		declared, err := v.declaringFile(t.ID, "topic")
		if err != nil {
			return nil, err
		}
		effects = append(effects, declared...)
	}

	if !v.operator {
		return effects, nil
	}

	channels, err := v.api.options.Alarms.Channels(v.ctx)
	if err != nil {
		return nil, err
	}
	for _, c := range channels {
		if c.Name.Namespace == name.Namespace && c.Topic == name.Name {
			effects = append(effects, warning("channel:"+c.Name.Name,
				"The channel %s publishes to %s. The notifications of its alarms will no longer arrive.", c.Name.Name, name.Name))
		}
	}
	return effects, nil
}

func (v *callerView) channelDependents(name alarm.Name) ([]apitypes.Effect, error) {
	if !v.operator {
		return nil, nil
	}

	alarms, err := v.api.options.Alarms.Alarms(v.ctx)
	if err != nil {
		return nil, err
	}

	var effects []apitypes.Effect
	for _, a := range alarms {
		if a.Notifies(name) {
			effects = append(effects, warning("alarm:"+a.Name.Name, "The alarm %s notifies the channel %s.", a.Name.Name, name.Name))
		}
	}

	channels, err := v.api.options.Alarms.Channels(v.ctx)
	if err != nil {
		return nil, err
	}
	for _, c := range channels {
		if c.Name == name && c.Owner.Name != "" {
			effects = append(effects, declaredBy(c.Owner.Name, "channel"))
		}
	}
	return effects, nil
}

// declaringFile describes the configuration file that declares a queue or a topic, if there is one.
func (r *request) declaringFile(id engine.QueueID, what string) ([]apitypes.Effect, error) {
	if r.api.options.Files == nil {
		return nil, nil
	}

	owner, err := r.api.options.Files.OwnerOf(r.ctx, id)
	if err != nil || owner == "" {
		return nil, err
	}
	return []apitypes.Effect{declaredBy(owner, what)}, nil
}

func declaredBy(owner, what string) apitypes.Effect {
	return note("file", "The configuration file %s declares this %s, and creates it again when the file is next applied.", owner, what)
}

// maxDependentsOfKind limits the effects whose codes have the same prefix, such as "source:". A person must read
// them, and a DELETE must have room for their codes in its URL.
const maxDependentsOfKind = 10

// condense removes the effects with a repeated code, and replaces those beyond maxDependentsOfKind by their number.
func condense(effects []apitypes.Effect) (kept []apitypes.Effect) {
	seen := map[string]bool{}
	counts := map[string]int64{}
	summaryAt := map[string]int{}
	for _, effect := range effects {
		if seen[effect.Code] {
			continue
		}
		seen[effect.Code] = true

		kind, _, _ := strings.Cut(effect.Code, ":")
		counts[kind]++
		if counts[kind] == maxDependentsOfKind+1 {
			summaryAt[kind] = len(kept)
		}
		if counts[kind] <= maxDependentsOfKind+1 {
			kept = append(kept, effect)
		}
	}

	for kind, i := range summaryAt {
		kept[i] = warning(kind+":*", "The same applies to %s more.", diagnose.Number(counts[kind]-maxDependentsOfKind))
	}
	return kept
}
