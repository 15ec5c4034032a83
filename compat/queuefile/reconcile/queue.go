package reconcile

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"queues/compat"
	"queues/compat/effects"
	"queues/compat/queuefile"
	"queues/engine"
	"queues/engine/consumer/subscription"
	"queues/engine/topic"
	"queues/protocol"
)

// queueStep holds the planned changes for one queue in the file.
type queueStep struct {
	queuefile.Entry
	*resource
	before *engine.Queue
	after  *engine.Queue
	// pushBefore and pushAfter are the queue's push subscription, or nil.
	pushBefore *subscription.Subscription
	pushAfter  *subscription.Subscription
	// update holds the changes to attributes and tags.
	update           compat.Update
	setsRedrive      bool
	setsSubscription bool
	// skipsUpstream is true if the file still has an upstream that was removed by hand.
	setsUpstream  bool
	skipsUpstream bool
	// takes names the settings that the queue takes from a new upstream.
	takes []string
	// formerUses are the references of the subscribers that the apply gives another dead-letter queue.
	formerUses []reference
	// seeds is true if the file's messages are to be sent.
	seeds bool
	// isSmallArchive is true if the queue is a new archive that gets a small size for lack of disk space.
	isSmallArchive bool
	// grants are the topics that the queue must allow although the file gives it no policy. newGrants
	// are the topics for which that takes a new statement.
	grants    []topic.Name
	newGrants []topic.Name
	// granted is the new value of [record].Granted.
	granted []string
}

// queueResource returns the identity, display name and permission check with which the planner tracks a
// queue. q is nil if the queue does not exist yet.
func (p *planner) queueResource(ctx context.Context, name engine.QueueName, q *engine.Queue) *resource {
	r := &resource{resourceKey: queueKey(name), subject: Change{Queue: p.rules.QueueLabel(name)}, exists: q != nil}
	if r.exists {
		r.id = q.ID.String()
		r.mayConfigure = func() bool { return p.Engine.May(ctx, p.caller.Who, engine.ActionConfigure, q) }
	}
	return r
}

func (p *planner) planQueues(ctx context.Context, f *queuefile.File) error {
	grants := f.ImpliedGrants(p.caller.Home)
	entries := f.Entries(p.caller.Home)
	sizes := archiveSizes{engine: p.Engine, entries: entries}
	for _, e := range entries {
		e.Queue = cmp.Or(p.request.holdsBack.substitutes[e.Name], e.Queue)
		s := &queueStep{Entry: e, grants: grants[e.Name]}
		if err := p.loadQueue(ctx, s); err != nil {
			return err
		}
		if err := sizes.resolve(ctx, s); err != nil {
			return err
		}
		p.declare(s.resource)
		p.steps = append(p.steps, s)
		p.named[e.Name] = s
		if err := p.compareQueue(ctx, s); err != nil {
			return err
		}
	}

	for _, s := range p.steps {
		p.checkRedrive(s)
		if err := p.checkArchive(ctx, s); err != nil {
			return err
		}
		p.addReferences(redriveReferences(s.after)...)
		p.addReferences(archiveReferences(s.after)...)
		p.addPermissionCheck(func(ctx context.Context) error { return p.authorizeQueue(ctx, s) })
	}

	p.addQueueWrites()
	p.markSmallArchives()
	return nil
}

// checkRedrive makes the plan fail if a queue gets a new dead-letter queue that the configuration file
// does not declare, or whose RedriveAllowPolicy denies the source queue.
func (p *planner) checkRedrive(s *queueStep) {
	before := s.before.Redrive
	after := s.after.Redrive
	keepsTarget := before != nil && after != nil && before.Target == after.Target
	if after == nil || keepsTarget {
		return
	}
	if target := p.named[after.Target]; target == nil || !target.after.RedriveAllow.Allows(s.Name) {
		p.reject(s.resource, "the file must declare %s, with no RedriveAllowPolicy that denies this queue", after.Target.Name)
	}
}

// loadQueue authorizes the caller and sets s.before to the current queue, or to the defaults if the queue
// does not exist.
func (p *planner) loadQueue(ctx context.Context, s *queueStep) (err error) {
	// Only operators may declare endpoints, because the server trusts them, and because a plan would
	// confirm a guessed secret.
	needsOperator := s.Subscription != nil || s.Upstream != nil
	lacksPermission := needsOperator && !p.caller.Operator
	if !p.mayAccess(s.Name) || lacksPermission {
		return &engine.Error{Code: engine.AccessDenied, Text: "a file with subscriptions or upstreams, or with queues of another account, needs queue:Operate"}
	}
	if err := p.checkQueueAccess(ctx, engine.Access{Who: p.caller.Who, Name: s.Name}, engine.ActionInspect, engine.ActionListTags); err != nil {
		return err
	}

	s.before, err = p.Engine.LookupName(ctx, s.Name)
	if engine.HasCode(err, engine.QueueNotFound) {
		s.before = compat.DefaultQueue(s.Name)
		s.resource = p.queueResource(ctx, s.Name, nil)
		return nil
	}
	if err != nil {
		return err
	}

	s.resource = p.queueResource(ctx, s.Name, s.before)
	return nil
}

