package sqlite

import (
	"queues/engine"
	"queues/engine/store/sqlite/internal/datafile"
)

const (
	// receiveRoom is the space kept for deletions. Below it, messages that were
	// never received are not delivered.
	receiveRoom = 4 << 20
	// reserveRetry is the wait before retrying a failed refill, in milliseconds.
	reserveRetry = 1000
)

// reserve tracks the space that deletions need on a full disk. The store
// refuses new data while it is incomplete.
type reserve struct {
	*datafile.Reserve
	// held is true while the reserve is complete.
	held bool
	// grown is roughly how many pages were written since the last look.
	grown int
	// retry is the time of the next refill attempt.
	retry int64
	// spent is true from a WAL reset on a full disk until the next commit.
	spent bool
}

// openReserve takes the reserve. When there is no room for it, only removals
// work until there is.
func (w *writer) openReserve() {
	w.reserve = reserve{Reserve: &w.store.file.Reserve, held: true}
	w.lackRoom(w.reserve.Take())
}

// maintainReserve refills the reserve after many writes, or if it is incomplete.
func (w *writer) maintainReserve() {
	r := &w.reserve
	if w.fatal != nil || r.held && r.grown < maintainGrown {
		return
	}
	r.grown = 0
	if !r.held && w.latest < r.retry {
		r.Look()
		return
	}
	err := r.Fill(!r.held)
	w.lackRoom(err)
	if err == nil && !r.held {
		r.held = true
		w.store.scarce.Store(false)
		w.log.Info("the disk has room again")
	}
}

// makeRoom resets the WAL if err means a full disk, and reports whether to
// retry the transaction. It does so at most once between commits.
func (w *writer) makeRoom(err error) bool {
	if !w.lackRoom(err) || w.reserve.spent {
		return false
	}
	w.reserve.spent = true
	w.awaitRound()
	if w.fatal == nil {
		_, _ = w.restartWAL() // the retry shows whether it helped
	}
	return w.fatal == nil
}

// room refuses new data while the disk is full or a file is missing.
func (t *tx) room() error {
	if err := t.w.store.lost.Load(); err != nil {
		return &engine.Error{
			Code: engine.Unavailable,
			Text: "a file of the server's data is gone, and what is stored now could be lost; nothing was done, look at the server's log",
			Err:  *err,
		}
	}
	if t.w.reserve.held {
		return nil
	}
	return &engine.Error{
		Code: engine.Unavailable,
		Text: "the disk is full; nothing was done, free some space and try again",
	}
}

// short reports whether only the space for deletions is left.
func (r *reserve) short() bool { return !r.held && r.Left() < receiveRoom }

// roomToReceive refuses a receive that would use the space for deletions.
// Messages received before already have rows and need no space, but queues with
// groups do not search for them.
func (t *tx) roomToReceive(q *queue) error {
	if !t.w.reserve.short() || q.visible() == 0 {
		return nil
	}
	returned := q.count[again]+q.count[late] > 0 || q.nextDue <= t.now
	if returned && q.fifo == nil && q.groups == 0 {
		return nil
	}
	return &engine.Error{
		Code: engine.InFlightLimit,
		Text: "the disk is full, and what is left of it is for deleting what was received",
	}
}
