package upstream

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"queues/engine"
)

// SwitchRisks returns sentences about what makes it risky for q to leave Proxy now, each with its remedy. A switch
// must be forced to accept them. It does not call the upstream.
func (s *Service) SwitchRisks(ctx context.Context, q *engine.Queue) ([]string, error) {
	if s.options.HasConsumer == nil {
		return nil, nil
	}

	o, err := s.ownersOf(ctx, q)
	if err != nil {
		return nil, err
	}

	const hides = "a switch would hide its dead letters from the alarms and redrives on AWS"
	switch {
	case len(o.awsOnly) > 0:
		const risk = "It is the dead-letter queue of %s, and %s. Keep it in proxy for as long as that source stays on AWS."
		return []string{fmt.Sprintf(risk, o.awsOnly[0], hides)}, nil
	case len(o.unpolled) > 0:
		// The source is named only if the operator must tell it from another, because the check merges identical texts.
		source := "its source queue"
		if o.hasLocalOwner {
			source += " " + o.unpolled[0]
		}
		const risk = "No consumer has polled %s through this server, and %s. Point the source's consumers at this server first."
		return []string{fmt.Sprintf(risk, source, hides)}, nil
	case !o.hasLocalOwner:
		const risk = "No consumer has polled it through this server, and a switch would take the messages from any consumer of the upstream, such as a Lambda trigger. " +
			"Point its consumers at this server first."
		return []string{risk}, nil
	}
	return nil, nil
}

// WithSourcesInProxy names the queues whose dead-letter sources decide the [Service.SwitchRisks] of q: q itself, and its known
// direct and indirect sources in the same namespace, as far as they are in Proxy.
func (s *Service) WithSourcesInProxy(ctx context.Context, q *engine.Queue) ([]string, error) {
	if s.options.HasConsumer == nil {
		return nil, nil
	}

	o, err := s.ownersOf(ctx, q)
	if err != nil {
		return nil, err
	}
	return o.inProxy, nil
}

// owners says who is responsible for a queue's messages. That is whoever consumes the queue, and for a dead-letter queue,
// whoever consumes its sources. SQS does not report its consumers, so a queue that nobody polls through this server is
// assumed to have a consumer on AWS.
type owners struct {
	// hasLocalOwner is true if the queue or a source has a consumer on this server, or is not in Proxy.
	hasLocalOwner bool
	// unpolled names the source queues that have no known owner, with the most distant source first.
	unpolled []string
	// awsOnly has a phrase for each source that this server does not have.
	awsOnly []string
	// inProxy is the result of [Service.WithSourcesInProxy].
	inProxy []string
}

// ownersOf follows the sources of q, and their sources, for as long as they are in Proxy.
func (s *Service) ownersOf(ctx context.Context, q *engine.Queue) (o owners, _ error) {
	subscriptions, err := s.subscriptionSources(ctx)
	if err != nil {
		return owners{}, err
	}

	visited := []*engine.Queue{q}
	deadLetterQueues := map[engine.QueueName][]engine.QueueName{q.Name: nil} // has a key for each visited queue
	var owned []engine.QueueName
	for i := 0; i < len(visited); i++ {
		queue := visited[i]
		var current state
		if l := s.knownLink(queue.ID); l != nil {
			current, _ = l.cached()
		}
		if current.Stage != Proxy {
			o.hasLocalOwner = true
			owned = append(owned, queue.Name)
			continue
		}
		if queue.Name.Namespace == q.Name.Namespace {
			o.inProxy = append(o.inProxy, queue.Name.Name)
		}

		from, err := s.sourcesOf(ctx, queue, subscriptions[queue.Name])
		if err != nil {
			return owners{}, err
		}

		o.awsOnly = append(o.awsOnly, from.awsOnly...)
		if current.HasReceived || s.options.HasConsumer(queue.Name) || from.hasEndpoint {
			o.hasLocalOwner = true
			owned = append(owned, queue.Name)
		}

		for _, source := range from.queues {
			if _, isVisited := deadLetterQueues[source.Name]; !isVisited {
				visited = append(visited, source)
			}
			deadLetterQueues[source.Name] = append(deadLetterQueues[source.Name], queue.Name)
		}
	}

	isOwned := withDeadLetterQueues(owned, deadLetterQueues)
	for _, source := range slices.Backward(visited[1:]) {
		if !isOwned[source.Name] {
			o.unpolled = append(o.unpolled, source.Name.Name)
		}
	}
	return o, nil
}

