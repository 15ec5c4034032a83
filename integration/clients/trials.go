package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"
	"sync"
	"text/tabwriter"
	"time"
)

// trial is a test of one client that needs a production server of its own.
type trial struct {
	name string
	// test calls started once it mostly waits. It returns the worker's reaction to each fault that it passed.
	test func(ctx context.Context, d *deployment, started func()) (map[string]reaction, error)
}

var (
	outageTrial = trial{
		name: "outage",
		test: func(ctx context.Context, d *deployment, started func()) (map[string]reaction, error) {
			return nil, d.testOutage(ctx, outageLength, started)
		},
	}
	restartTrial = trial{
		name: "restart",
		test: func(ctx context.Context, d *deployment, started func()) (map[string]reaction, error) {
			return nil, d.testRestart(ctx, started)
		},
	}
	idleTrial = trial{name: "idle-faults", test: idle.testFaults}
	busyTrial = trial{name: "busy-faults", test: busy.testFaults}
)

// trials returns the trials of the client's example or producer.
func (c client) trials() []trial {
	switch {
	case c.example != nil && c.example.retriesDeletes:
		return []trial{restartTrial, outageTrial, idleTrial, busyTrial}
	case c.example != nil:
		return []trial{outageTrial, idleTrial, busyTrial}
	case c.producer != nil:
		return []trial{outageTrial}
	}
	return nil
}

// testInProduction runs the trials of each client that has passed so far, and adds their outcomes to its result. All
// trials wait together, but only jobs of them compile and start at once.
func (run *runner) testInProduction(ctx context.Context, chosen []client, results []result, jobs int, w io.Writer) {
	starting := make(chan struct{}, jobs)
	var mu sync.Mutex

	// All servers start before the first one stops, so that none can take a stopped server's port.
	var tests []func()
	for i, c := range chosen {
		r := &results[i]
		if r.Outcome != passed {
			continue
		}
		r.reactions = map[string]reaction{}

		for _, t := range c.trials() {
			d, err := run.deploy(ctx, c)
			if err != nil {
				r.record(t.name, "", err)
				continue
			}

			tests = append(tests, func() {
				starting <- struct{}{}
				started := sync.OnceFunc(func() { <-starting })
				defer started()

				begun := time.Now()
				reactions, err := t.test(ctx, d, started)
				err = errors.Join(err, d.checkTokenHidden(), d.nodes.stop())

				mu.Lock()
				defer mu.Unlock()
				r.record(t.name, d.output(), err)
				r.Run += time.Since(begun).Seconds()
				maps.Copy(r.reactions, reactions)
				say(w, progress(*r))
			})
		}
	}

	var wg sync.WaitGroup
	for _, test := range tests {
		wg.Go(test)
	}
	wg.Wait()
}

// reactionTable shows how each worker got through each fault. It is empty if no worker did.
func reactionTable(results []result) string {
	var rows strings.Builder
	for _, r := range results {
		if len(r.reactions) == 0 {
			continue
		}
		rows.WriteString(r.Name)
		for _, f := range faults {
			fmt.Fprintf(&rows, "\t%s, %s", cmp.Or(r.reactions[idle.during(f)], "-"), cmp.Or(r.reactions[busy.during(f)], "-"))
		}
		rows.WriteString("\n")
	}
	if rows.Len() == 0 {
		return ""
	}

	heading := "worker (idle, busy)"
	for _, f := range faults {
		heading += "\t" + f.name
	}

	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	say(table, heading+"\n"+rows.String())
	_ = table.Flush() // a strings.Builder accepts every write
	return text.String()
}
