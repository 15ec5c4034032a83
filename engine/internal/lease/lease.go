// Package lease chooses the node of a cluster that does a piece of background work. It acquires,
// renews and releases the store's leases, and spreads them over the nodes.
//
// A node keeps working through failed renewals until shortly before its lease expires, so a brief
// store outage interrupts nothing.
package lease

import (
	"context"
	"crypto/rand"
	"log/slog"
	"sync"
	"time"

	"queues/engine"
	"queues/engine/internal/background"
)

// Term is how long a lease lasts in the store unless it is renewed.
const Term = 10 * time.Second

const (
	// safetyMargin is how long before the end of the term the holder stops working.
	safetyMargin = 2 * time.Second
	// renewInterval is the time between requests of the holder, and of nodes that have their share.
	renewInterval = 3 * time.Second
	// retryInterval is the time between all other requests.
	retryInterval  = time.Second
	releaseTimeout = 2 * time.Second
)

// Status says whether this node may do the work of a lease, and if not, why.
type Status int

const (
	// Inactive means that the node does not want the lease, or has no response to its request yet.
	Inactive Status = iota
	// Held is the only status in which the node may start work.
	Held
	// Draining means that the node will release the lease when its work in progress has finished.
	Draining
	// HeldElsewhere means that another node holds the lease.
	HeldElsewhere
	// StoreFailing means that the lease could not be acquired or renewed in time; see [Lease.Err].
	StoreFailing
)

// Options configure a [Lease]. Name, Log and OnChange are required. All functions are called on
// the goroutine of [Lease.Run].
type Options struct {
	// Name identifies the work among all nodes.
	Name string
	Log  *slog.Logger
	// OnChange is called with each new status. It must not block.
	OnChange func(Status)
	// Prepare is called each time before the status becomes Held. An error counts as a failed request.
	Prepare func(context.Context) error
	// Balancing is nil for a lease that stays on its node for as long as that node wants it.
	Balancing *Balancing
}

// Lease is one node's view of a lease. It is safe for concurrent use. With an embedded store there
// are no other nodes, so the lease is always held and causes no store calls.
type Lease struct {
	engine  *engine.Engine
	clock   engine.SteppedClock
	options Options
	holder  string
	wake    chan struct{}

	// Only the goroutine of Run uses member and needsRelease.
	member *member
	// needsRelease is true after any request, because even a failed request may have committed.
	needsRelease bool

	mu         sync.Mutex
	wanted     bool
	yieldUntil time.Time
	// Only the goroutine of Run writes the following fields, so it reads them without mu.
	status    Status
	heldUntil time.Time
	err       error
}

// New returns a lease that the node does not want yet. Call [Lease.Run] and [Lease.SetWanted].
func New(e *engine.Engine, o Options) *Lease {
	return &Lease{
		engine:  e,
		clock:   e.Clock(),
		options: o,
		holder:  rand.Text(),
		wake:    make(chan struct{}, 1),
	}
}

// SetWanted makes the node request the lease, or release it. It does not block.
func (l *Lease) SetWanted(wanted bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.wanted != wanted {
		l.wanted = wanted
		background.Signal(l.wake)
	}
}

// Yield releases the lease for long enough that another node can acquire it. It does not block.
func (l *Lease) Yield() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.yieldUntil = l.clock.Now().Add(2 * retryInterval)
	background.Signal(l.wake)
}

// Status returns the current status. It checks the clock, so a process that was suspended for
// longer than the term does not see Held, even before OnChange is called.
func (l *Lease) Status() Status {
	if l.engine.Embedded() {
		return Held
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	hasExpired := l.status == Held && !l.clock.Now().Before(l.heldUntil)
	switch {
	case !hasExpired:
		return l.status
	case l.err != nil:
		return StoreFailing
	default:
		return Inactive
	}
}

// Err returns the error of the last request, or nil if the store responded.
func (l *Lease) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err
}

