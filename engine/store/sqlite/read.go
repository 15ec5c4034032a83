package sqlite

import (
	"queues/engine/internal/codec"
	"queues/engine/store"
	"queues/engine/store/internal/rules"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

var (
	readState     = newStatement("state.read", `SELECT epoch, data FROM states WHERE queue = ?`)
	readMinutes   = newStatement("minutes.read", `SELECT data FROM minutes WHERE queue = ? AND minute >= ? ORDER BY minute`)
	readMoveTasks = newStatement("move_tasks.read", `SELECT t.tasks FROM queues AS q LEFT JOIN move_tasks AS t ON t.source = q.number WHERE q.number = ?`)

	// These two statements take the current time and a row limit. They return due work first, followed by
	// upcoming work.
	readDueSweeps = newStatement("sweeps.due", `SELECT queue, at FROM sweeps INDEXED BY sweeps_due ORDER BY at LIMIT ?2`)
	readDueMoves  = newStatement("move_tasks.due", `SELECT source, due FROM move_tasks INDEXED BY move_tasks_due
		WHERE due IS NOT NULL ORDER BY max(due, ?1), stepped LIMIT ?2`)
)

// reader implements [store.Reader] on any connection.
type reader struct {
	*session
	// onCorruption is called when the reader skips a value that it cannot decode.
	onCorruption func(error)
}

func (r reader) States(queues []rules.Number) (states []store.QueueState, err error) {
	for _, number := range queues {
		stored, err := r.state(number)
		if err != nil {
			return nil, err
		}
		if stored.State != nil {
			states = append(states, stored)
		}
	}
	return states, nil
}

// state reads the stored state of a queue. The result has a nil State if the queue does not exist, and has
// Damaged set if the state cannot be decoded.
func (r reader) state(number rules.Number) (store.QueueState, error) {
	stored := store.QueueState{Number: number}
	err := r.query(readState, func(row sqlitedb.Row) error {
		state, err := rules.DecodeState(row.Blob(1))
		if err != nil {
			r.onCorruption(err)
			stored.Corrupt = true
			state.Epoch = rules.Epoch(row.Int(0))
		}
		stored.State = &state
		return nil
	}, int64(number))
	return stored, err
}

func (r reader) Minutes(queues []rules.Number, from int64) (map[rules.Number][]codec.Minute, error) {
	minutes := make(map[rules.Number][]codec.Minute, len(queues))
	for _, number := range queues {
		err := r.query(readMinutes, func(row sqlitedb.Row) error {
			m, err := codec.DecodeMinute(row.Blob(0))
			if err != nil {
				r.onCorruption(err)
				return nil
			}
			minutes[number] = append(minutes[number], m)
			return nil
		}, int64(number), from)
		if err != nil {
			return nil, err
		}
	}
	return minutes, nil
}

func (r reader) Due(p store.Purpose, now rules.Time, limit int) (store.Due, error) {
	sql := readDueSweeps
	if p == store.ForMove {
		sql = readDueMoves
	}

	due := store.Due{Next: rules.Never}
	err := r.query(sql, func(row sqlitedb.Row) error {
		if at := rules.Time(row.Int(1)); at > now {
			due.Next = min(due.Next, at)
		} else {
			due.Queues = append(due.Queues, store.DueQueue{Number: rules.Number(row.Int(0)), At: at})
		}
		return nil
	}, int64(now), int64(limit))
	return due, err
}

func (r reader) MoveTasks(source rules.Number) (tasks rules.MoveTasks, err error) {
	exists := false
	err = r.query(readMoveTasks, func(row sqlitedb.Row) (err error) {
		exists = true
		if row[0] != nil {
			tasks, err = rules.DecodeMoveTasks(row.Blob(0))
		}
		return err
	}, int64(source))
	if err != nil {
		return nil, err
	}

	if !exists {
		return nil, store.ErrQueueNotFound
	}
	return tasks, nil
}
