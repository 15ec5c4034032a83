package server

import (
	"context"
	"net/url"

	"queues/compat/effects"
	"queues/engine/consumer"
	"queues/engine/monitor"
	"queues/engine/monitor/alarm"
	"queues/engine/upstream"
	"queues/gateway/requestlog"
)

// newAlarms creates the alarm service, which is idle until startConsumers runs.
func (s *Server) newAlarms() *alarm.Service {
	return alarm.New(s.engine, alarm.Options{
		Consumers:     s.consumers,
		Pusher:        s.pusher,
		Topics:        s.topics,
		Upstreams:     s.upstreams,
		View:          func(ctx context.Context) (*monitor.View, error) { return s.monitor.Read(ctx) },
		ServerNotices: func() []monitor.ServerNotice { return s.status().AlarmNotices() },
		Log:           s.log,
		ConsoleURL:    s.ConsoleURL(s.config.linkHost()),
		Home:          s.Home(),
	})
}

// linkHost returns the host name to use for console links in alarm notifications.
func (c *Config) linkHost() string {
	if len(c.AdminHost) > 0 {
		return c.AdminHost[0]
	}
	if public, err := url.Parse(c.PublicURL); err == nil && public.Host != "" {
		return public.Host
	}
	return "localhost"
}

// openMonitor creates the monitor, with the request log that it reads and the rules that read it.
// It does no work until it is read.
func (s *Server) openMonitor() {
	if s.config.Admin != off || s.audit != nil { // otherwise nobody could read it
		s.calls = requestlog.New(s.config.Clock)
	}

	consumers := func() []consumer.Status { return s.cluster.WithConsumers(s.subscriptions.Consumers()) }
	mon := monitor.New(s.engine, s.calls, consumers, s.log) // a nil call log is valid
	mon.Alarms = s.alarms.Firing
	mon.Keys = s.encrypted
	mon.Topics = s.topics
	mon.Upstreams = func() []upstream.Status { return s.cluster.WithHeldBack(s.upstreams.All()) }
	mon.WithOtherNodes = s.cluster.WithFailingCalls
	s.monitor = mon

	s.effects = &effects.Service{Engine: s.engine, Monitor: mon, Topics: s.topics, Triage: s.triage, Alarms: s.alarms}
	s.effects.OwnerOf = s.reconciler().OwnerOf
}
