//go:build linux

package main

import (
	"context"
	"fmt"
	"maps"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"queues/integration/torture/history"
	"queues/integration/torture/load"
	"queues/integration/torture/wire"
)

// stuckAfter is how long a consumer may deliver nothing. It is well above the lease of
// a batch that a killed server has left behind.
const stuckAfter = time.Minute

// consumerTrial is the state of the "consumers" part.
type consumerTrial struct {
	*torture
	dir         string
	data        string
	competitors *load.Competitors
	server      *server
}

// consumers runs the "consumers" part.
func consumers(ctx context.Context, t *torture) error {
	c := &consumerTrial{torture: t, dir: filepath.Join(t.dir, "consumers"), competitors: load.NewCompetitors(wire.New(), t.Seed)}
	c.data = filepath.Join(c.dir, "data")
	endpoint := httptest.NewServer(c.competitors)
	defer endpoint.Close()

	if err := c.start(ctx); err != nil {
		return err
	}
	defer func() { c.server.Kill() }()
	if err := c.competitors.Subscribe(ctx, endpoint.URL); err != nil {
		return err
	}

	if err := c.compete(ctx); err != nil {
		return err
	}
	if !t.hasViolations() {
		c.await(ctx, "the subscriptions did not drain their queues", func() []string { return undrained(ctx, c.competitors, c.Short) })
	}

	if err := c.server.Stop(); err != nil {
		t.violated("consumers: %v", err)
	}
	endpoint.Close() // waits for its handlers
	return c.check(ctx)
}

// start starts the server with the contested queues and a function for each.
func (c *consumerTrial) start(ctx context.Context) error {
	var addresses []string
	for i, queue := range load.Contested {
		address, err := freeAddress(ctx, i+2)
		if err != nil {
			return err
		}
		c.competitors.UseFunction(queue, address)
		addresses = append(addresses, address)
	}

	s, err := startServer(c.torture.server, c.data, nil, declareFlag(addresses))
	if err != nil {
		return err
	}
	if err := s.Await(); err != nil {
		return err
	}

	c.server = s
	c.competitors.Client.Use(s.URL())
	return nil
}

// compete repeatedly kills and restarts the server, and checks that every kind of consumer receives
// messages after each restart.
func (c *consumerTrial) compete(ctx context.Context) error {
	working, stop := context.WithCancel(ctx)
	defer c.competitors.Wait()
	defer stop()
	c.competitors.Start(working)

	kills := 0
	wanted := c.Kills
	setDefault(&wanted, 100, 8, c.Short)
	for ; kills < wanted && !c.hasViolations() && ctx.Err() == nil; kills++ {
		c.server.Kill()
		c.competitors.Pause()
		c.competitors.WaitIdle()
		if err := c.start(ctx); err != nil {
			return err
		}

		c.competitors.Resume()
		time.Sleep(time.Duration(100+c.random.IntN(1000)) * time.Millisecond)
		idle := c.competitors.Served()
		c.await(ctx, "nothing is delivered from", func() []string {
			now := c.competitors.Served()
			maps.DeleteFunc(idle, func(way string, before int) bool { return now[way] > before })
			return slices.Sorted(maps.Keys(idle))
		})
	}

	c.reportf("consumers: %d kills", kills)
	return ctx.Err()
}

// await polls missing until it returns an empty list, and reports a violation after stuckAfter.
func (c *consumerTrial) await(ctx context.Context, complaint string, missing func() []string) {
	for begun := time.Now(); ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		left := missing()
		if len(left) == 0 {
			return
		}
		if time.Since(begun) > stuckAfter {
			c.violated("consumers: stuck: %s %s\n%s", complaint, strings.Join(left, ", "), c.server.Log())
			return
		}
	}
}

// undrained lists the contested queues that still have messages. If short is true, it checks only the
// standard queue's visible messages, to avoid waiting for the leases of killed servers.
func undrained(ctx context.Context, r *load.Competitors, short bool) (left []string) {
	queues := load.Contested
	counts := []string{"ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible", "ApproximateNumberOfMessagesDelayed"}
	if short {
		queues = queues[:1]
		counts = counts[:1]
	}

	for _, queue := range queues {
		a := r.Client.Call(ctx, "GetQueueAttributes", wire.Args{"QueueUrl": wire.QueueURL(queue), "AttributeNames": counts})
		if slices.ContainsFunc(counts, func(name string) bool { return a.Attributes[name] != "0" }) {
			left = append(left, fmt.Sprint(queue, " ", a.Attributes))
		}
	}
	return left
}

// check compares the history with what the stopped server has stored.
func (c *consumerTrial) check(ctx context.Context) error {
	h := c.competitors.History
	if err := c.examine(ctx, h, &history.State{At: h.Now()}, c.data, filepath.Join(c.dir, "copy")); err != nil {
		c.violated("consumers: %v", err)
	}

	for _, found := range h.Check() {
		c.violated("consumers: %v", found)
	}
	for _, text := range c.competitors.Failed() {
		c.violated("consumers: %s", text)
	}

	served := c.competitors.Served()
	for _, way := range slices.Sorted(maps.Keys(served)) {
		c.reportf("consumers: %d deliveries from %s", served[way], way)
	}
	c.reportf("consumers: %s", h.Tally())

	if c.hasViolations() {
		return saveHistory(h, c.dir)
	}
	return ctx.Err()
}
