package consumer

import (
	"time"

	"queues/engine"
)

const (
	// maxClaims bounds the claims of one consumer that are at the store. Several at once
	// share a commit.
	maxClaims = 16
	// countPause is the least time between two counts of a batch that is not expected to
	// be full.
	countPause = 100 * time.Millisecond
)

// gauge knows from reports, counts and claims when a batch is due.
type gauge struct {
	// fifo queues report groups, not what is sent to one that is ready. So they are counted
	// again and again while a window is open.
	fifo bool
	// looks is how many claims are worth a try, and claims how many are at the store.
	looks, claims int
	// due is when the next hidden message comes back. While blind there may be others that
	// only a claim can tell of.
	due   time.Time
	blind bool

	// since is when the window began; zero for none.
	since time.Time
	// visible is what is left of the last count, reported what may have come after it.
	visible, reported int
	counted           time.Time
	// stale asks for a count, and urgent for a claim whatever the window says.
	stale, urgent bool
}

// step is what a consumer does next.
type step uint8

const (
	stepWait step = iota
	stepCount
	stepClaim
)

// expect notes that something may have become ready at that time.
func (g *gauge) expect(at time.Time) {
	g.looks, g.stale, g.since = max(g.looks, 1), true, earlier(g.since, at)
}

func (g *gauge) hear(h engine.Heard, now time.Time) {
	if h.Ready > 0 {
		g.reported = min(g.reported+h.Ready, MaxBatchSize)
		g.blind = g.blind || h.Remote // it may stand for reports that were lost
		g.expect(h.At)
	}
	if g.due = earlier(g.due, h.Due); !g.due.IsZero() && !g.due.After(now) {
		g.expect(g.due)
		g.due, g.blind = time.Time{}, true
	}
}

// next returns the next step and, for a wait, its end; zero for none.
func (g *gauge) next(size int, window time.Duration, now time.Time) (step, time.Time) {
	switch {
	case g.looks == 0 || g.claims >= maxClaims:
		return stepWait, g.due
	case window == 0 || g.urgent || g.visible >= size:
		return stepClaim, time.Time{}
	case g.claims > 0: // a count would include what they take
		return stepWait, g.due
	}
	g.since = earlier(g.since, now)
	end, recount := g.since.Add(window), g.counted.Add(countPause)
	if !g.stale {
		recount = recount.Add(min(g.counted.Sub(g.since)/2, time.Second))
	}
	switch {
	case !end.After(now):
		return stepClaim, time.Time{}
	case !g.stale && !g.fifo:
		return stepWait, earlier(end, g.due)
	case g.visible == 0 || g.visible+g.reported >= size || !recount.After(now):
		return stepCount, time.Time{}
	}
	return stepWait, earlier(end, recount)
}

// count takes the queue's counts. Heavy says that the bytes fill a batch.
func (g *gauge) count(c engine.Counts, heavy bool, now time.Time) {
	g.visible, g.reported, g.counted, g.stale, g.urgent = int(c.Visible), 0, now, false, heavy
	switch {
	case c.Visible > 0:
	case g.blind && c.InFlight+c.Delayed > 0:
		g.urgent = true
	default:
		g.looks, g.blind, g.since = 0, false, time.Time{}
	}
}

// begin notes a claim of so many messages, and hands the blindness over to it.
func (g *gauge) begin(size int) (blind bool) {
	blind = g.blind
	g.looks, g.claims, g.visible = max(g.looks-1, 0), g.claims+1, max(g.visible-size, 0)
	g.blind, g.urgent, g.stale, g.counted = false, false, true, time.Time{}
	return blind
}

// end notes what a claim has found. Claims end in any order, so none takes away the
// last look.
func (g *gauge) end(res *engine.ReceiveResult, size int, blind bool) {
	g.claims--
	g.due = earlier(g.due, res.NextDue)
	n := len(res.Messages)
	if blind && (n >= size || res.More) {
		g.blind, g.looks = true, max(g.looks, 1)
	}
	switch {
	case !res.More:
		g.looks, g.visible, g.since = min(g.looks, 1), 0, time.Time{}
	case n == 0:
		g.looks, g.urgent = max(g.looks, 1), true
	default:
		// What is left is no older than what was taken.
		g.looks, g.since = min(g.looks+2, maxClaims), later(g.since, res.Messages[n-1].Sent)
	}
}
