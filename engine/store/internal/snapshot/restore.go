package snapshot

import (
	"errors"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
	"queues/engine/store/transfer"
)

var errNoQueue = errors.New("a row belongs to no queue")

// Target describes the store that rows are restored into.
type Target struct {
	Now rules.Time
	// LastNumber is as in [transfer.Header].
	LastNumber int64
	// LastID is the highest sequence number that any of its queues has used.
	LastID rules.ID
	// Numbers has those of its present queues, which keep them.
	Numbers map[engine.QueueID]rules.Number
}

// Restore returns the rows and some records as they replace all of a store. Their times
// move by their age. Every epoch, revision and record version is new. The header has only
// Committed and LastNumber, which no row uses: it can be the revision of the catalog.
func (rs *Rows) Restore(into Target, records []engine.Record) transfer.Source {
	move := func(t rules.Time) rules.Time {
		if t == 0 { // a mark, not a time
			return 0
		}
		return max(1, t+into.Now-rs.Saved)
	}
	shift := timeMap{past: move, deadline: move}
	header := transfer.Header{Committed: into.Now, LastNumber: into.LastNumber + rs.Queues + rs.hiddenQueues + int64(len(records)) + 1}
	return transfer.Source{Header: header, Rows: func(yield func(transfer.Row) error) error {
		r := restore{Target: into, yield: yield, numbers: map[rules.Number]rules.Number{}, epochs: map[rules.Epoch]rules.Epoch{}}
		for _, record := range records {
			record.Version = r.nextNumber()
			if err := yield(transfer.Record{Record: record}); err != nil {
				return err
			}
		}
		return unpack(rs.Packed, func(row transfer.Row) error { return r.row(shift.row(row)) })
	}}
}

// restore is one pass that gives rows the numbers of their target.
type restore struct {
	Target
	yield func(transfer.Row) error
	// numbers and epochs have the new one for each saved one.
	numbers map[rules.Number]rules.Number
	epochs  map[rules.Epoch]rules.Epoch
}

func (r *restore) nextNumber() int64 {
	r.LastNumber++
	return r.LastNumber
}

func (r *restore) row(saved transfer.Row) error {
	switch row := saved.(type) {
	case transfer.Queue:
		return r.yield(r.queue(row))
	case transfer.Message:
		row.Epoch = r.epochs[row.Epoch]
		return r.yieldOwned(row, row.Epoch != 0)
	case transfer.Group:
		row.Epoch = r.epochs[row.Epoch]
		return r.yieldOwned(row, row.Epoch != 0)
	case transfer.Memo:
		row.Epoch = r.epochs[row.Epoch]
		return r.memo(row)
	case transfer.MoveTasks:
		row.Source = r.numbers[row.Source]
		return r.yieldOwned(row, row.Source != 0)
	}
	return r.yield(saved)
}

func (r *restore) yieldOwned(row transfer.Row, hasQueue bool) error {
	if !hasQueue {
		return errNoQueue
	}
	return r.yield(row)
}

// queue takes one number for all that is new, as the creation of a queue does.
func (r *restore) queue(q transfer.Queue) transfer.Queue {
	fresh := r.nextNumber()
	number, live := r.Numbers[q.ID]
	if !live {
		number = rules.Number(fresh)
	}
	s := &q.State
	r.numbers[q.Number] = number
	r.epochs[s.Epoch] = rules.Epoch(fresh)
	q.Number = number
	s.Epoch = rules.Epoch(fresh)
	s.Revision = fresh
	s.Version = 1
	s.Committed = r.Now
	s.LastID = max(s.LastID, r.LastID)
	s.RenewedID = 0 // it is about the history of the store that saved it
	// The minutes start over.
	s.Ledger.Closed = 0
	s.Ledger.FirstRow = 0
	s.Ledger.Open = codec.Minute{Last: s.Counts()}
	return q
}

func (r *restore) memo(m transfer.Memo) error {
	for generation := range m.Generations {
		m.Generation = generation
		if err := r.yieldOwned(m, m.Epoch != 0); err != nil {
			return err
		}
	}
	return nil
}
