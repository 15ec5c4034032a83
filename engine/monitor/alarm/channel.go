package alarm

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
	"queues/engine/monitor"
	"queues/engine/monitor/diagnose"
	"queues/engine/topic"
)

const maxChannels = 100

// Destination is where a channel sends notifications. Exactly one of URL and Topic is set.
type Destination struct {
	// URL and SigningSecret are secrets. They are stored encrypted if the server has encryption keys.
	URL           string `json:"url,omitempty"`
	SigningSecret string `json:"signingSecret,omitempty"`
	// Topic names a topic of the channel's namespace.
	Topic string `json:"topic,omitempty"`
}

// Address returns the destination without secrets: the scheme and host of a URL, or "topic NAME".
func (d Destination) Address() string {
	if d.Topic != "" {
		return "topic " + d.Topic
	}
	return consumer.Origin(d.URL)
}

// LogValue keeps the secrets out of logs.
func (d Destination) LogValue() slog.Value { return slog.StringValue(d.Address()) }

// Channel gets the notifications of alarms. Its JSON is the stored form and contains secrets:
// never send it in a response.
type Channel struct {
	Name Name `json:"-"`
	// ID distinguishes the channel from a deleted channel of the same name. It is empty if the channel is
	// not stored.
	ID string `json:"id"`
	Destination
	// Revision counts the changes of URL and Topic. It lets an edit name the URL that it replaces, which is secret.
	Revision int64 `json:"revision,omitempty"`
	Owner    Owner `json:"owner,omitzero"`
	// Failure is why deliveries have failed since FailingSince; empty if the last one succeeded.
	Failure      string    `json:"failure,omitempty"`
	FailingSince time.Time `json:"failingSince,omitzero"`

	version int64
}

var channelRecords = engine.Records[Channel]{
	Kind: engine.AlarmChannelRecord,
	Decode: func(r engine.Record) Channel {
		var c Channel
		if json.Unmarshal(r.Value, &c) != nil {
			c = Channel{}
		}
		c.Name = parseKey(r.Key)
		c.version = r.Version
		return c
	},
}

const unreadableChannel = "it is corrupt, or encrypted with a key that this node does not have"

func (c Channel) unreadable() bool { return c.URL == "" && c.Topic == "" }

// ChannelState says whether a channel's notifications arrive.
type ChannelState string

// The states of a channel. All channels are paused after a restore.
const (
	ChannelOK      ChannelState = "ok"
	ChannelFailing ChannelState = "failing"
	ChannelPaused  ChannelState = "paused"
)

// StatusOf returns a channel's state and a notice that explains it. The notice is nil for [ChannelOK].
// The view says which topics exist, and is nil if that is unknown.
func (s *Service) StatusOf(c Channel, view *monitor.View) (ChannelState, *diagnose.Notice) {
	notice := &diagnose.Notice{Code: diagnose.ChannelFailing, Since: c.FailingSince}
	subject := "Notifications do not reach the channel " + c.Name.Name + ": "
	switch {
	case s.paused():
		notice.Text = subject + `it is paused because the data was copied or restored from a backup. If this server replaces the original, run "queues admin resume".`
		return ChannelPaused, notice
	case c.unreadable():
		notice.Text = subject + unreadableChannel + ". Start the server with the correct --encryption-keys file, or set the channel again."
	case c.Topic != "" && view != nil && view.FindTopic(topic.Name(c.Name.sibling(c.Topic))) == nil:
		notice.Text = subject + "its topic " + c.Topic + " does not exist. Create the topic, or give the channel another destination."
	case c.Failure != "":
		notice.Text = subject + c.Failure + `. Any pending notifications will be retried. Run "queues alarm channel test ` + c.Name.Name + `" to test the channel now.`
	default:
		return ChannelOK, nil
	}
	return ChannelFailing, notice
}

// paused reports whether delivery to all channels is paused, as it is after a restore.
func (s *Service) paused() bool { return s.options.Consumers.IsPaused(s.consumerSpec()) }

// Channels returns the channels of all namespaces, ordered by account, region and name.
func (s *Service) Channels(ctx context.Context) ([]Channel, error) {
	return channelRecords.List(ctx, s.engine)
}

// Channel returns one channel. If there is no such channel, the result does not [Channel.Exists].
func (s *Service) Channel(ctx context.Context, name Name) (Channel, error) {
	if checkName(name) != nil {
		return Channel{Name: name}, nil //nolint:nilerr // no channel has an invalid name, and it may be no valid key
	}
	return channelRecords.Get(ctx, s.engine, name.key())
}

