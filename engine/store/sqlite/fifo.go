package sqlite

import "queues/engine/store/sqlite/internal/sqlitedb"

// fifo is a FIFO queue. Its groups stand in a line when their first message, the head,
// can be received; a receive goes along the line. A group is locked while its head is
// in flight, and waits while its head is delayed. So whatever happens to a message, the
// queue is right as long as each group has the state of its head: see fifo_groups.go.
type fifo struct {
	*queue
	line line
	// redriven is the place in the line up to which the sweeper has moved dead
	// letters.
	redriven int64
	// lastGeneration is the latest that may have ids of the queue; zero when it has to
	// be looked up.
	lastGeneration int64
	// receding is true while the cursor may be past messages that are delayed.
	receding bool
	// caughtUp is the transaction that has removed expired rows.
	caughtUp *tx
}

func (q *fifo) reclass(t *tx, id, group int64, from, to class) (err error) {
	t.touch(q.queue)
	q.count[q.classOf(id, from)]--
	if to != absent {
		q.count[q.classOf(id, to)]++
	}
	if group == 0 {
		if group, err = t.groupOf(id); err != nil {
			return err
		}
	}
	return q.shifted(t, group, id)
}

func (q *fifo) unreceive(t *tx, id int64, d deliveryRow) (class, error) {
	received := d.receives > 1
	err := error(nil)
	if !received {
		received, err = q.cameFrom(t, id)
	}
	if err != nil {
		return again, err
	}
	if received {
		return again, t.run(t.w.release, nil, id, int64(again))
	}
	// It counts as never received, so its delay may apply again.
	q.nextDue = min(q.nextDue, t.now)
	q.line.unreceived(id)
	return fresh, t.run(t.w.removeDeliveryRow, nil, id)
}

// cameFrom reports whether a message was in another queue before.
func (q *fifo) cameFrom(t *tx, id int64) (came bool, err error) {
	if q.moved == 0 {
		return false, nil
	}
	err = t.run(t.w.keptSent, func(sqlitedb.Row) error {
		came = true
		return nil
	}, id)
	return came, err
}
