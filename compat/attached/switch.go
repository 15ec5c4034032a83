package attached

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/base/audit"
	"queues/engine/topic"
	"queues/engine/upstream"
	"queues/protocol/sns"
)

// fifoTopicAdvice explains how a FIFO topic and its queues are switched.
const fifoTopicAdvice = "The publishers of a FIFO topic must pause while its queues go from pull to local and the topic follows. " + upstream.PauseConditions

// AcceptRemovalsFlag is the flag of "queues migrate switch" that sets [upstream.SwitchParams].AcceptRemovals.
const AcceptRemovalsFlag = "--accept-removals"

// SwitchQueue moves a queue to the migration stage p.To with [upstream.Service.Switch]. A queue of the
// attached AWS account is synced before it advances, and rolling it back from Local also rolls back the
// topics that deliver to it. A rollback to Proxy includes the queue's dead-letter queues. Repeating a switch with
// p.AcceptRemovals applies the deletions on AWS that a sync has reported. The operator must have accepted the
// [Service.QueueEffects].
func (s *Service) SwitchQueue(ctx context.Context, who engine.Principal, name engine.QueueName, p upstream.SwitchParams) (upstream.Switched, error) {
	done, err := s.switchOneQueue(ctx, who, name, p)
	if err != nil || p.To != upstream.Proxy {
		return done, err
	}

	done.DeadLetterQueues, err = s.rollBackDeadLetterQueues(ctx, who, name, p)
	return done, err
}

// switchOneQueue is like [Service.SwitchQueue] without the dead-letter queues.
func (s *Service) switchOneQueue(ctx context.Context, who engine.Principal, name engine.QueueName, p upstream.SwitchParams) (upstream.Switched, error) {
	done, err := s.syncAndSwitch(ctx, who, name, p)
	if err != nil {
		return done, err
	}

	// The switch has happened, so a failed lookup only omits the notes, which the status repeats.
	if q, err := s.engine.LookupName(ctx, name); err == nil {
		access := s.newAccessCheck(name.Namespace)
		done.Findings = append(done.Findings, access.denialNotes(access.onQueue(q))...)
	}
	return done, nil
}

func (s *Service) syncAndSwitch(ctx context.Context, who engine.Principal, name engine.QueueName, p upstream.SwitchParams) (upstream.Switched, error) {
	if !s.engine.IsAttached(name.Namespace) || !p.To.IsTarget() {
		return s.options.Upstreams.Switch(ctx, who, name, p)
	}

	if _, err := s.requireAttached(ctx, who); err != nil {
		return upstream.Switched{}, err
	}

	g, err := s.engine.Open(ctx, who, engine.ActionConfigure, name)
	if err != nil {
		return upstream.Switched{}, err
	}

	before, err := s.options.Upstreams.StatusOf(ctx, g.Queue)
	if err != nil {
		return upstream.Switched{}, err
	}

	findings, err := s.syncForSwitch(ctx, who, queueResource(name.Name), before.Target, p)
	if err != nil {
		return upstream.Switched{}, err
	}

	var reverted []topic.Name
	if before.Stage == upstream.Local && p.To != upstream.Local {
		if reverted, err = s.topicsToRevert(ctx, who, name, p); err != nil {
			return upstream.Switched{}, err
		}
	}

	acceptsRemovals := p.AcceptRemovals == name.Name && p.To == before.Target
	if before.Stage == upstream.Proxy && p.To != upstream.Proxy {
		notes, err := s.requireSources(ctx, who, g.Queue, p.Force)
		if err != nil {
			return upstream.Switched{}, err
		}
		findings = append(findings, notes...)
	}

	done, err := s.options.Upstreams.Switch(ctx, who, name, p)
	if acceptsRemovals && engine.HasCode(err, engine.QueueNotFound) {
		return upstream.Switched{Status: before, Findings: findings, Removed: true}, nil
	}
	if err != nil {
		return done, err
	}

	done.Findings = append(findings, done.Findings...)
	for _, t := range reverted {
		done.Findings = append(done.Findings, note("The topic %s returns to proxy, because it delivers to this queue.", t.Name))
		// The queue's switch has happened. If this revert fails, the next publish or sync reverts the topic.
		_ = s.revertIfBlocked(ctx, t)
	}
	return done, nil
}

// topicsToRevert returns the local topics that deliver to a queue, which its rollback takes back to Proxy. It
// returns InvalidUpstream if one of them may not be rolled back.
func (s *Service) topicsToRevert(ctx context.Context, who engine.Principal, queue engine.QueueName, p upstream.SwitchParams) (local []topic.Name, _ error) {
	names, err := s.options.Topics.DeliveringTo(ctx, queue)
	if err != nil {
		return nil, err
	}

	for _, name := range names {
		state, err := s.attachment.Resource(ctx, topicResource(name))
		if err != nil {
			return nil, err
		}
		if !state.IsLocal {
			continue
		}

		t := topic.Name{Namespace: queue.Namespace, Name: name}
		if err := s.checkTopicRollback(ctx, who, t, state, p); err != nil {
			return nil, invalid("its rollback includes the topic %s: %s", name, textOf(err))
		}
		local = append(local, t)
	}
	return local, nil
}

