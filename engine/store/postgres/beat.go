package postgres

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// beatSQL is the only query of an idle node. The snapshot changes whenever a
// transaction that wrote has ended.
const beatSQL = `select ` + databaseNow + `, pg_current_snapshot()::text,
		array_agg(id), array_agg(name), array_agg(version), coalesce(bool_or(listens), false), ` + overdueColumns + `
	from node where id > 0 and id <> $1 and expires > clock_timestamp()`

// beatPause is the time between two beats.
const beatPause = time.Second

// heart holds a node's state between heartbeats.
type heart struct {
	*node
	// now is the database's time at the last beat, and renewed that of the node's row.
	now, renewed int64
	// listened and knows mirror that row.
	listened bool
	knows    int64
	// snapshot is that of the last beat, and caughtUp the last one that was followed up.
	snapshot, caughtUp string
	// peers has the names of the other nodes.
	peers map[int64]string
	// tokens holds the last seen token of each queue with waiting receives.
	tokens map[int64]int64
	// stamps holds the last seen stamp of each record kind.
	stamps map[string]int64
	away   bool
}

// run beats until the context ends.
func (h *heart) run(ctx context.Context) {
	for pause := beatPause; ; {
		var joined <-chan struct{}
		if pause > beatPause && h.store.o.Wakeups != nil {
			joined = h.store.o.Wakeups.FirstWaiter()
		}
		select {
		case <-ctx.Done():
			return
		case <-joined:
			pause = beatPause
		case <-h.hurry:
			h.beat(ctx)
		case <-after(pause):
			before := h.now
			h.beat(ctx)
			pause = h.nextPause(pause, time.Duration(h.now-before)*time.Millisecond)
		}
	}
}

// nextPause slows the beat in a test whose time runs much faster than the database's,
// unless receives wait for other nodes. Days then pass in a few beats.
func (h *heart) nextPause(pause, passed time.Duration) time.Duration {
	if h.store.o.Clock == nil || h.away || passed > pause/2 || len(h.peers) > 0 && len(h.waiting()) > 0 {
		return beatPause
	}
	return min(4*pause, 30*24*time.Hour)
}

func (h *heart) beat(ctx context.Context) {
	err := h.store.with(ctx, h.pulse)
	if err == nil && h.away {
		h.takeOver()
	}
	if h.away = err != nil; !h.away {
		err = h.catchUp(ctx)
	}
	if err != nil && ctx.Err() == nil {
		h.store.log.Debug("a heartbeat failed", slog.Any("error", err))
	}
}

// pulse reads the node table and keeps this node in it.
func (h *heart) pulse(ctx context.Context, c *conn) error {
	var (
		ids             []int64
		names, versions []string
		heard           bool
	)
	mark := h.news.mark()
	work := h.store.newOverdue()
	err := c.QueryRow(ctx, beatSQL, h.id, work.now, work.alarmsFrom, work.garbageFrom, work.uploadsFrom).
		Scan(&h.now, &h.snapshot, &ids, &names, &versions, &heard, &work.alarm, &work.garbage, &work.task, &work.upload, &work.arrivals)
	if err != nil {
		return err
	}
	h.store.sawTime(h.now)
	work.wake(h.store, h.now, h.snapshot != h.caughtUp)
	h.news.setHeard(heard, mark)
	h.meet(ids, names, versions)
	listens := h.listens.Load()
	if greet := h.away || listens != h.listened || elapsed(h.renewed, h.now, nodeLife.Milliseconds()); greet ||
		elapsed(h.renewed, h.now, renewPause.Milliseconds()) {
		if err := h.renew(ctx, c, listens, greet); err != nil {
			return err
		}
		h.renewed = h.now
		h.listened = listens
		if greet {
			h.revisions.setSuspect(true) // the others may not have sent news until now
		}
		// While the row was expired, a migration may have locked this version out.
		return h.store.follow(ctx, c)
	}
	return nil
}

