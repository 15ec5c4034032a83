package sqlite

import (
	"log/slog"

	"queues/engine/store/internal/rules"
	"queues/engine/store/sqlite/internal/datafile"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	// deleteOnlyBytes is the part of the reserve, in bytes, that only deletions may use. With less space
	// left, messages that were never received are not delivered.
	deleteOnlyBytes = 4 << 20
	// reserveRetry is the wait before retrying a failed refill, in milliseconds.
	reserveRetry = 1000
	// shortSpaceBytes is the space below which archives shrink. It includes the reserve, and leaves senders enough
	// for the time until the sweeps have caught up.
	shortSpaceBytes = 64 << 20
)

// reserve tracks the space that deletions need on a full disk. The store
// rejects new data while it is incomplete.
type reserve struct {
	*datafile.Reserve
	// held is true while the reserve is complete.
	held bool
	// grown is roughly how many pages were written since the last refill or measurement.
	grown int
	// retry is the time of the next refill attempt, in Unix milliseconds.
	retry int64
	// walWasReset is true from a WAL reset on a full disk until the next commit.
	walWasReset bool
}

// openReserve allocates the disk reserve at startup. If the reserve does not fit, the store rejects new
// data until it does.
func (w *writer) openReserve() {
	w.reserve = reserve{Reserve: &w.store.file.Reserve, held: true}
	w.noteFullDisk(w.reserve.Take())
	w.measureSpace()
}

// noteFullDisk reports whether err means a full disk. If so, the store rejects new
// data until the reserve is refilled.
func (w *writer) noteFullDisk(err error) bool {
	r := &w.reserve
	if !sqlitedb.IsDiskFull(err) {
		return false
	}

	r.retry = w.latest.Load() + reserveRetry
	if !r.held {
		return true
	}

	r.held = false
	w.store.diskFull.Store(true)
	r.Free()
	w.log.Error("the disk is full: rejecting new data until space is freed", slog.String("dir", w.store.options.Dir), slog.Any("error", err))
	return true
}

// maintainReserve refills the disk space reserved for draining queues on a full disk, if much was written
// since the last refill or the reserve is incomplete. The store rejects new data if the reserve does not
// fit, and accepts data again once it does.
func (w *writer) maintainReserve() {
	r := &w.reserve
	recentlyFilled := r.held && r.grown < maintainGrown
	if w.fatal != nil || recentlyFilled {
		return
	}

	r.grown = 0
	if !r.held && w.latest.Load() < r.retry {
		r.UpdateLeft()
		return
	}

	err := r.Fill(!r.held)
	w.noteFullDisk(err)
	if err == nil && !r.held {
		r.held = true
		w.store.diskFull.Store(false)
		w.log.Info("the disk has free space again")
	}
}

// measureSpace records whether archives must give up space. Free pages within the data file count as space.
func (w *writer) measureSpace() {
	isShort := false
	if free := w.store.freeSpace(); free >= 0 && free < shortSpaceBytes {
		w.reserve.UpdateLeft()
		isShort = free+w.reserve.Left() < shortSpaceBytes
	}
	w.store.spaceIsShort.Store(isShort)
}

// freeSpace returns the free bytes on the disk, or -1 if that is unknown.
func (s *Store) freeSpace() int64 {
	if measure := s.options.freeSpace; measure != nil {
		return measure()
	}
	return s.file.FreeSpace()
}

// reclaimWALSpace resets the WAL if err means a full disk, and reports whether to
// retry the transaction. It does so at most once between commits.
func (w *writer) reclaimWALSpace(err error) bool {
	if !w.noteFullDisk(err) || w.reserve.walWasReset {
		return false
	}
	w.reserve.walWasReset = true
	w.awaitRound()
	if w.fatal == nil {
		_, _ = w.restartWAL() // the retry shows whether it helped
	}
	return w.fatal == nil
}

// freeSpace returns which operations the remaining disk space allows: all of them, receives and deletes, or
// only deletes.
func (r *reserve) freeSpace() rules.FreeSpace {
	switch {
	case r.held:
		return rules.SpaceForAll
	case r.Left() >= deleteOnlyBytes:
		return rules.SpaceToDrain
	}
	return rules.SpaceToDelete
}
