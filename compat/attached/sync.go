package attached

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"queues/compat"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/topic"
	"queues/engine/upstream"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

// syncMode says how a sync treats what AWS has removed.
type syncMode int

const (
	ordinary syncMode = iota
	// acceptingRemovals also applies removals to a resource that has been switched.
	acceptingRemovals
)

// The entries of [upstream.Resource].Missing, other than subscriptions.
const (
	missingQueue   = "the queue itself"
	missingTopic   = "the topic itself"
	missingPolicy  = "its policy"
	missingRedrive = "its redrive policy"
)

func missingSubscription(queue engine.QueueName) string { return "the subscription of " + queue.Name }

// resourceSync is one sync of one resource.
type resourceSync struct {
	*connection
	resource upstream.ResourceName
	mode     syncMode
	began    time.Time
	// isOvertaken is true if the local topic has changed while the sync was reading AWS.
	isOvertaken bool
	// keepsPolicy is true if the sync has not applied the policy that the topic has on AWS.
	keepsPolicy bool
	// hasFailed is true if the topic's import has failed, which [resourceSync.recordFailure] records.
	hasFailed bool
	// seen is filled in as soon as AWS has returned the resource's attributes.
	seen *observation
}

// observation is what a sync knows about a resource on AWS, even if the sync then fails or skips the import.
type observation struct {
	// isKnown is false if the resource's attributes have not been read.
	isKnown bool
	// policy is the access policy as JSON, or empty.
	policy string
	// deadLetterQueues is as in [upstream.Resource], with an empty value for a source without a dead-letter queue.
	deadLetterQueues map[string]string
}

// noteDeadLetterQueue notes the target of a redrive policy, which belongs to the queue source or to its subscription.
func (o *observation) noteDeadLetterQueue(source engine.QueueName, redrivePolicy string) {
	if o.deadLetterQueues == nil {
		o.deadLetterQueues = map[string]string{}
	}
	target, _ := deadLetterQueueIn(redrivePolicy, source.Namespace)
	o.deadLetterQueues[source.Name] = target.Name
}

// addDeadLetterQueuesTo records the dead-letter queues that were seen. It keeps the others, because a failed sync may not
// have read every subscription.
func (o *observation) addDeadLetterQueuesTo(state *upstream.Resource) {
	all := map[string]string{}
	maps.Copy(all, state.DeadLetterQueues)
	for source, target := range o.deadLetterQueues {
		delete(all, source)
		if target != "" && len(all) < maxAWSOnly {
			all[source] = target
		}
	}
	state.DeadLetterQueues = all
}

// hasOtherPolicy reports whether AWS's policy differs from the local policy in more than its formatting. It ignores a removal
// that has been reported as such.
func (o *observation) hasOtherPolicy(local string, state *upstream.Resource) bool {
	isReportedRemoval := o.policy == "" && slices.Contains(state.Missing, missingPolicy)
	if o.policy == local || isReportedRemoval {
		return false
	}

	var remoteValue, localValue any
	if json.Unmarshal([]byte(o.policy), &remoteValue) != nil || json.Unmarshal([]byte(local), &localValue) != nil {
		return true
	}
	return !reflect.DeepEqual(remoteValue, localValue)
}

func (c *connection) beginSync(resource upstream.ResourceName, mode syncMode) resourceSync {
	return resourceSync{
		connection: c,
		resource:   resource,
		mode:       mode,
		began:      c.attachment.Now(),
		seen:       new(observation),
	}
}

// run makes the local queue or topic match AWS. It only reads from AWS.
func (s resourceSync) run(ctx context.Context) error {
	name := engine.QueueName{Namespace: s.account.Namespace(), Name: s.resource.Name}
	if s.resource.Type == upstream.TopicResource {
		return s.syncTopic(ctx, topic.Name(name))
	}
	return s.syncQueue(ctx, name)
}

