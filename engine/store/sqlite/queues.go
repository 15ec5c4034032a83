package sqlite

import (
	"cmp"
	"context"
	"maps"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	insertQueueSQL = `INSERT INTO queues (` + queueColumns + `) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, NULL, ?, ?, ?)`
	updateQueueSQL = `UPDATE queues SET modified = ?2, settings = ?3, tags = ?4 WHERE number = ?1`
	purgeQueueSQL  = `UPDATE queues SET purged = ?2 WHERE number = ?1`
	removeQueueSQL = `DELETE FROM queues WHERE number = ?`

	findNameSQL   = `SELECT deleted FROM dropped_names WHERE account = ? AND region = ? AND name = ?`
	forgetNameSQL = `DELETE FROM dropped_names WHERE account = ? AND region = ? AND name = ?`
	dropNameSQL   = `REPLACE INTO dropped_names (account, region, name, deleted) VALUES (?, ?, ?, ?)`
	trimNamesSQL  = `DELETE FROM dropped_names WHERE number <= (SELECT max(number) FROM dropped_names) - 100000`
)

// CreateQueue makes a queue, or finds the one that has the name.
func (s *Store) CreateQueue(ctx context.Context, p engine.CreateQueueParams) (engine.CreateQueueResult, error) {
	if err := s.enter(ctx); err != nil {
		return engine.CreateQueueResult{}, err
	}
	defer s.calls.Done()
	id, err := uuid.NewRandom()
	if err != nil {
		return engine.CreateQueueResult{}, &engine.Error{Code: engine.Internal, Text: "no random bytes for a queue id", Err: err}
	}
	made := &engine.Queue{
		ID: engine.QueueID(id), Slug: engine.NewSlug(), Name: p.Name, Kind: p.Kind, DedupPerGroup: p.Kind == engine.FIFO && p.DedupPerGroup,
		Settings: p.Settings.Clone(), Tags: maps.Clone(p.Tags),
	}
	var r engine.CreateQueueResult
	err = s.do(ctx, &request{name: "the creation of a queue", run: func(t *tx) error {
		if q := cmp.Or(t.w.byName[p.Name], t.w.byName[p.RivalName()]); q != nil {
			r = engine.CreateQueueResult{Queue: q.snapshot}
			return nil
		}
		if t.w.lacks(p.Requires) {
			return engine.ErrNoTarget
		}
		// A copy for each run: a snapshot is never changed.
		snapshot := *made
		snapshot.Created = fromMS(t.now)
		snapshot.Modified = fromMS(t.now)
		r = engine.CreateQueueResult{Queue: &snapshot, Created: true}
		return createQueue(t, &snapshot, &p)
	}})
	if err != nil {
		return engine.CreateQueueResult{}, err
	}
	return r, nil
}

func createQueue(t *tx, snapshot *engine.Queue, p *engine.CreateQueueParams) error {
	w := t.w
	name := snapshot.Name
	if err := t.room(); err != nil {
		return err
	}
	dropped := int64(-1)
	err := t.run(w.findName, func(r sqlitedb.Row) error {
		dropped = r.Int(0)
		return nil
	}, name.Account, name.Region, name.Name)
	if err != nil {
		return err
	}
	left := dropped + spanMS(p.Cooldown) - t.now
	if dropped >= 0 && left > 0 {
		return &engine.Error{Code: engine.QueueDeletedRecently, Text: "a queue of that name was deleted a moment ago", RetryAfter: time.Duration(left) * time.Millisecond}
	}
	if err := p.CheckRoom(len(w.byID), maps.Keys(w.byName)); err != nil {
		return err
	}
	q := newQueue(w.nextNumber, snapshot)
	w.nextNumber++
	q.forget()
	perGroup := int64(0)
	if snapshot.DedupPerGroup {
		perGroup = 1
	}
	settings, tags, err := codec.EncodeSettings(snapshot)
	if err != nil {
		return err
	}
	t.undo = append(t.undo, func() {
		q.deleted = true
		delete(w.byID, snapshot.ID)
		delete(w.byName, name)
	})
	t.touch(q)
	if dropped >= 0 {
		if err := t.run(w.forgetName, nil, name.Account, name.Region, name.Name); err != nil {
			return err
		}
	}
	err = t.run(w.insertQueue, nil, q.number, snapshot.ID[:], snapshot.Slug, name.Account, name.Region, name.Name,
		int64(snapshot.Kind), t.now, t.now, settings, tags, perGroup)
	if err != nil {
		return err
	}
	w.byID[snapshot.ID] = q
	w.byName[name] = q
	t.publish = append(t.publish, func() { w.store.registry.put(q.number, snapshot) })
	return nil
}

