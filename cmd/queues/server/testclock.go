package server

import (
	"context"
	"sync"

	"queues/engine"
	"queues/engine/testbench/clock"
	"queues/gateway"
)

// newClock returns the clock of the embedded store.
func (c Config) newClock() engine.Clock {
	if c.TestBench {
		return clock.New()
	}
	return engine.NewSystemClock()
}

// testClock returns the clock that tests may move; nil for none.
func (c Config) testClock() *clock.Clock {
	clock, _ := c.Clock.(*clock.Clock)
	return clock
}

func (a *App) keepTime(ctx context.Context) error { return clock.Keep(ctx, a.store) }

// skipTime starts --skip-time, and returns a door that tells it of each call.
func (a *App) skipTime(door gateway.API) gateway.API {
	if !a.config.SkipTime {
		return door
	}
	skipper := clock.NewSkipper(a.config.testClock(), a.store, a.log)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { skipper.Run(ctx) })
	a.stopSkipping = func() {
		cancel()
		running.Wait()
	}
	return skippingDoor{door, skipper}
}

type skippingDoor struct {
	gateway.API
	skipper *clock.Skipper
}

func (d skippingDoor) Serve(x *gateway.Exchange) {
	d.skipper.BeginCall()
	defer d.skipper.EndCall()
	d.API.Serve(x)
}
