package monitor

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/auth"
	"queues/engine/monitor/diagnose"
)

// classify derives a queue's status from its statistics, and how long that status
// stays valid.
func (s *Monitor) classify(q *Queue, now time.Time) {
	q.hour = q.hour.trim(now)
	q.Minute = diagnose.Activity{
		Sent: q.lastMinute(Sent, now), Received: q.lastMinute(Received, now), Deleted: q.lastMinute(Deleted, now),
		Returned: q.lastMinute(Returned, now), Dead: q.lastMinute(Died, now),
	}
	f := diagnose.Queue{
		FIFO: q.Queue.Kind == engine.FIFO, OnHold: q.Queue.OnHold, HasDeadLetters: len(q.Sources) > 0,
		Visible: q.Counts.Visible, InFlight: q.Counts.InFlight, Delayed: q.Counts.Delayed, InFlightLimit: s.engine.InFlightLimit(),
		Oldest: q.Counts.Oldest, Retention: q.Queue.Retention, Delay: q.longestDelay(), LastReceive: q.LastReceive,
		Minute: q.Minute, VisibleBefore: q.visibleBefore(now), OneReceiver: q.probed.oneReceiver,
		Bytes: q.Bytes, MaxBytes: s.engine.MaxBytes().Queue, Account: q.account,
		Letters: q.knownLetters(), Expired: q.Totals.Expired - q.Queue.Dismissed.Expired, AbsenceDismissed: q.Queue.Dismissed.NobodyReceives,
	}
	f.Damaged = q.Damaged
	q.keys = s.keysOf(q.Queue)
	if lacking := s.lacking(); lacking != q.lacking {
		// The finding stays until the next probe. Otherwise each reload would hide the notice.
		q.lacking, q.probed.version = lacking, 0
	}
	if !q.mayBeUnreadable() {
		q.probed.unreadable = ""
	}
	f.Keys, q.ArrivedHour = q.keys, 0
	f.Keys.Receives = cmp.Or(f.Keys.Receives, q.probed.unreadable)
	for i := range q.hour {
		m := &q.hour[i]
		if f.DeadHour == 0 && m.of[Died] > 0 {
			f.DeadSince = m.start()
		}
		f.DeadHour += int64(m.of[Died])
		q.ArrivedHour += int64(m.of[Arrived])
	}
	q.DeadHour = f.DeadHour
	f.ReturnedBeforeResend = q.returnedBeforeResend(now)
	if !q.mayBeBlocked(now) {
		q.probed.blocked = nil
	}
	f.Blocked = q.probed.blocked
	// Receivers who get nothing, as behind a blocked group, are still there.
	if f.Visible > 0 && now.Sub(f.LastReceive) >= diagnose.Long {
		if asked := s.receiveLog.LastAsked(q.Queue.ID); asked.After(f.LastReceive) {
			f.LastReceive = asked
		}
	}
	f.Consumers, q.Consumers = s.ConsumerFacts(q), slices.Clone(q.Consumers) // earlier views share them
	for i, c := range f.Consumers {
		q.Consumers[i].Notice = diagnose.OfConsumer(f, c, now)
	}
	q.Notice, q.Pace = diagnose.Judge(f, now), diagnose.PaceOf(f)
	q.dateNotice(f.InFlightLimit)
	switch q.due = diagnose.NextChange(f, now); {
	case q.Minute != diagnose.Activity{}:
		q.due = nextStep(now)
	case len(q.hour) > 0 || q.Notice != nil:
		if minute := now.Truncate(time.Minute).Add(time.Minute); minute.Before(q.due) {
			q.due = minute
		}
	}
}

func nextStep(now time.Time) time.Time { return now.Truncate(Step).Add(Step) }

// dateNotice finds in the history when the problem began.
func (q *Queue) dateNotice(inFlightLimit int64) {
	switch n := q.Notice; {
	case n == nil:
	case n.Code == diagnose.Failing:
		n.Since = q.hour.since(func(m *minute) bool { return m.of[Returned] > m.of[Deleted] })
	case n.Code == diagnose.InFlightLimit:
		n.Since = q.hour.since(func(m *minute) bool { return int64(m.of[InFlight]) >= inFlightLimit })
	case n.Code == diagnose.TooSlow:
		n.Since = q.hour.since(func(m *minute) bool { return m.of[Visible] > m.of[visibleBefore] })
	}
}

// probed holds a probe's findings, which a queue's statistics do not show.
type probed struct {
	at time.Time
	// version is the queue's at that time.
	version     uint64
	blocked     *diagnose.Group
	oneReceiver bool
	unreadable  string
}

