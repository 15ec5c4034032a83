package topic

import (
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"queues/engine"
	"queues/engine/internal/background"
)

// Counts say what has become of a subscription's copies on this node, since it started.
type Counts struct {
	// Delivered counts the copies that reached the queue, the endpoint or the function.
	Delivered, Filtered, DeadLettered, Dropped int64
}

// counters are the [Counts] of one subscription, through all snapshots of its topic.
type counters struct{ delivered, filtered, deadLettered, dropped atomic.Int64 }

func (c *counters) load() Counts {
	return Counts{Delivered: c.delivered.Load(), Filtered: c.filtered.Load(), DeadLettered: c.deadLettered.Load(), Dropped: c.dropped.Load()}
}

// inheritCounts goes on with the counters of an earlier snapshot, which may be nil.
func (t *Topic) inheritCounts(earlier *Topic) {
	if earlier == nil {
		return
	}
	byID := make(map[string]*counters, len(earlier.subscriptions))
	for _, s := range earlier.subscriptions {
		byID[s.ID] = s.counts
	}
	for _, s := range t.subscriptions {
		if c := byID[s.ID]; c != nil {
			s.counts = c
			delete(byID, s.ID)
		}
	}
	t.endedCounts = earlier.endedCounts
	for _, c := range byID {
		t.endedCounts.add(c.load())
	}
}

func (c *Counts) add(more Counts) {
	c.Delivered += more.Delivered
	c.Filtered += more.Filtered
	c.DeadLettered += more.DeadLettered
	c.Dropped += more.Dropped
}

// totalCounts sums up all subscriptions that the topic has or had.
func (t *Topic) totalCounts() Counts {
	total := t.endedCounts
	for _, s := range t.subscriptions {
		total.add(s.counts.load())
	}
	return total
}

// count counts a message that was published. matched is in the order of the subscriptions.
func (s *Service) count(t *Topic, matched []Outcome) {
	defer s.recounts.Add(1)
	for _, sub := range t.subscriptions {
		if len(matched) == 0 || matched[0].Subscription != sub {
			if sub.State == Confirmed {
				sub.counts.filtered.Add(1)
			}
			continue
		}
		switch o := matched[0]; o.Result {
		case Dropped:
			s.dropped(t, sub, o.Reason)
		case DeadLettered:
			sub.counts.deadLettered.Add(1)
		default:
			if !sub.Protocol.hasBacklog() { // else its consumer counts it
				sub.counts.delivered.Add(1)
			}
		}
		matched = matched[1:]
	}
}

// Drops are the copies that a subscription has lost on all nodes, since somebody last dismissed them.
type Drops struct {
	Count int64 `json:"count"`
	// Reason and At are those of the last one. The reason quotes no message.
	Reason string    `json:"reason"`
	At     time.Time `json:"at"`

	subscriptionID string
}

func (d Drops) plus(later Drops) Drops {
	later.Count += d.Count
	return later
}

// dropRecords are kept under the ids of their subscriptions.
var dropRecords = engine.Records[Drops]{
	Kind: engine.TopicDropsRecord,
	Decode: func(r engine.Record) Drops {
		d := Drops{subscriptionID: r.Key}
		_ = json.Unmarshal(r.Value, &d) // an absent or damaged record counts none
		return d
	},
}

const (
	// dropLogPause is how long the log says nothing more of one subscription.
	dropLogPause = time.Minute
	// dropWritePause is the least time between two writes of drops.
	dropWritePause = time.Second
)

// drops collects the drops that are not stored yet, so that a publish need not wait for that.
type drops struct {
	// lock is held while they are stored, so that a reader counts none twice.
	lock background.Semaphore
	// added holds a token after a drop.
	added chan struct{}

	mu       sync.Mutex
	unstored map[string]Drops
	logged   map[string]time.Time
}

// dropped notes a copy that nobody gets.
func (s *Service) dropped(t *Topic, sub *Subscription, reason string) {
	defer s.recounts.Add(1)
	sub.counts.dropped.Add(1)
	now := s.now()
	if s.drops.add(sub.ID, Drops{Count: 1, Reason: reason, At: now.UTC()}) {
		s.o.Log.Warn("a topic has dropped a copy", slog.String("topic", t.Name.Name), slog.String("region", t.Name.Region),
			slog.String("account", t.Name.Account), slog.String("subscription", sub.ID), slog.String("reason", reason))
	}
	background.Signal(s.drops.added)
}

