package postgres

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

// garbageRows is the maximum number of rows that one garbage collection step deletes from a table.
const garbageRows = 500

// garbageBytes is the size of the deleted messages after which a step deletes no more messages.
const garbageBytes = 8 << 20

const insertGarbageSQL = `insert into garbage (epoch) values ($1)`

// collectGarbageSQL deletes some rows of the discarded epoch that has waited longest and that no other
// node is collecting. If rows remain, the epoch is rescheduled behind the others. The statement finds a
// message's large body as codec.DecodeHead does. It also returns the earliest expiry of an upload, which
// saves each sweep a statement.
const collectGarbageSQL = `with
	g as (delete from garbage where ctid = (
		select ctid from garbage where at >= $1 order by at, epoch limit 1 for update skip locked) returning *),
	oldest as (select r.ctid as place, sum(r.bytes) over (order by r.id) - r.bytes as bytes_before from g cross join lateral (
		select ctid, id, octet_length(meta) + octet_length(body) as bytes from messages where epoch = g.epoch and id >= g.next_id order by id limit $2) r),
	m as (delete from messages where ctid = any(array(select place from oldest where bytes_before < $5)) returning id, substr(meta, 1, 33) as head),
	rest as (select count(*) = $2 or count(*) > (select count(*) from m) as has_messages from oldest),
	loose as (insert into uploads (body, until) select encode(substr(head, 18), 'hex')::uuid, $3 from m
		where case when length(head) = 33 then get_byte(head, 0) & 4 <> 0 end on conflict do nothing),
	d as (delete from deliveries where ctid = any(array(select r.ctid from g cross join lateral (
		select ctid from deliveries where epoch = g.epoch and id between g.next_id and (select max(id) from m) order by id limit $2) r))),
	p as (delete from groups where ctid = any(array(select r.ctid from g cross join lateral (
		select ctid from groups where epoch = g.epoch and group_key >= g.next_group order by group_key, version limit $2) r
		where not (select has_messages from rest))) returning group_key),
	again as (insert into garbage (epoch, next_id, next_group)
		select epoch, coalesce((select max(id) + 1 from m), next_id), coalesce((select max(group_key::text collate "C")::uuid from p), next_group)
		from g where (select has_messages from rest) or (select count(*) from p) = $2)
	select exists (select from g), least((select at from garbage where at >= $1 order by at, epoch limit 1), ` + databaseNow + `), ` + databaseNow + `,
		(select until from uploads where until > 0 and until >= $4 order by until limit 1)`

// CollectGarbage deletes a bounded number of obsolete rows, and reports in More whether others may remain.
// Chunks of unused large bodies are deleted in the transaction. Expired rows and the rows of purged or
// deleted queues are deleted outside it, so that they stay deleted even if a later step fails.
func (t *transaction) CollectGarbage(now rules.Time, _ bool) (engine.SweepResult, error) {
	d := t.driver
	garbage, uploadEnds, err := d.collectGarbage(t.ctx, t.conn, int64(now))
	if err != nil {
		return engine.SweepResult{}, err
	}

	old, err := d.sweeps.oldRows.collect(t.ctx, t.conn, int64(now))
	if err != nil {
		return engine.SweepResult{}, err
	}

	result, err := t.collectChunks(rules.Time(uploadEnds), now)
	if err != nil {
		return engine.SweepResult{}, err
	}

	result.More = result.More || garbage || old
	return result, nil
}

// collectGarbage deletes some rows of a purged or deleted queue, and reports whether there was such a
// queue. It also returns the earliest expiry time of any upload, or [rules.Never].
func (d *driver) collectGarbage(ctx context.Context, c *conn, now int64) (found bool, uploadEnds int64, err error) {
	var first, databaseTime int64
	var until *int64
	from := d.sweeps.garbage.from(d)
	uploadsFrom := d.sweeps.uploads.from(d)
	if err := c.QueryRow(ctx, collectGarbageSQL, from, garbageRows, now, uploadsFrom, garbageBytes).Scan(&found, &first, &databaseTime, &until); err != nil {
		return false, 0, err
	}

	uploadEnds = rules.Never
	if until != nil {
		uploadEnds = *until
	}

	d.sweeps.garbage.found(from, first, databaseTime)
	d.sweeps.uploads.found(uploadsFrom, uploadEnds, now)
	return found, uploadEnds, nil
}

// Durations for the deletion of old rows, in milliseconds.
const (
	oldRowsPause         = codec.MinuteMS
	slowFullScanInterval = 60 * codec.MinuteMS
	keptGroups           = 5 * codec.MinuteMS
)

// Each statement deletes up to $1 rows older than $2, starting at the key in the remaining parameters. If
// it reaches the limit, it returns the key of the last deleted row.
const (
	oldDedupEntriesSQL = `with old as (select ctid, generation, epoch, key from dedup_entries where generation < $2 and (generation, epoch, key) >= ($3, $4, $5)
			order by generation, epoch, key limit $1 for update skip locked),
		gone as (delete from dedup_entries where ctid = any(array(select ctid from old)))
		select generation, epoch, key from old offset $1 - 1`
	oldGroupsSQL = `with old as (select ctid, emptied from groups where emptied < $2 and emptied >= $3 order by emptied limit $1 for update skip locked),
		gone as (delete from groups where ctid = any(array(select ctid from old)))
		select emptied from old offset $1 - 1`
)

// oldRowKind is a kind of row that expires by age alone.
type oldRowKind struct {
	sql string
	// kept is the lowest key that must stay.
	kept []any
}

const oldRowKinds = 2

// oldRowsAt returns each kind of expiring row with its cutoff at the time now.
func oldRowsAt(now int64) [oldRowKinds]oldRowKind {
	now -= lateCommit // a running transaction uses an earlier time
	return [...]oldRowKind{
		{oldDedupEntriesSQL, []any{rules.Generation(rules.Time(now)) - 1, 0, uuid.Nil}},
		{oldGroupsSQL, []any{now - keptGroups}},
	}
}

// oldRows deletes expired deduplication entries and empty groups, in at most one round per minute.
type oldRows struct {
	// busy is true during a step, which owns from and started.
	busy atomic.Bool
	// from holds the key at which each kind resumes. It was last reset at
	// started.
	from    [oldRowKinds][]any
	started int64
	// ended is when the last round ended.
	ended atomic.Int64
}

// collect deletes one batch of each kind of expired row, and reports whether more may remain. It does
// nothing within a minute of the last complete round, or during a concurrent call.
func (r *oldRows) collect(ctx context.Context, c *conn, now int64) (more bool, err error) {
	if !elapsed(r.ended.Load(), now, oldRowsPause) || r.busy.Swap(true) {
		return false, nil
	}
	defer r.busy.Store(false)

	// Start over now and then to find rows that were skipped while locked.
	if r.started == 0 || elapsed(r.started, now, slowFullScanInterval) {
		r.started = now
		for i, kind := range oldRowsAt(0) {
			r.from[i] = kind.kept
		}
	}

	for i, kind := range oldRowsAt(now) {
		rows, err := c.Query(ctx, kind.sql, append([]any{garbageRows, kind.kept[0]}, r.from[i]...)...)
		if err != nil {
			return false, err
		}

		last, err := pgx.CollectOneRow(rows, pgx.CollectableRow.Values)
		if errors.Is(err, pgx.ErrNoRows) {
			r.from[i] = kind.kept
			continue
		}
		if err != nil {
			return false, err
		}

		r.from[i] = last
		more = true
	}

	if !more {
		r.ended.Store(now)
	}
	return more, nil
}
