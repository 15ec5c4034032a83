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

// goIdle is a little less than the 90 seconds after which Go closes an idle connection.
const goIdle = 80 * time.Second

// roster tracks one worker for each connection that has requested a batch.
type roster struct {
	pool *consumer.Workers
	// open is canceled by close when the server stops.
	open  context.Context
	close context.CancelFunc

	mu      sync.Mutex
	members map[context.Context]*member
}

// member is the worker of one connection.
type member struct {
	*consumer.Worker
	client, host string
	// began and due are the wall-clock start and deadline of its last batch. The roster's lock
	// guards them.
	began, due time.Time
}

func newRoster(pool *consumer.Workers) *roster {
	r := &roster{pool: pool, members: map[context.Context]*member{}}
	r.open, r.close = context.WithCancel(context.Background())
	return r
}

// next waits for a batch for the request's connection, and says when its answer is due.
func (r *roster) next(x *gateway.Exchange) (*consumer.Call, time.Time, error) {
	m := r.memberOf(x)
	call, err := m.Next(x.Request.Context())
	if err != nil {
		return nil, time.Time{}, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	// The engine may use the database's clock, but a function uses the wall clock.
	m.began = time.Now()
	m.due = m.began.Add(call.Deadline.Sub(call.Sent))
	return call, m.due, nil
}

func (r *roster) memberOf(x *gateway.Exchange) *member {
	conn := x.Connection()
	r.mu.Lock()
	defer r.mu.Unlock()
	m := r.members[conn]
	if m == nil {
		m = &member{client: brief(x.Request.UserAgent())}
		m.host, _, _ = net.SplitHostPort(x.Request.RemoteAddr) // the listener has checked it
		m.Worker = r.pool.Join(m.client, x.Request.RemoteAddr)
		r.members[conn] = m
		go r.watch(conn, m)
	}
	return m
}

// watch ends a worker when its connection is closed and no answer can come any more.
func (r *roster) watch(conn context.Context, m *member) {
	defer m.Leave()
	select {
	case <-conn.Done():
	case <-r.open.Done():
	}
	r.mu.Lock()
	delete(r.members, conn)
	dead, due := r.isDead(m), m.due
	r.mu.Unlock()
	if dead {
		return
	}
	ctx, cancel := context.WithDeadline(r.open, due)
	defer cancel()
	for _, call := range m.Calls() {
		select {
		case <-call.Done():
		case <-ctx.Done():
		}
	}
}

// isDead reports whether a member's closed connection proves that its process exited.
func (r *roster) isDead(m *member) bool {
	switch program, _, _ := strings.Cut(m.client, "/"); program {
	case "aws-lambda-nodejs", "aws-lambda-python", "AWS_Lambda_Cpp":
		return true
	case "aws-lambda-go":
		// With concurrent calls, a Go client also closes surplus idle connections.
		for _, other := range r.members {
			if other.host == m.host && other.client == m.client {
				return false
			}
		}
		return time.Since(m.began) < goIdle
	}
	return false
}
