// Package balancer is a worst-case load balancer for nodes that share a store: it
// sends each request to a different node than the one before, even on one
// connection. It changes no byte, so malformed requests and hang-ups reach the
// nodes as they are.
package balancer

import (
	"context"
	"io"
	"net"
	"regexp"
	"strconv"
	"sync"
	"sync/atomic"
)

var requestLine = regexp.MustCompile(`^(GET|POST) /`)

// Balancer listens on loopback.
type Balancer struct {
	listener net.Listener
	nodes    []string
	stop     context.CancelFunc
	running  sync.WaitGroup
}

// New spreads requests over two nodes, which the caller starts at [Balancer.Nodes].
func New() (*Balancer, error) {
	l, err := (&net.ListenConfig{}).Listen(context.Background(), "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}

	// The nodes have the balancer's port, since a Host without a port gets the node's in queue URLs.
	port := strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
	nodes := []string{"127.0.0.2:" + port, "127.0.0.3:" + port}

	ctx, stop := context.WithCancel(context.Background())
	d := &Balancer{listener: l, nodes: nodes, stop: stop}
	d.running.Go(func() {
		for n := 0; ; n++ {
			client, err := l.Accept()
			if err != nil {
				return
			}
			d.running.Go(func() { d.forward(ctx, &caller{conn: client}, n%len(nodes)) })
		}
	})
	return d, nil
}

// Nodes returns the addresses at which the nodes must listen.
func (b *Balancer) Nodes() []string { return b.nodes }

// URL is the endpoint for clients.
func (b *Balancer) URL() string { return "http://" + b.listener.Addr().String() }

// Close ends all connections.
func (b *Balancer) Close() error {
	defer b.running.Wait()
	b.stop()
	return b.listener.Close()
}

// caller is a client's connection, and whether its last request has a response.
type caller struct {
	conn     net.Conn
	answered atomic.Bool
}

// Write forwards part of a response to the client.
func (c *caller) Write(p []byte) (int, error) {
	c.answered.Store(true)
	return c.conn.Write(p)
}

// forward relays a client's requests to alternating nodes, starting with node turn, until the client
// disconnects or an error occurs.
func (b *Balancer) forward(ctx context.Context, c *caller, turn int) {
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	context.AfterFunc(ctx, func() { _ = c.conn.Close() })

	nodes := make([]net.Conn, len(b.nodes))
	for buffer := make([]byte, 64<<10); ; {
		n, err := c.conn.Read(buffer)
		if err != nil {
			return
		}

		if requestLine.Match(buffer[:n]) && c.answered.Swap(false) {
			turn = (turn + 1) % len(nodes)
		}
		if nodes[turn] == nil {
			if nodes[turn], err = b.connect(ctx, c, turn); err != nil {
				return
			}
		}
		_, _ = nodes[turn].Write(buffer[:n]) // a node that stops reading may have answered
	}
}

// connect dials a node, and copies its responses and its EOF to the client.
func (b *Balancer) connect(ctx context.Context, c *caller, turn int) (net.Conn, error) {
	node, err := (&net.Dialer{}).DialContext(ctx, "tcp", b.nodes[turn])
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = node.Close() })
	b.running.Go(func() {
		_, _ = io.Copy(c, node)
		_ = c.conn.(*net.TCPConn).CloseWrite()
	})
	return node, nil
}
