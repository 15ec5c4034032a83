package api

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"queues/engine/monitor"
	"queues/gateway/admin/apitypes"
	"queues/gateway/requestlog"
)

// topologyPage returns the topology page, which shows each queue's producers, consumers and dead-letter
// queue.
func topologyPage(r *request) (page, error) {
	if err := r.authorizeList(); err != nil {
		return nil, err
	}

	query, err := listQueryOf(r)
	if err != nil {
		return nil, err
	}

	return func(s *callerView, c *renderedPage) {
		p := pager[*monitor.Queue]{listQuery: query}
		w := &apitypes.Topology{Queues: []apitypes.TopologyQueue{}, Faults: []apitypes.Misconfiguration{}}

		// Each fault of a target is listed once, because one fix serves all its sources.
		type targetFault struct {
			fault  string
			target string
		}
		listed := map[targetFault]bool{}
		for _, q := range s.queues() {
			name := q.Queue.Name.Name
			onlyTarget := (len(q.Sources) > 0 || q.Queue.IsArchive()) && q.Queue.Redrive == nil
			if onlyTarget || !s.matchesSearch(query.find, q, name) {
				continue
			}

			rank := 2 * int64(q.Worst().Rank())
			fault := s.view.Misconfiguration(q)
			seesFaultyTarget := fault != "" && s.sees(s.view.Target(q))
			faulty := fault == monitor.TargetMissing || seesFaultyTarget
			if faulty {
				rank--
			}
			p.add(sortKey{first: rank, second: -q.Minute.Sent - q.Minute.Received, name: name}, q)

			if !faulty || len(w.Faults) == maxNestedItems {
				continue
			}

			key := targetFault{fault: string(fault), target: q.Queue.Redrive.Target.Name}
			if !listed[key] {
				listed[key] = true
				w.Faults = append(w.Faults, s.fault(q, fault))
			}
		}

		queues, next := p.page()
		for _, q := range queues {
			w.Queues = append(w.Queues, s.wire(q))
		}
		for _, t := range truncateList(s.topicsLike(query.find)) {
			w.Topics = append(w.Topics, s.topicRow(t))
		}

		w.SinceStart = !s.api.options.Calls.Covers(time.Hour)
		w.Total = p.total
		w.Next = next
		w.Can = s.pagePermissions(queues...)
		c.Topology = w
		c.Can = w.Can
	}, nil
}

// fault describes a queue's dead-letter misconfiguration and the request that fixes it.
func (v *callerView) fault(q *monitor.Queue, code monitor.Misconfiguration) apitypes.Misconfiguration {
	f := apitypes.Misconfiguration{Code: code}
	target := q.Queue.Redrive.Target.Name
	var longest, noRedrive apitypes.Settings
	longest.RetentionSeconds = inSeconds(monitor.LongestRetention)
	noRedrive.Redrive.Given = true

	f.Queue, f.Text = v.view.Explain(q, code)
	switch code {
	case monitor.TargetMissing:
		f.Fix = apitypes.Fix{Label: "Create " + target, Queue: target, Create: &apitypes.NewQueue{Name: target, Settings: longest}}
	case monitor.RedriveLoop:
		f.Fix = apitypes.Fix{Label: "Keep them in " + f.Queue, Queue: f.Queue, Update: &apitypes.QueueUpdate{Settings: noRedrive}}
		f.Fix.Update.Was = map[string]any{"settings": map[string]any{"redrive": settingsOf(q.Queue).Redrive}}
		f.Fix.Update.ResourceID = q.Queue.ID.String()
	case monitor.ShortRetention:
		f.Fix = apitypes.Fix{Label: "Retain for 14 days", Queue: target, Update: &apitypes.QueueUpdate{Settings: longest}}
		f.Fix.Update.ResourceID = v.view.Target(q).Queue.ID.String()
	}
	return f
}

// wire returns a queue's topology row, with the producers and consumers of the last hour.
func (v *callerView) wire(q *monitor.Queue) apitypes.TopologyQueue {
	from := v.view.Now.Add(-time.Hour)
	sends := messagesByCaller(v.api.options.Calls.Senders(q.Queue.ID), from)
	receives := messagesByCaller(v.api.options.Calls.Receivers(q.Queue.ID), from)
	for _, c := range q.Consumers {
		receives[c.Label()] += c.Totals.Acked + c.Totals.Retried
	}

	return apitypes.TopologyQueue{
		Name:             q.Queue.Name.Name,
		Paused:           q.Queue.Paused,
		Visible:          totalVisible(q),
		Sent:             q.Minute.Sent,
		Received:         q.Minute.Received,
		DeadLettered:     q.Minute.Dead,
		DeadLetteredHour: q.DeadLetteredLastHour,
		LastReceive:      stamp(q.LastReceive),
		Senders:          busiestFirst(sends),
		Consumers:        busiestFirst(receives),
		Topics:           v.feeds(q),
		Target:           v.target(q),
		Problems:         v.problemsOf(q),
	}
}

// messagesByCaller returns the total messages of each caller that has called after the given time.
func messagesByCaller(callers requestlog.Callers, after time.Time) map[string]int64 {
	counts := map[string]int64{}
	for _, c := range callers.List {
		if c.Last.After(after) {
			counts[c.Label()] += c.Total.Messages
		}
	}
	return counts
}

func busiestFirst(counts map[string]int64) []string {
	names := slices.AppendSeq([]string{}, maps.Keys(counts))
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b)) })
	return names
}
