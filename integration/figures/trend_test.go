package figures

import (
	"fmt"
	"slices"
)

type trend struct {
	State   string
	Text    string
	Growth  int64
	EmptyIn int64
}

// trendOf returns how the backlog of q has changed in the last five minutes, or since the start if that is later.
// A minute must have just begun.
func (l *ledger) trendOf(q *queue) trend {
	const minReceivesToFail = 10
	current := minuteNumber(l.now)
	lastMinute := q.minute(current - 1).sums
	gauges := q.gauges(l.now)
	isActive := slices.ContainsFunc(sumNames, func(name string) bool { return name != "expired" && lastMinute[name] > 0 })

	minutes := min(5, current)
	added := gauges["visible"] - q.minute(current - minutes - 1).last["visible"]
	// A backlog is more than one minute's work.
	hasBacklog := isActive && gauges["visible"] > lastMinute["deleted"]
	// Less than one more message a minute is growth only if older messages wait, and none is deleted.
	accumulates := lastMinute["deleted"] == 0 && gauges["visible"] > lastMinute["sent"]
	grows := added >= int64(minutes) || added > 0 && accumulates

	switch {
	case !isActive && gauges["inFlight"] == 0:
		return trend{State: "idle", Text: "idle"}
	case hasBacklog && grows:
		return trend{State: "behind", Text: fmt.Sprintf("+%d in %d min", added, minutes), Growth: max(1, added/int64(minutes))}
	case lastMinute["received"] >= minReceivesToFail && lastMinute["returned"] > lastMinute["deleted"]:
		return trend{State: "fails", Text: "failing"}
	case hasBacklog && added < 0:
		minutesLeft := gauges["visible"] * int64(minutes) / -added
		return trend{State: "emptying", Text: fmt.Sprintf("empty in %d min", minutesLeft), EmptyIn: 60 * minutesLeft}
	}
	return trend{State: "steady", Text: "steady"}
}

// wantTrend checks that the traffic has given a queue the trend that it was written for.
func (c *cluster) wantTrend(q *queue, want string) {
	c.t.Helper()
	if got := c.ledger.trendOf(q).Text; got != want {
		c.t.Errorf("after %s, the trend of %s in the ledger is %q, want %q", c.ledger.now.Sub(start), q.name, got, want)
	}
}
