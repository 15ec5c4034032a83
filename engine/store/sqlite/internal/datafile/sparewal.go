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

// keepWAL hard-links the WAL and its index before SQLite removes them. Other systems
// than Linux always have a separate reserve, whose zeros must never reach a WAL.
func keepWAL(path string) {
	if runtime.GOOS != "linux" {
		return
	}
	dir := filepath.Dir(path)
	if os.Link(path+"-wal", filepath.Join(dir, reserveName)) == nil {
		_ = os.Link(path+"-shm", filepath.Join(dir, reserveIndexName))
	}
}

// takeWAL reuses the kept files if the data has no WAL. A copy must not have
// one: see renew.
func (f *File) takeWAL() (err error) {
	if f.found, err = sizeOf(f.path + "-wal"); err != nil || f.found >= 0 {
		return err
	}
	dir := filepath.Dir(f.path)
	wal := filepath.Join(dir, reserveName)
	index := filepath.Join(dir, reserveIndexName)
	for _, file := range []string{wal, index} {
		if size, err := sizeOf(file); err != nil || size <= 0 {
			return err
		}
	}
	if isCopy(f.path) {
		return nil
	}
	if err := emptyWAL(wal); err != nil {
		return err
	}
	// The renames must survive a power cut, or later commits would be lost.
	return errors.Join(system.Rename(index, f.path+"-shm"), system.Rename(wal, f.path+"-wal"), system.SyncFolder(dir))
}

// dropWAL removes the kept files and reports whether there was a WAL.
func dropWAL(path string) bool {
	dir := filepath.Dir(path)
	_ = os.Remove(filepath.Join(dir, reserveIndexName))
	return os.Remove(filepath.Join(dir, reserveName)) == nil
}
