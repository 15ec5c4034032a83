package reconcile

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"queues/compat"
	"queues/compat/queuefile"
	"queues/engine"
	"queues/engine/consumer/subscription"
)

// planner works out what one file would change.
type planner struct {
	*Service
	caller  Caller
	request Request
	// owner and home identify the file. home is the namespace at its top.
	owner string
	home  engine.Namespace
	// unnamed is true if owner is only the name of the file, which others may have too.
	unnamed bool
	records map[string]record

	steps []*step
	named map[engine.QueueName]*step
	// dropped are the queues that have left the file, and shared is what has left it but stays
	// for other files. orphans are the keys of records whose subjects are gone.
	dropped []*engine.Queue
	shared  []subject
	orphans []string

	topics   topicPlanner
	alarming alarmPlanner

	result   Plan
	problems []string
}

// step is what happens to one queue of the file.
type step struct {
	queuefile.Entry
	creates       bool
	before, after *engine.Queue
	// update holds what differs, apart from redrive and subscription.
	update                        compat.Update
	setsRedrive, setsSubscription bool
	// skipsUpstream is true if the file still has an upstream that was removed by hand.
	setsUpstream, skipsUpstream bool
	// seeds is true if the file's messages are to be sent.
	seeds bool
	// record is nil if the stored one stays.
	record *record
}

// displayName returns the name of a queue, or its ARN if it is in another namespace.
func (p *planner) displayName(name engine.QueueName) string {
	if name.Namespace == p.caller.Home {
		return name.Name
	}
	return compat.QueueARN(name)
}

func (p *planner) note(name engine.QueueName, format string, args ...any) {
	p.noteOn(p.displayName(name), format, args...)
}

func (p *planner) noteOn(label, format string, args ...any) {
	p.result.Notes = append(p.result.Notes, label+": "+fmt.Sprintf(format, args...))
}

func (p *planner) reject(name engine.QueueName, format string, args ...any) {
	p.rejectOn(p.displayName(name), format, args...)
}

func (p *planner) rejectOn(label, format string, args ...any) {
	p.problems = append(p.problems, label+": "+fmt.Sprintf(format, args...))
}

func (p *planner) plan(ctx context.Context, f *queuefile.File) (err error) {
	if p.records, err = p.readAll(ctx); err != nil {
		return err
	}
	for _, e := range f.Entries(p.caller.Home) {
		s := &step{Entry: e}
		if p.named[e.Name] != nil {
			p.reject(e.Name, "the file declares this queue twice")
		}
		p.steps = append(p.steps, s)
		p.named[e.Name] = s
		if err := p.find(ctx, s); err != nil {
			return err
		}
		if err := p.compare(ctx, s); err != nil {
			return err
		}
	}
	for _, s := range p.steps {
		p.checkRedrive(s)
	}
	p.topics.planner = p
	if err := p.topics.planTopics(ctx, f); err != nil {
		return err
	}
	if err := p.findDropped(ctx); err != nil {
		return err
	}
	p.alarming.planner = p
	if err := p.alarming.planAlarms(ctx, f); err != nil {
		return err
	}
	if p.problems != nil {
		return invalid("%s", strings.Join(p.problems, "\n"))
	}
	return nil
}

// checkRedrive rejects a new dead-letter queue that would not accept the queue.
func (p *planner) checkRedrive(s *step) {
	before := s.before.Redrive
	after := s.after.Redrive
	if after == nil || before != nil && before.Target == after.Target {
		return
	}
	if target := p.named[after.Target]; target == nil || !target.after.RedriveAllow.Allows(s.Name) {
		p.reject(s.Name, "the file must declare %s, with no RedriveAllowPolicy that denies this queue", after.Target.Name)
	}
}

// mayAccess reports whether the caller may work in the queue's account.
func (p *planner) mayAccess(name engine.QueueName) bool {
	return p.caller.Operator || name.Account == p.caller.Who.Account
}

