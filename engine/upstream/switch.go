package upstream

import (
	"cmp"
	"context"
	"log/slog"
	"strings"

	"queues/engine"
)

// SwitchParams are the parameters of [Service.Switch].
type SwitchParams struct {
	To Stage
	// Force takes a FIFO queue to Local at once. Later messages of a group may then overtake those
	// that are still upstream. It also accepts the [PullRisks].
	Force bool
	// DryRun runs the checks without switching.
	DryRun bool
}

// Switched is the result of a switch.
type Switched struct {
	Status Status
	// Findings are the results of [Check], or the notes for a rollback to Proxy.
	Findings []Finding
	// DeadLetterQueue names the nearest dead-letter queue that is switched together with the queue, if any.
	DeadLetterQueue string
	// Removed is true if the switch has accepted that the resource was deleted in the attached account.
	Removed bool
}

func errInvalidTarget(s Stage) error {
	return invalid("%.40q is not a valid stage: use proxy, pull or local", s)
}

// Switch sets a queue's target stage. The server completes the switch in the background, even if the
// caller disconnects. It returns InvalidUpstream if a check prevents the queue from leaving Proxy, or
// if the queue would advance although this server cannot store its messages.
func (s *Service) Switch(ctx context.Context, who engine.Principal, name engine.QueueName, p SwitchParams) (done Switched, err error) {
	l, err := s.find(ctx, who, name)
	if err != nil {
		return done, err
	}
	if !p.To.IsTarget() {
		return done, errInvalidTarget(p.To)
	}
	known, _ := l.cached()
	// A rollback is not checked, so that it works while the upstream is failing.
	if p.To.rank() > known.Stage.rank() {
		if err := l.checkUsable(known); err != nil {
			return done, invalid("%s", textOf(err))
		}
		done.Findings = s.check(ctx, l.currentQueue(), l.remote(), p.Force)
	}
	if p.To == Proxy && known.Stage != Proxy {
		done.Findings = l.rollbackNotes(ctx)
	}
	// A queue that already pulls may switch despite failed checks, to escape an outage of the upstream.
	if err := stopError(done.Findings); err != nil && known.Stage == Proxy {
		return done, err
	}
	// That is no escape if this server cannot store messages, because every send would then fail.
	if stop := s.CannotPull(l.currentQueue()); stop != "" && p.To.rank() > known.Stage.rank() {
		return done, invalid("the queue cannot be switched to %s. %s", p.To, strings.TrimSuffix(stop, "."))
	}
	changes, err := l.deadLetterChanges(ctx, p.To, p.Force)
	if err != nil {
		return done, err
	}
	for _, dead := range changes {
		done.DeadLetterQueue = cmp.Or(done.DeadLetterQueue, dead.name.Name)
		if err := dead.checkDeadLetterSwitch(ctx, dead.target, p.Force); err != nil {
			return done, err
		}
	}
	if !p.DryRun {
		err = l.setTarget(ctx, who, p.To, p.Force)
		for _, dead := range changes {
			if err == nil {
				err = dead.setTarget(ctx, who, dead.target, p.Force)
			}
		}
	}
	done.Status = l.status()
	return done, err
}

// BlockedByLocalMessages tells an operator what local messages do to a FIFO queue in Proxy.
const BlockedByLocalMessages = "Until the local messages are gone, no group gets messages from the upstream. " +
	"If a local message keeps failing, remove it or switch the queue to pull."

// rollbackNotes returns warnings for an operator who switches the queue back to proxying: about messages
// that remain local, functions, FIFO deduplication, and local topics that deliver to the queue. It ignores
// store errors, because nothing may block a rollback.
func (l *link) rollbackNotes(ctx context.Context) []Finding {
	var f findings
	const text = `Local messages: %d. Only consumers of this server get them, unless you run "queues migrate return %s".`
	counts, err := l.local().Counts(ctx)
	if err == nil && total(counts) > 0 {
		f.add(Note, text, total(counts), l.name.Name)
		if l.isFIFO {
			f.add(Note, "%s", BlockedByLocalMessages)
		}
	}
	f = append(f, l.consumerNotes(l.name)...)
	if l.isFIFO {
		f.add(Note, "Keep the producers on this server for 5 more minutes: the upstream would treat a retry of a local send as a new message.")
		running, _ := l.local().RunningMoves(ctx)
		for _, task := range running {
			f.add(Note, "The move task of %s is canceled to keep the order. Its remaining messages stay in that queue.", task.Source.Name)
		}
	}
	if l.o.Topics != nil && !l.engine.IsAttached(l.name.Namespace) {
		topics, _ := l.o.Topics(ctx, l.name)
		f.noteTopics(topics)
	}
	return f
}

