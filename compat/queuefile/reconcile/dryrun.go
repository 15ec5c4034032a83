package reconcile

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"queues/compat"
	"queues/compat/queuefile"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/base/configfile"
	"queues/engine/consumer/subscription"
	"queues/engine/monitor/alarm"
	"queues/engine/topic"
)

// Endpoints decides which URLs a server may deliver to.
type Endpoints interface {
	CheckEndpoint(url string, trusted bool) error
	CheckSubscriber(url string, trusted bool) error
}

// dryRun checks a file without the store, so it treats all resources as new.
type dryRun struct {
	Source
	file      *queuefile.File
	options   engine.Options
	endpoints Endpoints

	problems []error
	warnings []configfile.Problem
}

// DryRun returns the errors with which a server with these options would reject the file at its first start. It warns
// of references that only the store could resolve.
func (s Source) DryRun(o engine.Options, endpoints Endpoints) ([]configfile.Problem, error) {
	l, err := s.load(func(string) {})
	if err != nil {
		return nil, err
	}

	d := &dryRun{Source: s, file: l.file, options: o, endpoints: endpoints}
	d.checkQueues()
	d.checkTopics()
	d.checkAlarms()
	return d.warnings, errors.Join(d.problems...)
}

// trusted is the trust of a server in the URLs of its own file.
const trusted = true

func (d *dryRun) add(subject string, err error) {
	if err != nil {
		d.problems = append(d.problems, invalid("%s: %s: %v", d.Path, subject, err))
	}
}

func (d *dryRun) warnOfMissing(subject, missing string) {
	text := fmt.Sprintf("%s: the file lacks %s, so it cannot be applied unless the server already has it", subject, missing)
	d.warnings = append(d.warnings, configfile.Problem{File: d.Path, Text: text})
}

func (d *dryRun) checkQueues() {
	entries := d.file.Entries(d.Home)
	queues := map[engine.QueueName]*engine.Queue{}
	for _, e := range entries {
		attributes := map[string]string{keyPolicy: string(e.Policy)}
		maps.Copy(attributes, e.Attributes)
		tagged := new(*compat.DefaultQueue(e.Name))
		tagged.Tags = e.Tags // they can raise the limits of attributes

		q, rejected := compat.WithAttributes(tagged, attributes, d.options.Authorizer != nil)
		if rejected != nil {
			d.add(e.Name.Name, errors.New(rejectionText(rejected)))
			continue
		}
		queues[e.Name] = q

		d.add(e.Name.Name, d.options.CheckNewQueue(q))
		if e.Subscription != nil {
			d.add(e.Name.Name+": consumer", d.endpoints.CheckEndpoint(e.Subscription.URL.Value, trusted))
		}
	}

	for _, e := range entries {
		if e.Redrive == nil {
			continue
		}

		target := queues[engine.QueueName{Namespace: e.Name.Namespace, Name: e.Redrive.DeadLetterQueue}]
		if target != nil && !target.RedriveAllow.Allows(e.Name) {
			d.add(e.Name.Name, fmt.Errorf("the RedriveAllowPolicy of %s denies this queue", target.Name.Name))
		}
	}
}

func (d *dryRun) checkTopics() {
	rules := topics.Options{HasAuthorizer: d.options.Authorizer != nil}
	for _, t := range d.file.TopicEntries(d.Home) {
		subject := "topic " + t.Name.Name
		q := &engine.Queue{Name: engine.QueueName(t.Name), Settings: engine.Settings{Extra: map[string]string{}}}
		for name, value := range t.AllAttributes() {
			d.add(subject, rules.SetAttribute(t.Name, q.Extra, name, value))
		}
		d.add(subject, d.options.CheckNewQueue(q))

		for i, s := range t.Subscriptions {
			subscriber := fmt.Sprintf("%s: subscriber %d", subject, i+1)
			if s.HasHiddenParts() {
				d.warnOfMissing(subscriber, "the whole URL")
			} else if s.URL.Value != "" {
				d.add(subscriber, d.endpoints.CheckSubscriber(s.URL.Value, trusted))
			}
		}
	}
}

func (d *dryRun) checkAlarms() {
	hasTopic := map[topic.Name]bool{}
	for _, t := range d.file.TopicEntries(d.Home) {
		hasTopic[t.Name] = true
	}

	hasChannel := map[alarm.Name]bool{}
	for _, c := range d.file.ChannelEntries(d.Home) {
		hasChannel[c.Name] = true
		subject := "channel " + c.Name.Name
		switch to := c.Value.Destination(); {
		case to.URL == subscription.Hidden:
			d.warnOfMissing(subject, "the whole URL")
		case to.URL != "":
			d.add(subject, d.endpoints.CheckEndpoint(to.URL, trusted))
		case !hasTopic[topic.Name{Namespace: c.Name.Namespace, Name: to.Topic}]:
			d.warnOfMissing(subject, "the topic "+to.Topic)
		}
	}

	for _, a := range d.file.AlarmEntries(d.Home) {
		for _, channel := range a.Value.Rule().Notify {
			if !hasChannel[alarm.Name{Namespace: a.Name.Namespace, Name: channel}] {
				d.warnOfMissing("alarm "+a.Name.Name, "the channel "+channel)
			}
		}
	}
}

// DeniedTopics returns a warning for each subscribed queue that may drop a topic's messages because of its
// policy. It is for a dry run without the store, so it knows only what the file declares. It returns nil
// for an invalid file, which [Source.Check] reports.
func (s Source) DeniedTopics(ctx context.Context, authorizer engine.Authorizer, now time.Time) (warnings []configfile.Problem) {
	f, _, err := s.Read(func(string) {})
	if err != nil {
		return nil
	}

	policies := map[engine.QueueName]string{}
	for _, e := range f.Entries(s.Home) {
		policies[e.Name] = string(e.Policy)
	}

	grants := f.ImpliedGrants(s.Home)
	for _, t := range f.TopicEntries(s.Home) {
		for _, subscriber := range t.Subscriptions {
			for _, name := range subscriber.Queues(t.Name) {
				q := &engine.Queue{Name: name, Settings: engine.Settings{Extra: map[string]string{engine.ExtraPolicy: policies[name]}}}
				if slices.Contains(grants[name], t.Name) || authorizer.Authorize(ctx, topic.SendAccess(t.Name, q, now)) == nil {
					continue
				}
				text := fmt.Sprintf("the queue %s drops the messages of the topic %s, unless its policy allows sqs:SendMessage to the service sns.amazonaws.com for %s",
					name.Name, t.Name.Name, t.Name.ARN())
				warnings = append(warnings, configfile.Problem{File: s.Path, Text: text})
			}
		}
	}
	return warnings
}
