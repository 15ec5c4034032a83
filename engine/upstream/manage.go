package upstream

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/auth"
	"queues/engine/base/audit"
)

var errUnreadable = &engine.Error{
	Code: engine.InvalidUpstream,
	Text: "the stored upstream is corrupt or from a newer version: upgrade the server, or remove the upstream by force and add it again",
}

func invalid(format string, args ...any) error {
	return &engine.Error{Code: engine.InvalidUpstream, Text: fmt.Sprintf(format, args...)}
}

// settingsLag is how long another node may take to see a queue's new settings.
const settingsLag = time.Second

// openToOperate returns the queue if the principal may change its upstream.
func (s *Service) openToOperate(ctx context.Context, who engine.Principal, name engine.QueueName) (*engine.Queue, error) {
	g, err := s.engine.Open(ctx, who, engine.ActionConfigure, name)
	_, isServer := who.Identity.(auth.Server)
	if err == nil && !isServer && !s.o.IsOperator(ctx, who) {
		err = &engine.Error{Code: engine.AccessDenied, Text: "an upstream is called with the server's own credentials, so that needs queue:Operate"}
	}
	return g.Queue, err
}

// find returns a queue's link if the principal may change its upstream. It returns UpstreamNotFound if the
// queue has none.
func (s *Service) find(ctx context.Context, who engine.Principal, name engine.QueueName) (*link, error) {
	q, err := s.openToOperate(ctx, who, name)
	if err != nil {
		return nil, err
	}
	return s.require(ctx, q)
}

// require reloads a queue's link from the store, or returns UpstreamNotFound.
func (s *Service) require(ctx context.Context, q *engine.Queue) (*link, error) {
	l, err := s.refresh(ctx, q.ID)
	if err == nil && l == nil {
		err = &engine.Error{Code: engine.UpstreamNotFound, Text: "the queue " + q.Name.Name + " has no upstream"}
	}
	return l, err
}

// StatusOf reads the status of a queue's upstream from the store, or returns UpstreamNotFound. The caller must
// check the permission to inspect the queue.
func (s *Service) StatusOf(ctx context.Context, q *engine.Queue) (Status, error) {
	l, err := s.require(ctx, q)
	if err != nil {
		return Status{}, err
	}
	return l.status(), nil
}

// CheckAddress returns InvalidUpstream if the address is invalid or used by another queue, or if the queue
// already has a different upstream or belongs to the attached account. The queue need not exist.
func (s *Service) CheckAddress(name engine.QueueName, a Address) error {
	if err := s.rejectAttached(name); err != nil {
		return err
	}
	if _, err := s.o.Connect(a); err != nil {
		return invalid("the upstream of %s: %v", name.Name, err)
	}
	for _, l := range s.allLinks() {
		known, _ := l.cached()
		switch {
		case l.name != name && known.URL == a.URL:
			return invalid("the queue %s has that upstream already", l.name.Name)
		case l.name == name && known.URL != a.URL:
			return invalid("the queue %s has another upstream: remove that one first", name.Name)
		}
	}
	return nil
}

// Add gives an empty queue an upstream, with first as its initial target stage. If the queue already has
// that upstream, Add only updates the profile and region. It returns InvalidUpstream if the queue has
// messages, the address is invalid, or a check fails.
func (s *Service) Add(ctx context.Context, who engine.Principal, name engine.QueueName, a Address, first Stage) (Status, error) {
	q, err := s.openToOperate(ctx, who, name)
	if err != nil {
		return Status{}, err
	}
	l, err := s.refresh(ctx, q.ID)
	if err != nil {
		return Status{}, err
	}
	if err := s.CheckAddress(name, a); err != nil {
		return Status{}, err
	}
	if l == nil {
		err = s.create(ctx, q, a, first)
	} else {
		err = l.edit(ctx, func(s *state) { s.Address = a })
	}
	if err != nil {
		return Status{}, err
	}
	return s.StatusOf(ctx, q)
}

