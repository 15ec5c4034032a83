package reconcile

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"queues/compat"
	"queues/compat/effects"
	"queues/engine"
	"queues/engine/upstream"
)

// withoutForce is the force argument for the removal of an upstream, which a file never forces.
const withoutForce = false

// upstreamOf returns the status of a queue's own upstream, or nil. Files do not describe the
// upstreams that come from an attached account.
func (s *Service) upstreamOf(ctx context.Context, q *engine.Queue) (*upstream.Status, error) {
	if !q.HasUpstream || s.Upstreams == nil || s.Engine.IsAttached(q.Name.Namespace) {
		return nil, nil
	}
	status, err := s.Upstreams.StatusOf(ctx, q)
	if err != nil {
		return nil, ignoreCode(err, engine.UpstreamNotFound)
	}
	return &status, nil
}

// upstreamSetting formats an upstream's address for [settings], or returns "" for nil. It omits the stage,
// which files never change.
func upstreamSetting(u *upstream.Status) string {
	if u == nil {
		return ""
	}
	return jsonOf(u.Address)
}

// planUpstream validates a change to a queue's upstream, and returns the upstream setting after the apply.
// have is the current upstream, or nil.
func (p *planner) planUpstream(ctx context.Context, s *queueStep, have *upstream.Status, keys []string) (want string, err error) {
	declared := s.Upstream
	switch {
	case declared == nil && have != nil && slices.Contains(keys, keyUpstream): // it is pruned
		return "", p.checkDetach(ctx, s.resource, have)
	case declared == nil:
		return upstreamSetting(have), nil
	}

	for _, other := range p.steps {
		isShared := other != s && other.Upstream != nil && other.Upstream.URL == declared.URL
		if isShared {
			p.reject(s.resource, "the file gives that upstream to %s too", p.rules.QueueLabel(other.Name))
		}
	}

	want = jsonOf(declared.Address)
	if have == nil && p.records[s.id].Settings[keyUpstream] != want {
		// Other failures are accepted, because a server must start with its file while AWS is down.
		remote, err := p.Upstreams.DescribeAddress(ctx, p.caller.Who, declared.Address)
		if errors.Is(err, upstream.ErrMissing) {
			p.reject(s.resource, "its upstream does not exist, or the server's AWS credentials cannot see it: check the URL and the profile")
		}
		p.planUpstreamSettings(s, remote)
	}

	first := cmp.Or(declared.Stage, upstream.Proxy)
	switch {
	case have != nil && declared.Stage != "" && have.Target != first:
		p.note(s.resource, `its upstream stays in the stage %s: the file sets only the initial stage, and "queues migrate switch" changes it.`, have.Target)
	case have == nil && p.records[s.id].Settings[keyUpstream] == want:
		// Adding it again would send everything to a queue that may be gone.
		p.note(s.resource, `its upstream was removed and will not be added again: delete "upstream" from the file.`)
		s.skipsUpstream = true
		return want, nil
	case have == nil && s.exists:
		n, err := p.messages(ctx, s.before)
		if err != nil {
			return "", err
		}
		if n > 0 {
			p.reject(s.resource, "the queue has messages (%d), and must be empty to get an upstream", n)
		}
	}

	if have == nil && first != upstream.Proxy {
		p.warnOfStage(s, first)
	}

	// An existing upstream gets the warning too, because the server may have had no access keys when it was added.
	if p.Engine.HasAuthorizer() && have == nil {
		p.warn(s.resource, effects.Warning("policy", "%s", upstream.PolicyWarning))
	} else if p.Engine.HasAuthorizer() {
		p.note(s.resource, "%s", upstream.PolicyWarning)
	}
	return want, p.rejectIfInvalid(s.resource, p.Upstreams.CheckAddress(s.Name, declared.Address))
}

// planUpstreamSettings chooses the settings that a queue takes from a new upstream. remote is nil if that cannot be read.
func (p *planner) planUpstreamSettings(s *queueStep, remote *upstream.Description) {
	s.takes = compat.UnsetAttributes(s.after, s.keys())
	if remote == nil && len(s.takes) > 0 {
		p.note(s.resource, "its upstream has not been read yet. It takes the upstream's settings later, and forwards no call until then.")
	}

	for _, d := range upstream.Differences(s.after, remote) {
		if slices.Contains(s.takes, d.Attribute) {
			p.note(s.resource, "it takes %s %s from its upstream.", d.Attribute, d.Remote)
		}
	}
}

