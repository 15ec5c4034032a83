package fault

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"queues/engine"
)

const (
	maxRules = 1000
	// maxRemembered bounds the queues, and the stale handles, that a rule remembers. Past
	// it the rule starts over.
	maxRemembered = 100_000
)

// Injector injects faults according to its rules. It is safe for concurrent use.
type Injector struct {
	log   *slog.Logger
	armed atomic.Bool

	mu     sync.Mutex
	rules  []*rule
	lastID int
	// unused has the rules that no call has matched so far, including removed rules.
	unused []*usage
}

// usage records whether a call has matched a rule. The rules of a preset share one usage.
type usage struct {
	given   Rule
	matched bool
}

// Status is an installed rule with its ID and the number of faults that it has injected.
type Status struct {
	ID int `json:"id"`
	Rule
	Hits int `json:"hits"`
}

type rule struct {
	Status
	delay   time.Duration
	usage   *usage
	removed chan struct{}
	queues  map[engine.QueueName]*progress
	stale   map[engine.Ref]bool
}

// progress is the state of one rule on one queue.
type progress struct {
	hits int
	// random has a sequence for each action, so that polling does not shift the faults of sends.
	random map[string]*rand.Rand
}

// New returns an injector without rules.
func New(log *slog.Logger) *Injector { return &Injector{log: log} }

// HasRules reports whether any rule is set.
func (in *Injector) HasRules() bool { return in.armed.Load() }

// Add validates and installs a rule, or all the rules of a preset, and returns the installed rules.
func (in *Injector) Add(given Rule) ([]Status, error) {
	rules, err := expand(given)
	if err != nil {
		return nil, err
	}

	in.mu.Lock()
	defer in.mu.Unlock()
	if len(in.rules)+len(rules) > maxRules {
		return nil, fmt.Errorf("at most %d rules can be set: remove some", maxRules)
	}

	use := &usage{given: given}
	in.unused = slices.DeleteFunc(in.unused, func(u *usage) bool { return u.matched })
	if !given.Optional && !given.Lasting && len(in.unused) < maxRules {
		in.unused = append(in.unused, use)
	}

	added := make([]Status, len(rules))
	for i, r := range rules {
		in.lastID++
		r.Delay = cmp.Or(r.Delay, traits[r.Kind].delay)
		delay, _ := engine.ParseDuration(r.Delay) // valid or empty
		added[i] = Status{ID: in.lastID, Rule: r}
		in.rules = append(in.rules, &rule{
			Status:  added[i],
			delay:   delay,
			usage:   use,
			removed: make(chan struct{}),
			queues:  map[engine.QueueName]*progress{},
			stale:   map[engine.Ref]bool{},
		})
	}

	in.armed.Store(true)
	return added, nil
}

// List returns the rules, oldest first. It includes those that have reached their count.
func (in *Injector) List() []Status {
	in.mu.Lock()
	defer in.mu.Unlock()
	list := make([]Status, len(in.rules))
	for i, r := range in.rules {
		list[i] = r.Status
	}
	return list
}

// TakeUnused returns the rules that were added since its last call, and that no call has matched, even if they were
// removed. A rule that was matched is used, even if its rate has spared every call.
func (in *Injector) TakeUnused() []Rule {
	in.mu.Lock()
	defer in.mu.Unlock()

	var rules []Rule
	for _, u := range in.unused {
		if !u.matched {
			rules = append(rules, u.given)
		}
	}
	in.unused = nil
	return rules
}

// Remove removes a rule, and reports whether it was set.
func (in *Injector) Remove(id int) bool {
	return in.removeIf(func(r *rule) bool { return r.ID == id })
}

// RemoveWithin removes the rules that are specific to the queue, account or region in scope. The zero scope
// removes all rules.
func (in *Injector) RemoveWithin(scope engine.QueueName) { in.removeIf(within(scope)) }

// Reset removes the rules in scope, except for rules that are marked Lasting. A test suite that resets the
// server before each test therefore keeps the faults from the command line.
func (in *Injector) Reset(scope engine.QueueName) {
	in.removeIf(func(r *rule) bool { return !r.Lasting && within(scope)(r) })
}