// create checks and stores a new upstream for a queue.
func (s *Service) create(ctx context.Context, q *engine.Queue, a Address, first Stage) error {
	if !first.IsTarget() {
		return errInvalidTarget(first)
	}
	if err := s.pauseIfCopied(ctx); err != nil {
		return err
	}
	local := s.engine.Local(q)
	counts, err := local.Counts(ctx)
	switch {
	case err != nil:
		return err
	case total(counts) > 0: // local messages would be treated as older than the upstream's messages
		return invalid("the queue %s has %d messages: it must be empty to get an upstream", q.Name.Name, total(counts))
	}
	next := state{Address: a, Stage: Proxy, Since: s.clock.Now()}
	if s.o.StartsPaused != nil {
		if next.Paused, err = s.o.StartsPaused(ctx); err != nil {
			return err
		}
	}
	if first != Proxy {
		found, remote := s.check(ctx, q, s.clientOf(a, &meter{now: s.clock.Now}), false)
		if err := stopError(found); err != nil {
			return err
		}
		next.awaitDirectConsumers(q, &remote, s.o.Waits, s.clock.Now())
	}
	// Set HasUpstream first. The flag is harmless without a record, but sends would ignore a record
	// without the flag.
	if err := local.SetHasUpstream(ctx, true); err != nil {
		return err
	}
	if s.engine.Nodes() > 1 {
		s.sleep(ctx, settingsLag)
	}
	next.setTarget(first, q.Kind == engine.FIFO, s.clock.Now())
	_, err = states.Update(ctx, s.engine, q.ID.String(), func(old state) (*state, error) {
		if old.exists() { // another node was faster
			return nil, &engine.Error{Code: engine.RecordChanged, Text: "the queue got an upstream just now"}
		}
		return &next, nil
	})
	if engine.HasCode(err, engine.RecordChanged) {
		return nil
	}
	if err == nil {
		s.engine.LogChanges(ctx, "queue", q.Name, audit.Settings{}, next.settingTexts())
	}
	return err
}

// Remove detaches a queue from its upstream. Unless force is set, it returns InvalidUpstream if that could
// strand a message.
func (s *Service) Remove(ctx context.Context, who engine.Principal, name engine.QueueName, force bool) error {
	l, err := s.find(ctx, who, name)
	if err == nil {
		err = s.rejectAttached(name)
	}
	if err != nil {
		return err
	}
	known, _ := l.cached()
	if !force {
		if err := l.deleteStateIfUnused(ctx, known); err != nil {
			return err
		}
	}
	if err := s.deleteRecords(ctx, l.id); err != nil {
		return err
	}
	s.engine.LogChanges(ctx, "queue", l.name, known.settingTexts(), audit.Settings{})
	if _, err := s.refresh(ctx, l.id); err != nil {
		return err
	}
	l.logEvent(slog.LevelInfo, "an upstream was removed", slog.String("by", who.ID))
	return l.local().SetHasUpstream(ctx, false)
}

// deleteStateIfUnused deletes the link's stored state, unless that could strand a message. known is the state to check.
func (l *link) deleteStateIfUnused(ctx context.Context, known state) error {
	name := l.name.Name
	if err := l.checkRemoval(ctx, known); err != nil {
		return err
	}
	if known.Stage == Local {
		// The counts lag by up to a minute, and no node may have polled during that minute, for example after a restart.
		// A long poll has no lag, and with a visibility timeout of zero it leaves its message for the pull.
		messages, err := l.remote().Receive(ctx, Poll{Max: 1, Wait: time.Second})
		switch {
		case err != nil:
			return errPollsFail(name, textOf(err))
		case len(messages) > 0:
			return invalid("the upstream of %s has new messages: wait until they are pulled", name)
		}
	}
	_, err := states.Update(ctx, l.engine, l.id.String(), func(now state) (*state, error) {
		isChanged := now.Stage != known.Stage || !now.Since.Equal(known.Since) || !now.Pulled.Equal(known.Pulled)
		if now.exists() && isChanged {
			return nil, invalid(`the queue %s was switched or got a message from its upstream during the checks: see "queues migrate status"`, name)
		}
		return nil, nil
	})
	return err
}

func errPollsFail(queue, reason string) error {
	return invalid("messages may be waiting in the upstream of %s, because its polls fail: %s", queue, reason)
}

// forceAdvice returns the whole command, because errors also reach "queues config apply", whose --force deletes messages.
func forceAdvice(queue string) string { return `run "queues migrate detach ` + queue + ` --force"` }

// CheckRemoval returns InvalidUpstream if removing a queue's upstream could strand a message. It changes nothing, so
// it leaves out the final poll of [Service.Remove].
func (s *Service) CheckRemoval(ctx context.Context, who engine.Principal, name engine.QueueName) error {
	l, err := s.find(ctx, who, name)
	if err != nil {
		return err
	}
	known, _ := l.cached()
	return l.checkRemoval(ctx, known)
}

