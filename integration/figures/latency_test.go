package figures

import (
	"math"
	"slices"
	"time"
)

// slowMS is the duration in milliseconds over which a call is slow.
const slowMS = 10

type latestCalls struct{ Calls []struct{ MS float64 } }

type latencies struct {
	Slow int
	P50  float64
	P99  float64
}

// addDuration enters how long the node has worked on its latest call. Only the node can measure that, so the ledger
// accepts any duration up to the time that the test has waited for the call.
func (l *nodeLedger) addDuration(began time.Time) {
	c := l.cluster
	var latest latestCalls
	c.get(l.node, "/api/calls?limit=1", &latest)

	ms := latest.Calls[0].MS
	if waitedMS := time.Since(began).Seconds() * 1000; ms <= 0 || ms > waitedMS {
		c.t.Errorf("the node has worked %v ms on a call, want more than 0 and at most the %v ms that the test has waited", ms, waitedMS)
	}

	second := c.ledger.now.Unix()
	l.durationsMS[second] = append(l.durationsMS[second], ms)
}

// latenciesAt summarizes the durations of the calls of the last 60 seconds. Percentiles use the nearest rank.
func (l *nodeLedger) latenciesAt(now time.Time) (want latencies) {
	var all []float64
	for age := range int64(60) {
		all = append(all, l.durationsMS[now.Unix()-age]...)
	}
	if len(all) == 0 {
		return want
	}

	for _, ms := range all {
		if ms > slowMS {
			want.Slow++
		}
	}

	slices.Sort(all)
	percentile := func(p int) float64 { return all[int(math.Ceil(float64(p*len(all))/100))-1] }
	want.P50 = percentile(50)
	want.P99 = percentile(99)
	return want
}
