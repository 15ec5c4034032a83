package upstream

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"queues/engine"
	"queues/engine/internal/background"
)

const (
	// maxReturnSends limits the concurrent sends of a return, and so the messages that a crash can duplicate.
	maxReturnSends = 16
	// maxRefusals limits the list in [Returned].
	maxRefusals = 100
	// returnedPrefix starts the deduplication ID of a returned message. The message ID alone would not do,
	// because SQS uses that as the deduplication ID of a dead letter.
	returnedPrefix = "returned-"
)

// Returned is the result of one call of [Service.Return].
type Returned struct {
	// Moved counts the messages that this call has moved to the upstream, and Remaining the messages that are still local.
	Moved     int64 `json:"moved"`
	Remaining int64 `json:"remaining"`
	// IsDone is false if the caller must call again. If it is true, the remaining messages cannot be returned.
	IsDone bool `json:"done"`
	// WaitsFor completes the sentence "The return waits for …", or is empty.
	WaitsFor string `json:"waitsFor,omitempty"`
	// Needs names the queues whose returns must advance before this return can: a FIFO queue's dead-letter queues
	// or source queues. The caller must return them too, and give up if one of them fails.
	Needs []string `json:"needs,omitempty"`
	// Refused lists up to 100 messages that cannot be returned. Later messages of their FIFO groups stay local too.
	Refused []Refusal `json:"refused,omitempty"`
	// DeadLetterQueue names the queue's dead-letter queue if that has local messages.
	DeadLetterQueue string `json:"deadLetterQueue,omitempty"`
}

// Refusal is a message that stays local, and a clause that says why.
type Refusal struct {
	Sequence uint64 `json:"sequence,string"`
	Reason   string `json:"reason"`
}

// Return moves local messages of a queue in Proxy to its upstream for a few seconds. Call it until the result is
// done, on any node. Consumers get no local messages meanwhile. The principal must be an operator who may also peek
// at and edit the queue's messages.
//
// It returns InvalidUpstream if the queue is not in Proxy, if the upstream fails, or if the upstream of a FIFO queue
// has newer messages. force skips that check, and so gives up the order.
func (s *Service) Return(ctx context.Context, who engine.Principal, name engine.QueueName, force bool) (Returned, error) {
	l, err := s.find(ctx, who, name)
	if err != nil {
		return Returned{}, err
	}
	r := &returnStep{link: l, force: force, stoppedGroups: map[string]bool{}}
	if r.reader, err = s.engine.Open(ctx, who, engine.ActionPeek, name); err != nil {
		return Returned{}, err
	}
	if r.editor, err = s.engine.Open(ctx, who, engine.ActionEdit, name); err != nil {
		return Returned{}, err
	}
	if err = r.run(ctx); err == nil {
		r.result.DeadLetterQueue, err = l.localDeadLetters(ctx)
	}
	return r.result, err
}

// localDeadLetters returns the name of the queue's dead-letter queue if that has local messages, or "".
func (l *link) localDeadLetters(ctx context.Context) (string, error) {
	redrive := l.currentQueue().Redrive
	if redrive == nil {
		return "", nil
	}
	var counts engine.Counts
	dead, err := l.engine.LookupName(ctx, redrive.Target)
	if err == nil {
		counts, err = l.engine.Local(dead).Counts(ctx)
	}
	switch {
	case total(counts) > 0:
		return dead.Name.Name, nil
	case engine.HasCode(err, engine.QueueNotFound):
		return "", nil
	}
	return "", err
}

// returnStep holds the state of one call of [Service.Return].
type returnStep struct {
	*link
	reader, editor engine.Grant
	force          bool
	// target has the upstream's settings.
	target engine.Queue
	// followsPartialReturn is true if one of the queue's dead-letter queues is partly returned.
	followsPartialReturn bool

	mu     sync.Mutex
	result Returned
	// stoppedGroups has the FIFO groups in which a message stays local, so that no later message may pass it.
	stoppedGroups map[string]bool
	// ends is set when the first message has moved, so that any number of refused messages allows progress.
	ends time.Time
	// isIncomplete is true if the step has left messages that a later step may return.
	isIncomplete bool
	failure      error
}

