package postgres

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/store"
	"queues/engine/store/internal/rules"
)

// heartbeatSQL is the only query of an idle node. The snapshot changes whenever a
// transaction that wrote has ended.
const heartbeatSQL = `select ` + databaseNow + `, pg_current_snapshot()::text,
		array_agg(id), array_agg(name), array_agg(version), coalesce(bool_or(listens), false), ` + overdueColumns + `
	from nodes where id > 0 and id <> $1 and expires > clock_timestamp()`

// heartbeatInterval is the time between two heartbeats.
const heartbeatInterval = time.Second

// heartbeat periodically renews the node's cluster membership and polls for changes whose notifications it
// missed.
type heartbeat struct {
	*node
	// now is the database's time at the last heartbeat, and renewed is when the node's row was last
	// renewed.
	now     int64
	renewed int64
	// listened and knows are the values last written to the row's listens and revision columns.
	listened bool
	revision int64
	// snapshot is the database snapshot of the last heartbeat. caughtUp is the last snapshot that catchUp
	// processed.
	snapshot string
	caughtUp string
	// peers has the names of the other nodes.
	peers map[int64]string
	// tokens holds the last seen token of each queue with waiting receives.
	tokens map[rules.Number]int64
	// stamps holds the last seen stamp of each record kind.
	stamps map[string]int64
	// unreachable is true if the last heartbeat has failed.
	unreachable bool
}

// run repeats the heartbeat until the context is done.
func (h *heartbeat) run(ctx context.Context) {
	for pause := heartbeatInterval; ; {
		var joined <-chan struct{}
		if pause > heartbeatInterval && h.driver.options.Wakeups != nil {
			joined = h.driver.options.Wakeups.FirstWaiter()
		}

		select {
		case <-ctx.Done():
			return
		case <-joined:
			pause = heartbeatInterval
		case <-h.heartbeatNow:
			h.once(ctx)
		case <-after(pause):
			before := h.now
			h.once(ctx)
			pause = h.nextPause(pause, time.Duration(h.now-before)*time.Millisecond)
		}
	}
}

// nextPause returns the delay until the next heartbeat, given the previous delay and the database time
// that passed during it. The delay is heartbeatInterval, except in tests with simulated time. There it grows,
// so that simulated days need only a few heartbeats, unless receives are waiting for other nodes.
func (h *heartbeat) nextPause(pause, passed time.Duration) time.Duration {
	runsFast := h.driver.options.Clock != nil && !h.unreachable && passed <= pause/2
	if !runsFast {
		return heartbeatInterval
	}
	if len(h.peers) > 0 && len(h.waiting()) > 0 {
		return heartbeatInterval
	}
	return min(4*pause, 30*24*time.Hour)
}

// once runs one heartbeat and logs any error.
func (h *heartbeat) once(ctx context.Context) {
	err := h.driver.withConn(ctx, h.checkIn)
	h.driver.maintainReserve(h.snapshot != h.caughtUp)
	if err == nil && h.unreachable {
		h.takeOver()
	}

	h.unreachable = err != nil
	if !h.unreachable {
		err = h.catchUp(ctx)
	}
	if err != nil && ctx.Err() == nil {
		h.driver.log.Debug("a heartbeat failed", slog.Any("error", err))
	}
}

// checkIn reads the list of live nodes, wakes overdue background work, and renews this node's row if that
// is due.
func (h *heartbeat) checkIn(ctx context.Context, c *conn) error {
	var (
		ids             []int64
		names, versions []string
		peerListens     bool
	)

	mark := h.notifier.mark()
	work := h.driver.newOverdue()
	err := c.QueryRow(ctx, heartbeatSQL, h.id, work.now, work.sweepsFrom, work.garbageFrom, work.uploadsFrom).
		Scan(&h.now, &h.snapshot, &ids, &names, &versions, &peerListens, &work.sweep, &work.garbage, &work.task, &work.upload)
	if err != nil {
		return err
	}

	h.driver.observeTime(h.now)
	work.wake(h.driver, h.now)
	h.notifier.setPeerListens(peerListens, mark)
	h.notePeers(ids, names, versions)

	listens := h.listens.Load()
	announce := h.unreachable || listens != h.listened || elapsed(h.renewed, h.now, nodeTTL.Milliseconds())
	if !announce && !elapsed(h.renewed, h.now, renewInterval.Milliseconds()) {
		return nil
	}

	if err := h.driver.checkDurability(ctx, c); err != nil {
		return err
	}
	if err := h.renew(ctx, c, listens, announce); err != nil {
		return err
	}

	h.renewed = h.now
	h.listened = listens
	if announce {
		// The other nodes may not have sent notifications until now, so this node may have missed changes.
		h.driver.changes.suspect.Store(true)
	}

	// While the row was expired, a migration may have locked this version out.
	return h.driver.verifyDatabase(ctx, c)
}

