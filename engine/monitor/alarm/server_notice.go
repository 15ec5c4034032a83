package alarm

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/monitor/diagnose"
)

// stopGrace is how long a stop waits for the response to a notification about the server.
const stopGrace = 2 * time.Second

// route is a pair of an alarm and one of its channels.
type route struct {
	alarm   Name
	alarmID string
	channel Name
}

func routeOf(a Alarm, channel Name) route {
	return route{alarm: a.Name, alarmID: a.ID, channel: channel}
}

// alarmOf returns the route's alarm, which does not exist if it was deleted.
func (d *definitions) alarmOf(r route) Alarm {
	i := slices.IndexFunc(d.alarms, func(a Alarm) bool { return a.Name == r.alarm && a.ID == r.alarmID })
	if i < 0 {
		return Alarm{}
	}
	return d.alarms[i]
}

// watchServer sends notifications about the store, such as a full disk, until ctx is canceled. The server's other
// notices are ordinary causes, but this notice means that nothing can be committed. So watchServer works from memory,
// runs on every node, and uses the system clock instead of the engine's clock, which may come from the database.
func (s *Service) watchServer(ctx context.Context) {
	clock := engine.NewSystemClock()
	notified := map[route][]Cause{}
	hasStarted := false
	defs := s.known.Load()
	for ctx.Err() == nil {
		previous := defs
		defs = s.known.Load()
		s.endRoutes(ctx, previous, defs, notified)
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
		isHere := s.readStoreNotice(now)
		for _, a := range defs.alarms {
			if a.Rule.coversServer() && !s.paused() {
				s.notifyOfServer(ctx, a, defs.channelsOf(a), notified, isHere, now)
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

// endRoutes forgets the routes that an edit has removed. It makes one attempt to tell each of their channels that
// still awaits a resolution.
func (s *Service) endRoutes(ctx context.Context, previous, defs *definitions, notified map[route][]Cause) {
	for r, causes := range notified {
		a := defs.alarmOf(r)
		if a.Rule.coversServer() && a.Notifies(r.channel) {
			continue
		}
		delete(notified, r)

		i := slices.IndexFunc(defs.channels, func(c Channel) bool { return c.Name == r.channel })
		if len(causes) == 0 || i < 0 || s.paused() {
			continue
		}

		before := previous.alarmOf(r).withCauses(causes)
		before.Notified = true
		n := s.lastNotification(before, causes, !a.Exists())
		if a.Notifies(r.channel) { // its rule no longer covers the server
			n = s.notificationOf(transition{before: before, after: a, at: s.engine.Clock().Now(), ended: causes})
		}
		s.sendWithGrace(ctx, defs.channels[i], n)
	}
}

// storedServerCauses returns the notices that the channels were sent before this node started.
func (d *definitions) storedServerCauses() map[route][]Cause {
	notified := map[route][]Cause{}
	for _, a := range d.alarms {
		for _, c := range d.channelsOf(a) {
			notified[routeOf(a, c.Name)] = a.ServerCauses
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
			sent := notified[routeOf(a, a.Name.sibling(channel))]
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

// readStoreNotice caches the notice about the store in serverCauses, and reports whether this node has the problem
// itself. A continuing problem keeps its start time.
func (s *Service) readStoreNotice(now time.Time) (isHere bool) {
	if old := *s.serverCauses.Load(); len(old) > 0 {
		now = old[0].Since
	}

	var causes []Cause
	for _, n := range s.options.ServerNotices() {
		if n.Code == diagnose.Store {
			c := causeOfServer(n)
			c.Since = now
			causes = append(causes, c)
			isHere = !n.Elsewhere
		}
	}
	s.serverCauses.Store(&causes)
	return isHere
}

// notifyOfServer notifies each channel if the notice about the store differs from the channel's entry in notified.
// A node fires only for its own problem, but resolves it only when it knows of no other node with the problem.
// A failed delivery is retried by the next call.
func (s *Service) notifyOfServer(ctx context.Context, a Alarm, channels []Channel, notified map[route][]Cause, isHere bool, now time.Time) {
	causes := *s.serverCauses.Load()
	isHeldBack := func(c Cause) bool { return !isHere || a.SilencedAt(now) || now.Sub(c.Since) < a.Rule.pendingTime() }

	for _, c := range channels {
		r := routeOf(a, c.Name)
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

		if s.sendWithGrace(ctx, c, s.notificationOf(t)) {
			notified[r] = firing
		}
	}
}

// sendWithGrace reports whether one attempt has delivered a notification. An attempt that has begun continues for
// stopGrace after ctx is canceled. The channel may already have the notification, and its problem is only resolved
// later if the delivery is recorded.
func (s *Service) sendWithGrace(ctx context.Context, c Channel, n Notification) bool {
	if ctx.Err() != nil {
		return false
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

	err := s.send(sending, c, n)
	if err != nil {
		s.options.Log.Debug("cannot send the server's notice to an alarm channel", slog.String("channel", c.Name.Name), slog.Any("error", err))
	}
	return err == nil
}

// withCauses returns a copy of the alarm with additional causes before its own. It stores nothing.
func (a Alarm) withCauses(causes []Cause) Alarm {
	if a.State() == OK && len(causes) > 0 {
		a.Since = causes[0].Since
	}
	a.Causes = slices.Concat(causes, a.Causes)
	return a
}

// WithServerCauses returns the alarm as it is shown: if it watches the server, with the notice about the store.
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