func (p *planner) find(ctx context.Context, s *step) (err error) {
	// A declared endpoint is trusted, and a plan would confirm a guessed secret.
	reachesOut := s.Subscription != nil || s.Upstream != nil
	if !p.mayAccess(s.Name) || reachesOut && !p.caller.Operator {
		return &engine.Error{Code: engine.AccessDenied, Text: "a file with subscriptions or upstreams, or with queues of another account, needs queue:Operate"}
	}
	if err := p.allowed(ctx, engine.Access{Who: p.caller.Who, Name: s.Name}, engine.ActionInspect, engine.ActionListTags); err != nil {
		return err
	}
	s.before, err = p.Engine.LookupName(ctx, s.Name)
	if engine.HasCode(err, engine.QueueNotFound) {
		s.before = compat.DefaultQueue(s.Name)
		s.creates = true
		return nil
	}
	return err
}

// keys returns the settings that the file names.
func (s *step) keys() []string {
	keys := slices.Collect(maps.Keys(s.Attributes))
	for key := range s.Tags {
		keys = append(keys, tagPrefix+key)
	}
	for key, named := range map[string]bool{
		keyPolicy: s.Policy != nil, keyRedrive: s.Redrive != nil, keySubscription: s.Subscription != nil, keyUpstream: s.Upstream != nil,
	} {
		if named {
			keys = append(keys, key)
		}
	}
	return keys
}

func (p *planner) compare(ctx context.Context, s *step) error {
	sub, err := p.readableSubscription(ctx, s.before)
	if err != nil {
		return err
	}
	source, err := p.upstreamOf(ctx, s.before)
	if err != nil {
		return err
	}
	have := settingsOf(s.before, sub)
	have[keyUpstream] = upstreamSetting(source)
	keys := s.keys()
	left := p.leftovers(s.before.ID.String(), keys, have, settingsOf(compat.DefaultQueue(s.Name), nil))
	if p.request.Prune {
		keys = append(keys, left...)
		left = nil
	}
	slices.Sort(keys)
	attributes := p.project(s, keys)
	if sub, err = p.planSubscription(ctx, s, sub == nil); err != nil {
		return err
	}
	want := settingsOf(s.after, sub)
	if want[keyUpstream], err = p.planUpstream(ctx, s, source, keys); err != nil {
		return err
	}
	if s.skipsUpstream {
		have[keyUpstream] = want[keyUpstream]
	}
	change := Change{Action: "update", Queue: p.displayName(s.Name)}
	s.update = compat.Update{Attributes: map[string]string{}, Tags: map[string]string{}}
	if s.creates {
		have = nil
		change.Action = "create"
	}
	for _, key := range keys {
		if have[key] != want[key] {
			change.Differences = append(change.Differences, Difference{Setting: key, Server: have[key], File: want[key]}.redactedUnless(p.caller.Operator))
			s.set(key, attributes[key])
		} else if key == keySubscription && s.setsSubscription {
			change.Differences = append(change.Differences, Difference{Setting: key, Server: "a secret", File: "another secret"})
		}
	}
	s.seeds = len(s.Messages) > 0 && s.creates && p.Seeds && !p.request.repeated
	if s.seeds {
		change.Differences = append(change.Differences, Difference{Setting: "messages", File: strconv.Itoa(len(s.Messages))})
	} else if len(s.Messages) > 0 && !p.Seeds {
		p.note(s.Name, `its messages are skipped: only "queues dev" sends them.`)
	}
	if s.creates || change.Differences != nil {
		p.result.Changes = append(p.result.Changes, change)
	}
	s.record = p.claim(p.queueSubject(ctx, s.before), want.only(s.keys()), left)
	return p.checkRetention(ctx, s)
}

