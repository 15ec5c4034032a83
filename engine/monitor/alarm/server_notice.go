package alarm

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"time"

	"queues/engine"
)

// route is the way from an alarm to one of its channels.
type route struct{ alarm, channel Name }

// has reports whether the server's notice still takes a route.
func (d *definitions) has(way route) bool {
	return slices.ContainsFunc(d.alarms, func(a Alarm) bool {
		return a.Name == way.alarm && a.Rule.coversServer() && a.Notifies(way.channel)
	})
}

// watchServer evaluates the notice of the server itself, such as that of a full disk.
// That cannot wait for a commit. So it works from memory, apart from the evaluator, which may hang
// in the store, and on the system's clock, since the engine's may be the database's.
func (s *Service) watchServer(ctx context.Context) {
	clock := engine.NewSystemClock()
	notified := map[route]Cause{}
	for ctx.Err() == nil {
		known := s.known.Load()
		maps.DeleteFunc(notified, func(way route, _ Cause) bool { return !known.has(way) })
		if !slices.ContainsFunc(known.alarms, func(a Alarm) bool { return a.Rule.coversServer() }) {
			s.serverCause.Store(nil)
			engine.Signals{ctx.Done(), s.reloads}.Select()
			continue
		}
		now := clock.Now()
		s.readServerNotice(now)
		for _, a := range known.alarms {
			if a.Rule.coversServer() && !s.paused() {
				s.notifyOfServer(ctx, a, known.channelsOf(a), notified, now)
			}
		}
		timer := clock.NewTimer(clock.Now().Add(noticeInterval))
		engine.Signals{ctx.Done(), timer.C()}.Select()
		timer.Stop()
	}
}

func (s *Service) readServerNotice(now time.Time) {
	notice := s.o.ServerNotice()
	old := s.serverCause.Load()
	switch {
	case notice == nil:
		s.serverCause.Store(nil)
	case old == nil || old.Notice != notice.Code:
		s.serverCause.Store(&Cause{Subject: Subject{Kind: KindServer}, Since: now, Notice: notice.Code, Text: notice.Text})
	}
}

// notifyOfServer sends each channel what it has not yet got. After a failure the next call tries again.
func (s *Service) notifyOfServer(ctx context.Context, a Alarm, channels []Channel, notified map[route]Cause, now time.Time) {
	cause := s.serverCause.Load()
	fires := cause != nil && !a.SilencedAt(now) && now.Sub(cause.Since) >= a.Rule.pendingTime()
	for _, c := range channels {
		way := route{alarm: a.Name, channel: c.Name}
		last, wasNotified := notified[way]
		t := transition{before: a, after: a, at: now}
		t.before.Notified = a.Notified || wasNotified
		switch {
		case fires && last != *cause:
			t.fired = []Cause{*cause}
			t.after = a.with(*cause)
		case cause == nil && wasNotified:
			t.ended = []Cause{last}
			t.before.Since = last.Since
		default:
			continue
		}
		if err := s.send(ctx, c, s.notificationOf(t)); err != nil {
			s.o.Log.Debug("a channel was not told of the server's trouble", slog.String("channel", c.Name.Name), slog.Any("error", err))
			continue
		}
		delete(notified, way)
		if fires {
			notified[way] = *cause
		}
	}
}

// with returns the alarm with a cause that is not stored.
func (a Alarm) with(c Cause) Alarm {
	if a.State() == OK {
		a.Since = c.Since
	}
	a.Causes = append([]Cause{c}, a.Causes...)
	return a
}

// withServerCause returns the alarms with the server's notice among the causes of those that cover it.
func (s *Service) withServerCause(alarms []Alarm) []Alarm {
	cause := s.serverCause.Load()
	if cause == nil {
		return alarms
	}
	alarms = slices.Clone(alarms)
	for i, a := range alarms {
		if a.Rule.coversServer() {
			alarms[i] = a.with(*cause)
		}
	}
	return alarms
}
