package reconcile

import (
	"context"

	"queues/compat/effects"
	"queues/compat/queuefile"
	"queues/engine"
	"queues/engine/consumer/subscription"
	"queues/engine/monitor/alarm"
	"queues/engine/topic"
)

func (p *planner) thisFile() alarm.Owner {
	return alarm.Owner{Name: p.owner, Home: p.home, Unnamed: p.unnamed}
}

// alarmName formats the name of an alarm or notification channel for display. It appends the region and
// account if they are not the caller's.
func (p *planner) alarmName(name alarm.Name) string {
	if name.Namespace == p.caller.Home {
		return name.Name
	}
	return name.Name + " in " + name.Region + "," + name.Account
}

func (p *planner) alarmResource(name alarm.Name, exists bool) *resource {
	key := resourceKey{kind: ofAlarm, name: engine.QueueName(name)}
	return &resource{resourceKey: key, subject: Change{Alarm: p.alarmName(name)}, exists: exists}
}

func (p *planner) channelResource(name alarm.Name, exists bool) *resource {
	key := resourceKey{kind: ofChannel, name: engine.QueueName(name)}
	return &resource{resourceKey: key, subject: Change{Channel: p.alarmName(name)}, exists: exists}
}

func (p *planner) planAlarms(ctx context.Context, f *queuefile.File) error {
	alarms := f.AlarmEntries(p.caller.Home)
	channels := f.ChannelEntries(p.caller.Home)
	mayManage := p.caller.Operator && p.Alarms != nil
	switch {
	case !mayManage && len(alarms)+len(channels) > 0:
		return &engine.Error{Code: engine.AccessDenied, Text: "a file with alarms or channels needs queue:Operate"}
	case !mayManage:
		return nil
	}

	storedAlarms, storedChannels, err := p.readAlarms(ctx)
	if err != nil {
		return err
	}
	alarmsByName := map[alarm.Name]alarm.Alarm{}
	for _, a := range storedAlarms {
		alarmsByName[a.Name] = a
	}
	channelsByName := map[alarm.Name]alarm.Channel{}
	for _, c := range storedChannels {
		channelsByName[c.Name] = c
	}

	for _, e := range channels {
		have, exists := channelsByName[e.Name]
		if err := p.planChannel(ctx, p.channelResource(e.Name, exists), have, e.Value.Destination()); err != nil {
			return err
		}
	}
	for _, e := range alarms {
		have, exists := alarmsByName[e.Name]
		p.planAlarm(p.alarmResource(e.Name, exists), have, e.Value.Rule(), channelsByName)
	}

	return p.planStoredAlarms(ctx, storedAlarms, storedChannels)
}

// planStoredAlarms records which resources the server's existing alarms and notification channels depend
// on. If the configuration file owns an alarm or channel but no longer declares it, planStoredAlarms plans
// its deletion when pruning, and otherwise adds a warning.
func (p *planner) planStoredAlarms(ctx context.Context, alarms []alarm.Alarm, channels []alarm.Channel) error {
	var dropped []*droppedResource
	for _, a := range alarms {
		r := p.alarmResource(a.Name, true)
		p.addStoredReferences(alarmReferences(r.resourceKey, a.Rule)...)
		if a.Owner == p.thisFile() && p.declared[r.resourceKey] == nil {
			dropped = append(dropped, &droppedResource{
				resource: r,
				planRemoval: func(context.Context) error {
					p.warn(r, p.rules.AlarmDeletion(a)...)
					return nil
				},
				remove: func(ctx context.Context) error {
					return ignoreCode(p.Alarms.Remove(ctx, a.Name), engine.AlarmNotFound)
				},
			})
		}
	}

	for _, c := range channels {
		r := p.channelResource(c.Name, true)
		p.addStoredReferences(channelReferences(r.resourceKey, c.Destination)...)
		if c.Owner == p.thisFile() && p.declared[r.resourceKey] == nil {
			dropped = append(dropped, &droppedResource{
				resource: r,
				remove: func(ctx context.Context) error {
					return ignoreCode(p.Alarms.RemoveChannel(ctx, c.Name), engine.ChannelNotFound)
				},
			})
		}
	}

	return p.drop(ctx, dropped)
}

func (s *Service) readAlarms(ctx context.Context) ([]alarm.Alarm, []alarm.Channel, error) {
	alarms, err := s.Alarms.Alarms(ctx)
	if err != nil {
		return nil, nil, err
	}
	channels, err := s.Alarms.Channels(ctx)
	return alarms, channels, err
}