// withDeadLetterQueues returns the given queues and their chains of dead-letter queues, which can form loops.
func withDeadLetterQueues(queues []engine.QueueName, deadLetterQueues map[engine.QueueName][]engine.QueueName) map[engine.QueueName]bool {
	all := map[engine.QueueName]bool{}
	for pending := slices.Clone(queues); len(pending) > 0; pending = pending[1:] {
		if name := pending[0]; !all[name] {
			all[name] = true
			pending = append(pending, deadLetterQueues[name]...)
		}
	}
	return all
}

// sources is what sends its dead letters directly to a queue, on this server or on AWS.
type sources struct {
	// queues has the source queues, and the subscribed queues of the subscriptions that are sources.
	queues []*engine.Queue
	// hasEndpoint is true if a source is a subscription that this server delivers to an HTTP endpoint or a function.
	hasEndpoint bool
	// awsOnly is as in [owners].
	awsOnly []string
}

func (s *Service) sourcesOf(ctx context.Context, q *engine.Queue, subscriptions []subscriptionSource) (from sources, err error) {
	from.queues, err = s.engine.Local(q).Sources(ctx)
	if err != nil {
		return sources{}, err
	}

	// The upstreams can have redrive policies that the local queues lack.
	recorded := s.recordedSources(q.Name.Namespace)
	var names []engine.QueueName
	for _, name := range recorded.byDeadLetterQueue[q.Name.Name] {
		names = append(names, engine.QueueName{Namespace: q.Name.Namespace, Name: name})
	}
	if !s.engine.IsAttached(q.Name.Namespace) {
		names = append(names, s.describedSourcesOf(q)...)
	}

	for _, sub := range subscriptions {
		switch {
		case sub.awsTopic != "":
			from.awsOnly = append(from.awsOnly, "a subscription to the topic "+sub.awsTopic+" that only AWS can serve")
		case sub.queue.Name == "":
			from.hasEndpoint = true
		default:
			names = append(names, sub.queue)
		}
	}

	for _, name := range names {
		source, err := s.engine.LookupName(ctx, name)
		switch {
		case err == nil:
			from.queues = append(from.queues, source)
		case !engine.HasCode(err, engine.QueueNotFound):
			return sources{}, err
		case recorded.existsOnAWS[name.Name]:
			from.awsOnly = append(from.awsOnly, "the queue "+name.Name+", which this server does not have")
		}
	}
	return from, nil
}

// recordedSources is what the records of the attached account say about its queues. The records outlast a detach.
type recordedSources struct {
	// byDeadLetterQueue names the source queues of each dead-letter queue.
	byDeadLetterQueue map[string][]string
	// existsOnAWS has the queues that must not count as deleted if this server does not have them.
	existsOnAWS map[string]bool
}

func (s *Service) recordedSources(space engine.Namespace) recordedSources {
	if space != s.options.Home {
		return recordedSources{}
	}

	all := recordedSources{
		byDeadLetterQueue: map[string][]string{},
		existsOnAWS:       map[string]bool{},
	}
	for _, r := range s.attachment.CachedResources() {
		if r.Type != QueueResource {
			continue
		}

		if r.Error != "" || r.WasInProxyAtDetach {
			all.existsOnAWS[r.Name] = true
		}
		if dead := r.DeadLetterQueues[r.Name]; dead != "" {
			all.byDeadLetterQueue[dead] = append(all.byDeadLetterQueue[dead], r.Name)
		}
		for _, source := range r.SourceQueues {
			all.existsOnAWS[source] = true
			all.byDeadLetterQueue[r.Name] = append(all.byDeadLetterQueue[r.Name], source)
		}
	}
	return all
}