func (l *link) checkRemoval(ctx context.Context, known state) error {
	name := l.name.Name
	if err := l.checkUsable(known); err != nil {
		return invalid("%s", textOf(err))
	}
	if known.Stage == Proxy && l.o.OnlyProxy != "" { // such a server never takes over a queue
		return nil
	}
	if known.Stage != Local {
		const text = `the queue %s is in the stage %s, so messages may be upstream: switch it to local first, or leave them upstream with "queues migrate detach %[1]s --force"`
		return invalid(text, name, known.Stage)
	}
	d, err := retryingClient{l.remote()}.Describe(ctx)
	wait := l.removalWait(known)
	failure := l.pollFailure()
	switch {
	case err != nil:
		return invalid("cannot check whether the upstream of %s is empty, because %s. Try again when it can be read. If you have deleted it, %s",
			name, strings.TrimSuffix(textOf(err), "."), forceAdvice(name))
	case failure != nil: // the counts lag, so only working polls show that nothing has arrived
		return errPollsFail(name, failure.Text)
	case total(d.Counts) > 0:
		return invalid("the upstream of %s has %d messages: wait until they are pulled", name, total(d.Counts))
	case wait > 0:
		return invalid("the upstream of %s was in use recently, or could not be polled: try again after %s without new messages", name, wait)
	}
	return l.checkNoSenders(ctx, d.Policy)
}

// checkNoSenders returns InvalidUpstream if another upstream or an AWS service can still send to the link's upstream.
// policy is the upstream's access policy.
func (l *link) checkNoSenders(ctx context.Context, policy string) error {
	name := l.name.Name
	others := slices.DeleteFunc(l.allLinks(), func(other *link) bool { return other == l || other.name.Namespace != l.name.Namespace })
	for i, err := range describeAll(ctx, others) { // AttachedSources needs their redrive policies
		if err != nil {
			other := others[i].name.Name
			const text = "cannot check whether the upstream of %s sends dead letters to the upstream of %s, because %s. Try again when it can be read. If you have deleted it, first %s"
			return invalid(text, other, name, strings.TrimSuffix(textOf(err), "."), forceAdvice(other))
		}
	}
	sources, err := l.AttachedSources(ctx, l.currentQueue())
	if err != nil {
		return err
	}
	if len(sources) > 0 {
		const text = `the upstream of %s can still get dead letters from %s: detach each source queue first, with "queues migrate detach" or in an earlier "queues config apply". If the queues form a cycle, %s`
		return invalid(text, name, strings.Join(sources, ", "), forceAdvice(name))
	}
	senders, err := l.RemainingSenders(ctx, l.currentQueue(), policy)
	if err == nil && len(senders) > 0 {
		const text = "the policy of the upstream of %s lets %s send to it, and those messages would stay on AWS: remove that permission on AWS. If the permission is unused, %s"
		err = invalid(text, name, strings.Join(senders, ", "), forceAdvice(name))
	}
	return err
}

// AttachedSources returns the sorted names of the queues that have q as their dead-letter queue, and still have an upstream.
// q must keep its upstream for them, because their upstreams can send dead letters to it, also after a later rollback.
//
// An upstream keeps its own redrive policy when the local policy changes, so both policies count. The upstreams' policies
// are from their cached descriptions.
func (s *Service) AttachedSources(ctx context.Context, q *engine.Queue) (names []string, _ error) {
	sources, err := s.engine.Local(q).Sources(ctx)
	for _, source := range sources {
		if source.HasUpstream {
			names = append(names, source.Name.Name)
		}
	}
	own := s.knownLink(q.ID)
	for _, l := range s.allLinks() {
		if own != nil && own.replaces(l.remoteDeadLetterQueue(), l.name.Namespace) {
			names = append(names, l.name.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

// RestartRemovalWaits restarts the time for which the upstreams of a namespace must stay unused before their removal.
// Call it when the account is detached, because SNS may still be delivering the last forwarded publishes.
func (s *Service) RestartRemovalWaits(ctx context.Context, space engine.Namespace) error {
	for _, l := range s.allLinks() {
		if known, _ := l.cached(); l.name.Namespace != space || known.Stage != Local {
			continue // the wait starts with the switch to Local
		}
		if _, err := l.update(ctx, func(s *state) { s.MaybeUsed = l.clock.Now() }); err != nil {
			return err
		}
	}
	return nil
}

// removalWait returns how much longer the upstream of a Local queue must stay unused before it can be
// removed, in whole seconds.
func (l *link) removalWait(known state) time.Duration {
	lastUse := engine.Latest(engine.Latest(known.Since, known.MaybeUsed), known.Pulled.Add(l.o.Waits.Quiet))
	return max(0, lastUse.Add(l.o.Waits.Settle).Sub(l.clock.Now()).Round(time.Second))
}
