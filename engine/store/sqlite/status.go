package sqlite

import (
	"cmp"
	"context"
	"os"

	"queues/engine"
	"queues/engine/base/system"
)

// Identity returns a text that differs between the data file and a copy of it, or "" if the file system
// cannot tell them apart reliably. A volume snapshot has the identity of its original. The error is always nil.
func (s *Store) Identity(context.Context) (string, error) {
	return system.FileIdentity(s.file.Path()), nil
}

// Status returns the store's sizes and any known error. Unlike Health it writes nothing
// and never waits for the writer.
func (s *Store) Status() engine.StoreStatus {
	status := engine.StoreStatus{DataBytes: -1, WALBytes: s.file.WALSize(), FreeBytes: s.file.FreeSpace(), DeletedWithQueues: s.DeletedWithQueues()}
	_, status.Clock = s.writer.moment()
	if info, err := os.Stat(s.file.Path()); err == nil {
		status.DataBytes = info.Size()
	}
	if err := cmp.Or(s.failed.Load(), s.corruption.Load(), s.lost.Load()); err != nil {
		status.Err = *err
	} else if s.diskFull.Load() {
		status.Err = engine.ErrDiskFull
	}
	return status
}