// changedRecently reports whether the queue or topic was changed during this sync or within one sync
// interval before it. If so, the configuration read from AWS may be stale.
func (s resourceSync) changedRecently(state *upstream.Resource) bool {
	return s.isOvertaken || s.began.Sub(state.Changed) < s.attachment.Interval()
}

// keepsRemoved reports whether a resource, policy or subscription that was deleted on AWS must be kept
// locally. That is the case if the resource is more than a copy of AWS's (isOwn), as after it has left the Proxy stage, or
// if a deletion has already been reported, until the operator accepts the deletions.
func (s resourceSync) keepsRemoved(state *upstream.Resource, isOwn bool) bool {
	return s.mode != acceptingRemovals && (isOwn || len(state.Missing) > 0)
}

// finish clears the resource's stored sync error unless hasFailed is set, and updates its CallError.
// It records the features that only AWS can serve (awsOnly) and, unless the resource changed recently, what
// was deleted on AWS but kept locally (missing).
func (s resourceSync) finish(ctx context.Context, missing []string, awsOnly []upstream.AWSOnly) error {
	callError, err := s.callError(ctx)
	if err != nil {
		return err
	}

	after, err := s.attachment.UpdateResource(ctx, s.resource, func(state *upstream.Resource) {
		if !s.hasFailed {
			state.Error = ""
			state.DeadLetterQueues = nil
			state.WasInProxyAtDetach = false // that detach was interrupted
			s.notePolicy(state, s.keepsPolicy)
		}
		state.CallError = callError
		state.AWSOnly = slices.DeleteFunc(state.AWSOnly, func(a upstream.AWSOnly) bool { return a.IsTemporary })
		if !s.changedRecently(state) {
			state.Changed = time.Time{}
			state.Unsubscribed = nil
			state.AWSOnly = nil
			state.Missing = missing
		}
		addAWSOnly(state, awsOnly)
	})
	if err != nil {
		return err
	}

	if !s.changedRecently(&after) {
		s.synced.Store(s.resource, true)
	}
	return nil
}

// notePolicy records whether the sync leaves the resource with another policy than AWS's. Soon after a change, AWS may have
// reported a stale policy. Frequent changes can postpone the import forever, though, so a difference that lasts for a sync
// interval counts too.
func (s resourceSync) notePolicy(state *upstream.Resource, differs bool) {
	if !differs {
		state.PolicyDiffersSince = time.Time{}
		state.IsOutdated = false
		return
	}

	if state.PolicyDiffersSince.IsZero() {
		state.PolicyDiffersSince = s.began
	}
	hasLasted := s.began.Sub(state.PolicyDiffersSince) >= s.attachment.Interval()
	if hasLasted || !s.changedRecently(state) {
		state.IsOutdated = true
	}
}

// callError returns the value of [upstream.Resource].CallError for the local queue or topic.
func (s resourceSync) callError(ctx context.Context) (string, error) {
	name := engine.QueueName{Namespace: s.account.Namespace(), Name: s.resource.Name}
	access := s.newAccessCheck(name.Namespace)

	if s.resource.Type == upstream.TopicResource {
		t, err := s.findTopic(ctx, topic.Name(name))
		if err != nil {
			return "", err
		}
		if t.Topic == nil {
			return "", nil
		}
		return cmp.Or(access.topicDenials(t.Topic)...), nil
	}

	q, err := s.findQueue(ctx, name)
	if err != nil {
		return "", err
	}
	if q == nil {
		return "", nil
	}

	problems := access.queueDenials(q)
	isProxy, err := s.options.Upstreams.IsProxy(ctx, q)
	if err != nil {
		return "", err
	}
	if !isProxy {
		problems = append(problems, s.options.Upstreams.CannotPull(q))
	}
	return cmp.Or(problems...), nil
}

// dropSystemTags removes the tags that only AWS may set, such as CloudFormation's.
func dropSystemTags(tags map[string]string) {
	maps.DeleteFunc(tags, func(key, _ string) bool { return strings.HasPrefix(key, "aws:") })
}

