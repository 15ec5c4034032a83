package api

import (
	"cmp"
	"net/http"

	"queues/compat/effects"
	"queues/engine"
	"queues/engine/consumer/subscription"
	"queues/engine/monitor/alarm"
	"queues/engine/topic"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

func createChannel(r *request) (*action, error) {
	var in apitypes.ChannelEdit
	if err := r.decode(&in); err != nil {
		return nil, err
	}
	if in.RotateSecret {
		return nil, jsonapi.Invalid("A new channel has no secret to rotate.")
	}
	return planNewChannel(r, alarmNameInPath(r), in.Destination)
}

func planNewChannel(r *request, name alarm.Name, d alarm.Destination) (*action, error) {
	stored, err := r.api.options.Alarms.Channel(r.ctx, name)
	if err != nil {
		return nil, err
	}
	return planChannel(r, stored, "", ifNew(d))
}

// ifNew returns the change that gives a new channel its destination, and refuses an existing channel.
func ifNew(d alarm.Destination) func(alarm.Channel) (alarm.Destination, error) {
	return func(c alarm.Channel) (alarm.Destination, error) {
		if c.Exists() {
			return alarm.Destination{}, jsonapi.Errorf(http.StatusConflict, "channel_exists", "The channel %s already exists.", c.Name.Name)
		}
		return d, nil
	}
}

func updateChannel(r *request) (*action, error) {
	var in apitypes.ChannelEdit
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	stored, err := r.api.options.Alarms.Channel(r.ctx, alarmNameInPath(r))
	if err != nil {
		return nil, err
	}

	var rotated string
	if in.RotateSecret {
		if in.SigningSecret != "" {
			return nil, jsonapi.Invalid("Set either signingSecret or rotateSecret.")
		}
		rotated = subscription.NewSecret().Value
		in.SigningSecret = rotated
	}

	moves := in.URL != "" || in.Topic != ""
	if !moves && in.SigningSecret == "" {
		return nil, jsonapi.Invalid("Set url, topic, signingSecret or rotateSecret.")
	}

	a, err := planChannel(r, stored, rotated, func(c alarm.Channel) (alarm.Destination, error) {
		if err := c.CheckExists(); err != nil {
			return alarm.Destination{}, err
		}
		if c.ID != stored.ID {
			return alarm.Destination{}, errRecreated
		}
		if !moves {
			return alarm.Destination{URL: c.URL, Topic: c.Topic, SigningSecret: in.SigningSecret}, nil
		}

		// The revision stands in for the URL, which no response may show.
		return in.Destination, r.requireUnchanged(map[string]int64{"destination": c.Revision + 1}, map[string]int64{"destination": c.Revision})
	})
	if err != nil {
		return nil, err
	}

	a.resourceID = stored.ID
	if moves {
		a.effects = append(a.effects, note("destination", "Pending and new notifications go to %s.", in.Address()))
		a.effects = append(a.effects, undoneBy(stored.Owner)...)
	}
	if in.SigningSecret != "" && stored.SigningSecret != "" {
		a.effects = append(a.effects, effects.ChannelSecret)
	}
	return a, nil
}

// planChannel plans to give a channel, which need not exist, the destination that change returns. The response
// shows the secret rotated, or else the secret that was generated for the channel.
func planChannel(r *request, stored alarm.Channel, rotated string, change func(alarm.Channel) (alarm.Destination, error)) (*action, error) {
	alarms := r.api.options.Alarms
	d, err := change(stored)
	if err != nil {
		return nil, err
	}
	if err := authorizeChannelTopic(r, d.Topic); err != nil {
		return nil, err
	}
	if err := alarms.CheckChannel(r.ctx, stored, d); err != nil {
		return nil, err
	}

	// The view is read first, so that no error can hide a new secret.
	v, err := viewFor(r, 0)
	if err != nil {
		return nil, err
	}

	apply := func() (any, error) {
		c, generated, err := alarms.EditChannel(r.ctx, stored.Name, alarm.Owner{}, change)
		if err != nil {
			return nil, err
		}

		out := channelOf(v, c)
		out.SigningSecret = cmp.Or(rotated, generated)
		return out, nil
	}
	return &action{apply: apply}, nil
}

// authorizeChannelTopic returns an error unless the caller may publish to a channel's topic, because the server
// publishes on the caller's behalf. The name is empty for a webhook.
func authorizeChannelTopic(r *request, name string) error {
	if name == "" {
		return nil
	}

	_, err := r.api.options.Topics.Open(r.ctx, r.who, engine.ActionSend, topic.Name(r.named(name)))
	return err
}

// channelInPath returns the channel in the request path, or ChannelNotFound.
func channelInPath(r *request) (alarm.Channel, error) {
	c, err := r.api.options.Alarms.Channel(r.ctx, alarmNameInPath(r))
	if err != nil {
		return alarm.Channel{}, err
	}
	return c, c.CheckExists()
}

func deleteChannel(r *request) (*action, error) {
	c, err := channelInPath(r)
	if err != nil {
		return nil, err
	}
	if err := r.api.options.Alarms.CheckUnused(r.ctx, c.Name); err != nil {
		return nil, err
	}

	effects, err := r.scope().Dependents(alarm.KindChannel, c.Name.Name)
	if err != nil {
		return nil, err
	}
	effects = append(effects, note("pending", "Notifications that have not reached the channel yet are discarded."))

	apply := func() (any, error) { return nil, r.api.options.Alarms.RemoveChannel(r.ctx, c.Name) }
	return &action{effects: effects, resourceID: c.ID, apply: apply}, nil
}

func testChannel(r *request) (any, error) {
	c, err := channelInPath(r)
	if err != nil {
		return nil, err
	}

	// A missing topic is a failure of the channel, which the test reports.
	if err := authorizeChannelTopic(r, c.Topic); err != nil && !engine.HasCode(err, engine.TopicNotFound) {
		return nil, err
	}
	return sendTest(r, c)
}

// sendTest sends a test notification to a channel.
func sendTest(r *request, c alarm.Channel) (*apitypes.ChannelTest, error) {
	r.exchange.Waiting(true) // waiting for the webhook must not mark the server as stuck
	defer r.exchange.Waiting(false)
	failure, err := r.api.options.Alarms.Test(r.ctx, c.Name)
	if err != nil {
		return nil, err
	}

	result := &apitypes.ChannelTest{Delivered: failure == "", Error: failure}
	if state, notice := r.api.options.Alarms.StatusOf(c, nil); state == alarm.ChannelPaused {
		result.Warning = notice.Text
	}
	return result, nil
}
