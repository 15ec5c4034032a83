//go:build !linux

package datafile

import (
	"errors"
	"os"
)

// writeInPlace is needed only on Linux.
func writeInPlace(string) {}

// networked is not known here.
func networked(string) bool { return false }

// freeSpace is not known here.
func freeSpace(string) (int64, bool) { return 0, false }

// allocated is for systems with allocateBeyond.
func allocated(*os.File) (int64, error) { return 0, errors.ErrUnsupported }

// allocateBeyond is not supported on this system.
func allocateBeyond(*os.File, int64) error { return errors.ErrUnsupported }

// allocate extends a file to size and reserves the disk space.
func allocate(file *os.File, size int64) error { return writeZeros(file, size) }

// syncData flushes a file to disk.
func syncData(file *os.File) error { return file.Sync() }