// keepDeclared writes a declared attribute that the queue has yet to take from its upstream, although its value is
// unchanged. Without the write, the upstream's value would replace it.
func (s *queueStep) keepDeclared(have, want settings) {
	for _, name := range s.before.Awaited {
		if value, isDeclared := s.Attributes[name]; isDeclared && have[name] == want[name] {
			s.update.Attributes[name] = value
		}
	}
}

// DeclaredKeys returns the keys of the settings that a file declares for the queue with the ID, such as the names of
// attributes. It checks no permissions.
func (s *Service) DeclaredKeys(ctx context.Context, id engine.QueueID) ([]string, error) {
	r, err := declarations.Get(ctx, s.Engine, id.String())
	if err != nil || r.Dropped {
		return nil, err
	}
	return slices.Collect(maps.Keys(r.Settings)), nil
}

// warnOfStage describes an upstream that skips the stage proxy, and with it the checks of a switch.
func (p *planner) warnOfStage(s *queueStep, stage upstream.Stage) {
	text := "its upstream starts in the stage %s, so this server takes the upstream's messages at once, and consumers that still poll the upstream miss them."
	if stage == upstream.Local {
		text += " Messages that are sent to this server no longer reach the upstream."
	}
	p.warn(s.resource, effects.Warning("stage", text+` Without "stage" in the file, "queues migrate switch" checks for such consumers first.`, stage))
}

// planDroppedUpstream rejects the pruning of a queue whose upstream the file may not detach.
func (p *planner) planDroppedUpstream(ctx context.Context, r *resource, q *engine.Queue) error {
	have, err := p.upstreamOf(ctx, q)
	if err != nil {
		return err
	}
	if have == nil {
		return nil
	}

	p.addWrite(r, func(ctx context.Context) error { return p.removeUpstream(ctx, q.Name) })
	return p.checkDetach(ctx, r, have)
}

// checkDetach rejects the removal of an upstream, except in development. A detach needs an operator's confirmation, and
// files are also applied unattended.
func (p *planner) checkDetach(ctx context.Context, r *resource, u *upstream.Status) error {
	if p.Upstreams.OnlyProxies() && u.Stage == upstream.Proxy {
		return p.rejectIfInvalid(r, p.Upstreams.CheckRemoval(ctx, p.caller.Who, u.Queue, withoutForce))
	}

	p.reject(r, `a file cannot detach an upstream, because that needs confirmation: keep "upstream" in the file until you have run "queues migrate detach %s"`, u.Queue.Name)
	return nil
}

func (p *planner) removeUpstream(ctx context.Context, name engine.QueueName) error {
	return ignoreCode(p.Upstreams.Remove(ctx, p.caller.Who, name, withoutForce), engine.UpstreamNotFound)
}

func (p *planner) rejectIfInvalid(r *resource, err error) error {
	if engine.HasCode(err, engine.InvalidUpstream) {
		p.reject(r, "%v", err)
		return nil
	}
	return err
}

// deadLetterQueuesFirst orders the steps so that dead-letter queues precede their sources, except in a
// cycle. A source can start pulling only if its dead-letter queue already has an upstream.
func (p *planner) deadLetterQueuesFirst() (ordered []*queueStep) {
	seen := map[*queueStep]bool{}
	var add func(*queueStep)
	add = func(s *queueStep) {
		if s == nil || seen[s] {
			return
		}
		seen[s] = true
		if r := s.after.Redrive; r != nil {
			add(p.named[r.Target])
		}
		ordered = append(ordered, s)
	}

	for _, s := range p.steps {
		add(s)
	}
	return ordered
}

func (p *planner) putUpstream(ctx context.Context, s *queueStep) error {
	switch {
	case !s.setsUpstream:
		return nil
	case s.Upstream == nil:
		return p.removeUpstream(ctx, s.Name)
	}

	_, err := p.Upstreams.Add(ctx, p.caller.Who, s.Name, s.Upstream.Address, cmp.Or(s.Upstream.Stage, upstream.Proxy), s.takes...)
	return err
}

// checkAttached rejects a change that an attached AWS account forbids, before anything is applied.
// A file may still give an attached queue a consumer.
func (p *planner) checkAttached(r *resource, diffs []Difference) {
	if !r.kind.hasRecord() {
		return
	}

	isCreated := !r.exists && r.kind != ofSubscriber
	isConfigured := !r.exists || slices.ContainsFunc(diffs, func(d Difference) bool { return d.Setting != keySubscription })
	switch {
	case isConfigured && p.Engine.IsAttached(r.name.Namespace):
		p.reject(r, "%v", engine.ErrAttached)
	case isCreated && p.Engine.IsAttachedInOtherRegion(r.name.Namespace):
		p.reject(r, "%v", engine.ErrRegionNotAttached)
	}
}
