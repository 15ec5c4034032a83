package sqlite

import (
	"queues/engine"
	"queues/engine/store"
	"queues/engine/store/internal/rules"
)

// tx implements [store.Tx] on the writer's connection. SQLite's transaction begins with the first
// statement, so calls that are served from the cache do not access the disk.
type tx struct {
	reader
	rowWriter
	session *session
	w       *writer

	lastNumber int64
	// mustWrite makes the commit write even without changes.
	mustWrite bool
	// calls is the number of calls batched into the transaction. Commit sets it.
	calls int
}

var _ store.Tx = (*tx)(nil)

// Lock loads the state of each queue that has no cached state. It takes no locks and does not validate
// cached states, because there is only one writer.
func (t *tx) Lock(queues []store.Lock) (err error) {
	for i := range queues {
		if lock := &queues[i]; lock.State == nil {
			if lock.QueueState, err = t.state(lock.Number); err != nil {
				return err
			}
		}
	}
	return nil
}

func (t *tx) Optimistic() bool { return false }

func (t *tx) LockCatalog() error { return nil }

func (t *tx) MayPartition() bool { return false }

func (t *tx) NextNumber() (int64, error) {
	t.lastNumber++
	return t.lastNumber, nil
}

// FreeSpace returns which operations the free disk space allows. If the disk is full, a data file is missing
// or a page is damaged, it also returns the error with which to reject new data.
func (t *tx) FreeSpace() (rules.FreeSpace, error) {
	space := t.w.reserve.freeSpace()
	if lost := t.w.store.lost.Load(); lost != nil {
		return space, &engine.Error{
			Code: engine.Unavailable,
			Text: "one of the server's data files is missing, so new data could be lost; nothing was done, see the server's log",
			Err:  *lost,
		}
	}
	if t.w.store.hasDamagedPage.Load() {
		return space, &engine.Error{
			Code: engine.Unavailable,
			Text: "the server's data is corrupt, so new data could be lost; nothing was done, see the server's log",
		}
	}
	if space != rules.SpaceForAll {
		return space, &engine.Error{Code: engine.Unavailable, Text: textDiskFull}
	}
	return space, nil
}