// DeleteQueue removes the queue and all its messages.
func (s *Store) DeleteQueue(ctx context.Context, p engine.DeleteQueueParams) error {
	if err := s.enter(ctx); err != nil {
		return err
	}
	defer s.calls.Done()
	return s.do(ctx, &request{name: "the deletion of a queue", run: func(t *tx) error {
		q, err := t.queue(p.Queue)
		if err != nil {
			return err
		}
		if p.IfUnused && t.w.hasSourceOf(q.snapshot) {
			return engine.ErrQueueInUse
		}
		return q.delete(t)
	}})
}

// lacks reports whether a required queue is missing.
func (w *writer) lacks(required engine.QueueName) bool {
	return required != (engine.QueueName{}) && w.byName[required] == nil
}

func (w *writer) hasSourceOf(target *engine.Queue) bool {
	for _, q := range w.byID {
		if q.snapshot.IsSourceOf(target) {
			return true
		}
	}
	return false
}

func (q *queue) delete(t *tx) error {
	w := t.w
	name := q.snapshot.Name
	t.touch(q)
	if err := q.dropEpoch(t); err != nil {
		return err
	}
	if err := t.run(w.removeQueue, nil, q.number); err != nil {
		return err
	}
	if err := t.run(w.removeState, nil, q.number); err != nil {
		return err
	}
	if err := q.removeMinutes(t); err != nil {
		return err
	}
	if err := t.run(w.removeMoves, nil, q.number); err != nil {
		return err
	}
	if err := t.run(w.dropName, nil, name.Account, name.Region, name.Name, t.now); err != nil {
		return err
	}
	if err := t.run(w.trimNames, nil); err != nil {
		return err
	}
	q.deleted = true
	q.effect.report.Deleted = true
	delete(w.byID, q.snapshot.ID)
	delete(w.byName, name)
	t.undo = append(t.undo, func() {
		q.deleted = false
		w.byID[q.snapshot.ID] = q
		w.byName[name] = q
	})
	t.publish = append(t.publish, func() { w.store.registry.remove(q.number) })
	return nil
}

// dropEpoch leaves the rows of a queue to the sweeper.
func (q *queue) dropEpoch(t *tx) error {
	if err := t.putGroups(); err != nil {
		return err
	}
	t.grow(q, -q.bytes)
	if q.rows() == 0 && q.fifo == nil {
		return nil
	}
	t.w.garbage = true
	return t.run(t.w.addGarbage, nil, q.epoch)
}

// PurgeQueue removes all messages of a queue: the queue goes on under another
// epoch.
func (s *Store) PurgeQueue(ctx context.Context, p engine.PurgeQueueParams) error {
	if err := s.enter(ctx); err != nil {
		return err
	}
	defer s.calls.Done()
	return s.do(ctx, &request{name: "a purge", run: func(t *tx) error {
		q, err := t.queue(p.Queue)
		if err != nil {
			return err
		}
		left := q.purged + spanMS(p.Cooldown) - t.now
		if q.purged > 0 && left > 0 {
			return &engine.Error{Code: engine.PurgeInProgress, Text: "the queue was purged a moment ago", RetryAfter: time.Duration(left) * time.Millisecond}
		}
		return q.purge(t)
	}})
}

func (q *queue) purge(t *tx) error {
	t.touch(q)
	if err := q.dropEpoch(t); err != nil {
		return err
	}
	if err := t.run(t.w.purgeQueue, nil, q.number, t.now); err != nil {
		return err
	}
	if q.count[inFlight] > 0 {
		t.ready(q, 1) // room under an in-flight limit
	}
	before := q.purged
	t.undo = append(t.undo, func() { q.purged = before })
	q.purged = t.now
	q.epoch = t.w.nextNumber
	q.cursor = 0
	q.watermark = 0
	q.count = [classes]int64{}
	q.moved = 0
	q.groups = 0
	t.w.nextNumber++
	q.forget()
	return nil
}
