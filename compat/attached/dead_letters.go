package attached

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"queues/compat"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/topic"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

// checkSources asks AWS what sends dead letters to a queue in Proxy, and records the sources that the sync has missed for
// [upstream.Service.SwitchRisks]. A failure is a Stop only if another attempt can succeed, and unless force is set.
// Otherwise, a missing permission would make every switch need force. The caller must be authorized.
func (s *Service) checkSources(ctx context.Context, who engine.Principal, q *engine.Queue, force bool) (f findings) {
	defer waitForAWS(who.Request)()
	ctx, cancel := context.WithTimeout(ctx, operatorWait)
	defer cancel()

	const unknown = "It is unknown whether it gets dead letters from a source that the last sync has missed: %s."
	gaps, err := s.findSources(ctx, q)
	switch {
	case err != nil && force:
		f.add(upstream.Note, unknown, textOf(err))
	case err != nil:
		f.add(upstream.Stop, unknown+" Try again, or accept the risk with --force.", textOf(err))
	}

	for _, gap := range gaps {
		f.add(upstream.Note, unknown+" A switch would hide such dead letters from AWS, so check the redrive policies on AWS.", gap)
	}
	return f
}

// requireSources returns the notes of [Service.checkSources], or UpstreamFailed for a Stop.
func (s *Service) requireSources(ctx context.Context, who engine.Principal, q *engine.Queue, force bool) ([]upstream.Finding, error) {
	found := s.checkSources(ctx, who, q, force)
	stops := found.stops()
	if stops == nil {
		return found, nil
	}

	// The error offers --force, which would accept the known sources too.
	risks, err := s.options.Upstreams.SwitchRisks(ctx, q)
	if err != nil {
		return nil, err
	}

	reasons := strings.Join(append(risks, stops...), " ")
	return nil, unavailable("the queue cannot leave the stage proxy. %s", strings.TrimSuffix(reasons, "."))
}

// findSources records the sources of each queue that decides who owns q. gaps has the reasons why sources may be missing.
func (s *Service) findSources(ctx context.Context, q *engine.Queue) (gaps []string, _ error) {
	asked := map[string]bool{}
	for {
		names, err := s.options.Upstreams.WithSourcesInProxy(ctx, q)
		if err != nil {
			return nil, err
		}
		names = slices.DeleteFunc(names, func(name string) bool { return asked[name] })
		if len(names) == 0 {
			return gaps, nil
		}

		c, err := s.connect()
		if err != nil {
			return nil, err
		}

		newGaps, err := c.recordSources(ctx, names)
		if err != nil {
			return nil, err
		}

		gaps = append(gaps, newGaps...)
		for _, name := range names {
			asked[name] = true
		}
	}
}

