package alarm

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"queues/engine"
)

// route is the way from an alarm to one of its channels.
type route struct{ alarm, channel Name }

// watchTrouble tells the alarms on all notices of the server's own trouble, such as a full disk.
// That cannot wait for a commit. So it works from memory, apart from the evaluator, which may hang
// in the store, and on the system's clock, since the engine's may be the database's.
func (s *Service) watchTrouble(ctx context.Context) {
	clock := engine.NewSystemClock()
	told := map[route]Cause{}
	for ctx.Err() == nil {
		known := s.known.Load()
		if !slices.ContainsFunc(known.alarms, func(a Alarm) bool { return a.Rule.coversServer() }) {
			clear(told)
			s.trouble.Store(nil)
			engine.Signals{ctx.Done(), s.reloads}.Select()
			continue
		}
		now := clock.Now()
		s.readTrouble(now)
		for _, a := range known.alarms {
			if a.Rule.coversServer() && !s.paused() {
				s.tellTrouble(ctx, a, known.channelsOf(a), told, now)
			}
		}
		timer := clock.NewTimer(clock.Now().Add(noticeInterval))
		engine.Signals{ctx.Done(), timer.C()}.Select()
		timer.Stop()
	}
}

func (s *Service) readTrouble(now time.Time) {
	notice := s.o.Trouble()
	old := s.trouble.Load()
	switch {
	case notice == nil:
		s.trouble.Store(nil)
	case old == nil || old.Notice != notice.Code:
		s.trouble.Store(&Cause{Subject: Subject{Kind: KindServer}, Since: now, Notice: notice.Code, Text: notice.Text})
	}
}

// tellTrouble sends each channel what it has not yet got. After a failure the next call tries again.
func (s *Service) tellTrouble(ctx context.Context, a Alarm, channels []Channel, told map[route]Cause, now time.Time) {
	trouble := s.trouble.Load()
	fires := trouble != nil && !a.SilencedAt(now) && now.Sub(trouble.Since) >= a.Rule.pendingTime()
	for _, c := range channels {
		way := route{alarm: a.Name, channel: c.Name}
		last, wasTold := told[way]
		t := transition{before: a, after: a, at: now}
		t.before.Notified = a.Notified || wasTold
		switch {
		case fires && last != *trouble:
			t.fired = []Cause{*trouble}
			t.after = a.with(*trouble)
		case trouble == nil && wasTold:
			t.ended = []Cause{last}
			t.before.Since = last.Since
		default:
			continue
		}
		if err := s.send(ctx, c, s.notificationOf(t)); err != nil {
			s.o.Log.Debug("a channel was not told of the server's trouble", slog.String("channel", c.Name.Name), slog.Any("error", err))
			continue
		}
		delete(told, way)
		if fires {
			told[way] = *trouble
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

// withTrouble returns the alarms with this node's trouble among the causes of those that cover it.
func (s *Service) withTrouble(alarms []Alarm) []Alarm {
	trouble := s.trouble.Load()
	if trouble == nil {
		return alarms
	}
	alarms = slices.Clone(alarms)
	for i, a := range alarms {
		if a.Rule.coversServer() {
			alarms[i] = a.with(*trouble)
		}
	}
	return alarms
}
