package monitor

import (
	"errors"

	"queues/engine"
	"queues/engine/monitor/diagnose"
)

// noticeOfStore returns what is wrong with the store, or nil. Only operators may see
// [diagnose.QueueLocked] and [diagnose.VacuumBlocked], which name the database's users.
func noticeOfStore(status engine.StoreStatus) *diagnose.Notice {
	full := errors.Is(status.Err, engine.ErrDiskFull)
	blocker := status.VacuumBlocker
	switch {
	case engine.HasCode(status.Err, engine.OutcomeUnknown) && status.Nodes != nil:
		return diagnose.OfUnconfirmedCommits()
	case status.Err != nil && status.Nodes != nil:
		return diagnose.OfDatabase(full)
	case status.Corrupt:
		return diagnose.OfCorruptData()
	case status.Err != nil:
		return diagnose.OfStore(full)
	case status.LockHolder != nil:
		return diagnose.OfLockHolder(status.LockHolder.Queue, status.LockHolder.Who)
	case blocker != nil:
		return diagnose.OfVacuumBlocker(blocker.Kind, blocker.Who, blocker.Remedy)
	}
	return nil
}
