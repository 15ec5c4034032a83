//go:build browser

package console

import (
	"context"
	"sync"
	"time"

	"queues/cmd/queues/demo"
	"queues/cmd/queues/server"
	"queues/engine/store/storetest"
)

// clocked is a server in this process whose clock can be moved.
type clocked struct {
	// Endpoint and Console are the URLs of the SQS API and of the admin port.
	Endpoint, Console string
	Clock             *storetest.ManualClock

	stop    context.CancelFunc
	stopped <-chan struct{}
	running sync.WaitGroup
	err     error
}

// serveAt starts a server with temporary data. Its clock stands at a time.
func serveAt(c server.Config, at time.Time) (*clocked, error) {
	s := &clocked{Clock: storetest.NewManualClock(at)}
	// Callers claim their addresses as if they came through a proxy.
	c.Dev = true
	c.Clock = s.Clock
	c.TrustedProxies = []string{"127.0.0.1"}
	a, err := server.New(c)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(context.Background())
	s.Endpoint = "http://" + a.Addr()
	s.Console = "http://" + a.AdminAddr()
	s.stop = stop
	s.stopped = ctx.Done()
	s.running.Go(func() { s.err = a.Run(ctx) })
	return s, nil
}

// RunClock lets the clock go on at the speed of the machine's. It can still be moved.
func (s *clocked) RunClock() {
	s.running.Go(func() {
		for last := time.Now(); ; {
			select {
			case <-s.stopped:
				return
			case <-time.After(25 * time.Millisecond):
				passed := time.Since(last).Truncate(time.Millisecond)
				s.Clock.Advance(passed)
				last = last.Add(passed)
			}
		}
	})
}

// As returns a caller of this server.
func (s *clocked) As(name string) demo.Caller { return demo.Caller{Endpoint: s.Endpoint, Name: name} }

// Close stops the server and removes its data.
func (s *clocked) Close() error {
	s.stop()
	s.running.Wait()
	return s.err
}
