package integration

import (
	"context"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"queues/cmd/queues/dev"
	"queues/cmd/queues/server"
	"queues/engine/store/sqlite/sqlitetest"
)

// apiAddr is the address that a server in a bubble reports.
var apiAddr = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 9324}

// pipeListener accepts in-memory connections. Unlike a real socket, a blocked pipe lets the time in a
// synctest bubble advance.
type pipeListener struct {
	conns chan net.Conn
	done  chan struct{}
	once  sync.Once
}

func newPipeListener() *pipeListener {
	return &pipeListener{conns: make(chan net.Conn), done: make(chan struct{})}
}

// Accept returns the server's end of the next connection.
func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

// Close ends Accept.
func (l *pipeListener) Close() error {
	l.once.Do(func() { close(l.done) })
	return nil
}

// Addr is a TCP address, as that of a real listener.
func (l *pipeListener) Addr() net.Addr { return apiAddr }

// dial returns the client's end of a new connection.
func (l *pipeListener) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	client, serverEnd := net.Pipe()
	select {
	case l.conns <- serverEnd:
		return client, nil
	case <-l.done:
		return nil, net.ErrClosed
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// vanishing returns a client connection and a function that simulates the client losing power. The server
// sees no close, and notices only when a write fails.
func (l *pipeListener) vanishing() (c net.Conn, vanish func()) {
	client, serverEnd := net.Pipe()
	s := &unreachable{Conn: serverEnd}
	l.conns <- s
	return client, func() { s.gone.Store(true) }
}

// unreachable is the server's end of a connection to a host that can vanish.
type unreachable struct {
	net.Conn
	gone atomic.Bool
}

// Write fails once the host is gone.
func (c *unreachable) Write(p []byte) (int, error) {
	if c.gone.Load() {
		return 0, syscall.EHOSTUNREACH
	}
	return c.Conn.Write(p)
}

// startInProcess runs a server inside the test's bubble until the test ends. It has production settings,
// except that commits do not wait for fsync.
func startInProcess(t *testing.T) *testServer {
	t.Helper()
	s, _ := startInProcessWith(t, server.Config{Data: sqlitetest.Dir(t)})
	return s
}

// runInProcess runs a server in this process until stop, or until the test ends.
func runInProcess(t *testing.T, c server.Config) (stop func()) {
	t.Helper()
	a, err := newServer(overStore(t, c))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	ended := make(chan error, 1)
	go func() { ended <- a.Run(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("the server ended with: %v", err)
		}
	})
	t.Cleanup(stop)
	return stop
}

// startInProcessWith is like startInProcess, but takes a configuration and returns a function that stops
// the server early.
func startInProcessWith(t *testing.T, c server.Config) (s *testServer, stop func()) {
	t.Helper()
	l := newPipeListener()
	c.Sync = "normal"
	c.Listener = l
	c.Admin = "off"
	stop = runInProcess(t, c)
	return &testServer{
		url: "http://" + apiAddr.String(), host: apiAddr.String(), dial: l.dial, vanishing: l.vanishing, data: c.Data, bubble: true,
	}, stop
}

// sharedInProcessServer is the server of the mode inShared. It starts on first use.
type sharedInProcessServer struct {
	once     sync.Once
	listener *pipeListener
	err      error
	cancel   context.CancelFunc
	ended    chan error
}

var sharedInProcess sharedInProcessServer

// get returns the shared server. Call it outside a bubble.
func (s *sharedInProcessServer) get(t *testing.T) *testServer {
	t.Helper()
	s.once.Do(func() { s.err = s.start() })
	if s.err != nil {
		t.Fatal(s.err)
	}
	return &testServer{url: "http://" + apiAddr.String(), host: apiAddr.String(), dial: s.listener.dial}
}

func (s *sharedInProcessServer) start() error {
	s.listener = newPipeListener()
	a, err := server.New(server.Config{Data: filepath.Join(binaryDir, "shared"), Sync: "off", Listener: s.listener, Admin: "off"})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
	s.ended = make(chan error, 1)
	go func() { s.ended <- a.Run(ctx) }()
	return nil
}

// stop stops the shared server, if there is one.
func (s *sharedInProcessServer) stop() error {
	if s.cancel == nil {
		return nil
	}
	s.cancel()
	return <-s.ended
}

// newServer opens a server, through package dev if it has the test bench.
func newServer(c server.Config) (*server.Server, error) {
	if c.TestBench {
		return dev.New(dev.Config{Config: c})
	}
	return server.New(c)
}