// Run maintains the lease until ctx ends, and then releases it. The caller must be an actor of the
// engine's clock. With an embedded store, Run reports Held and returns immediately.
func (l *Lease) Run(ctx context.Context) {
	if l.engine.Embedded() {
		l.options.OnChange(Held)
		return
	}

	if l.options.Balancing != nil {
		l.member = l.options.Balancing.Set.add()
		defer l.member.remove()
	}
	defer l.release()

	var next time.Time
	var anyReleased <-chan struct{}
	for background.Await(ctx, l.clock, next, l.wake, anyReleased) {
		l.letOthersAskFirst(ctx, anyReleased)
		if wanted, resumeAt := l.isWanted(); !wanted {
			l.release()
			next = resumeAt
			anyReleased = nil
			continue
		}

		anyReleased = l.engine.Notified(engine.FreeLeases)
		next = l.request(ctx)
		if l.status == Held {
			anyReleased = nil
		}

		if l.shouldHandOver() {
			l.handOver(ctx)
			next = l.clock.Now()
		}
	}
}

// isWanted reports whether to request the lease now. During a yield it also returns the yield's end.
func (l *Lease) isWanted() (wanted bool, resumeAt time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.clock.Now().Before(l.yieldUntil) {
		return false, l.yieldUntil
	}
	return l.wanted, time.Time{}
}

// request acquires or renews the lease, and returns the time of the next request.
func (l *Lease) request(ctx context.Context) time.Time {
	start := l.clock.Now()
	timeout := renewInterval
	if l.isStillHeld() {
		// A call that hangs must not delay the report that the lease has expired.
		timeout = min(timeout, l.heldUntil.Sub(start))
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	l.needsRelease = true
	granted, err := l.callStore(ctx, Term)
	if granted && !l.isStillHeld() && l.options.Prepare != nil {
		err = l.options.Prepare(ctx)
	}

	l.mu.Lock()
	l.err = err
	if granted && err == nil {
		if l.status == Held && !l.clock.Now().Before(l.heldUntil) {
			// A caller of Status may have just seen the expiry, and now waits for OnChange.
			l.status = Inactive
		}
		l.heldUntil = start.Add(Term - safetyMargin)
	}
	l.mu.Unlock()

	switch {
	case err != nil && l.isStillHeld():
		return engine.Earliest(start.Add(retryInterval), l.heldUntil)
	case err != nil:
		l.setStatus(StoreFailing)
		return start.Add(retryInterval)
	case granted:
		l.setStatus(Held)
		return start.Add(renewInterval)
	}

	l.setStatus(HeldElsewhere)
	if l.member.isForOthers() {
		return start.Add(renewInterval)
	}
	return start.Add(retryInterval)
}

// isStillHeld reports whether the status is Held. If the lease has just expired, it calls OnChange.
func (l *Lease) isStillHeld() bool {
	l.setStatus(l.Status())
	return l.status == Held
}

func (l *Lease) setStatus(status Status) {
	if status == l.status {
		return
	}
	l.mu.Lock()
	l.status = status
	l.mu.Unlock()
	l.member.setHeld(status == Held)
	l.options.OnChange(status)
}

// release sets the status to Inactive, which tells the holder to stop working, and then frees the lease in
// the store so that other nodes need not wait for it to expire. A failure is only logged.
func (l *Lease) release() {
	l.setStatus(Inactive)
	if !l.needsRelease {
		return
	}
	l.needsRelease = false
	ctx, cancel := context.WithTimeout(context.Background(), releaseTimeout)
	defer cancel()
	if _, err := l.callStore(ctx, 0); err != nil {
		l.options.Log.Info("a lease could not be released and will expire", slog.String("lease", l.options.Name), slog.Any("error", err))
	}
}

// callStore requests the lease for a term. A zero term releases it.
func (l *Lease) callStore(ctx context.Context, term time.Duration) (granted bool, err error) {
	granted, err = l.engine.Lease(ctx, engine.LeaseParams{Name: l.options.Name, Holder: l.holder, For: term})
	if err != nil {
		return false, err
	}

	return granted, nil
}
