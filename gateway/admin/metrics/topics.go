package metrics

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"queues/engine/monitor"
	"queues/engine/monitor/diagnose"
	"queues/engine/topic"
)

// topics collects the metrics of a limited number of topics. Subscriptions are summed per topic to bound
// cardinality.
func topics(s sink, view *monitor.View, limit int) {
	if len(view.Topics) == 0 {
		return
	}
	shown := chooseTopics(view.Topics, limit, view.Now)
	s.metric("queues_topics")(float64(len(view.Topics)))
	s.metric("queues_topics_omitted")(float64(len(view.Topics) - len(shown)))

	published := s.metric("queues_topic_published_total")
	deduplicated := s.metric("queues_topic_deduplicated_total")
	deliveries := s.metric("queues_topic_deliveries_total")
	subscriptions := s.metric("queues_topic_subscriptions")
	backlog := s.metric("queues_topic_backlog_deliveries")
	notices := s.metric("queues_topic_notice")

	for _, t := range shown {
		labels := []string{t.Name.Account, t.Name.Region, t.Name.Name}
		for code := range noticeCodes(t) {
			notices(1, append(labels, string(code))...)
		}
		if t.Notice != "" { // the topic is corrupt, and zeros would look like an idle topic
			continue
		}

		waiting := t.Removed.Waiting
		for _, sub := range t.Subscriptions {
			waiting += sub.Waiting
		}
		published(float64(t.Stats.Totals.Sent), labels...)
		deduplicated(float64(t.Stats.Lifetime.Deduplicated), labels...)
		subscriptions(float64(len(t.Subscriptions)), labels...)
		backlog(float64(waiting), labels...)
		for result, n := range byOutcome(t.Counts) {
			deliveries(float64(n), append(labels, string(result))...)
		}
	}
}

func byOutcome(c topic.Counts) map[topic.Result]int64 {
	return map[topic.Result]int64{topic.Delivered: c.Delivered, topic.Filtered: c.Filtered, topic.DeadLettered: c.DeadLettered, topic.Dropped: c.Dropped}
}

// noticeCodes returns the codes of all notices of a topic and its subscriptions, so that one problem does
// not hide another.
func noticeCodes(t *monitor.Topic) map[diagnose.Code]bool {
	codes := map[diagnose.Code]bool{}
	for _, n := range t.Notices {
		codes[n.Code] = true
	}
	for i := range t.Subscriptions {
		if t.Subscriptions[i].Lost {
			codes[diagnose.DeliveriesLost] = true
		}
	}
	return codes
}

// chooseTopics selects up to limit topics to export metrics for. Like [chooseQueues], it prefers topics
// with problems, then topics used in the last hour, and older topics within each class.
func chooseTopics(all []*monitor.Topic, limit int, now time.Time) []*monitor.Topic {
	if len(all) <= limit {
		return all
	}

	class := func(t *monitor.Topic) int {
		switch {
		case len(t.Notices) > 0:
			return 0
		case t.Stats.LastSend.After(now.Add(-time.Hour)):
			return 1
		}
		return 2
	}

	all = slices.Clone(all) // the view is shared
	slices.SortFunc(all, func(a, b *monitor.Topic) int {
		return cmp.Or(class(a)-class(b), a.Created.Compare(b.Created), bytes.Compare(a.ID[:], b.ID[:]))
	})
	return all[:limit]
}