// keys returns the keys of the queue settings that the file declares.
func (s *queueStep) keys() []string {
	keys := settingKeys(s.Attributes, s.Tags)
	for key, isDeclared := range map[string]bool{
		keyPolicy:       s.Policy != nil,
		keyRedrive:      s.Redrive != nil,
		keySubscription: s.Subscription != nil,
		keyUpstream:     s.Upstream != nil,
	} {
		if isDeclared {
			keys = append(keys, key)
		}
	}
	return keys
}

// compareQueue adds the differences between a queue and its declaration to the plan, and records the
// necessary writes in s. It also plans to make the configuration file the owner of the declared settings.
func (p *planner) compareQueue(ctx context.Context, s *queueStep) (err error) {
	if s.exists {
		if s.pushBefore, err = p.readableSubscription(ctx, s.before); err != nil {
			return err
		}
	}

	source, err := p.upstreamOf(ctx, s.before)
	if err != nil {
		return err
	}

	have := settingsOf(s.before, s.pushBefore)
	have[keyUpstream] = upstreamSetting(source)
	declared := s.keys()
	pruned, left := p.droppedSettings(s.resource, declared, have, settingsOf(compat.DefaultQueue(s.Name), nil))
	keys := slices.Concat(declared, pruned)

	attributes := p.projectQueue(s, keys)
	if s.pushAfter, err = p.planSubscription(ctx, s, s.pushBefore == nil); err != nil {
		return err
	}

	want := settingsOf(s.after, s.pushAfter)
	if want[keyUpstream], err = p.planUpstream(ctx, s, source, keys); err != nil {
		return err
	}
	if s.skipsUpstream {
		have[keyUpstream] = want[keyUpstream]
	}
	if !s.exists {
		clear(have) // the plan of a new queue also lists settings that equal their defaults
	}

	owned := want.only(declared)
	current := have.only(grantKeys)
	// Settings omit secrets, so if a changed subscription has equal settings, a secret has changed.
	if s.setsSubscription && have[keySubscription] == want[keySubscription] {
		have[keySubscription] = oldSecret
		want[keySubscription] = newSecret
	}

	diffs := p.guardTakeovers(s.resource, differences(keys, have, want), current, owned)
	if _, ownsConsumer := owned[keySubscription]; !ownsConsumer {
		s.setsSubscription = false
	}
	diffs = p.withoutManualChanges(s.resource, diffs, owned)
	if s.exists && leavesPolicy(diffs, have, want) {
		keepEntry(s.after.Extra, s.before.Extra, engine.ExtraPolicy)
	}
	if s.before.Damage != engine.NoDamage {
		// Setting the retention would accept the other settings unchecked, and a refusal would keep the server from starting.
		diffs = slices.DeleteFunc(diffs, func(d Difference) bool { return d.Setting == keyRetention })
		p.note(s.resource, `its stored settings are corrupt, so its retention is not set. "queues status" says how to repair it.`)
	}
	diffs = append(diffs, p.listedTags(s, have)...)
	p.allowTopics(ctx, s)
	s.setUpdate(diffs, attributes)
	s.keepDeclared(have, want)
	if len(s.newGrants) > 0 {
		if s.replacesPolicy() { // a pruned policy must not leave the topics without access in between
			s.update.Attributes[keyPolicy] = compat.PolicyOf(s.after)
		}
		diffs = slices.DeleteFunc(diffs, func(d Difference) bool { return d.Setting == keyPolicy })
		diffs = append(diffs, Difference{Setting: keyPolicy, Server: have[keyPolicy], File: settingsOf(s.after, nil)[keyPolicy]})
	}

	s.seeds = len(s.Messages) > 0 && !s.exists && p.Seeds && !p.request.repeated
	if s.seeds {
		diffs = append(diffs, Difference{Setting: "messages", File: strconv.Itoa(len(s.Messages))})
	} else if len(s.Messages) > 0 && !p.Seeds {
		p.note(s.resource, `its messages are skipped: only "queues dev" sends them.`)
	}

	if source != nil {
		if err := p.Engine.CheckUpdate(ctx, s.before, s.after); engine.HasCode(err, engine.NotLocal) {
			p.reject(s.resource, "%v", err)
		}
	}

	p.addChange(s.resource, diffs)
	if s.setsSubscription {
		p.pinConsumer(s.resource, current[keySubscription])
	}
	p.claim(s.resource, owned, left)
	p.recordGrants(s)
	return p.checkRetention(ctx, s, owned)
}

// checkRetention rejects a shorter retention period if an operator has raised the period, and the queue still has
// messages that the operator may want to save.
func (p *planner) checkRetention(ctx context.Context, s *queueStep, declared settings) error {
	_, setsRetention := s.update.Attributes[keyRetention]
	if !s.exists || !setsRetention || s.after.Retention >= s.before.Retention || !p.changedByHand(s.resource, keyRetention, declared) {
		return nil
	}

	n, err := p.messages(ctx, s.before)
	if err != nil {
		return err
	}
	if n > 0 {
		const text = "the retention was raised by hand, and the queue's messages could expire under the file's. %s"
		p.warn(s.resource, effects.Loss("retention", text, s.retentionAdvice()))
	}
	return nil
}