// A probe costs as much as classifying a thousand queues. An update runs one for
// each probeEvery since the last update, within limits.
const (
	probeEvery             = 500 * time.Millisecond
	leastProbes, maxProbes = 2, 100
)

func (q *Queue) mayBeBlocked(now time.Time) bool {
	return q.Queue.Kind == engine.FIFO && q.Totals.Returned > 0 && q.Messages() > 1 && now.Sub(q.Counts.Oldest) >= diagnose.Long
}

func (q *Queue) hasRecentDeadLetters() bool {
	return q.Notice != nil && q.Notice.Code == diagnose.DeadLetters && q.DeadHour >= diagnose.Few
}

func (q *Queue) needsProbe(now time.Time) bool {
	if q.needsLetterCount() {
		return true
	}
	changed := q.probed.version != q.Version
	return changed && (q.mayBeBlocked(now) || q.hasRecentDeadLetters() || q.mayBeUnreadable())
}

// probe examines the queues that have waited longest for it.
func (s *Monitor) probe(ctx context.Context, suspects []*Queue, now time.Time, rested time.Duration) error {
	slices.SortFunc(suspects, func(a, b *Queue) int { return a.probed.at.Compare(b.probed.at) })
	for _, q := range suspects[:min(len(suspects), int(min(max(rested/probeEvery, leastProbes), maxProbes)))] {
		// The witness does not know the receivers of other nodes.
		known := s.engine.Nodes() == 1
		q.probed = probed{at: now, oneReceiver: known && q.DeadHour >= diagnose.Few && s.receiveLog.FailsAlone(q.Queue.ID, now.Add(-time.Hour))}
		var err error
		if q.mayBeBlocked(now) {
			q.probed.blocked, err = s.blockedGroup(ctx, q.Queue)
		}
		if err == nil && q.needsLetterCount() {
			err = s.countLetters(ctx, q)
		}
		if err == nil && q.mayBeUnreadable() {
			q.probed.unreadable, err = s.unreadable(ctx, q.Queue)
		}
		switch {
		case err == nil:
			q.probed.version = q.Version
		case ctx.Err() != nil:
			return ctx.Err()
		case engine.ErrorCode(err) != engine.QueueNotFound: // one damaged queue must not hide all others
			s.log.Warn("cannot inspect the messages of a queue", slog.String("queue", q.Queue.Name.Name), slog.Any("error", err))
		}
		s.classify(q, now)
	}
	return nil
}

func (s *Monitor) open(ctx context.Context, name engine.QueueName) (engine.Grant, error) {
	return s.engine.Open(ctx, engine.Principal{Identity: auth.Reader{}}, engine.ActionInspect, name)
}

// blockedGroup returns the group that has waited longest, of those with the oldest heads.
func (s *Monitor) blockedGroup(ctx context.Context, q *engine.Queue) (*diagnose.Group, error) {
	grant, err := s.open(ctx, q.Name)
	if err != nil {
		return nil, err
	}
	groups, err := grant.BlockedGroups(ctx, 3+len(q.Removals))
	if err != nil {
		return nil, err
	}
	groups, err = withoutExcused(ctx, grant, q.Removals, groups)
	if len(groups) == 0 {
		return nil, err
	}
	b := slices.MinFunc(groups, func(a, b engine.BlockedGroup) int { return a.Since.Compare(b.Since) })
	g := &diagnose.Group{Name: b.Group, Head: b.Head, Receives: b.Receives, Behind: int64(b.Behind), OrMore: b.Behind >= engine.MaxCounted, Since: b.Since}
	if q.Redrive != nil {
		g.MaxReceives = q.Redrive.MaxReceives
	}
	return g, nil
}

// withoutExcused drops the groups whose first message has not failed since it became the first.
func withoutExcused(ctx context.Context, grant engine.Grant, removals []engine.Removal, groups []engine.BlockedGroup) ([]engine.BlockedGroup, error) {
	if len(removals) == 0 {
		return groups, nil
	}
	var blocked []engine.BlockedGroup
	for _, g := range groups {
		res, err := grant.Peek(ctx, engine.PeekParams{Sequences: []uint64{g.Head}})
		if err != nil {
			return nil, err
		}
		if len(res.Messages) == 0 {
			continue
		}
		excused := slices.ContainsFunc(removals, func(r engine.Removal) bool { return r.Excuses(&res.Messages[0]) })
		if !excused {
			blocked = append(blocked, g)
		}
	}
	return blocked, nil
}

// longestDelay returns how long the oldest message may have been delayed. One that is
// delayed for days must not make a healthy queue look slow.
func (q *Queue) longestDelay() time.Duration {
	if most := q.Queue.MaxDelay(); q.Counts.Delayed > 0 && most > engine.DefaultMaxDelay {
		return most
	}
	return q.Queue.Delay
}
