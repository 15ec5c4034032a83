package datafile

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"

	"queues/engine/base/system"
)

// Closing the database removes the WAL and its index. The disk may be too full
// to create them again, so we keep the files and their space under these names.
const (
	reserveName      = "reserve"
	reserveIndexName = "reserve-shm"
)

// keepWAL hard-links the WAL and its index before SQLite removes them, which keeps their disk space for
// the next start. It does nothing except on Linux, because other systems fill the reserve file with zeros.
func keepWAL(path string) {
	if runtime.GOOS != "linux" {
		return
	}
	dir := filepath.Dir(path)
	if os.Link(path+"-wal", filepath.Join(dir, reserveName)) == nil {
		// If this fails, the next start creates a new WAL, because reuseKeptWAL needs both files.
		_ = os.Link(path+"-shm", filepath.Join(dir, reserveIndexName))
	}
}

// reuseKeptWAL turns the files that keepWAL saved into an empty WAL and its index, if the database has no
// WAL. It skips a restored backup, which must not have a WAL (see renew).
func (f *File) reuseKeptWAL() error {
	walSize, err := sizeOf(f.path + "-wal")
	if err != nil {
		return err
	}

	f.initialWALSize = walSize
	if walSize >= 0 {
		return nil
	}

	dir := filepath.Dir(f.path)
	wal := filepath.Join(dir, reserveName)
	index := filepath.Join(dir, reserveIndexName)
	for _, file := range []string{wal, index} {
		size, err := sizeOf(file)
		if err != nil {
			return err
		}
		if size <= 0 {
			return nil
		}
	}
	if isCopy(f.path) {
		return nil
	}

	if err := emptyWAL(wal); err != nil {
		return err
	}

	indexErr := system.Rename(index, f.path+"-shm")
	walErr := system.Rename(wal, f.path+"-wal")

	// The renames must survive a power loss, or later commits would be lost.
	syncErr := system.SyncDirectory(dir)
	return errors.Join(indexErr, walErr, syncErr)
}

// removeKeptWAL frees disk space by removing the reserve files next to the data file at path, which may
// hold the previous run's WAL and WAL index. It reports whether it removed the main reserve file.
func removeKeptWAL(path string) bool {
	dir := filepath.Dir(path)
	_ = os.Remove(filepath.Join(dir, reserveIndexName))
	return os.Remove(filepath.Join(dir, reserveName)) == nil
}
