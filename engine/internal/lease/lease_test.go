package lease_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
	"queues/engine/enginetest"
	"queues/engine/internal/background"
	"queues/engine/internal/lease"
	"queues/engine/store/storetest"
)

var statusNames = map[lease.Status]string{
	lease.Inactive:      "inactive",
	lease.Held:          "held",
	lease.Draining:      "draining",
	lease.HeldElsewhere: "elsewhere",
	lease.StoreFailing:  "failing",
}

// node is one node of a cluster. It wraps its store to inject faults, and records status changes.
type node struct {
	engine.Store
	t     *testing.T
	parts *enginetest.Node
	group *background.Group
	fails atomic.Bool
	hangs atomic.Bool

	mu      sync.Mutex
	changes []string
}

func (n *node) Lease(ctx context.Context, p engine.LeaseParams) (bool, error) {
	if n.hangs.Load() {
		<-ctx.Done()
		return false, ctx.Err()
	}
	if n.fails.Load() {
		return false, errors.New("the store is down")
	}
	return n.Store.Lease(ctx, p)
}

func twoNodes() int { return 2 }

func withTwoNodes(t *testing.T, test func(a, b *node)) {
	synctest.Test(t, func(t *testing.T) {
		clock := engine.NewSystemClock()
		model := storetest.NewModel(clock, engine.NewWakeups(clock).Report)
		start := func() *node {
			n := &node{t: t}
			wrap := func(s engine.Store) engine.Store {
				n.Store = s
				return n
			}
			n.parts = enginetest.New(t, enginetest.Options{Model: model, Wrap: wrap, Engine: engine.Options{Clock: clock, Nodes: twoNodes}})
			n.group = background.NewGroup(n.parts.Engine.Clock())
			t.Cleanup(n.group.Close)
			return n
		}

		test(start(), start())
	})
}

// request makes the node want a lease. The times of its status changes count from this call.
func (n *node) request(o lease.Options) {
	start := time.Now()
	o.Log = n.parts.Log
	o.OnChange = func(status lease.Status) {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.changes = append(n.changes, fmt.Sprint(time.Since(start), " ", statusNames[status]))
	}
	l := lease.New(n.parts.Engine, o)
	l.SetWanted(true)
	n.group.GoActor(l.Run)
	synctest.Wait()
}

func (n *node) wantChanges(want ...string) {
	n.t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	if !slices.Equal(n.changes, want) {
		n.t.Errorf("got the status changes %q, want %q", n.changes, want)
	}
}

func TestShortOutageDoesNotInterruptTheHolder(t *testing.T) {
	withTwoNodes(t, func(a, b *node) {
		a.request(lease.Options{Name: "work"})
		b.request(lease.Options{Name: "work"})
		a.fails.Store(true)
		time.Sleep(6500 * time.Millisecond)
		a.fails.Store(false)
		time.Sleep(time.Minute)
		a.wantChanges("0s held")
		b.wantChanges("0s elsewhere")
	})
}

func TestHolderStopsBeforeTheTakeoverEvenIfItsStoreHangs(t *testing.T) {
	withTwoNodes(t, func(a, b *node) {
		a.request(lease.Options{Name: "work"})
		b.request(lease.Options{Name: "work"})
		a.hangs.Store(true)
		time.Sleep(time.Minute)
		a.wantChanges("0s held", "8s failing")
		b.wantChanges("0s elsewhere", "10s held")
	})
}

func TestStoppingReleasesTheLease(t *testing.T) {
	withTwoNodes(t, func(a, b *node) {
		a.request(lease.Options{Name: "work"})
		b.request(lease.Options{Name: "work"})
		a.group.Close()
		b.parts.Wakeups.Notify(engine.FreeLeases) // as the PostgreSQL driver does
		synctest.Wait()
		a.wantChanges("0s held", "0s inactive")
		b.wantChanges("0s elsewhere", "0s held")
	})
}

func TestLeaseIsNotHeldUntilPrepareSucceeds(t *testing.T) {
	withTwoNodes(t, func(a, _ *node) {
		calls := 0
		a.request(lease.Options{
			Name: "work",
			Prepare: func(context.Context) error {
				calls++
				if calls != 3 {
					return errors.New("not ready")
				}
				return nil
			},
		})
		time.Sleep(time.Minute)
		a.wantChanges("0s failing", "2s held")
	})
}

func TestHandoverWaitsForWorkInProgress(t *testing.T) {
	for name, c := range map[string]struct {
		drainLimit time.Duration
		wantA      []string
		wantB      []string
	}{
		"work that outlasts the term": {
			drainLimit: time.Minute,
			wantA:      []string{"0s held", "0s held", "12s draining", "30.5s inactive", "32.5s elsewhere"},
			wantB:      []string{"0s elsewhere", "31s held"},
		},
		"work that outlasts the drain limit": {
			drainLimit: 5 * time.Second,
			wantA:      []string{"0s held", "0s held", "12s draining", "17s held"},
			wantB:      []string{"0s elsewhere"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			withTwoNodes(t, func(a, b *node) {
				set := lease.NewSet(twoNodes)
				workEnds := time.Now().Add(30500 * time.Millisecond)
				isBusy := func() bool { return time.Now().Before(workEnds) }

				a.request(lease.Options{Name: "pinned", Balancing: &lease.Balancing{Set: set, IsPinned: func() bool { return true }}})
				a.request(lease.Options{Name: "work", Balancing: &lease.Balancing{Set: set, IsBusy: isBusy, DrainLimit: c.drainLimit}})
				b.request(lease.Options{Name: "work"})
				time.Sleep(40 * time.Second)

				a.wantChanges(c.wantA...)
				b.wantChanges(c.wantB...)
			})
		})
	}
}
