package main

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"time"
)

// group is some tests of one program that run in one process.
type group []*unit

// groups batches tests until a batch reaches the work given by most, or a size
// limit.
func groups(units []*unit, most time.Duration) (all []group) {
	var g group
	var sum time.Duration
	for _, u := range units {
		if len(g) > 0 && (g[0].program != u.program || sum+u.work > most || len(g) == 20) {
			all = append(all, g)
			g = nil
			sum = 0
		}
		g = append(g, u)
		sum += u.work
	}
	if len(g) > 0 {
		all = append(all, g)
	}
	return all
}

// misses is true when none of the tests reaches a change.
func (g group) misses(number int) bool {
	return !slices.ContainsFunc(g, func(u *unit) bool { return u.reached[number] })
}

// notices is true when one of the tests fails with the changes.
func (g group) notices(ctx context.Context, on ...int) bool {
	limit := 30 * time.Second
	var patterns []string
	for _, u := range g {
		limit += 3 * u.took
		patterns = append(patterns, u.pattern)
	}
	run := func() (plainly, failed bool) {
		out, _, err := g[0].program.run(ctx, strings.Join(patterns, "|"), on, limit, "", "-test.failfast")
		return !bytes.Contains(out, []byte("panic: ")), err != nil
	}
	plainly, failed := run()
	if failed && plainly && len(on) == 1 {
		_, failed = run() // a busy machine fails a test too, but hardly twice
	}
	return failed
}

// alone tries a change against the quickest tests that reach it, which is
// enough for most.
func alone(ctx context.Context, number int, units []*unit) bool {
	var near []*unit
	var sum time.Duration
	for _, u := range units {
		if u.reached[number] && (len(near) == 0 || sum+u.work < quick) {
			near = append(near, u)
			sum += u.work
		}
	}
	return slices.ContainsFunc(groups(near, quick/4), func(g group) bool { return g.notices(ctx, number) })
}

// quick is how much work it is to try a change alone.
const quick = 2 * time.Second

// together returns those of the changes that the tests notice. All are switched
// on at once: as long as the tests pass, nobody notices any.
func (g group) together(ctx context.Context, on []int) []int {
	switch {
	case len(on) == 0 || !g.notices(ctx, on...):
		return nil
	case len(on) == 1:
		return on
	}
	half := len(on) / 2
	return append(g.together(ctx, on[:half]), g.together(ctx, on[half:])...)
}
