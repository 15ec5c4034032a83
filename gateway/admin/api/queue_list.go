package api

import (
	"cmp"
	"math"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/monitor"
	"queues/engine/monitor/diagnose"
	"queues/gateway/admin/apitypes"
)

// showNames are the values of the show parameter, which filters the queue list.
var showNames = [...]string{"all", "main", "need_attention", "fifo", "paused", "idle"}

// shownBy reports which filters of the queue list, such as "fifo" or "paused", include q. The result is
// indexed like showNames.
func shownBy(q *monitor.Queue, now time.Time) [len(showNames)]bool {
	main := len(q.Sources) == 0 || q.Worst() != nil
	return [...]bool{true, main, q.Worst() != nil, main && q.Queue.Kind == engine.FIFO, q.Queue.Paused, main && isIdle(q, now)}
}

// isIdle reports whether a queue holds no messages, and none was sent or received in the last hour. The traffic of
// a queue in proxy mode is unknown, because it bypasses the store.
func isIdle(q *monitor.Queue, now time.Time) bool {
	return q.TotalMessages() == 0 && !q.IsProxy() && now.Sub(engine.Latest(q.LastSend, q.LastReceive)) >= time.Hour
}

func (v *callerView) summary() apitypes.Summary {
	var n [len(showNames)]int
	var dead int64
	for _, q := range v.queues() {
		for i, shown := range shownBy(q, v.view.Now) {
			if shown {
				n[i]++
			}
		}
		if v.holdsDeadLetters(q) {
			dead += q.TotalMessages()
		}
	}

	return apitypes.Summary{
		All:                 n[0],
		Main:                n[1],
		NeedAttention:       n[2],
		FIFO:                n[3],
		Paused:              n[4],
		Idle:                n[5],
		DeadLetters:         dead,
		Topics:              len(v.topics()),
		TopicsNeedAttention: len(v.topicsWithNotices()),
		AlarmsFiring:        firingAlarms(v),
	}
}

func queueSortKey(q *monitor.Queue, order string, now time.Time) sortKey {
	oldest := int64(math.MaxInt64)
	if since := q.WaitsSince(now); !since.IsZero() {
		oldest = since.UnixMilli()
	}

	at := sortKey{name: q.Queue.Name.Name}
	switch order {
	case "worst":
		at.first = int64(q.Worst().Rank())
		at.second = min(oldest, activityRank(q, now))
	case "oldest":
		at.first = oldest
	case "visible":
		at.first = -totalVisible(q)
	case "sent":
		at.first = -q.Minute.Sent
	}
	return at
}

// activityRank orders the queues that have no waiting messages: used in the last hour, used earlier, and
// never used. Ordering them by rate would reshuffle the list constantly. Every rank is above any timestamp.
func activityRank(q *monitor.Queue, now time.Time) int64 {
	lastUse := engine.Latest(q.LastSend, q.LastReceive)
	switch {
	case lastUse.IsZero():
		return math.MaxInt64
	case now.Sub(lastUse) >= time.Hour:
		return math.MaxInt64 - 1
	}
	return math.MaxInt64 - 2
}

func queueListOf(c *renderedPage) any {
	return apitypes.QueueList{
		Queues:       c.Queues,
		Total:        *c.Total,
		Next:         c.Next,
		Summary:      c.Summary,
		ServerNotice: c.ServerNotice,
		Rev:          c.Rev,
		Now:          c.Now,
		Can:          c.Can,
		FailingCalls: c.FailingCalls,
		TopicNotices: c.TopicNotices,
		Incidents:    c.Incidents,
	}
}

func queuesPage(r *request) (page, error) {
	if err := r.authorizeList(); err != nil {
		return nil, err
	}

	query, err := listQueryOf(r)
	if err != nil {
		return nil, err
	}

	show := cmp.Or(r.query.Get("show"), "all")

	order := cmp.Or(r.query.Get("order"), "worst")

	return func(s *callerView, c *renderedPage) {
		p := pager[*monitor.Queue]{listQuery: query}
		tab := slices.Index(showNames[:], show)
		for _, q := range s.queues() {
			if shownBy(q, s.view.Now)[tab] && s.matchesSearch(query.find, q, q.Queue.Name.Name) {
				p.add(queueSortKey(q, order, s.view.Now), q)
			}
		}

		queues, next := p.page()
		c.Total = &p.total
		c.Next = next
		c.FailingCalls = s.failingCallsWhere(func(*diagnose.FailingCall) bool { return true })
		c.TopicNotices = s.topicNotices()
		c.Incidents = s.longestIncidents()
		c.Can = s.pagePermissions(queues...)

		c.Names = make([]string, len(queues))
		c.Queues = make([]apitypes.Queue, len(queues))
		for i, q := range queues {
			c.Names[i] = q.Queue.Name.Name
			c.Queues[i] = s.row(q)
		}
	}, nil
}
