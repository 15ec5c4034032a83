//go:build linux

package pgtest

import (
	"bytes"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// Proxy is a TCP proxy with which tests simulate latency and network failures.
type Proxy struct {
	listener net.Listener
	work     sync.WaitGroup
	trips    atomic.Int64

	mu     sync.Mutex
	target string
	delay  time.Duration
	// wire is canceled by the next Cut, which closes all connections.
	wire context.Context
	cut  context.CancelFunc
	// held has a channel for each direction in which traffic is blocked. Heal closes the channels.
	held map[direction]chan struct{}
}

type direction int

const (
	toServer direction = iota
	toClient
)

// NewProxy listens on a free port of loopback and forwards to a host and port.
func NewProxy(target string) (*Proxy, error) {
	listener, err := new(net.ListenConfig).Listen(context.Background(), "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}

	p := &Proxy{listener: listener, target: target, held: make(map[direction]chan struct{})}
	p.wire, p.cut = context.WithCancel(context.Background())
	p.work.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			p.work.Go(func() { p.serve(client) })
		}
	})
	return p, nil
}

// Addr is the host and port for clients.
func (p *Proxy) Addr() string { return p.listener.Addr().String() }

// Retarget sends new connections to another server.
func (p *Proxy) Retarget(target string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.target = target
}

// Delay adds latency in each direction.
func (p *Proxy) Delay(oneWay time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.delay = oneWay
}

// RoundTrips returns the number of request-response exchanges so far, over all connections.
func (p *Proxy) RoundTrips() int64 { return p.trips.Load() }

// Cut closes all connections, and new ones until Heal. Data in transit is lost.
func (p *Proxy) Cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cut()
}

// Blackhole silently holds all traffic, including connection closes. Heal
// delivers it late, as TCP would. Cut discards it.
func (p *Proxy) Blackhole() { p.hold(toServer, toClient) }

// BlockResponses is like Blackhole, but blocks only the traffic from the server to clients.
func (p *Proxy) BlockResponses() { p.hold(toClient) }

func (p *Proxy) hold(directions ...direction) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, d := range directions {
		if p.held[d] == nil {
			p.held[d] = make(chan struct{})
		}
	}
}

// Heal restores normal traffic after Cut, Blackhole or BlockResponses.
func (p *Proxy) Heal() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.wire.Err() != nil {
		p.wire, p.cut = context.WithCancel(context.Background())
	}
	for _, healed := range p.held {
		close(healed)
	}
	clear(p.held)
}

// Close ends the proxy and its connections.
func (p *Proxy) Close() error {
	err := p.listener.Close()
	p.Cut()
	p.work.Wait()
	return err
}

// serve forwards one connection until a side ends it or the wire is cut.
func (p *Proxy) serve(client net.Conn) {
	defer func() { _ = client.Close() }()

	p.mu.Lock()
	wire := p.wire
	target := p.target
	p.mu.Unlock()

	ctx, end := context.WithCancel(wire)
	defer end()
	if !p.pass(ctx, toServer, time.Time{}) {
		return
	}

	server, err := new(net.Dialer).DialContext(ctx, "tcp", target)
	if err != nil {
		return
	}
	defer func() { _ = server.Close() }()

	var asked atomic.Bool
	p.work.Go(func() {
		p.forward(ctx, toServer, client, server, &asked)
		end()
	})
	p.work.Go(func() {
		p.forward(ctx, toClient, server, client, &asked)
		end()
	})

	<-ctx.Done()
}

// packet is the data of one read. An empty packet delays the close too.
type packet struct {
	data []byte
	sent time.Time
}

// forward copies data in one direction, applying the simulated delay and failures. It reads ahead so that
// delays do not accumulate. asked tracks whether the client sent the latest data, in order to count round
// trips.
func (p *Proxy) forward(ctx context.Context, d direction, from, to net.Conn, asked *atomic.Bool) {
	packets := make(chan packet, 64)
	p.work.Go(func() {
		defer close(packets)
		buffer := make([]byte, 64<<10)
		for last := false; !last; {
			n, err := from.Read(buffer)
			last = err != nil // a failed read may still return data
			select {
			case packets <- packet{data: bytes.Clone(buffer[:n]), sent: time.Now()}:
			case <-ctx.Done():
				return
			}
		}
	})

	for next := range packets {
		if !p.pass(ctx, d, next.sent) {
			return
		}
		if asked.Swap(d == toServer) && d == toClient {
			p.trips.Add(1)
		}
		if _, err := to.Write(next.data); err != nil {
			return
		}
	}
}

// pass waits until data sent at the given time may arrive. It returns false if
// it never will.
func (p *Proxy) pass(ctx context.Context, d direction, sent time.Time) bool {
	p.mu.Lock()
	healed := p.held[d]
	arrival := sent.Add(p.delay)
	p.mu.Unlock()

	if healed != nil {
		select {
		case <-healed:
		case <-ctx.Done():
		}
	}

	for left := time.Until(arrival); left > 0 && ctx.Err() == nil; left = time.Until(arrival) {
		// Go's timers would round up to a millisecond.
		nap := syscall.NsecToTimespec(int64(min(left, 20*time.Millisecond)))
		_ = syscall.Nanosleep(&nap, nil) // the loop makes up for an interruption
	}
	return ctx.Err() == nil
}