// refreshSources records the sources of every queue after a full sync. To save calls, a periodic sync asks only about
// the queues that have recorded sources, so that the status forgets a removed source.
func (c *connection) refreshSources(ctx context.Context) error {
	queues, _, err := c.localResources(ctx, c.account.Namespace())
	if err != nil {
		return err
	}

	hasSources := map[upstream.ResourceName]bool{}
	for _, state := range c.attachment.CachedResources() {
		hasSources[state.ResourceName] = len(state.SourceQueues)+len(state.SourceSubscriptions) > 0
	}

	var names []string
	for _, q := range queues {
		if !c.isPaced || hasSources[queueResource(q.Name.Name)] {
			names = append(names, q.Name.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}

	// An operator syncs to make this server see a change on AWS, and the next switch must see later changes.
	if !c.isPaced {
		c.lastScan.Store(nil)
		defer c.lastScan.Store(nil)
	}

	// The next check or switch reports the gaps.
	_, err = c.recordSources(ctx, names)
	return err
}

// rememberQueuesInProxy records the queues that a detach leaves in Proxy, so that they still protect their dead-letter
// queues after an operator has removed them from this server.
func (s *Service) rememberQueuesInProxy(ctx context.Context, space engine.Namespace) error {
	for _, u := range s.options.Upstreams.All() {
		if u.Queue.Namespace != space || u.Stage != upstream.Proxy || u.IsMissing {
			continue
		}

		q, err := s.findQueue(ctx, u.Queue)
		if err != nil {
			return err
		}
		if q == nil {
			continue
		}

		_, err = s.attachment.UpdateResource(ctx, queueResource(q.Name.Name), func(state *upstream.Resource) {
			state.WasInProxyAtDetach = true
			if q.Redrive != nil && state.DeadLetterQueues == nil {
				state.DeadLetterQueues = map[string]string{q.Name.Name: q.Redrive.Target.Name}
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// rememberSubscriptions records a topic's subscriptions as sources of their dead-letter queues, because they stay on AWS
// when a detach deletes the local topic.
func (s *Service) rememberSubscriptions(ctx context.Context, name topic.Name) error {
	t, err := s.findTopic(ctx, name)
	if err != nil {
		return err
	}
	if t.Topic == nil {
		return nil
	}

	for _, sub := range t.Subscriptions() {
		if sub.DeadLetterQueue.Namespace != name.Namespace {
			continue
		}

		source := upstream.SourceSubscription{Topic: name.Name}
		if sub.Queue.Namespace == name.Namespace {
			source = upstream.SourceSubscription{Queue: sub.Queue.Name}
		}

		_, err := s.attachment.UpdateResource(ctx, queueResource(sub.DeadLetterQueue.Name), func(state *upstream.Resource) {
			state.SourceSubscriptions = appendMissing(state.SourceSubscriptions, source)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func appendMissing(all []upstream.SourceSubscription, more ...upstream.SourceSubscription) []upstream.SourceSubscription {
	for _, source := range more {
		if !slices.Contains(all, source) {
			all = append(all, source)
		}
	}
	return all
}

// recordSources stores the direct sources of the named queues. gaps is as in [Service.findSources].
func (c *connection) recordSources(ctx context.Context, names []string) (gaps []string, _ error) {
	subscriptions, err := c.missedSubscriptions(ctx)
	switch {
	case c.isRefused(err):
		gaps = append(gaps, "the subscriptions cannot be listed: "+textOf(err))
	case err != nil:
		return nil, unavailable("the subscriptions cannot be read: %s", textOf(err))
	default:
		gaps = append(gaps, subscriptions.gaps...)
	}

	gapsOfQueues := make([][]string, len(names))
	err = inParallel(c.workers(), len(names), func(i int) error {
		queues, listErr := c.missedQueues(ctx, names[i])
		if listErr != nil {
			gap := "the source queues cannot be listed: " + textOf(listErr)
			if !c.isRefused(listErr) {
				return unavailable("%s", gap)
			}
			gapsOfQueues[i] = []string{gap}
		}

		// Only a complete list shows that a known source is gone.
		_, err := c.attachment.UpdateResource(ctx, queueResource(names[i]), func(state *upstream.Resource) {
			if listErr == nil {
				state.SourceQueues = queues
			}
			if subscriptions == nil {
				return
			}

			if len(subscriptions.gaps) == 0 {
				state.SourceSubscriptions = nil
			}
			state.SourceSubscriptions = appendMissing(state.SourceSubscriptions, subscriptions.byDeadLetterQueue[names[i]]...)
		})
		return err
	})
	if err != nil {
		return nil, err
	}
	return append(gaps, slices.Concat(gapsOfQueues...)...), nil
}

// isRefused reports whether a call is denied or unsupported. moto responds to an unsupported call with a bare 500.
func (c *connection) isRefused(err error) bool {
	e, isResponse := errors.AsType[*protocol.Error](err)
	isBareEmulatorError := isResponse && c.account.Endpoint != "" && e.Kind.QueryCode == UnknownErrorCode
	return IsPermanent(err) || isBareEmulatorError
}

// missedQueues returns the queues that have the dead-letter queue target on AWS, but not on this server.
func (c *connection) missedQueues(ctx context.Context, target string) (missed []string, _ error) {
	var urls []string
	err := eachPage(func(token *string) (*string, error) {
		in := &sqs.ListDeadLetterSourceQueuesInput{
			QueueURL:   new(c.account.QueueAddress(target).URL),
			MaxResults: new(int32(1000)),
			NextToken:  token,
		}
		page, err := read[sqs.ListDeadLetterSourceQueuesOutput](ctx, c, sqs.Service, sqs.ListDeadLetterSourceQueues, in)
		if err != nil {
			return nil, err
		}

		urls = append(urls, page.QueueURLs...)
		return page.NextToken, nil
	})
	if err != nil && !isNotFound(err) {
		return nil, err
	}

	for _, url := range urls {
		name := path.Base(url)
		q, err := c.findOrImportQueue(ctx, engine.QueueName{Namespace: c.account.Namespace(), Name: name})
		if err != nil {
			return nil, err
		}
		if q == nil || q.Redrive == nil || q.Redrive.Target.Name != target {
			missed = append(missed, name)
		}
	}
	return missed, nil
}

// findOrImportQueue returns a local queue, or nil if the queue neither exists nor can be imported.
func (c *connection) findOrImportQueue(ctx context.Context, name engine.QueueName) (*engine.Queue, error) {
	q, err := c.findQueue(ctx, name)
	if err != nil {
		return nil, err
	}
	if q != nil {
		return q, nil
	}

	if err := c.syncAndReport(ctx, queueResource(name.Name)); err != nil {
		return nil, err
	}
	return c.findQueue(ctx, name)
}

// subscriptionScan has the account's subscriptions that have a dead-letter queue, and that the sync has missed. It is immutable.
type subscriptionScan struct {
	ended             time.Time
	byDeadLetterQueue map[string][]upstream.SourceSubscription
	// gaps has the reasons why subscriptions may be missing.
	gaps []string
}

// maxScanned is the number of missed subscriptions at which a scan stops, because an account can have millions of them.
const maxScanned = 1000

// missedSubscriptions scans the account's subscriptions, because SNS cannot list them by their dead-letter queue. It reuses
// the result for one sync interval, so that the switches of many queues share a scan.
func (c *connection) missedSubscriptions(ctx context.Context) (*subscriptionScan, error) {
	if last := c.lastScan.Load(); last != nil && c.attachment.Now().Sub(last.ended) < c.attachment.Interval() {
		return last, nil
	}

	missed, err := c.listMissedSubscriptions(ctx)
	if err != nil {
		return nil, err
	}

	targets := make([]string, len(missed))
	gaps := make([][]string, len(missed))
	err = inParallel(c.workers(), len(missed), func(i int) error {
		in := &sns.GetSubscriptionAttributesInput{SubscriptionARN: missed[i].SubscriptionARN}
		shown, err := read[sns.GetSubscriptionAttributesOutput](ctx, c, sns.Service, sns.GetSubscriptionAttributes, in)
		switch {
		case isNotFound(err): // SNS still lists the subscriptions of a deleted topic
			return nil
		case c.isRefused(err):
			gaps[i] = []string{"some subscriptions cannot be read: " + textOf(err)}
			return nil
		case err != nil:
			return err
		}

		target, _ := deadLetterQueueIn(attributeMap(shown.Attributes)[topic.RedrivePolicy], c.account.Namespace())
		targets[i] = target.Name
		return nil
	})
	if err != nil {
		return nil, err
	}

	scan := &subscriptionScan{
		byDeadLetterQueue: map[string][]upstream.SourceSubscription{},
		gaps:              slices.Compact(slices.Concat(gaps...)),
	}
	if len(missed) >= maxScanned {
		scan.gaps = append(scan.gaps, fmt.Sprintf("this server stops reading after %d subscriptions that it has not imported", maxScanned))
	}

	for i, target := range targets {
		if target == "" {
			continue
		}

		source, err := c.sourceOf(ctx, missed[i])
		if err != nil {
			return nil, err
		}
		scan.byDeadLetterQueue[target] = appendMissing(scan.byDeadLetterQueue[target], source)
	}

	scan.ended = c.attachment.Now()
	if !c.isPaced { // a paced scan can take minutes, so its list is too old for a switch
		c.lastScan.Store(scan)
	}
	return scan, nil
}

// sourceOf describes a subscription. It imports a new subscribed queue, which would otherwise count as deleted.
func (c *connection) sourceOf(ctx context.Context, listed sns.Subscription) (upstream.SourceSubscription, error) {
	queue, ok := compat.ParseQueueARN(deref(listed.Endpoint))
	if ok && queue.Namespace == c.account.Namespace() {
		if _, err := c.findOrImportQueue(ctx, queue); err != nil {
			return upstream.SourceSubscription{}, err
		}
		return upstream.SourceSubscription{Queue: queue.Name}, nil
	}

	arn := deref(listed.TopicARN)
	if name, ok := topics.ParseTopicARN(arn); ok && name.Namespace == c.account.Namespace() {
		return upstream.SourceSubscription{Topic: name.Name}, nil
	}
	return upstream.SourceSubscription{Topic: protocol.Clip(arn, 320)}, nil
}

// listMissedSubscriptions returns the account's confirmed subscriptions that are not imported, including subscriptions to
// other accounts' topics. It reads no more pages once it has maxScanned of them.
func (c *connection) listMissedSubscriptions(ctx context.Context) (missed []sns.Subscription, _ error) {
	isSynced, err := c.syncedSubscriptions(ctx)
	if err != nil {
		return nil, err
	}

	err = eachPage(func(token *string) (*string, error) {
		page, err := read[sns.ListSubscriptionsOutput](ctx, c, sns.Service, sns.ListSubscriptions, &sns.ListSubscriptionsInput{NextToken: token})
		if err != nil {
			return nil, err
		}

		for _, listed := range page.Subscriptions {
			if id := topics.SubscriptionID(deref(listed.SubscriptionARN)); id != "" && !isSynced[id] {
				missed = append(missed, listed)
			}
		}
		if len(missed) >= maxScanned {
			return nil, nil
		}
		return page.NextToken, nil
	})
	return missed, err
}

// syncedSubscriptions returns the IDs of the subscriptions whose dead-letter queues the sync keeps up to date. It omits
// subscriptions that only AWS can serve, because the sync tolerates a failed read of their attributes.
func (c *connection) syncedSubscriptions(ctx context.Context) (map[string]bool, error) {
	_, all, err := c.localResources(ctx, c.account.Namespace())
	if err != nil {
		return nil, err
	}

	hasFailed := map[upstream.ResourceName]bool{}
	for _, state := range c.attachment.CachedResources() {
		hasFailed[state.ResourceName] = state.Error != ""
	}

	isSynced := map[string]bool{}
	for _, listed := range all {
		t, err := c.findTopic(ctx, listed.Name)
		if err != nil {
			return nil, err
		}
		if t.Topic == nil || hasFailed[topicResource(t.Name.Name)] {
			continue
		}

		for _, sub := range t.Subscriptions() {
			isSynced[sub.ID] = true
		}
	}
	return isSynced, nil
}
