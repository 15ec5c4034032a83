package codec

import (
	"encoding/binary"
	"errors"
	"time"

	"queues/engine"
)

// ErrLedger is returned for bytes that are not a valid ledger or minute.
var ErrLedger = errors.New("the stored totals cannot be read")

// MinuteMS is a minute in milliseconds.
const MinuteMS = 60_000

// Ledger holds the counters in a queue's state. It is stored as one short
// value, since every commit rewrites it.
type Ledger struct {
	Totals engine.Totals
	// LastSendMS and LastReceiveMS are Unix milliseconds; zero for never.
	LastSendMS, LastReceiveMS int64
	// Open is the last minute in which the queue changed. It has no row of its own yet.
	Open Minute
	// Closed is the number of the newest minute that has a row of its own; zero for none.
	Closed int64
}

// Minute is an [engine.Minute] as it is stored.
type Minute struct {
	// Number counts minutes from 1970; zero for none.
	Number        int64
	Totals        engine.Totals
	Level, Before engine.Level
}

// Record adds a commit's totals and the level after it. The first change in a new minute
// ends the open one. Record then returns that, and whether it is recent enough to keep.
func (l *Ledger) Record(nowMS int64, totals engine.Totals, level engine.Level) (ended Minute, keep bool) {
	if totals == (engine.Totals{}) && level == l.Open.Level {
		return Minute{}, false
	}
	if minute := nowMS / MinuteMS; minute > l.Open.Number {
		ended = l.Open
		keep = l.Open.Number >= max(1, minute-engine.KeptMinutes)
		l.Open = Minute{Number: minute, Before: ended.Level}
	}
	l.Totals.Add(totals)
	l.Open.Totals.Add(totals)
	l.Open.Level = level
	if totals.Sent > 0 {
		l.LastSendMS = nowMS
	}
	if totals.Received > 0 {
		l.LastReceiveMS = nowMS
	}
	return ended, keep
}

// Minute returns the minute in the engine's form.
func (m *Minute) Minute() engine.Minute {
	return engine.Minute{Start: time.UnixMilli(m.Number * MinuteMS).UTC(), Totals: m.Totals, Level: m.Level, Before: m.Before}
}

// fields returns the numbers in their stored order.
func (m *Minute) fields() [14]*int64 {
	t := &m.Totals
	return [...]*int64{
		&m.Number, &m.Level.Visible, &m.Level.InFlight, &m.Before.Visible, &m.Before.InFlight,
		&t.Sent, &t.Received, &t.Undone, &t.Deleted, &t.Returned, &t.DeadLettered, &t.DeadArrived, &t.Expired, &t.SentBytes,
	}
}

// fields returns the numbers that are stored before the open minute.
func (l *Ledger) fields() [12]*int64 {
	t := &l.Totals
	return [...]*int64{
		&l.LastSendMS, &l.LastReceiveMS, &l.Closed,
		&t.Sent, &t.Received, &t.Undone, &t.Deleted, &t.Returned, &t.DeadLettered, &t.DeadArrived, &t.Expired, &t.SentBytes,
	}
}

// Append appends the stored form.
func (m *Minute) Append(b []byte) []byte {
	for _, n := range m.fields() {
		b = binary.AppendUvarint(b, uint64(*n))
	}
	return b
}

// Append appends the stored form.
func (l *Ledger) Append(b []byte) []byte {
	for _, n := range l.fields() {
		b = binary.AppendUvarint(b, uint64(*n))
	}
	return l.Open.Append(b)
}

// DecodeMinute reads what [Minute.Append] wrote.
func DecodeMinute(b []byte) (m Minute, err error) {
	d := reader{rest: b}
	for _, n := range m.fields() {
		*n = int64(d.uvarint())
	}
	if d.failed || len(d.rest) > 0 {
		return Minute{}, ErrLedger
	}
	return m, nil
}

// DecodeLedger reads what [Ledger.Append] wrote. Empty input is an empty
// ledger.
func DecodeLedger(b []byte) (l Ledger, err error) {
	if len(b) == 0 {
		return l, nil
	}
	d := reader{rest: b}
	for _, n := range l.fields() {
		*n = int64(d.uvarint())
	}
	// A failed reader has no bytes left, so DecodeMinute fails too.
	if l.Open, err = DecodeMinute(d.rest); err != nil {
		return Ledger{}, err
	}
	return l, nil
}
