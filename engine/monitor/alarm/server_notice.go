package alarm

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"time"

	"queues/engine"
)

// stopGrace is how long a stop waits for the response to a notification about the server.
const stopGrace = 2 * time.Second

// route is a pair of an alarm and one of its channels.
type route struct {
	alarm   Name
	channel Name
}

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
	notified := map[route][]Cause{}
	hasStarted := false
	for ctx.Err() == nil {
		defs := s.known.Load()
		maps.DeleteFunc(notified, func(r route, _ []Cause) bool { return !defs.hasServerRoute(r) })
		if !slices.ContainsFunc(defs.alarms, func(a Alarm) bool { return a.Rule.coversServer() }) {
			s.serverCauses.Store(new([]Cause))
			engine.Signals{ctx.Done(), s.reloads}.Select()
			continue
		}

		// Among several nodes, a stored notice may be about a node that still has the problem.
		isAlone := s.engine.Nodes() <= 1
		if !hasStarted && isAlone {
			notified = defs.storedServerCauses()
		}
		hasStarted = true

		now := clock.Skew().Wall(clock.Now()).Add(engine.SkewOf(s.engine.Clock()).Ahead) // comparable with the engine's times
		s.readServerNotices(ctx, now)
		for _, a := range defs.alarms {
			if a.Rule.coversServer() && !s.paused() {
				s.notifyOfServer(ctx, a, defs.channelsOf(a), notified, now)
			}
		}
		if isAlone {
			s.storeServerCauses(ctx, defs, notified)
		}

		timer := clock.NewTimer(clock.Now().Add(noticeInterval))
		engine.Signals{ctx.Done(), timer.C(), s.reloads}.Select()
		timer.Stop()
	}
}

// storedServerCauses returns the notices that the channels were sent before this node started.
func (d *definitions) storedServerCauses() map[route][]Cause {
	notified := map[route][]Cause{}
	for _, a := range d.alarms {
		for _, c := range d.channelsOf(a) {
			notified[route{alarm: a.Name, channel: c.Name}] = a.ServerCauses
		}
	}
	return notified
}

// storeServerCauses stores what the channels were sent, so that it is still resolved if the fix needs a restart.
func (s *Service) storeServerCauses(ctx context.Context, defs *definitions, notified map[route][]Cause) {
	// The timeout is short because the notice may be about a store that does not respond.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
	defer cancel()

	for _, a := range defs.alarms {
		var causes []Cause
		for _, channel := range a.Rule.Notify {
			sent := notified[route{alarm: a.Name, channel: a.Name.sibling(channel)}]
			causes = append(causes, without(sent, causes)...)
		}
		added := without(causes, a.ServerCauses)
		ended := without(a.ServerCauses, causes)
		if len(added) == 0 && len(ended) == 0 {
			continue
		}

		// If this fails, the next call tries again.
		_, _ = alarmRecords.Update(ctx, s.engine, a.Name.key(), func(stored Alarm) (*Alarm, error) {
			if stored.version == 0 || stored.Unreadable {
				return nil, invalid("the alarm was deleted or replaced")
			}
			stored.ServerCauses = causes
			return &stored, nil
		})
	}
}

// without returns the causes whose notice is not among others.
func without(causes, others []Cause) []Cause {
	return slices.DeleteFunc(slices.Clone(causes), func(c Cause) bool {
		return slices.ContainsFunc(others, func(o Cause) bool { return o.Notice == c.Notice })
	})
}

// readServerNotices caches the server's current problems, such as a full disk, in serverCauses. A continuing
// problem keeps its start time.
func (s *Service) readServerNotices(ctx context.Context, now time.Time) {
	old := *s.serverCauses.Load()
	var causes []Cause
	for _, n := range s.options.ServerNotices(ctx) {
		c := Cause{Subject: Subject{Kind: KindServer}, Since: now, Notice: n.Code, Text: n.Text}
		if i := slices.IndexFunc(old, func(o Cause) bool { return o.Notice == n.Code }); i >= 0 {
			c.Since = old[i].Since
		}
		causes = append(causes, c)
	}
	s.serverCauses.Store(&causes)
}

// notifyOfServer notifies each channel if the server's notices differ from the channel's entry in
// notified. A failed delivery is retried by the next call.
func (s *Service) notifyOfServer(ctx context.Context, a Alarm, channels []Channel, notified map[route][]Cause, now time.Time) {
	causes := *s.serverCauses.Load()
	isHeldBack := func(c Cause) bool { return a.SilencedAt(now) || now.Sub(c.Since) < a.Rule.pendingTime() }

	for _, c := range channels {
		r := route{alarm: a.Name, channel: c.Name}
		last := notified[r]
		t := transition{
			before: a,
			at:     now,
			fired:  slices.DeleteFunc(without(causes, last), isHeldBack),
			ended:  without(last, causes),
		}
		if len(t.fired)+len(t.ended) == 0 {
			continue
		}

		firing := append(without(last, t.ended), t.fired...)
		t.after = a.withCauses(firing)
		if len(last) > 0 {
			t.before.Notified = true
			t.before.Since = last[0].Since
		}

		if err := s.sendWithGrace(ctx, c, s.notificationOf(t)); err != nil {
			s.options.Log.Debug("cannot send the server's notice to an alarm channel", slog.String("channel", c.Name.Name), slog.Any("error", err))
			continue
		}
		notified[r] = firing
	}
}

// sendWithGrace is like send, but an attempt that has begun continues for stopGrace after ctx is canceled. The
// channel may already have the notification, and its problem is only resolved later if the delivery is recorded.
func (s *Service) sendWithGrace(ctx context.Context, c Channel, n Notification) error {
	if err := ctx.Err(); err != nil {
		return err
	}

	sending, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()

	stop := context.AfterFunc(ctx, func() {
		grace, end := context.WithTimeout(sending, stopGrace)
		defer end()
		<-grace.Done()
		cancel()
	})
	defer stop()

	return s.send(sending, c, n)
}

// withCauses returns a copy of the alarm with additional causes before its own. It stores nothing.
func (a Alarm) withCauses(causes []Cause) Alarm {
	if a.State() == OK && len(causes) > 0 {
		a.Since = causes[0].Since
	}
	a.Causes = slices.Concat(causes, a.Causes)
	return a
}

// WithServerCauses returns the alarm as it is shown: if it watches the server, with the causes that are not stored.
func (s *Service) WithServerCauses(a Alarm) Alarm {
	if !a.Rule.coversServer() {
		return a
	}
	return a.withCauses(*s.serverCauses.Load())
}

// withServerCauses applies [Service.WithServerCauses] to each alarm. It does not modify alarms.
func (s *Service) withServerCauses(alarms []Alarm) []Alarm {
	if len(*s.serverCauses.Load()) == 0 {
		return alarms
	}

	shown := make([]Alarm, len(alarms))
	for i, a := range alarms {
		shown[i] = s.WithServerCauses(a)
	}
	return shown
}
