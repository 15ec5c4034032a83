package consumer

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"queues/engine"
)

// shift is a stretch of claiming from one queue under one spec. Its fields that change
// belong to the consumer's lock.
type shift struct {
	*consumer
	source
	plan  *Spec
	lease *lease
	gauge gauge
	// fit is how many messages are expected to fill the bytes of a batch.
	fit int
	// singles is how many of the next messages must go alone.
	singles int
	// needs is the memory that the next claim waits for.
	needs need
	// fault is the error of a claim. It ends the shift.
	fault     error
	backlog   engine.Counts
	backlogAt time.Time
}

// work runs one shift after the other, until the context ends. It waits even for a queue
// that is gone by its id: this node may only be late to learn of it.
func (c *consumer) work(ctx context.Context, spec *Spec, l *lease) {
	warned := false
	for {
		e := c.registry.engine
		created := e.News(engine.QueueChanges)
		q, err := e.Reopen(ctx, engine.ActionInspect, spec.Queue, spec.QueueID)
		if err == nil {
			s := &shift{consumer: c, source: source{e, q.Name, q.ID}, plan: spec, lease: l, fit: MaxBatchSize}
			s.gauge.fifo = q.Kind == engine.FIFO
			err = s.dispatch(ctx)
		}
		if ctx.Err() != nil {
			return
		}
		gone := hasCode(err, engine.QueueNotFound)
		c.hindered(err, gone)
		warned = warned || gone && spec.QueueID == engine.QueueID{} && c.warnOfNamesake(ctx, spec.Queue)
		var retry time.Time
		if !gone {
			retry, created = c.clock.Now().Add(storeRetry), nil
		}
		if !await(ctx, c.clock, retry, created, nil) {
			return
		}
	}
}

// warnOfNamesake reports whether it has told of a queue that has the missing one's name
// in another region or account. A client's default region easily makes one.
func (c *consumer) warnOfNamesake(ctx context.Context, name engine.QueueName) bool {
	spaces, err := c.registry.engine.Namespaces(ctx, name.Name, 1)
	if err != nil || len(spaces) == 0 || spaces[0] == name.Namespace {
		return false
	}
	c.log.Warn("a consumer waits for its queue, and one of that name is in another region or account: set --region, or name the queue by its ARN",
		slog.String("wanted", name.Region+":"+name.Account), slog.String("found", spaces[0].Region+":"+spaces[0].Account))
	return true
}

func (c *consumer) hindered(err error, gone bool) {
	obstacle, level := ReasonStoreFailing, slog.LevelWarn
	if gone {
		obstacle, level = ReasonNoQueue, slog.LevelInfo
	}
	c.mu.Lock()
	known := c.obstacle == obstacle
	c.obstacle = obstacle
	c.mu.Unlock()
	if !known {
		c.log.LogAttrs(c.life.ctx, level, "a consumer cannot claim", slog.Any("error", err))
	}
}

// dispatch starts a flight whenever a batch is due and may leave.
func (s *shift) dispatch(ctx context.Context) (err error) {
	watch := s.engine.Watch(s.queue, s.wake)
	defer watch.Close()
	s.mu.Lock()
	s.seen.QueueID, s.gauge.blind = s.queue, true
	s.gauge.expect(s.clock.Now())
	s.mu.Unlock()
	// The queue may have gone before the watch began.
	for _, err = s.open(ctx, engine.ActionInspect); err == nil && ctx.Err() == nil; {
		heard := watch.Take()
		if heard.Deleted {
			return &engine.Error{Code: engine.QueueNotFound, Text: "the queue was deleted"}
		}
		s.mu.Lock()
		now := s.clock.Now()
		s.gauge.hear(heard, now)
		next, until := s.next(now)
		freed, fault := s.memory.lacks(s.needs), s.fault
		s.mu.Unlock()
		switch {
		case fault != nil:
			return fault
		case next == stepWait || freed != nil:
			await(ctx, s.clock, until, s.wake, freed)
		case next == stepCount:
			err = s.count(ctx)
		default:
			s.launch(ctx)
		}
	}
	return err
}

// next returns the next step and, for a wait, its end. It needs the lock.
func (s *shift) next(now time.Time) (step, time.Time) {
	settings := &s.plan.Settings
	held, _ := s.lease.held(now)
	switch {
	case !held || s.stored.State == Paused || s.pace.State == Paused || s.out >= s.pace.allowed(settings):
		return stepWait, time.Time{}
	case s.pace.until.After(now):
		return stepWait, s.pace.until
	case s.pace.State == Failing || s.singles > 0:
		return s.gauge.next(1, 0, now)
	}
	return s.gauge.next(settings.BatchSize, settings.Window, now)
}

// count finds out whether enough is there to end the window.
func (s *shift) count(ctx context.Context) error {
	q, err := s.open(ctx, engine.ActionInspect)
	if err != nil {
		return err
	}
	counts, err := q.Counts(ctx)
	if err != nil {
		return err
	}
	heavy := false
	if counts.Visible > 0 && counts.Visible < int64(s.plan.Settings.BatchSize) {
		stats, err := q.Stats(ctx)
		if err != nil {
			return err
		}
		heavy = stats.Bytes/max(stats.Messages(), 1)*counts.Visible >= int64(s.plan.Settings.BatchBytes)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.clock.Now()
	s.gauge.count(counts, heavy, now)
	s.backlog, s.backlogAt, s.obstacle = counts, now, ""
	return nil
}

// launch waits for a slot, and starts a flight if that is still right then.
func (s *shift) launch(ctx context.Context) {
	slot, err := s.reserve(ctx)
	if err != nil {
		if ctx.Err() == nil {
			s.log.Debug("the target of a consumer takes no batch", slog.Any("error", err))
			await(ctx, s.clock, s.clock.Now().Add(firstProbe), nil, nil)
		}
		return
	}
	f := s.board()
	if f == nil {
		slot.Cancel()
		return
	}
	spawn(s.clock, &s.flights, func() { f.fly(ctx, slot) })
}

// reserve waits for a slot. Workers that neither work nor ask may hang, so their node then
// lets the other nodes try.
func (s *shift) reserve(ctx context.Context) (Slot, error) {
	s.clock.Outside(true)
	defer s.clock.Outside(false)
	if _, staffed := s.plan.Target.(Staffed); !staffed || s.lease == nil {
		return s.plan.Target.Reserve(ctx)
	}
	for {
		s.mu.Lock()
		idle := s.out == 0
		s.mu.Unlock()
		term, cancel := context.WithTimeout(ctx, leaseTerm)
		slot, err := s.plan.Target.Reserve(term)
		cancel()
		if ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded) {
			return slot, err
		}
		if idle {
			s.lease.yield()
		}
	}
}

func (s *shift) board() *flight {
	s.mu.Lock()
	defer s.mu.Unlock()
	if next, _ := s.next(s.clock.Now()); next != stepClaim {
		return nil
	}
	f := &flight{shift: s, size: s.fit, probe: s.pace.State == Failing, loan: loan{share: &s.memory}}
	switch {
	case f.probe:
		f.size = min(f.size, s.pace.reach())
	case s.singles > 0:
		f.size = 1
	default:
		f.size = min(f.size, s.plan.Settings.BatchSize)
	}
	if f.size > 1 {
		f.loan.most = max(2*int64(s.plan.Settings.BatchBytes), 1<<20)
	}
	f.blind = s.gauge.begin(f.size)
	s.out++
	return f
}
