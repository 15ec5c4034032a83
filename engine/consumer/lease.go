package consumer

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/internal/background"
	"queues/engine/internal/fairshare"
)

const (
	// A lease lasts leaseTerm. Its holder stops claiming leaseMargin before the end.
	leaseTerm   = 10 * time.Second
	leaseMargin = 2 * time.Second
	// The holder renews after leaseRenewal. Other nodes retry after leaseRetry, or after
	// leaseRenewal if they have their share.
	leaseRenewal = 3 * time.Second
	leaseRetry   = time.Second
)

// lease entitles this node to run a set of consumers. The node requests it while any of
// them needs it. A nil lease is always held.
type lease struct {
	registry *Registry
	params   engine.LeaseParams
	wake     chan struct{}
	// share is nil for a lease that follows the workers.
	share *fairshare.Lease
	// users are the consumers that may want it. The registry's lock guards them.
	users map[*consumer]bool

	mu        sync.Mutex
	consumers map[*consumer]bool
	until     time.Time
	// yieldUntil is when the node may request the lease again after yield.
	yieldUntil time.Time
	// standbyReason is why the last request failed, or empty.
	standbyReason string
}

// leaseFor returns the lease that a consumer needs. It lasts until the consumer calls leave.
func (r *Registry) leaseFor(c *consumer, spec *Spec) *lease {
	name, isSpread := leaseName(spec)
	if name == "" || spec.Temporary || r.engine.Embedded() {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.leases[name]
	if l == nil {
		l = &lease{
			registry: r, params: engine.LeaseParams{Name: name, Holder: uuid.NewString(), For: leaseTerm},
			wake: make(chan struct{}, 1), users: map[*consumer]bool{}, consumers: map[*consumer]bool{},
		}
		if isSpread {
			l.share = r.spread.Add()
		}
		r.leases[name] = l
		spawn(r.engine.Clock(), &r.helpers, l.run)
	}
	l.users[c] = true
	return l
}

// leave ends a consumer's use of the lease.
func (l *lease) leave(c *consumer) {
	if l == nil {
		return
	}
	l.want(c, false)
	l.registry.mu.Lock()
	defer l.registry.mu.Unlock()
	delete(l.users, c)
	if len(l.users) == 0 {
		background.Signal(l.wake)
	}
}

// forgetIfUnused removes the lease from the registry if it has no users, and reports that.
func (l *lease) forgetIfUnused() bool {
	l.registry.mu.Lock()
	defer l.registry.mu.Unlock()
	unused := len(l.users) == 0
	if unused {
		delete(l.registry.leases, l.params.Name)
	}
	return unused
}

// want sets whether a consumer needs the lease.
func (l *lease) want(c *consumer, wanted bool) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	idle := len(l.consumers) == 0
	delete(l.consumers, c)
	if wanted {
		l.consumers[c] = true
	}
	if idle != (len(l.consumers) == 0) {
		background.Signal(l.wake)
	}
}

// yield releases the lease long enough for another node to acquire it.
func (l *lease) yield() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.yieldUntil = l.registry.engine.Clock().Now().Add(2 * leaseRetry)
	background.Signal(l.wake)
}

// held reports whether this node may claim now. If not, it returns the reason, if known.
func (l *lease) held(now time.Time) (held bool, standbyReason string) {
	if l == nil {
		return true, ""
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return now.Before(l.until), l.standbyReason
}

func (l *lease) run() {
	ctx := l.registry.writing.ctx
	clock := l.registry.engine.Clock()
	defer l.share.Remove()
	requested := false
	var leaseFreed <-chan struct{}
	var next time.Time
	for background.Await(ctx, clock, next, l.wake, leaseFreed) {
		l.letOthersAskFirst(ctx, clock, leaseFreed)
		leaseFreed = l.registry.engine.Notified(engine.FreeLeases)
		l.mu.Lock()
		if !l.yieldUntil.After(clock.Now()) {
			l.yieldUntil = time.Time{}
		}
		wanted := len(l.consumers) > 0 && l.yieldUntil.IsZero()
		if !wanted {
			l.until = time.Time{}
			l.standbyReason = ""
			next = l.yieldUntil
		}
		l.mu.Unlock()
		if wanted {
			next = l.acquire(ctx, clock)
		} else if requested {
			l.release()
		}
		if wanted && l.share.Offer(clock.Now()) {
			l.handOver(ctx, clock)
			next = clock.Now()
		}
		requested = wanted
		if !wanted && l.forgetIfUnused() {
			return
		}
	}
	if requested {
		l.release()
	}
}

// acquire takes or renews the lease, and returns when to ask again.
func (l *lease) acquire(ctx context.Context, clock engine.Clock) time.Time {
	ctx, cancel := context.WithTimeout(ctx, leaseRenewal)
	defer cancel()
	start := clock.Now()
	had, _ := l.held(start)
	has, err := l.registry.engine.Lease(ctx, l.params)
	if has && err == nil && !had {
		err = l.registry.Refresh(ctx) // the last holder may have paused something just now
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	before := l.standbyReason
	expired := !clock.Now().Before(l.until)
	pause := leaseRetry
	switch {
	case err != nil && !expired:
	case err != nil:
		l.standbyReason = ReasonStoreFailing
	case has:
		l.until = start.Add(leaseTerm - leaseMargin)
		l.standbyReason = ""
		pause = leaseRenewal
	default:
		l.until = time.Time{}
		l.standbyReason = ReasonOtherNode
	}
	l.share.SetHeld(has && err == nil)
	if err == nil && l.share.IsForOthers() {
		pause = leaseRenewal
	}
	acquired := expired && l.standbyReason == ""
	if l.standbyReason != before || acquired {
		for c := range l.consumers {
			background.Signal(c.changed)
			background.Signal(c.wake)
		}
	}
	return start.Add(pause)
}

func (l *lease) release() {
	ctx, cancel := context.WithTimeout(context.Background(), writeGrace)
	defer cancel()
	if _, err := l.registry.engine.Lease(ctx, engine.LeaseParams{Name: l.params.Name, Holder: l.params.Holder}); err != nil {
		l.registry.options.Log.Info("a lease was not given back, and ends by itself", slog.String("lease", l.params.Name), slog.Any("error", err))
	}
}
