// Package history turns the points that a store keeps of a queue into even series for any range
// of time. It fills the quiet times, and leaves gaps where no server ran.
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

// steps are those below a day. Longer ones are whole days.
var steps = []time.Duration{
	time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 15 * time.Minute, 30 * time.Minute,
	time.Hour, 2 * time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour,
}

// Range asks for the periods that overlap a time.
type Range struct {
	// To is excluded. Zero, or a time in the future, means up to now.
	From, To time.Time
	// Step is the least length of a period; zero for the shortest that fits and is still kept.
	Step time.Duration
}

// Period is what happened in a queue during one step.
type Period struct {
	Start time.Time
	// IsGap is true if no server ran, or the queue did not exist yet. All that follows is zero then.
	IsGap bool
	engine.Totals
	// Last has the sizes at its end, or now. Peak has the highest.
	Last, Peak engine.Peak
	Marks      engine.Marks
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

func stepFor(r Range, now time.Time) time.Duration {
	least := max(r.Step, r.To.Sub(r.From)/MaxPeriods)
	for _, resolution := range engine.Resolutions {
		isKept := resolution.Kept() == 0 || now.Sub(r.From) <= resolution.Kept()
		if isKept {
			least = max(least, time.Duration(resolution))
			break
		}
	}
	if i, _ := slices.BinarySearch(steps, least); i < len(steps) {
		return steps[i]
	}
	return (least + day - 1).Truncate(day)
}

// resolutionOf returns the coarsest resolution whose points make up a step.
func resolutionOf(step time.Duration) (coarsest engine.Resolution) {
	for _, r := range engine.Resolutions {
		if step%time.Duration(r) == 0 {
			coarsest = r
		}
	}
	return coarsest
}

// filler makes one period after the other.
type filler struct {
	// points are those that no period has taken yet.
	points []engine.Point
	// counts are the sizes after the last of them.
	counts engine.Counts
	gaps   []gap
}

// next returns the period from start to end. The current period ends before its step does.
func (f *filler) next(start, end time.Time, step time.Duration) Period {
	var sum engine.Point
	isQuiet := true
	for len(f.points) > 0 && f.points[0].Start.Before(start.Add(step)) {
		sum.Extend(&f.points[0])
		f.points = f.points[1:]
		isQuiet = false
	}
	covers := func(g gap) bool { return !g.From.After(start) && g.To.After(start) && !g.To.Before(end) }
	switch {
	case !isQuiet:
	case slices.ContainsFunc(f.gaps, covers):
		return Period{Start: start, IsGap: true}
	case len(f.points) > 0:
		sum.Last = f.points[0].Before
	default:
		sum.Last = f.counts
	}
	last := sum.Last.At(end)
	return Period{Start: start, Totals: sum.Totals, Last: last, Peak: sum.Peak.Max(last), Marks: sum.Marks}
}
