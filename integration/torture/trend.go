//go:build linux

package main

import (
	"fmt"
	"slices"
)

// gauge is a resource whose use must not grow during a soak test.
type gauge struct {
	name string
	of   func(*usage) int64
	// Growth up to factor plus slack is tolerated as noise.
	factor float64
	slack  int64
	// unit divides what is shown.
	unit float64
}

// gauges are what must not grow over a soak. A leak of a single descriptor or
// goroutine for a connection or a queue shows within minutes, as the soak
// opens connections and makes queues all the time.
var gauges = []gauge{
	{name: "memory, MB", of: func(u *usage) int64 { return u.resident }, factor: 1.15, slack: 16e6, unit: 1e6},
	{name: "heap, MB", of: func(u *usage) int64 { return u.heap }, factor: 1.15, slack: 16e6, unit: 1e6},
	{name: "database, MB", of: func(u *usage) int64 { return u.database }, factor: 1.25, slack: 32e6, unit: 1e6},
	{name: "log, MB", of: func(u *usage) int64 { return u.log }, factor: 1.25, slack: 8e6, unit: 1e6},
	{name: "descriptors", of: func(u *usage) int64 { return u.files }, factor: 1, slack: 16, unit: 1},
	{name: "goroutines", of: func(u *usage) int64 { return u.goroutines }, factor: 1, slack: 32, unit: 1},
	{name: "threads", of: func(u *usage) int64 { return u.threads }, factor: 1, slack: 12, unit: 1},
}

// warmUp is the part of all samples that is left out at the beginning: pools
// and caches fill. The slowest is the log of recent receives, which takes about five minutes
// on two cores. A soak of not much more than that may report it as growth.
const warmUp = 0.1

// trend is how a gauge went from the first third of a soak to its last.
type trend struct {
	gauge
	first int64
	last  int64
	peak  int64
}

// grew reports whether it grew beyond the tolerance.
func (t *trend) grew() bool {
	return float64(t.last) > float64(t.first)*t.factor+float64(t.slack)
}

func (t *trend) String() string {
	of := func(n int64) string { return fmt.Sprintf("%.4g", float64(n)/t.unit) }
	return fmt.Sprintf("%-13s %8s in the first third, %8s in the last (limit %s), peak %s",
		t.name, of(t.first), of(t.last), of(int64(float64(t.first)*t.factor)+t.slack), of(t.peak))
}

// trendOf compares the medians of the first and last third of the samples,
// after the warm-up. It is zero for fewer than three.
func trendOf(g gauge, samples []usage) trend {
	t := trend{gauge: g}
	samples = samples[int(warmUp*float64(len(samples))):]
	values := make([]int64, len(samples))
	for i := range samples {
		values[i] = g.of(&samples[i])
		t.peak = max(t.peak, values[i])
	}

	third := len(values) / 3
	if third > 0 {
		t.first = median(values[:third])
		t.last = median(values[len(values)-third:])
	}
	return t
}

func median(values []int64) int64 {
	sorted := slices.Sorted(slices.Values(values))
	return sorted[len(sorted)/2]
}
