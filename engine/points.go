package engine

import (
	"context"
	"time"
)

// Resolution is the time that one [Point] covers. Points begin at its multiples since 1970, in UTC.
type Resolution time.Duration

// The resolutions that a store keeps.
const (
	ByMinute = Resolution(time.Minute)
	ByHour   = Resolution(time.Hour)
	ByDay    = Resolution(24 * time.Hour)
)

// Resolutions has all of them, the finest first.
var Resolutions = []Resolution{ByMinute, ByHour, ByDay}

// Kept returns how long a store keeps points at least; zero for as long as their queue.
func (r Resolution) Kept() time.Duration {
	const day = 24 * time.Hour
	switch r {
	case ByMinute:
		return 3 * day
	case ByHour:
		return 458 * day // the longest 15 months
	}
	return 0
}

// Start returns the start of the point that has t.
func (r Resolution) Start(t time.Time) time.Time { return t.Truncate(time.Duration(r)).UTC() }

// Marks is a set of things that an operator has done to a queue.
type Marks uint8

// The marks.
const (
	Purged Marks = 1 << iota
	// Configured means that its attributes were set.
	Configured
	// Redriven means that messages were resent from it, one by one or by a move task.
	Redriven
)

// Peak has the highest sizes of a queue during some time.
type Peak struct {
	Visible, InFlight, Delayed int64
	// Age is that of the oldest message, in whole seconds. It is measured once a minute.
	Age time.Duration
}

// Max returns the higher of each size.
func (p Peak) Max(o Peak) Peak {
	return Peak{Visible: max(p.Visible, o.Visible), InFlight: max(p.InFlight, o.InFlight), Delayed: max(p.Delayed, o.Delayed), Age: max(p.Age, o.Age)}
}

// At returns the sizes at a time, if nothing changes until then.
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

// Point is what happened in a queue in one minute, hour or day. A time without a change has none.
type Point struct {
	Start time.Time
	// Totals count this time alone.
	Totals
	// Before has the sizes before its first change, and so in the quiet time before it. Last has
	// those after its last change. Their Oldest is in whole seconds.
	Before, Last Counts
	// Peak ends with its last change. The oldest message goes on aging.
	Peak  Peak
	Marks Marks
}

// MessagesChanged reports whether any total or message count changed during the point.
// It is false for a point that only records [Marks], such as a change of settings.
func (p *Point) MessagesChanged() bool {
	return p.Totals != Totals{} || !p.Last.SameSizes(p.Before)
}

// Extend adds a later point.
func (p *Point) Extend(later *Point) {
	p.Add(later.Totals)
	p.Last = later.Last
	p.Peak = p.Peak.Max(later.Peak)
	p.Marks |= later.Marks
}

// AppendPoint adds a later point, whose resolution is r or finer, to points of the resolution r.
func AppendPoint(points []Point, r Resolution, later Point) []Point {
	later.Start = r.Start(later.Start)
	last := len(points) - 1
	if last < 0 || points[last].Start.Before(later.Start) {
		return append(points, later)
	}
	points[last].Extend(&later)
	return points
}

// PointsParams choose a part of a queue's history.
type PointsParams struct {
	Queue      QueueID
	Resolution Resolution
	// From lies in the first point.
	From time.Time
}

// PointsResult is a queue's history up to the last commit.
type PointsResult struct {
	// Points are the oldest first. Some from before [Resolution.Kept] may be missing.
	Points []Point
	// Counts are the sizes now. Their Oldest is in whole seconds.
	Counts Counts
	// Now is the store's time.
	Now time.Time
}

// Points returns the queue's history from a time on.
func (g Grant) Points(ctx context.Context, r Resolution, from time.Time) (PointsResult, error) {
	if err := g.permits(ActionInspect); err != nil {
		return PointsResult{}, err
	}
	return g.engine.store.Points(ctx, PointsParams{Queue: g.ID, Resolution: r, From: from})
}
