package postgres

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"queues/engine/base/realtime"
)

const (
	// connectionWait is how long a call waits for a connection, and operationTimeout how long it may use it.
	connectionWait   = 2 * time.Second
	operationTimeout = 15 * time.Second
	// redialPause is the time between two connection attempts.
	redialPause = 100 * time.Millisecond
	// checkAfterIdle is how long after the start of its last use a connection is checked before the next.
	checkAfterIdle = 3 * time.Second
	// sharedConnections limits the connections in use outside the workers.
	sharedConnections = 4
)

var errNoConnection = errors.New("no connection to the database")

// pool keeps the connections of a node. It dials one at a time, in the
// background, and a call takes the first that is free. So a database that
// admits no more clients only slows the node down, and a recovering one sees no
// connection storm. The pool of pgx would fail the call instead.
type pool struct {
	dial     func(context.Context) (*conn, error)
	maxConns int
	ctx      context.Context
	stop     context.CancelFunc
	tasks    sync.WaitGroup

	mu      sync.Mutex
	all     map[*conn]struct{}
	idle    []*conn
	dialing bool
	failure error         // of the last dial
	changed chan struct{} // nil while nobody waits
}

func newPool(maxConns int, dial func(context.Context) (*conn, error)) *pool {
	p := &pool{dial: dial, maxConns: maxConns, all: make(map[*conn]struct{})}
	p.ctx, p.stop = context.WithCancel(context.Background())
	return p
}

// take returns a live connection, waiting for one if necessary. It returns Unavailable if ctx is done
// first.
func (p *pool) take(ctx context.Context) (*conn, error) {
	for ctx.Err() == nil {
		c, changed := p.pop()
		switch {
		case c == nil:
			select {
			case <-changed:
			case <-ctx.Done():
			}
		case c.hungUp():
			p.discard(c)
		case time.Since(c.used) > checkAfterIdle && !c.isUsable():
			p.discard(c)
			p.discardIdle() // the remaining connections probably have the same problem
		default:
			c.used = time.Now()
			return c, nil
		}
	}
	return nil, p.noConnection()
}

// noConnection returns the error of a call that got no connection.
func (p *pool) noConnection() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failure == nil {
		return unavailable(errNoConnection)
	}
	return unavailable(fmt.Errorf("%w: %w", errNoConnection, p.failure))
}

// pop removes and returns the most recently used idle connection. If there is none, it starts dialing if
// the pool can grow, and returns a channel that is closed when the caller should retry.
func (p *pool) pop() (*conn, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if last := len(p.idle) - 1; last >= 0 {
		c := p.idle[last]
		p.idle = p.idle[:last]
		return c, nil
	}

	if !p.dialing && len(p.all) < p.maxConns && p.ctx.Err() == nil {
		p.dialing = true
		p.tasks.Go(p.grow)
	}

	if p.changed == nil {
		p.changed = make(chan struct{})
	}
	return nil, p.changed
}

func (p *pool) grow() {
	ctx, cancel := context.WithTimeout(p.ctx, operationTimeout)
	defer cancel()

	c, err := p.dial(ctx)
	if err == nil {
		p.put(c)
	} else {
		realtime.Sleep(p.ctx, redialPause)
	}

	p.change(func() {
		p.dialing = false
		p.failure = err
	})
}

// change runs fn under the lock, and wakes the waiters.
func (p *pool) change(fn func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	fn()
	if p.changed != nil {
		close(p.changed)
		p.changed = nil
	}
}

func (p *pool) put(c *conn) {
	if c.used.IsZero() {
		c.used = time.Now()
	}
	p.change(func() {
		p.all[c] = struct{}{}
		p.idle = append(p.idle, c)
	})
}

func (p *pool) discard(c *conn) {
	c.close()
	p.change(func() { delete(p.all, c) })
}

func (p *pool) discardIdle() {
	var idle []*conn
	p.change(func() {
		idle = p.idle
		p.idle = nil
	})
	for _, c := range idle {
		p.discard(c)
	}
}

// closeSockets closes the sockets of all connections, even those in use. It skips the given connection,
// which may be nil.
func (p *pool) closeSockets(except *conn) {
	var all []*conn
	p.change(func() { all = slices.Collect(maps.Keys(p.all)) })
	for _, c := range all {
		if c != except {
			_ = c.socket().Close() // fails only if it is closed already
		}
	}
}

// background runs task in a new goroutine, unless the pool is closed. [pool.close] cancels the task's
// context and waits for it.
func (p *pool) background(task func(context.Context)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ctx.Err() == nil {
		p.tasks.Go(func() { task(p.ctx) })
	}
}

// release rolls back any open transaction and returns a connection to the pool. It discards the connection
// if it is broken, or if err, the result of its last use, shows that the server is read-only.
func (p *pool) release(ctx context.Context, c *conn, err error) {
	reusable := !c.IsClosed() && !c.PgConn().IsBusy() && sqlState(err) != stateReadOnly
	if reusable && c.PgConn().TxStatus() != 'I' {
		_, err := c.Exec(ctx, "rollback")
		reusable = err == nil
	}
	if reusable {
		p.put(c)
		return
	}

	p.discard(c)
	if sqlState(err) == stateReadOnly {
		p.discardIdle() // their server is no longer the primary
	}
}

// close ends all connections. None may be in use.
func (p *pool) close() {
	p.change(p.stop)
	p.tasks.Wait()
	p.discardIdle()
}

// withConn runs fn on a shared connection and rolls back any transaction that fn leaves open. Canceling ctx
// only interrupts the wait for a connection, because a canceled commit would have an unknown outcome. All
// errors except the context's wrap an [engine.Error].
func (d *driver) withConn(ctx context.Context, fn func(ctx context.Context, c *conn) error) error {
	wait, cancel := context.WithTimeout(ctx, connectionWait)
	defer cancel()
	select {
	case d.shared <- struct{}{}:
		defer func() { <-d.shared }()
	case <-wait.Done():
	}
	return d.runOnConn(ctx, wait, fn)
}

// withReservedConn is like [driver.withConn], but bypasses the limit on shared connections. It is for
// callers, such as the store's workers, for which the pool reserves capacity.
func (d *driver) withReservedConn(ctx context.Context, fn func(ctx context.Context, c *conn) error) error {
	wait, cancel := context.WithTimeout(ctx, connectionWait)
	defer cancel()
	return d.runOnConn(ctx, wait, fn)
}

// runOnConn waits for a connection until wait is done, and runs fn on it for at most operationTimeout. It
// starts the watchdog if fn is slow, and records the result in the node's health.
func (d *driver) runOnConn(ctx, wait context.Context, fn func(ctx context.Context, c *conn) error) (err error) {
	c, err := d.pool.take(wait)
	if err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		d.recordResult(err)
		return err
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), operationTimeout)
	defer cancel()
	defer time.AfterFunc(slowWork, func() { d.watch(ctx) }).Stop()
	defer func() { d.pool.release(ctx, c, err) }()

	err = classify(fn(ctx, c))
	d.recordResult(err)
	return err
}

// connector is a function, such as [driver.withConn], that runs a callback on a pooled connection.
type connector func(context.Context, func(context.Context, *conn) error) error

// retrying runs fn on a connection from the given connector. It makes up to three attempts while the error
// is [retryable].
func retrying(ctx context.Context, with connector, fn func(context.Context, *conn) error) error {
	const maxTries = 3
	for tries := 1; ; tries++ {
		if err := with(ctx, fn); err == nil || !retryable(err) || tries == maxTries {
			return err
		}
	}
}
