//go:build linux

package main

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"queues/integration/internal/harness"
	"queues/integration/internal/request"
)

// rateShare gives one node of three all the sends of a queue that has a rate limit. Limits are
// above the store, so this trial calls real servers.
func rateShare(b *bench) []row {
	const limit = 90
	binary := b.build()
	var url string
	for range 3 {
		url = "http://" + b.serve(binary, "--store-schema=shared", fmt.Sprint("--standard-rate=", limit)).addr
	}
	b.ok(harness.Call(b.ctx, http.DefaultClient, url, "CreateQueue", request.Args{"QueueName": "q"}, nil))
	send := func(int) error {
		for {
			err := harness.Call(b.ctx, http.DefaultClient, url, "SendMessage", request.Args{"QueueUrl": url + "/q", "MessageBody": body}, nil)
			if err == nil || !strings.Contains(err.Error(), "over its limit") {
				return err
			}
			time.Sleep(10 * time.Millisecond)
		}
	}
	// The burst must be spent, and the shares must have followed.
	for start := time.Now(); b.ok(nil) && time.Since(start) < 5*time.Second; {
		b.once(2, send)
	}
	share := func(s sample) float64 { return s.rate / limit }
	const what = "Share of a queue's rate that one node of three grants when it has all the traffic"
	return []row{{what: what, figure: share, least: 0.9, most: 1.1, first: b.turns(2, send)[0]}}
}