func (r *returnStep) run(ctx context.Context) error {
	known, _ := r.cached()
	if err := r.checkUsable(known); err != nil {
		return invalid("%s", textOf(err))
	}
	if known.Stage != Proxy {
		return r.errNotInProxy()
	}
	// A return would take a move task's messages, or succeed while the task still adds local messages.
	running, err := r.local().RunningMoves(ctx)
	if err != nil {
		return err
	}
	if len(running) > 0 {
		r.result.WaitsFor = "the move task of " + running[0].Source.Name + " to end"
		return nil
	}
	if err := r.countRemaining(ctx); err != nil {
		return err
	}
	if err := r.findNeeds(ctx); err != nil {
		return err
	}
	hasWork := r.result.Remaining > 0 || r.result.Needs != nil
	// The pull's last polls could add local messages or take returned messages, and the upstream's counts lag.
	isSettling := r.clock.Now().Sub(known.Since) < r.o.Waits.Quiet && !known.LeftProxy.IsZero()
	if r.keepsOrder() && hasWork && !known.PartlyReturned {
		if err := r.pauseSends(ctx, known, isSettling); err != nil || r.result.WaitsFor != "" {
			return err
		}
	}
	if isSettling {
		r.result.WaitsFor = fmt.Sprintf("the first %.0f s after the rollback to pass", r.o.Waits.Quiet.Seconds())
		return nil
	}
	if hasWork {
		if err := r.moveExclusively(ctx, known); err != nil {
			return err
		}
	}
	if r.result.Needs != nil {
		r.result.WaitsFor = "the return of " + strings.Join(r.result.Needs, ", ")
		return nil
	}
	hasOnlyRefused := r.result.Refused != nil && !r.isIncomplete
	if r.result.Remaining > 0 && !hasOnlyRefused {
		return nil
	}
	r.result.IsDone = true
	r.result.WaitsFor = ""
	return r.updateInProxy(ctx, func(s *state) {
		s.stopReturn()
		s.PartlyReturned = s.PartlyReturned && r.result.Remaining > 0
	})
}

func (r *returnStep) keepsOrder() bool { return r.isFIFO && !r.force }

// pauseSends makes a FIFO queue reject sends, and sets WaitsFor until it has done so for [Waits].Quiet. Only then
// do the upstream's counts include every forwarded send. The pause lasts twice as long, so that the next step can
// begin within it.
func (r *returnStep) pauseSends(ctx context.Context, known state, isSettling bool) error {
	quiet := r.o.Waits.Quiet
	left := known.SendsPausedUntil.Sub(r.clock.Now())
	if left > 0 && left <= quiet {
		return nil
	}
	r.result.WaitsFor = fmt.Sprintf("%.0f s without sends", quiet.Seconds())
	if left > 0 {
		return nil
	}
	if !isSettling { // do not disturb the senders for a return that must fail
		if err := r.readUpstream(ctx, known); err != nil {
			return err
		}
	}
	return r.updateInProxy(ctx, func(s *state) { s.SendsPausedUntil = r.clock.Now().Add(2 * quiet) })
}

func (r *returnStep) errNotInProxy() error {
	return invalid(`the queue %s is not in the stage proxy: run "queues migrate switch %[1]s --to proxy" first`, r.name.Name)
}

func (r *returnStep) countRemaining(ctx context.Context) error {
	counts, err := r.local().Counts(ctx)
	r.result.Remaining = total(counts)
	return err
}

// updateInProxy changes the stored state, or fails if the queue has left Proxy.
func (r *returnStep) updateInProxy(ctx context.Context, change func(*state)) error {
	ctx, cancel := engine.Detach(ctx)
	defer cancel()
	after, err := r.update(ctx, func(s *state) {
		if s.Stage == Proxy {
			change(s)
		}
	})
	if err != nil {
		return err
	}
	if after.Stage != Proxy {
		return r.errNotInProxy()
	}
	_, err = r.refresh(ctx, r.id)
	return err
}

// moveExclusively moves messages under a lease, because concurrent steps would send each message twice.
func (r *returnStep) moveExclusively(ctx context.Context, known state) error {
	lease := engine.LeaseParams{Name: "upstream-return/" + r.id.String(), Holder: rand.Text(), For: r.o.Waits.Claim}
	isHeld, err := r.engine.Lease(ctx, lease)
	if !isHeld {
		r.isIncomplete = true
		r.result.WaitsFor = "another return of the same queue"
		return err
	}
	defer func() {
		ctx, cancel := engine.Detach(ctx)
		defer cancel()
		_, _ = r.engine.Lease(ctx, engine.LeaseParams{Name: lease.Name, Holder: lease.Holder}) // or else it expires
	}()
	if err := r.begin(ctx, known); err != nil || r.result.Needs != nil || r.result.WaitsFor != "" {
		return err
	}
	if err := r.moveAll(ctx); err != nil {
		return err
	}
	if r.failure != nil && r.result.Moved == 0 { // after any progress, the next step retries
		return r.failure
	}
	return r.countRemaining(ctx)
}

