package postgres

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/base/realtime"
)

// notifySQL commits asynchronously, because NOTIFY holds a server-wide lock until the commit completes.
const notifySQL = asyncCommitSQL + `, pg_notify($1, $2)`

// notifyPause is the minimum time between two notifications from a node.
const notifyPause = 10 * time.Millisecond

// notifier collects the changes that have not been announced to other nodes. Even a single node keeps them
// until its next heartbeat, because another node may just have joined.
type notifier struct {
	mu      sync.Mutex
	about   subjects
	reports map[engine.QueueID]pendingReport
	// added counts the calls of add.
	added uint64
	// peerListens is true while another node listens. ready then holds a token if there is something to send.
	peerListens bool
	ready       signal
}

type pendingReport struct {
	engine.Report
	added uint64
}

// add merges changes into the pending notification, and wakes the publisher if another node is listening.
func (nf *notifier) add(about subjects, reports []engine.Report) {
	nf.mu.Lock()
	defer nf.mu.Unlock()

	nf.added++
	nf.about |= about
	for _, r := range reports {
		if r == (engine.Report{Queue: r.Queue}) {
			continue
		}
		old := nf.reports[r.Queue]
		r.Ready += old.Ready
		r.Deleted = r.Deleted || old.Deleted
		r.Due = engine.Earliest(r.Due, old.Due)
		nf.reports[r.Queue] = pendingReport{r, nf.added}
	}

	if nf.peerListens {
		nf.ready.raise()
	}
}

// mark returns a position that identifies the changes added so far. Take it before reading the node table,
// and pass it to setPeerListens.
func (nf *notifier) mark() uint64 {
	nf.mu.Lock()
	defer nf.mu.Unlock()
	return nf.added
}

// setPeerListens records whether another node listens. If none does, it drops the
// changes up to mark.
func (nf *notifier) setPeerListens(peerListens bool, mark uint64) {
	nf.mu.Lock()
	defer nf.mu.Unlock()

	nf.peerListens = peerListens
	if peerListens {
		nf.ready.raise()
		return
	}

	maps.DeleteFunc(nf.reports, func(_ engine.QueueID, r pendingReport) bool { return r.added <= mark })
	if nf.added == mark {
		nf.about = 0
	}
}

// take removes and returns as many pending changes as fit in one notification. The result is empty if no
// other node is listening.
func (nf *notifier) take() (b notification) {
	nf.mu.Lock()
	defer nf.mu.Unlock()

	if !nf.peerListens {
		return b
	}

	b.about = nf.about
	nf.about = 0
	for id, r := range nf.reports {
		if len(b.reports) == maxNotificationReports {
			nf.ready.raise()
			break
		}
		b.reports = append(b.reports, r.Report)
		delete(nf.reports, id)
	}
	return b
}

// publish sends notifications until the context is done.
func (n *node) publish(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-n.notifier.ready:
		}

		b := n.notifier.take()
		if b.about == 0 && len(b.reports) == 0 {
			continue
		}

		pause := notifyPause
		if err := n.notify(ctx, b); err != nil {
			n.driver.log.Debug("cannot notify the other nodes of commits", slog.Any("error", err))
			n.notifier.add(b.about, b.reports)
			pause = heartbeatInterval
		}
		realtime.Sleep(ctx, pause)
	}
}

// notify sends a notification in a transaction of its own.
func (n *node) notify(ctx context.Context, what notification) error {
	return n.driver.withConn(ctx, func(ctx context.Context, c *conn) error {
		var b pgx.Batch
		n.queueNotification(&b, what)
		return c.SendBatch(ctx, &b).Close()
	})
}

func (n *node) queueNotification(b *pgx.Batch, what notification) {
	what.from = n.id
	b.Queue(notifySQL, n.channel(), what.encode(n.driver.Secret()))
}
