package gateway

import "time"

// admissionTime is about how long a new connection waits in the kernel while long polls fill the spare
// connections. It is also the shortest interval at which a client over the limit can poll.
const admissionTime = time.Second

// pause returns how long a long poll stays on a spare connection before it ends the oldest poll. Without
// a pause, the client of that poll would reconnect and end the next poll in a busy loop. The pause shrinks
// as the listen backlog grows, because deletes wait in that backlog too.
func (c *connections) pause() time.Duration {
	return admissionTime * SpareConnections / time.Duration(SpareConnections+c.backlog.Load())
}

// BeginPoll records that the request is a long poll that has found no messages. The returned channel is
// closed if the poll must end early, to free its connection. It implements [engine.Poller].
func (x *Exchange) BeginPoll() <-chan struct{} {
	conn := x.conn
	if conn == nil {
		return nil
	}
	c := conn.conns
	c.mu.Lock()
	defer c.mu.Unlock()
	if conn.interrupt == nil {
		conn.interrupt = make(chan struct{})
	}
	if _, open := c.all[conn]; !open || conn.interrupted {
		return conn.interrupt
	}
	if !conn.isSpare.Load() {
		conn.poll = c.polls.PushBack(conn)
		return conn.interrupt
	}
	mayEndPoll := !x.isUnverified()
	conn.pause = time.AfterFunc(c.pause()-time.Since(conn.opened), func() { c.endPause(conn, mayEndPoll) })
	return conn.interrupt
}

// EndPoll records that the long poll no longer waits.
func (x *Exchange) EndPoll() {
	if conn := x.conn; conn != nil {
		conn.conns.mu.Lock()
		defer conn.conns.mu.Unlock()
		conn.conns.forgetPoll(conn)
	}
}

// HoldConnection reports whether the request's connection is within the connection limit, so that the
// request may take long without delaying new connections. If necessary, an authenticated request takes the
// place of the oldest long poll.
func (x *Exchange) HoldConnection() bool {
	conn := x.conn
	if conn == nil || !conn.isSpare.Load() {
		return true
	}
	conn.conns.mu.Lock()
	defer conn.conns.mu.Unlock()
	return conn.conns.promote(conn, !x.isUnverified())
}

// endPause lets the long poll on a spare connection take the place of the oldest poll. If it cannot, the
// poll itself ends.
func (c *connections) endPause(conn *countedConn, mayEndPoll bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if conn.pause == nil { // the poll returned while the timer fired
		return
	}
	conn.pause = nil
	if c.promote(conn, mayEndPoll) {
		conn.poll = c.polls.PushBack(conn)
	} else {
		c.interruptPoll(conn)
	}
}

// promote turns a spare connection into a regular connection, and reports whether conn is now regular. If
// there is no capacity and mayEndPoll is true, the oldest long poll gives up its place. c.mu must be held.
func (c *connections) promote(conn *countedConn, mayEndPoll bool) bool {
	if !conn.isSpare.Load() {
		return true
	}
	if _, open := c.all[conn]; !open || conn.interrupted {
		return false
	}
	if c.admitted >= c.max {
		if !mayEndPoll || c.polls.Len() == 0 {
			return false
		}
		oldest := c.polls.Front().Value.(*countedConn)
		oldest.isSpare.Store(true)
		c.admitted--
		c.interruptPoll(oldest)
	}
	conn.isSpare.Store(false)
	c.admitted++
	return true
}

// interruptPoll ends the long poll of a spare connection, which closes after the response. c.mu must be held.
func (c *connections) interruptPoll(conn *countedConn) {
	c.forgetPoll(conn)
	conn.interrupted = true
	close(conn.interrupt)
}

// forgetPoll removes the connection's long poll, if it has one. c.mu must be held.
func (c *connections) forgetPoll(conn *countedConn) {
	if conn.poll != nil {
		c.polls.Remove(conn.poll)
		conn.poll = nil
	}
	if conn.pause != nil {
		conn.pause.Stop()
		conn.pause = nil
	}
}
