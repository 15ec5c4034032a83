package metrics

import (
	"bytes"
	"cmp"
	"context"
	"log/slog"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/monitor"
)

// readTimeout limits the time to read the queues. It exceeds Prometheus' timeout on
// purpose: once a slow first read completes, later scrapes read only the changes.
const readTimeout = time.Minute

type queue = *monitor.Queue

// queues collects per-queue metrics. On a read error it emits none, because zeros would
// look like empty queues.
func (o *Options) queues(s sink) {
	o.measureUpstreams()
	ctx, cancel := context.WithTimeout(context.Background(), readTimeout)
	defer cancel()
	view, err := o.Monitor.Read(ctx)
	s.metric("queues_store_readable")(oneIf(err == nil))
	if err != nil {
		o.Log.Warn("the queues could not be read for metrics", slog.Any("error", err))
		return
	}

	all := view.Queues
	now := view.Now
	shown := chooseQueues(all, o.MaxQueues, now)
	s.metric("queues_queues")(float64(len(all)))
	s.metric("queues_queues_omitted")(float64(len(all) - len(shown)))

	// A series is absent if its value is unknown, because zeros would look like an empty or idle queue.
	each := func(name string, isKnown func(queue) bool, value func(queue) float64) {
		add := s.metric(name)
		for _, q := range shown {
			if !q.Corrupt && isKnown(q) {
				add(value(q), q.Queue.Name.Account, q.Queue.Name.Region, q.Queue.Name.Name)
			}
		}
	}
	gauge := func(name string, value func(queue) float64) { each(name, func(queue) bool { return true }, value) }
	traffic := func(name string, value func(queue) float64) {
		each(name, func(q queue) bool { return !q.IsProxy() }, value)
	}
	total := func(name string, value func(queue) int64) {
		traffic(name, func(q queue) float64 { return float64(value(q)) })
	}
	count := func(name string, value func(engine.Counts) int64) {
		each(name, hasCounts, func(q queue) float64 {
			counts, _ := q.TotalCounts()
			return float64(value(counts))
		})
	}

	total("queues_messages_sent_total", func(q queue) int64 { return q.Totals.Sent })
	// Totals.Delivered can decrease, which Prometheus would treat as a counter reset.
	total("queues_messages_received_total", func(q queue) int64 { return q.Totals.Received })
	total("queues_messages_deleted_total", func(q queue) int64 { return q.Totals.Deleted })
	total("queues_messages_processed_total", func(q queue) int64 { return q.Totals.Processed })
	traffic("queues_processing_seconds_total", func(q queue) float64 { return float64(q.Totals.ProcessingMS) / 1000 })
	total("queues_messages_returned_total", func(q queue) int64 { return q.Totals.Returned })
	total("queues_messages_dead_lettered_total", func(q queue) int64 { return q.Totals.DeadLettered })
	total("queues_messages_expired_total", func(q queue) int64 { return q.Totals.Expired })
	total("queues_messages_deduplicated_total", func(q queue) int64 { return q.Lifetime.Deduplicated })
	total("queues_messages_purged_total", func(q queue) int64 { return q.Lifetime.Purged })
	total("queues_messages_removed_total", func(q queue) int64 { return q.Lifetime.Removed })
	total("queues_messages_redriven_total", func(q queue) int64 { return q.Lifetime.Redriven })
	missing := func(name string, has func(*engine.Queue) bool, cause engine.GapCause) {
		each(name, func(q queue) bool { return has(q.Queue) }, func(q queue) float64 { return float64(q.Missing(cause)) })
	}
	missing("queues_messages_not_archived_total", (*engine.Queue).HasArchive, engine.GapSkipped)
	missing("queues_archive_dropped_total", (*engine.Queue).IsArchive, engine.GapDropped)
	total("queues_sent_bytes_total", func(q queue) int64 { return q.Totals.SentBytes })

	count("queues_messages_visible", func(c engine.Counts) int64 { return c.Visible })
	count("queues_messages_in_flight", func(c engine.Counts) int64 { return c.InFlight })
	count("queues_messages_delayed", func(c engine.Counts) int64 { return c.Delayed })
	gauge("queues_stored_bytes", func(q queue) float64 { return float64(q.Bytes) })
	hasAge := func(q queue) bool { return !q.IsProxy() && !q.Queue.IsArchive() } // an archive would fire every alert on age
	each("queues_oldest_message_age_seconds", hasAge, func(q queue) float64 {
		return max(0, now.Sub(cmp.Or(q.WaitsSince(now), now)).Seconds())
	})
	traffic("queues_last_send_timestamp_seconds", func(q queue) float64 { return unix(view.Skew.Wall(q.LastSend)) })
	traffic("queues_last_receive_timestamp_seconds", func(q queue) float64 { return unix(view.Skew.Wall(q.LastReceive)) })
	gauge("queues_partitions", func(q queue) float64 { return float64(q.Queue.Partitions()) })
	gauge("queues_paused", func(q queue) float64 { return oneIf(q.Queue.Paused) })

	consumers(s, shown)
	topics(s, view, o.MaxQueues)
	failingCalls(s, view)

	notices := s.metric("queues_notice")
	for _, q := range shown {
		name := q.Queue.Name
		for i, problem := range q.Problems {
			if i == 0 || problem.Code != q.Problems[i-1].Code { // several alarms share one series
				notices(1, name.Account, name.Region, name.Name, string(problem.Code))
			}
		}
	}
}

// hasCounts reports whether the queue's message counts can be reported. Outside the stage proxy, consumers work without
// the upstream, so an autoscaler needs the local counts during its outage.
func hasCounts(q queue) bool {
	_, isComplete := q.TotalCounts()
	return isComplete || !q.IsProxy()
}

// failingCalls omits the resource, because callers choose its name.
func failingCalls(s sink, view *monitor.View) {
	type series struct {
		action string
		code   string
	}
	counts := map[series]float64{}
	for i := range view.OwnFailingCalls {
		if c := &view.OwnFailingCalls[i]; c.Authenticated {
			counts[series{action: cmp.Or(c.Action, "unknown"), code: c.Code}]++
		}
	}
	report := s.metric("queues_failing_calls")
	for labels, n := range counts {
		report(n, labels.action, labels.code)
	}
}

func unix(t time.Time) float64 { return float64(max(0, t.UnixMilli())) / 1000 }

// chooseQueues selects a limited number of queues to report. It prefers queues with problems, then queues in
// use, and older queues within each class. Unlike a ranking by traffic, this is stable between scrapes and
// when many queues are created.
func chooseQueues(all []queue, limit int, now time.Time) []queue {
	if len(all) <= limit {
		return all
	}

	recently := now.Add(-time.Hour)
	class := func(q queue) int {
		switch {
		case len(q.Problems) > 0:
			return 0
		case q.Stage() != "" || q.Bytes > 0 || q.LastSend.After(recently) || q.LastReceive.After(recently):
			return 1
		}
		return 2
	}

	all = slices.Clone(all) // the view is shared
	slices.SortFunc(all, func(a, b queue) int {
		return cmp.Or(class(a)-class(b), a.Queue.Created.Compare(b.Queue.Created), bytes.Compare(a.Queue.ID[:], b.Queue.ID[:]))
	})
	return all[:limit]
}
