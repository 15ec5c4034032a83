//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"queues/engine/store/postgres/pgtest"
)

// postgresCases are the cases of -postgres. The store and its callers run in this process,
// without HTTP, except in "topics", "rates", "processes", "costs" and "before".
var postgresCases = []benchCase{
	postgresCase("cycle", (*trial).cycles),
	postgresCase("queues", (*trial).hundredQueues),
	postgresCase("send", (*trial).sends),
	postgresCase("topics", (*trial).topics),
	postgresCase("nodes", (*trial).twoNodes),
	postgresCase("far", (*trial).far),
	postgresCase("cells", (*trial).twoCells),
	postgresCase("rates", (*trial).rateShare),
	postgresCase("processes", (*trial).busyProcesses),
	postgresCase("workers", (*trial).moreWorkers),
	postgresCase("partitions", (*trial).partitions),
	postgresCase("rising", (*trial).risingPartitions),
	postgresCase("costs", (*trial).costs),
	postgresCase("fifo", (*trial).busyFIFO),
	postgresCase("lock", (*trial).heldLock),
	postgresCase("before", (*trial).againstBaseline),
	postgresCase("empty", (*trial).emptyReceives),
	postgresCase("deep", (*trial).deepQueue),
	postgresCase("idle", (*trial).besideIdle),
}

// postgresCase returns a case that runs on a new, fully durable PostgreSQL server, so that
// vacuum work left by an earlier case does not affect it.
func postgresCase(name string, measure func(*trial) []trialResult) benchCase {
	run := func(ctx context.Context, b *bench) error {
		server, err := pgtest.NewServer(ctx, pgtest.ServerOptions{Settings: []string{"shared_buffers = 1GB", "max_wal_size = 8GB", "max_connections = 200"}})
		if err != nil {
			return err
		}
		t := &trial{settings: b.settings, binary: b.server, baseline: b.baseline, dir: b.dir, server: server}
		t.ctx, t.fail = context.WithCancelCause(ctx)
		defer t.fail(nil)
		results := measure(t)
		err = context.Cause(t.ctx)
		for _, end := range t.cleanups {
			err = errors.Join(err, end())
		}
		// A clean shutdown lets PostgreSQL wait for its child processes. If they were killed, their CPU time
		// would be missing from our resource usage, and would be reported as background load.
		if err := errors.Join(err, server.Stop(), server.Close()); err != nil {
			return err
		}
		for _, c := range results {
			b.add(name, c.row())
		}
		return nil
	}
	return benchCase{title: "PostgreSQL: " + name, rows: []string{name}, run: run}
}

// trialResult is a figure of the first side, divided by the same figure of the second side if there is one.
type trialResult struct {
	what   string
	figure func(sample) float64
	// minimum and maximum are required bounds, and aim is an upper bound that may be missed. Set only one of
	// them.
	minimum, maximum, aim float64
	first, second         []sample
}

// row reports the median and the range over the rounds.
func (c trialResult) row() row {
	values := valuesOf(c.first, c.figure)
	for i, s := range c.second {
		values[i] /= c.figure(s)
	}
	r := row{title: c.what, value: median(values)}
	r.measured = fmt.Sprintf("%.2f (%.2f to %.2f); %s", r.value, slices.Min(values), slices.Max(values), describeSide(c.first))
	if c.second != nil {
		r.measured += " against " + describeSide(c.second)
	}
	switch {
	case c.minimum > 0:
		r.target = atLeast(c.minimum, 0, fmt.Sprint("≥ ", c.minimum))
	case c.maximum > 0:
		r.target = atMost(c.maximum, 0, fmt.Sprint("≤ ", c.maximum))
	case c.aim > 0:
		r.target = aimOfAtMost(c.aim, fmt.Sprint("aim ≤ ", c.aim))
	}
	return r
}

// describeSide returns the rate, and the CPU time of the database and of the nodes.
func describeSide(samples []sample) string {
	node := func(s sample) float64 { return s.node }
	return fmt.Sprintf("%.0f/s, %.0f + %.0f µs", median(valuesOf(samples, rateFigure)), median(valuesOf(samples, databaseFigure)), median(valuesOf(samples, node)))
}
