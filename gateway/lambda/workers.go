package lambda

import (
	"context"
	"net"
	"strings"
	"sync"
	"time"

	"queues/engine/consumer"
	"queues/gateway"
)

// goIdleTimeout is a little less than the 90 seconds after which Go closes an idle connection.
const goIdleTimeout = 80 * time.Second

// workerSet tracks one worker for each connection that has requested a batch.
type workerSet struct {
	pool *consumer.Workers
	// open is canceled by close when the server stops.
	open  context.Context
	close context.CancelFunc

	mu           sync.Mutex
	byConnection map[context.Context]*worker
}

// worker is the client at the other end of one connection.
type worker struct {
	*consumer.Worker
	client string
	host   string
	// started and deadline are the wall-clock start and deadline of its last batch. The set's lock
	// guards them.
	started  time.Time
	deadline time.Time
}

func newWorkerSet(pool *consumer.Workers) *workerSet {
	s := &workerSet{pool: pool, byConnection: map[context.Context]*worker{}}
	s.open, s.close = context.WithCancel(context.Background())
	return s
}

// next waits for a batch for the request's connection, and returns it with its deadline.
func (s *workerSet) next(x *gateway.Exchange) (*consumer.Call, time.Time, error) {
	w := s.workerOf(x)
	call, err := w.Next(x.Request.Context())
	if err != nil {
		return nil, time.Time{}, err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	// The engine may use the database's clock, but a function uses the wall clock.
	w.started = time.Now()
	w.deadline = w.started.Add(call.Deadline.Sub(call.Sent))
	return call, w.deadline, nil
}

// workerOf returns the worker for the request's connection. On the first request it adds a new worker to
// the pool.
func (s *workerSet) workerOf(x *gateway.Exchange) *worker {
	conn := x.Connection()
	s.mu.Lock()
	defer s.mu.Unlock()

	w := s.byConnection[conn]
	if w == nil {
		w = &worker{client: printable(x.Request.UserAgent(), maxNameLength)}
		w.host, _, _ = net.SplitHostPort(x.Request.RemoteAddr) // the listener has checked it
		w.Worker = s.pool.Join(w.client, x.Request.RemoteAddr)
		s.byConnection[conn] = w
		go s.watch(conn, w)
	}
	return w
}

// watch removes a worker from the pool after its connection closes. If the process may still be alive, it
// first waits for the worker's invocations to finish or time out.
func (s *workerSet) watch(conn context.Context, w *worker) {
	defer w.Leave()
	select {
	case <-conn.Done():
	case <-s.open.Done():
	}

	defer s.forget(conn) // isDead must see this worker while its invocations are running
	s.mu.Lock()
	dead := s.isDead(w)
	deadline := w.deadline
	s.mu.Unlock()
	if dead {
		return
	}

	ctx, cancel := context.WithDeadline(s.open, deadline)
	defer cancel()
	for _, call := range w.Calls() {
		select {
		case <-call.Done():
		case <-ctx.Done():
		}
	}
}

func (s *workerSet) forget(conn context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.byConnection, conn)
}

// isDead reports whether a worker's closed connection proves that its process exited.
func (s *workerSet) isDead(w *worker) bool {
	switch program, _, _ := strings.Cut(w.client, "/"); program {
	case "aws-lambda-nodejs", "aws-lambda-python", "AWS_Lambda_Cpp":
		return true
	case "aws-lambda-go":
		// With concurrent invocations, a Go client also closes surplus idle connections. The connections
		// that it keeps may never have requested a batch.
		return !s.mayBeConcurrent(w) && time.Since(w.started) < goIdleTimeout
	}
	return false
}

// mayBeConcurrent reports whether w's process may have another call or connection.
func (s *workerSet) mayBeConcurrent(w *worker) bool {
	for _, other := range s.byConnection {
		if other != w && other.host == w.host && other.client == w.client {
			return true
		}
	}
	return len(w.Calls()) > 1
}
