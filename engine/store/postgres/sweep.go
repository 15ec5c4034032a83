package postgres

import (
	"context"
	"errors"
	"sync"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// stepQueues is how many queues one transaction of background work locks.
const stepQueues = 32

// Durations of background work, in milliseconds.
const (
	// busyPause is how long a node skips work that another node is doing. A node
	// marks its work with an advisory lock, which ends with its transaction. The
	// mark only spares the others a wait: the locks of the queues keep the data
	// consistent.
	busyPause = 250
	// lateCommit is the longest expected delay between a row's timestamp and its
	// commit.
	lateCommit = 2000
	// fullLook is how often a scan starts over, to find rows that committed even
	// later.
	fullLook = 600_000
)

const (
	nextAlarmsSQL = `select at, queue, (select pg_try_advisory_xact_lock_shared('alarm'::regclass::int, 0)) from (
		(select at, queue from alarm where at >= $1 and at <= $2 order by at, queue limit $3)
		union all (select at, queue from alarm where at > $2 order by at, queue limit 1)) a`
	markSweepSQL = `select pg_try_advisory_xact_lock('alarm'::regclass::int, 0)`
)

// sweeps holds a node's state between sweeps. It is only an optimization.
type sweeps struct {
	alarms, garbage, uploads beginning
	litter                   litter
}

// beginning is where a scan in the order of time starts. Before it are only deleted rows,
// which stay in the index for as long as any transaction is open.
type beginning struct {
	mu                   sync.Mutex
	at, started, renewed int64
}

// from returns the beginning of a scan. A database that was set back may have old rows again.
func (b *beginning) from(s *Store) int64 {
	now := s.now()
	renewed := s.history.renewed.Load()
	b.mu.Lock()
	defer b.mu.Unlock()
	if elapsed(b.started, now, fullLook) || renewed != b.renewed {
		b.at = 0
		b.started = now
		b.renewed = renewed
	}
	return b.at
}

// found notes the first row of a scan that began at from, and the time before that scan.
func (b *beginning) found(from, first, now int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if from <= b.at { // else another scan has found something earlier meanwhile
		b.at = min(first, now-lateCommit)
	}
}

// alarm is a row of the table alarm.
type alarm struct {
	At, Queue int64
	// Free is false while another node sweeps.
	Free bool
}

// Sweep does one bounded step of background work.
func (s *Store) Sweep(ctx context.Context) (engine.SweepResult, error) {
	if err := s.enter(ctx); err != nil {
		return engine.SweepResult{}, err
	}
	defer s.calls.Done()
	r, failure := s.sweepQueues(ctx)
	// Also after a failure: a damaged queue must not fill the disk.
	err := s.with(ctx, func(ctx context.Context, c *conn) error {
		garbage, uploadEnds, err := s.collectGarbage(ctx, c)
		if err != nil {
			return err
		}
		pieces, err := s.collectPieces(ctx, c, uploadEnds)
		if err != nil {
			return err
		}
		if r.Next.IsZero() || !pieces.Next.IsZero() && pieces.Next.Before(r.Next) {
			r.Next = pieces.Next
		}
		litter, err := s.sweeps.litter.collect(ctx, c, s.now())
		r.More = r.More || garbage || pieces.More || litter
		return err
	})
	if r.More && err == nil {
		return engine.SweepResult{More: true}, nil // a failed step fails again in the last step
	}
	return r, errors.Join(failure, err)
}

// sweepAt returns the result of a step after which nothing is to do until next.
func sweepAt(next int64) engine.SweepResult {
	if next == rules.Never {
		return engine.SweepResult{}
	}
	return engine.SweepResult{Next: time.UnixMilli(next).UTC()}
}

// sweepQueues serves the first queues whose alarm is due.
func (s *Store) sweepQueues(ctx context.Context) (engine.SweepResult, error) {
	now := s.now()
	from := min(s.sweeps.alarms.from(s), now-lateCommit)
	alarms, err := queryAll[alarm](ctx, s, nextAlarmsSQL, from, now, stepQueues)
	if err != nil {
		return engine.SweepResult{}, err
	}
	var due []alarm
	first := int64(rules.Never)
	for _, a := range alarms {
		first = min(first, a.At)
		if a.At <= now {
			due = append(due, a)
		}
	}
	s.sweeps.alarms.found(from, first, now)
	switch {
	case len(due) == 0:
		return sweepAt(first), nil
	case !due[0].Free:
		return sweepAt(now + busyPause), nil
	}
	err = s.answerAlarms(ctx, due)
	r := engine.SweepResult{More: err == nil}
	if len(due) > 1 && isDamage(ctx, err) {
		// One damaged queue must not stop the others.
		for i := range due {
			r.More = s.answerAlarms(ctx, due[i:i+1]) == nil || r.More
		}
	}
	return r, err
}

// isDamage reports whether an error may come from the data of one queue, and nothing has happened.
func isDamage(ctx context.Context, err error) bool {
	if err == nil || ctx.Err() != nil {
		return false
	}
	code := engine.ErrorCode(err)
	return code == engine.Internal || code == engine.Unavailable && sqlClass(err) == "XX"
}

// answerAlarms sweeps queues in one transaction. A queue with more to do stays due.
func (s *Store) answerAlarms(ctx context.Context, due []alarm) error {
	var numbers []int64
	for _, a := range due {
		numbers = append(numbers, a.Queue)
	}
	return s.transact(ctx, numbers, func(x *exchange) error {
		if _, err := x.conn.Exec(x.ctx, markSweepSQL); err != nil {
			return err
		}
		for _, a := range due {
			// Another alarm means that another node was quicker, or that the row is a stray.
			if w := x.window(a.Queue); w != nil && w.Alarm == a.At {
				w.Sweep()
			} else if _, err := x.conn.Exec(x.ctx, dropAlarmSQL, a.At, a.Queue); err != nil {
				return err
			}
		}
		return nil
	})
}
