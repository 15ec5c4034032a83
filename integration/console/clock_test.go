//go:build external

package console

import (
	"context"
	"sync"
	"time"

	"queues/cmd/queues/dev/demo"
	"queues/cmd/queues/server"
	"queues/engine/store/storetest"
)

// manualClockServer is an in-process server with a manual clock.
type manualClockServer struct {
	// Endpoint and Console are the URLs of the SQS API and of the admin port.
	Endpoint string
	Console  string
	Clock    *storetest.ManualClock

	stop    context.CancelFunc
	stopped <-chan struct{}
	running sync.WaitGroup
	err     error
}

// serveAt starts a server with temporary data, and with its clock frozen at the given time.
func serveAt(c server.Config, at time.Time) (*manualClockServer, error) {
	s := &manualClockServer{Clock: storetest.NewManualClock(at)}
	// Trust loopback as a proxy, so that test clients can simulate their IP addresses.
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

// RunClock advances the clock in real time until the server stops. Tests can still advance it further.
func (s *manualClockServer) RunClock() {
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

// As returns an SQS client that identifies itself by name.
func (s *manualClockServer) As(name string) demo.Caller {
	return demo.Caller{Endpoint: s.Endpoint, Name: name}
}

// Close stops the server and removes its data.
func (s *manualClockServer) Close() error {
	s.stop()
	s.running.Wait()
	return s.err
}
