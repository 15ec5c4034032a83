package engine

import (
	"slices"
	"time"
)

// KeptMinutes is how many full minutes a store keeps before the current one.
const KeptMinutes = 60

// Minute is what happened in a queue in one minute of the clock.
type Minute struct {
	Start time.Time
	// Totals count this minute alone.
	Totals
	// Level is that at the minute's end or, in the current minute, now.
	Level
	// Before is the level at the minute's start, and so in the quiet minutes before it.
	Before Level
}

// Level is how many messages a queue holds at a moment.
type Level struct{ Visible, InFlight int64 }

// Level returns the visible messages and those in flight.
func (c Counts) Level() Level { return Level{c.Visible, c.InFlight} }

// FirstKeptMinute returns the start of the oldest minute that a store keeps at a time.
func FirstKeptMinute(now time.Time) time.Time {
	return now.Truncate(time.Minute).Add(-KeptMinutes * time.Minute)
}

// MergeMinutes updates a queue's minutes with those of a later, partial result, and
// drops those that are no longer kept. It reuses the memory of known.
func MergeMinutes(known, news []Minute, now time.Time) []Minute {
	first := FirstKeptMinute(now)
	known = slices.DeleteFunc(known, func(m Minute) bool {
		return m.Start.Before(first) || len(news) > 0 && !m.Start.Before(news[0].Start)
	})
	return append(known, news...)
}

// History fills into with consecutive minutes, quiet ones too. The last is the
// current one, which is not over.
func (s *QueueStats) History(now time.Time, into []Minute) {
	level, rows := s.Counts.Level(), s.Minutes
	start := now.Truncate(time.Minute)
	for i := len(into) - 1; i >= 0; i, start = i-1, start.Add(-time.Minute) {
		for len(rows) > 0 && rows[len(rows)-1].Start.After(start) {
			level, rows = rows[len(rows)-1].Before, rows[:len(rows)-1]
		}
		if len(rows) > 0 && rows[len(rows)-1].Start.Equal(start) {
			into[i] = rows[len(rows)-1]
		} else {
			into[i] = Minute{Start: start, Level: level, Before: level}
		}
	}
}
