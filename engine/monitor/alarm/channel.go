package alarm

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"log/slog"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
	"queues/engine/monitor/diagnose"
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
	Owner Owner `json:"owner,omitzero"`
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
func (s *Service) StatusOf(c Channel) (ChannelState, *diagnose.Notice) {
	notice := &diagnose.Notice{Code: diagnose.ChannelFailing, Since: c.FailingSince}
	subject := "Notifications do not reach the channel " + c.Name.Name + ": "
	switch {
	case s.paused():
		notice.Text = subject + `it is paused because the data was copied or restored from a backup. If this server replaces the original, run "queues admin resume".`
		return ChannelPaused, notice
	case c.unreadable():
		notice.Text = subject + unreadableChannel + ". Start the server with the correct --encryption-keys file, or set the channel again."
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

// PutChannel creates a channel or changes its destination. Pending notifications go to the new
// destination. If d has a URL but no SigningSecret, the stored secret is kept, or a random secret is
// generated and returned as newSecret. A zero owner keeps the stored owner.
//
// It returns InvalidAlarm, InvalidEndpoint or TopicNotFound.
func (s *Service) PutChannel(ctx context.Context, name Name, d Destination, owner Owner) (c Channel, newSecret string, err error) {
	if err := checkName(name); err != nil {
		return Channel{}, "", err
	}
	if err := s.CheckDestination(d); err != nil {
		return Channel{}, "", err
	}

	if d.Topic != "" {
		if _, err := s.openTopic(ctx, name, d.Topic, engine.ActionInspect); err != nil {
			return Channel{}, "", err
		}
	}
	if _, err := s.outbox(ctx); err != nil { // report a queue quota now instead of when an alarm fires
		return Channel{}, "", err
	}

	defer s.wakeEvaluator()
	random := subscription.NewSecret().Value
	c, err = s.editChannel(ctx, name, func(c Channel) (*Channel, error) {
		if err := s.checkCreation(ctx, name, channelRecords.Kind, c.version, maxChannels, "channels"); err != nil {
			return nil, err
		}

		wanted := d
		if wanted.URL != "" {
			wanted.SigningSecret = cmp.Or(d.SigningSecret, c.SigningSecret, random)
		}
		if wanted != c.Destination {
			c.Destination = wanted
			c.Failure = ""
			c.FailingSince = time.Time{}
		}
		c.ID = cmp.Or(c.ID, rand.Text()[:12])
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

// RemoveChannel deletes a channel and discards its pending notifications. It returns ChannelNotFound, or
// InvalidAlarm if an alarm still uses the channel.
func (s *Service) RemoveChannel(ctx context.Context, name Name) error {
	alarms, err := alarmRecords.List(ctx, s.engine)
	if err != nil {
		return err
	}
	for _, a := range alarms {
		if a.Notifies(name) {
			return invalid("the alarm %s notifies this channel: change or remove it first", a.Name.Name)
		}
	}

	defer s.wakeEvaluator()
	_, err = s.editChannel(ctx, name, func(c Channel) (*Channel, error) { return nil, c.checkExists() })
	return err
}

// Notifies reports whether the alarm sends notifications to the channel.
func (a Alarm) Notifies(channel Name) bool {
	return a.Name.Namespace == channel.Namespace && slices.Contains(a.Rule.Notify, channel.Name)
}

func (c Channel) checkExists() error {
	if c.version == 0 {
		return &engine.Error{Code: engine.ChannelNotFound, Text: "there is no channel of that name in this region and account"}
	}
	return nil
}
