package monitor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/monitor/diagnose"
	"queues/engine/topic"
)

// Topic is a topic with its subscriptions, rate and notices.
type Topic struct {
	// Status has no Stats.Minutes; see [Topic.Series].
	topic.Status
	// PublishedMinute estimates the messages of the last 60 seconds, as [Queue].Minute does.
	PublishedMinute int64
	// Notices has one notice for each failing subscription, and one for each other kind of problem, most severe first.
	Notices []*diagnose.Notice
	// SubscriptionsWithNotices counts its subscriptions that have a notice.
	SubscriptionsWithNotices int
	// Version is the version of the first view that included the topic's latest commit.
	Version uint64

	queue *Queue
}

// Series fills into with the number of messages published per minute, ending with the current minute.
func (t *Topic) Series(now time.Time, into []int64) { t.queue.Series(Sent, now, into) }

// Feed is a topic subscription that sends to a queue.
type Feed struct {
	Topic        *Topic
	Subscription *topic.SubscriptionStatus
	// DeadLetters is true if the queue is the subscription's dead-letter queue instead of its endpoint.
	DeadLetters bool
}

// NoticeOf returns a notice if topic subscriptions have lost or dead-lettered messages or are not
// delivering, and nil otherwise. A present failure ranks above a past loss.
func NoticeOf(h topic.Health) *diagnose.Notice {
	switch {
	case h.Failing:
		return &diagnose.Notice{Code: diagnose.NotDelivering, Text: h.Notice}
	case h.Lost:
		return &diagnose.Notice{Code: diagnose.DeliveriesLost, Text: h.Notice}
	case h.Misconfigured:
		return &diagnose.Notice{Code: diagnose.Misconfigured, Text: h.Notice}
	case h.Dismissible:
		return &diagnose.Notice{Code: diagnose.DeadLetters, Text: h.Notice}
	case h.Notice != "":
		return &diagnose.Notice{Code: diagnose.NotDelivering, Text: h.Notice}
	}
	return nil
}

// FindTopic returns the topic that has the name, or nil.
func (v *View) FindTopic(name topic.Name) *Topic {
	i := slices.IndexFunc(v.Topics, func(t *Topic) bool { return t.Name == name })
	if i < 0 {
		return nil
	}
	return v.Topics[i]
}

// Feeds returns the topic subscriptions that send to a queue, in the order of their topics.
func (v *View) Feeds(queue engine.QueueName) []Feed { return v.feeds[queue] }

// takeHidden updates v.hidden with the statistics of internal queues in res, and removes those queues from
// res.Queues so that they are not listed with users' queues.
func (v *View) takeHidden(res *engine.StatsResult, minutes map[engine.QueueID]hour) {
	isHidden := func(q engine.QueueStats) bool { return q.Queue.Name.Hidden() }
	old := v.hidden
	v.hidden = map[engine.QueueID]*Queue{}
	if res.Partial {
		maps.Copy(v.hidden, old)
	}

	for _, stats := range res.Queues {
		if !isHidden(stats) {
			continue
		}
		q := &Queue{QueueStats: stats, Version: v.Version}
		if before := v.hidden[stats.Queue.ID]; before != nil {
			q.hour = before.hour
		}
		q.hour = q.hour.merge(minutes[stats.Queue.ID]).trim(v.Now)
		v.hidden[stats.Queue.ID] = q
	}

	for _, id := range res.Deleted {
		delete(v.hidden, id)
	}
	res.Queues = slices.DeleteFunc(res.Queues, isHidden)
}

// updateTopics rebuilds all of the view's topics, because a change to any queue can affect a topic's
// notice. If there are no topics, it reads only the drops that deleted topics have left, and only after they change.
func (mon *Monitor) updateTopics(ctx context.Context, v *View) (err error) {
	v.Topics = nil
	v.feeds = nil
	hasNoTopics := len(v.hidden) == 0 && len(v.overview.Topics) == 0
	knowsDrops := v.overview.QueueDrops != nil && !v.overview.Outdated()
	if mon.Topics == nil || hasNoTopics && knowsDrops {
		return nil
	}

	stats := make(map[engine.QueueID]engine.QueueStats, len(v.hidden))
	for id, q := range v.hidden {
		stats[id] = q.QueueStats
	}
	nearLimit := func(name engine.QueueName) string { return v.nearLimit(name, mon.engine.MaxBytes().Queue) }
	if v.overview, err = mon.Topics.ReadOverview(ctx, stats, nearLimit); err != nil {
		return err
	}
	if len(v.hidden) == 0 {
		return nil
	}

	v.feeds = map[engine.QueueName][]Feed{}
	// Even without commits, the history advances and pending subscriptions expire.
	due := nextMinute(v.Now)
	for _, status := range v.overview.Topics {
		q := v.hidden[status.ID]
		if q == nil { // it is newer than the statistics, so the next view has it
			continue
		}
		t := &Topic{
			Status:          status,
			PublishedMinute: q.lastMinute(Sent, v.Now),
			Version:         q.Version,
			queue:           q,
		}
		v.addTopic(t)
		if t.PublishedMinute > 0 {
			due = nextStep(v.Now)
		}
	}
	v.due = engine.Earliest(v.due, due)
	return nil
}

