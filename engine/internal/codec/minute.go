package codec

import (
	"time"

	"queues/engine"
)

// MinuteMS is a minute in milliseconds.
const MinuteMS = 60_000

// Minute is a minute in which a queue changed, as it is stored.
type Minute struct {
	// Number counts minutes from 1970; zero for none.
	Number        int64
	Totals        engine.Totals
	Level, Before engine.Level
	Detail
}

// Detail is what an [engine.Point] has beyond an [engine.Minute]. It is zero in a minute that an
// older version wrote.
type Detail struct {
	Delayed, DelayedBefore int64
	// OldestSecond and OldestSecondBefore are the Unix times at which the oldest message was sent;
	// zero for none. The first is known once the minute has ended.
	OldestSecond, OldestSecondBefore                       int64
	PeakVisible, PeakInFlight, PeakDelayed, PeakAgeSeconds int64
	// Marks are [engine.Marks].
	Marks int64
}

// HasOnlyMarks reports whether no message has changed in the minute.
func (m *Minute) HasOnlyMarks() bool {
	return m.Totals == engine.Totals{} && m.Level == m.Before && m.Delayed == m.DelayedBefore
}

// Minute returns the minute as the statistics have it.
func (m *Minute) Minute() engine.Minute {
	return engine.Minute{Start: minuteTime(m.Number), Totals: m.Totals, Level: m.Level, Before: m.Before}
}

// Point returns the minute as the history has it.
func (m *Minute) Point() engine.Point {
	p := engine.Point{
		Start: minuteTime(m.Number), Totals: m.Totals, Marks: engine.Marks(m.Marks),
		Before: countsOf(m.Before, m.DelayedBefore, m.OldestSecondBefore), Last: countsOf(m.Level, m.Delayed, m.OldestSecond),
		Peak: engine.Peak{Visible: m.PeakVisible, InFlight: m.PeakInFlight, Delayed: m.PeakDelayed, Age: time.Duration(m.PeakAgeSeconds) * time.Second},
	}
	p.Peak = p.Peak.Max(p.Before.At(p.Start)).Max(engine.Peak{Visible: m.Level.Visible, InFlight: m.Level.InFlight})
	return p
}

func countsOf(l engine.Level, delayed, oldestSecond int64) engine.Counts {
	c := engine.Counts{Visible: l.Visible, InFlight: l.InFlight, Delayed: delayed}
	if oldestSecond != 0 {
		c.Oldest = time.Unix(oldestSecond, 0).UTC()
	}
	return c
}

// Append appends the stored form.
func (m *Minute) Append(b []byte) []byte { return m.Detail.append(m.appendCounters(b)) }

// DecodeMinute reads what [Minute.Append] wrote, with or without its detail.
func DecodeMinute(b []byte) (Minute, error) {
	d := reader{rest: b}
	m := d.minute()
	if len(d.rest) > 0 {
		m.Detail = d.detail()
	}
	if d.failed || len(d.rest) > 0 {
		return Minute{}, ErrLedger
	}
	return m, nil
}

func (m *Minute) appendCounters(b []byte) []byte {
	b = appendNumbers(b, m.Number, m.Level.Visible, m.Level.InFlight, m.Before.Visible, m.Before.InFlight)
	return appendTotals(b, &m.Totals)
}

func (d *reader) minute() Minute {
	return Minute{Number: d.number(), Level: d.level(), Before: d.level(), Totals: d.totals()}
}

func (d *reader) level() engine.Level { return engine.Level{Visible: d.number(), InFlight: d.number()} }

// fields returns the numbers in their stored order.
func (x *Detail) fields() [9]*int64 {
	return [...]*int64{
		&x.Delayed, &x.DelayedBefore, &x.OldestSecond, &x.OldestSecondBefore,
		&x.PeakVisible, &x.PeakInFlight, &x.PeakDelayed, &x.PeakAgeSeconds, &x.Marks,
	}
}

func (x *Detail) append(b []byte) []byte {
	for _, n := range x.fields() {
		b = appendNumbers(b, *n)
	}
	return b
}

func (d *reader) detail() (x Detail) {
	for _, n := range x.fields() {
		*n = d.number()
	}
	return x
}
