package attached

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/topic"
	"queues/engine/upstream"
)

// Detached says what a detach gives up.
type Detached struct {
	// RemovedTopics names the topics in Proxy, whose local copies are deleted.
	RemovedTopics []string
	// QueuesInProxy names the queues whose messages stay on AWS.
	QueuesInProxy []string
	// SyncFailures has a sentence for a failure of the whole last sync, and for each local topic that the sync has not
	// brought up to date.
	SyncFailures []string
	// Outdated is as in [Status]. It needs no force.
	Outdated []string
	// NotImported is [Status].NotImported after the last sync. It does not prevent a detach.
	NotImported []upstream.Resource

	// isForced is the force argument of [Service.CheckDetach].
	isForced bool
}

// Detach makes this server the owner of the configuration. plan must come from a call of [Service.CheckDetach] just before.
// Each queue keeps its upstream. It returns InvalidUpstream if it would remove a topic that the plan does not name.
func (s *Service) Detach(ctx context.Context, who engine.Principal, plan Detached) (Detached, error) {
	a, err := s.requireAttached(ctx, who)
	if err != nil {
		return Detached{}, err
	}

	ctx = context.WithoutCancel(ctx)
	if err := s.setDetaching(ctx, true); err != nil {
		return Detached{}, err
	}
	s.attachment.AwaitOtherNodes(ctx)
	s.importing.Lock()
	defer s.importing.Unlock()

	// A topic may have been imported or reverted since the check.
	done := plan
	done.RemovedTopics, err = s.prepareDetach(ctx, a, plan.isForced)
	if i := slices.IndexFunc(done.RemovedTopics, func(name string) bool { return !slices.Contains(plan.RemovedTopics, name) }); i >= 0 {
		err = invalid(`the account stays attached, because the topic %s has just entered the stage proxy. See "queues migrate status"`, done.RemovedTopics[i])
	}
	if err != nil {
		resetErr := s.setDetaching(ctx, false)
		return Detached{}, errors.Join(err, resetErr)
	}

	if err := s.rememberQueuesInProxy(ctx, a.Namespace()); err != nil {
		return Detached{}, err
	}
	for _, name := range done.RemovedTopics {
		removed := topic.Name{Namespace: a.Namespace(), Name: name}
		if err := s.rememberSubscriptions(ctx, removed); err != nil {
			return Detached{}, err
		}
		if err := s.deleteLocalTopic(ctx, removed); err != nil {
			return Detached{}, err
		}
	}

	// The records of the resources stay until the next attach, because publishes in progress still read them, and
	// because they name the dead-letter sources that remain on AWS.
	return done, s.removeAccount(ctx)
}

// CheckDetach syncs the attached account, which can take minutes, and returns the plan for [Service.Detach]. It only reads
// from AWS. Unless force is set, it returns InvalidUpstream instead of a plan with RemovedTopics or SyncFailures.
func (s *Service) CheckDetach(ctx context.Context, who engine.Principal, force bool) (plan Detached, _ error) {
	a, err := s.requireAttached(ctx, who)
	if err != nil {
		return plan, err
	}
	if a.Detaching { // an interrupted detach starts over, because AWS may have changed since
		if err := s.setDetaching(ctx, false); err != nil {
			return plan, err
		}
	}

	plan.isForced = force
	wereLocal := s.localTopicStates()
	plan.SyncFailures = s.syncForDetach(ctx, who)
	if ctx.Err() != nil {
		return plan, ctx.Err()
	}

	// The operator could not know of a topic that has just returned to Proxy, so force must not delete it.
	for _, before := range wereLocal {
		state, err := s.attachment.Resource(ctx, before.ResourceName)
		if err != nil {
			return plan, err
		}
		if state.Reverted != "" {
			return plan, invalid(`the account stays attached, because the topic %s has just returned to proxy. %s See "queues migrate status"`, state.Name, state.Reverted)
		}
	}

	if len(plan.SyncFailures) > 0 && !force {
		const text = "the account stays attached, because this server may lack changes that were made on AWS. %s " +
			"Try again, or use --force, after which a subscriber that was not imported misses every publish"
		return plan, invalid(text, strings.Join(plan.SyncFailures, " "))
	}

	plan.RemovedTopics, err = s.prepareDetach(ctx, a, force)
	if err != nil {
		return plan, err
	}

	queues, topics, err := s.localResources(ctx, a.Namespace())
	if err != nil {
		return plan, err
	}
	plan.NotImported = s.notImported(queues, topics)
	plan.Outdated = s.outdatedCopies(plan.NotImported)

	for _, u := range s.options.Upstreams.All() {
		if u.Queue.Namespace == a.Namespace() && u.Stage == upstream.Proxy {
			plan.QueuesInProxy = append(plan.QueuesInProxy, u.Queue.Name)
		}
	}
	return plan, nil
}

// syncForDetach syncs every resource, and returns the [Detached].SyncFailures.
func (s *Service) syncForDetach(ctx context.Context, who engine.Principal) (failures []string) {
	defer waitForAWS(who.Request)()

	c, err := s.connect()
	if err == nil {
		err = c.syncAll(ctx)
	}

	skipReason := "it was changed in the last minute, so AWS may still report its old configuration"
	if err != nil {
		failures = append(failures, "The account cannot be synced: "+textOf(err)+".")
		skipReason = "it was not read"
	}

	for _, state := range s.localTopicStates() {
		if c == nil || !c.hasSynced(state.ResourceName) {
			failures = append(failures, fmt.Sprintf("The local topic %s is not synced: %s.", state.Name, cmp.Or(state.Error, skipReason)))
		}
	}
	return failures
}

// localTopicStates returns the states of the topics in the stage Local, from memory.
func (s *Service) localTopicStates() []upstream.Resource {
	return slices.DeleteFunc(s.attachment.CachedResources(), func(state upstream.Resource) bool { return !state.IsLocal })
}

// prepareDetach links every local queue of the account to its SQS queue, and returns the names of the
// topics that still forward publishes to AWS. That includes topics that it reverts with
// [Service.revertIfBlocked]. Unless force is set, it fails if there are such topics or a queue cannot be
// linked.
func (s *Service) prepareDetach(ctx context.Context, a upstream.Account, force bool) (inProxy []string, _ error) {
	queues, topics, err := s.localResources(ctx, a.Namespace())
	if err != nil {
		return nil, err
	}

	for _, q := range queues {
		if err := s.attachment.Link(ctx, q); err != nil && !force {
			return nil, err
		}
	}

	for _, t := range topics {
		if err := s.revertIfBlocked(ctx, t.Name); err != nil {
			return nil, err
		}
		state, err := s.attachment.Resource(ctx, topicResource(t.Name.Name))
		if err != nil {
			return nil, err
		}
		if !state.IsLocal {
			inProxy = append(inProxy, t.Name.Name)
		}
	}

	if len(inProxy) > 0 && !force {
		return nil, invalid("these topics are still in the stage proxy: %s. Switch them to local, or point their publishers at AWS "+
			"and use --force, which removes them from this server and leaves them on AWS", strings.Join(inProxy, ", "))
	}
	return inProxy, nil
}

func (s *Service) setDetaching(ctx context.Context, detaching bool) error {
	return s.attachment.Update(ctx, func(a *upstream.Account) error {
		if !a.Unreadable {
			a.Detaching = detaching
		}
		return nil
	})
}