// meet records the other live nodes.
func (h *heart) meet(ids []int64, names, versions []string) {
	peers := map[int64]string{}
	living := members{len(ids) + 1, map[string]int{h.store.o.Version: 1}}
	for i, id := range ids {
		peers[id] = names[i]
		living.versions[versions[i]]++
		if _, known := h.peers[id]; !known {
			h.store.log.Info("another node serves", slog.String("node", names[i]), slog.String("version", versions[i]), slog.Int("nodes", living.count))
		}
	}
	for id, name := range h.peers {
		if _, lives := peers[id]; !lives {
			h.store.log.Info("a node has gone", slog.String("node", name), slog.Int("nodes", living.count))
			h.takeOver()
		}
	}
	h.peers = peers
	h.living.Store(&living)
}

// takeOver rechecks everything after a node has left or the database was
// unavailable.
func (h *heart) takeOver() {
	h.tokens = nil
	h.caughtUp = ""
	h.revisions.setSuspect(true)
	if w := h.store.o.Wakeups; w != nil {
		w.Wake(engine.Sweeping)
		w.Wake(engine.Moving)
		w.Wake(engine.Resuming)
		w.Notify(engine.FreeLeases)
	}
}

// catchUp finds the commits that were not announced: the notification was lost,
// its node died first, the commit's outcome was unknown, or this node cannot
// listen.
func (h *heart) catchUp(ctx context.Context) error {
	s := h.store
	if h.snapshot != h.caughtUp {
		if len(h.peers) > 0 && !h.listened {
			h.revisions.setSuspect(true)
		}
		if err := s.with(ctx, h.followCatalog); err != nil {
			return err
		}
		if err := h.wakeWaiting(ctx); err != nil {
			return err
		}
		if err := s.with(ctx, h.followRecords); err != nil {
			return err
		}
		h.caughtUp = h.snapshot
	}
	if err := h.scanForWatchers(ctx); err != nil || !elapsed(h.holdups.looked, h.now, holdupPause) {
		return err
	}
	return s.with(ctx, func(ctx context.Context, c *conn) error { return h.holdups.look(ctx, c, h.now, s.log) })
}

// scanForWatchers closes the channels of Changed if another node has changed a
// queue. A notification alone must not close them: Stats may have seen that
// commit already.
func (h *heart) scanForWatchers(ctx context.Context) error {
	if !h.revisions.wantScan(h.store.now()) {
		return nil
	}
	select {
	case cs := <-h.census:
		defer func() { h.census <- cs }()
		_, err := cs.scan(ctx, h.store)
		return err
	default:
		return nil // a call of Stats has it, and the next beat tries again
	}
}

func (h *heart) waiting() []engine.QueueID {
	if w := h.store.o.Wakeups; w != nil {
		return w.Waiting()
	}
	return nil
}

// wakeWaiting wakes one receive of each queue that is gone, or has changed and has
// messages. That receive finds what is visible or when it will be, and wakes the next.
func (h *heart) wakeWaiting(ctx context.Context) error {
	var reports []engine.Report
	wake := map[int64]engine.QueueID{}
	tokens := map[int64]int64{}
	for _, id := range h.waiting() {
		if e, err := h.store.registry.byID(ctx, id); err == nil {
			wake[e.number] = id
		} else if engine.ErrorCode(err) == engine.QueueNotFound {
			reports = append(reports, engine.Report{Queue: id, Deleted: true, Remote: true})
		} else {
			return err
		}
	}
	if len(wake) > 0 {
		err := h.store.with(ctx, func(ctx context.Context, c *conn) error {
			var b pgx.Batch
			askStates(&b, slices.Sorted(maps.Keys(wake)), func(number int64, st rules.State, damaged bool) {
				tokens[number] = st.Token
				quiet := st.Token == h.tokens[number] || st.Counts() == (engine.Counts{})
				if quiet && !damaged { // a receive on a damaged queue wakes to get its error
					delete(wake, number)
				}
			})
			return c.SendBatch(ctx, &b).Close()
		})
		if err != nil {
			return err
		}
	}
	for _, id := range wake {
		reports = append(reports, engine.Report{Queue: id, Ready: 1, Remote: true})
	}
	h.tokens = tokens
	if len(reports) > 0 {
		h.store.o.Report(reports)
	}
	return nil
}
