package legacy

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
	"queues/engine/store/sqlite/internal/sqlitedb"
	"queues/engine/store/transfer"
)

// memoSpan is how long a row of dedup or attempts counts from its column at. With another
// deduplication window, at is not the time of the send.
const memoSpan = 5 * time.Minute

const (
	remembered  = ` WHERE at > ? AND +queue IN (SELECT epoch FROM queue_state WHERE number > 0)`
	sendsSQL    = `SELECT queue, at, grp, id, sequence, message FROM dedup` + remembered
	attemptsSQL = `SELECT queue, at, id, number, members FROM attempts` + remembered
	// A delivery names its attempt for as long as nothing has touched it.
	stampSQL = `SELECT stamp FROM deliveries WHERE id = ? AND attempt = ?`
)

var errMemo = errors.New("a deduplication id or attempt that cannot be")

func (p *pass) send(r sqlitedb.Row) error {
	sent := rules.SentMemo{ID: rules.ID(r.Int(4))}
	copy(sent.MessageID[:], r.Blob(5))
	return p.memo(r, rules.DedupKey(r.Text(2), r.Text(3)), sent.Encode())
}

// attempt leaves out a receive that can no longer be repeated.
func (p *pass) attempt(r sqlitedb.Row) error {
	const idBytes = 8
	var value []byte
	for member := range slices.Chunk(r.Blob(4), idBytes) {
		if len(member) < idBytes {
			return errMemo
		}
		id := int64(binary.BigEndian.Uint64(member))
		untouched := false
		err := p.stamp.Run(func(delivery sqlitedb.Row) error {
			untouched = true
			value = rules.AppendAttempt(value, rules.ID(id), delivery.Int(0))
			return nil
		}, id, r.Int(3))
		if err != nil || !untouched {
			return err
		}
	}
	return p.memo(r, rules.AttemptKey(r.Text(2)), value)
}

// memo takes a row that begins with the columns queue and at.
func (p *pass) memo(r sqlitedb.Row, key rules.Key, value []byte) error {
	at := rules.Time(r.Int(1))
	m := rules.Memo{Key: key, At: min(at, p.Committed), Until: at.Add(memoSpan), Value: value}
	if m.Until > m.At.Add(engine.MaxDedupWindow) {
		return errMemo
	}
	for generation := range m.Generations {
		if err := p.yield(transfer.Memo{Epoch: rules.Epoch(r.Int(0)), Generation: generation, Memo: m}); err != nil {
			return err
		}
	}
	return nil
}