// add reports whether the log should have the drop.
func (d *drops) add(id string, one Drops) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.unstored == nil {
		d.unstored = map[string]Drops{}
		d.logged = map[string]time.Time{}
	}
	d.unstored[id] = d.unstored[id].plus(one)
	if last, logged := d.logged[id]; logged && one.At.Sub(last) < dropLogPause {
		return false
	}
	maps.DeleteFunc(d.logged, func(_ string, last time.Time) bool { return one.At.Sub(last) >= dropLogPause })
	d.logged[id] = one.At
	return true
}

// keepStoringDrops stores new drops at most once a second, until the service ends.
func (s *Service) keepStoringDrops(ctx context.Context) {
	clock := s.engine.Clock()
	for background.Await(ctx, clock, time.Time{}, s.drops.added, nil) {
		if s.storeDrops(ctx) != nil { // the store logs why
			background.Signal(s.drops.added)
		}
		background.Sleep(ctx, clock, dropWritePause)
	}
}

// storeDrops adds this node's drops to the records. What it cannot store stays for the next call.
func (s *Service) storeDrops(ctx context.Context) error {
	d := &s.drops
	return d.lock.With(ctx, func() error {
		for id, own := range d.snapshot() {
			_, err := dropRecords.Update(ctx, s.engine, id, func(stored Drops) (*Drops, error) { return new(stored.plus(own)), nil })
			if err != nil {
				return err
			}
			d.subtract(id, own.Count)
		}
		return nil
	})
}

func (d *drops) snapshot() map[string]Drops {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.unstored)
}

func (d *drops) subtract(id string, count int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	rest := d.unstored[id]
	rest.Count -= count
	d.unstored[id] = rest
	if rest.Count <= 0 {
		delete(d.unstored, id)
	}
}

// dropsPatience is how long a reader waits for a write of drops. Statuses must be readable while the
// store's writer hangs. It is real time, since a test's clock may stand still.
const dropsPatience = 250 * time.Millisecond

// allDrops returns the drops of all subscriptions by their ids, with those that this node has
// yet to store.
func (s *Service) allDrops(ctx context.Context) (map[string]Drops, error) {
	select {
	case s.drops.lock <- struct{}{}:
		defer s.drops.lock.Release()
	case <-time.After(dropsPatience): //nolint:forbidigo // see dropsPatience
		// If the write ends just now, its drops count twice this once.
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	unstored := s.drops.snapshot()
	stored, err := dropRecords.List(ctx, s.engine)
	all := make(map[string]Drops, len(stored))
	for _, d := range stored {
		all[d.subscriptionID] = d
	}
	for id, own := range unstored {
		all[id] = all[id].plus(own)
	}
	return all, err
}

// forgetDrops removes the drops of the subscriptions with these ids.
func (s *Service) forgetDrops(ctx context.Context, ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	defer s.recounts.Add(1)
	return s.drops.lock.With(ctx, func() error {
		s.drops.mu.Lock()
		for _, id := range ids {
			delete(s.drops.unstored, id)
		}
		s.drops.mu.Unlock()
		stored, err := dropRecords.List(ctx, s.engine)
		for _, d := range stored {
			if err == nil && slices.Contains(ids, d.subscriptionID) {
				err = engine.DeleteRecord(ctx, s.engine, dropRecords.Kind, d.subscriptionID)
			}
		}
		return err
	})
}

// forgetOrphanedDrops removes the drops of subscriptions that have expired, or that ended before
// another node stored them.
func (s *Service) forgetOrphanedDrops(ctx context.Context) error {
	stored, err := dropRecords.List(ctx, s.engine) // read first: a subscription is older than its drops
	if err != nil || len(stored) == 0 {
		return err
	}
	topics, err := s.All(ctx)
	if err != nil {
		return err
	}
	orphans := map[string]bool{}
	for _, d := range stored {
		orphans[d.subscriptionID] = true
	}
	for _, t := range topics {
		if t.Damaged() { // they may be its own
			return nil
		}
		for _, sub := range t.subscriptionsAt(s.now()) {
			delete(orphans, sub.ID)
		}
	}
	return s.forgetDrops(ctx, slices.Collect(maps.Keys(orphans)))
}
