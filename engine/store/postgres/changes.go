package postgres

import (
	"context"
	"sync/atomic"

	"queues/engine/store/internal/rules"
)

// tokensSQL returns a token for each partition that changes with every commit to it. It reads nothing if
// no transaction has ended since the snapshot $1. It must scan all partitions, because an index by last
// change would slow every commit. The token includes the row's transaction ID, so that manual edits are
// detected too.
const tokensSQL = `select pg_current_snapshot()::text, array_agg(q.number), array_agg(s.token)
	from ` + partitionsSQL + ` q
	cross join lateral (select token # xmin::text::bigint as token from states where queue = q.number order by version desc limit 1) s
	where q.number >= 0 and pg_current_snapshot()::text <> $1`

// watchedFor is how long the node keeps scanning after a call of Watch, in milliseconds. The node cannot
// tell whether the caller is still waiting, so it then wakes the caller spuriously.
const watchedFor = 60_000

// changeScan finds the queues that other nodes have changed, by the tokens of their states.
// It costs nothing until somebody asks for the statistics of all queues.
type changeScan struct {
	driver *driver
	// suspect is true if another node may have committed since the last scan began.
	suspect atomic.Bool
	// watched is the time of the last call of Watch.
	watched atomic.Int64

	// running is a lock. It guards what the last scan saw.
	running  chan struct{}
	snapshot string
	tokens   map[int64]int64
}

func newChangeScan(d *driver) *changeScan {
	return &changeScan{driver: d, running: make(chan struct{}, 1)}
}

// Watch records that a caller has begun to wait for queue changes. If another node may have committed
// since the last scan for changes, it triggers an immediate heartbeat to scan again. It does not block.
func (d *driver) Watch() {
	d.changes.watched.Store(d.now())
	if d.changes.suspect.Load() {
		d.node.heartbeatNow.raise()
	}
}

// FindChanges scans the database for queues that have changed since the previous scan, and adds them to
// the store's change log. It first waits for any running scan.
func (d *driver) FindChanges(ctx context.Context) error {
	select {
	case d.changes.running <- struct{}{}:
		return d.changes.runAndUnlock(ctx)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// wanted reports whether a scan is needed, because another node may have committed and a caller is waiting
// for changes. It first wakes callers whose watch has expired.
func (cs *changeScan) wanted() bool {
	if !cs.suspect.Load() {
		return false
	}
	log := cs.driver.store.ChangeLog()
	if cs.driver.now()-cs.watched.Load() > watchedFor {
		log.Wake()
	}
	return log.HasWaiters()
}

// runIfWanted scans for changed queues if a caller is waiting and no scan is running. A notification alone
// must not wake the callers, because they may have seen that commit already.
func (cs *changeScan) runIfWanted(ctx context.Context) error {
	if !cs.wanted() {
		return nil
	}
	select {
	case cs.running <- struct{}{}:
		return cs.runAndUnlock(ctx)
	default:
		return nil // the next heartbeat tries again
	}
}

// runAndUnlock adds the queues that have changed since the previous scan to the store's change log. It
// releases cs.running, which the caller must hold.
func (cs *changeScan) runAndUnlock(ctx context.Context) error {
	defer func() { <-cs.running }()
	d := cs.driver
	cs.suspect.Store(false)
	now := d.Now().Now

	var snapshot string
	var numbers, tokens []int64
	err := retrying(ctx, d.withConn, func(ctx context.Context, c *conn) error {
		r := d.reader(ctx, c)
		r.each(tokensSQL, []any{cs.snapshot}, []any{&snapshot, &numbers, &tokens}, func() error { return nil })
		// Refreshing the registry sends the query above in the same round trip, and finds deleted queues.
		return d.store.Registry().Refresh(r)
	})
	if err != nil {
		cs.suspect.Store(true)
		return err
	}

	if snapshot != cs.snapshot {
		cs.snapshot = snapshot
		d.store.ChangeLog().NoteChanged(cs.compare(numbers, tokens), now)
	}
	return nil
}

// compare returns the existing queues that were written since the previous scan. tokens[i] identifies the
// last commit to the queue numbers[i]. It saves the tokens for the next scan.
func (cs *changeScan) compare(numbers, tokens []int64) (changed []rules.Number) {
	before := cs.tokens
	cs.tokens = make(map[int64]int64, len(numbers))
	for i, number := range numbers {
		cs.tokens[number] = tokens[i]
		token, known := before[number]
		isNew := !known || token != tokens[i]
		if isNew && cs.driver.store.Registry().ByNumber(rules.Number(number)) != nil {
			changed = append(changed, rules.Number(number))
		}
	}
	return changed
}
