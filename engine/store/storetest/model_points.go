package storetest

import (
	"context"
	"time"

	"queues/engine"
)

// inSeconds truncates c.Oldest to whole seconds, which is the precision of a point.
func inSeconds(c engine.Counts) engine.Counts {
	c.Oldest = c.Oldest.Truncate(time.Second)
	return c
}

// addPoint records a commit that has changed the queue's sizes from before.
func (q *modelQueue) addPoint(now time.Time, before engine.Counts, did engine.Totals) {
	start := now.Truncate(time.Minute)
	if len(q.points) == 0 || q.points[len(q.points)-1].Start.Before(start) {
		before = inSeconds(before)
		q.points = append(q.points, engine.Point{Start: start, Before: before, Peak: before.At(now)})
	}
	c := q.stats.Counts
	peak := engine.Peak{Visible: c.Visible, InFlight: c.InFlight, Delayed: c.Delayed}
	peak.Age = engine.Counts{Oldest: q.oldestRemoved}.At(now).Age
	q.points[len(q.points)-1].Extend(&engine.Point{Totals: did, Last: inSeconds(c), Peak: peak, Marks: q.marks})
	q.marks = 0
	q.oldestRemoved = time.Time{}
}

// Points returns a part of a queue's history. The model forgets nothing.
func (m *Model) Points(ctx context.Context, p engine.PointsParams) (engine.PointsResult, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	q, now, err := m.queue(ctx, p.Queue)
	if err != nil {
		return engine.PointsResult{}, err
	}
	res := engine.PointsResult{Counts: inSeconds(q.stats.Counts), Now: now}
	for _, point := range q.points {
		if !point.Start.Before(p.Resolution.Start(p.From)) {
			res.Points = engine.AppendPoint(res.Points, p.Resolution, point)
		}
	}
	return res, nil
}
