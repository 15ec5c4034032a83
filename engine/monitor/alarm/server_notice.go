package alarm

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"time"

	"queues/engine"
)

// route is a pair of an alarm and one of its channels.
type route struct{ alarm, channel Name }

// hasServerRoute reports whether the route's alarm still watches the server and notifies the route's channel.
func (d *definitions) hasServerRoute(r route) bool {
	return slices.ContainsFunc(d.alarms, func(a Alarm) bool {
		return a.Name == r.alarm && a.Rule.coversServer() && a.Notifies(r.channel)
	})
}

// watchServer sends notifications about the server itself, such as a full disk, until ctx is canceled. The
// store may be unusable in such cases, so it works from memory, runs independently of the evaluator, and
// uses the system clock instead of the engine's clock, which may come from the database.
func (s *Service) watchServer(ctx context.Context) {
	clock := engine.NewSystemClock()
	notified := map[route]Cause{}
	hasStarted := false
	for ctx.Err() == nil {
		known := s.known.Load()
		maps.DeleteFunc(notified, func(r route, _ Cause) bool { return !known.hasServerRoute(r) })
		if !slices.ContainsFunc(known.alarms, func(a Alarm) bool { return a.Rule.coversServer() }) {
			s.serverCause.Store(nil)
			engine.Signals{ctx.Done(), s.reloads}.Select()
			continue
		}
		// Among several nodes, a stored notice may be about a node that still has the problem.
		isAlone := s.engine.Nodes() <= 1
		if !hasStarted && isAlone {
			notified = known.storedServerCauses()
		}
		hasStarted = true
		now := clock.Skew().Wall(clock.Now()).Add(engine.SkewOf(s.engine.Clock()).Ahead) // comparable with the engine's times
		s.readServerNotice(now)
		for _, a := range known.alarms {
			if a.Rule.coversServer() && !s.paused() {
				s.notifyOfServer(ctx, a, known.channelsOf(a), notified, now)
			}
		}
		if isAlone {
			s.storeServerCauses(ctx, known, notified)
		}
		timer := clock.NewTimer(clock.Now().Add(noticeInterval))
		engine.Signals{ctx.Done(), timer.C(), s.reloads}.Select()
		timer.Stop()
	}
}

// storedServerCauses returns the notices that the channels were sent before this node started.
func (d *definitions) storedServerCauses() map[route]Cause {
	notified := map[route]Cause{}
	for _, a := range d.alarms {
		if a.ServerCause.Notice != "" {
			for _, c := range d.channelsOf(a) {
				notified[route{alarm: a.Name, channel: c.Name}] = a.ServerCause
			}
		}
	}
	return notified
}

// storeServerCauses stores what the channels were sent, so that it is still resolved if the fix needs a restart.
func (s *Service) storeServerCauses(ctx context.Context, known *definitions, notified map[route]Cause) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second) // the store may be the problem
	defer cancel()
	for _, a := range known.alarms {
		var cause Cause
		for _, channel := range a.Rule.Notify {
			cause = cmp.Or(cause, notified[route{alarm: a.Name, channel: a.Name.sibling(channel)}])
		}
		if cause.Notice == a.ServerCause.Notice {
			continue
		}
		// If this fails, the next call tries again.
		_, _ = alarmRecords.Update(ctx, s.engine, a.Name.key(), func(stored Alarm) (*Alarm, error) {
			if stored.version == 0 || stored.Unreadable {
				return nil, invalid("the alarm was deleted or replaced")
			}
			stored.ServerCause = cause
			return &stored, nil
		})
	}
}

// readServerNotice caches the server's current problem, such as a full disk, in serverCause, or clears
// serverCause if there is no problem. A continuing problem keeps its start time.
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

// notifyOfServer notifies each channel if the server's notice differs from the channel's entry in
// notified. A failed delivery is retried by the next call.
func (s *Service) notifyOfServer(ctx context.Context, a Alarm, channels []Channel, notified map[route]Cause, now time.Time) {
	cause := s.serverCause.Load()
	fires := cause != nil && !a.SilencedAt(now) && now.Sub(cause.Since) >= a.Rule.pendingTime()
	for _, c := range channels {
		r := route{alarm: a.Name, channel: c.Name}
		last, wasNotified := notified[r]
		t := transition{before: a, after: a, at: now}
		t.before.Notified = a.Notified || wasNotified
		switch {
		case fires && last != *cause:
			t.fired = []Cause{*cause}
			t.after = a.withCause(*cause)
		case cause == nil && wasNotified:
			t.ended = []Cause{last}
			t.before.Since = last.Since
		default:
			continue
		}
		if err := s.send(ctx, c, s.notificationOf(t)); err != nil {
			s.o.Log.Debug("cannot send the server's notice to an alarm channel", slog.String("channel", c.Name.Name), slog.Any("error", err))
			continue
		}
		delete(notified, r)
		if fires {
			notified[r] = *cause
		}
	}
}

// withCause returns a copy of the alarm with c as its first cause. It stores nothing.
func (a Alarm) withCause(c Cause) Alarm {
	if a.State() == OK {
		a.Since = c.Since
	}
	a.Causes = append([]Cause{c}, a.Causes...)
	return a
}

// withServerCause returns alarms with the server's current notice added as a cause to every alarm that
// watches the server.
func (s *Service) withServerCause(alarms []Alarm) []Alarm {
	cause := s.serverCause.Load()
	if cause == nil {
		return alarms
	}
	alarms = slices.Clone(alarms)
	for i, a := range alarms {
		if a.Rule.coversServer() {
			alarms[i] = a.withCause(*cause)
		}
	}
	return alarms
}
