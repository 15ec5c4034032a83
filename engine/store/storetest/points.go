package storetest

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
)

func pointsTests() []test {
	return []test{
		{"Minutes", testPointsMinutes},
		{"Marks", testPointsMarks},
		{"AgeOfMessagesThatLeaveWithinTheirMinute", testPointsAgeOfMessagesThatLeaveWithinTheirMinute},
		{"SixteenMonths", testPointsSixteenMonths},
	}
}

func pointsOf(e *env, q *engine.Queue, r engine.Resolution, from time.Time) []engine.Point {
	e.t.Helper()
	res, err := e.store.Points(context.Background(), engine.PointsParams{Queue: q.ID, Resolution: r, From: from})
	if err != nil {
		e.t.Fatalf("Points: %v", err)
	}
	return res.Points
}

// atMidnight moves the clock to the start of the next day.
func atMidnight(e *env) time.Time {
	e.clock.Set(e.clock.Now().Truncate(day).Add(day))
	return e.clock.Now().UTC()
}

func testPointsMinutes(t testing.TB, e *env) {
	q := e.create("q", withTimeout(12*time.Hour), withRetention(14*day))
	start := atMidnight(e)

	e.send(q, "a")
	e.clock.Advance(20 * time.Second)
	e.send(q, "b c")
	e.sendLater(q, 15*time.Minute, "d")
	e.ackAll(q, e.receive(q, 1))
	e.restart()
	e.clock.Set(start.Add(10*time.Minute + 30*time.Second))
	e.ackAll(q, e.receive(q, 2))
	e.purge(q)

	left := engine.Counts{Visible: 2, Delayed: 1, Oldest: start.Add(20 * time.Second)}
	minutes := []engine.Point{{
		Start:  start,
		Totals: engine.Totals{Sent: 4, SentBytes: 4, Received: 1, Deleted: 1, Processed: 1},
		Last:   left,
		Peak:   engine.Peak{Visible: 3, InFlight: 1, Delayed: 1, Age: 20 * time.Second},
	}, {
		Start:  start.Add(10 * time.Minute),
		Totals: engine.Totals{Received: 2, Deleted: 2, Processed: 2},
		Before: left,
		Peak:   engine.Peak{Visible: 2, InFlight: 2, Delayed: 1, Age: 610 * time.Second},
		Marks:  engine.Purged,
	}}
	whole := []engine.Point{{
		Start:  start,
		Totals: engine.Totals{Sent: 4, SentBytes: 4, Received: 3, Deleted: 3, Processed: 3},
		Peak:   engine.Peak{Visible: 3, InFlight: 2, Delayed: 1, Age: 610 * time.Second},
		Marks:  engine.Purged,
	}}
	want := map[engine.Resolution][]engine.Point{engine.ByMinute: minutes, engine.ByHour: whole, engine.ByDay: whole}

	compare := func(when string, later int) {
		for r, points := range want {
			got := pointsOf(e, q, r, start)
			if d := cmp.Diff(points, got[:max(0, len(got)-later)]); d != "" {
				t.Errorf("%s, by %v (-want +got):\n%s", when, time.Duration(r), d)
			}
		}
	}

	compare("at once", 0)

	e.clock.Advance(day)
	e.send(q, "e")
	e.drain()
	e.restart()
	compare("after the roll-up", 1)
	if got := pointsOf(e, q, engine.ByMinute, start.Add(time.Minute)); len(got) != 2 || got[0].Before != left {
		t.Errorf("from the second minute on: got %+v, want two points, the first after %+v", got, left)
	}
}

func testPointsAgeOfMessagesThatLeaveWithinTheirMinute(t testing.TB, e *env) {
	for name, remove := range map[string]func(q *engine.Queue){
		"deleted": func(q *engine.Queue) { e.ackAll(q, e.wantReceive(q, "a")) },
		"purged":  func(q *engine.Queue) { e.purge(q) },
		"dead-lettered": func(q *engine.Queue) {
			e.wantReceiveFor(q, 0, "a")
			e.wantReceiveRetrying(q, 10, 0, "")
		},
	} {
		q, _ := e.createWithDLQ(name, name+"-dead")
		start := atMidnight(e)
		e.send(q, "a")
		e.clock.Advance(55*time.Second + 500*time.Millisecond)
		remove(q)
		e.restart()

		points := pointsOf(e, q, engine.ByMinute, start)
		if len(points) != 1 || points[0].Peak.Age != 55*time.Second {
			t.Errorf("Points of a message that was %s after 55.5s = %+v, want one point with a peak age of 55s", name, points)
		}
	}
}