// within returns a function that reports whether a rule is specific to the queue, account or region in
// scope.
func within(scope engine.QueueName) func(*rule) bool {
	return func(r *rule) bool {
		account := r.Account
		region := r.Region
		if scope.Name != "" {
			account = cmp.Or(account, scope.Account)
		}
		if scope.Name != "" || scope.Account != "" {
			region = cmp.Or(region, scope.Region)
		}
		return matchesField(scope.Name, r.Queue) && matchesField(scope.Account, account) && matchesField(scope.Region, region)
	}
}

func (in *Injector) removeIf(chosen func(*rule) bool) (found bool) {
	in.mu.Lock()
	defer in.mu.Unlock()

	in.rules = slices.DeleteFunc(in.rules, func(r *rule) bool {
		if !chosen(r) {
			return false
		}
		close(r.removed)
		found = true
		return true
	})
	in.armed.Store(len(in.rules) > 0)
	return found
}

// find returns the oldest matching rule for which ok, called under the lock, is true.
func (in *Injector) find(kind Kind, t target, ok func(*rule) bool) *rule {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, r := range in.rules {
		if r.matches(kind, t) && ok(r) {
			return r
		}
	}
	return nil
}

// mayHit reports whether a fault of the given kind could be injected into t, because a matching rule has
// not reached its count. It does not consume a random number.
func (in *Injector) mayHit(kind Kind, t target) bool {
	return in.find(kind, t, func(r *rule) bool { return !r.exhausted(r.progressOn(t.queue)) }) != nil
}

// tryInject randomly decides whether a fault of the given kind hits the target. If so, it logs the hit and
// returns the rule, and the caller applies the fault. Otherwise it returns nil.
func (in *Injector) tryInject(kind Kind, t target, details ...any) *rule {
	r := in.find(kind, t, func(r *rule) bool { return r.draw(t) })
	if r != nil {
		in.report(r, t, details...)
	}
	return r
}

// isStale randomly decides whether to treat a receipt handle as stale. A stale handle stays stale until
// the rule is removed.
func (in *Injector) isStale(t target, ref engine.Ref) bool {
	r := in.find(StaleHandle, t, func(r *rule) bool {
		if !r.stale[ref] && r.draw(t) {
			remember(r.stale, ref, true)
		}
		return r.stale[ref]
	})
	if r != nil {
		in.report(r, t)
	}
	return r != nil
}

// report logs an injected fault and tells the API call about it.
func (in *Injector) report(r *rule, t target, details ...any) {
	in.log.With(slog.String("fault", string(r.Kind)), slog.String("action", t.action), slog.String("queue", t.queue.Name),
		slog.String("account", t.queue.Account), slog.Int("rule", r.ID), slog.Int64("seed", r.Seed)).Info("injected a fault", details...)
	if t.client != nil {
		t.client.Injected(r.Kind)
	}
}

func (r *rule) progressOn(queue engine.QueueName) *progress {
	if r.queues[queue] == nil {
		remember(r.queues, queue, &progress{random: map[string]*rand.Rand{}})
	}
	return r.queues[queue]
}

func (r *rule) exhausted(p *progress) bool { return r.Count != nil && p.hits >= *r.Count }

// draw decides at random, using the rule's rate and seed, whether to inject the fault into t, and counts
// the injection. It returns false once the rule has reached its count.
func (r *rule) draw(t target) bool {
	r.usage.matched = true
	p := r.progressOn(t.queue)
	if p.random[t.action] == nil {
		sum := sha256.Sum256(fmt.Appendln(nil, r.Seed, r.Kind, t.queue.Name, t.action))
		seed1 := binary.BigEndian.Uint64(sum[:])
		seed2 := binary.BigEndian.Uint64(sum[8:])
		p.random[t.action] = rand.New(rand.NewPCG(seed1, seed2))
	}

	if r.exhausted(p) {
		return false
	}
	if r.Rate != nil && p.random[t.action].Float64() >= *r.Rate {
		return false
	}

	p.hits++
	r.Hits++
	return true
}

// remember sets m[key], after clearing m if it has reached maxRemembered entries.
func remember[K comparable, V any](m map[K]V, key K, value V) {
	if len(m) >= maxRemembered {
		clear(m)
	}
	m[key] = value
}
