package postgres

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"queues/engine"
)

// stepPieces is how many pieces a step deletes.
const stepPieces = 8

const (
	// The lock is a statement of its own, so that the next one sees every piece.
	lockLooseSQL = `select body from upload where until > 0 and until >= $1 and until <= $2 order by until limit 1 for update skip locked`
	// A body with more pieces goes to the end of the line. No send can take it then,
	// whatever the clock of its node says.
	collectPiecesSQL = `with
		p as (delete from piece where ctid = any(array(select ctid from piece where body = $1 order by n limit $2)) returning n),
		again as (update upload set queue = 0, until = $3 where body = $1 and (select count(*) from p) = $2)
		delete from upload where body = $1 and (select count(*) from p) < $2`
)

// collectPieces deletes some pieces of a body that no message has or will have. first is when
// the first upload ends.
func (s *Store) collectPieces(ctx context.Context, c *conn, first int64) (engine.SweepResult, error) {
	now := s.now()
	if first > now {
		return sweepAt(first), nil
	}
	var body [16]byte
	b := &pgx.Batch{}
	b.Queue("begin")
	b.Queue(lockLooseSQL, first, now).QueryRow(func(row pgx.Row) error { return row.Scan(&body) })
	switch err := c.SendBatch(ctx, b).Close(); {
	case errors.Is(err, pgx.ErrNoRows): // other nodes are at work
		_, err = c.Exec(ctx, "rollback")
		return sweepAt(now + busyPause), err
	case err != nil:
		return engine.SweepResult{}, err
	}
	b = &pgx.Batch{}
	b.Queue(collectPiecesSQL, body, stepPieces, now)
	b.Queue("commit")
	return engine.SweepResult{More: true}, c.commit(ctx, b)
}
