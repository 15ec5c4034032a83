package sqlite

import (
	"context"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	addGarbageSQL    = `INSERT INTO garbage VALUES (?)`
	firstGarbageSQL  = `SELECT epoch FROM garbage ORDER BY epoch LIMIT 1`
	removeGarbageSQL = `DELETE FROM garbage WHERE epoch = ?`
	freePagesSQL     = `PRAGMA freelist_count`

	deadGroupsSQL = `DELETE FROM groups WHERE number IN (SELECT number FROM groups WHERE queue = ? LIMIT ?) RETURNING 1`

	shrinkSQL = `PRAGMA incremental_vacuum(256)`
)

// The bounds of one step of background work.
const (
	// sweepRows limits the rows of one step. sharedRows applies instead when other
	// calls share the transaction and wait for it.
	sweepRows  = 250
	sharedRows = 100
	// stepQueues is how many queues it looks at.
	stepQueues = 256
	// keptPages is how many free pages the data file keeps: to return pages to the file
	// system and take them again costs more.
	keptPages = 4096
)

// distrustedPause is how long the sweeper leaves expiry alone while nothing
// may expire, in milliseconds.
const distrustedPause = 60_000

// Sweep does one bounded step of background work.
func (s *Store) Sweep(ctx context.Context) (engine.SweepResult, error) {
	if err := s.enter(ctx); err != nil {
		return engine.SweepResult{}, err
	}
	defer s.calls.Done()
	var r engine.SweepResult
	err := s.do(ctx, &request{name: "a sweep", run: func(t *tx) error {
		r = engine.SweepResult{}
		return (&sweep{t: t}).run(&r)
	}})
	if err != nil {
		return engine.SweepResult{}, err
	}
	return r, nil
}

// sweep is one step of background work.
type sweep struct {
	t *tx
	// left is how many rows the step may still touch.
	left int64
	// freed is true if it has removed a large body.
	freed bool
}

func (s *sweep) run(r *engine.SweepResult) error {
	t := s.t
	most := int64(sweepRows)
	if !t.alone {
		most = sharedRows
	}
	s.left = most
	if t.w.nextBody <= t.now {
		if err := s.removeBodies(); err != nil {
			return err
		}
	}
	for visits := 0; visits < stepQueues && s.left > 0; visits++ {
		q := t.w.agenda.first()
		if q == nil || q.at > t.now {
			break
		}
		if err := s.visit(q); err != nil {
			return err
		}
	}
	if s.left > 0 && t.w.garbage {
		if err := s.collect(); err != nil {
			return err
		}
	}
	if s.left > 0 && t.w.nextForget <= t.now {
		if err := s.forget(); err != nil {
			return err
		}
	}
	next := min(t.w.nextForget, t.w.nextBody)
	if first := t.w.agenda.first(); first != nil {
		next = min(next, first.at)
	}
	if r.More = s.left <= 0 || t.w.garbage || next <= t.now; r.More {
		return nil
	}
	if next != never {
		r.Next = fromMS(next)
	}
	if s.left == most && t.alone {
		return s.shrink(r)
	}
	r.More = s.freed // the next step returns the space to the file system
	return nil
}

// visit does the background work of a queue and moves it to its next place in the
// agenda.
func (s *sweep) visit(q *queue) error {
	t := s.t
	if q.deleted {
		t.w.agenda.update(q)
		return nil
	}
	if q.unknown {
		if err := t.load(q); err != nil {
			return err
		}
	}
	promoted, err := q.kind().promote(t, s.left)
	if err != nil {
		return err
	}
	s.left -= promoted
	if err := q.expire(t); err != nil {
		return err
	}
	if s.left > 0 {
		cost := int64(1)
		if q.grouped() {
			cost = groupedCost
		}
		removed, err := q.removeExpiredUpTo(t, max(s.left/cost, 1))
		if err != nil {
			return err
		}
		s.left -= removed * cost
	}
	if q.deadLetters && !q.expired && s.left > 0 {
		if err := q.moveDeadLetters(t); err != nil {
			return err
		}
		s.left = 0 // a move costs much more than a removal
	}
	if q.minutesEnd() <= t.now {
		if err := q.removeMinutes(t); err != nil {
			return err
		}
		s.left -= groupedCost // they are short and lie together
	}
	at := q.wake()
	if !t.expiry && at <= t.now && q.nextDue > t.now && !q.expired && !q.deadLetters {
		at = min(q.nextDue, t.now+distrustedPause)
	}
	t.w.agenda.set(q, at)
	return nil
}

// collect removes rows of the first dead epoch.
func (s *sweep) collect() error {
	t := s.t
	epoch := int64(0)
	if err := t.run(t.w.firstGarbage, func(r sqlitedb.Row) error {
		epoch = r.Int(0)
		return nil
	}); err != nil {
		return err
	}
	if epoch == 0 {
		t.w.garbage = false
		return nil
	}
	gone := func(sqlitedb.Row) error {
		s.left--
		return nil
	}
	// Remove dependent rows before their messages.
	if err := t.run(t.w.forgetMovedOf, gone, epoch, s.left); err != nil || s.left == 0 {
		return err
	}
	removed, err := removeRows(t, nil, epoch, never, s.left)
	s.left -= removed.rows
	if err != nil || s.left == 0 {
		return err
	}
	// Its deduplication and attempt ids leave with their generation.
	for _, remove := range []*sqlitedb.Stmt{t.w.deadGroups, t.w.deadFair} {
		if err := t.run(remove, gone, epoch, s.left); err != nil || s.left == 0 {
			return err
		}
	}
	return t.run(t.w.removeGarbage, nil, epoch)
}

// forget removes deduplication and attempt ids of generations that are over.
func (s *sweep) forget() error {
	t := s.t
	next := int64(never)
	for _, kind := range []struct{ forget, oldest *sqlitedb.Stmt }{
		{t.w.forgetDedup, t.w.oldestDedup},
		{t.w.forgetAttempts, t.w.oldestAttempt},
	} {
		err := t.runNow(kind.forget, func(sqlitedb.Row) error {
			s.left--
			return nil
		}, generation(t.now)-1, s.left)
		if err != nil {
			return err
		}
		err = t.runNow(kind.oldest, func(r sqlitedb.Row) error {
			next = min(next, (r.Int(0)+2)*forgetWindow)
			return nil
		})
		if err != nil {
			return err
		}
	}
	t.w.nextForget = next
	return nil
}

// shrink returns some free pages to the file system when there are many.
func (s *sweep) shrink(r *engine.SweepResult) error {
	t := s.t
	free := int64(0)
	if err := t.run(t.w.freePages, func(row sqlitedb.Row) error {
		free = row.Int(0)
		return nil
	}); err != nil {
		return err
	}
	if free <= keptPages {
		t.w.mustTruncate = t.w.shrunk
		t.w.shrunk = false
		return nil
	}
	r.More = true
	t.w.shrunk = true
	t.writes++
	return t.run(t.w.shrink, nil)
}