// notePeers replaces the list of other live nodes, and logs the nodes that joined or left. If a node has
// left, it wakes this node's background workers to take over.
func (h *heartbeat) notePeers(ids []int64, names, versions []string) {
	peers := map[int64]string{}
	living := members{len(ids) + 1, map[string]int{h.driver.options.Version: 1}}
	for i, id := range ids {
		peers[id] = names[i]
		living.versions[versions[i]]++
		if _, known := h.peers[id]; !known {
			h.driver.log.Info("another node has joined", slog.String("node", names[i]), slog.String("version", versions[i]), slog.Int("nodes", living.count))
		}
	}

	for id, name := range h.peers {
		if _, lives := peers[id]; !lives {
			h.driver.log.Info("a node has left", slog.String("node", name), slog.Int("nodes", living.count))
			h.takeOver()
		}
	}

	h.peers = peers
	h.living.Store(&living)
}

// takeOver wakes all background work and makes the heartbeat recheck everything. It is called after a node
// leaves or a database outage ends, when work may have been abandoned.
func (h *heartbeat) takeOver() {
	h.tokens = nil
	h.caughtUp = ""
	h.driver.changes.suspect.Store(true)
	if w := h.driver.options.Wakeups; w != nil {
		w.Wake(engine.Sweeping)
		w.Wake(engine.Moving)
		w.Wake(engine.Resuming)
		w.Notify(engine.FreeLeases)
	}
}

// catchUp polls for changes to queues, messages and records that no notification announced. That happens
// if a notification was lost, its sender died, a commit's outcome was unknown, or this node cannot listen.
// It also checks periodically for vacuum blockers.
func (h *heartbeat) catchUp(ctx context.Context) error {
	d := h.driver
	if h.snapshot != h.caughtUp {
		if len(h.peers) > 0 && !h.listened {
			h.driver.changes.suspect.Store(true)
		}

		if err := d.withConn(ctx, h.followCatalog); err != nil {
			return err
		}
		if err := h.wakeWaiting(ctx); err != nil {
			return err
		}
		if err := d.withConn(ctx, h.followRecords); err != nil {
			return err
		}
		h.caughtUp = h.snapshot
	}

	if err := d.changes.runIfWanted(ctx); err != nil {
		return err
	}

	if !elapsed(h.vacuumBlockers.checked, h.now, blockerCheckInterval) {
		return nil
	}
	return d.withConn(ctx, func(ctx context.Context, c *conn) error { return h.vacuumBlockers.check(ctx, c, h.now, d.log) })
}

// waiting returns the queues on which receives are waiting on this node.
func (h *heartbeat) waiting() []engine.QueueID {
	if w := h.driver.options.Wakeups; w != nil {
		return w.Waiting()
	}
	return nil
}

// wakeWaiting wakes a waiting receive on each queue that was deleted, or that has changed and is not
// empty. That receive finds the visible messages or the next due time, and wakes the next receive.
func (h *heartbeat) wakeWaiting(ctx context.Context) error {
	var reports []engine.Report
	wake := map[rules.Number]engine.QueueID{}
	tokens := map[rules.Number]int64{}
	for _, id := range h.waiting() {
		e, err := h.driver.store.Entry(ctx, id)
		if engine.HasCode(err, engine.QueueNotFound) {
			reports = append(reports, engine.Report{Queue: id, Deleted: true, Remote: true})
			continue
		}
		if err != nil {
			return err
		}

		for _, number := range e.Numbers() {
			wake[number] = id
		}
	}

	if len(wake) > 0 {
		err := h.driver.withConn(ctx, func(ctx context.Context, c *conn) error {
			r := h.driver.reader(ctx, c)
			r.eachState(slices.Sorted(maps.Keys(wake)), func(s store.QueueState) {
				tokens[s.Number] = s.State.Token
				quiet := s.State.Token == h.tokens[s.Number] || s.State.Counts() == (engine.Counts{})
				if quiet && !s.Corrupt { // a receive on a corrupt queue wakes to get its error
					delete(wake, s.Number)
				}
			})
			return r.send()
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
		h.driver.options.Report(reports)
	}
	return nil
}