// projectQueue sets s.after to the queue as it will be after the apply, and returns the attributes to write.
// Any of the keys that the file does not declare is reset to its default.
func (p *planner) projectQueue(s *queueStep, keys []string) map[string]string {
	attributes := map[string]string{}
	values := compat.DefaultAttributes(s.Name)
	values[keyPolicy] = string(s.Policy)
	values[engine.ExtraManagedKey] = "" // unlike true, the default is valid on a server that cannot encrypt
	maps.Copy(values, s.Attributes)

	// An earlier apply did not store a declared true that equaled the default, so the file asks for nothing new.
	wasApplied := p.records[s.id].Settings[engine.ExtraManagedKey] == "true"
	if wasApplied && s.before.Extra[engine.ExtraManagedKey] == "" && values[engine.ExtraManagedKey] == "true" {
		values[engine.ExtraManagedKey] = ""
	}

	s.after = new(*s.before)
	s.after.Tags = maps.Collect(maps.All(s.before.Tags))
	for _, key := range keys {
		tag, isTag := strings.CutPrefix(key, tagPrefix)
		switch {
		case isTag:
			delete(s.after.Tags, tag)
		case key == keyRedrive:
			s.after.Redrive = nil
		case key != keySubscription && key != keyUpstream:
			attributes[key] = values[key]
		}
	}

	maps.Copy(s.after.Tags, s.Tags)
	if len(s.after.Tags) > compat.MaxTags {
		p.reject(s.resource, "the queue would have more than %d tags", compat.MaxTags)
	}

	if r := s.Redrive; r != nil {
		s.after.Redrive = &engine.Redrive{Target: engine.QueueName{Namespace: s.Name.Namespace, Name: r.DeadLetterQueue}, MaxReceives: r.MaxReceiveCount}
	}

	after, rejected := compat.WithAttributes(s.after, attributes, p.Engine.HasAuthorizer())
	if rejected != nil {
		p.reject(s.resource, "%s", rejectionText(rejected))
		return attributes
	}

	s.after = after
	if err := after.CheckLimits(s.before.Tags); err != nil {
		p.reject(s.resource, "%v", err)
	}
	if err := p.Engine.CheckSecurity(&s.before.Settings, after); err != nil {
		p.reject(s.resource, "%v", err)
	}
	return attributes
}

// rejectionText returns the message of an SQS error, and its cause if AWS's text omits that.
func rejectionText(rejected *protocol.Error) string {
	if rejected.Cause == nil {
		return rejected.Message
	}
	return fmt.Sprintf("%s %v", rejected.Message, rejected.Cause)
}

// planSubscription validates the queue's declared push subscription and records whether it must be
// written. It returns the subscription without secrets, or nil if none is declared.
func (p *planner) planSubscription(ctx context.Context, s *queueStep, isNew bool) (sub *subscription.Subscription, err error) {
	if s.Subscription == nil {
		return nil, nil
	}

	sub, s.setsSubscription, err = p.Subscriptions.Preview(ctx, s.after, s.Subscription.AsChange())
	if engine.HasCode(err, engine.InvalidSubscription) || engine.HasCode(err, engine.InvalidEndpoint) {
		p.reject(s.resource, "consumer: %v", err)
		return sub, nil
	}
	if err != nil {
		return nil, err
	}

	if isNew && s.Subscription.SigningSecret.Value == "" {
		p.note(s.resource, "the subscription gets a random secret. Set signingSecret if the endpoint checks signatures.")
	}
	return sub, nil
}

// setUpdate records in s which writes make the queue match its declaration. Differences in attributes and
// tags go into s.update. The redrive policy, push subscription and upstream each set a flag, because they
// are written separately.
func (s *queueStep) setUpdate(diffs []Difference, attributes map[string]string) {
	var attributesAndTags []Difference
	for _, d := range diffs {
		switch d.Setting {
		case keyRedrive:
			s.setsRedrive = true
		case keySubscription:
			s.setsSubscription = true
		case keyUpstream:
			s.setsUpstream = true
		default:
			attributesAndTags = append(attributesAndTags, d)
		}
	}

	s.update = updateFor(attributesAndTags, attributes, s.after.Tags)
}

func (p *planner) open(ctx context.Context, action engine.Action, q *engine.Queue) (engine.Grant, error) {
	return p.Engine.OpenQueue(ctx, engine.Access{Who: p.caller.Who, Action: action}, q)
}

func (p *planner) counts(ctx context.Context, q *engine.Queue) (engine.Counts, error) {
	g, err := p.open(ctx, engine.ActionInspect, q)
	if err != nil {
		return engine.Counts{}, err
	}
	return g.Counts(ctx)
}

func (p *planner) messages(ctx context.Context, q *engine.Queue) (int64, error) {
	n, err := p.counts(ctx, q)
	if err != nil {
		return 0, err
	}
	return n.Visible + n.InFlight + n.Delayed, nil
}
