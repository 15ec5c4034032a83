//go:build linux

package main

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"

	"queues/integration/torture/history"
	"queues/integration/torture/load"
)

// freeAddress returns an unused address on 127.0.0.host. Outgoing connections use 127.0.0.1, so they
// cannot take the port.
func freeAddress(ctx context.Context, host int) (string, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprintf("127.0.0.%d:0", host))
	if err != nil {
		return "", err
	}
	return l.Addr().String(), l.Close()
}

// declareFlag returns the flag that declares the queues of [load.Contested]. Each queue gets
// a function that listens on the address with the same index.
func declareFlag(addresses []string) string {
	var queues []string
	for i, address := range addresses {
		const format = "%s: {attributes: {VisibilityTimeout: 1}, functions: {function%d: {listen: %q, timeout: %g}}}"
		queues = append(queues, fmt.Sprintf(format, load.Contested[i], i, address, load.BatchTimeout.Seconds()))
	}
	return "--declare=queues: {" + strings.Join(queues, ", ") + "}"
}

// nodeFlags returns the flags of each node: the ports of its functions, and a limit of workers
// that differs from the others'.
func (t *clusterTrial) nodeFlags(ctx context.Context, nodes int) ([][]string, error) {
	addressesOfNode := make([][]string, nodes)
	for i, queue := range load.Contested {
		var addresses []string
		for n := range nodes {
			address, err := freeAddress(ctx, 2+i*nodes+n)
			if err != nil {
				return nil, err
			}
			addresses = append(addresses, address)
			addressesOfNode[n] = append(addressesOfNode[n], address)
		}
		t.competitors.UseFunction(queue, addresses...)
	}

	flags := make([][]string, nodes)
	for n := range flags {
		flags[n] = []string{"--store-workers=" + strconv.Itoa([]int{8, 1, 2}[n%3]), declareFlag(addressesOfNode[n])}
	}
	return flags, nil
}

// startCompetitors lets push, functions and both APIs compete for some queues, beside the other load.
// The result stops their clients, and may be called again.
func (t *clusterTrial) startCompetitors(ctx context.Context) (stop func(), err error) {
	t.endpoint = httptest.NewServer(t.competitors)
	if err := t.competitors.Subscribe(ctx, t.endpoint.URL); err != nil {
		return nil, err
	}

	working, end := context.WithCancel(ctx)
	t.competitors.Start(working)
	t.competitors.Resume()
	return func() {
		end()
		t.competitors.Wait()
	}, nil
}

// checkCompetitors waits until the subscriptions have emptied the competitors' queues, and checks their
// history. Their clients must have stopped.
func (t *clusterTrial) checkCompetitors(ctx context.Context) error {
	r := t.competitors
	var left []string
	isEmpty := func() bool {
		left = undrained(ctx, r, t.Short)
		return len(left) == 0
	}
	if !eventually(ctx, isEmpty) {
		return fmt.Errorf("the subscriptions did not drain %v", left)
	}

	state := history.State{At: r.History.Now(), Contents: map[string][]history.Stored{}}
	for _, queue := range load.Contested {
		state.Contents[queue] = nil
	}
	if !t.Short { // the short form does not wait for all messages
		r.History.AddState(state)
	}

	for _, found := range r.History.Check() {
		t.violated("postgres: rivals: %v", found)
	}
	for _, text := range r.Failed() {
		t.violated("postgres: rivals: %s", text)
	}

	served := r.Served()
	for _, way := range slices.Sorted(maps.Keys(served)) {
		t.reportf("postgres: %d deliveries from %s", served[way], way)
		if served[way] == 0 {
			t.violated("postgres: competing consumers: nothing was delivered from %s", way)
		}
	}
	return nil
}
