package gateway

import (
	"container/list"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"queues/engine"
	"queues/engine/base/system"
)

// SpareConnections is the number of connections accepted over the limit, so that the server can learn
// what their clients want. A spare connection serves one request, and then closes unless it has taken the
// place of a regular connection.
const SpareConnections = 64

// minIdle is how long a connection must be idle before a new one may evict it. Active
// clients pause for less between requests.
const minIdle = time.Second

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
	closed     chan struct{}
	once       sync.Once
	// onFirstRead, if set, receives the result of each connection's first read.
	onFirstRead func(remote string, read []byte, err error)
}

// connections are the open connections of a server.
type connections struct {
	// max is the limit. Up to spare more connections are accepted.
	max, spare int64
	// minIdle is the minimum idle time for eviction.
	minIdle time.Duration
	// servedFirst evicts connections that were already served first. The others may be
	// about to send a request.
	servedFirst bool
	limitLog    *engine.LimitLog
	open        atomic.Int64
	// backlog is the number of connections that waited in the kernel when the limit was last reached.
	backlog atomic.Int64
	// freed is signaled when a connection closes.
	freed chan struct{}

	mu  sync.Mutex
	all map[*countedConn]struct{}
	// admitted counts the connections in all that are not spare, and known counts those with isKnown.
	admitted, known int64
	// polls lists the regular connections whose long poll can be ended, oldest first.
	polls list.List
}

func newConnections(l Limits) *connections {
	c := &connections{
		max: int64(l.MaxConnections), spare: SpareConnections, minIdle: minIdle,
		freed: make(chan struct{}, 1), all: make(map[*countedConn]struct{}),
	}
	if l.EvictAnyIdle {
		c.spare = 0
		c.minIdle = 0
		c.servedFirst = true
	}
	if l.KeepIdle {
		c.minIdle = l.IdleTimeout
	}
	return c
}

func (c *connections) add(conn *countedConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all[conn] = struct{}{}
	if !conn.isSpare.Load() {
		c.admitted++
	}
}

func (c *connections) remove(conn *countedConn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.all, conn)
	c.forgetPoll(conn)
	if !conn.isSpare.Load() {
		c.admitted--
	}
	if conn.isKnown.Load() {
		c.known--
	}
	c.open.Add(-1)
	select {
	case c.freed <- struct{}{}:
	default:
	}
}

// markKnown records that the server has accepted the request's caller, unless it has not.
func (x *Exchange) markKnown() {
	conn := x.conn
	if conn == nil || conn.isKnown.Load() || x.isUnverified() {
		return
	}
	c := conn.conns
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, open := c.all[conn]; open {
		conn.isKnown.Store(true)
		c.known++
	}
}

// admit tries to find capacity for a spare connection that has sent a request, by evicting a connection that
// is idle or has no verified caller. It never ends a long poll, because the caller is not known yet.
func (c *connections) admit(conn *countedConn) {
	for {
		c.mu.Lock()
		_, open := c.all[conn]
		done := !open || c.promote(conn, false)
		c.mu.Unlock()
		if done || !c.closeLongestIdle(c.givesWayToSpare) {
			return
		}
	}
}

// givesWayToSpare reports whether a connection may be evicted to give its place to a spare connection.
func (c *connections) givesWayToSpare(conn *countedConn, idle time.Duration) bool {
	wasRefused := conn.servedUnverified.Load() && !conn.isKnown.Load()
	return !conn.isSpare.Load() && (idle >= c.minIdle || wasRefused || c.isStalled(conn, idle))
}

// isStalled reports whether a connection has had its chance to present a verified caller. c.mu must be held.
//
// A new connection needs time for its handshake: evicting it would only make its client reconnect and evict
// the next. If most connections are unknown, they are either a flood or real clients that have all connected
// at once. They then get as much time as lets the backlog be accepted within [admissionTime]. Otherwise the
// server is full of real clients, and the time shrinks only when the backlog grows very long.
func (c *connections) isStalled(conn *countedConn, idle time.Duration) bool {
	unknown := int64(len(c.all)) - c.known
	grace := min(minIdle, 16*c.pause())
	if unknown > max(c.spare, c.known) && !conn.isKnown.Load() {
		grace = admissionTime * time.Duration(unknown) / time.Duration(unknown+c.backlog.Load())
	}
	return conn.isUnverified() && idle >= grace
}

// evictionSample is the number of connections that are compared to choose one for eviction. Scanning all
// connections would take quadratic time during a flood. It exceeds SpareConnections, so that every sample
// includes regular connections.
const evictionSample = 2 * SpareConnections

// closeIdle closes a connection that has been idle for atLeast, and reports whether it
// found one.
func (c *connections) closeIdle(atLeast time.Duration) bool {
	return c.closeLongestIdle(func(_ *countedConn, idle time.Duration) bool { return idle >= atLeast })
}

// closeLongestIdle closes the eligible connection that has been idle longest, and reports
// whether it found one. eligible runs under c.mu. The client reconnects, as after an idle
// timeout. A request that races with the close has a canceled context and is not executed.
func (c *connections) closeLongestIdle(eligible func(conn *countedConn, idle time.Duration) bool) bool {
	for {
		conn, state := c.longestIdle(eligible)
		if conn == nil {
			return false
		}
		// A request may have begun meanwhile. If it lost its response, its client would repeat the send.
		if conn.idle.CompareAndSwap(state, evicted) {
			conn.evict()
			return true
		}
	}
}

