package postgres

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

const (
	// droppedMemory is how long a deleted queue is remembered at least, and so the longest cooldown.
	droppedMemory = 7 * 24 * time.Hour

	deleteQueueSQL   = `delete from queue where number = $1`
	insertDroppedSQL = `insert into dropped values ($1, $2, $3, $4)`
	trimDroppedSQL   = `with trimmed as (
			delete from dropped where deleted < $1 and revision = any (array(
				select revision from dropped where revision > 0 order by revision limit 10))
			returning revision)
		update meta set horizon = (select max(revision) from trimmed) where one and horizon < (select max(revision) from trimmed)`

	stateKeysSQL     = `select version, epoch, latest from state where queue = $1 order by version desc limit 1`
	dropLostAlarmSQL = `delete from alarm where at > 0 and queue = $1`
)

// UpdateQueue changes settings and tags.
func (s *Store) UpdateQueue(ctx context.Context, p engine.UpdateQueueParams) (*engine.Queue, error) {
	var updated *engine.Queue
	var refusal error
	err := s.changeQueue(ctx, p.Queue, s.transact, func(x *exchange, w *rules.Window, revision int64) (*entry, error) {
		if s.lacks(p.Requires) {
			return nil, engine.ErrNoTarget
		}
		edited := *w.Queue
		edited.Settings = edited.Settings.Clone()
		edited.Tags = maps.Clone(edited.Tags)
		// This is the caller's error. It must not be classified as a database
		// error.
		if refusal = p.Change(&edited); refusal != nil {
			return nil, nil //nolint:nilerr // it is returned below
		}
		updated = new(*w.Queue)
		updated.Settings = edited.Settings.Clone()
		updated.Tags = maps.Clone(edited.Tags)
		if p.Touch {
			updated.Modified = time.UnixMilli(w.Now).UTC()
		}
		if reflect.DeepEqual(updated, w.Queue) {
			confirm(&x.last)
			return nil, nil
		}
		w.Configure(updated, revision)
		e := &entry{Queue: updated, number: w.Number, revision: revision}
		return e, putQueue(&x.last, e)
	})
	if err = cmp.Or(refusal, err); err != nil {
		return nil, err
	}
	return updated, nil
}

// DeleteQueue removes the queue and all its messages.
func (s *Store) DeleteQueue(ctx context.Context, p engine.DeleteQueueParams) error {
	drop := func(x *exchange, w *rules.Window, revision int64) (*entry, error) {
		if p.IfUnused {
			if err := x.checkUnused(w.Queue); err != nil {
				return nil, err
			}
		}
		x.drop(w.Number)
		x.last.Queue(deleteQueueSQL, w.Number)
		x.last.Queue(trimDroppedSQL, w.Now-droppedMemory.Milliseconds())
		x.last.Queue(insertDroppedSQL, revision, w.Number, droppedName(w.Queue.Name), w.Now)
		return &entry{number: w.Number, revision: revision}, nil
	}
	err := s.changeQueue(ctx, p.Queue, s.transact, drop)
	if errors.Is(err, rules.ErrState) {
		return s.changeQueue(ctx, p.Queue, s.transactDamaged, drop)
	}
	return err
}

// checkUnused returns ErrQueueInUse if a queue has a source. The caller has locked the catalog.
func (x *exchange) checkUnused(q *engine.Queue) error {
	// One of two may be the queue itself.
	rows, _ := x.conn.Query(x.ctx, listSourcesSQL, q.Name.Account, q.Name.Region, q.Name.Name, "", 2) // the rows have the error
	sources, err := pgx.CollectRows(rows, x.s.registry.scan)
	if slices.ContainsFunc(sources, func(e *entry) bool { return e.IsSourceOf(q) }) {
		return engine.ErrQueueInUse
	}
	return err
}

// transactor is [Store.transact] or [Store.transactDamaged].
type transactor func(context.Context, []int64, func(*exchange) error) error

// transactDamaged is [Store.transact] for one queue whose state cannot be decoded. The window
// has only what the row's other columns say, so fn must drop it.
func (s *Store) transactDamaged(ctx context.Context, numbers []int64, fn func(*exchange) error) error {
	return s.exchange(ctx, s.with, numbers, func(x *exchange) error {
		var b pgx.Batch
		var st rules.State
		b.Queue("begin")
		x.queueLocks(&b)
		b.Queue(dropLostAlarmSQL, numbers[0])
		b.Queue(stateKeysSQL, numbers[0]).QueryRow(func(row pgx.Row) error { return row.Scan(&st.Version, &st.Epoch, &st.Latest) })
		if err := x.send(&b); errors.Is(err, pgx.ErrNoRows) {
			return errQueueNotFound()
		} else if err != nil {
			return err
		}
		x.locked = true
		x.now = s.now()
		if err := x.add(numbers[0], &st); err != nil {
			return err
		}
		if err := fn(x); err != nil {
			return err
		}
		return x.commit(1, true)
	})
}

// changeQueue runs change under the locks of the queue and the catalog. The entry that it
// returns, if any, goes into the registry with the commit.
func (s *Store) changeQueue(ctx context.Context, id engine.QueueID, transact transactor, change func(x *exchange, w *rules.Window, revision int64) (*entry, error)) error {
	if err := s.enter(ctx); err != nil {
		return err
	}
	defer s.calls.Done()
	old, err := s.registry.byID(ctx, id)
	if err != nil {
		return err
	}
	var changed int64
	err = transact(ctx, []int64{old.number}, func(x *exchange) error {
		var b pgx.Batch
		var revision int64
		s.lockCatalog(&b, &revision)
		if err := x.send(&b); err != nil {
			return err
		}
		w := x.window(old.number)
		if w == nil {
			return errQueueNotFound()
		}
		e, err := change(x, w, revision)
		if e != nil {
			x.conn.onCommit = func() {
				changed = revision
				s.registry.apply(e)
				s.queuesChanged()
			}
		}
		return err
	})
	if changed != 0 {
		s.awaitSpread(ctx, changed)
	}
	return err
}
