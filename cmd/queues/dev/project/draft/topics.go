package draft

import (
	"maps"
	"slices"
	"strings"

	"queues/compat/queuefile"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/topic"
)

// Topic is an imported topic with SNS attributes.
type Topic struct {
	resource
	Name topic.Name

	subscriptions []subscription
}

type subscription struct {
	topics.Subscription
	at Place
}

// FindTopic returns a declared topic by its ARN, or nil.
func (d *Draft) FindTopic(arn string) *Topic { return d.topics[arn] }

// DeclareTopic adds a topic that is not declared yet.
func (d *Draft) DeclareTopic(at Place, in engine.Namespace, name string) *Topic {
	t := &Topic{resource: newResource(at)}
	t.Name.Namespace = in
	t.Name.Name = name
	if d.topics == nil {
		d.topics = map[string]*Topic{}
	}
	d.topics[t.Name.ARN()] = t
	return t
}

// Subscribe adds a subscription to t. It replaces an earlier subscription with the same protocol and
// endpoint, with a warning.
func (d *Draft) Subscribe(at Place, t *Topic, protocol, endpoint string, attributes map[string]string) {
	if !d.Spend(at, len(t.subscriptions)) {
		return
	}

	s := subscription{
		at: at,
		Subscription: topics.Subscription{
			Topic:      t.Name,
			Protocol:   topic.Protocol(protocol),
			Endpoint:   endpoint,
			Attributes: attributes,
		},
	}
	i := slices.IndexFunc(t.subscriptions, func(other subscription) bool { return other.Endpoint == endpoint && other.Protocol == s.Protocol })
	if i < 0 {
		t.subscriptions = append(t.subscriptions, s)
		return
	}

	d.Note(at, "this subscription replaces the one in line %d, which has the same topic and endpoint", t.subscriptions[i].at.Line)
	t.subscriptions[i] = s
}

// DeclareFunction adds a function that has no queue.
func (d *Draft) DeclareFunction(in engine.Namespace, name string, f queuefile.Function) {
	if d.functions == nil {
		d.functions = map[engine.Namespace]map[string]queuefile.Function{}
	}
	if d.functions[in] == nil {
		d.functions[in] = map[string]queuefile.Function{}
	}
	d.functions[in][name] = f
}

// addTopics checks the topics, and adds them to file.
func (d *Draft) addTopics(file *queuefile.File) {
	for _, arn := range slices.Sorted(maps.Keys(d.topics)) {
		t := d.topics[arn]
		if fifo, given := t.attributes["FifoTopic"]; given && strings.EqualFold(fifo, "true") != t.Name.FIFO() {
			d.Fail(t.places["FifoTopic"], "topic %q: the name must end in .fifo if and only if FifoTopic is true", t.Name.Name)
		}
		if policy := t.attributes[topic.Policy]; policy != "" {
			if err := (topics.Options{}).SetAttribute(t.Name, map[string]string{}, topic.Policy, policy); err != nil {
				d.skipPolicy(&t.resource, t.Name.Name, err)
			}
		}

		out, unknown := queuefile.FromTopicAttributes(t.Name, t.attributes, t.Tags)
		for _, name := range unknown {
			d.Fail(t.places[name], "topic %q: %s is unknown, or not JSON", t.Name.Name, name)
		}
		d.section(file, t.Name.Namespace).Topics[t.Name.Name] = out
		if d.checkTopicSettings(t, out) {
			for _, s := range t.subscriptions {
				out.Subscriptions = append(out.Subscriptions, d.convertSubscription(t, s)...)
			}
		}
	}
}

// checkTopicSettings validates each setting separately, so that errors can be reported at their lines in
// the source. It returns true if the name and tags are valid.
func (d *Draft) checkTopicSettings(t *Topic, out *queuefile.Topic) bool {
	if !d.checkTopic(t.at, t, &queuefile.Topic{Tags: out.Tags}) {
		return false
	}
	if out.Policy != nil {
		d.checkTopic(t.places[topic.Policy], t, &queuefile.Topic{Policy: out.Policy})
	}
	for name, value := range out.Attributes {
		d.checkTopic(t.places[name], t, &queuefile.Topic{Attributes: map[string]string{name: value}})
	}
	return true
}

// convertSubscription returns a slice with the subscriber for s. If s is invalid or unsupported, it
// reports that and returns nil.
func (d *Draft) convertSubscription(t *Topic, s subscription) []*queuefile.Subscriber {
	// A queue keeps its ARN for the check, which then needs no queues.
	alone, _, err := queuefile.FromTopicSubscription(s.Subscription, func(string) bool { return false })
	if err == nil {
		err = s.CheckEndpoint()
	}

	switch {
	case !s.Protocol.IsHTTP() && s.Protocol != topic.SQS && s.Protocol != topic.Lambda:
		d.Note(s.at, "skipped a subscription of %s: %v", t.Name.Name, err)
	case err != nil:
		d.Fail(s.at, "a subscription of the topic %q: %v", t.Name.Name, err)
	case d.checkTopic(s.at, t, &queuefile.Topic{Subscriptions: []*queuefile.Subscriber{alone}}):
		out, _, _ := queuefile.FromTopicSubscription(s.Subscription, func(queue string) bool { return d.findIn(t.Name.Namespace, queue) != nil })
		return []*queuefile.Subscriber{out}
	}
	return nil
}

// checkTopic validates some of a topic's settings, reports any errors at the given position, and returns
// true if there are none.
func (d *Draft) checkTopic(at Place, t *Topic, part *queuefile.Topic) bool {
	alone := queuefile.Namespace{Account: t.Name.Account, Region: t.Name.Region, Topics: map[string]*queuefile.Topic{t.Name.Name: part}}
	problems := validate(&queuefile.File{Namespace: alone})
	for _, p := range problems {
		d.Fail(at, "topic %q: %s", t.Name.Name, p.Text)
	}
	return len(problems) == 0
}
