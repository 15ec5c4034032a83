package store

import (
	"time"

	"queues/engine"
)

// addStats adds the statistics of another partition.
func addStats(sum *engine.QueueStats, o engine.QueueStats) {
	sum.Minutes = addPoints(sum.Minutes, inSeconds(sum.Counts), o.Minutes, inSeconds(o.Counts))
	sum.Counts.Add(o.Counts)
	sum.Bytes += o.Bytes
	sum.PulledBytes += o.PulledBytes
	sum.Totals.Add(o.Totals)
	sum.Lifetime.Add(o.Lifetime)
	sum.Gaps = append(sum.Gaps, o.Gaps...)
	sum.LastSend = engine.Latest(sum.LastSend, o.LastSend)
	sum.LastReceive = engine.Latest(sum.LastReceive, o.LastReceive)
}

// addPoints sums the time series of two partitions, whose current counts are aNow and bNow. Peaks are
// added even if they occurred at different moments, so the sum is an upper bound.
func addPoints(a []engine.Point, aNow engine.Counts, b []engine.Point, bNow engine.Counts) (sum []engine.Point) {
	for len(a) > 0 || len(b) > 0 {
		start := engine.Earliest(firstStart(a), firstStart(b))
		var point, other engine.Point
		point, a = takePoint(a, start, aNow)
		other, b = takePoint(b, start, bNow)

		point.Add(other.Totals)
		point.Before.Add(other.Before)
		point.Last.Add(other.Last)
		point.Peak.Visible += other.Peak.Visible
		point.Peak.InFlight += other.Peak.InFlight
		point.Peak.Delayed += other.Peak.Delayed
		point.Peak.Age = max(point.Peak.Age, other.Peak.Age)
		point.Marks |= other.Marks
		sum = append(sum, point)
	}
	return sum
}

func firstStart(points []engine.Point) time.Time {
	if len(points) == 0 {
		return time.Time{}
	}
	return points[0].Start
}

// takePoint returns the point that begins at start, and the remaining points. If there is no such point,
// it synthesizes a point without activity. now holds the partition's current counts.
func takePoint(points []engine.Point, start time.Time, now engine.Counts) (engine.Point, []engine.Point) {
	quiet := now
	if len(points) > 0 {
		if points[0].Start.Equal(start) {
			return points[0], points[1:]
		}
		quiet = points[0].Before
	}
	return engine.Point{Start: start, Before: quiet, Last: quiet, Peak: quiet.At(start)}, points
}