// subscriptionSource is a subscription that has a dead-letter queue. It is the zero value if this server delivers to an
// HTTP endpoint or a function.
type subscriptionSource struct {
	// queue is the subscribed queue.
	queue engine.QueueName
	// awsTopic is set instead if only AWS can serve the subscription.
	awsTopic string
}

// subscriptionSources returns the known subscriptions on this server and on AWS, by their dead-letter queue. It can
// repeat a subscription.
func (s *Service) subscriptionSources(ctx context.Context) (map[engine.QueueName][]subscriptionSource, error) {
	all := map[engine.QueueName][]subscriptionSource{}
	if s.options.TopicDeadLetterQueues != nil {
		local, err := s.options.TopicDeadLetterQueues(ctx)
		if err != nil {
			return nil, err
		}
		for dead, queues := range local {
			for _, queue := range queues {
				all[dead] = append(all[dead], subscriptionSource{queue: queue})
			}
		}
	}

	space := s.options.Home
	add := func(deadLetterQueue string, sub SourceSubscription) {
		dead := engine.QueueName{Namespace: space, Name: deadLetterQueue}
		all[dead] = append(all[dead], subscriptionSource{queue: engine.QueueName{Namespace: space, Name: sub.Queue}, awsTopic: sub.Topic})
	}
	for _, r := range s.attachment.CachedResources() {
		if r.Type == QueueResource {
			for _, sub := range r.SourceSubscriptions {
				add(r.Name, sub)
			}
			continue
		}

		for _, queue := range slices.Sorted(maps.Keys(r.DeadLetterQueues)) {
			add(r.DeadLetterQueues[queue], SourceSubscription{Queue: queue})
		}
		for _, a := range r.AWSOnly {
			if a.DeadLetterQueue != "" {
				add(a.DeadLetterQueue, SourceSubscription{Topic: r.Name})
			}
		}
	}
	return all, nil
}

// SubscriptionDeadLetterQueues maps each subscribed queue to the dead-letter queues that its subscriptions have in the
// queue's namespace, in no particular order. It does not call the upstream or check permissions.
func (s *Service) SubscriptionDeadLetterQueues(ctx context.Context) (map[engine.QueueName][]engine.QueueName, error) {
	subscriptions, err := s.subscriptionSources(ctx)
	if err != nil {
		return nil, err
	}

	all := map[engine.QueueName][]engine.QueueName{}
	for dead, ofQueue := range subscriptions {
		for _, sub := range ofQueue {
			if sub.queue.Name != "" && sub.queue.Namespace == dead.Namespace && !slices.Contains(all[sub.queue], dead) {
				all[sub.queue] = append(all[sub.queue], dead)
			}
		}
	}
	return all, nil
}

// describedSourcesOf returns the queues whose upstreams send their dead letters to q's upstream, judging by their last
// descriptions.
func (s *Service) describedSourcesOf(q *engine.Queue) (names []engine.QueueName) {
	target := s.knownLink(q.ID)
	if target == nil {
		return nil
	}
	ofTarget, _ := target.cached()

	for _, l := range s.allLinks() {
		// The error of the last refresh is ignored because the upstream's status reports it.
		d, _ := l.counts.last()
		if d == nil || d.Queue.Redrive == nil {
			continue
		}

		// A dead-letter queue is in the account and region of its source, so their URLs differ only in the name.
		ofSource, _ := l.cached()
		account, _ := path.Split(ofSource.URL)
		if account+d.Queue.Redrive.Target.Name == ofTarget.URL {
			names = append(names, l.name)
		}
	}

	slices.SortFunc(names, func(a, b engine.QueueName) int { return strings.Compare(a.Name, b.Name) })
	return names
}

// isDeadLetterQueue reports whether a local queue or a topic's subscription sends its dead letters to q.
func (s *Service) isDeadLetterQueue(ctx context.Context, q *engine.Queue) (bool, error) {
	queues, err := s.engine.Local(q).Sources(ctx)
	if err != nil {
		return false, err
	}
	if len(queues) > 0 {
		return true, nil
	}

	subscriptions, err := s.subscriptionSources(ctx)
	if err != nil {
		return false, err
	}
	return len(subscriptions[q.Name]) > 0, nil
}
