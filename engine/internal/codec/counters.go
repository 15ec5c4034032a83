package codec

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"queues/engine"
)

// ErrCounters is returned for bytes that are not a valid encoding of [Counters] or [Minute].
var ErrCounters = errors.New("the stored totals cannot be read")

// Counters holds a queue's lifetime totals and the metrics of its current minute. It is stored as one short
// value, because every commit rewrites it.
type Counters struct {
	Totals engine.Totals
	// LastSendMS and LastReceiveMS are Unix milliseconds; zero for never.
	LastSendMS    int64
	LastReceiveMS int64
	// Open is the last minute in which the queue changed. It has no row of its own yet.
	Open Minute
	// Closed and FirstRow are the numbers of the newest and the oldest minute that has its own row, or
	// zero if there is no row.
	Closed   int64
	FirstRow int64
}

// Change is what one commit does to a queue.
type Change struct {
	NowMS  int64
	Totals engine.Totals
	// Counts are the message counts after the commit, without Oldest.
	Counts engine.Counts
	Marks  engine.Marks
	// RemovedAge is the greatest age of the messages that the commit removes, in whole seconds.
	RemovedAge time.Duration
}

func (cs *Counters) isChangedBy(c *Change) bool {
	return c.Totals != engine.Totals{} || c.Marks != 0 || !c.Counts.SameSizes(cs.Open.Last)
}

// BeginsMinute reports whether c changes the queue's statistics in a later minute than the minute being
// accumulated. If so, call [Counters.BeginMinute] before [Counters.Record].
func (cs *Counters) BeginsMinute(c *Change) bool {
	return c.NowMS/MinuteMS > cs.Open.Number && cs.isChangedBy(c)
}

// BeginMinute starts accumulating statistics for the minute that contains nowMS. It returns the statistics
// accumulated so far for the previous minute, whose Number is zero if there was none. oldestMS is the send
// time of the oldest message before this commit, or zero for an empty queue.
func (cs *Counters) BeginMinute(nowMS, oldestMS int64) (ended Minute) {
	ended = cs.Open
	cs.Open = Minute{Number: nowMS / MinuteMS, Last: ended.Last}
	ended.Last.Oldest = fromUnixSeconds(oldestMS / 1000)
	cs.Open.Before = ended.Last
	cs.Open.Peak.Age = ended.Last.At(time.UnixMilli(nowMS)).Age
	return ended
}

// NoteRow records that a finished minute's statistics were stored as a database row. It sets Closed to the
// minute's number, and also FirstRow if that is unset.
func (cs *Counters) NoteRow(number int64) {
	cs.Closed = number
	if cs.FirstRow == 0 {
		cs.FirstRow = number
	}
}

// Record adds a change to the totals and to the open minute.
func (cs *Counters) Record(c *Change) {
	if !cs.isChangedBy(c) {
		return
	}

	cs.Totals.Add(c.Totals)
	m := &cs.Open
	m.Totals.Add(c.Totals)
	m.Last = c.Counts
	m.Peak = m.Peak.Max(engine.Peak{Visible: c.Counts.Visible, InFlight: c.Counts.InFlight, Delayed: c.Counts.Delayed, Age: c.RemovedAge})
	m.Marks |= c.Marks

	if c.Totals.Sent > 0 {
		cs.LastSendMS = c.NowMS
	}
	if c.Totals.Received > 0 {
		cs.LastReceiveMS = c.NowMS
	}
}

// totalFields returns pointers to the fields of t in their stored order.
func totalFields(t *engine.Totals) [9]*int64 {
	return [...]*int64{&t.Sent, &t.Received, &t.Undone, &t.Deleted, &t.Returned, &t.DeadLettered, &t.DeadArrived, &t.Expired, &t.SentBytes}
}

// longTotals begins totals that have the fields of [addedFields]. It is a longer spelling of zero than any release
// has written, so totals from before format 4 never begin with it.
const longTotals = "\x80\x00"

// addedFields returns pointers to the fields of t that format 4 added, in their stored order.
func addedFields(t *engine.Totals) [2]*int64 {
	return [...]*int64{&t.Processed, &t.ProcessingMS}
}

func appendTotals(b []byte, t *engine.Totals) []byte {
	if added := addedFields(t); slices.ContainsFunc(added[:], func(n *int64) bool { return *n != 0 }) {
		b = append(b, longTotals...)
		for _, n := range added {
			b = appendNumbers(b, *n)
		}
	}

	for _, n := range totalFields(t) {
		b = appendNumbers(b, *n)
	}
	return b
}

func (r *reader) totals() (t engine.Totals) {
	if rest, isLong := bytes.CutPrefix(r.rest, []byte(longTotals)); isLong {
		r.rest = rest
		for _, n := range addedFields(&t) {
			*n = r.number()
		}
	}

	for _, n := range totalFields(&t) {
		*n = r.number()
	}
	return t
}

// Append appends the encoded counters to b.
func (cs *Counters) Append(b []byte) []byte {
	b = appendNumbers(b, cs.LastSendMS, cs.LastReceiveMS, cs.Closed, cs.FirstRow)
	return cs.Open.Append(appendTotals(b, &cs.Totals))
}

// DecodeCounters decodes the output of [Counters.Append].
func DecodeCounters(b []byte) (Counters, error) {
	d := reader{rest: b}
	l := Counters{
		LastSendMS:    d.number(),
		LastReceiveMS: d.number(),
		Closed:        d.number(),
		FirstRow:      d.number(),
		Totals:        d.totals(),
		Open:          d.minute(),
	}
	if d.failed || len(d.rest) > 0 {
		return Counters{}, ErrCounters
	}
	return l, nil
}
