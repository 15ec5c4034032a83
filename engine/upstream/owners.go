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

// owners says who is responsible for a queue's messages. That is whoever consumes the queue, and for a dead-letter queue,
// whoever consumes its sources. SQS does not report its consumers, so a queue that nobody polls through this server is
// assumed to have a consumer on AWS.
type owners struct {
	// hasLocalOwner is true if the queue or a source has a consumer on this server, or is not in Proxy.
	hasLocalOwner bool
	// unpolled names the source queues in Proxy that have no consumer on this server, and no sources of their own.
	unpolled []string
	// awsOnly has a phrase for each source that this server does not have.
	awsOnly []string
}

// ownersOf follows the sources of q, and their sources, for as long as they are in Proxy.
func (s *Service) ownersOf(ctx context.Context, q *engine.Queue) (o owners, _ error) {
	seen := map[engine.QueueName]bool{q.Name: true}
	for pending := []*engine.Queue{q}; len(pending) > 0; pending = pending[1:] {
		queue := pending[0]
		var current state
		if l := s.knownLink(queue.ID); l != nil {
			current, _ = l.cached()
		}
		if current.Stage != Proxy {
			o.hasLocalOwner = true
			continue
		}

		from, err := s.sourcesOf(ctx, queue)
		if err != nil {
			return owners{}, err
		}

		o.awsOnly = append(o.awsOnly, from.awsOnly...)
		if current.HasReceived || s.options.HasConsumer(queue.Name) || from.hasEndpoint {
			o.hasLocalOwner = true
		} else if queue != q && len(from.queues)+len(from.awsOnly) == 0 {
			o.unpolled = append(o.unpolled, queue.Name.Name)
		}

		for _, source := range from.queues {
			if !seen[source.Name] {
				seen[source.Name] = true
				pending = append(pending, source)
			}
		}
	}
	return o, nil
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

func (s *Service) sourcesOf(ctx context.Context, q *engine.Queue) (from sources, err error) {
	from.queues, err = s.engine.Local(q).Sources(ctx)
	if err != nil {
		return sources{}, err
	}

	names, err := s.subscribersOf(ctx, q)
	if err != nil {
		return sources{}, err
	}

	// The upstreams can have redrive policies that the local queues lack.
	hasFailedImport := map[string]bool{}
	if s.engine.IsAttached(q.Name.Namespace) {
		for _, r := range s.attachment.CachedResources() {
			if r.Type == QueueResource {
				hasFailedImport[r.Name] = r.Error != ""
			}
			for _, source := range slices.Sorted(maps.Keys(r.DeadLetterQueues)) {
				if r.DeadLetterQueues[source] == q.Name.Name {
					names = append(names, engine.QueueName{Namespace: q.Name.Namespace, Name: source})
				}
			}
			if slices.ContainsFunc(r.AWSOnly, func(a AWSOnly) bool { return a.DeadLetterQueue == q.Name.Name }) {
				from.awsOnly = append(from.awsOnly, "a subscription to the topic "+r.Name+" that only AWS can serve")
			}
		}
	} else {
		names = append(names, s.describedSourcesOf(q)...)
	}

	for _, name := range names {
		if name == (engine.QueueName{}) {
			from.hasEndpoint = true
			continue
		}

		source, err := s.engine.LookupName(ctx, name)
		switch {
		case err == nil:
			from.queues = append(from.queues, source)
		case !engine.HasCode(err, engine.QueueNotFound):
			return sources{}, err
		case hasFailedImport[name.Name]:
			from.awsOnly = append(from.awsOnly, "the queue "+name.Name+", which has not been imported")
		}
	}
	return from, nil
}

// subscribersOf returns the entry of [Options].TopicDeadLetterQueues for q.
func (s *Service) subscribersOf(ctx context.Context, q *engine.Queue) ([]engine.QueueName, error) {
	if s.options.TopicDeadLetterQueues == nil {
		return nil, nil
	}

	all, err := s.options.TopicDeadLetterQueues(ctx)
	if err != nil {
		return nil, err
	}
	return all[q.Name], nil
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

	subscribers, err := s.subscribersOf(ctx, q)
	if err != nil {
		return false, err
	}
	return len(subscribers) > 0, nil
}
