package dev

import (
	"context"
	"sync"

	"queues/engine/testbench/clock"
	"queues/gateway"
)

// testClock returns the clock that tests may move; nil for none.
func (c *Config) testClock() *clock.Clock {
	clock, _ := c.Clock.(*clock.Clock)
	return clock
}

// skipTime starts the goroutine that advances the test clock automatically for --skip-time, until
// the server closes. It returns api wrapped so that the goroutine learns of each request.
func (s *session) skipTime(api gateway.API) gateway.API {
	skipper := clock.NewSkipper(s.bench.clock, s.Store, s.Log)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { skipper.Run(ctx) })
	s.OnClose(func() {
		cancel()
		running.Wait()
	})
	return skippingAPI{API: api, skipper: skipper}
}

// skippingAPI keeps the clock from skipping while a call is running.
type skippingAPI struct {
	gateway.API
	skipper *clock.Skipper
}

func (a skippingAPI) Serve(x *gateway.Exchange) {
	a.skipper.BeginCall()
	defer a.skipper.EndCall()
	a.API.Serve(x)
}
