package sqlite

import (
	"log/slog"
	"time"

	"queues/engine"
	"queues/engine/store"
	"queues/engine/store/internal/rules"
)

// aheadWarning is how far the stored time may be ahead of the clock without a warning.
const aheadWarning = 5 * time.Minute

// holdableClock is a clock that can jump forward to a given time, and keeps running from there while the
// system clock is behind. With any other clock, the store's time stands still until the clock catches up.
type holdableClock interface{ JumpTo(at time.Time) }

var (
	readClockMark = newStatement("clock.read", `SELECT CAST(value AS INTEGER) FROM meta WHERE key = ?`)
	putClockMark  = newStatement("clock.put", `REPLACE INTO meta VALUES (?, CAST(? AS BLOB))`)
)

// clockMarks is what the store remembers about its clock across a restart.
type clockMarks struct {
	// doubted is [engine.Skew].Doubted. No message expires before that time.
	doubted rules.Time
	// ahead is true if the skew was large.
	ahead bool
}

// startClock keeps the clock from starting before the last commit. If that commit is more than
// [engine.MaxClockError] old, the clock may be wrong, so message expiry is suspended for ExpiryGrace. It
// also resumes a grace period that a restart interrupted.
func (w *writer) startClock() error {
	options := &w.store.options
	stored := rules.Time(w.latest.Load())
	if stored == 0 {
		return nil
	}

	doubted, err := w.control.queryInt(readClockMark, 0, "grace")
	if err != nil {
		return err
	}

	ahead, err := w.control.queryInt(readClockMark, 0, "ahead")
	if err != nil {
		return err
	}
	w.savedClock = clockMarks{doubted: rules.Time(doubted), ahead: ahead != 0}

	now := rules.TimeOf(options.Clock.Now())
	w.doubted = w.savedClock.doubted
	// A grace period that ends this far ahead was set by a wrong clock that changed no queue, so shorten it.
	if start := max(now, stored); w.doubted > start.Add(engine.MaxClockError) {
		w.doubted = start.Add(options.ExpiryGrace)
	}

	behind := now.Sub(stored)
	switch {
	case behind < -aheadWarning && !w.savedClock.ahead:
		w.warnOfClockBehind(-behind)
		if behind < -engine.MaxClockError {
			w.doubted = max(w.doubted, stored)
		}
	case behind > engine.MaxClockError && options.ExpiryGrace > 0:
		w.log.Info("the last commit is old and the clock may be wrong, so no message expires for now",
			slog.Time("stored", stored.UTC()), slog.Time("clock", now.UTC()))
		w.doubted = now.Add(options.ExpiryGrace)
	}

	if h, ok := options.Clock.(holdableClock); ok {
		h.JumpTo(stored.UTC())
	}
	w.loggedAhead.Store(w.skew().IsLarge())
	return nil
}

func (w *writer) warnOfClockBehind(by time.Duration) {
	w.log.Warn("the clock is behind the last time stored; timeouts continue normally, and messages may be kept longer", slog.Duration("behind", by))
}

// skew returns the clock's skew, including the doubts from before the store was opened.
func (w *writer) skew() engine.Skew {
	skew := engine.SkewOf(w.store.options.Clock)
	skew.Doubted = engine.Latest(skew.Doubted, w.doubted.UTC())
	return skew
}

// moment reads the clock, and logs when it has become suspect or was set back.
func (w *writer) moment() (store.Moment, engine.ClockState) {
	now := w.now()
	suspect := !w.store.options.Clock.Trusted()
	skew := w.skew()

	if !w.loggedSuspect.Swap(suspect) && suspect {
		w.log.Warn("the clock may be wrong, so no message expires for now", slog.Time("store", now.UTC()))
	}
	if !w.loggedAhead.Swap(skew.IsLarge()) && skew.IsLarge() {
		w.warnOfClockBehind(skew.Ahead)
	}

	state := engine.ClockTrusted
	if suspect {
		state = engine.ClockSuspect
	} else if now < w.doubted {
		state = engine.ClockUnconfirmed
	}

	return store.Moment{
		Now:        now,
		MayExpire:  state == engine.ClockTrusted,
		Skew:       skew,
		RolledBack: rules.Time(w.store.file.Renewed.Load()),
	}, state
}

// saveClock stores the clock's marks if they have changed, and returns them. The next start could not
// detect a jump of the clock again, because this commit stores the suspect time.
func (t *tx) saveClock() (clockMarks, error) {
	o := &t.w.store.options
	skew := t.w.skew()
	marks := clockMarks{doubted: max(0, rules.TimeOf(skew.Doubted)), ahead: skew.IsLarge()}
	if !o.Clock.Trusted() {
		marks.doubted = max(marks.doubted, t.w.now().Add(o.ExpiryGrace))
	}
	if marks == t.w.savedClock {
		return marks, nil
	}

	if err := t.session.exec(putClockMark, "grace", int64(marks.doubted)); err != nil {
		return marks, err
	}
	return marks, t.session.exec(putClockMark, "ahead", boolColumn(marks.ahead))
}

// now returns the clock's time, or the latest time that the store has used if the clock has gone backward.
func (w *writer) now() rules.Time {
	now := w.store.options.Clock.Now().UnixMilli()
	for {
		latest := w.latest.Load()
		if now <= latest || w.latest.CompareAndSwap(latest, now) {
			return rules.Time(max(now, latest))
		}
	}
}