// checkTopicRollback returns InvalidUpstream if publishes to a topic would fail in Proxy, unless p.Force is set.
func (s *Service) checkTopicRollback(ctx context.Context, who engine.Principal, name topic.Name, state upstream.Resource, p upstream.SwitchParams) error {
	switch {
	case p.Force:
		return nil
	case slices.Contains(state.Missing, missingTopic):
		return invalid("every publish would fail, because the topic %s was deleted on AWS. Restore it on AWS, or use --force", name.Name)
	case !state.IsLocal:
		return nil
	}

	defer waitForAWS(who.Request)()
	return upstream.CheckRollback(ctx, func(ctx context.Context) error {
		c, err := s.connect()
		if err != nil {
			return err
		}

		if _, err := read[sns.GetTopicAttributesOutput](ctx, c, sns.Service, sns.GetTopicAttributes, &sns.GetTopicAttributesInput{TopicARN: new(name.ARN())}); err != nil {
			return err
		}
		return c.probePublish(ctx, name)
	})
}

func note(format string, args ...any) upstream.Finding {
	return upstream.Finding{Level: upstream.Note, Text: fmt.Sprintf(format, args...)}
}

// syncForSwitch syncs a resource if the switch moves it forward or accepts removals, and returns notes about
// removals that it keeps or a failed sync. A rollback does not depend on a sync.
func (s *Service) syncForSwitch(
	ctx context.Context, who engine.Principal, name upstream.ResourceName, from upstream.Stage, p upstream.SwitchParams,
) ([]upstream.Finding, error) {
	state, err := s.attachment.Resource(ctx, name)
	if err != nil {
		return nil, err
	}

	r := request{Service: s}
	r.caller.Request = who.Request
	isForward := slices.Index(upstream.Stages, p.To) > slices.Index(upstream.Stages, from)
	if isForward {
		// A queue in Pull may become Local without a sync, because that is the way out of an AWS outage.
		if err := r.syncNow(ctx, name, ordinary); err != nil {
			if from == upstream.Proxy {
				return nil, err
			}
			return []upstream.Finding{note("It keeps its previous policy and settings, because %s.", textOf(err))}, nil
		}
	}

	if p.To != from || len(state.Missing) == 0 {
		return nil, nil
	}

	removed := strings.Join(state.Missing, ", ")
	if p.AcceptRemovals != name.Name {
		return []upstream.Finding{note("This server keeps what was removed on AWS: %s. To remove that here too, add %s.", removed, AcceptRemovalsFlag)}, nil
	}

	if p.DryRun {
		return nil, nil
	}

	if err := r.syncNow(ctx, name, acceptingRemovals); err != nil {
		return nil, err
	}

	state, err = s.attachment.Resource(ctx, name)
	switch {
	case err != nil || len(state.Missing) == 0:
		return nil, err
	case state.Changed.IsZero():
		return nil, invalid("AWS reports that the %s does not exist, but it still holds messages on this server: consume them first, or call DeleteQueue, which deletes the local queue and its messages", name)
	}
	return nil, invalid("the %s was changed in the last minute, so AWS may still report its old configuration: try again in a minute", name)
}

// TopicSwitched is the result of a topic's switch. Its fields are as in [upstream.Switched].
type TopicSwitched struct {
	Findings []upstream.Finding
	Removed  bool
}

// SwitchTopic sets whether publishes to a topic of the attached account are forwarded to AWS (Proxy) or
// served by this server (Local). If the switch is blocked, it returns InvalidUpstream with the reasons.
//
// A FIFO topic becomes Local only with p.SendersPaused. p.Force rolls back although AWS fails or has deleted
// the topic, and accepts an unreadable data protection policy. Repeating a switch with p.AcceptRemovals applies the deletions
// on AWS that a sync has reported.
func (s *Service) SwitchTopic(ctx context.Context, who engine.Principal, name topic.Name, p upstream.SwitchParams) (done TopicSwitched, _ error) {
	before, err := s.topicToSwitch(ctx, who, name, p.To)
	if err != nil {
		return done, err
	}

	done.Findings, err = s.syncForSwitch(ctx, who, topicResource(name.Name), stageOf(before), p)
	if err != nil {
		return done, err
	}

	acceptsRemovals := p.AcceptRemovals == name.Name && p.To == stageOf(before)
	t, err := s.options.Topics.Open(ctx, server, engine.ActionInspect, name)
	done.Removed = engine.HasCode(err, engine.TopicNotFound)
	if acceptsRemovals && done.Removed {
		return done, nil
	}
	if err != nil {
		return done, err
	}
	if acceptsRemovals && p.DryRun {
		return done, nil
	}

	risks, err := s.checkTopicSwitch(ctx, who, t, p)
	if err != nil {
		return done, err
	}
	access := s.newAccessCheck(name.Namespace)
	denialNotes := access.denialNotes(access.onTopic(t.Topic))
	done.Findings = slices.Concat(done.Findings, risks, denialNotes)

	if p.DryRun {
		if p.SendersPaused {
			done.Findings = append(done.Findings, s.countsOnAWS(ctx, who, t)...)
		}
		return done, nil
	}

	ctx, cancel := engine.Detach(ctx)
	defer cancel()
	after, err := s.setTopicStage(ctx, name, func(state *upstream.Resource) {
		state.IsLocal = p.To == upstream.Local && len(state.AWSOnly) == 0
		state.Reverted = ""
		state.PublishError = ""
	})
	if err != nil {
		return done, err
	}
	if stageOf(after) != p.To {
		return done, invalid("the topic %s got a new subscriber during the switch, and stays in proxy", name.Name)
	}
	return done, nil
}

