package consumer

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/google/uuid"

	"queues/engine"
)

const (
	// A lease lasts leaseTerm. Its holder stops claiming leaseMargin before the end.
	leaseTerm, leaseMargin = 10 * time.Second, 2 * time.Second
	// The holder asks again after leaseRenewal, the others after leaseRetry.
	leaseRenewal, leaseRetry = 3 * time.Second, time.Second
)

// lease is the right of this node to run some consumers. The node asks for it while it
// has users. A nil lease is always held.
type lease struct {
	registry *Registry
	params   engine.LeaseParams
	wake     chan struct{}

	mu    sync.Mutex
	users map[*consumer]bool
	until time.Time
	// aside is when the node may ask again after it has yielded.
	aside time.Time
	// obstacle is the reason why the last request failed; empty if it did not.
	obstacle string
}

// leaseFor returns the lease that a consumer needs.
func (r *Registry) leaseFor(spec *Spec) *lease {
	if spec.Temporary || r.engine.Embedded() {
		return nil
	}
	name := "consumers"
	if _, ok := spec.Target.(Staffed); ok {
		name = "consumer/" + spec.ID
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.leases[name]
	if l == nil {
		l = &lease{
			registry: r, params: engine.LeaseParams{Name: name, Holder: uuid.NewString(), For: leaseTerm},
			wake: make(chan struct{}, 1), users: map[*consumer]bool{},
		}
		r.leases[name] = l
		spawn(r.engine.Clock(), &r.background, l.keep)
	}
	return l
}

// want says whether a consumer needs the lease.
func (l *lease) want(c *consumer, wanted bool) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	idle := len(l.users) == 0
	if delete(l.users, c); wanted {
		l.users[c] = true
	}
	if idle != (len(l.users) == 0) {
		nudge(l.wake)
	}
}

// yield gives the lease back for long enough that another node can take it.
func (l *lease) yield() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.aside = l.registry.engine.Clock().Now().Add(2 * leaseRetry)
	nudge(l.wake)
}

// held reports whether this node may claim now, and else the reason, if it knows one.
func (l *lease) held(now time.Time) (held bool, obstacle string) {
	if l == nil {
		return true, ""
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return now.Before(l.until), l.obstacle
}

func (l *lease) keep() {
	ctx, clock := l.registry.writing.ctx, l.registry.engine.Clock()
	asked := false
	var vacancy <-chan struct{}
	for next := (time.Time{}); await(ctx, clock, next, l.wake, vacancy); {
		vacancy = l.registry.engine.News(engine.Vacancies)
		l.mu.Lock()
		if !l.aside.After(clock.Now()) {
			l.aside = time.Time{}
		}
		wanted := len(l.users) > 0 && l.aside.IsZero()
		if !wanted {
			l.until, l.obstacle, next = time.Time{}, "", l.aside
		}
		l.mu.Unlock()
		if wanted {
			next = l.ask(ctx, clock)
		} else if asked {
			l.giveBack()
		}
		asked = wanted
	}
	if asked {
		l.giveBack()
	}
}

// ask takes or renews the lease, and returns when to ask again.
func (l *lease) ask(ctx context.Context, clock engine.Clock) time.Time {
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
	before, lapsed, pause := l.obstacle, !clock.Now().Before(l.until), leaseRetry
	switch {
	case err != nil && !lapsed:
	case err != nil:
		l.obstacle = ReasonStoreFailing
	case has:
		l.until, l.obstacle, pause = start.Add(leaseTerm-leaseMargin), "", leaseRenewal
	default:
		l.until, l.obstacle = time.Time{}, ReasonOtherNode
	}
	if l.obstacle != before || lapsed && l.obstacle == "" {
		for c := range l.users {
			nudge(c.changed)
			nudge(c.wake)
		}
	}
	return start.Add(pause)
}

func (l *lease) giveBack() {
	ctx, cancel := context.WithTimeout(context.Background(), lastWrites)
	defer cancel()
	if _, err := l.registry.engine.Lease(ctx, engine.LeaseParams{Name: l.params.Name, Holder: l.params.Holder}); err != nil {
		l.registry.options.Log.Info("a lease was not given back, and ends by itself", slog.String("lease", l.params.Name), slog.Any("error", err))
	}
}
