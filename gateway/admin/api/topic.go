package api

import (
	"net/url"

	"queues/compat/topics"
	"queues/engine"
	"queues/engine/monitor"
	"queues/engine/topic"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

// topic returns the name of the topic in the path.
func (r *request) topic() topic.Name { return topic.Name(r.named(r.vars["topic"])) }

// openTopic authorizes the action on the topic in the request path and returns the grant.
func (r *request) openTopic(action engine.Action) (topic.Grant, error) {
	return r.api.options.Topics.Open(r.ctx, r.who, action, r.topic())
}

// authorizeSeeTopic returns an error unless the topic in the request path exists, and the caller may view it and
// its subscriptions, which every response about a topic includes.
func (r *request) authorizeSeeTopic() error {
	if _, err := r.openTopic(engine.ActionInspect); err != nil && !engine.HasCode(err, engine.TopicNotFound) {
		return err
	}
	_, err := r.openTopic(engine.ActionListSubscriptions)
	return err
}

// openSeenTopic is like openTopic for a request whose response describes the topic. It decodes the body unless into
// is nil.
func (r *request) openSeenTopic(action engine.Action, into any) (topic.Grant, error) {
	g, err := r.openTopic(action)
	if err == nil {
		err = r.authorizeSeeTopic()
	}
	if err == nil && into != nil {
		err = r.decode(into)
	}
	return g, err
}

// topicCaller returns the caller's identity for SNS operations, including the caller's ARN if it is
// authenticated.
func (r *request) topicCaller() topics.Caller {
	c := topics.Caller{Caller: r.caller()}
	if id := r.exchange.Caller.Identity(); id != nil {
		c.ARN = id.LastingARN()
	}
	return c
}

func (v *callerView) topicDetail(t *monitor.Topic) *apitypes.TopicDetail {
	d := &apitypes.TopicDetail{
		Topic:             v.topicRow(t),
		ResourceID:        t.ID.String(),
		ARN:               t.ARN,
		CreatedAt:         wallStamp(t.Created),
		MaxMessageBytes:   t.MaxMessageBytes,
		ContentBasedDedup: t.Attributes[topic.ContentBasedDeduplication] == "true",
		Subscriptions:     []apitypes.TopicSubscription{},
		Publishers:        v.callers(v.api.options.Calls.Publishers(engine.QueueName(t.Name))),
		OtherNodes:        v.otherNodes(),
		Can:               v.topicPermissions(t.Topic),
		Attributes:        t.Attributes,
		Tags:              v.topicTags(t.Topic),
		KeyIgnored:        v.api.options.Monitor.IgnoresKeyOfTopic(t),
	}

	for _, sub := range worstFirst(t) {
		one := apitypes.TopicSubscription{
			Subscriber:     subscriberWithNotice(sub),
			ARN:            sub.ARN,
			Endpoint:       v.endpointOf(sub.Subscription),
			Expires:        stamp(sub.Expires),
			Counts:         apitypes.CopyCounts(sub.Counts),
			Waiting:        sub.Waiting,
			DeliveryPolicy: sub.Attributes[topic.DeliveryPolicy],
			CanEdit:        v.api.options.Topics.MayConfigure(v.ctx, v.who, t.Topic, sub.Subscription),
		}
		if one.HasFilter {
			one.Filter = sub.Attributes[topic.FilterPolicy]
			one.FilterScope = filterScopeOf(sub.Subscription)
		}
		if sub.Drops.Count > 0 {
			one.Drops = &apitypes.Drops{Count: sub.Drops.Count, Reason: jsonapi.Sentence(sub.Drops.Reason), At: stamp(sub.Drops.At)}
		}
		if c := sub.Consumer; c != nil {
			one.LastErrorAt = stamp(c.LastErrorAt)
			if d.Can.Bodies { // a handler's error may quote a message
				one.LastError = c.LastError
			}
		}
		d.Subscriptions = append(d.Subscriptions, one)
	}
	return d
}

// endpointOf returns a subscription's endpoint without the parts of a URL that hold secrets.
func (r *request) endpointOf(sub *topic.Subscription) string {
	if !sub.Protocol.IsHTTP() {
		return sub.Endpoint
	}
	if r.urls == nil {
		r.urls = map[string]string{}
	}
	if r.urls[sub.ID] == "" {
		r.urls[sub.ID] = sub.Endpoint
		whole, _ := r.api.options.Topics.VisibleEndpoint(r.ctx, r.who, sub) // on error, fall back to the host
		if u, err := url.Parse(whole); err == nil {
			r.urls[sub.ID] += u.EscapedPath()
		}
	}
	return r.urls[sub.ID]
}

// topicPage authorizes the request and returns a function that fills in the details of the topic in the
// request path. That function sets Gone if the topic is missing or hidden from the caller.
func topicPage(r *request) (page, error) {
	if err := r.authorizeSeeTopic(); err != nil && !engine.HasCode(err, engine.TopicNotFound) {
		return nil, err
	}

	return func(s *callerView, c *renderedPage) {
		t := s.view.FindTopic(r.topic())
		c.Gone = t == nil || !s.seesTopic(t.Topic)
		if !c.Gone {
			c.Topic = s.topicDetail(t)
			c.commits = t.Version
		}
	}, nil
}

// changedTopic returns the topic in the request path after a change. Its error says that the change itself
// succeeded. Call authorizeSeeTopic before making the change.
func changedTopic(r *request) (any, error) {
	d, err := getTopic(r)
	if err != nil {
		return nil, errNotShown("topic", err)
	}
	return d, nil
}