// CheckDestination validates d and returns InvalidAlarm or InvalidEndpoint. It does not check that the
// topic exists.
func (s *Service) CheckDestination(d Destination) error {
	switch {
	case d.URL == "" && d.Topic == "", d.URL != "" && d.Topic != "":
		return invalid("a channel needs either a url or a topic")
	case d.Topic != "" && d.SigningSecret != "":
		return invalid("only a channel with a url has a signingSecret")
	case d.Topic != "":
		return nil
	}

	const trusted = true
	if err := s.options.Pusher.CheckEndpoint(d.URL, trusted); err != nil {
		return &engine.Error{Code: engine.InvalidEndpoint, Text: err.Error()}
	}

	if d.SigningSecret == "" {
		return nil
	}
	if err := subscription.CheckSecrets(subscription.Secret{Value: d.SigningSecret}); err != nil {
		return invalid("%v", err)
	}
	return nil
}

// CheckChannel returns InvalidAlarm, InvalidEndpoint or TopicNotFound if the channel, which need not exist, cannot be
// given the destination.
func (s *Service) CheckChannel(ctx context.Context, c Channel, d Destination) error {
	if err := checkName(c.Name); err != nil {
		return err
	}
	if err := s.CheckDestination(d); err != nil {
		return err
	}

	if d.Topic != "" {
		if _, err := s.openTopic(ctx, c.Name, d.Topic, engine.ActionInspect); err != nil {
			return err
		}
	}
	return s.checkCreation(ctx, c.Name, channelRecords.Kind, c.version, maxChannels, "channels")
}

// PutChannel is [Service.EditChannel] with a destination that does not depend on the stored channel.
func (s *Service) PutChannel(ctx context.Context, name Name, d Destination, owner Owner) (c Channel, newSecret string, err error) {
	return s.EditChannel(ctx, name, owner, func(Channel) (Destination, error) { return d, nil })
}

// EditChannel creates a channel or replaces its destination with the result of change. That function gets the stored
// channel, and is called again after a concurrent write. Pending notifications go to the new destination. If the
// destination has a URL but no SigningSecret, the stored secret is kept, or a random secret is generated and returned
// as newSecret. A zero owner keeps the stored owner.
//
// It returns the errors of [Service.CheckChannel].
func (s *Service) EditChannel(ctx context.Context, name Name, owner Owner, change func(Channel) (Destination, error)) (c Channel, newSecret string, err error) {
	if err := checkName(name); err != nil {
		return Channel{}, "", err
	}

	defer s.wakeEvaluator()
	random := subscription.NewSecret().Value
	c, err = s.editChannel(ctx, name, func(c Channel) (*Channel, error) {
		wanted, err := change(c)
		if err != nil {
			return nil, err
		}
		if err := s.CheckChannel(ctx, c, wanted); err != nil {
			return nil, err
		}
		if _, err := s.outbox(ctx); err != nil { // report a queue quota now instead of when an alarm fires
			return nil, err
		}

		if wanted.URL != "" {
			wanted.SigningSecret = cmp.Or(wanted.SigningSecret, c.SigningSecret, random)
		}
		if wanted.URL != c.URL || wanted.Topic != c.Topic {
			c.Revision++
		}
		if wanted != c.Destination {
			c.Destination = wanted
			c.Failure = ""
			c.FailingSince = time.Time{}
		}
		c.ID = cmp.Or(c.ID, newID())
		c.Owner = cmp.Or(owner, c.Owner)
		return &c, nil
	})
	if err != nil {
		return Channel{}, "", err
	}

	if c.SigningSecret == random {
		newSecret = random
	}
	return c, newSecret, nil
}

// CheckUnused returns InvalidAlarm if an alarm notifies the channel.
func (s *Service) CheckUnused(ctx context.Context, channel Name) error {
	alarms, err := alarmRecords.List(ctx, s.engine)
	if err != nil {
		return err
	}
	for _, a := range alarms {
		if a.Notifies(channel) {
			return invalid("the alarm %s notifies this channel: change or remove it first", a.Name.Name)
		}
	}
	return nil
}

// RemoveChannel deletes a channel and discards its pending notifications. It returns ChannelNotFound, or the error of
// [Service.CheckUnused].
func (s *Service) RemoveChannel(ctx context.Context, name Name) error {
	if err := s.CheckUnused(ctx, name); err != nil {
		return err
	}

	defer s.wakeEvaluator()
	_, err := s.editChannel(ctx, name, func(c Channel) (*Channel, error) { return nil, c.CheckExists() })
	return err
}

// Notifies reports whether the alarm sends notifications to the channel.
func (a Alarm) Notifies(channel Name) bool {
	return a.Name.Namespace == channel.Namespace && slices.Contains(a.Rule.Notify, channel.Name)
}

// Exists reports whether the channel was read from a record.
func (c Channel) Exists() bool { return c.version != 0 }

// CheckExists returns ChannelNotFound unless the channel exists.
func (c Channel) CheckExists() error {
	if !c.Exists() {
		return &engine.Error{Code: engine.ChannelNotFound, Text: fmt.Sprintf("there is no channel named %.64s in this region and account", c.Name.Name)}
	}
	return nil
}
