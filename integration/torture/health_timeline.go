//go:build linux

package main

import (
	"fmt"
	"slices"
	"time"
)

const (
	// detectionDeadline and recoveryDeadline are the deadlines for readiness to reflect an outage and a recovery.
	detectionDeadline = 5 * time.Second
	recoveryDeadline  = 5 * time.Second
	// steady is the longest gap between successful sends that counts as continuous service. ending is the
	// time that clients may need to notice a recovery.
	steady = time.Second
	ending = 500 * time.Millisecond
	// steps is how many pieces of work a health check may have to wait for, one
	// after the other, each with the machine's worst delay.
	steps = 4
)

// timeline is a timeline of client results and health checks.
type timeline struct {
	from  time.Duration
	until time.Duration
	// sent holds the times of successful sends, and refused the times of sends that the store rejected.
	sent    []time.Duration
	refused []time.Duration
	// late is the worst delay seen by the health monitor's own work.
	late time.Duration
	// ready, unready and live are the times of health checks with that result. A
	// timeout counts as a failure.
	ready   []time.Duration
	unready []time.Duration
	live    []time.Duration
	// removed holds the times of successful receives, deletes and purges, and
	// denied those of rejected ones.
	removed []time.Duration
	denied  []time.Duration
	// changed counts the purges and deletions of queues.
	changed int
	// stalled is true when nothing could be changed for a while, suspended when
	// the process was stopped.
	stalled   bool
	suspended bool
}

// slack is how much longer things may take because the machine is busy.
func (t *timeline) slack() time.Duration { return steps * t.late }

// violations returns the periods in which health checks disagreed with the clients' results, or in which
// receives and deletes were wrongly rejected.
func (t *timeline) violations() []string {
	var wrong []string
	shown := detectionDeadline + t.slack()
	back := recoveryDeadline + t.slack()

	for _, outage := range gaps(t.sent, t.from, t.until, shown) {
		due := outage.from + shown
		if len(within(t.unready, outage.from, due)) == 0 || len(within(t.ready, due, outage.until-ending)) > 0 {
			wrong = append(wrong, fmt.Sprintf("no send was acknowledged in %v, and readiness did not show it after %v", outage, shown.Round(time.Millisecond)))
		}
	}

	// On a full disk, each delete makes room for a few sends. Readiness may say no as
	// long as the store rejects others.
	truthful := slices.Concat(t.ready, t.refused)
	slices.Sort(truthful)
	for _, served := range stretches(t.sent, steady) {
		for _, gap := range gaps(truthful, served.from, served.until, back) {
			wrong = append(wrong, fmt.Sprintf("sends were acknowledged, but the readiness check did not pass in %v", gap))
		}
	}

	if !t.stalled {
		for _, denied := range t.denials() {
			wrong = append(wrong, fmt.Sprintf("every receive, delete and purge was rejected in %v", denied))
		}
	}

	if !t.suspended {
		for _, gap := range gaps(t.live, t.from, t.until, shown) {
			wrong = append(wrong, fmt.Sprintf("the liveness check did not pass in %v", gap))
		}
	}

	return wrong
}

// denials returns the long periods in which all receives, deletes and purges were rejected. They must work
// even on a full disk.
func (t *timeline) denials() []span {
	var all []span
	for _, free := range gaps(t.removed, t.from, t.until, steady) {
		if in := within(t.denied, free.from, free.until); len(in) > 0 && in[len(in)-1]-in[0] > steady {
			all = append(all, span{in[0], in[len(in)-1]})
		}
	}
	return all
}

// maxDetectionDelay returns the longest delay between the start of an outage and a failed readiness check.
func (t *timeline) maxDetectionDelay() (limit time.Duration) {
	for _, outage := range gaps(t.sent, t.from, t.until, detectionDeadline) {
		if seen := within(t.unready, outage.from, outage.until); len(seen) > 0 {
			limit = max(limit, seen[0]-outage.from)
		}
	}
	return limit
}

// span is a time interval.
type span struct {
	from  time.Duration
	until time.Duration
}

func (s span) String() string {
	return fmt.Sprintf("%v from %v on", (s.until - s.from).Round(time.Millisecond), s.from.Round(time.Millisecond))
}

// gaps returns the intervals between from and until that exceed the limit and contain none of the moments.
func gaps(moments []time.Duration, from, until, limit time.Duration) []span {
	var all []span
	for _, at := range append(within(moments, from, until), until) {
		if at-from > limit {
			all = append(all, span{from, at})
		}
		from = at
	}
	return all
}

// within returns the moments between from and until.
func within(moments []time.Duration, from, until time.Duration) []time.Duration {
	var in []time.Duration
	for _, at := range moments {
		if at >= from && at <= until {
			in = append(in, at)
		}
	}
	return in
}

// stretches groups sorted moments into intervals in which no gap exceeds the limit.
func stretches(moments []time.Duration, limit time.Duration) []span {
	var all []span
	for i, at := range moments {
		if i == 0 || at-moments[i-1] > limit {
			all = append(all, span{at, at})
		}
		all[len(all)-1].until = at
	}
	return all
}
