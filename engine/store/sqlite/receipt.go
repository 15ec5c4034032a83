package sqlite

import (
	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const readDeliverySQL = `SELECT state, due, stamp, receives, received, grp FROM deliveries WHERE id = ? AND queue = ?`

// receipt is one delivery of a message of a queue, as its receiver refers to it.
type receipt struct {
	q *queue
	codec.Ref
}

// resolve decodes a reference. It sets outcome if the message cannot exist.
func (q *queue) resolve(t *tx, ref engine.Ref) (r receipt, outcome, err error) {
	decoded, outcome := decodeRef(ref, q.number, q.epoch)
	r = (receipt{q, decoded})
	if outcome != nil {
		return r, outcome, nil
	}
	expired := r.Message <= q.watermark
	if !expired {
		expired, err = q.isOutlived(t, r.Message)
	}
	if expired {
		outcome = &engine.Error{Code: engine.MessageGone, Text: "the message has expired"}
	}
	return r, outcome, err
}

// decodeRef decodes a reference, which must belong to a queue and its epoch.
func decodeRef(ref engine.Ref, queue, epoch int64) (codec.Ref, error) {
	r, ok := codec.DecodeRef(ref)
	switch {
	case !ok:
		return r, &engine.Error{Code: engine.InvalidReceipt, Text: "the reference is malformed"}
	case r.Queue != queue:
		return r, &engine.Error{Code: engine.InvalidReceipt, Text: "the reference belongs to another queue"}
	case r.Epoch != epoch:
		return r, &engine.Error{Code: engine.MessageGone, Text: "the message was purged"}
	}
	return r, nil
}

func errStale() error {
	return &engine.Error{Code: engine.StaleReceipt, Text: "the message was received again since"}
}

// deliveryRow is a row of deliveries.
type deliveryRow struct {
	found                          bool
	state                          class
	due, stamp, receives, received int64
	group                          int64 // on a standard queue, zero for none
}

// delivery reads the row of the message.
func (r receipt) delivery(t *tx) (deliveryRow, error) {
	var d deliveryRow
	if r.Epoch != r.q.epoch || r.Message <= r.q.watermark {
		return d, nil
	}
	err := t.runNow(t.w.readDelivery, func(row sqlitedb.Row) error {
		d = deliveryRow{
			found: true, state: stateClass(row.Int(0)), due: row.Int(1),
			stamp: row.Int(2), receives: row.Int(3), received: row.Int(4), group: row.Int(5),
		}
		return nil
	}, r.Message, r.q.epoch)
	return d, err
}

// judge applies the rules for stale and expired receipts. If the receipt may
// not act, outcome is the caller's result.
func (r receipt) judge(t *tx, d deliveryRow, stale engine.StaleRule, refuseExpired bool) (mayAct bool, outcome error) {
	if r.Message < t.w.renewed {
		// The message predates a restore. The original store may have issued the
		// receipt after the backup, so it must not affect a receive made here.
		stale = engine.StaleFails
	}
	held := d.state == inFlight && d.due > t.now
	switch {
	case !d.found:
		return false, &engine.Error{Code: engine.MessageGone, Text: "the message is acknowledged or gone"}
	case d.stamp != r.Stamp && stale == engine.StaleFails:
		return false, errStale()
	case d.stamp != r.Stamp && stale == engine.StaleFailsInFlight && (held || d.receives == 0):
		// With no receive left, the receipt's own was undone: nobody has seen the message.
		return false, errStale()
	case refuseExpired && !held:
		return false, &engine.Error{Code: engine.ExpiredReceipt, Text: "the deadline has passed"}
	}
	return true, nil
}
