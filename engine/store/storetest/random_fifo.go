package storetest

import (
	"time"

	"queues/engine"
)

// attemptParams holds fixed receive parameters for each attempt ID.
var attemptParams = map[string]struct {
	most    int
	timeout time.Duration
}{
	"x": {3, 30 * time.Second},
	"y": {10, 2 * time.Minute},
	"z": {1, time.Second},
}

// tryAttempt adds an attempt ID to a receive, unless the contract leaves the
// result unspecified: the window has ended counting from the first receive, but not
// from the last repeat.
func (rt *randomTest) tryAttempt(q *queuePair, p *engine.ReceiveParams) {
	id := pick(rt.gen, "x", "y", "z")
	mq := rt.view.queue(q)
	if mq == nil {
		return
	}

	now := rt.e.clock.Now()
	for _, known := range []string{"x", "y", "z"} {
		if mq.repeated(known, now) != nil && rt.gen.chance(2) {
			id = known
		}
	}
	at, known := mq.attempts[id]
	if known && now.Sub(at.at) >= engine.AttemptWindow && now.Sub(q.repeated[id]) < engine.AttemptWindow {
		return
	}

	timeout := attemptParams[id].timeout
	p.AttemptID = id
	p.Max = attemptParams[id].most
	p.Visibility = &timeout
}

// repeat receives with an attempt ID, and sometimes retries that receive.
func (rt *randomTest) repeat() {
	q := rt.queue()
	if q == nil || q.kind != engine.FIFO {
		return
	}
	timeout := time.Minute
	p := engine.ReceiveParams{Max: 10, Visibility: &timeout}
	rt.tryAttempt(q, &p)
	if p.AttemptID != "" && rt.receive(q, p) > 0 && rt.gen.chance(2) {
		rt.e.clock.Advance(pick(rt.gen, time.Millisecond, 500*time.Millisecond))
		rt.receive(q, p)
	}
}

// makeNoisyGroup makes a group noisy, or nearly so.
func (rt *randomTest) makeNoisyGroup() {
	q := rt.queue()
	if q == nil || q.kind == engine.FIFO || rt.view.size(q) > maxRandomMessages/2 {
		return
	}
	group := pick(rt.gen, "g", "h")
	for range 32 {
		n := rt.gen.newMessage(q)
		n.Group = group
		n.Delay = nil
		rt.sendAll(q, []engine.NewMessage{n})
	}
	hour := time.Hour
	for _, most := range []int{noisyInFlight - 1, 1, 1} {
		rt.receive(q, engine.ReceiveParams{Max: most, Visibility: &hour})
	}
}