// planPut plans the write of an alarm or a channel, which stores its owner along with its settings.
// A change of the owner alone is written, but not listed as a change.
func (p *planner) planPut(r *resource, diffs []Difference, owner alarm.Owner, put func(context.Context) error) {
	p.addChange(r, diffs)
	if owner.Name != "" && owner.Name != p.owner {
		p.noteTakeover(r, owner.Name)
	}
	if diffs != nil || owner != p.thisFile() {
		p.addWrite(r, put)
	}
}

func (p *planner) planChannel(ctx context.Context, r *resource, have alarm.Channel, want alarm.Destination) error {
	p.declare(r)
	p.addReferences(channelReferences(r.resourceKey, want)...)

	if want.URL == subscription.Hidden { // as an export writes it
		if have.URL == "" {
			p.reject(r, "the export has hidden its url: write the full URL, or use {env: NAME}")
			return nil
		}
		want.URL = have.URL
	}
	if err := p.Alarms.CheckDestination(want); err != nil {
		p.reject(r, "%v", err)
	}

	var diffs []Difference
	if have.Topic != want.Topic {
		diffs = append(diffs, Difference{Setting: "topic", Server: have.Topic, File: want.Topic})
	}

	target := topic.Name{Namespace: r.name.Namespace, Name: want.Topic}
	if want.Topic != "" && have.Topic != want.Topic {
		// The server must not publish on behalf of a caller who may not.
		p.addPermissionCheck(func(ctx context.Context) error { return p.checkTopicAccess(ctx, p.accessTo(target), engine.ActionSend) })
	}
	if have.URL != want.URL {
		diffs = append(diffs, secretDifference("url", have.URL, want.URL))
	}
	if want.SigningSecret != "" && have.SigningSecret != want.SigningSecret {
		diffs = append(diffs, secretDifference("signingSecret", have.SigningSecret, want.SigningSecret))
		if have.SigningSecret != "" {
			p.warn(r, effects.ChannelSecret)
		}
	}

	p.planPut(r, diffs, have.Owner, func(ctx context.Context) error {
		_, _, err := p.Alarms.PutChannel(ctx, alarm.Name(r.name), want, p.thisFile())
		return err
	})
	return p.checkTopicOf(ctx, r, target)
}

// secretDifference reports that a secret differs, without revealing either value. An empty value means
// that the secret is not set.
func secretDifference(setting, server, file string) Difference {
	switch {
	case server == "":
		return Difference{Setting: setting, File: "a secret"}
	case file == "":
		return Difference{Setting: setting, Server: "a secret"}
	}
	return Difference{Setting: setting, Server: "a secret", File: "another secret"}
}

// checkTopicOf rejects a channel whose topic neither the file nor the server has.
func (p *planner) checkTopicOf(ctx context.Context, channel *resource, name topic.Name) error {
	if name.Name == "" || p.declared[topicKey(name)] != nil {
		return nil
	}

	t, err := p.lookupTopic(ctx, name)
	if err != nil {
		return err
	}
	if t.Topic == nil {
		p.reject(channel, "there is no topic %.256q: add it to the file's topics", name.Name)
	}
	return nil
}

func (p *planner) planAlarm(r *resource, have alarm.Alarm, want alarm.Rule, storedChannels map[alarm.Name]alarm.Channel) {
	p.declare(r)
	for _, ref := range alarmReferences(r.resourceKey, want) {
		p.addReferences(ref)
		_, isStored := storedChannels[alarm.Name(ref.to.name)]
		if !isStored && p.declared[ref.to] == nil {
			p.reject(r, "there is no channel %s: add it to the file's channels", ref.to.name.Name)
		}
	}

	var diffs []Difference
	if !have.Rule.Equal(want) {
		d := Difference{Setting: "rule", File: jsonOf(queuefile.FromRule(want))}
		if r.exists {
			d.Server = jsonOf(queuefile.FromRule(have.Rule))
		}
		diffs = append(diffs, d)
		p.warn(r, effects.AlarmRule(have, want)...)
	}

	p.planPut(r, diffs, have.Owner, func(ctx context.Context) error {
		_, err := p.Alarms.Put(ctx, alarm.Name(r.name), want, p.thisFile())
		return err
	})
}
