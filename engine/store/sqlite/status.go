package sqlite

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"

	"queues/engine"
	"queues/engine/base/system"
)

// Identity returns a text that differs between the data file and a copy of it, or "" if the file system
// cannot tell them apart reliably. A volume snapshot has the identity of its original.
func (s *Store) Identity() string { return system.FileIdentity(s.file.Path()) }

// Location returns a text that is the same at every start, and changes when the data is restored, copied or
// moved. It does not change for a volume snapshot that is mounted at the same path.
func (s *Store) Location() string {
	path, _ := filepath.Abs(s.file.Path()) // empty if the working directory was deleted
	return fmt.Sprintln(path, s.file.Renewed.Load(), s.Identity())
}

// Status returns the store's sizes and any known error. Unlike Health it writes nothing
// and never waits for the writer.
func (s *Store) Status() engine.StoreStatus {
	status := engine.StoreStatus{
		DataBytes:         -1,
		WALBytes:          s.file.WALSize(),
		FreeBytes:         s.file.FreeSpace(),
		Corrupt:           s.corruption.Load() != nil,
		DeletedWithQueues: s.DeletedWithQueues(),
	}
	_, status.Clock = s.writer.moment()
	if info, err := os.Stat(s.file.Path()); err == nil {
		status.DataBytes = info.Size()
	}

	if err := cmp.Or(s.failed.Load(), s.corruption.Load(), s.lost.Load()); err != nil {
		status.Err = *err
	} else if s.diskFull.Load() {
		status.Err = engine.ErrDiskFull
	} else if err := cmp.Or(s.unwritable.Load(), s.checkpointErr.Load()); err != nil {
		status.Err = *err
	}
	return status
}
