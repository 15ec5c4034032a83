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
			s.drops.record(t, sub, o.Reason)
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
	engine *engine.Engine
	log    *slog.Logger
	// recounts is the service's counter of changes.
	recounts *atomic.Uint64
	// lock is held while they are stored, so that a reader counts none twice.
	lock background.Semaphore
	// added holds a token after a drop.
	added chan struct{}

	mu       sync.Mutex
	unstored map[string]Drops
	logged   map[string]time.Time
}

func newDrops(e *engine.Engine, log *slog.Logger, recounts *atomic.Uint64) *drops {
	return &drops{
		engine: e, log: log, recounts: recounts, lock: make(background.Semaphore, 1), added: make(chan struct{}, 1),
		unstored: map[string]Drops{}, logged: map[string]time.Time{},
	}
}

// record counts and logs a copy that nobody gets.
func (d *drops) record(t *Topic, sub *Subscription, reason string) {
	defer d.recounts.Add(1)
	sub.counts.dropped.Add(1)
	now := d.engine.Clock().Now()
	if d.add(sub.ID, Drops{Count: 1, Reason: reason, At: now.UTC()}) {
		d.log.Warn("a topic has dropped a copy", slog.String("topic", t.Name.Name), slog.String("region", t.Name.Region),
			slog.String("account", t.Name.Account), slog.String("subscription", sub.ID), slog.String("reason", reason))
	}
	background.Signal(d.added)
}

// add reports whether the log should have the drop.
func (d *drops) add(id string, one Drops) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.unstored[id] = d.unstored[id].plus(one)
	if last, logged := d.logged[id]; logged && one.At.Sub(last) < dropLogPause {
		return false
	}
	maps.DeleteFunc(d.logged, func(_ string, last time.Time) bool { return one.At.Sub(last) >= dropLogPause })
	d.logged[id] = one.At
	return true
}

// keepStoring stores new drops at most once a second, until the service ends.
func (d *drops) keepStoring(ctx context.Context) {
	clock := d.engine.Clock()
	for background.Await(ctx, clock, time.Time{}, d.added, nil) {
		if d.store(ctx) != nil { // the store logs why
			background.Signal(d.added)
		}
		background.Sleep(ctx, clock, dropWritePause)
	}
}

// store adds this node's drops to the records. What it cannot store stays for the next call.
func (d *drops) store(ctx context.Context) error {
	return d.lock.With(ctx, func() error {
		for id, own := range d.snapshot() {
			_, err := dropRecords.Update(ctx, d.engine, id, func(stored Drops) (*Drops, error) { return new(stored.plus(own)), nil })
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

// all returns the drops of all subscriptions by their ids, with those that this node has
// yet to store.
func (d *drops) all(ctx context.Context) (map[string]Drops, error) {
	select {
	case d.lock <- struct{}{}:
		defer d.lock.Release()
	case <-time.After(dropsPatience): //nolint:forbidigo // see dropsPatience
		// If the write ends just now, its drops count twice this once.
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	unstored := d.snapshot()
	stored, err := dropRecords.List(ctx, d.engine)
	all := make(map[string]Drops, len(stored))
	for _, record := range stored {
		all[record.subscriptionID] = record
	}
	for id, own := range unstored {
		all[id] = all[id].plus(own)
	}
	return all, err
}

// forget removes the drops of the subscriptions with these ids.
func (d *drops) forget(ctx context.Context, ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	defer d.recounts.Add(1)
	return d.lock.With(ctx, func() error {
		d.mu.Lock()
		for _, id := range ids {
			delete(d.unstored, id)
		}
		d.mu.Unlock()
		stored, err := dropRecords.List(ctx, d.engine)
		for _, record := range stored {
			if err == nil && slices.Contains(ids, record.subscriptionID) {
				err = engine.DeleteRecord(ctx, d.engine, dropRecords.Kind, record.subscriptionID)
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
	return s.drops.forget(ctx, slices.Collect(maps.Keys(orphans)))
}
