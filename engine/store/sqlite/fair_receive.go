package sqlite

import (
	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const noisyGroupsSQL = `SELECT number, in_flight FROM fair_groups INDEXED BY fair_groups_noisy
	WHERE queue = ? AND in_flight >= 30 ORDER BY in_flight DESC LIMIT ?`

// liveFlightsSQL counts a group's unexpired messages in flight, up to a limit.
// It is needed while the stored count includes expired ones.
const liveFlightsSQL = `SELECT count(*) FROM (SELECT 1 FROM deliveries INDEXED BY deliveries_grouped
	WHERE grp = ? AND state = 2 AND id > ? LIMIT ?)`

// A group is noisy if it has at least noisyLeast messages in flight and more than
// 1/noisyShare of those of the queue. So fewer than noisyShare groups are noisy, and no
// other group has more in flight.
const (
	noisyLeast = 30
	noisyShare = 10
)

// receive claims messages of quiet groups first, then those of noisy ones.
func (q fair) receive(t *tx, p engine.ReceiveParams, c *claim) error {
	for step := 0; ; step++ {
		if err := q.settle(t); err != nil {
			return err
		}
		if _, err := q.removeExpiredUpTo(t, passingRows); err != nil {
			return err
		}
		stale, err := q.refreshGroups(t)
		if err != nil {
			return err
		}
		due := q.nextDue <= t.now
		visible := q.visible()
		room := q.room(p)
		// The in-flight count may include messages that are due or expired.
		if room < int64(p.Max) && step < maxSteps && (q.expired || q.lagging(t) || due) {
			continue
		}
		if room > 0 && visible > 0 {
			if err := q.claimFair(t, p, room, c); err != nil {
				return err
			}
		}
		c.limited = visible > 0 && room == 0
		if c.more, err = q.leaves(t, p, room, visible, c); err != nil {
			return err
		}
		c.more = c.more || (stale || due) && !q.full(p)
		if len(c.rows) > 0 || !stale && !due && !c.unseen {
			break
		}
		if c.unseen || step == maxSteps {
			c.unfinished = true
			break
		}
	}
	c.nextDue = q.afterReceive(t)
	return nil
}

// catchUpFair promotes and expires messages and writes the group rows. It
// reports whether it finished: only then are their counts and heads accurate.
func (q fair) catchUpFair(t *tx) (ready bool, err error) {
	for step := 0; ; step++ {
		if err := q.settle(t); err != nil {
			return false, err
		}
		if !q.expired && !q.lagging(t) && q.nextDue > t.now {
			return true, t.putGroups()
		}
		if step == maxSteps {
			return false, nil
		}
		if err := q.removeExpired(t); err != nil {
			return false, err
		}
	}
}

// claimFair takes up to room messages. It determines the noisy groups once,
// first.
func (q fair) claimFair(t *tx, p engine.ReceiveParams, room int64, c *claim) error {
	noisy, err := q.noisy(t)
	if err != nil {
		return err
	}
	picker := q.newPicker(t, c)
	picker.noisy = noisy
	all := []*walk{
		q.walkGroups(t, again, room, noisy), q.walk(t, again, room), q.walk(t, fresh, room),
		q.walkGroups(t, late, room, noisy), q.walk(t, late, room),
	}
	sides := [][]*walk{all[:3], all[3:]}
	if len(noisy) > 0 {
		all = append(all, q.walkOnly(t, again, noisy), q.walkOnly(t, late, noisy))
		sides = append(sides, all[5:6], all[6:])
	}
	for i, side := range sides {
		picker.only = i >= 2
		if c.selfFrom > 0 {
			for _, w := range side {
				w.below = c.selfFrom
			}
		}
		if room, err = picker.fill(room, side...); err != nil {
			return err
		}
	}
	if err := picker.end(room, all...); err != nil {
		return err
	}
	return q.claimPicked(t, p, picker.picked, c)
}

// noisy returns the numbers of the groups that are noisy now.
func (q fair) noisy(t *tx) (numbers []int64, err error) {
	err = t.run(t.w.noisyGroups, func(r sqlitedb.Row) error {
		if r.Int(1)*noisyShare > q.count[inFlight] {
			numbers = append(numbers, r.Int(0))
		}
		return nil
	}, q.epoch, int64(noisyShare-1))
	if err != nil || !q.expired {
		return numbers, err
	}
	noisy := numbers[:0]
	for _, number := range numbers {
		live := int64(0)
		err := t.run(t.w.liveFlights, func(r sqlitedb.Row) error {
			live = r.Int(0)
			return nil
		}, number, q.watermark, int64(noisyLeast))
		if err != nil {
			return nil, err
		}
		if live == noisyLeast {
			noisy = append(noisy, number)
		}
	}
	return noisy, nil
}

// moveSome brings the groups up to date first, since a walk through them relies on it.
func (q fair) moveSome(t *tx, m *moveTask, n int64) error {
	if ready, err := q.catchUpFair(t); err != nil || !ready {
		return err
	}
	return q.standard.moveSome(t, m, n)
}