// consumerNotes returns a warning if a queue has a function or a push subscription, which never receive from
// an upstream.
func (s *Service) consumerNotes(queue engine.QueueName) []Finding {
	var f findings
	if s.o.HasConsumer != nil && s.o.HasConsumer(queue) {
		f.add(Note, "In proxy, its function or push subscription on this server gets no new messages. "+
			"They wait on the upstream unless it has a consumer, such as an enabled Lambda trigger.")
	}
	return f
}

// checkDeadLetterSwitch returns InvalidUpstream if this dead-letter queue cannot leave Proxy together with its
// source queue.
func (l *link) checkDeadLetterSwitch(ctx context.Context, target Stage, force bool) error {
	known, _ := l.cached()
	if known.Stage != Proxy || target == Proxy {
		return nil
	}
	err := l.checkUsable(known)
	if err == nil {
		err = stopError(l.check(ctx, l.currentQueue(), l.remote(), force))
	}
	if err != nil {
		return invalid("its dead-letter queue %s cannot be switched with it: %s", l.name.Name, textOf(err))
	}
	return nil
}

// setTarget stores and logs a new target stage, even if ctx is canceled.
func (l *link) setTarget(ctx context.Context, who engine.Principal, target Stage, force bool) error {
	ctx, cancel := engine.Detach(ctx)
	defer cancel()
	var isBlocked bool
	err := l.edit(ctx, func(s *state) {
		isBlocked = s.PartlyReturned && target != Proxy && !force // a return may have begun since the check
		if !isBlocked {
			s.setTarget(target, l.isFIFO && !force, l.clock.Now())
		}
	})
	if err != nil {
		return err
	}
	if isBlocked {
		return invalid("the queue %s cannot leave the stage proxy while its messages are being returned", l.name.Name)
	}
	l.logEvent(slog.LevelInfo, "an upstream is switched", slog.String("to", string(target)), slog.String("by", who.ID), slog.Bool("force", force))
	if _, err := l.refresh(ctx, l.id); err != nil || !l.isFIFO || target != Proxy {
		return err
	}
	return l.cancelMoves(ctx)
}

// stageChange is a queue and its new target stage.
type stageChange struct {
	*link
	target Stage
}

// deadLetterChanges returns the changes that the queue's chain of dead-letter queues needs once the queue
// switches to target. A dead-letter queue follows its least advanced source queue. A FIFO dead-letter queue
// leaves Proxy with its first source queue, because local dead letters would overtake any that stayed upstream.
// If force is set, a dead-letter queue that is still waiting to reach its stage also needs a change.
func (l *link) deadLetterChanges(ctx context.Context, target Stage, force bool) (changes []stageChange, _ error) {
	chain, _, err := l.deadLetterChain(ctx)
	if err != nil {
		return nil, err
	}
	mustPull := l.isFIFO && target != Proxy
	previous := l
	for _, dead := range chain {
		if dead == l {
			break
		}
		sources, err := dead.local().Sources(ctx)
		if err != nil {
			return nil, err
		}
		for _, source := range sources {
			if other := l.knownLink(source.ID); other != nil && other != previous {
				if known, _ := other.cached(); known.Target.rank() < target.rank() {
					target = known.Target
				}
			}
		}
		if mustPull && target == Proxy {
			target = Pull
		}
		known, _ := dead.cached()
		endsWait := force && known.Stage != target
		if known.Target != target || endsWait {
			changes = append(changes, stageChange{dead, target})
		}
		previous = dead
	}
	return changes, nil
}

// deadLetterLink returns the link of q's dead-letter queue, or nil if q has no dead-letter queue with an
// upstream.
func (s *Service) deadLetterLink(ctx context.Context, q *engine.Queue) (*link, error) {
	if q.Redrive == nil {
		return nil, nil
	}
	dead, err := s.engine.LookupName(ctx, q.Redrive.Target)
	switch {
	case engine.HasCode(err, engine.QueueNotFound):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return s.refresh(ctx, dead.ID)
}