func (s *Service) syncInBackground(ctx context.Context) {
	c, err := s.connect()
	if err != nil {
		// The error is not logged, because the migration status and a notice already report it.
		return
	}
	c.isPaced = true
	if err := c.syncAll(ctx); err != nil && ctx.Err() == nil && c.account.SyncError == "" {
		s.options.Log.LogAttrs(ctx, slog.LevelWarn, "the attached AWS account could not be synced", slog.String("error", textOf(err)))
	}
}

// syncAll syncs every resource that either side has. The failure of a single resource is recorded,
// and is not returned.
func (c *connection) syncAll(ctx context.Context) error {
	topicsError, syncErr := c.listAndSync(ctx) // a failure is recorded before it is returned
	if ctx.Err() != nil {
		return ctx.Err()
	}

	err := c.attachment.Update(ctx, func(a *upstream.Account) error {
		succeeded := a.LastSuccessfulSync()
		a.Synced = c.attachment.Now()
		a.TopicsError = topicsError
		a.SyncError = ""
		a.SyncedBefore = time.Time{}
		if syncErr != nil {
			a.SyncedBefore = succeeded
			a.SyncError = textOf(syncErr)
		}
		return nil
	})
	if syncErr != nil {
		return syncErr
	}
	return err
}

func (c *connection) listAndSync(ctx context.Context) (topicsError string, _ error) {
	names, err := c.listQueues(ctx)
	if err != nil {
		return "", err
	}

	topicNames, topicsErr := c.listTopics(ctx)
	if IsPermanent(topicsErr) { // the endpoint has no SNS, or the server's role may not use it
		topicsError = textOf(topicsErr)
		topicsErr = nil
	}
	names = append(names, topicNames...)

	// Lists are eventually consistent, so a resource is removed only if a direct read does not find it.
	localQueues, localTopics, err := c.localResources(ctx, c.account.Namespace())
	if err != nil {
		return topicsError, err
	}
	for _, q := range localQueues {
		names = append(names, queueResource(q.Name.Name))
	}
	for _, t := range localTopics {
		names = append(names, topicResource(t.Name.Name))
	}
	for _, state := range c.attachment.CachedResources() {
		names = append(names, state.ResourceName)
	}

	slices.SortFunc(names, func(a, b upstream.ResourceName) int { return strings.Compare(a.String(), b.String()) })
	syncErr := c.syncEach(ctx, slices.Compact(names))
	if err := errors.Join(syncErr, topicsErr); err != nil {
		return topicsError, err
	}
	return topicsError, c.refreshSources(ctx)
}

// parallelImports is how many resources are read at once while an operator waits.
const parallelImports = 8

func (c *connection) workers() int {
	if c.isPaced {
		return 1
	}
	return parallelImports
}

func (c *connection) syncEach(ctx context.Context, names []upstream.ResourceName) error {
	// Queues come first, because a local topic returns to Proxy if a new subscriber still has its old policy.
	for _, kind := range []upstream.ResourceType{upstream.QueueResource, upstream.TopicResource} {
		ofKind := slices.DeleteFunc(slices.Clone(names), func(name upstream.ResourceName) bool { return name.Type != kind })
		if err := inParallel(c.workers(), len(ofKind), func(i int) error { return c.syncAndReport(ctx, ofKind[i]) }); err != nil {
			return err
		}
	}
	return nil
}

// inParallel calls do with each index below n. A worker stops at its first error.
func inParallel(workers, n int, do func(i int) error) error {
	errs := make([]error, workers)
	var running sync.WaitGroup
	for worker := range workers {
		running.Go(func() {
			for i := worker; i < n && errs[worker] == nil; i += workers {
				errs[worker] = do(i)
			}
		})
	}

	running.Wait()
	return cmp.Or(errs...)
}

// syncAndReport syncs a resource and records a failure in its state. It returns only errors that end the
// whole sync.
func (c *connection) syncAndReport(ctx context.Context, name upstream.ResourceName) error {
	s := c.beginSync(name, ordinary)
	syncErr := s.run(ctx)
	if syncErr == nil || ctx.Err() != nil {
		return ctx.Err()
	}

	local, err := s.findLocalCopy(ctx)
	if err != nil {
		return err
	}
	return s.recordFailure(ctx, syncErr, local)
}

