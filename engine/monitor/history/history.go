// Package history converts a queue's stored data points into evenly spaced time series. It fills in
// periods without activity, and leaves gaps where no server was running.
package history

import (
	"context"
	"slices"
	"time"

	"queues/engine"
)

// MaxPeriods bounds the length of a series. The alignment of its first period may add one.
const MaxPeriods = 1000

const day = 24 * time.Hour

// steps lists the supported period lengths below one day. Longer periods are whole days.
var steps = []time.Duration{
	time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 15 * time.Minute, 30 * time.Minute,
	time.Hour, 2 * time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour,
}

// Range selects the time range and resolution of a [Series].
type Range struct {
	// To is excluded. Zero, or a time in the future, means up to now.
	From time.Time
	To   time.Time
	// Step is the minimum length of a period. Zero selects the finest resolution that is retained and fits
	// MaxPeriods.
	Step time.Duration
}

// Period is what happened in a queue during one step.
type Period struct {
	Start time.Time
	// IsGap is true if no server was running or the queue did not exist yet. The remaining fields are then
	// zero.
	IsGap bool
	engine.Totals
	// Last has the gauges at the end of the period, and Peak has their maximums during the period.
	Last  engine.Peak
	Peak  engine.Peak
	Marks engine.Marks
}

// Series is a queue's history in periods of the same length, oldest first.
type Series struct {
	Step    time.Duration
	Periods []Period
}

// Read returns a range of the history of a queue that was opened for ActionInspect.
func Read(ctx context.Context, e *engine.Engine, g engine.Grant, r Range) (Series, error) {
	now := e.Clock().Now()
	if r.To.IsZero() || r.To.After(now) {
		r.To = now.Add(time.Nanosecond)
	}
	step := stepFor(r, now)
	from := r.From.Truncate(step).UTC()

	stored, err := g.Points(ctx, resolutionOf(step), from)
	if err != nil {
		return Series{}, err
	}

	runs, err := uptimes.Get(ctx, e, uptimeKey)
	if err != nil {
		return Series{}, err
	}

	f := filler{points: stored.Points, counts: stored.Counts, gaps: append(runs.Gaps, gap{To: g.Created})}
	series := Series{Step: step}
	for start := from; start.Before(r.To); start = start.Add(step) {
		end := start.Add(step)
		if end.After(stored.Now) {
			end = stored.Now
		}
		series.Periods = append(series.Periods, f.next(start, end, step))
	}
	return series, nil
}

// stepFor returns the shortest supported period length that satisfies r and is still retained for r.From.
func stepFor(r Range, now time.Time) time.Duration {
	minStep := max(r.Step, r.To.Sub(r.From)/MaxPeriods)
	for _, resolution := range engine.Resolutions {
		isKept := resolution.Retention() == 0 || now.Sub(r.From) <= resolution.Retention()
		if isKept {
			minStep = max(minStep, time.Duration(resolution))
			break
		}
	}

	if i, _ := slices.BinarySearch(steps, minStep); i < len(steps) {
		return steps[i]
	}
	return (minStep + day - 1).Truncate(day)
}

// resolutionOf returns the coarsest stored resolution that divides step evenly.
func resolutionOf(step time.Duration) (coarsest engine.Resolution) {
	for _, r := range engine.Resolutions {
		if step%time.Duration(r) == 0 {
			coarsest = r
		}
	}
	return coarsest
}

// filler aggregates stored points into consecutive periods.
type filler struct {
	// points are the points that have not been aggregated yet.
	points []engine.Point
	// counts are the queue's current message counts.
	counts engine.Counts
	gaps   []gap
}

// next aggregates the points in [start, start+step) into a period. end is earlier than start+step only for
// the current period.
func (f *filler) next(start, end time.Time, step time.Duration) Period {
	var sum engine.Point
	isQuiet := true
	for len(f.points) > 0 && f.points[0].Start.Before(start.Add(step)) {
		sum.Extend(&f.points[0])
		f.points = f.points[1:]
		isQuiet = false
	}

	covers := func(g gap) bool { return !g.From.After(start) && g.To.After(start) && !g.To.Before(end) }
	if isQuiet {
		if slices.ContainsFunc(f.gaps, covers) {
			return Period{Start: start, IsGap: true}
		}
		sum.Last = f.counts
		if len(f.points) > 0 {
			sum.Last = f.points[0].Before
		}
	}

	last := sum.Last.At(end)
	return Period{
		Start:  start,
		Totals: sum.Totals,
		Last:   last,
		Peak:   sum.Peak.Max(last),
		Marks:  sum.Marks,
	}
}