// readUpstream sets r.target, and checks that a FIFO queue will keep its order.
func (r *returnStep) readUpstream(ctx context.Context, known state) error {
	d, err := retryingClient{r.remote()}.Describe(ctx)
	if err != nil {
		return invalid("the upstream cannot be read: %s", textOf(err))
	}
	r.target = d.Queue
	if r.keepsOrder() && !known.PartlyReturned && total(d.Counts) > 0 {
		const text = `the upstream of the FIFO queue %s has %d newer messages, which would overtake the local messages or dead letters. ` +
			`Pause the senders, run "queues migrate switch %[1]s --to pull", wait until "queues migrate status" shows none upstream, and switch back to proxy. ` +
			`Or give up the order with --force`
		return invalid(text, r.name.Name, total(d.Counts))
	}
	return nil
}

// begin calls readUpstream, and then keeps consumers from the local messages. It sets WaitsFor instead if the
// pause of a FIFO queue's sends has ended meanwhile.
func (r *returnStep) begin(ctx context.Context, known state) error {
	if err := r.readUpstream(ctx, known); err != nil {
		_ = r.updateInProxy(ctx, (*state).stopReturn) // or else it expires
		return err
	}
	wasReturning := known.isReturning(r.clock.Now())
	var hasAcceptedSends bool
	err := r.updateInProxy(ctx, func(s *state) {
		isStillPaused := known.rejectsSends(r.clock.Now()) && s.rejectsSends(r.clock.Now())
		hasAcceptedSends = r.keepsOrder() && !s.PartlyReturned && !isStillPaused
		if hasAcceptedSends {
			return
		}
		s.ReturningUntil = r.clock.Now().Add(r.o.Waits.Quiet)
		if r.result.Needs != nil && !r.followsPartialReturn { // the queue recovers by itself if the other return fails
			s.SendsPausedUntil = s.ReturningUntil
			return
		}
		s.SendsPausedUntil = time.Time{}
		s.PartlyReturned = r.keepsOrder()
	})
	if err == nil && hasAcceptedSends {
		r.result.WaitsFor = "a new pause of its sends" // which the next step begins
		return nil
	}
	if err == nil && !wasReturning {
		r.sleep(ctx, settingsLag) // for other nodes, and for the receives under way
	}
	return err
}

// moveAll moves the queue's messages, oldest first, until none is left or the step must end.
func (r *returnStep) moveAll(ctx context.Context) error {
	sending := make(background.Semaphore, maxReturnSends)
	p := engine.PeekParams{Limit: engine.MaxPeek, BodyBytes: engine.WholeBody}
	for more := true; more && !r.mustEnd(ctx); more = p.After != 0 {
		page, err := r.reader.Peek(ctx, p)
		if err != nil {
			return err
		}
		var senders sync.WaitGroup
		for _, series := range r.seriesOf(page.Messages) {
			sending <- struct{}{}
			senders.Go(func() {
				defer sending.Release()
				for _, m := range series {
					if !r.mustEnd(ctx) {
						r.handle(ctx, m)
					}
				}
			})
		}
		senders.Wait()
		p.After = page.Next
	}
	return ctx.Err()
}

// seriesOf divides messages into lists that can be sent concurrently: the groups of a FIFO queue, or else single messages.
func (r *returnStep) seriesOf(messages []engine.Peeked) (all [][]*engine.Peeked) {
	indexOf := map[string]int{}
	for i := range messages {
		m := &messages[i]
		k, isKnown := indexOf[m.Group]
		if !isKnown || !r.isFIFO {
			k = len(all)
			indexOf[m.Group] = k
			all = append(all, nil)
		}
		all[k] = append(all[k], m)
	}
	return all
}

// mustEnd reports whether the step must leave the remaining messages to the next step.
func (r *returnStep) mustEnd(ctx context.Context) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	isOver := r.result.Moved > 0 && r.clock.Now().After(r.ends)
	mustEnd := isOver || r.failure != nil || ctx.Err() != nil
	r.isIncomplete = r.isIncomplete || mustEnd
	return mustEnd
}

