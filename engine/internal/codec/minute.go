package codec

import (
	"time"

	"queues/engine"
)

// MinuteMS is a minute in milliseconds.
const MinuteMS = 60_000

// Minute is the stored form of an [engine.Point] that covers one minute.
type Minute struct {
	// Number counts minutes from 1970; zero for none.
	Number int64
	Totals engine.Totals
	// Last.Oldest is zero until the minute has ended, because finding it takes a query.
	Before engine.Counts
	Last   engine.Counts
	Peak   engine.Peak
	Marks  engine.Marks
}

// Point converts the minute's statistics to a point of the metrics history. The point's peak includes the
// message counts at the start and end of the minute.
func (m *Minute) Point() engine.Point {
	start := minuteTime(m.Number)
	peak := m.Peak.Max(m.Before.At(start)).Max(engine.Peak{Visible: m.Last.Visible, InFlight: m.Last.InFlight})
	return engine.Point{
		Start:  start,
		Totals: m.Totals,
		Before: m.Before,
		Last:   m.Last,
		Peak:   peak,
		Marks:  m.Marks,
	}
}

// Append appends the binary encoding of the minute's statistics to b.
func (m *Minute) Append(b []byte) []byte {
	b = appendTotals(appendNumbers(b, m.Number), &m.Totals)
	for _, c := range [...]*engine.Counts{&m.Before, &m.Last} {
		b = appendNumbers(b, c.Visible, c.InFlight, c.Delayed, unixSeconds(c.Oldest))
	}
	return appendNumbers(b, m.Peak.Visible, m.Peak.InFlight, m.Peak.Delayed, int64(m.Peak.Age/time.Second), int64(m.Marks))
}

// DecodeMinute reads what [Minute.Append] wrote.
func DecodeMinute(b []byte) (Minute, error) {
	d := reader{rest: b}
	m := d.minute()
	if d.failed || len(d.rest) > 0 {
		return Minute{}, ErrCounters
	}
	return m, nil
}

func (r *reader) minute() Minute {
	counts := func() engine.Counts {
		return engine.Counts{
			Visible:  r.number(),
			InFlight: r.number(),
			Delayed:  r.number(),
			Oldest:   fromUnixSeconds(r.number()),
		}
	}
	return Minute{
		Number: r.number(),
		Totals: r.totals(),
		Before: counts(),
		Last:   counts(),
		Peak:   r.peak(),
		Marks:  engine.Marks(r.number()),
	}
}

// unixSeconds is [time.Time.Unix], except that it returns 0 for the zero time.
func unixSeconds(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.Unix()
}

func fromUnixSeconds(seconds int64) time.Time {
	if seconds <= 0 {
		return time.Time{}
	}
	return time.Unix(seconds, 0).UTC()
}