// topicToSwitch returns a topic's state if the principal may switch the topic, and if to is a stage of topics.
func (s *Service) topicToSwitch(ctx context.Context, who engine.Principal, name topic.Name, to upstream.Stage) (none upstream.Resource, _ error) {
	a, err := s.requireAttached(ctx, who)
	if err != nil {
		return none, err
	}

	switch {
	case a.Namespace() != name.Namespace:
		return none, invalid("only the topics of account %s in %s have a stage", a.ID, a.Region)
	case to != upstream.Proxy && to != upstream.Local:
		return none, invalid("the stage of a topic must be proxy or local, but got %.40q", to)
	}

	if _, err := s.options.Topics.Open(ctx, who, engine.ActionConfigure, name); err != nil {
		return none, err
	}
	return s.attachment.Resource(ctx, topicResource(name.Name))
}

// countsOnAWS returns a note for each of a topic's queues, with the number of messages that AWS reports.
func (s *Service) countsOnAWS(ctx context.Context, who engine.Principal, t topic.Grant) (notes []upstream.Finding) {
	defer waitForAWS(who.Request)()

	names := queuesOf(t)
	isSubscribed := map[engine.QueueID]bool{}
	for _, u := range s.options.Upstreams.All() {
		isSubscribed[u.QueueID] = slices.Contains(names, u.Queue)
	}
	s.options.Upstreams.RefreshCounts(ctx, upstream.CountsTTL, func(id engine.QueueID) bool { return isSubscribed[id] })

	for _, u := range s.options.Upstreams.All() {
		switch {
		case !isSubscribed[u.QueueID]:
		case u.UpstreamCounts == nil || u.Failure != nil:
			notes = append(notes, note("Messages upstream in %s: unknown.", u.Queue.Name))
		default:
			notes = append(notes, note("Messages upstream in %s: %d.", u.Queue.Name, total(*u.UpstreamCounts)))
		}
	}
	return notes
}

func total(c engine.Counts) int64 { return c.Visible + c.InFlight + c.Delayed }

// checkTopicSwitch returns InvalidUpstream if a topic cannot be switched, and otherwise the risks that p.Force accepts.
func (s *Service) checkTopicSwitch(ctx context.Context, who engine.Principal, t topic.Grant, p upstream.SwitchParams) (risks []upstream.Finding, _ error) {
	state, err := s.attachment.Resource(ctx, topicResource(t.Name.Name))
	if err != nil {
		return nil, err
	}
	if p.To == upstream.Proxy {
		return nil, s.checkTopicRollback(ctx, who, t.Name, state, p)
	}

	blockers, err := s.topicBlockers(ctx, t, state)
	if err != nil {
		return nil, err
	}
	if t.Name.FIFO() && !state.IsLocal && !p.SendersPaused {
		blockers = append(blockers, fifoTopicAdvice)
	}
	if risk := protectionRisk(state); risk != "" {
		risks = append(risks, note("%s", risk))
		if !p.Force {
			blockers = append(blockers, risk)
		}
	}

	if len(blockers) > 0 {
		reasons := strings.TrimSuffix(strings.Join(blockers, " "), ".")
		return nil, invalid("the topic %s cannot be switched to local. %s", t.Name.Name, reasons)
	}
	return risks, nil
}

func stageOf(state upstream.Resource) upstream.Stage {
	if state.IsLocal {
		return upstream.Local
	}
	return upstream.Proxy
}

// setTopicStage updates a topic's state, and logs a change of its stage.
func (s *Service) setTopicStage(ctx context.Context, name topic.Name, change func(*upstream.Resource)) (upstream.Resource, error) {
	var before upstream.Stage
	after, err := s.attachment.UpdateResource(ctx, topicResource(name.Name), func(state *upstream.Resource) {
		before = stageOf(*state)
		change(state)
	})
	if err != nil {
		return upstream.Resource{}, err
	}
	if before == stageOf(after) {
		return after, nil
	}

	const setting = "upstream:target"
	s.engine.LogChanges(ctx, "topic", engine.QueueName(name), audit.Settings{setting: string(before)}, audit.Settings{setting: string(stageOf(after))})
	if after.Reverted != "" {
		s.options.Log.LogAttrs(ctx, slog.LevelWarn, "a topic returned to the stage proxy", slog.String("topic", name.Name), slog.String("reason", after.Reverted))
	}
	return after, nil
}