var errInFlight = errors.New("a consumer has the message")

// handle moves a message unless its FIFO group is stopped, and records the outcome.
func (r *returnStep) handle(ctx context.Context, m *engine.Peeked) {
	r.mu.Lock()
	isStopped := r.stoppedGroups[m.Group]
	r.mu.Unlock()
	if isStopped {
		return
	}
	err := r.move(ctx, m)
	isRefused := engine.HasCode(err, engine.UpstreamRejected)

	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case err == nil:
		if r.result.Moved == 0 {
			r.ends = r.clock.Now().Add(r.o.Waits.Arrival)
		}
		r.result.Moved++
		return
	case isRefused:
		if len(r.result.Refused) < maxRefusals {
			r.result.Refused = append(r.result.Refused, Refusal{Sequence: m.Sequence, Reason: textOf(err)})
		}
	case errors.Is(err, errInFlight):
		r.isIncomplete = true
		r.result.WaitsFor = "consumers to finish the messages that are in flight"
	default:
		r.isIncomplete = true
		r.failure = cmp.Or(r.failure, err)
	}
	mayBePassed := !r.isFIFO || m.Group == "" || isRefused && r.force // a corrupt message has no group
	if !mayBePassed {
		r.stoppedGroups[m.Group] = true
	}
}

// move sends a message upstream and then removes it, because the reverse order would lose it in a crash. It returns
// errInFlight, or UpstreamRejected if the message can never be sent.
//
// Each message has its own call, because SQS may accept a later entry of a batch after failing an earlier entry.
func (r *returnStep) move(ctx context.Context, m *engine.Peeked) error {
	if m.State == engine.StateInFlight {
		return errInFlight
	}
	out, err := r.toUpstreamMessage(m)
	if err != nil {
		return err
	}
	sending, cancel := engine.Detach(ctx) // stopping halfway would duplicate the message
	defer cancel()
	r.retry(ctx, func() bool {
		_, err = r.remote().Send(sending, []engine.NewMessage{out})
		return isTransient(err)
	})
	switch {
	case engine.HasCode(err, engine.UpstreamRejected):
		return err
	case err != nil:
		return invalid("cannot send to the upstream: %s", textOf(err))
	}
	removing, cancel := engine.Detach(ctx)
	defer cancel()
	_, err = r.editor.Edit(removing, engine.EditParams{Edits: []engine.Edit{{Op: engine.EditRemove, Sequence: m.Sequence}}, InFlight: true})
	return err
}

// toUpstreamMessage converts a local message for the upstream. It returns UpstreamRejected if the message is
// unreadable or exceeds the upstream's limits.
func (r *returnStep) toUpstreamMessage(m *engine.Peeked) (out engine.NewMessage, _ error) {
	refuse := func(format string, args ...any) (engine.NewMessage, error) {
		return out, &engine.Error{Code: engine.UpstreamRejected, Text: fmt.Sprintf(format, args...)}
	}
	var delay time.Duration
	if m.State == engine.StateDelayed { // round up to seconds, so that the message is never early
		delay = max(0, m.Until.Sub(r.engine.Clock().Now())+time.Second-1).Truncate(time.Second)
	}
	switch {
	case engine.IsKeyError(m.ReadError):
		return refuse("it cannot be decrypted: %s", strings.TrimSuffix(textOf(m.ReadError), "."))
	case m.ReadError != nil, m.ID == engine.MessageID{}:
		return refuse("it is corrupt")
	case m.Large != nil:
		return refuse("its body is binary or larger than 1 MiB")
	case r.target.CheckSize(&m.Message) != nil:
		return refuse("it has %d bytes, but the upstream's MaximumMessageSize is %d", m.Size(), r.target.MaxSize())
	case delay > engine.DefaultMaxDelay:
		return refuse("it is delayed for %s, but the upstream can delay a message for only 15 minutes", delay)
	}
	out.Message = engine.Message{Body: m.Body, Attributes: m.Attributes, Trace: m.Trace, Group: m.Group}
	if r.isFIFO {
		// The upstream may still know the original ID, and would then acknowledge the message and drop it.
		out.Dedup = returnedPrefix + m.ID.String()
	} else {
		out.Delay = &delay
	}
	return out, nil
}
