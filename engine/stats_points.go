package engine

import (
	"context"
	"time"
)

// Resolution is the interval that one [Point] covers. Intervals are aligned to the Unix epoch, in UTC.
type Resolution time.Duration

// The resolutions that a store keeps.
const (
	ByMinute = Resolution(time.Minute)
	ByHour   = Resolution(time.Hour)
	ByDay    = Resolution(24 * time.Hour)
)

// Resolutions lists all resolutions, finest first.
var Resolutions = []Resolution{ByMinute, ByHour, ByDay}

// Retention returns the minimum time for which a store retains points of this resolution. Zero means until the
// queue is deleted.
func (r Resolution) Retention() time.Duration {
	const day = 24 * time.Hour
	switch r {
	case ByMinute:
		return 3 * day
	case ByHour:
		return 458 * day // the longest 15 months
	}
	return 0
}

// Start returns the start of the interval that contains t.
func (r Resolution) Start(t time.Time) time.Time { return t.Truncate(time.Duration(r)).UTC() }

// Marks is a bit set of the operator actions that are recorded in a queue's history.
type Marks uint8

// The marks.
const (
	Purged Marks = 1 << iota
	// Configured means that the queue's attributes were set.
	Configured
	// Redriven means that messages were redriven from the queue, individually or by a move task.
	Redriven
	// Removed means that an operator deleted selected messages.
	Removed
)

// Peak holds a queue's highest message counts during an interval.
type Peak struct {
	Visible  int64
	InFlight int64
	Delayed  int64
	// Age is the age of the oldest message, truncated to seconds. A message counts with its age when it leaves.
	Age time.Duration
}

// Max returns the field-by-field maximum of p and o.
func (p Peak) Max(o Peak) Peak {
	return Peak{
		Visible:  max(p.Visible, o.Visible),
		InFlight: max(p.InFlight, o.InFlight),
		Delayed:  max(p.Delayed, o.Delayed),
		Age:      max(p.Age, o.Age),
	}
}

// At converts the counts to a [Peak], with the age that the oldest message has at time t.
func (c Counts) At(t time.Time) Peak {
	p := Peak{Visible: c.Visible, InFlight: c.InFlight, Delayed: c.Delayed}
	if !c.Oldest.IsZero() {
		p.Age = max(0, t.Sub(c.Oldest)).Truncate(time.Second)
	}
	return p
}

// SameSizes reports whether c and o have the same numbers of messages. It ignores Oldest.
func (c Counts) SameSizes(o Counts) bool {
	return c.Visible == o.Visible && c.InFlight == o.InFlight && c.Delayed == o.Delayed
}

// Point holds a queue's metrics for one minute, hour or day. Intervals without a change have no point.
type Point struct {
	Start time.Time
	// Totals count only the events in this interval.
	Totals
	// Before holds the counts before the interval's first change, which also apply to any idle time before
	// the interval. Last holds the counts after its last change. Oldest is truncated to seconds in both.
	Before Counts
	Last   Counts
	// Peak covers the interval up to its last change, although the oldest message keeps aging after that.
	Peak  Peak
	Marks Marks
}

// MessagesChanged reports whether any total or message count changed during the point.
// It is false for a point that only records [Marks], such as a change of settings.
func (p *Point) MessagesChanged() bool {
	return p.Totals != Totals{} || !p.Last.SameSizes(p.Before)
}

// Extend merges a later point into p.
func (p *Point) Extend(later *Point) {
	p.Add(later.Totals)
	p.Last = later.Last
	p.Peak = p.Peak.Max(later.Peak)
	p.Marks |= later.Marks
}

// AppendPoint adds a later point to a series with resolution r, and merges it into the last point if both
// fall in the same interval. The new point's resolution must be r or finer.
func AppendPoint(points []Point, r Resolution, later Point) []Point {
	later.Start = r.Start(later.Start)
	last := len(points) - 1
	if last < 0 || points[last].Start.Before(later.Start) {
		return append(points, later)
	}
	points[last].Extend(&later)
	return points
}

// PointsParams select a range of a queue's metrics history.
type PointsParams struct {
	Queue      QueueID
	Resolution Resolution
	// From is any time within the first interval to return.
	From time.Time
}

// PointsResult is a queue's history up to the last commit.
type PointsResult struct {
	// Points are ordered oldest first. Points older than [Resolution.Retention] may be missing.
	Points []Point
	// Counts are the current message counts, with Oldest truncated to seconds.
	Counts Counts
	// Now is the store's time.
	Now time.Time
}

// Points returns the queue's metrics history at resolution r, from the given time until now.
func (g Grant) Points(ctx context.Context, r Resolution, from time.Time) (PointsResult, error) {
	if err := g.requireAction(ActionInspect); err != nil {
		return PointsResult{}, err
	}
	return g.engine.store.Points(ctx, PointsParams{Queue: g.ID, Resolution: r, From: from})
}