// checkRetention rejects a retention that would delete messages at once. Somebody may have
// raised it by hand to save them.
func (p *planner) checkRetention(ctx context.Context, s *step) error {
	if s.creates || s.after.Retention >= s.before.Retention {
		return nil
	}
	p.note(s.Name, "the shorter retention deletes messages that are older than %s.", s.after.Retention)
	n, err := p.counts(ctx, s.before)
	hasOlder := !n.Oldest.IsZero() && p.Engine.Clock().Now().Sub(n.Oldest) >= s.after.Retention
	if hasOlder && !p.request.DeleteMessages {
		p.reject(s.Name, `a retention of %s would delete messages now: write MessageRetentionPeriod: %.0f, or run "queues apply --delete-messages"`,
			s.after.Retention, s.before.Retention.Seconds())
	}
	return err
}

// leftovers returns the settings that this file no longer declares but that are still in effect.
func (p *planner) leftovers(id string, keys []string, have, defaults settings) []string {
	old := p.records[id]
	left := slices.DeleteFunc(slices.AppendSeq(slices.Clone(old.Left), maps.Keys(old.Settings)), func(key string) bool {
		return old.Owner != p.owner || slices.Contains(keys, key) || have[key] == defaults[key]
	})
	slices.Sort(left)
	return left
}

// project works out the queue after the step, and returns the attributes to set. A key
// that the file does not name goes back to its default.
func (p *planner) project(s *step, keys []string) map[string]string {
	attributes := map[string]string{}
	values := compat.DefaultAttributes(s.Name)
	values[keyPolicy] = string(s.Policy)
	maps.Copy(values, s.Attributes)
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
		p.reject(s.Name, "the queue would have more than %d tags", compat.MaxTags)
	}
	if r := s.Redrive; r != nil {
		s.after.Redrive = &engine.Redrive{Target: engine.QueueName{Namespace: s.Name.Namespace, Name: r.DeadLetterQueue}, MaxReceives: r.MaxReceiveCount}
	}
	after, rejected := compat.WithAttributes(s.after, attributes, p.Engine.Guarded())
	switch {
	case rejected == nil:
		s.after = after
		if err := after.CheckLimits(s.before.Tags); err != nil {
			p.reject(s.Name, "%v", err)
		}
		if err := p.Engine.CheckStrict(&s.before.Settings, after); err != nil {
			p.reject(s.Name, "%v", err)
		}
	case rejected.Cause != nil:
		p.reject(s.Name, "%s %v", rejected.Message, rejected.Cause)
	default:
		p.reject(s.Name, "%s", rejected.Message)
	}
	return attributes
}

// planSubscription returns the declared subscription, without secrets; nil for none.
func (p *planner) planSubscription(ctx context.Context, s *step, isNew bool) (sub *subscription.Subscription, err error) {
	if s.Subscription == nil {
		return nil, nil
	}
	sub, s.setsSubscription, err = p.Subscriptions.Preview(ctx, s.after, s.Subscription.AsChange())
	if engine.HasCode(err, engine.InvalidSubscription) || engine.HasCode(err, engine.InvalidEndpoint) {
		p.reject(s.Name, "subscription: %v", err)
		return sub, nil
	}
	if isNew && s.Subscription.SigningSecret.Value == "" {
		p.note(s.Name, "the subscription gets a random secret. Set signingSecret if the endpoint checks signatures.")
	}
	return sub, err
}

// set notes that a setting must be written.
func (s *step) set(key, attribute string) {
	tag, isTag := strings.CutPrefix(key, tagPrefix)
	value, stays := s.after.Tags[tag]
	switch {
	case isTag && stays:
		s.update.Tags[tag] = value
	case isTag:
		s.update.Untag = append(s.update.Untag, tag)
	case key == keyRedrive:
		s.setsRedrive = true
	case key == keySubscription:
		s.setsSubscription = true
	case key == keyUpstream:
		s.setsUpstream = true
	default:
		s.update.Attributes[key] = attribute
	}
}
