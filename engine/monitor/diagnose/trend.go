package diagnose

import (
	"cmp"
	"time"
)

// State summarizes how a queue's backlog is changing.
type State string

// The states of a queue.
const (
	Steady   State = "steady"
	Behind   State = "behind"
	Fails    State = "fails"
	Emptying State = "emptying"
	Paused   State = "paused"
	Idle     State = "idle"
	// Unknown is the trend in the proxy stage, where messages bypass this server's store.
	Unknown State = "unknown"
)

// Trend describes whether a queue's backlog is growing, shrinking or steady.
type Trend struct {
	State State
	// Growth is how many more messages are visible each minute, for [Behind].
	Growth int64
	// Added is how many more messages are visible than when Period began, for [Behind].
	Added  int64
	Period time.Duration
	// EmptyIn is the estimated time until the queue is empty, for [Emptying].
	EmptyIn time.Duration
}

// String returns the trend for display, such as "+125 in 5 min 20 s".
func (t Trend) String() string {
	switch t.State {
	case Fails:
		return "failing"
	case Behind:
		return "+" + Number(t.Added) + " in " + Age(t.Period)
	case Emptying:
		return "empty in " + Age(max(time.Minute, t.EmptyIn.Round(time.Minute)))
	}
	return string(t.State)
}

// trendMinutes is the period over which growth is measured. It smooths out
// single bursts.
const trendMinutes = 5

// TrendOf returns the trend of a queue's backlog.
func TrendOf(q Queue) Trend {
	switch {
	case q.Paused:
		return Trend{State: Paused}
	case !q.ProxiesSince.IsZero():
		return Trend{State: Unknown}
	case q.Minute == Activity{} && q.InFlight > 0: // a consumer may be working on a long job
		return Trend{State: Steady}
	case q.Minute == Activity{}:
		return Trend{State: Idle}
	case q.IsArchive: // it is meant to grow
		return Trend{State: Steady}
	}

	growth, minutes := growthOf(q)
	switch {
	case growth > 0:
		added := q.Visible - q.VisibleBefore[len(q.VisibleBefore)-minutes]
		period := trendPeriod(q, minutes)
		return Trend{State: Behind, Growth: growth, Added: added, Period: min(period, cmp.Or(q.Age, period))}
	case isFailing(q): // the backlog is small only because messages are in flight or dead-lettered
		return Trend{State: Fails}
	case deletesLate(q):
		return Trend{State: Fails}
	case growth < 0:
		return Trend{State: Emptying, EmptyIn: time.Duration(q.Visible) * time.Minute / time.Duration(-growth)}
	}
	return Trend{State: Steady}
}

// trendPeriod returns the length of some whole clock minutes and the current minute. The history has the backlog
// only at the start of each clock minute.
func trendPeriod(q Queue, minutes int) time.Duration {
	return time.Duration(minutes)*time.Minute + q.IntoMinute
}

// growthOf returns the change in the backlog in messages per minute, and the number of whole minutes in its [trendPeriod].
func growthOf(q Queue) (growth int64, minutes int) {
	minutes = min(trendMinutes, len(q.VisibleBefore))
	if minutes == 0 || q.Visible <= q.Minute.Deleted { // less than a minute's work
		return 0, minutes
	}

	perMinute := func(change int64, minutes int) int64 { return change * 60 / int64(trendPeriod(q, minutes)/time.Second) }
	more := q.Visible - q.VisibleBefore[len(q.VisibleBefore)-minutes]
	lastMinute := q.Visible - q.VisibleBefore[len(q.VisibleBefore)-1]
	if more < 0 && q.Minute.Received == 0 && q.Minute.Deleted == 0 {
		// An earlier drain or purge does not predict that the queue will empty.
		if lastMinute <= 0 {
			return 0, 1
		}
		return max(1, perMinute(lastMinute, 1)), 1
	}

	drains := lastMinute < 0 && q.Minute.Sent == 0 && q.Minute.Deleted > 0
	if more > 0 && drains { // the burst is over
		return min(-1, perMinute(lastMinute, 1)), 1
	}

	accumulates := q.IsDeadLetterQueue || q.Visible > q.Minute.Sent
	if more > 0 && q.Minute.Deleted == 0 && accumulates { // do not round slow growth down to zero
		return max(1, perMinute(more, minutes)), minutes
	}
	return perMinute(more, minutes), minutes
}
