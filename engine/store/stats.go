package store

import (
	"context"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

const (
	// statsPage is how many queues are read in one snapshot. A long-lived snapshot would hold a connection
	// and keep the database from reusing space.
	statsPage = 250
	// lateMinutes allows for a commit that becomes visible long after it read the time.
	lateMinutes = 2
)

// Stats returns the statistics of queues. It reads their stored states and takes no lock.
func (s *Store) Stats(ctx context.Context, p engine.StatsParams) (engine.StatsResult, error) {
	return withOpenStore(ctx, s, func(result *engine.StatsResult) error {
		now := s.driver.Now().Now
		r := statsRead{
			store:       s,
			result:      result,
			params:      p,
			now:         now,
			firstMinute: now.Minute() - engine.KeptMinutes,
		}

		var err error
		if p.Queue == (engine.QueueID{}) {
			err = r.all(ctx, p.Since)
		} else {
			err = r.one(ctx, p.Queue)
		}

		// No time in the result is later than Now.
		result.Now = max(r.now, s.driver.Now().Now).UTC()
		return err
	})
}

// statsRead holds the state of one call of Stats.
type statsRead struct {
	store       *Store
	result      *engine.StatsResult
	params      engine.StatsParams
	firstMinute int64
	now         rules.Time
}

// one adds the statistics of a single queue to the result.
func (r *statsRead) one(ctx context.Context, id engine.QueueID) error {
	r.result.Revision = r.store.changes.after("").latest
	e, err := r.store.Entry(ctx, id)
	if err != nil {
		return err
	}
	if err := r.addPage(ctx, ForOther, []rules.Number{e.Number}); err != nil {
		return err
	}

	found := r.result.Queues
	switch {
	case len(found) == 0 || found[0].Queue.ID != id: // a database that was rolled back reuses numbers
		return ErrQueueNotFound
	case found[0].Corrupt:
		return errCorruptState
	}
	return nil
}

// all adds the statistics of the queues that changed after since, or of all queues if that revision is
// unknown.
func (r *statsRead) all(ctx context.Context, since engine.Revision) error {
	s := r.store
	if s.options.inCluster() {
		if err := s.options.Cluster.FindChanges(ctx); err != nil {
			return err
		}
	}

	// The revision is read before the states, so that the next result includes concurrent commits.
	changed := s.changes.after(since)
	r.result.Revision = changed.latest
	r.result.Partial = changed.known
	r.result.Deleted = changed.deleted

	numbers := changed.queues
	if changed.known {
		r.firstMinute = max(r.firstMinute, changed.from.Minute()-lateMinutes)
	} else {
		for _, e := range s.registry.All() {
			numbers = append(numbers, e.Number)
		}
	}

	slices.Sort(numbers)
	for page := range slices.Chunk(numbers, statsPage) {
		if err := r.addPage(ctx, ForInspection, page); err != nil {
			return err
		}
	}
	return nil
}

// addPage reads the statistics of the queues from one snapshot and adds them to the result. It omits
// deleted queues.
func (r *statsRead) addPage(ctx context.Context, p Purpose, numbers []rules.Number) error {
	var page []engine.QueueStats
	err := r.store.driver.View(ctx, p, func(from Reader) (err error) {
		page, err = r.read(from, numbers)
		return err
	})
	r.params.PassMinutes(page)
	r.result.Queues = append(r.result.Queues, page...)
	return err
}

func (r *statsRead) read(from Reader, numbers []rules.Number) (page []engine.QueueStats, err error) {
	queues, err := r.store.registry.readStates(from, numbers)
	if err != nil {
		return nil, err
	}

	oldest := make(map[rules.Number][]*rules.Query, len(queues))
	var queries []*rules.Query
	var withClosedMinutes []rules.Number
	for _, q := range queues {
		if q.corrupt() {
			continue
		}
		for _, stored := range q.partitions {
			oldest[stored.Number] = stored.State.OldestQueries()
			queries = append(queries, oldest[stored.Number]...)
			if r.params.Minutes && stored.State.Ledger.Open.Number > r.firstMinute {
				withClosedMinutes = append(withClosedMinutes, stored.Number)
			}
		}
	}

	if err := from.Read(queries); err != nil {
		return nil, err
	}

	closed, err := from.Minutes(withClosedMinutes, r.firstMinute)
	if err != nil {
		return nil, err
	}

	moment := r.store.driver.Now()
	statsOf := func(q *engine.Queue, stored QueueState) engine.QueueStats {
		state := *stored.State
		state.RecordRollbackGap(q, moment.RolledBack) // only the queue's next commit stores it

		stats := state.Stats(oldest[stored.Number], rules.AgesFrom(moment.Now, moment.Skew))
		stats.Minutes = r.minutesOf(closed[stored.Number], stored.State.Ledger.Open, stats.Counts)
		r.now = max(r.now, stored.State.Committed)
		return stats
	}

	for _, q := range queues {
		stats := engine.QueueStats{Corrupt: true}
		if !q.corrupt() {
			stats = statsOf(q.Queue, q.partitions[0])
			next := stats.Counts.Oldest
			for _, stored := range q.partitions[1:] {
				partition := statsOf(q.Queue, stored)
				addStats(&stats, partition)
				next = firstToExpire(q.Queue, next, partition.Counts.Oldest)
			}
			if !next.Equal(stats.Counts.Oldest) {
				stats.NextToExpire = next
			}
		}
		stats.Queue = q.Queue
		page = append(page, stats)
	}

	return page, nil
}

// firstToExpire takes the send times of two partitions' oldest messages, which are zero for an empty partition. It returns
// the time of the message that expires first.
func firstToExpire(q *engine.Queue, a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Add(q.RetentionWith(b)).Before(a.Add(q.RetentionWith(a))) {
		return b
	}
	return a
}

// minutesOf returns a statistics point for each requested minute in which a queue's messages changed.
// closed holds the completed minutes, open is the current minute, and now holds the current message
// counts.
func (r *statsRead) minutesOf(closed []codec.Minute, open codec.Minute, now engine.Counts) (minutes []engine.Point) {
	if !r.params.Minutes {
		return nil
	}

	open.Last.Oldest = inSeconds(now).Oldest
	for _, m := range append(closed, open) {
		point := m.Point()
		if m.Number >= r.firstMinute && point.MessagesChanged() {
			minutes = append(minutes, point)
		}
	}
	return minutes
}

// Changed returns a channel that is closed once a queue may have changed after the revision.
func (s *Store) Changed(since engine.Revision) <-chan struct{} {
	next, waits := s.changes.await(since)
	if waits && s.options.inCluster() {
		s.options.Cluster.Watch()
	}
	return next
}
