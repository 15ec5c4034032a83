package postgres

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/store/postgres/internal/schema"
)

const (
	// A node's row need not be durable, and must not wait for a standby that is away.
	hastySQL     = `select set_config('synchronous_commit', 'off', true)`
	renewNodeSQL = `insert into node (id, name, version, schema, listens, expires) values ($1, $2, $3, $4, $5, clock_timestamp() + $6)
		on conflict (id) do update set listens = excluded.listens, expires = excluded.expires`
	leaveSQL     = `delete from node where id = $1`
	buryNodesSQL = `delete from node where id = any(array(
		select id from node where id > 0 and expires < clock_timestamp() for update skip locked))`
)

// A node renews its row after renewPause, and counts as alive for nodeLife from then.
const (
	renewPause = 5 * time.Second
	nodeLife   = 15 * time.Second
)

// node is this store's membership in the cluster. Notifications announce its
// commits within milliseconds. The heartbeat finds missed ones within a second.
type node struct {
	store *Store
	id    int64
	// listens is true while news of other nodes can arrive.
	listens atomic.Bool
	living  atomic.Pointer[members]
	// hurry asks for a beat now.
	hurry     bell
	news      news
	revisions revisions
	// census acts as a lock: it holds the value while the value is not in use.
	census  chan *census
	holdups holdups
	stop    context.CancelFunc
	running sync.WaitGroup
}

// members are the living nodes, this one included.
type members struct {
	count    int
	versions map[string]int
}

func newNode(s *Store) *node {
	n := &node{store: s, id: rand.Int64() | 1, hurry: make(bell, 1), census: make(chan *census, 1)}
	n.news.reports = map[engine.QueueID]newsItem{}
	n.news.ready = make(bell, 1)
	n.revisions.latest.node = n.id
	n.census <- &census{queues: map[int64]counted{}}
	n.living.Store(&members{1, map[string]int{s.o.Version: 1}})
	return n
}

// channel is what the nodes of one schema notify each other on. It changes when the schema
// is restored from a dump.
func (n *node) channel() string { return fmt.Sprintf("queues_%d", uint64(n.store.lockKey(0))>>32) }

// Nodes returns how many nodes were alive at the last beat, this one included.
func (s *Store) Nodes() int { return s.node.living.Load().count }

// startNode joins the other nodes. It listens before it announces itself, so it
// misses nothing.
func (s *Store) startNode(ctx context.Context) error {
	n := s.node
	l := &listener{node: n}
	h := &heart{node: n}
	if !s.o.NoListen {
		l.open(ctx)
	}
	if err := s.with(ctx, h.pulse); err != nil {
		l.close()
		return err
	}
	ctx, n.stop = context.WithCancel(context.WithoutCancel(ctx))
	n.running.Go(func() { h.run(ctx) })
	n.running.Go(func() { n.publish(ctx) })
	if !s.o.NoListen {
		n.running.Go(func() { l.run(ctx) })
	}
	return nil
}

// stopNode leaves, so that the others take over its share and its work at once.
func (s *Store) stopNode() {
	n := s.node
	if n.stop == nil {
		return
	}
	n.stop()
	n.running.Wait()
	last := n.news.take()
	last.about |= aboutNodes
	ctx, cancel := context.WithTimeout(context.Background(), beatPause)
	defer cancel()
	err := s.with(ctx, func(_ context.Context, c *conn) error {
		var b pgx.Batch
		b.Queue(leaveSQL, n.id)
		n.notify(&b, last)
		return c.SendBatch(ctx, &b).Close()
	})
	if err != nil {
		s.log.Debug("the node could not sign off, and its row will expire", slog.Any("error", err))
	}
}

// renew writes the node's row. With greet the others read the node table at once.
func (n *node) renew(ctx context.Context, c *conn, listens, greet bool) error {
	host, _ := os.Hostname() // the name is only for people
	var b pgx.Batch
	b.Queue(renewNodeSQL, n.id, fmt.Sprintf("%s, process %d", host, os.Getpid()), n.store.o.Version, schema.Version, listens, nodeLife)
	if greet {
		b.Queue(buryNodesSQL)
		n.notify(&b, bulletin{about: aboutNodes})
	} else {
		b.Queue(hastySQL)
	}
	return c.SendBatch(ctx, &b).Close()
}

// bell holds a token after it has rung.
type bell chan struct{}

func (b bell) ring() {
	select {
	case b <- struct{}{}:
	default:
	}
}

// after waits on the machine's clock, not the store's.
func after(d time.Duration) <-chan time.Time {
	return time.After(d) //nolint:forbidigo // nodes hear of each other in real time
}

// rest waits until the time is over or the context ends.
func rest(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-after(d):
	}
}

// elapsed reports whether a span has passed since a time, or the clock was set back.
func elapsed(since, now, span int64) bool { return now-since >= span || now < since }
