package server

import (
	"context"
	"net/url"
	"time"

	"queues/engine"
	"queues/engine/monitor"
	"queues/engine/monitor/alarm"
	"queues/engine/monitor/diagnose"
)

// newAlarms returns the alarms of a server. None fires before startConsumers.
func (s *Server) newAlarms() *alarm.Service {
	return alarm.New(s.engine, alarm.Options{
		Consumers:    s.consumers,
		Pusher:       s.pusher,
		Topics:       s.topics,
		View:         func(ctx context.Context) (*monitor.View, error) { return s.monitor.Read(ctx) },
		ServerNotice: func() *diagnose.Notice { return s.status().AlarmNotice() },
		Log:          s.log,
		ConsoleURL:   s.ConsoleURL(s.config.linkHost()),
		Home:         s.Home(),
	})
}

// linkHost returns the name by which the reader of a notification may know the server.
func (c *Config) linkHost() string {
	if len(c.AdminHost) > 0 {
		return c.AdminHost[0]
	}
	if public, err := url.Parse(c.PublicURL); err == nil && public.Host != "" {
		return public.Host
	}
	return "localhost"
}

// newMonitor returns the monitor of the admin port and the alarms. It works only when they read it.
func (s *Server) newMonitor() *monitor.Monitor {
	var receives monitor.ReceiveLog = noReceiveLog{}
	if s.calls != nil {
		receives = s.calls
	}
	mon := monitor.New(s.engine, receives, s.subscriptions.Consumers, s.log)
	mon.Keys = s.encrypted
	mon.Topics = s.topics
	mon.Upstreams = s.upstreams.All
	return mon
}

// noReceiveLog stands in for the log of calls on a server without an admin port.
type noReceiveLog struct{}

func (noReceiveLog) LastReceive(engine.QueueID) time.Time                 { return time.Time{} }
func (noReceiveLog) FailedWithOneConsumer(engine.QueueID, time.Time) bool { return false }
