package api

import (
	"cmp"
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/auth/policy"
	"queues/engine/monitor"
	"queues/engine/monitor/diagnose"
	"queues/engine/topic"
	"queues/gateway/admin/apitypes"
)

func (r *request) authorizeListTopics(space engine.Namespace) error {
	return r.api.engine.Authorize(r.ctx, engine.Access{
		Who:    r.who,
		Action: engine.ActionList,
		Name:   engine.QueueName{Namespace: space},
		Topic:  true,
	})
}

// seesTopic reports whether the caller may see a topic with its subscriptions.
func (r *request) seesTopic(t *topic.Topic) bool { return r.scope().SeesTopic(t) }

// topics returns the topics in the request's account and region that the caller may list and see, with the
// most severe problems first. The result is cached in v.
func (v *callerView) topics() []*monitor.Topic {
	if v.listedTopics != nil || len(v.view.Topics) == 0 || v.authorizeListTopics(v.space) != nil {
		return v.listedTopics
	}

	v.listedTopics = []*monitor.Topic{}
	for _, t := range v.view.Topics {
		if t.Name.Namespace == v.space && v.seesTopic(t.Topic) {
			v.listedTopics = append(v.listedTopics, t)
		}
	}
	slices.SortFunc(v.listedTopics, func(a, b *monitor.Topic) int { return topicSortKey(a).compare(topicSortKey(b)) })
	return v.listedTopics
}

func topicSortKey(t *monitor.Topic) sortKey {
	return sortKey{first: int64(t.Worst().Rank()), name: t.Name.Name}
}

// topicsWithNotices returns the topics that have a diagnosed problem and that the caller may see.
func (v *callerView) topicsWithNotices() []*monitor.Topic {
	all := v.topics()
	if i := slices.IndexFunc(all, func(t *monitor.Topic) bool { return t.Worst() == nil }); i >= 0 {
		return all[:i]
	}
	return all
}

// maxNoticesOfTopic limits the notices of one topic in a list, because a thousand subscriptions can fail at once.
const maxNoticesOfTopic = 10

func (v *callerView) topicNotices() (notices []apitypes.TopicNotice) {
	for _, t := range truncateList(v.topicsWithNotices()) {
		for _, n := range t.Notices[:min(len(t.Notices), maxNoticesOfTopic)] {
			notices = append(notices, apitypes.TopicNotice{Topic: t.Name.Name, Notice: *topicNotice(t.Name, n)})
		}
	}
	return notices
}

func topicsPage(r *request) (page, error) {
	if err := r.authorizeListTopics(r.space); err != nil {
		return nil, err
	}

	query, err := listQueryOf(r)
	if err != nil {
		return nil, err
	}

	return func(s *callerView, c *renderedPage) {
		p := pager[*monitor.Topic]{listQuery: query}
		for _, t := range s.topicsLike(query.find) {
			p.add(topicSortKey(t), t)
		}

		topics, next := p.page()
		list := &apitypes.TopicList{Topics: []apitypes.Topic{}, Total: p.total, Next: next}
		var shown []*topic.Topic
		for _, name := range s.exampleNames(policy.SNS) {
			shown = append(shown, &topic.Topic{Name: topic.Name(s.named(name))})
		}
		for _, t := range topics {
			list.Topics = append(list.Topics, s.topicRow(t))
			shown = append(shown, t.Topic)
		}
		list.Can = s.topicPermissions(shown...)
		c.Topics = list
	}, nil
}

// topicsLike returns the caller's topics whose name, or a subscriber's name, contains the lower-case text.
// A text that starts with tagPrefix matches tags instead.
func (v *callerView) topicsLike(text string) (found []*monitor.Topic) {
	has := func(name string) bool { return containsWords(name, text) }
	subscriberHas := func(sub topic.SubscriptionStatus) bool { return has(subscriberName(sub.Subscription)) }
	matches := func(t *monitor.Topic) bool {
		if wanted, byTag := strings.CutPrefix(text, tagPrefix); byTag {
			return hasTag(v.topicTags(t.Topic), wanted)
		}
		return has(t.Name.Name) || slices.ContainsFunc(t.Subscriptions, subscriberHas)
	}

	for _, t := range v.topics() {
		if matches(t) {
			found = append(found, t)
		}
	}
	return found
}

func (v *callerView) topicRow(t *monitor.Topic) apitypes.Topic {
	row := apitypes.Topic{
		Name:              t.Name.Name,
		Type:              "standard",
		Published:         t.PublishedMinute,
		PublishedTotal:    t.Stats.Totals.Sent,
		LastPublish:       stamp(t.Stats.LastSend),
		DeduplicatedTotal: t.Stats.Lifetime.Deduplicated,
		History:           make([]int64, engine.KeptMinutes),
		SubscriptionCount: len(t.Subscriptions),
		NeedAttention:     t.SubscriptionsWithNotices,
		Subscribers:       []apitypes.Subscriber{},
		Notice:            topicNotice(t.Name, t.Worst()),
	}
	if t.Name.FIFO() {
		row.Type = "fifo"
	}

	t.Series(v.view.Now, row.History)
	if slices.Max(row.History) == 0 {
		row.History = []int64{}
	}

	for _, sub := range truncateList(worstFirst(t)) {
		row.Subscribers = append(row.Subscribers, subscriberWithNotice(sub))
	}
	return row
}