// longestIdle returns the connection that closeLongestIdle should close, or nil, and the value of its idle field.
func (c *connections) longestIdle(eligible func(conn *countedConn, idle time.Duration) bool) (found *countedConn, foundState int64) {
	var longest time.Duration
	var foundServed bool
	c.mu.Lock()
	defer c.mu.Unlock()
	sampled := 0
	for conn := range c.all {
		state := conn.idle.Load()
		idle, served := conn.idleFor(state)
		served = served && c.servedFirst
		better := idle >= longest
		if served != foundServed {
			better = served
		}
		if idle > 0 && better && eligible(conn, idle) && !conn.hasUnreadRequest() {
			found = conn
			foundState = state
			longest = idle
			foundServed = served
		}
		sampled++
		if sampled == evictionSample {
			break
		}
	}
	return found, foundState
}

// hasUnreadRequest reports whether a known client waits for the server to read its next request. After the server
// has stalled, such a connection only appears to be idle.
func (c *countedConn) hasUnreadRequest() bool {
	conn := c.Conn
	if secure, ok := conn.(*secureConn); ok {
		conn = secure.raw.Conn
	}
	socket, ok := conn.(syscall.Conn)
	return ok && c.isKnown.Load() && !c.isUnverified() && system.Readable(socket) && !c.hungUp()
}

// closeUnused closes the connections that have never carried a request. Most Go
// clients have one, and net/http waits five seconds for it when it stops.
func (c *connections) closeUnused() {
	c.closeAll(func(conn *countedConn) bool { return conn.idle.CompareAndSwap(unused, evicted) })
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
		conn.evict()
	}
}

// idleFor returns how long the connection has been idle, or zero during a request, and
// whether it has been served before. state is a value of c.idle.
func (c *countedConn) idleFor(state int64) (waited time.Duration, served bool) {
	if state == 0 || state == evicted {
		return 0, false
	}
	return time.Since(c.opened) - time.Duration(state).Abs(), state > 0
}

// setIdle sets c.idle. It completes an eviction that has begun, so that the current request is canceled before
// it has any effect.
func (c *countedConn) setIdle(state int64) {
	if c.idle.Swap(state) == evicted {
		c.evict()
	}
}

// isUnverified reports whether the connection has no verified caller: it has not sent a request yet, its
// current request allows eviction, or its last request was unauthenticated.
func (c *countedConn) isUnverified() bool { return c.idle.Load() < 0 || c.servedUnverified.Load() }

// trackState is the ConnState hook. It tracks the start and end of requests.
func trackState(c net.Conn, state http.ConnState) {
	if conn, ok := c.(*countedConn); ok {
		switch state {
		case http.StateActive:
			conn.inHeaders = false
			conn.setIdle(0)
			conn.servedUnverified.Store(false)
		case http.StateIdle:
			conn.inHeaders = true
			conn.lines = 0
			conn.setIdle(max(1, int64(time.Since(conn.opened))))
		}
	}
}

// allowEviction marks the connection as idle during a request, so that it can be evicted.
func (c *countedConn) allowEviction() {
	if c != nil {
		c.setIdle(min(unused-1, -int64(time.Since(c.opened))))
	}
}

// preventEviction marks the connection as busy again after allowEviction.
func (c *countedConn) preventEviction() {
	if c != nil {
		c.setIdle(0)
	}
}

// Accept returns the next connection, wrapped for TLS if configured. If all regular and spare connections
// are in use, it waits, so that further clients queue up in the kernel.
func (l *limitedListener) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			return nil, l.acceptError(err)
		}
		if !l.makeRoom() {
			_ = c.Close()
			continue
		}
		if l.tls != nil {
			c = newSecureConn(c, l.tls)
			_ = c.SetWriteDeadline(time.Now().Add(l.handshakeTimeout)) // or its first read fails
		}
		return newConn(c, l, l.conns.open.Add(1) > l.conns.max), nil
	}
}

// evictionInterval is how often a waiting Accept looks again for a connection to evict.
const evictionInterval = 20 * time.Millisecond

// makeRoom waits until one more connection may be opened, and evicts an idle or stalled connection if
// necessary. It returns false if the listener closes, or if a port without spare connections is full.
func (l *limitedListener) makeRoom() bool {
	c := l.conns
	for c.open.Load() >= c.max && !c.closeIdle(c.minIdle) {
		if c.spare == 0 {
			return false
		}
		c.limitLog.Record(engine.LimitConnections)
		c.backlog.Store(l.backlog())
		if c.open.Load() < c.max+c.spare || c.closeLongestIdle(c.isStalled) {
			break
		}
		select {
		case <-c.freed:
		case <-time.After(evictionInterval):
		case <-l.closed:
			return false
		}
	}
	return true
}

// backlog returns how many connections wait to be accepted, or an estimate if the system does not say.
func (l *limitedListener) backlog() int64 {
	if socket, ok := l.Listener.(syscall.Conn); ok {
		if n, ok := system.Backlog(socket); ok {
			return int64(n)
		}
	}
	return 3 * SpareConnections
}
