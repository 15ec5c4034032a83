package api

import (
	"slices"

	"queues/engine"
	"queues/engine/monitor"
	"queues/gateway/admin/apitypes"
)

func deadLettersPage(r *request) (page, error) {
	if err := r.authorizeList(); err != nil {
		return nil, err
	}

	query, err := listQueryOf(r)
	if err != nil {
		return nil, err
	}

	return func(s *callerView, c *renderedPage) {
		p := pager[*monitor.Queue]{listQuery: query}
		list := &apitypes.DeadLetterList{Queues: []apitypes.DeadLetterQueue{}}
		hidden := map[*monitor.Queue]bool{}
		for _, q := range s.queues() {
			target := s.view.Target(q)
			if target != nil && !s.sees(target) {
				hidden[target] = true
			}

			// The upstream's dead letters are counted only through a dead-letter queue that has an upstream too.
			_, isComplete := q.TotalCounts()
			if target == nil || !target.Queue.HasUpstream {
				if q.UpstreamDeadLetterQueue() != "" {
					list.Unattached++
				} else if !isComplete && !s.holdsDeadLetters(q) {
					list.Uncounted++
				}
			}

			name := q.Queue.Name.Name
			if s.holdsDeadLetters(q) && s.matchesSearch(query.find, q, name) {
				p.add(sortKey{first: -q.TotalMessages(), name: name}, q)
				list.Count += q.TotalMessages()
				list.Hour += s.arrivedLastHour(q)
				if !isComplete {
					list.Uncounted++
				}
			}
		}

		queues, next := p.page()
		for _, q := range queues {
			list.Queues = append(list.Queues, apitypes.DeadLetterQueue{
				Name:         q.Queue.Name.Name,
				Count:        q.TotalMessages(),
				Hour:         s.arrivedLastHour(q),
				Sources:      s.sources(q),
				Topics:       s.deadLetterTopics(q),
				FirstExpires: stamp(q.FirstExpires()),
				Problems:     s.problemsOf(q),
			})
		}

		list.Total = p.total
		list.Hidden = len(hidden)
		list.Next = next
		list.Can = s.pagePermissions(queues...)
		c.DeadLetters = list
		c.Can = list.Can
	}, nil
}

// holdsDeadLetters reports whether a queue is the dead-letter queue of a queue or of a topic subscription.
func (v *callerView) holdsDeadLetters(q *monitor.Queue) bool {
	return len(q.Sources) > 0 || slices.ContainsFunc(v.view.Feeds(q.Queue.Name), func(f monitor.Feed) bool { return f.DeadLetters })
}

// arrivedLastHour counts the dead letters that arrived in a queue. A topic's dead letters arrive as sends, which the
// monitor includes only for a queue that has source queues.
func (v *callerView) arrivedLastHour(q *monitor.Queue) int64 {
	if len(q.Sources) == 0 && v.holdsDeadLetters(q) {
		return q.ArrivedLastHour + q.Sum(monitor.Sent, engine.KeptMinutes+1, v.view.Now)
	}
	return q.ArrivedLastHour
}

// deadLetterTopics returns the names of the topics with a subscription whose dead-letter queue is q.
func (v *callerView) deadLetterTopics(q *monitor.Queue) (names []string) {
	for _, f := range v.feeds(q) {
		if f.DeadLetters {
			names = append(names, f.Topic)
		}
	}
	return slices.Compact(names)
}
