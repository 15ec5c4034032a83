package gateway

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"queues/engine"
)

// limitedListener bounds the open connections of a listener.
type limitedListener struct {
	net.Listener
	conns *connections
	// writeTimeout is the time that a peer gets to read.
	writeTimeout time.Duration
	// tls is nil for plain HTTP. handshakeTimeout limits the server's writes during the
	// handshake.
	tls              *tls.Config
	handshakeTimeout time.Duration
	// handedOver is true once handOver has released the port.
	handedOver atomic.Bool
	// open is canceled by Close, which calls cancel.
	open   context.Context
	cancel context.CancelFunc
	// onFirstRead, if set, receives the result of each connection's first read.
	onFirstRead func(remote string, read []byte, err error)
}

// Accept returns the next connection, wrapped for TLS if configured. At the connection limit it waits, so
// that further clients queue up in the kernel.
func (l *limitedListener) Accept() (net.Conn, error) {
	if !l.conns.acquire(l.open) {
		return nil, net.ErrClosed
	}

	c, err := l.Listener.Accept()
	if err != nil {
		l.conns.release()
		return nil, l.acceptError(err)
	}

	if l.tls != nil {
		c = newSecureConn(c, l.tls)
		// If the deadline cannot be set, the connection is broken and its first read fails.
		_ = c.SetWriteDeadline(time.Now().Add(l.handshakeTimeout))
	}
	return newConn(c, l), nil
}

// connections are the open connections of a server. A persistent connection may stay open between requests
// and wait in long polls. Every other connection serves one request, so that waiting clients get their turn.
type connections struct {
	// slots and descriptors count each open connection, and the connection that Accept waits for. Other
	// servers may share descriptors.
	slots         *semaphore.Weighted
	descriptors   *Descriptors
	maxPersistent int
	limitLog      *engine.LimitLog

	mu         sync.Mutex
	all        map[*countedConn]struct{}
	persistent int
}

func newConnections(l Limits, limitLog *engine.LimitLog) *connections {
	total := l.MaxConnections + l.SpareConnections
	spare := cmp.Or(l.SpareConnections, l.MaxConnections/4)

	return &connections{
		slots:         semaphore.NewWeighted(int64(total)),
		descriptors:   cmp.Or(l.Descriptors, NewDescriptors(total, spare)),
		maxPersistent: total - spare,
		limitLog:      limitLog,
		all:           make(map[*countedConn]struct{}),
	}
}

// acquire waits until another connection may be opened. It returns false if the listener, whose context is ctx,
// closes first.
func (c *connections) acquire(ctx context.Context) bool {
	for _, s := range []*semaphore.Weighted{c.slots, c.descriptors.open} {
		if !s.TryAcquire(1) {
			c.limitLog.Record(engine.LimitConnections)
			if s.Acquire(ctx, 1) != nil {
				return false
			}
		}
	}
	return true
}

func (c *connections) release() {
	c.descriptors.open.Release(1)
	c.slots.Release(1)
}

func (c *connections) add(conn *countedConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all[conn] = struct{}{}
}

func (c *connections) remove(conn *countedConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.all, conn)
	if conn.isPersistent.Load() {
		c.persistent--
		c.descriptors.persistent.Release(1)
	}
	c.release()
}

func (c *connections) count() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.all)
}

// makePersistent makes conn persistent unless limit connections already are, or the shared descriptors have no
// room. It returns false only if a limit is in the way, so it returns true if conn is nil or closed.
func (c *connections) makePersistent(conn *countedConn, limit int) bool {
	if conn == nil || conn.isPersistent.Load() {
		return true
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if _, open := c.all[conn]; !open || conn.isPersistent.Load() {
		return true
	}
	if c.persistent >= limit || !c.descriptors.persistent.TryAcquire(1) {
		return false
	}

	conn.isPersistent.Store(true)
	c.persistent++
	return true
}

// HoldConnection makes the request's connection persistent if there is room, and reports whether it is
// persistent. If it is not, the request must end soon, because other clients may be waiting to connect. Call it
// only for an authorized request. It implements [engine.Poller].
func (ex *Exchange) HoldConnection() bool {
	c := ex.server.conns
	held := c.makePersistent(ex.conn, c.maxPersistent)
	if !held {
		c.limitLog.Record(engine.LimitConnections)
	}
	return held
}

// CloseIfFirstRequest closes a connection without TLS after the response, if this is its first request. Use it for
// a call that programs make before they fork. Their processes would otherwise share the connection and read each
// other's responses. With TLS, a shared connection fails instead, and the clients reconnect.
func (ex *Exchange) CloseIfFirstRequest() {
	if ex.conn != nil {
		_, isTLS := ex.conn.Conn.(*secureConn)
		ex.closesConnection = !isTLS && !ex.conn.isReused
	}
}

// keepsConnection reports whether the connection stays open after the response.
func (ex *Exchange) keepsConnection() bool {
	if ex.Request.Close || ex.closesConnection {
		return false
	}
	if c := ex.server.conns; ex.isUnverified() {
		// Some correct calls need no credentials, but strangers must not take all persistent connections.
		return c.makePersistent(ex.conn, c.maxPersistent/4)
	}
	return ex.HoldConnection()
}

// closeUnused closes the connections that have never carried a request. Most Go
// clients have one, and net/http waits five seconds for it when it stops.
func (c *connections) closeUnused() {
	c.closeAll(func(conn *countedConn) bool { return conn.idle.CompareAndSwap(unused, closing) })
}

// closeAll closes the connections for which eligible, which runs under c.mu, returns true.
func (c *connections) closeAll(eligible func(*countedConn) bool) {
	var found []*countedConn
	c.mu.Lock()
	for conn := range c.all {
		if eligible(conn) {
			found = append(found, conn)
		}
	}
	c.mu.Unlock()

	for _, conn := range found {
		_ = conn.Close() // its reader closes it too
	}
}

// trackState is the ConnState hook. It tracks the start and end of requests.
func trackState(c net.Conn, state http.ConnState) {
	if conn, ok := c.(*countedConn); ok {
		switch state {
		case http.StateActive:
			conn.inHeaders = false
			conn.isAccepted.Store(false)
			if conn.idle.Swap(0) == closing {
				_ = conn.Close() // cancels the request before it has any effect
			}
		case http.StateIdle:
			conn.inHeaders = true
			conn.lines = 0
			conn.idle.Store(max(1, int64(time.Since(conn.opened))))
		}
	}
}
