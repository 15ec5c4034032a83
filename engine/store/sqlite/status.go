package sqlite

import (
	"cmp"
	"os"

	"queues/engine"
)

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