// worstFirst returns a topic's subscriptions, sorted by the severity of their notices and then by
// subscriber name.
func worstFirst(t *monitor.Topic) []*topic.SubscriptionStatus {
	all := make([]*topic.SubscriptionStatus, len(t.Subscriptions))
	for i := range all {
		all[i] = &t.Subscriptions[i]
	}
	slices.SortStableFunc(all, func(a, b *topic.SubscriptionStatus) int {
		byNotice := cmp.Compare(monitor.NoticeOf(a.Health).Rank(), monitor.NoticeOf(b.Health).Rank())
		return cmp.Or(byNotice, strings.Compare(subscriberName(a.Subscription), subscriberName(b.Subscription)))
	})
	return all
}

func topicNotice(of topic.Name, n *diagnose.Notice) *apitypes.Notice {
	if n == nil {
		return nil
	}
	dismissible := n.Code == diagnose.DeliveriesLost || n.Code == diagnose.DeadLetters
	return &apitypes.Notice{
		Code:        n.Code,
		Text:        n.Text,
		Link:        "/t/" + of.Name,
		Dismissible: dismissible,
	}
}

func subscriberName(sub *topic.Subscription) string {
	switch sub.Protocol {
	case topic.SQS:
		return sub.Queue.Name
	case topic.Lambda:
		return topic.FunctionOf(sub.Endpoint)
	}
	return sub.Endpoint
}

func subscriberOf(sub *topic.Subscription) apitypes.Subscriber {
	return apitypes.Subscriber{
		ID:              sub.ID,
		Protocol:        sub.Protocol,
		Name:            subscriberName(sub),
		In:              namespaceParam(sub.Queue.Namespace, sub.Topic.Namespace),
		State:           sub.State,
		Raw:             sub.Raw,
		HasFilter:       sub.HasFilter(),
		DeadLetterQueue: sub.DeadLetterQueue.Name,
		DeadLetterIn:    namespaceParam(sub.DeadLetterQueue.Namespace, sub.Topic.Namespace),
	}
}

func subscriberWithNotice(sub *topic.SubscriptionStatus) apitypes.Subscriber {
	out := subscriberOf(sub.Subscription)
	if out.Notice = topicNotice(sub.Topic, monitor.NoticeOf(sub.Health)); out.Notice != nil {
		out.Notice.Dismissible = sub.Dismissible
	}
	return out
}

// namespaceParam formats the namespace to as "REGION,ACCOUNT" for the "in" parameter. It returns "" if to is
// zero or equals from.
func namespaceParam(to, from engine.Namespace) string {
	if to == from || to == (engine.Namespace{}) {
		return ""
	}
	return to.Region + "," + to.Account
}

// feeds returns the subscriptions that send to a queue, of the topics that the caller may see.
func (v *callerView) feeds(q *monitor.Queue) (feeds []apitypes.Feed) {
	for _, f := range v.view.Feeds(q.Queue.Name) {
		if len(feeds) < maxNestedItems && v.seesTopic(f.Topic.Topic) {
			feeds = append(feeds, apitypes.Feed{
				Topic:        f.Topic.Name.Name,
				In:           namespaceParam(f.Topic.Name.Namespace, q.Queue.Name.Namespace),
				DeadLetters:  f.DeadLetters,
				Subscription: subscriberWithNotice(f.Subscription),
			})
		}
	}
	return feeds
}

// droppingTopic returns a sentence that names the topic which last dropped, or else dead-lettered, a message for a queue.
// It returns "" unless the caller may see that topic, or may read the queue's messages, whose envelopes name the topic.
func (v *callerView) droppingTopic(q *monitor.Queue) string {
	name := q.Dropped.Topic
	if t := v.view.FindTopic(name); !v.seesErrors(q) && (t == nil || !v.seesTopic(t.Topic)) {
		return ""
	}
	if name.Namespace != q.Queue.Name.Namespace {
		return " The topic is " + name.ARN() + "."
	}
	return " The topic is " + name.Name + "."
}

// topicPermissions returns what the caller may do with at least one of the topics.
func (r *request) topicPermissions(topics ...*topic.Topic) apitypes.TopicPermissions {
	var missing []string
	may := func(action engine.Action, permission string) bool {
		ok := slices.ContainsFunc(topics, func(t *topic.Topic) bool { return r.api.options.Topics.May(r.ctx, r.who, action, t) })
		if !ok {
			missing = append(missing, permission)
		}
		return ok
	}

	c := apitypes.TopicPermissions{
		Bodies:      may(engine.ActionPeek, "queue:Peek"),
		Publish:     may(engine.ActionSend, "sns:Publish"),
		Create:      may(engine.ActionCreate, "sns:CreateTopic"),
		Subscribe:   may(engine.ActionSubscribe, "sns:Subscribe"),
		Unsubscribe: may(engine.ActionUnsubscribe, "sns:Unsubscribe"),
		Configure:   may(engine.ActionConfigure, "sns:SetTopicAttributes"),
		Delete:      may(engine.ActionDelete, "sns:DeleteTopic"),
		Pause:       may(engine.ActionPause, "queue:Pause"),
	}
	c.Hint = hintFor(missing)
	return c
}
