package sqlite

import (
	"math/rand/v2"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store"
)

// busyPoint is a time with 500 to 5,000 messages of 1 KB a second, and with failures and a backlog
// throughout.
func busyPoint(random *rand.Rand, r engine.Resolution, start time.Time) engine.Point {
	sent := (500 + random.Int64N(4500)) * int64(time.Duration(r)/time.Second)
	some := func() int64 { return random.Int64N(sent / 20) }
	backlog := func() int64 { return random.Int64N(1_000_000) }
	age := time.Duration(random.IntN(3600)) * time.Second
	return engine.Point{
		Start: start,
		Totals: engine.Totals{
			Sent:         sent,
			SentBytes:    sent << 10,
			Received:     sent + some(),
			Deleted:      sent - some(),
			Undone:       some(),
			Returned:     some(),
			DeadLettered: some(),
			DeadArrived:  some(),
			Expired:      some(),
		},
		Last: engine.Counts{Visible: backlog(), InFlight: backlog(), Delayed: backlog(), Oldest: start.Add(-age)},
		Peak: engine.Peak{Visible: backlog(), InFlight: backlog(), Delayed: backlog(), Age: age},
	}
}

// The blocks arrive one by one, as they do over time, since that decides how full the pages are.
func TestHistoryOfABusyQueueFitsInAMegabyte(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q")
	now := f.clock.Now()

	random := rand.New(rand.NewPCG(1, 2))
	change := store.RollUp{Queue: f.Registry().All()[0].Number}
	for _, r := range engine.Resolutions {
		kept := r.Retention()
		if kept == 0 {
			kept = engine.ByHour.Retention()
		}
		var points []engine.Point
		for at := r.Start(now.Add(-kept)); at.Before(now); at = at.Add(time.Duration(r)) {
			points = append(points, busyPoint(random, r, at))
		}
		change.Blocks = append(change.Blocks, codec.Pack(r, points)...)
	}

	var bytes int64
	err := f.Transact(t.Context(), nil, func(in *store.Transaction) error {
		own := in.Driver().(*tx)
		size := func() int64 {
			n, _ := own.w.conn.Int(`SELECT page_count * page_size FROM pragma_page_count, pragma_page_size`)
			return n
		}
		before := size()
		err := own.RollUp(change)
		bytes = size() - before
		return err
	})

	t.Logf("15 months take %d bytes", bytes)
	if err != nil || bytes == 0 || bytes > 1_000_000 {
		t.Errorf("RollUp added %d bytes and returned %v, want 1 MB at most", bytes, err)
	}

	got, err := f.Points(t.Context(), engine.PointsParams{Queue: q.ID, Resolution: engine.ByHour, From: now.Add(-engine.ByHour.Retention())})
	want := int(engine.ByHour.Retention() / time.Hour)
	if err != nil || len(got.Points) < want {
		t.Errorf("Points returned %d hours and %v, want %d", len(got.Points), err, want)
	}
}