// nearLimit says how full a queue is if it has nearly reached its own limit, by the threshold of the queue's notice.
func (v *View) nearLimit(name engine.QueueName, maxBytes int64) string {
	q := v.Find(name)
	if q == nil || !(diagnose.Usage{Messages: q.Messages(), Bytes: q.countedBytes(), MaxBytes: maxBytes}).Full() {
		return ""
	}
	return fmt.Sprintf("uses %d %% of --max-queue-bytes", 100*q.countedBytes()/maxBytes)
}

// droppedNotice returns the notice about the messages that topics have dropped or dead-lettered for the queue, or nil. It
// names no topic or dead-letter queue, because those who see the queue or get its alarms may not be allowed to see them.
func (q *Queue) droppedNotice() *diagnose.Notice {
	d := q.Dropped
	if d == nil {
		return nil
	}

	const failure = "A topic could not deliver to this queue. "
	deadLetters := diagnose.Count(d.DeadLetters, "message was", "messages were") + " moved to the subscription's dead-letter queue"
	if d.Count == 0 {
		return &diagnose.Notice{Code: diagnose.DeliveriesDeadLettered, Text: failure + deadLetters + ", most recently because " + d.DeadLetterReason + "."}
	}

	text := failure + d.Sentence()
	if d.DeadLetters > 0 {
		text += " In addition, " + deadLetters + "."
	}
	return &diagnose.Notice{Code: diagnose.DeliveriesLost, Text: text}
}

func (v *View) addTopic(t *Topic) {
	v.Topics = append(v.Topics, t)
	for i := range t.Subscriptions {
		s := &t.Subscriptions[i]
		if NoticeOf(s.Health) != nil {
			t.SubscriptionsWithNotices++
		}
		if s.Queue.Name != "" {
			v.feeds[s.Queue] = append(v.feeds[s.Queue], Feed{Topic: t, Subscription: s})
		}
		if s.DeadLetterQueue.Name != "" {
			v.feeds[s.DeadLetterQueue] = append(v.feeds[s.DeadLetterQueue], Feed{Topic: t, Subscription: s, DeadLetters: true})
		}
	}

	t.Notices = t.notices()
}

// Worst returns the most severe notice of the topic and its subscriptions, or nil.
func (t *Topic) Worst() *diagnose.Notice { return cmp.Or(t.Notices...) }

func (t *Topic) notices() []*diagnose.Notice {
	var all []*diagnose.Notice
	if t.Notice != "" {
		all = append(all, &diagnose.Notice{Code: diagnose.Corrupt, Text: t.Notice})
	}

	// Among equals the endpoint decides, since the order of ARNs is random.
	byEndpoint := func(a, b topic.SubscriptionStatus) int { return cmp.Compare(a.Endpoint, b.Endpoint) }
	if t.SubscriptionsWithNotices > 0 {
		for _, s := range slices.SortedFunc(slices.Values(t.Subscriptions), byEndpoint) {
			all = append(all, noticeOfSubscription(&s))
		}
	}

	all = diagnose.Sort(append(all, NoticeOf(t.Removed.Health)))
	return slices.CompactFunc(all, func(a, b *diagnose.Notice) bool { return a.Code == b.Code && a.Consumer == b.Consumer })
}

// noticeOfSubscription returns a subscription's notice for places that do not list the subscriptions, such as an alarm.
// The notice of a failing subscription names the subscriber, and is a cause of its own, so that no other failure hides it.
func noticeOfSubscription(s *topic.SubscriptionStatus) *diagnose.Notice {
	n := NoticeOf(s.Health)
	if !s.Failing {
		return n
	}

	n.Consumer = s.Endpoint
	if s.Protocol.IsHTTP() { // the endpoint has only the host
		n.Consumer += " (subscription " + s.ID + ")"
	}
	if !strings.Contains(n.Text, strings.TrimPrefix(s.Subscriber(), "the ")) {
		n.Text += " The subscriber is " + s.Subscriber() + "."
	}
	return n
}