func testPointsMarks(t testing.TB, e *env) {
	q := e.create("q")
	other := e.create("other")
	start := atMidnight(e)

	setTimeout := func() {
		_, err := e.store.UpdateQueue(context.Background(), engine.UpdateQueueParams{
			Queue: q.ID,
			Touch: true,
			Change: func(q *engine.Queue) error {
				q.VisibilityTimeout = time.Hour
				return nil
			},
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	resend := func() {
		edit := engine.Edit{Sequence: e.send(q, "a")[0].Sequence, Op: engine.EditMove, Target: other.ID}
		if _, err := e.store.Edit(context.Background(), engine.EditParams{Queue: q.ID, Edits: []engine.Edit{edit}}); err != nil {
			t.Fatal(err)
		}
	}

	remove := func() {
		edit := engine.Edit{Sequence: e.send(q, "b")[0].Sequence, Op: engine.EditRemove}
		if _, err := e.store.Edit(context.Background(), engine.EditParams{Queue: q.ID, Edits: []engine.Edit{edit}}); err != nil {
			t.Fatal(err)
		}
	}

	for _, do := range []func(){setTimeout, setTimeout, resend, remove} { // the second changes nothing
		do()
		e.clock.Advance(time.Minute)
	}

	var got []engine.Marks
	for _, p := range pointsOf(e, q, engine.ByMinute, start) {
		got = append(got, p.Marks)
	}
	if d := cmp.Diff([]engine.Marks{engine.Configured, engine.Redriven, engine.Removed}, got); d != "" {
		t.Errorf("the marks from Points (-want +got):\n%s", d)
	}
	if minutes := statsOf(e, q).Minutes; len(minutes) != 2 {
		t.Errorf("the statistics have %+v, want only the minutes with a message", minutes)
	}
}

// figures are what the long test expects of a point.
type figures struct {
	Sent        int64
	Deleted     int64
	PeakVisible int64
}

// traffic sends and deletes messages, and tracks the expected statistics for each resolution.
type traffic struct {
	*env
	q       *engine.Queue
	visible int64
	want    map[engine.Resolution]map[time.Time]figures
}

func (tr *traffic) note(sent, deleted int64) {
	for r, points := range tr.want {
		start := r.Start(tr.clock.Now())
		f := points[start]
		points[start] = figures{Sent: f.Sent + sent, Deleted: f.Deleted + deleted, PeakVisible: max(f.PeakVisible, tr.visible)}
	}
}

func (tr *traffic) produce(n int) {
	tr.sendMany(tr.q, n, func(int) time.Duration { return 0 })
	tr.visible += int64(n)
	tr.note(int64(n), 0)
}

func (tr *traffic) consumeAll() {
	for tr.visible > 0 {
		got := tr.receive(tr.q, 10)
		tr.ackAll(tr.q, got)
		tr.note(0, int64(len(got)))
		tr.visible -= int64(len(got))
	}
	tr.drain()
}

func testPointsSixteenMonths(t testing.TB, e *env) {
	tr := traffic{env: e, q: e.create("q"), want: map[engine.Resolution]map[time.Time]figures{}}
	for _, r := range engine.Resolutions {
		tr.want[r] = map[time.Time]figures{}
	}

	random := rand.New(rand.NewPCG(1, 2))
	longestPause := 9 * time.Hour
	if testing.Short() {
		longestPause = 20 * day
	}
	start := atMidnight(e)
	busyUntil := func(end time.Duration, longestPause time.Duration) {
		for e.clock.Now().Before(start.Add(end)) {
			tr.produce(1 + random.IntN(9))
			e.clock.Advance(time.Duration(random.IntN(90)) * time.Second)
			tr.consumeAll()
			e.clock.Advance(time.Duration(random.Int64N(int64(longestPause/time.Second))) * time.Second)
		}
		e.restart()
	}

	busyUntil(60*day, longestPause)
	for range 5 { // the spike
		tr.produce(20)
		e.clock.Advance(time.Minute)
	}
	tr.consumeAll()
	busyUntil(200*day, longestPause)
	e.clock.Advance(5 * 7 * day)
	busyUntil(465*day, longestPause)
	e.clock.Set(start.Add(486 * day))
	busyUntil(488*day, 9*time.Hour)

	for r, want := range tr.want {
		from := start
		if r.Retention() > 0 {
			from = r.Start(e.clock.Now().Add(-r.Retention()))
		}
		got := map[time.Time]figures{}
		for _, p := range pointsOf(e, tr.q, r, from) {
			got[p.Start] = figures{Sent: p.Sent, Deleted: p.Deleted, PeakVisible: p.Peak.Visible}
		}
		for at := range want {
			if at.Before(from) {
				delete(want, at)
			}
		}
		if d := cmp.Diff(want, got); d != "" || len(want) == 0 {
			t.Errorf("by %v, of %d points (-want +got):\n%s", time.Duration(r), len(want), d)
		}
	}
}
