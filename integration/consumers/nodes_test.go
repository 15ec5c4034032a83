//go:build postgres

package consumers

import (
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

func TestAllCopiesOfAFunctionGetWork(t *testing.T) {
	c := newCluster(t)
	var served atomic.Int32
	var n *node
	for range 3 {
		n = c.start(built, "--declare", "queues: {jobs0: {functions: {fn: {batchSize: 1}}}}")
		for range 2 {
			go c.work(n, sync.OnceFunc(func() { served.Add(1) }))
		}
	}
	jobs := c.create(n, "jobs", 1)
	c.send(n, slices.Repeat(jobs, 120)...)
	c.awaitAllMessages()
	if got := served.Load(); got != 6 {
		t.Errorf("%d of 6 copies got work, want all", got)
	}
}

// work is a copy of a function that takes 100 ms.
func (c *cluster) work(n *node, gotWork func()) {
	invocation := "http://" + n.runtimeAPI + "/2018-06-01/runtime/invocation/"
	for {
		event, header, err := c.call("GET", invocation+"next", "")
		if err != nil {
			return
		}
		gotWork()
		c.arrived(event)
		time.Sleep(100 * time.Millisecond)
		c.call("POST", invocation+header.Get("Lambda-Runtime-Aws-Request-Id")+"/response", "{}")
	}
}

func TestSubscriptionsSpreadAndOutliveNodes(t *testing.T) {
	c := newCluster(t)
	first := c.start(built)
	queues := c.create(first, "q", 48)
	c.subscribe(first, queues)
	c.awaitSpread(len(queues), first)
	killed := c.start(built)
	frozen := c.start(built)
	c.awaitSpread(len(queues), first, killed, frozen)

	c.send(first, queues...)
	killed.Kill()
	c.send(first, queues...)
	c.awaitSpread(len(queues), first, frozen)
	c.check(frozen.Signal(syscall.SIGSTOP))
	c.send(first, queues...)
	c.awaitSpread(len(queues), first)
	c.check(frozen.Signal(syscall.SIGCONT))
	c.awaitAllMessages()
}

var pulledPattern = regexp.MustCompile(`(?m)^queues_upstream_pulled_total\{.*\} [1-9]`)

func TestUpstreamsSpreadAndOutliveNodes(t *testing.T) {
	c := newCluster(t)
	origin := c.serve(built, "--data", t.TempDir(), "--sync=off")
	queues := c.create(origin, "q", 6)
	first := c.start(built)
	for _, name := range c.create(first, "q", 6) {
		c.admin(first, "PUT", "/api/queues/"+name+"/upstream", `{"url":"`+origin.URL()+`/000000000000/`+name+`","region":"us-east-1"}`)
		c.admin(first, "POST", "/api/queues/"+name+"/upstream/switch", `{"to":"pull","force":true,"accept":["consumers"]}`)
	}
	c.subscribe(first, queues)

	joined := []*node{c.start(built), c.start(built)}
	c.await("two upstreams on each new node", func() bool {
		c.send(origin, queues...)
		hasFewer := func(n *node) bool {
			return len(pulledPattern.FindAllString(c.admin(n, "GET", "/metrics", ""), -1)) < 2
		}
		return !slices.ContainsFunc(joined, hasFewer)
	})

	joined[0].Kill()
	c.send(origin, queues...)
	c.awaitAllMessages()
}
