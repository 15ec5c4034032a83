//go:build linux

package main

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"queues/integration/torture/load"
)

// killsPerCheck is the number of kills between full checks. With encryption, every round is checked.
const killsPerCheck = 12

// crashTrial repeatedly kills a server under load.
type crashTrial struct {
	*torture
	dir    string
	data   string
	load   *load.Load
	server *server
	// kills counts the kills by trigger.
	kills  map[string]int
	total  int
	wanted int
	checks int
	// checked is how many kills there were at the last check.
	checked int
	stored  int
	// starts are the times from start to serving.
	starts []time.Duration
}

// moments are the triggers for a kill.
var moments = []string{"at any time", "after a response", "after a purge or deletion", "in a move task", "during startup", "in an upload"}

// crash runs the "crash" part.
func crash(ctx context.Context, t *torture) error {
	c := &crashTrial{torture: t, dir: filepath.Join(t.dir, "crash"), kills: make(map[string]int), load: t.newLoad()}
	c.wanted = t.killsOf(220, 40)
	c.data = filepath.Join(c.dir, "data")

	if err := c.start(); err != nil {
		return err
	}
	defer func() { c.server.Kill() }()
	if err := c.load.Create(ctx); err != nil {
		return err
	}

	working, stop := context.WithCancel(ctx)
	defer c.load.Wait()
	defer stop()
	c.load.Start(working)

	for round := 0; c.total < c.wanted && ctx.Err() == nil; round++ {
		c.load.Resume()
		if round%killsPerCheck == 0 {
			if err := c.load.AwaitHuge(ctx); err != nil {
				return err
			}
		}

		c.killOnce()
		if err := c.scan(c.data); err != nil { // before a start takes the WAL away
			t.violated("crash: %v", err)
			break
		}

		if err := c.start(); err != nil {
			t.violated("crash: after %d kills: %v", c.total, err)
			break
		}

		if c.total-c.checked >= killsPerCheck || c.total >= c.wanted || t.keys != "" {
			if err := c.check(ctx); err != nil {
				return err
			}
			if t.hasViolations() {
				break
			}
		}
	}

	stop()
	c.load.Wait()
	if t.keys != "" && !t.hasViolations() && ctx.Err() == nil {
		if err := c.awaitSweep(ctx); err != nil {
			t.violated("crash: %v", err)
		}
	}

	c.summary()
	if t.hasViolations() {
		return saveHistory(c.load.History, c.dir)
	}
	return ctx.Err()
}

// start starts the server and points the clients at it. Now and then it is
// killed in the middle of its start, up to three times in a row.
func (c *crashTrial) start() error {
	for again := 0; again < 3 && c.total > 0 && c.random.IntN(4) == 0; again++ {
		s, err := c.startServer(c.data, nil)
		if err != nil {
			return err
		}
		time.Sleep(time.Duration(c.random.Int64N(int64(60 * time.Millisecond))))
		s.Kill()
		c.count("during startup")
	}

	var err error
	if c.server, err = c.startServer(c.data, nil); err != nil {
		return err
	}
	if err := c.server.Await(); err != nil {
		return err
	}

	c.starts = append(c.starts, time.Since(c.server.Started()))
	c.load.Client.Use(c.server.URL())
	return nil
}

func (c *crashTrial) count(moment string) {
	c.kills[moment]++
	c.total++
}

// killOnce waits for a randomly chosen trigger, kills the server and pauses the load.
func (c *crashTrial) killOnce() {
	moment := moments[c.random.IntN(4)]
	if c.keys != "" && c.random.IntN(2) == 0 {
		moment = "in an upload"
	}
	timeout := 200*time.Millisecond + time.Duration(c.random.Int64N(int64(1300*time.Millisecond)))

	reached := make(chan struct{})
	var answers atomic.Int64
	var done atomic.Bool
	reach := func() {
		if done.CompareAndSwap(false, true) {
			close(reached)
		}
	}

	after := c.random.Int64N(600)
	pause := time.Duration(0)
	switch moment {
	case "after a response":
		c.load.Watch(func(string) {
			if answers.Add(1) == after {
				reach()
				_ = c.server.Signal(syscall.SIGKILL) // here, where the response has just been read
			}
		})
	case "after a purge or deletion":
		timeout = 4 * time.Second
		pause = time.Duration(c.random.Int64N(int64(40 * time.Millisecond)))
		c.load.Watch(func(action string) {
			if action == "PurgeQueue" || action == "DeleteQueue" {
				reach()
			}
		})
	case "in an upload":
		// The store needs a moment for the first chunks.
		timeout = 4 * time.Second
		pause = time.Duration(c.random.Int64N(int64(40 * time.Millisecond)))
		c.load.Watch(func(action string) {
			if action == load.Uploading && answers.Add(1) > after%4 {
				reach()
			}
		})
	case "in a move task":
		timeout = 4 * time.Second
		pause = time.Duration(c.random.Int64N(int64(60 * time.Millisecond)))
		c.load.Watch(func(action string) {
			if action == "StartMessageMoveTask" {
				reach()
			}
		})
	}

	select {
	case <-reached:
		time.Sleep(pause)
	case <-time.After(timeout):
		moment = "at any time"
	case <-c.server.Done():
		if !done.Load() {
			c.violated("crash: the server exited unexpectedly: %v\n%s", c.server.Err(), c.server.Log())
		}
	}

	c.server.Kill()
	c.load.Watch(nil)
	c.load.Pause()
	c.load.WaitIdle()
	c.count(moment)
}

// check compares the store with the history while the server is up and idle.
func (c *crashTrial) check(ctx context.Context) error {
	state, err := idleState(ctx, c.load)
	if err != nil {
		c.violated("crash: %v", err)
		return nil
	}

	if c.random.IntN(2) == 0 {
		c.server.Kill()
	} else if err := c.server.Stop(); err != nil {
		c.violated("crash: %v", err)
		return nil
	}

	if err := c.examine(ctx, c.load.History, state, c.data, filepath.Join(c.dir, "copy")); err != nil {
		c.violated("crash: %v", err)
		return nil
	}
	for _, found := range c.load.History.Check() {
		c.violated("crash: %v", found)
	}
	for _, text := range c.load.Failed() {
		c.violated("crash: %s", text)
	}

	c.checks++
	c.checked = c.total
	for _, stored := range state.Contents {
		c.stored += len(stored)
	}

	if c.keys != "" && c.checks%killsPerCheck != 0 {
		return c.start()
	}
	c.progress("crash: %d of %d kills, %d calls, %d events, %d checks, %d violations",
		c.total, c.wanted, c.load.Client.Calls(), c.load.History.Len(), c.checks, len(c.violations)-c.before)
	return c.start()
}

// summary prints the part's statistics.
func (c *crashTrial) summary() {
	var by []string
	for _, moment := range moments {
		if n := c.kills[moment]; n > 0 {
			by = append(by, fmt.Sprintf("%d %s", n, moment))
		}
	}

	c.reportf("crash: %d kills: %s", c.total, strings.Join(by, ", "))
	c.reportf("crash: %d calls, %d events in the history; %d full checks found %d stored messages",
		c.load.Client.Calls(), c.load.History.Len(), c.checks, c.stored)
	c.reportf("crash: %s", c.load.History.Tally())
	c.reportf("crash: %d starts, from %v to %v", len(c.starts), minOf(c.starts), maxOf(c.starts))
}
