package postgres

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
)

// notifySQL waits for neither disk nor standby: a NOTIFY holds a lock of the whole server
// until it has committed.
const notifySQL = hastySQL + `, pg_notify($1, $2)`

// newsPause is the least time between two bulletins of a node.
const newsPause = 10 * time.Millisecond

// committed announces a commit to this node at once and to the others soon.
func (s *Store) committed(reports []engine.Report) {
	s.node.revisions.advance(0, 1)
	s.o.Report(reports)
	s.node.news.add(aboutCommits, reports)
}

// queuesChanged announces that a queue was created, changed or deleted.
func (s *Store) queuesChanged() {
	s.node.revisions.advance(0, 1)
	s.node.news.add(aboutCommits|aboutQueues, nil)
}

// news holds the changes not yet announced to other nodes. A lone node keeps it
// until its next beat, since another may have joined that it has not heard of
// yet.
type news struct {
	mu      sync.Mutex
	about   topics
	reports map[engine.QueueID]newsItem
	// added counts the calls of add.
	added uint64
	// heard is true while another node listens. ready then holds a token if there is news.
	heard bool
	ready bell
}

type newsItem struct {
	engine.Report
	added uint64
}

func (ns *news) add(about topics, reports []engine.Report) {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	ns.added++
	ns.about |= about
	for _, r := range reports {
		if r == (engine.Report{Queue: r.Queue}) {
			continue
		}
		old := ns.reports[r.Queue]
		r.Ready += old.Ready
		r.Deleted = r.Deleted || old.Deleted
		if r.Due.IsZero() || !old.Due.IsZero() && old.Due.Before(r.Due) {
			r.Due = old.Due
		}
		ns.reports[r.Queue] = newsItem{r, ns.added}
	}
	if ns.heard {
		ns.ready.ring()
	}
}

// mark is called before the node table is read.
func (ns *news) mark() uint64 {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	return ns.added
}

// setHeard records whether another node listens. If none does, it drops the
// news up to mark.
func (ns *news) setHeard(heard bool, mark uint64) {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	ns.heard = heard
	if heard {
		ns.ready.ring()
		return
	}
	maps.DeleteFunc(ns.reports, func(_ engine.QueueID, r newsItem) bool { return r.added <= mark })
	if ns.added == mark {
		ns.about = 0
	}
}

// take removes as much as fits into one bulletin.
func (ns *news) take() (b bulletin) {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	if !ns.heard {
		return b
	}
	b.about = ns.about
	ns.about = 0
	for id, r := range ns.reports {
		if len(b.reports) == maxBulletinReports {
			ns.ready.ring()
			break
		}
		b.reports = append(b.reports, r.Report)
		delete(ns.reports, id)
	}
	return b
}

// publish sends the news until the context ends.
func (n *node) publish(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-n.news.ready:
		}
		b := n.news.take()
		if b.about == 0 && len(b.reports) == 0 {
			continue
		}
		pause := newsPause
		if err := n.tell(ctx, b); err != nil {
			n.store.log.Debug("cannot notify the other nodes of commits", slog.Any("error", err))
			n.news.add(b.about, b.reports)
			pause = beatPause
		}
		rest(ctx, pause)
	}
}

// tell sends a bulletin in a transaction of its own.
func (n *node) tell(ctx context.Context, what bulletin) error {
	return n.store.with(ctx, func(ctx context.Context, c *conn) error {
		var b pgx.Batch
		n.notify(&b, what)
		return c.SendBatch(ctx, &b).Close()
	})
}

func (n *node) notify(b *pgx.Batch, what bulletin) {
	what.from = n.id
	b.Queue(notifySQL, n.channel(), what.encode(n.store.Secret()))
}