// recordFailure stores why the resource could not be synced, so that every node reports it. A local copy stays in use,
// because rejecting its calls would turn a harmless change on AWS into an outage.
func (s resourceSync) recordFailure(ctx context.Context, syncErr error, local localCopy) error {
	var isNew bool
	_, err := s.attachment.UpdateResource(ctx, s.resource, func(state *upstream.Resource) {
		isNew = state.Error == ""
		state.Error = textOf(syncErr)

		// Without the attributes, the result of the last comparison stands.
		if s.seen.isKnown {
			s.seen.addDeadLetterQueuesTo(state)
			s.notePolicy(state, local.exists && s.seen.hasOtherPolicy(local.policy, state))
		}
	})
	if err != nil {
		return err
	}

	if isNew && local.exists {
		s.options.Log.LogAttrs(ctx, slog.LevelWarn, "an import from AWS failed, so the previous settings stay in effect",
			slog.String("resource", s.resource.String()), slog.String("error", textOf(syncErr)))
	}
	return nil
}

// localCopy describes a queue or topic on this server.
type localCopy struct {
	exists bool
	// policy is the access policy as JSON, or empty.
	policy string
}

func (s resourceSync) findLocalCopy(ctx context.Context) (localCopy, error) {
	name := engine.QueueName{Namespace: s.account.Namespace(), Name: s.resource.Name}
	if s.resource.Type == upstream.TopicResource {
		t, err := s.findTopic(ctx, topic.Name(name))
		if err != nil {
			return localCopy{}, err
		}
		if t.Topic == nil {
			return localCopy{}, nil
		}
		return localCopy{exists: true, policy: t.Attributes[topic.Policy]}, nil
	}

	q, err := s.findQueue(ctx, name)
	if err != nil {
		return localCopy{}, err
	}
	if q == nil {
		return localCopy{}, nil
	}
	return localCopy{exists: true, policy: compat.PolicyOf(q)}, nil
}

// listQueues lists the queues on AWS. It fails if their URLs name another account, because credentials can
// be replaced at any time.
func (c *connection) listQueues(ctx context.Context) (names []upstream.ResourceName, _ error) {
	err := eachPage(func(token *string) (*string, error) {
		// Without MaxResults, SQS returns 1,000 queues and no token.
		in := &sqs.ListQueuesInput{MaxResults: new(int32(1000)), NextToken: token}
		page, err := read[sqs.ListQueuesOutput](ctx, c, sqs.Service, sqs.ListQueues, in)
		if err != nil {
			return nil, err
		}

		for _, url := range page.QueueURLs {
			if owner := path.Base(path.Dir(url)); engine.IsAccount(owner) && owner != c.account.ID {
				return nil, c.errOtherAccount(owner)
			}
			names = append(names, queueResource(path.Base(url)))
		}
		return page.NextToken, nil
	})
	return names, err
}

func (c *connection) listTopics(ctx context.Context) (names []upstream.ResourceName, _ error) {
	err := eachPage(func(token *string) (*string, error) {
		page, err := read[sns.ListTopicsOutput](ctx, c, sns.Service, sns.ListTopics, &sns.ListTopicsInput{NextToken: token})
		if err != nil {
			return nil, err
		}

		for _, t := range page.Topics {
			if name, ok := topics.ParseTopicARN(deref(t.TopicARN)); ok && name.Namespace == c.account.Namespace() {
				names = append(names, topicResource(name.Name))
			}
		}
		return page.NextToken, nil
	})
	return names, err
}

func (c *connection) errOtherAccount(actual string) error {
	const text = "the server's AWS credentials belong to account %s, but the server's own account is %s: use other credentials, or start the server with --account %[1]s"
	return invalid(text, actual, c.account.ID)
}
