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
)

const (
	// A node's row need not be durable, and writing it must not wait for an unreachable standby.
	asyncCommitSQL = `select set_config('synchronous_commit', 'off', true)`
	renewNodeSQL   = `insert into nodes (id, name, version, listens, expires) values ($1, $2, $3, $4, clock_timestamp() + $5)
		on conflict (id) do update set listens = excluded.listens, expires = excluded.expires`
	leaveSQL           = `delete from nodes where id = $1`
	deleteDeadNodesSQL = `delete from nodes where id = any(array(
		select id from nodes where id > 0 and expires < clock_timestamp() for update skip locked))`
)

// A node renews its row after renewInterval, and counts as alive for nodeTTL from then.
const (
	renewInterval = 5 * time.Second
	nodeTTL       = 15 * time.Second
)

// node is this store's membership in the cluster. Notifications announce its
// commits within milliseconds. The heartbeat finds missed ones within a second.
type node struct {
	driver *driver
	id     int64
	// listens is true while notifications of other nodes can arrive.
	listens atomic.Bool
	living  atomic.Pointer[members]
	// heartbeatNow requests an immediate heartbeat.
	heartbeatNow   signal
	notifier       notifier
	vacuumBlockers vacuumBlockers
	stop           context.CancelFunc
	running        sync.WaitGroup
}

// members counts the live nodes, including this node, in total and by version.
type members struct {
	count    int
	versions map[string]int
}

func newNode(d *driver) *node {
	n := &node{driver: d, id: rand.Int64() | 1, heartbeatNow: make(signal, 1)}
	n.notifier.reports = map[engine.QueueID]pendingReport{}
	n.notifier.ready = make(signal, 1)
	n.living.Store(&members{1, map[string]int{d.options.Version: 1}})
	return n
}

// channel returns the name of the LISTEN/NOTIFY channel for this schema. The name changes when the schema
// is restored from a dump.
func (n *node) channel() string { return fmt.Sprintf("queues_%d", uint64(n.driver.lockKey(0))>>32) }

// startNode joins the cluster and starts the heartbeat, notifier and listener. It listens before it
// registers the node, so that no notification is missed.
func (d *driver) startNode(ctx context.Context) error {
	n := d.node
	l := &listener{node: n}
	h := &heartbeat{node: n}
	if !d.options.NoListen {
		l.open(ctx)
	}

	if err := d.withConn(ctx, h.checkIn); err != nil {
		l.close()
		return err
	}

	ctx, n.stop = context.WithCancel(context.WithoutCancel(ctx))
	n.running.Go(func() { h.run(ctx) })
	n.running.Go(func() { n.publish(ctx) })
	if !d.options.NoListen {
		n.running.Go(func() { l.run(ctx) })
	}
	return nil
}

// stopNode stops the node's goroutines and deletes its row, so that the other nodes take over its work
// immediately.
func (d *driver) stopNode() {
	n := d.node
	if n.stop == nil {
		return
	}

	n.stop()
	n.running.Wait()

	last := n.notifier.take()
	last.about |= aboutNodes
	ctx, cancel := context.WithTimeout(context.Background(), heartbeatInterval)
	defer cancel()
	err := d.withConn(ctx, func(_ context.Context, c *conn) error {
		var b pgx.Batch
		b.Queue(leaveSQL, n.id)
		n.queueNotification(&b, last)
		return c.SendBatch(ctx, &b).Close()
	})
	if err != nil {
		d.log.Debug("the node could not deregister, and its row will expire", slog.Any("error", err))
	}
}

// renew inserts or extends this node's row in the table nodes. If announce is set, it also deletes expired
// rows and notifies the other nodes to reread the table.
func (n *node) renew(ctx context.Context, c *conn, listens, announce bool) error {
	host, _ := os.Hostname() // the name is only for display
	var b pgx.Batch
	b.Queue(renewNodeSQL, n.id, fmt.Sprintf("%s, process %d", host, os.Getpid()), n.driver.options.Version, listens, nodeTTL)
	if announce {
		b.Queue(deleteDeadNodesSQL)
		n.queueNotification(&b, notification{about: aboutNodes})
	} else {
		b.Queue(asyncCommitSQL)
	}
	return c.SendBatch(ctx, &b).Close()
}

// signal wakes a goroutine without blocking the sender. It must have a capacity of 1.
type signal chan struct{}

func (s signal) raise() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// after is [time.After]. It uses real time even if the store has a test clock.
func after(d time.Duration) <-chan time.Time {
	return time.After(d) //nolint:forbidigo // nodes hear of each other in real time
}

// elapsed reports whether now is at least span after since. It also reports true if the clock has gone
// backward.
func elapsed(since, now, span int64) bool { return now-since >= span || now < since }
