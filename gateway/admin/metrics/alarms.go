package metrics

import (
	"context"
	"slices"

	"queues/engine/monitor"
	"queues/engine/monitor/alarm"
)

// alarms collects the metrics of all alarms and channels. Their cardinality needs no limit,
// because only operators create them.
func (o *Options) alarms(s sink) {
	if o.Alarms == nil {
		return
	}

	firing := s.metric("queues_alarm_firing")
	failing := s.metric("queues_alarm_channel_failing")
	alarms, channels := o.Alarms.Known()
	for _, a := range alarms {
		firing(float64(len(a.Causes)+a.More), a.Name.Account, a.Name.Region, a.Name.Name)
	}

	var view *monitor.View
	if slices.ContainsFunc(channels, func(c alarm.Channel) bool { return c.Topic != "" }) {
		ctx, cancel := context.WithTimeout(context.Background(), readTimeout)
		defer cancel()
		view, _ = o.Monitor.Read(ctx) // without a view, only a missing topic goes unnoticed
	}
	for _, c := range channels {
		state, _ := o.Alarms.StatusOf(c, view)
		failing(oneIf(state != alarm.ChannelOK), c.Name.Account, c.Name.Region, c.Name.Name)
	}
}
