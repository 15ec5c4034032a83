package consumer

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"queues/engine"
)

// consumer is one subscription or function on one node.
type consumer struct {
	id       string
	registry *Registry
	clock    engine.SteppedClock
	log      *slog.Logger
	life     phase
	spec     atomic.Pointer[Spec]
	memory   share
	// changed wakes run, and wake the shift.
	changed, wake   chan struct{}
	shifts, flights sync.WaitGroup

	mu     sync.Mutex
	stored stored
	pace   pace
	// here is true while this node runs the consumer. obstacle is the reason for Standby.
	here     bool
	obstacle string
	// cancelShift is nil while there is no shift.
	cancelShift context.CancelFunc
	// out counts the batches from claim to settlement, delivering those at the target.
	out, delivering int
	// seen has the parts of the status that deliveries fill. Recent is oldest first.
	seen Status
}

func newConsumer(r *Registry, spec *Spec, s stored) *consumer {
	c := &consumer{
		id: spec.ID, registry: r, clock: r.engine.Clock(), life: newPhase(r.claiming.ctx), memory: share{budget: &r.budget},
		log:     r.options.Log.With(slog.String("consumer", spec.ID), slog.String("queue", spec.Queue.Name)),
		changed: make(chan struct{}, 1), wake: make(chan struct{}, 1), stored: s,
	}
	c.seen = Status{Since: c.clock.Now(), Totals: Totals{Batches: map[ResultKind]int64{}}}
	c.spec.Store(spec)
	return c
}

func (c *consumer) change(spec *Spec) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.spec.Store(spec)
	c.pace.until, c.pace.probes = time.Time{}, 0 // the change may be the repair
	c.endShift()
	nudge(c.changed)
}

// endShift undoes the claims that are at the store, and lets no other begin. It needs
// the lock.
func (c *consumer) endShift() {
	if c.cancelShift != nil {
		c.cancelShift()
		c.cancelShift = nil
	}
}

func staff(t Target) (workers int, changed <-chan struct{}, staffed bool) {
	s, staffed := t.(Staffed)
	if staffed {
		workers, changed = s.Staff()
	}
	return workers, changed, staffed
}

// run keeps a shift going while this node may claim, and keeps the stored state true.
func (c *consumer) run() {
	var l *lease
	for alive := true; alive; {
		spec := c.spec.Load()
		if needed := c.registry.leaseFor(spec); needed != l {
			l.want(c, false)
			l = needed
		}
		workers, restaffed, staffed := staff(spec.Target)
		able := !staffed || workers > 0
		l.want(c, able)
		held, obstacle := l.held(c.clock.Now())
		if !staffed && obstacle == ReasonOtherNode {
			obstacle = "" // one node is as good as another
		}
		if c.assign(able && held, obstacle) {
			c.startShift(spec, l)
		}
		alive = await(c.life.ctx, c.clock, c.tend(c.life.ctx), c.changed, restaffed)
	}
	c.shifts.Wait()
	c.clock.Outside(true)
	c.flights.Wait()
	c.clock.Outside(false)
	c.complain(c.registry.writing.ctx, c.publish(c.registry.writing.ctx))
	l.want(c, false)
}

// assign says whether this node runs the consumer, and reports whether it lacks a shift.
func (c *consumer) assign(here bool, obstacle string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !here {
		c.endShift()
		c.obstacle = obstacle
	} else if !c.here {
		c.pace.inherit(c.stored.health)
		c.obstacle = ""
	}
	c.here = here
	return here && c.cancelShift == nil
}

func (c *consumer) startShift(spec *Spec, l *lease) {
	c.shifts.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.spec.Load() == spec {
		p := newPhase(c.life.ctx)
		c.cancelShift = p.end
		spawn(c.clock, &c.shifts, func() { c.work(p.ctx, spec, l) })
	}
}

// tend brings the stored state up to date, and returns when to do so again.
func (c *consumer) tend(ctx context.Context) time.Time {
	stopped, err := c.checkGroups(ctx)
	err = errors.Join(err, c.publish(ctx))
	if c.complain(ctx, err); stopped || err != nil {
		return c.clock.Now().Add(tendPause)
	}
	return time.Time{}
}

func (c *consumer) complain(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil && !errors.Is(err, ErrNotFound) {
		c.log.Warn("the state of a consumer could not be stored", slog.Any("error", err))
	}
}

func hasCode(err error, code engine.Code) bool { return err != nil && engine.ErrorCode(err) == code }
