package storetest

import (
	"context"
	"slices"
	"strconv"
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
)

// storedSize returns what a message adds to the bytes of its queue.
func storedSize(m engine.Message) int64 { return int64(len(codec.EncodeMessage(&m)) + m.BodySize()) }

// measure returns the queue's counts and size as of the last time that it was settled.
func (q *modelQueue) measure() (c engine.Counts, bytes int64) {
	for _, msg := range q.messages {
		switch msg.place {
		case visible:
			c.Visible++
		case delayed:
			c.Delayed++
		case inFlight:
			c.InFlight++
		}
		c.Oldest = earlier(c.Oldest, msg.sent)
		bytes += msg.size
	}
	return c, bytes
}

func (q *modelQueue) pulledBytes() (bytes int64) {
	for _, msg := range q.messages {
		if msg.isPulled {
			bytes += msg.size
		}
	}
	return bytes
}

// record adds a finished call to a queue's totals and to its current minute.
func (d *modelData) record(q *modelQueue) {
	s := &q.stats
	did := q.uncommitted
	before := q.stats.Counts
	q.uncommitted = engine.Totals{}
	if q.uncommittedLifetime != (engine.LifetimeTotals{}) {
		s.Lifetime.Add(q.uncommittedLifetime)
		q.uncommittedLifetime = engine.LifetimeTotals{}
		d.change(q.ID)
	}

	s.Counts, s.Bytes = q.measure()
	s.PulledBytes = q.pulledBytes()
	isQuiet := did == engine.Totals{} && s.Counts == before
	if !isQuiet || q.marks != 0 {
		q.addPoint(d.latest, before, did)
	}
	if isQuiet {
		return
	}

	d.change(q.ID)
	s.Totals.Add(did)
	if did.Sent > 0 {
		s.LastSend = d.latest
	}
	if did.Received > 0 {
		s.LastReceive = d.latest
	}
}

// change makes a new revision for a queue.
func (d *modelData) change(queue engine.QueueID) {
	d.revision++
	d.changed[queue] = d.revision
	for _, waiting := range d.waiting {
		close(waiting)
	}
	d.waiting = nil
}

// checkLimits rejects a send that would exceed its limits.
func (d *modelData) checkLimits(q *modelQueue, p engine.SendParams) error {
	if p.Limits == (engine.ByteLimits{}) {
		return nil
	}
	var size int64
	for _, n := range p.Messages {
		size += storedSize(n.Message)
	}
	return p.Limits.Check(q.stats.Bytes-d.exemption(q)+size, d.accountBytes(q)+size)
}

// exemption returns how many of a queue's bytes count toward no limit.
func (d *modelData) exemption(q *modelQueue) int64 {
	bytes := q.Exempt()
	byName := func(name engine.QueueName) *engine.Queue {
		for _, other := range d.queues {
			if other.Name == name {
				return other.Queue
			}
		}
		return nil
	}

	for _, source := range d.queues {
		if source.ExemptBytes > 0 && slices.Contains(slices.Collect(source.DeadLetterQueues(byName)), q.Queue) {
			bytes += source.ExemptBytes
		}
	}
	return bytes
}

// accountBytes returns what counts toward the limit of a queue's account.
func (d *modelData) accountBytes(q *modelQueue) (account int64) {
	for _, other := range d.queues {
		if other.Name.Account == q.Name.Account {
			account += max(0, other.stats.Bytes-d.exemption(other))
		}
	}
	return account
}

// Stats returns the statistics of queues.
func (m *Model) Stats(ctx context.Context, p engine.StatsParams) (engine.StatsResult, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()

	now, err := m.begin(ctx)
	if err != nil {
		return engine.StatsResult{}, err
	}

	res := engine.StatsResult{Revision: engine.Revision(strconv.Itoa(m.data.revision)), Now: now}
	if p.Queue != (engine.QueueID{}) {
		q, _, err := m.queue(ctx, p.Queue)
		if err != nil {
			return engine.StatsResult{}, err
		}
		res.Queues = append(res.Queues, q.statsAt(p.Minutes, now))
		p.PassMinutes(res.Queues[len(res.Queues)-1:])
		return res, nil
	}

	since, malformed := strconv.Atoi(string(p.Since))
	res.Partial = malformed == nil && since <= m.data.revision
	for id, revision := range m.data.changed {
		q := m.data.queues[id]
		switch {
		case res.Partial && revision <= since:
			continue
		case res.Partial && q == nil:
			res.Deleted = append(res.Deleted, id)
		case q != nil:
			res.Queues = append(res.Queues, q.statsAt(p.Minutes, now))
			p.PassMinutes(res.Queues[len(res.Queues)-1:])
		}
	}
	return res, nil
}

// statsAt returns a copy of the queue's statistics.
func (q *modelQueue) statsAt(minutes bool, now time.Time) engine.QueueStats {
	s := q.stats
	s.Queue = copyQueue(q.Queue)
	s.Gaps = slices.Clone(s.Gaps)
	if minutes {
		s.Minutes = slices.DeleteFunc(slices.Clone(q.points), func(p engine.Point) bool {
			return p.Start.Before(firstKeptMinute(now)) || !p.MessagesChanged()
		})
	}
	return s
}

// Changed returns a channel that is closed by the first change after the revision.
func (m *Model) Changed(since engine.Revision) <-chan struct{} {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	changed := make(chan struct{})
	if string(since) == strconv.Itoa(m.data.revision) {
		m.data.waiting = append(m.data.waiting, changed)
	} else {
		close(changed)
	}
	return changed
}

// firstKeptMinute returns the start of the oldest minute that a store keeps at a time.
func firstKeptMinute(now time.Time) time.Time {
	return now.Truncate(time.Minute).Add(-engine.KeptMinutes * time.Minute)
}

// mergeMinutes updates a queue's minutes with those of a later, partial result, and
// drops those that are no longer kept. It reuses the memory of known.
func mergeMinutes(known, news []engine.Point, now time.Time) []engine.Point {
	first := firstKeptMinute(now)
	known = slices.DeleteFunc(known, func(m engine.Point) bool {
		return m.Start.Before(first) || len(news) > 0 && !m.Start.Before(news[0].Start)
	})
	return append(known, news...)
}
